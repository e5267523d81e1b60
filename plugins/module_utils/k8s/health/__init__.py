"""Decide whether objects are ready, and wait for them."""
