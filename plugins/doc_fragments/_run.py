"""Options of the modules that work within a run."""

from __future__ import annotations


class ModuleDocFragment:
    """This fragment is private to the collection."""

    DOCUMENTATION = r"""
options:
  run:
    description:
      - The run directory that M(rendimiento.addons.addon_definitions) returned. It holds the credentials and options.
    type: path
    required: true
requirements:
  - python >= 3.11
  - kubernetes
  - PyYAML
  - jsonpatch
  - jsonschema
"""

    NAME = r"""
options:
  name:
    description:
      - The name of the add-on.
    type: str
    required: true
"""
