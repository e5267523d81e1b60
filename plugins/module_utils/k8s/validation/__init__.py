"""Validate objects offline when a server-side dry run is not possible."""
