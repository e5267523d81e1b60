"""Delete objects that were removed from the source."""
