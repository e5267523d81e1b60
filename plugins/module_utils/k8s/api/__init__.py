"""Connect to the API server and send requests."""
