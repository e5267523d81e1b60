"""Building blocks that know nothing about Kubernetes or add-ons."""
