"""Commit the definition of a new add-on."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_install
short_description: Commit the definition of a new add-on
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - Builds a definition from a catalog entry, a Helm chart or a git directory. Then validates, commits and pushes it.
    The next sync installs the add-on. This module does not access the cluster.
  - The definition has C(createNamespace) and C(prune) enabled. O(values_file), O(values) and O(set) are applied on top,
    in this order.
  - If the add-on already has the same definition, nothing changes. If it has a different one, the module fails.
options:
  entry:
    description:
      - The ID of a catalog entry. Set exactly one of O(entry), O(chart) and O(git_path).
    type: str
    default: ''
  fields:
    description:
      - The values of the entry's fields, as a map of dotted paths or as a string such as V(volume.size=5Gi).
    type: raw
  catalog_dirs:
    description:
      - Directories with your own catalog entries.
    type: list
    elements: path
    default: []
  chart:
    description:
      - The name of a Helm chart. Requires O(chart_repo) and O(version).
    type: str
    default: ''
  chart_repo:
    description:
      - The URL of the chart repository.
    type: str
    default: ''
  git_path:
    description:
      - A directory with a chart, a kustomization or plain YAML files.
    type: str
    default: ''
  git_repo:
    description:
      - The URL of the repository that contains O(git_path). Defaults to the GitOps repository.
    type: str
    default: ''
  name:
    description:
      - The name of the add-on. Defaults to the ID of the entry, or to the name of the chart or directory.
    type: str
    default: ''
  namespace:
    description:
      - The namespace of the add-on. Defaults to the namespace of the entry, or else to O(name).
    type: str
    default: ''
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
  - module: rendimiento.addons.addon_catalog
  - module: rendimiento.addons.addon_edit
  - module: rendimiento.addons.addon_remove
"""

EXAMPLES = r"""
---
- name: Install Longhorn from the catalog
  rendimiento.addons.addon_install:
    repo: git@git.example.com:ops/gitops.git
    entry: longhorn
    fields:
      persistence.defaultClassReplicaCount: 2

- name: Propose a chart in a pull request
  rendimiento.addons.addon_install:
    repo: git@git.example.com:ops/gitops.git
    branch: add-podinfo
    chart: podinfo
    chart_repo: https://stefanprodan.github.io/podinfo
    version: 6.7.1
    values_file: /srv/values/podinfo.yaml
    set:
      dependsOn: [cert-manager]
"""

RETURN = r"""
name:
  description: The name of the add-on.
  returned: success
  type: str
  sample: longhorn
notes:
  description: The notes of the catalog entry, or an empty string.
  returned: success
  type: str
file:
  description: The definition file that the commit adds. Empty if there is nothing to commit.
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
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_install


def main() -> None:
    """Run the module."""
    run_module(addon_install)


if __name__ == "__main__":
    main()
