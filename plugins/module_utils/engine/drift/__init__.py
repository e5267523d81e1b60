"""Record what was applied, so that later runs can detect drift."""
