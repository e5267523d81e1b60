"""Operations other than a sync."""
