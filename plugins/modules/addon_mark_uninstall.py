"""Request the uninstall of add-ons."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_mark_uninstall
short_description: Request the uninstall of add-ons
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - Sets the C(rendimiento.ai/uninstall) annotation of each Addon resource to the git blob ID of its definition file.
  - This module deletes nothing. The first sync after you remove the file from git uninstalls the add-on. The request
    does not apply if the file changes in the meantime.
  - The C(rendimiento.addons.mark_uninstall) playbook calls this module. In check mode, it also previews the uninstall.
options:
  name:
    description:
      - The names of the add-ons. If any name is invalid, the module changes nothing.
    type: list
    elements: str
    required: true
  state:
    description:
      - V(present) sets the request, and V(absent) withdraws it.
    type: str
    choices: [present, absent]
    default: present
notes:
  - Requires only the C(list) and C(patch) permissions on C(addons.rendimiento.ai).
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._cluster
attributes:
  diff_mode:
    support: none
  idempotent:
    support: full
seealso:
  - module: rendimiento.addons.addon_prune
"""

EXAMPLES = r"""
---
- name: Request the uninstall of an operator and its databases
  rendimiento.addons.addon_mark_uninstall:
    name: [postgres-clusters, postgres-operator]

- name: Withdraw a request
  rendimiento.addons.addon_mark_uninstall:
    name: postgres-operator
    state: absent
"""

RETURN = r"""
marked:
  description: The add-ons in O(name) that now have an uninstall request.
  returned: success
  type: list
  elements: str
  sample: [postgres-operator]
files:
  description: The definition files to remove from git.
  returned: success
  type: list
  elements: str
  sample: [addons/postgres-operator.yaml]
reason:
  description: The reason code of the failure.
  returned: failure
  type: str
  sample: ClusterUnreachable
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_mark_uninstall


def main() -> None:
    """Run the module."""
    run_module(addon_mark_uninstall)


if __name__ == "__main__":
    main()
