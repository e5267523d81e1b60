"""The `addon_bootstrap` module."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_bootstrap
short_description: Prepare a cluster for add-ons
version_added: 0.1.0
description:
  - Installs the CRD C(addons.rendimiento.ai), the state namespace, three RBAC roles, the service account
    C(rendimiento-addons) and the Secret C(addon-key), which contains the key for all digests.
  - Run it again after you upgrade the collection. Addon resources and the key are preserved.
  - The C(rendimiento.addons.bootstrap) playbook calls this module.
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._cluster
  - rendimiento.addons._cluster.state_namespace
options:
  state:
    description:
      - V(present) creates or updates the objects.
      - V(absent) deletes the roles, the bindings, the service account, the locks and the list of invalid definition
        files. It deletes the CRD if there are no Addon resources, and the collection's Secrets if there are no
        tombstones of removed add-ons either.
      - The state namespace and the objects of the add-ons are never deleted. Delete the namespace manually if you no
        longer need its contents.
    type: str
    choices: [present, absent]
    default: present
  purge:
    description:
      - With O(state=absent), delete the CRD and the collection's Secrets even if Addon resources or tombstones exist.
      - This deletes all inventories. Afterward, only a label identifies the objects of an add-on.
    type: bool
    default: false
  platform_subjects:
    description:
      - The subjects of the C(rendimiento-addons-platform) role, which allows syncs. They can write Addon resources,
        locks, state Secrets and the list of invalid definition files, and impersonate the service account.
      - &subject_list The list replaces the current subjects, and an empty list deletes the bindings. If the option is
        omitted, the bindings are not changed.
    type: list
    elements: dict
    suboptions: &subject
      kind:
        description: The kind of the subject.
        type: str
        choices: [User, Group, ServiceAccount]
        required: true
      name:
        description: The name of the subject.
        type: str
        required: true
      namespace:
        description: The namespace of a service account.
        type: str
  previewer_subjects:
    description:
      - The subjects of the C(rendimiento-addons-previewer) role, which allows full previews. They can read Addon
        resources and the Secrets in the state namespace, and impersonate the service account.
      - B(Grant this role only to subjects that you trust with C(cluster-admin).) A dry run requires the same
        permissions as a write.
      - *subject_list
    type: list
    elements: dict
    suboptions: *subject
  viewer_subjects:
    description:
      - The subjects of the C(rendimiento-addons-viewer) role, which allows reading Addon resources and the list of
        invalid definition files. The built-in C(view), C(edit) and C(admin) roles include it.
      - *subject_list
    type: list
    elements: dict
    suboptions: *subject
attributes:
  diff_mode:
    support: full
    details:
      - Secret values are redacted.
  idempotent:
    support: full
notes:
  - Requires administrator permissions, because it binds the service account to C(cluster-admin).
  - With O(state=present), the module fails if an object is being deleted, or if Addon resources are stored in an
    unsupported API version.
author:
  - The rendimiento.addons authors (@rendimiento)
seealso:
  - module: rendimiento.addons.addon_definitions
"""

EXAMPLES = r"""
---
- name: Prepare the cluster of the current context
  rendimiento.addons.addon_bootstrap:

- name: Allow a CI account to run syncs, and developers to read Addon resources
  rendimiento.addons.addon_bootstrap:
    platform_subjects:
      - kind: ServiceAccount
        name: gitops
        namespace: ci
    viewer_subjects:
      - kind: Group
        name: developers

- name: Remove the bootstrap objects
  rendimiento.addons.addon_bootstrap:
    state: absent
"""

RETURN = r"""
objects:
  description: All objects that the module manages. With O(state=absent), only those that existed.
  returned: success
  type: list
  elements: str
  sample: [CustomResourceDefinition addons.rendimiento.ai, Namespace rendimiento-system]
created:
  description: The objects that were created, or would be created in check mode.
  returned: success
  type: list
  elements: str
updated:
  description: The objects that were updated, or would be updated in check mode.
  returned: success
  type: list
  elements: str
removed:
  description: The objects that were deleted, or would be deleted in check mode.
  returned: success
  type: list
  elements: str
kept:
  description: The objects that O(state=absent) does not delete, including the state namespace.
  returned: success
  type: list
  elements: dict
  contains:
    object:
      description: The kind and name of the object.
      type: str
    reason:
      description: The reason code, V(StateInUse) or V(ProtectedKind).
      type: str
    message:
      description: The explanation.
      type: str
diff:
  description: One entry per changed object. Empty without diff mode.
  returned: always
  type: list
  elements: dict
reason:
  description: The reason code of the failure.
  returned: failure
  type: str
  sample: ClusterUnreachable
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_bootstrap


def main() -> None:
    """Run the module."""
    run_module(addon_bootstrap)


if __name__ == "__main__":
    main()
