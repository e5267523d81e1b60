"""The steps of a sync, in the order in which the role calls them."""
