"""Wrappers for external binaries."""
