"""Render the manifests of an add-on."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_render
short_description: Render the manifests of an add-on
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - Renders the source of an add-on, applies its C(patches), and saves the objects and hooks as a bundle in the run
    directory. M(rendimiento.addons.addon_diff) reads the bundle.
  - Renders a chart with C(helm template), using the version and APIs of the cluster and the CRDs of the add-on's
    dependencies. C(.Release.IsInstall) is true until the first sync. C(lookup) reads the live cluster.
  - Detects values that a chart generates, such as passwords, by rendering it twice. These keep their live values.
  - Renders a kustomization with C(kustomize build). In any other directory, reads all C(.yaml), C(.yml) and C(.json)
    files without templating them.
  - Uses the cache if the inputs are unchanged. A second call in the same run returns the same bundle, unless the chart
    depends on cluster state that has changed.
requirements:
  - git
  - helm >= 3.17, for charts
  - kustomize 5, for kustomizations and C(patches)
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._run
  - rendimiento.addons._run.name
attributes:
  check_mode:
    details:
      - Writes only to the run directory and the cache.
  diff_mode:
    support: N/A
    details:
      - This module does not change the cluster.
  idempotent:
    support: full
seealso:
  - module: rendimiento.addons.addon_definitions
  - module: rendimiento.addons.addon_diff
"""

EXAMPLES = r"""
---
- name: Render all add-ons, and continue if one fails
  rendimiento.addons.addon_render:
    run: "{{ definitions.run }}"
    name: "{{ item }}"
  loop: "{{ definitions.names }}"
  register: bundles
  ignore_errors: true
"""

RETURN = r"""
path:
  description: The path of the bundle file.
  returned: success
  type: str
  sample: /run/user/1000/rendimiento-addons-x3k9_a1b/bundle/dashboard.json
source:
  description: The source type, which is V(helm), V(kustomize) or V(plain).
  returned: success
  type: str
  sample: plain
commit:
  description: The commit of the source.
  returned: success
  type: str
  sample: 4c9a1c3f8f0a4b7d9e2f6a5b3c1d0e9f8a7b6c5d
revision:
  description: The chart name and version, or the short commit ID.
  returned: success
  type: str
  sample: longhorn-1.10.2
digest:
  description: A keyed hash of all objects and hooks. It is comparable only within one cluster.
  returned: success
  type: str
  sample: 5e0f7c1b9a3d4e2f8c6b1a0d9e8f7c6b
objects:
  description: The number of objects, excluding hooks.
  returned: success
  type: int
  sample: 14
hooks:
  description: The Helm hooks.
  returned: success
  type: list
  elements: str
  sample: [Job monitoring/migrate]
from_cache:
  description: V(true) if the manifests came from the cache.
  returned: success
  type: bool
  sample: true
started:
  description: The C(helm) and C(kustomize) commands that this run used to render the bundle.
  returned: success
  type: list
  elements: str
  sample: [helm pull, helm template]
reason:
  description: The reason code of the failure.
  returned: failure
  type: str
  sample: RenderFailed
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.steps import addon_render


def main() -> None:
    """Run the module."""
    run_module(addon_render)


if __name__ == "__main__":
    main()
