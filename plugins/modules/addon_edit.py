"""Commit a change to the definition of an add-on."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_edit
short_description: Commit a change to the definition of an add-on
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - Changes the version, the values or any other field of a definition. Then validates, commits and pushes the file.
    This module does not access the cluster.
  - Comments, key order, quotes and indentation are preserved.
  - The C(rendimiento.addons.edit), C(rendimiento.addons.suspend) and C(rendimiento.addons.unsuspend) playbooks call
    this module.
options:
  name:
    description:
      - The C(name) field of the definition. The file can have another name.
    type: str
    required: true
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._commit
  - rendimiento.addons._commit.fields
attributes:
  diff_mode:
    support: full
  idempotent:
    support: full
seealso:
  - module: rendimiento.addons.addon_install
  - module: rendimiento.addons.addon_remove
"""

EXAMPLES = r"""
---
- name: Upgrade Longhorn and change a value
  rendimiento.addons.addon_edit:
    repo: git@git.example.com:ops/gitops.git
    name: longhorn
    version: 1.10.3
    values:
      persistence:
        defaultClassReplicaCount: 2

- name: Finish an adoption
  rendimiento.addons.addon_edit:
    repo: /srv/gitops
    name: mail-relay
    unset: [adopt, allowAdoptChanges]
    set:
      prune: true
"""

RETURN = r"""
file:
  description: The definition file that the commit changes. Empty if there is nothing to commit.
  returned: success
  type: str
  sample: addons/longhorn.yaml
branch:
  description: The branch that receives the commit.
  returned: success
  type: str
  sample: main
commit:
  description: The ID of the new commit. Empty in check mode, or if there is nothing to commit.
  returned: success
  type: str
  sample: 22f9cc88813e7ec11c0fe2eefb3d45faa1f1d6bc
diff:
  description: The changed fields of the definition, with placeholders for values that look like secrets.
  returned: success
  type: list
  elements: dict
reason:
  description: The reason code of the failure.
  returned: failure
  type: str
  sample: PushRejected
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_edit


def main() -> None:
    """Run the module."""
    run_module(addon_edit)


if __name__ == "__main__":
    main()
