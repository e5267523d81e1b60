"""The implementation of the collection. See docs/architecture.md.

This package is private. Do not import it from other collections, because it can change in any release.
"""
