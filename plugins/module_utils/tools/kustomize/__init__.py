"""Inspect and build kustomizations."""
