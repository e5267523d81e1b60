"""Uninstall an add-on on request."""
