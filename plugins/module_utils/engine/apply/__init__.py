"""Apply a plan in dependency order and wait for readiness."""
