"""List the catalog of ready-made add-ons."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_catalog
short_description: List the catalog of ready-made add-ons
version_added: 0.1.0
author:
  - The rendimiento.addons authors (@rendimiento)
description:
  - Prints a table of all catalog entries, or one entry with its fields, notes and install command.
  - This module changes nothing, and needs no cluster, repository or network.
  - The C(rendimiento.addons.catalog) playbook calls this module.
options:
  entry:
    description:
      - The ID of the entry to show. By default, the module lists all entries.
    type: str
  catalog_dirs:
    description:
      - Directories with your own entries, one per YAML file. An entry replaces a built-in entry, or an entry from an
        earlier directory, that has the same ID.
    type: list
    elements: path
    default: []
extends_documentation_fragment:
  - rendimiento.addons._attributes
attributes:
  action:
    details:
      - The task must use the C(local) connection without become, because the catalog is stored on the controller.
  diff_mode:
    support: none
  idempotent:
    support: full
seealso:
  - module: rendimiento.addons.addon_install
"""

EXAMPLES = r"""
---
- name: List the built-in entries and your own
  rendimiento.addons.addon_catalog:
    catalog_dirs: ["{{ playbook_dir }}/catalog"]

- name: Show the fields and notes of an entry
  rendimiento.addons.addon_catalog:
    entry: longhorn
"""

RETURN = r"""
entries:
  description: All entries in alphabetical order, or only the one that O(entry) selects.
  returned: success
  type: list
  elements: dict
  contains:
    id:
      description: The ID of the entry.
      type: str
      sample: longhorn
    homepage:
      description: The URL of the software's documentation.
      type: str
    notes:
      description: Information to read before installing.
      type: str
    fields:
      description: The fields, each with C(path), C(label), C(type), C(default), C(example), C(required) and C(help).
      type: list
      elements: dict
    definition:
      description: The add-on definition, without C(name) and without the values of the fields.
      type: dict
reason:
  description: The reason code of the failure.
  returned: failure
  type: str
  sample: InvalidCatalog
"""

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import run_module
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_catalog


def main() -> None:
    """Run the module."""
    run_module(addon_catalog)


if __name__ == "__main__":
    main()
