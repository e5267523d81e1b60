"""Generate an add-on definition from running software."""
