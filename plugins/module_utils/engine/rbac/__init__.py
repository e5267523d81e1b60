"""Check permissions before the first write."""
