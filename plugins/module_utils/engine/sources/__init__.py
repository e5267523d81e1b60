"""Fetch the source of an add-on. To add a source type, see `base.py`."""
