---
breaking_changes:
  - addon role - rename ``addon_program_seconds`` to ``addon_command_timeout``. The uninstall preview is now
    ``addon_preview_uninstall``. The module options are now ``command_timeout`` and ``preview_uninstall``.
  - All modules and reports - ``reason`` is now a reason code, and ``message`` contains the text.
  - addon_status - rename ``state=drop`` to ``state=remove``, and the return value ``converge`` to ``reconcile``.
  - addon_diff - rename the gate ``refused`` to ``preflight``. ``gate_reason`` and ``replanned`` are now codes, and
    ``gate_message`` contains the text for the gate.
  - addon_adopt - rename the option ``folder`` to ``directory`` (``addon_adopt_directory``), and ``secrets=refuse`` to
    ``secrets=fail``. The handover steps are now returned as ``handover``, and ``proven`` is now ``verified``.
  - addon_prune, addon_bootstrap - each entry of ``kept`` now has ``object``, ``reason`` and ``message``.
  - Summary - rename ``why`` to ``message``, and ``held_back_objects`` to ``blocked_objects``. Each entry of
    ``kept_objects`` and ``blocked_objects`` now has ``object``, ``reason`` and ``message``.
  - Plan JSON - rename the add-on fields ``why`` to ``message``, ``missingRights`` to ``missingPermissions``, and
    ``gone`` to ``missingObjects``. ``gateReason`` is now a code, and ``gateMessage`` contains the text.
  - Plan JSON - rename the item fields ``yields`` to ``ignoredFields``, ``removes`` to ``removedFields``, ``shares`` to
    ``sharedFields``, ``immutable`` to ``immutableFields``, ``cascade`` to ``propagationPolicy``, and ``heldBy`` to
    ``blockedBy``. The previous field managers are now in ``migratedManagers``.
  - Addon resource - rename ``status.world`` to ``status.mutatorsHash``, and the ``status.uninstall`` value ``begun`` to
    ``started``. In ``status.objects``, rename ``own`` to ``ownershipHash``, ``body`` to ``desiredHash``, and ``crd`` to
    ``crdRevision``. ``status.preview.items`` uses the new field names of the plan JSON. Run the ``bootstrap`` playbook
    again to update the CRD.
minor_changes:
  - Add reason codes to failed tasks, the summary JSON, the plan JSON and the conditions of Addon resources. See
    ``docs/troubleshooting.md``.
  - Rewrite all messages and the documentation. Scripts that match messages should use reason codes instead.
  - addon_diff - offline validation now checks only for unknown fields, wrong types and missing required fields.
  - addon_render - report errors from Helm and kustomize in their original wording.
  - addon_definitions - remove the warning about force-pushed branches and moved tags.
  - addon_bootstrap - ``state=absent`` no longer deletes the state namespace.
  - The cache no longer uses the ``asked`` and ``renders`` directories. You can delete them from ``addon_cache_dir``.
bugfixes:
  - addon_diff - a preview that only prunes now fails if the delete permission is missing, as the sync does.
security_fixes:
  - Do not store pod logs in the status of an Addon resource, where every user with the ``view`` role could read them.
    The summary prints them instead and returns them as ``pod_logs``.
  - Do not write a whole vault-encrypted kubeconfig to the run directory. The run now writes only the cluster and
    credentials of the selected context.
  - Redact a short quoted secret value in a message even if the message contains apostrophes or unpaired quotes.
