"""Read and fetch git repositories."""
