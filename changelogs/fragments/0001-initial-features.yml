---
release_summary: >-
  This is the first release. It previews and syncs Kubernetes add-ons from a git repository, without a controller in the
  cluster.
major_changes:
  - Add the ``addon`` role and the ``sync`` playbook. They sync Helm charts, kustomizations and plain YAML with
    server-side apply, in dependency order, and wait until the objects are ready.
  - Preview changes in check mode with server-side dry runs. The preview is available as diffs, Markdown and JSON.
  - Prune objects that were removed from the source. CRDs, Namespaces, PVCs and other protected objects are never pruned.
  - Run Helm hooks for all source types. A sync resumes after a failure without repeating the hooks that succeeded.
minor_changes:
  - Add the ``bootstrap`` playbook, which installs or removes the Addon CRD, a service account and RBAC roles.
  - Add the ``adopt`` playbook, which generates an add-on definition from a Helm release or from labeled objects.
  - Add the ``request_sync`` playbook, which approves the changes of add-ons that have ``manualSync``.
  - Add the ``mark_uninstall`` playbook, which requests or previews an uninstall.
  - Add the ``tests`` playbook, which runs chart tests.
  - Restrict a sync to a reviewed plan with ``addon_expect_plan`` or ``addon_expect_digest``.
  - Customize an add-on with ``patches``, ``ignore``, ``mask`` and ``ready`` in its definition.
  - Keep the live values of autoscaled replica counts, injected CA bundles and passwords that a chart generates.
  - Recreate an object after a change to an immutable field if it has the ``rendimiento.ai/replace`` annotation.
  - Pause an add-on with ``suspend`` or the ``rendimiento.ai/paused`` annotation.
  - Store the phase, conditions, inventory and history of each add-on in an Addon resource.
  - Check RBAC permissions before the first change, and support impersonation and read-only previews.
  - Lock each add-on during a sync, retry temporary API errors, and resume interrupted runs.
  - Cache git clones, charts and rendered manifests.
  - Redact secret values in diffs, reports, messages and statuses.
