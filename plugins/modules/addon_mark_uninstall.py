"""Marks add-ons, so that the removal of their definition files uninstalls them."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_mark_uninstall
short_description: Mark add-ons, so that removing their definition files uninstalls them
version_added: 0.1.0
description:
  - Sets the annotation C(rendimiento.ai/uninstall) of Addon records to the git blob id of the definition file, as the
    last sync read it.
  - It deletes nothing. The first sync after that very file left git does. The mark does not count for a file that was
    changed in between.
  - The playbook C(rendimiento.addons.mark_uninstall) calls this module, and in check mode rehearses the uninstall.
options:
  name:
    description:
      - The add-ons. When one of them can't be marked, none is.
    type: list
    elements: str
    required: true
  state:
    description:
      - Whether the mark is set or taken back.
    type: str
    choices:
      - present
      - absent
    default: present
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._cluster
attributes:
  diff_mode:
    support: none
  idempotent:
    support: full
notes:
  - The caller needs the rights to list and patch C(addons.rendimiento.ai), and no others.
author:
  - The rendimiento.addons authors (@rendimiento)
seealso:
  - module: rendimiento.addons.addon_prune
"""

EXAMPLES = r"""
---
- name: Mark an operator and its databases
  rendimiento.addons.addon_mark_uninstall:
    name:
      - postgres-clusters
      - postgres-operator

- name: Take a mark back
  rendimiento.addons.addon_mark_uninstall:
    name: postgres-operator
    state: absent
"""

RETURN = r"""
marked:
  description: Those of O(name) that have the mark afterwards.
  returned: always, V(null) when the module fails
  type: list
  elements: str
  sample:
    - postgres-operator
files:
  description: Their definition files, which are to be removed from git next.
  returned: always, V(null) when the module fails
  type: list
  elements: str
  sample:
    - addons/postgres-operator.yaml
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points import addon_mark_uninstall
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module


def main() -> None:
    run_module(addon_mark_uninstall)


if __name__ == "__main__":
    main()
