"""Asks for a sync of add-ons that wait for one."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_request_sync
short_description: Approve the pending changes of add-ons with manualSync
version_added: 0.1.0
description:
  - Raises C(spec.syncRequest) of an Addon record and stores the digest of the reviewed plan in its annotation
    C(rendimiento.ai/approved-digest), both in one write.
  - It applies nothing. The next sync does, if its plan is still the reviewed one; else the add-on stays C(OutOfSync).
  - Without O(expect_plan) and O(expect_digest), what is approved is C(status.preview) of the record, which the last
    sync left there.
  - The playbook C(rendimiento.addons.request_sync) calls this module.
options:
  name:
    description:
      - The add-on. If empty, all that O(expect_digest) names, or all that wait for a request in O(expect_plan).
      - One without C(manualSync) is left as it is.
    type: str
    default: ''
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
      - The counter is not raised while a request for the same digest is open.
notes:
  - The caller needs the rights to get, list and patch C(addons.rendimiento.ai), and no others.
author:
  - The rendimiento.addons authors (@rendimiento)
seealso:
  - module: rendimiento.addons.addon_definitions
"""

EXAMPLES = r"""
---
- name: Approve the plan with this digest
  rendimiento.addons.addon_request_sync:
    name: certificates
    expect_digest: 0c1d5f0a3ce24e1c8f0a5f7d5a3f9b1e

- name: Approve all that waits in a reviewed plan
  rendimiento.addons.addon_request_sync:
    expect_plan: /srv/review/plan.json
"""

RETURN = r"""
requests:
  description: The open requests by the name of the add-on, each with its C(number) and the approved C(digest).
  returned: always, V(null) when the module fails
  type: dict
  sample:
    certificates:
      number: 4
      digest: 0c1d5f0a3ce24e1c8f0a5f7d5a3f9b1e
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points import addon_request_sync
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module


def main() -> None:
    run_module(addon_request_sync)


if __name__ == "__main__":
    main()
