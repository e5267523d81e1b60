"""Report the state of add-ons."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_info
short_description: Report the state of add-ons
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - Reads the Addon resources, checks the current health of their objects, and prints a table.
  - Also reports the definition files that the last sync found invalid.
  - Sends only read requests, and needs no repository. An unhealthy add-on does not fail the task.
  - The C(rendimiento.addons.status) playbook calls this module.
options:
  name:
    description:
      - The names of the add-ons. By default, the module reports all add-ons.
    type: list
    elements: str
    default: []
  status_file:
    description:
      - A file to which RV(addons) and RV(invalid_files) are written as JSON, also in check mode.
    type: path
notes:
  - Requires the C(rendimiento-addons-viewer) role. The health check also requires the C(get) and C(list) permissions
    on the objects of the add-ons. Without them, the health is V(Unknown). Secrets are never read.
  - The return values are also set as the statistic C(addon_status), which AWX shows as a job artifact.
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._cluster
  - rendimiento.addons._cluster.state_namespace
  - rendimiento.addons._cluster.impersonate
attributes:
  diff_mode:
    support: N/A
    details:
      - This module does not change anything.
  idempotent:
    support: full
"""

EXAMPLES = r"""
---
- name: Write the state of all add-ons to a file
  rendimiento.addons.addon_info:
    status_file: status.json

- name: Wait until an add-on is healthy
  rendimiento.addons.addon_info:
    name: longhorn
  register: status
  until: status.addons.longhorn.health == "Healthy"
  retries: 30
  delay: 10
"""

RETURN = r"""
addons:
  description: The state of each add-on, by name.
  returned: success
  type: dict
  contains:
    name: {description: The name of the add-on., type: str}
    title: {description: The display name., type: str}
    category: {description: The category from the definition., type: str}
    namespace: {description: The default namespace of the add-on's objects., type: str}
    phase: {description: The phase after the last sync., type: str}
    message: {description: The explanation of the phase., type: str}
    health: {description: "The current health: V(Healthy), V(Unhealthy) or V(Unknown).", type: str}
    unhealthy_objects:
      description: The C(object) and C(message) of each object that is missing or not ready.
      type: list
      elements: dict
    revision: {description: The chart version or git commit that was last applied., type: str}
    commit: {description: The commit of the GitOps repository from which the add-on was last applied., type: str}
    pending: {description: The number of objects per action that the last sync did not carry out., type: dict}
    pause:
      description: The C(reason), C(user), C(since), C(until), C(expired) and C(message) of the pause, or V(null).
      type: dict
    storm:
      description: During a storm, V(resume) if the startup will resume the add-on, or else V(keep-paused).
      type: str
    suspended: {description: True if the definition sets C(suspend)., type: bool}
    uninstall_requested: {description: True if the add-on has an uninstall request., type: bool}
    last_change:
      description: The C(time), C(outcome), C(user), C(started_by) and C(changes) of the last change, or V(null).
      type: dict
invalid_files:
  description: The invalid files in the last sync of each definitions directory, or V(null) if they cannot be read.
  returned: success
  type: list
  elements: dict
  contains:
    file: {description: The path in the repository., type: str}
    name: {description: "The name of the add-on, or empty if it cannot be determined.", type: str}
    message: {description: The error., type: str}
    denied: {description: "True if the file passed validation, but the API server rejected it.", type: bool}
reason:
  description: The reason code of the failure.
  returned: failure
  type: str
  sample: UnknownAddon
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_info


def main() -> None:
    """Run the module."""
    run_module(addon_info)


if __name__ == "__main__":
    main()
