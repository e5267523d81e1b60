"""Compare a bundle with the cluster and build a plan."""
