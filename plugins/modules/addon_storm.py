"""Stop workloads before a power outage, and restore them afterward."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_storm
short_description: Stop workloads before a power outage, and restore them afterward
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - The shutdown pauses add-ons, saves the state of their workloads in the cluster, and stops the workloads in reverse
    dependency order. It waits until the pods are gone and their volumes are detached, and fails if it is not safe to
    power off.
  - The startup waits for the API server and the nodes, restores the saved state in dependency order, waits for
    readiness, and resumes the add-ons that the shutdown paused.
  - The module scales Deployments, StatefulSets and all other kinds that have a scale subresource. It suspends CronJobs,
    hibernates CloudNativePG clusters, and pauses KEDA ScaledObjects.
  - The C(rendimiento.addons.storm_shutdown) and C(rendimiento.addons.storm_startup) playbooks call this module.
options:
  state:
    description:
      - V(stopped) runs the shutdown. Running it again continues the same storm.
      - V(started) runs the startup. It always ends the whole storm, and uses no option that selects workloads.
    type: str
    choices: [stopped, started]
    required: true
  name:
    description: The add-ons to stop, whatever their category.
    type: list
    elements: str
    default: []
  all:
    description:
      - Pause all add-ons, and stop all except those in O(keep) and those whose category is C(storage), C(network),
        C(networking) or C(dns).
    type: bool
    default: false
  keep:
    description: The add-ons that O(all) leaves running.
    type: list
    elements: str
    default: []
  workloads:
    description:
      - Other workloads to stop, as C(KIND/NAMESPACE/NAME). Use C(KIND.GROUP) if the kind is ambiguous.
      - If a workload belongs to an add-on, that add-on is paused too.
    type: list
    elements: str
    default: []
  reason:
    description: The reason for the pause.
    type: str
    default: storm
  end_time:
    description:
      - The expected end of the pause, as a duration such as V(12h) or as an RFC 3339 time. After that time, every sync
        reports the pause. Nothing starts automatically.
    type: str
    default: ''
  started_by:
    description: The person or job to record in the pause. Defaults to the Kubernetes user.
    type: str
    default: ''
  timeout:
    description: The number of seconds after which the module stops waiting.
    type: int
    default: 600
  sync_timeout:
    description: The number of seconds that the shutdown waits for a running sync, up to half of O(timeout).
    type: int
    default: 120
notes:
  - Needs neither git nor helm.
  - Backends of admission webhooks and aggregated APIs keep running unless they are in O(workloads). The pod that runs
    this module always keeps running. An operator keeps running until the resources that it manages are down.
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._cluster
  - rendimiento.addons._cluster.state_namespace
  - rendimiento.addons._cluster.impersonate
attributes:
  diff_mode:
    support: full
  idempotent:
    support: full
seealso:
  - module: rendimiento.addons.addon_pause
"""

EXAMPLES = r"""
---
- name: Stop all add-ons and the database of the shop
  rendimiento.addons.addon_storm:
    state: stopped
    all: true
    workloads: [StatefulSet/shop/database]
    reason: hurricane warning

- name: Restore everything
  rendimiento.addons.addon_storm:
    state: started
"""

RETURN = r"""
safe:
  description: True if the shutdown is complete. Always false in check mode and for the startup.
  returned: always
  type: bool
  sample: true
addons:
  description: The add-ons that this run paused or resumed.
  returned: always
  type: list
  elements: str
  sample: [search]
workloads:
  description: The workloads that are down after the shutdown, or running after the startup.
  returned: always
  type: list
  elements: str
  sample: [StatefulSet search/search]
skipped:
  description: The workloads and add-ons that the module left alone on purpose, in the same format as RV(failures).
  returned: always
  type: list
  elements: dict
failures:
  description: The workloads and add-ons that made the task fail.
  returned: always
  type: list
  elements: dict
  contains:
    addon:
      description: The add-on, or an empty string.
      type: str
    workload:
      description: The workload, or an empty string if the entry is about the whole add-on.
      type: str
    reason:
      description: The reason code.
      type: str
    message:
      description: The explanation of the reason code.
      type: str
diff:
  description: Each changed field with its old and new value. Empty unless diff mode is on.
  returned: always
  type: list
  elements: dict
reason:
  description: The reason code of the failure.
  returned: failure
  type: str
  sample: UnsafeToPowerOff
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_storm


def main() -> None:
    """Run the module."""
    run_module(addon_storm)


if __name__ == "__main__":
    main()
