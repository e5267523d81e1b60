---
minor_changes:
  - addon_catalog - add a catalog of twelve ready-made add-ons with typed fields, and the C(catalog) playbook that lists and
    shows them. C(addon_catalog_dirs) adds your own entries.
