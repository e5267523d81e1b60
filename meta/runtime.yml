---
# 2.19 brought the trust model that this collection relies on: nothing an add-on contains is ever a template.
requires_ansible: ">=2.19.0"

# For module_defaults. Cluster access options belong to addon_bootstrap and addon_definitions; the other steps of a run use
# the login that addon_definitions left in the run directory.
action_groups:
  addon:
    - addon_adopt
    - addon_apply
    - addon_bootstrap
    - addon_definitions
    - addon_diff
    - addon_hooks
    - addon_mark_uninstall
    - addon_prune
    - addon_render
    - addon_request_sync
    - addon_status
