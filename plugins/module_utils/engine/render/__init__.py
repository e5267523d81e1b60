"""Render a source into a bundle."""
