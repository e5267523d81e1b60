"""The `addon_adopt` module."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_adopt
short_description: Generate an add-on definition from installed software
version_added: 0.1.0
description:
  - Writes an add-on definition for a Helm release, or a definition and manifests for the objects that match a label
    selector. It also reports how to make Helm, Argo CD, Flux or kubectl stop managing the objects.
  - Previews the new add-on, and fails if a sync would change more than the ownership of the objects. The files are
    still written so that you can fix them, unless they cannot be rendered.
  - Does not change the cluster, create commits or overwrite files. The next sync adopts the objects.
  - The C(rendimiento.addons.adopt) playbook calls this module.
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._cluster
  - rendimiento.addons._cluster.state_namespace
options:
  repo:
    description: A git checkout with at least one commit, or a directory in it. All other paths are relative to it.
    type: str
    required: true
  path:
    description: The directory for the definition file.
    type: str
    default: addons
  name:
    description: The name of the add-on. Defaults to O(release), or else to O(namespace).
    type: str
    default: ''
  namespace:
    description: The namespace of the release or the objects.
    type: str
    required: true
  release:
    description:
      - The name of the Helm release. Exactly one of O(release) and O(selector) is required.
      - Requires O(chart_repo) or O(chart_path), because Helm does not store the source of a chart.
    type: str
    default: ''
  chart_repo:
    description: The URL of the repository that contains the release's chart.
    type: str
    default: ''
  chart_path:
    description: The directory in O(repo) that contains the release's chart. The chart must be committed.
    type: str
    default: ''
  selector:
    description:
      - A label selector, as for C(kubectl --selector). It matches all kinds, in O(namespace) and at cluster scope.
      - Objects that a controller created, such as pods, are skipped.
    type: str
    default: ''
  directory:
    description: The directory for the manifests, or for a values file with secrets. Defaults to the add-on's name.
    type: str
    default: ''
  secrets:
    description:
      - How to handle Secrets, and other objects and Helm values that appear to contain secrets.
      - V(fail) lists them and writes no files, V(omit) skips them, and V(write) writes them as plain text.
    type: str
    choices: [fail, omit, write]
    default: fail
  not_secret:
    description: Values and objects that are not secret, such as V(auth.method) or V(ConfigMap web/settings).
    type: list
    elements: str
    default: []
  impersonate:
    description: The user to impersonate for reading the objects and for dry runs.
    type: str
    default: ''
  helm:
    description: The path of the C(helm) binary. By default, it is looked up in E(PATH).
    type: str
    default: ''
  command_timeout:
    description: The timeout for each C(helm) command, in seconds.
    type: int
    default: 120
  cache_dir:
    description: The cache directory. See M(rendimiento.addons.addon_definitions).
    type: path
    default: ''
requirements:
  - git
  - helm, for a Helm release
attributes:
  check_mode:
    details:
      - Runs the same preview, but writes no files.
  diff_mode:
    support: full
    details:
      - Shows the new files, unless they contain secrets.
  idempotent:
    support: full
author:
  - The rendimiento.addons authors (@rendimiento)
seealso:
  - module: rendimiento.addons.addon_diff
"""

EXAMPLES = r"""
---
- name: Generate a definition from a Helm release
  rendimiento.addons.addon_adopt:
    repo: ~/gitops
    namespace: longhorn-system
    release: longhorn
    chart_repo: https://charts.longhorn.io

- name: Generate a definition and manifests from labeled objects, without Secrets
  rendimiento.addons.addon_adopt:
    repo: ~/gitops
    name: mail-relay
    namespace: mail
    selector: app=relay
    secrets: omit
"""

RETURN = r"""
name:
  description: The name of the add-on.
  returned: &returned success, or if the adoption check fails
  type: str
  sample: longhorn
files:
  description: The files of the add-on. The definition comes last.
  returned: *returned
  type: list
  elements: str
  sample: [addons/longhorn.yaml]
written:
  description: The files that were created, or would be created in check mode.
  returned: *returned
  type: list
  elements: str
verified:
  description: True if a sync would change only the ownership of the objects.
  returned: *returned
  type: bool
counts:
  description: The number of objects per planned action.
  returned: *returned
  type: dict
  sample: {adopt: 41, unchanged: 1}
differences:
  description: The problems that the adoption check found.
  returned: *returned
  type: list
  elements: str
  sample: ["Deployment longhorn-system/longhorn-ui (update, verified)"]
handover:
  description: The instructions for each tool that currently manages the objects.
  returned: *returned
  type: list
  elements: dict
  contains:
    tool:
      description: The tool and its resource, such as a Helm release.
      type: str
    when:
      description: The time to follow the instructions, V(before) or V(after) the first sync.
      type: str
    advice:
      description: The instructions.
      type: str
    commands:
      description: The commands to run. The module does not run them.
      type: list
      elements: str
diff:
  description: One entry per new file. Empty without diff mode.
  returned: always
  type: list
  elements: dict
reason:
  description: The reason code of the failure.
  returned: failure
  type: str
  sample: AdoptionFailed
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_adopt


def main() -> None:
    """Run the module."""
    run_module(addon_adopt)


if __name__ == "__main__":
    main()
