"""Commit the removal of an add-on."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_remove
short_description: Commit the removal of an add-on
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - Removes the definition file, commits and pushes. By default, the next sync stops managing the add-on and leaves its
    objects in the cluster.
  - The module fails if another add-on depends on this one.
options:
  name:
    description:
      - The C(name) field of the definition. The file can have another name.
    type: str
    required: true
  uninstall:
    description:
      - If V(true), the module requests the uninstall before it pushes, and withdraws the request if the push fails. The
        next sync deletes the objects. The current definition must have been synced, and it must not be suspended.
      - If V(false), the module fails if the add-on has an uninstall request. If the cluster is unavailable, the module
        prints a warning and continues.
    type: bool
    default: false
notes:
  - Requires the C(list) permission on C(addons.rendimiento.ai), and C(patch) for O(uninstall).
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._commit
  - rendimiento.addons._cluster
attributes:
  diff_mode:
    support: full
  idempotent:
    support: full
seealso:
  - module: rendimiento.addons.addon_install
  - module: rendimiento.addons.addon_mark_uninstall
"""

EXAMPLES = r"""
---
- name: Stop managing an add-on
  rendimiento.addons.addon_remove:
    repo: /srv/gitops
    name: mail-relay

- name: Uninstall an add-on with the next sync
  rendimiento.addons.addon_remove:
    repo: git@git.example.com:ops/gitops.git
    name: registry
    uninstall: true
    reason: Replaced by the central registry
"""

RETURN = r"""
file:
  description: The definition file that the commit removes. Empty if there is nothing to commit.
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
  description: The name of the deleted file. Its content is not shown, because it may contain secrets.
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
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_remove


def main() -> None:
    """Run the module."""
    run_module(addon_remove)


if __name__ == "__main__":
    main()
