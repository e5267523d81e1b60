"""State that the steps of one run share."""
