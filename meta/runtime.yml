---
# The template trust model of ansible-core 2.19 ensures that the content of an add-on is never templated.
requires_ansible: ">=2.19.0"

# The group for module_defaults.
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
