"""Documentation of the options that say what was reviewed."""

from __future__ import annotations


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  expect_plan:
    description:
      - The plan that was reviewed. It is the path of the file that a preview wrote to
        O(rendimiento.addons.addon_status#module:plan_file), its content, or the stat C(addon_plan) of that preview.
      - A plan whose C(comparable) is false is refused, and so is an empty text.
    type: raw
  expect_digest:
    description:
      - The digests of the plans that were reviewed, in the place of O(expect_plan). It is one digest,
        V(NAME:DIGEST,NAME:DIGEST) as a preview prints it, or a mapping of names to digests.
      - An empty text is refused.
    type: raw
"""
