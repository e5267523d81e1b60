"""Parse, identify and inspect Kubernetes objects."""
