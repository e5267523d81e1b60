"""Apply the plan of an add-on and wait until it is ready."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_apply
short_description: Apply the plan of an add-on and wait until it is ready
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - Creates, updates, adopts or replaces the objects in the plan of M(rendimiento.addons.addon_diff), using server-side
    apply. Then waits until they are ready, as configured by C(wait) in the add-on definition.
  - Applies Namespaces and CRDs first. Applies the other objects in parallel, ordered by their references and by the
    C(rendimiento.ai/depends-on) annotation.
  - Does not overwrite an object that changed after planning. If an object fails, the module skips the objects that
    depend on it and applies the others.
  - Adds new objects to the inventory before it creates them, so that an interrupted run leaves none untracked.
  - Fails if a gate stops the plan, or if the run has not locked the add-on with
    O(rendimiento.addons.addon_status#module:state=begin).
options:
  stage:
    description:
      - V(prerequisites) applies only Namespaces and CRDs.
      - V(all) applies all remaining objects and waits until they are ready.
    type: str
    choices: [prerequisites, all]
    default: all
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
  - module: rendimiento.addons.addon_prune
  - module: rendimiento.addons.addon_status
"""

EXAMPLES = r"""
---
- name: Sync one add-on without the role
  block:
    - name: Lock the add-on
      rendimiento.addons.addon_status:
        run: "{{ definitions.run }}"
        name: dashboard
        state: begin

    - name: Apply all objects and wait until they are ready
      rendimiento.addons.addon_apply:
        run: "{{ definitions.run }}"
        name: dashboard

    - name: Set the phase to Synced
      rendimiento.addons.addon_status:
        run: "{{ definitions.run }}"
        name: dashboard
        state: end
        phase: Synced
  always:
    - name: Release the lock
      rendimiento.addons.addon_status:
        run: "{{ definitions.run }}"
        name: dashboard
        state: release
"""

RETURN = r"""
counts:
  description:
    - The number of applied objects for each of the actions V(create), V(update), V(adopt) and V(replace).
    - Zero counts are omitted. Write C(counts["update"]) in templates, because C(counts.update) is a dictionary method.
  returned: success
  type: dict
  sample: {create: 12, update: 1}
objects:
  description: The objects that were applied, or would be in check mode.
  returned: success
  type: list
  elements: str
  sample: [ConfigMap monitoring/dashboard, Deployment monitoring/dashboard]
diff:
  description: One diff per applied object, in the format of M(rendimiento.addons.addon_diff).
  returned: always, empty without diff mode
  type: list
  elements: dict
reason:
  description: The reason code of the failure.
  returned: failure
  type: str
  sample: NotReady
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.steps import addon_apply


def main() -> None:
    """Run the module."""
    run_module(addon_apply)


if __name__ == "__main__":
    main()
