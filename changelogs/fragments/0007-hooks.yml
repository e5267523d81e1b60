---
major_changes:
  - addon_hooks - Helm hooks of charts, kustomizations and plain YAML run as Helm runs them. A run that failed or was killed is
    gone on with, and repeats no hook that succeeded.
minor_changes:
  - addon role - the entry point C(tests), and the playbook C(rendimiento.addons.tests), run the test hooks of add-ons.
  - addon_diff - plans, previews and the plan file have the hooks that would run, each checked by a dry run. The gate C(hooks) is
    gone.
security_fixes:
  - addon_apply - what pods say and log is masked before it is shortened, so that no beginning of a secret value stays.
