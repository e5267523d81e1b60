"""Replace secret values with placeholders."""
