"""Download, inspect and render Helm charts."""
