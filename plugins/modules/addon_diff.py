"""Plan the changes of an add-on."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_diff
short_description: Plan the changes of an add-on
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - Compares the bundle of an add-on with the live cluster, and saves the plan in the run directory. This module never
    changes the cluster.
  - Uses server-side dry runs, so the plan includes defaults, admission and field ownership. An object whose namespace
    or CRD does not exist yet is I(simulated) offline. An object that cannot be checked is I(unknown).
  - Ignored fields, autoscaled replica counts and injected CA bundles keep their live values.
  - A second call in the same run returns the stored plan unless it is outdated. See RV(replanned).
notes:
  - A dry run requires the same permissions as the real request. With read-only permissions, objects are I(unknown).
  - A dry run that removes the fields of a previous field manager or empties a map also requires the C(update)
    permission. Without it, the object is I(simulated).
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._run
  - rendimiento.addons._run.name
attributes:
  check_mode:
    details:
      - The task is changed if a sync would change anything. Outside check mode, it is never changed.
  diff_mode:
    support: full
    details:
      - Returns diffs only in check mode. In a sync, it prints the changes of a locked add-on that a gate other than
        V(preflight) stops.
      - Secret values and the fields in C(mask) are replaced by placeholders that show whether two values are equal.
      - Shows at most 100 objects and 400 lines per object.
  idempotent:
    support: full
seealso:
  - module: rendimiento.addons.addon_render
  - module: rendimiento.addons.addon_apply
  - module: rendimiento.addons.addon_prune
"""

EXAMPLES = r"""
---
- name: Plan all add-ons, and continue if one fails
  rendimiento.addons.addon_diff:
    run: "{{ definitions.run }}"
    name: "{{ item }}"
  loop: "{{ definitions.names }}"
  register: plans
  ignore_errors: true

- name: Fail if a sync would delete an object
  rendimiento.addons.addon_diff:
    run: "{{ definitions.run }}"
    name: dashboard
  register: plan
  failed_when: plan.counts.prune | default(0) > 0
"""

RETURN = r"""
path:
  description: The path of the plan file.
  returned: success
  type: str
  sample: /run/user/1000/rendimiento-addons-x3k9_a1b/plan/dashboard.json
counts:
  description:
    - The number of objects for each of the actions V(create), V(update), V(adopt), V(replace), V(prune), V(keep),
      V(unchanged) and V(blocked). V(unknown) counts the objects that could not be checked.
    - Zero counts are omitted. Write C(counts["update"]) in templates, because C(counts.update) is a dictionary method.
  returned: success
  type: dict
  sample: {create: 1, unchanged: 13}
pending:
  description: V(true) if a sync would change something, or might.
  returned: success
  type: bool
  sample: true
comparable:
  description: V(false) if the cluster's hash key is unavailable, so that RV(digest) is valid only in this run.
  returned: success
  type: bool
  sample: true
digest:
  description: A keyed hash of the desired objects, the live objects and the actions.
  returned: success
  type: str
  sample: 5e0f7c1b9a3d4e2f8c6b1a0d9e8f7c6b
gate:
  description:
    - The gate that stops the plan, or an empty string.
    - V(preflight) means that an object or hook is blocked or could not be checked, or that permissions are missing.
    - V(adoption) means that existing objects cannot be adopted.
    - V(review) means that the plan differs from the reviewed plan.
    - V(manual-sync) means that the changes need approval.
    - V(uninstall) means that the uninstall is blocked, for example by dependent add-ons.
  returned: success
  type: str
  sample: adoption
gate_reason:
  description: The reason code of RV(gate), or an empty string.
  returned: success
  type: str
  sample: AdoptionRequired
gate_message:
  description: The message of RV(gate), or an empty string.
  returned: success
  type: str
  sample: >-
    these objects already exist and do not belong to this add-on: Service web/api. Set adopt: true to adopt them
replanned:
  description:
    - The cause for replacing the stored plan, or an empty string.
    - One of V(HooksRan), V(AddonResourceChanged), V(UninstallStarted), V(ObjectsUnverified) and V(DependencyChanged).
  returned: success
  type: str
  sample: DependencyChanged
hooks:
  description: The pending hooks, in execution order.
  returned: success
  type: list
  elements: dict
  sample: [{name: Job monitoring/migrate, event: pre-upgrade}]
pre_event:
  description: The event to pass to M(rendimiento.addons.addon_hooks) before the apply, or an empty string.
  returned: success
  type: str
  sample: pre-upgrade
post_event:
  description: The event to pass to M(rendimiento.addons.addon_hooks) after the apply, or an empty string.
  returned: success
  type: str
  sample: post-upgrade
layers:
  description: The first 50 layers of the apply order. The objects of one layer are applied in parallel.
  returned: success
  type: list
  elements: dict
  contains:
    layer:
      description: The position, starting at 1.
      type: int
    count:
      description: The number of objects.
      type: int
    objects:
      description: The first 10 objects.
      type: list
      elements: str
  sample: [{layer: 1, count: 1, objects: [Namespace monitoring]}]
diff:
  description:
    - One entry per object that would change, could not be checked, or has ignored fields.
    - An entry has redacted YAML in C(before) and C(after), with C(before_header) and C(after_header). If the YAML is
      long or unchanged, the entry has preformatted text in C(prepared) instead.
    - Additional C(prepared) entries list ownership changes, API server warnings and the number of omitted objects.
  returned: always, empty unless both check mode and diff mode are on
  type: list
  elements: dict
reason:
  description: The reason code of the failure.
  returned: failure
  type: str
  sample: ClusterUnreachable
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.steps import addon_diff


def main() -> None:
    """Run the module."""
    run_module(addon_diff)


if __name__ == "__main__":
    main()
