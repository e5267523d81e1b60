---
bugfixes:
  - addon_status - a failure of the API server in C(begin) or C(drop) was told without the name of the add-on.
  - addon_definitions - a failure of the API server names the server. While a record was written, it made the definition file count
    as invalid.
