"""Approve the pending changes of manualSync add-ons."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_request_sync
short_description: Approve the pending changes of manualSync add-ons
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - Increments C(spec.syncRequest) of an Addon resource, and stores the digest of the approved plan in its
    C(rendimiento.ai/approved-digest) annotation.
  - This module applies nothing. The next sync applies the changes if the plan is still the same. Otherwise, the add-on
    stays C(OutOfSync).
  - Without O(expect_plan) or O(expect_digest), approves the plan that the last sync saved in C(status.preview).
  - The C(rendimiento.addons.request_sync) playbook calls this module.
options:
  name:
    description:
      - The name of the add-on. Defaults to all add-ons in O(expect_digest), or all that need approval in
        O(expect_plan).
      - Add-ons without C(manualSync) are skipped.
    type: str
    default: ''
notes:
  - Requires only the C(get), C(list) and C(patch) permissions on C(addons.rendimiento.ai).
extends_documentation_fragment:
  - rendimiento.addons._attributes
  - rendimiento.addons._cluster
  - rendimiento.addons._review
attributes:
  diff_mode:
    support: none
  idempotent:
    support: full
    details:
      - Does not increment the counter while a request for the same digest is pending.
seealso:
  - module: rendimiento.addons.addon_definitions
"""

EXAMPLES = r"""
---
- name: Approve one plan by its digest
  rendimiento.addons.addon_request_sync:
    name: certificates
    expect_digest: 0c1d5f0a3ce24e1c8f0a5f7d5a3f9b1e

- name: Approve all add-ons in a reviewed plan
  rendimiento.addons.addon_request_sync:
    expect_plan: /srv/review/plan.json
"""

RETURN = r"""
requests:
  description: The C(number) and approved C(digest) of each pending sync request, by add-on name.
  returned: success
  type: dict
  sample: {certificates: {number: 4, digest: 0c1d5f0a3ce24e1c8f0a5f7d5a3f9b1e}}
reason:
  description: The reason code of the failure.
  returned: failure
  type: str
  sample: NotBootstrapped
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_request_sync


def main() -> None:
    """Run the module."""
    run_module(addon_request_sync)


if __name__ == "__main__":
    main()
