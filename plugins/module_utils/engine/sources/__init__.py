"""Fetch the source of an add-on."""
