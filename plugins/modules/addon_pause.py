"""Pause or resume add-ons."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_pause
short_description: Pause or resume add-ons
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - Sets or removes the C(rendimiento.ai/paused) annotation of Addon resources, and records the reason, the user and the
    end time. A sync previews a paused add-on but does not change its objects.
  - An add-on that you pause during a storm stays paused after the storm. You cannot resume an add-on during a storm.
  - The C(rendimiento.addons.pause) and C(rendimiento.addons.resume) playbooks call this module.
options:
  name:
    description:
      - The names of the add-ons. If any name is unknown, the module changes nothing.
      - Either O(name) or O(all) is required.
    type: list
    elements: str
    default: []
  all:
    description:
      - Selects all add-ons. With O(state=absent), the module skips the add-ons that are in a storm.
    type: bool
    default: false
  state:
    description:
      - V(present) pauses the add-ons, and V(absent) resumes them.
    type: str
    choices: [present, absent]
    default: present
  reason:
    description:
      - The reason for the pause. If empty, an existing pause keeps its reason.
    type: str
    default: ''
  end_time:
    description:
      - The end time of the pause, as a duration such as V(90m), V(2h) or V(3d), or as an RFC 3339 time.
      - The pause stays in force after this time, but every sync reports that it has expired.
      - Repeating a task with the same duration does not extend the pause, unless the pause has expired.
      - If empty, an existing pause keeps its end time. V(never) removes the end time.
    type: str
    default: ''
  started_by:
    description:
      - The user or job to record when the pause is created or changed. Defaults to the Kubernetes user name.
    type: str
    default: ''
notes:
  - Requires only the C(get), C(list) and C(patch) permissions on C(addons.rendimiento.ai).
  - A pause does not interrupt a sync that is already applying the add-on.
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._cluster
attributes:
  diff_mode:
    support: full
  idempotent:
    support: full
seealso:
  - module: rendimiento.addons.addon_info
  - module: rendimiento.addons.addon_storm
"""

EXAMPLES = r"""
---
- name: Pause two add-ons during maintenance
  rendimiento.addons.addon_pause:
    name: [dashboard, uptime]
    reason: database maintenance
    end_time: 2h

- name: Resume all add-ons
  rendimiento.addons.addon_pause:
    all: true
    state: absent
"""

RETURN = r"""
addons:
  description: The resulting pause of each selected add-on, by name. Details that are not set are empty strings.
  returned: success
  type: dict
  contains:
    paused:
      description: V(true) if the add-on is paused.
      type: bool
    reason:
      description: The reason for the pause.
      type: str
    user:
      description: The user who created or last changed the pause.
      type: str
    since:
      description: The time at which the pause was created or last changed.
      type: str
    until:
      description: The end time of the pause.
      type: str
diff:
  description: The annotations of each changed Addon resource, before and after the change.
  returned: in diff mode
  type: list
  elements: dict
reason:
  description: The reason code of the failure.
  returned: failure
  type: str
  sample: UnknownAddon
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_pause


def main() -> None:
    """Run the module."""
    run_module(addon_pause)


if __name__ == "__main__":
    main()
