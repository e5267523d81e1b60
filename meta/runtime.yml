---
# The template trust model of ansible-core 2.19 ensures that the content of an add-on is never templated.
requires_ansible: ">=2.19.0"

# The group for module_defaults.
action_groups:
  addon:
    - addon_adopt
    - addon_apply
    - addon_bootstrap
    - addon_catalog
    - addon_definitions
    - addon_diff
    - addon_edit
    - addon_hooks
    - addon_info
    - addon_install
    - addon_mark_uninstall
    - addon_pause
    - addon_prune
    - addon_remove
    - addon_render
    - addon_request_sync
    - addon_status
    - addon_storm
