"""Generate an add-on definition from software that is already installed."""
