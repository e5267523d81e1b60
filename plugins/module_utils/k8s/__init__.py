"""Kubernetes operations that do not depend on add-on logic."""
