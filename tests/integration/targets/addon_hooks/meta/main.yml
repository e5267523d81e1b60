---
dependencies:
  - setup_both_ways
