---
minor_changes:
  - "``make demo`` and the tests download a prebuilt control plane from conda-forge instead of compiling it. Go is no longer
    needed, and ``make demo`` installs only the runtime dependencies."
  - The test suite has tiers and runs in minutes. See ``tests/README.md``.
