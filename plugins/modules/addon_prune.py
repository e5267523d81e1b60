"""Delete the objects that were removed from the source of an add-on."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_prune
short_description: Delete the objects that were removed from the source of an add-on
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - Deletes the stale objects in the plan of M(rendimiento.addons.addon_diff), and waits until they are gone. Pruning
    requires C(prune) in the add-on definition, and C(maxDelete) limits it. An uninstall ignores both settings.
  - Before each deletion, verifies that the object has the planned UID, the add-on's label and no keep policy.
  - Never deletes CRDs, Namespaces, PVCs, PersistentVolumes, StorageClasses or VolumeSnapshots. Also keeps objects that
    belong to a controller or another add-on, or have a keep policy such as C(rendimiento.ai/keep) or
    C(helm.sh/resource-policy).
  - Keeps ConfigMaps, Secrets, ServiceAccounts and RBAC objects until the add-on is ready, because old pods may need
    them.
  - Fails if a gate stops the plan, or if the run has not locked the add-on with
    O(rendimiento.addons.addon_status#module:state=begin).
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._run
  - rendimiento.addons._run.name
attributes:
  check_mode:
    details:
      - Reports the stored plan and sends no requests.
  diff_mode:
    support: full
  idempotent:
    support: full
seealso:
  - module: rendimiento.addons.addon_diff
  - module: rendimiento.addons.addon_apply
  - module: rendimiento.addons.addon_status
"""

EXAMPLES = r"""
---
- name: Prune stale objects after the apply
  rendimiento.addons.addon_prune:
    run: "{{ definitions.run }}"
    name: dashboard
"""

RETURN = r"""
deleted:
  description: The objects that were deleted, or would be in check mode.
  returned: success
  type: list
  elements: str
  sample: [ConfigMap monitoring/old-boards]
kept:
  description: The stale objects that were not deleted.
  returned: success
  type: list
  elements: dict
  contains:
    object:
      description: The kind, namespace and name.
      type: str
    reason:
      description: The reason code.
      type: str
    message:
      description: The reason as text.
      type: str
  sample:
    - object: PersistentVolumeClaim monitoring/dashboard-data
      reason: ProtectedKind
      message: protected kind, never deleted automatically
diff:
  description: One diff per deleted object, in the format of M(rendimiento.addons.addon_diff).
  returned: always, empty without diff mode
  type: list
  elements: dict
reason:
  description: The reason code of the failure.
  returned: failure
  type: str
  sample: PruneFailed
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.steps import addon_prune


def main() -> None:
    """Run the module."""
    run_module(addon_prune)


if __name__ == "__main__":
    main()
