"""Server-side apply: field ownership, dry runs and diffs."""
