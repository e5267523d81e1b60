"""Detect drift from the data that a sync saves in the inventory."""
