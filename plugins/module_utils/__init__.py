"""Private implementation of the collection. See docs/architecture.md."""
