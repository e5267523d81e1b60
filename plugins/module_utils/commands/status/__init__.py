"""Report the state of add-ons, using only read requests."""
