---
# Where the add-ons are defined, and what of it this run is about. addon_repo, a git checkout or URL, has no default.
addon_revision: ""
addon_path: addons
addon_only: []
addon_rehearse_uninstall: []

# The cluster, and as whom the add-ons are installed in it.
addon_kubeconfig: ""
addon_context: ""
addon_impersonate: ""
addon_state_namespace: rendimiento-system

# What renders charts and kustomizations, and what is kept of it for later runs.
addon_helm: ""
addon_kustomize: ""
addon_kustomize_allow: []
addon_program_seconds: 120
addon_cache_dir: ""

# What was reviewed, and who asks for the run.
addon_expect_plan: null
addon_expect_digest: null
addon_started_by: ""

# How the run behaves and what it leaves behind.
addon_fail_on: [Error]
addon_workers: 8
addon_summary_file: ""
addon_preview_file: ""
addon_preview_size: 60000
addon_plan_file: ""
addon_keep_run: false
