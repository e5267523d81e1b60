"""Read add-on definitions from git and start a run."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_definitions
short_description: Read add-on definitions from git and start a run
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - Reads and validates the add-on definitions at one commit, and creates or updates an Addon resource for each one.
    Uncommitted changes are ignored. An invalid definition fails only its own add-on and that add-on's dependents.
  - Creates the run directory that the other modules use. It contains the credentials, so always remove it with
    O(rendimiento.addons.addon_status#module:state=summary).
  - Fails unless M(rendimiento.addons.addon_bootstrap) has prepared the cluster. Check mode also works without it.
  - With O(expect_plan) or O(expect_digest), an add-on fails without any change if its plan differs from the reviewed
    plan, or if it has unreviewed changes.
options:
  repo:
    description:
      - A git checkout, a directory in a checkout, or a repository URL. Other repository paths are relative to it.
      - A URL has the form V(https://), V(ssh://), V(git@host:path) or V(file://), and must not contain credentials.
        Configure a git credential helper or an SSH key instead.
    type: str
    required: true
  revision:
    description:
      - The branch, tag or commit. Defaults to C(HEAD) for a checkout, and to the default branch for a URL.
      - If a branch and a tag have the same name, use V(refs/heads/NAME) or V(refs/tags/NAME).
    type: str
    default: ''
  path:
    description:
      - The directory that contains the definitions as C(.yaml) or C(.yml) files. Subdirectories and hidden files are
        ignored.
      - Add-ons that were synced from another directory are not treated as removed.
    type: str
    default: addons
  only:
    description:
      - Limits the run to these add-ons. The objects of other add-ons are still checked for ownership conflicts.
    type: list
    elements: str
    default: []
  preview_uninstall:
    description:
      - Previews the uninstall of these add-ons. Requires check mode.
    type: list
    elements: str
    default: []
  impersonate:
    description:
      - The user to impersonate when reading and writing the objects of add-ons, such as
        V(system:serviceaccount:rendimiento-system:rendimiento-addons).
      - Addon resources and locks are always written without impersonation.
    type: str
    default: ''
  workers:
    description:
      - The maximum number of concurrent API requests.
    type: int
    default: 8
  helm:
    description:
      - The name or path of the Helm binary. Defaults to C(helm) in E(PATH).
    type: str
    default: ''
  kustomize:
    description:
      - The name or path of the kustomize binary. Defaults to C(kustomize) in E(PATH).
    type: str
    default: ''
  kustomize_allow:
    description:
      - The kustomize features to enable. V(remote) allows remote bases and files, V(helm) allows C(helmCharts), and
        V(plugins) allows exec and container plugins.
      - These features let anyone who can commit to the repository access the network or run commands on this host.
    type: list
    elements: str
    choices: [remote, helm, plugins]
    default: []
  command_timeout:
    description:
      - The timeout in seconds for each C(helm), C(kustomize) or C(git fetch) command.
    type: int
    default: 120
  cache_dir:
    description:
      - The cache directory for charts, clones and rendered manifests. Keep it private, because it contains Secrets.
      - Defaults to C(rendimiento-addons/sources) in E(XDG_CACHE_HOME) or C(~/.cache). If the default is not writable,
        nothing is cached.
    type: path
    default: ''
  started_by:
    description:
      - The user or job to name in the sync history.
      - Defaults to the current AWX, GitHub Actions, GitLab or Jenkins job, or else to C(user@host).
    type: str
    default: ''
requirements:
  - git
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._cluster
  - rendimiento.addons._cluster.state_namespace
  - rendimiento.addons._review
attributes:
  check_mode:
    details:
      - Creates the run directory in check mode too.
  diff_mode:
    support: none
    details:
      - Use M(rendimiento.addons.addon_diff) to see the changes to the cluster.
  idempotent:
    support: full
    details:
      - Each call starts a new run.
seealso:
  - module: rendimiento.addons.addon_status
"""

EXAMPLES = r"""
---
# For most purposes, use the role rendimiento.addons.addon instead.
- name: Preview all add-ons
  check_mode: true
  diff: true
  block:
    - name: Read the definitions
      rendimiento.addons.addon_definitions:
        repo: /srv/gitops
      register: definitions

    - name: Render the manifests
      rendimiento.addons.addon_render:
        run: "{{ definitions.run }}"
        name: "{{ item }}"
      loop: "{{ definitions.names }}"

    - name: Plan the changes
      rendimiento.addons.addon_diff:
        run: "{{ definitions.run }}"
        name: "{{ item }}"
      loop: "{{ definitions.names }}"

    - name: Check the plans against each other
      rendimiento.addons.addon_status:
        run: "{{ definitions.run }}"
        state: queue
  always:
    - name: Print the summary and remove the run directory
      rendimiento.addons.addon_status:
        run: "{{ definitions.run }}"
        state: summary
      when: definitions.run is not none

- name: Start a run for two production add-ons at a tag
  rendimiento.addons.addon_definitions:
    repo: /srv/gitops
    revision: v2026.08
    path: clusters/production/addons
    only: [cert-manager, postgres-operator]
    impersonate: system:serviceaccount:rendimiento-system:rendimiento-addons
  register: definitions
"""

RETURN = r"""
run:
  description: The run directory. Pass it to the O(rendimiento.addons.addon_render#module:run) option of other modules.
  returned: success
  type: str
  sample: /run/user/1000/rendimiento-addons-x3k9_a1b
commit:
  description: The commit that was read.
  returned: success
  type: str
  sample: 4c9a1c3f8f0a4b7d9e2f6a5b3c1d0e9f8a7b6c5d
server:
  description: The URL of the API server.
  returned: success
  type: str
  sample: https://203.0.113.10:6443
server_version:
  description: The Kubernetes version.
  returned: success
  type: str
  sample: v1.34.3
context:
  description: The kubeconfig context, or an empty string if none was used.
  returned: success
  type: str
  sample: production
names:
  description: The add-ons to plan, in dependency order, followed by the add-ons to uninstall.
  returned: success
  type: list
  elements: str
  sample: [postgres-operator, postgres-clusters]
addons:
  description: Facts about each add-on in RV(names), by name.
  returned: success
  type: dict
  contains:
    phase:
      description: The phase at the start of the run.
      type: str
    suspended:
      description: The value of C(suspend) in the definition.
      type: bool
    paused:
      description: V(true) if the C(rendimiento.ai/paused) annotation pauses the add-on.
      type: bool
    manual_sync:
      description: The value of C(manualSync) in the definition.
      type: bool
    adopt:
      description: The value of C(adopt) in the definition.
      type: bool
    depends_on:
      description: The value of C(dependsOn) in the definition.
      type: list
      elements: str
invalid:
  description: The invalid definitions. The run does not change the objects of these add-ons.
  returned: success
  type: list
  elements: dict
  contains:
    file:
      description: The definition file.
      type: str
    name:
      description: The name of the add-on, or an empty string if it cannot be determined.
      type: str
    reason:
      description: The reason code.
      type: str
    message:
      description: The error message.
      type: str
  sample:
    - file: addons/dashboard.yaml
      name: dashboard
      reason: InvalidDefinition
      message: "addons/dashboard.yaml: prun: unknown field. Did you mean prune?"
ignored:
  description: The entries of O(path) that are not definition files. Directories end with a slash.
  returned: success
  type: list
  elements: str
  sample: [README.md, drafts/]
removed:
  description: The add-ons whose definition file was removed from O(path).
  returned: success
  type: list
  elements: str
  sample: [old-dashboard]
written:
  description: The Addon resources that were created or updated, or would be in check mode.
  returned: success
  type: list
  elements: str
  sample: [postgres-clusters]
reason:
  description: The reason code of the failure.
  returned: failure
  type: str
  sample: RepositoryError
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.steps import addon_definitions


def main() -> None:
    """Run the module."""
    run_module(addon_definitions)


if __name__ == "__main__":
    main()
