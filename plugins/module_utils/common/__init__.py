"""Building blocks that do not depend on Kubernetes or add-ons."""
