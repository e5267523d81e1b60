"""Run Helm hooks."""
