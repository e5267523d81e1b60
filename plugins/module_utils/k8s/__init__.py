"""Kubernetes mechanics that know nothing about add-ons."""
