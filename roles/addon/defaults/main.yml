---
# See meta/argument_specs.yml for the documentation of each variable.

# Source. The first task requires addon_repo. Ansible's own check would fail earlier, without reporting a misspelled name.
addon_repo: ""
addon_revision: ""
addon_path: addons
addon_only: []
addon_preview_uninstall: []

# Cluster access
addon_kubeconfig: ""
addon_context: ""
addon_impersonate: ""
addon_state_namespace: rendimiento-system

# Rendering
addon_helm: ""
addon_kustomize: ""
addon_kustomize_allow: []
addon_command_timeout: 120
addon_cache_dir: ""

# Review and audit
addon_expect_plan: null
addon_expect_digest: null
addon_started_by: ""

# Execution and reports
addon_fail_on: [Error]
addon_workers: 8
addon_summary_file: ""
addon_preview_file: ""
addon_preview_size: 60000
addon_plan_file: ""
addon_keep_run: false
