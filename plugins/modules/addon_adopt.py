"""Writes the definition of something that runs already."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_adopt
short_description: Write and prove the definition of software that runs already
version_added: 0.1.0
description:
  - Writes a definition file into the working tree of a gitops checkout, from the record of a Helm release (chart,
    version, values) or, with a manifest for each, from objects that have certain labels.
  - Proves that it renders what runs, with the render and the server-side dry runs of a preview. If a sync would change
    more than label and ownership, the differences are shown and the module fails; the files are written all the same,
    to be corrected. What can't be rendered at all is not written.
  - Tells how Helm, Argo CD, Flux or kubectl let go of the objects without deleting them.
  - It changes nothing in the cluster, commits nothing and overwrites no file. The next sync takes the objects over.
  - The playbook C(rendimiento.addons.adopt) calls this module.
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._cluster
  - rendimiento.addons._cluster.state_namespace
options:
  repo:
    description:
      - A git checkout with at least one commit, or a folder inside one. All paths are relative to it.
    type: str
    required: true
  path:
    description:
      - Folder that the definition file is written to.
    type: str
    default: addons
  name:
    description:
      - Name of the add-on. If empty, O(release), or else O(namespace).
    type: str
    default: ''
  namespace:
    description:
      - Namespace of the release, or of the objects.
    type: str
    required: true
  release:
    description:
      - Name of the Helm release. Give this or O(selector).
      - Helm does not record where a chart came from, so O(chart_repo) or O(chart_path) is needed with it.
    type: str
    default: ''
  chart_repo:
    description:
      - URL of the chart repository that has the chart of O(release).
    type: str
    default: ''
  chart_path:
    description:
      - Folder in O(repo) with the chart of O(release), as it is committed.
    type: str
    default: ''
  selector:
    description:
      - Labels of the objects, as for C(kubectl --selector). All kinds are searched, in O(namespace) and cluster-wide.
      - What was made for another object, such as Pods, is passed over.
    type: str
    default: ''
  folder:
    description:
      - Folder for the manifests, or for values that have secrets. If empty, the name of the add-on.
    type: str
    default: ''
  secrets:
    description:
      - What becomes of Secrets, and of values and objects that look as if they held a secret.
      - V(refuse) names them and writes nothing, V(omit) leaves them out, V(write) writes them as plain text.
    type: str
    choices: [refuse, omit, write]
    default: refuse
  not_secret:
    description:
      - Values (V(auth.method)) and objects (V(ConfigMap web/settings)) that look secret and are not.
    type: list
    elements: str
    default: []
  impersonate:
    description:
      - User as whom the release and the objects are read and dry-run. If empty, the caller.
    type: str
    default: ''
  helm:
    description:
      - The C(helm) program, version 4. If empty, it is looked for in E(PATH).
    type: str
    default: ''
  program_seconds:
    description:
      - How long one call of C(helm) may take.
    type: int
    default: 120
  cache_dir:
    description:
      - As in M(rendimiento.addons.addon_definitions).
    type: path
    default: ''
requirements:
  - git (the program), and helm for a release
attributes:
  check_mode:
    details:
      - The proof is the same, and nothing in the repository is written.
  diff_mode:
    support: full
    details:
      - Shows the new files, except those with secrets.
  idempotent:
    support: full
author:
  - The rendimiento.addons authors (@rendimiento)
seealso:
  - module: rendimiento.addons.addon_diff
"""

EXAMPLES = r"""
---
- name: Write the definition of a Helm release
  rendimiento.addons.addon_adopt:
    repo: ~/gitops
    namespace: longhorn-system
    release: longhorn
    chart_repo: https://charts.longhorn.io

- name: Write definition and manifests of what kubectl applied, without its Secrets
  rendimiento.addons.addon_adopt:
    repo: ~/gitops
    name: mail-relay
    namespace: mail
    selector: app=relay
    secrets: omit
"""

RETURN = r"""
name:
  description: Name of the add-on.
  returned: always, V(null) when the module fails before the proof
  type: str
  sample: longhorn
files:
  description: The files of the add-on, the definition last.
  returned: always, V(null) when the module fails before the proof
  type: list
  elements: str
  sample: [addons/longhorn.yaml]
written:
  description: Those that were not there; in check mode, those that would be written.
  returned: always, V(null) when the module fails before the proof
  type: list
  elements: str
  sample: [addons/longhorn.yaml]
proven:
  description: Whether a sync would change nothing but label and ownership.
  returned: always, V(null) when the module fails before the proof
  type: bool
  sample: true
counts:
  description: How many objects the plan has, by action.
  returned: always, V(null) when the module fails before the proof
  type: dict
  sample: {adopt: 41, unchanged: 1}
differences:
  description: Why it is not proven, object by object.
  returned: always, V(null) when the module fails before the proof
  type: list
  elements: str
  sample: ["Deployment longhorn-system/longhorn-ui (update, verified)"]
letting_go:
  description: What to do about each tool that has the objects now.
  returned: always, V(null) when the module fails before the proof
  type: list
  elements: dict
  contains:
    tool:
      description: The tool, with its release, Application or the like.
      type: str
    when:
      description: V(before) or V(after) the first sync.
      type: str
    advice:
      description: What to do, and what not.
      type: str
    commands:
      description: Command lines that do it. The module runs none of them.
      type: list
      elements: str
diff:
  description: One entry per new file.
  returned: always, empty without diff mode
  type: list
  elements: dict
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points import addon_adopt
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module


def main() -> None:
    run_module(addon_adopt)


if __name__ == "__main__":
    main()
