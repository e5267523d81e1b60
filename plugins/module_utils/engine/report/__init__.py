"""Format the results of a run."""
