"""Decide whether a plan may be applied."""
