"""Options that identify a reviewed plan."""

from __future__ import annotations


class ModuleDocFragment:
    """This fragment is private to the collection."""

    DOCUMENTATION = r"""
options:
  expect_plan:
    description:
      - The reviewed plan. Pass the path or the content of a preview's
        O(rendimiento.addons.addon_status#module:plan_file), or its C(addon_plan) stat.
      - An empty string is rejected, and so is a plan in which C(comparable) is V(false).
    type: raw
  expect_digest:
    description:
      - The digests of the reviewed plans, as an alternative to O(expect_plan). Pass one digest, a string of the form
        V(NAME:DIGEST,NAME:DIGEST) as the preview prints it, or a map of add-on names to digests.
      - An empty string is rejected.
    type: raw
"""
