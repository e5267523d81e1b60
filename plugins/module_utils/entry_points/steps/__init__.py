"""The entry points of the modules that the role runs in a sync."""
