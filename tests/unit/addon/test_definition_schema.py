"""Keep the published definition schema in sync with the code.

To regenerate the file, run this in the repository root (one line), and then run `make docs`:

PYTHONPATH=collections .venv/bin/python -c "import json; from
ansible_collections.rendimiento.addons.plugins.module_utils.addon.definition_schema import DEFINITION_SCHEMA;
print(json.dumps(DEFINITION_SCHEMA, indent=2))" > docs/definition.schema.json
"""

from __future__ import annotations

import json
from pathlib import Path

import jsonschema
import pytest
import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.definition_schema import DEFINITION_SCHEMA

ROOT = Path(__file__).parents[3]
SCHEMA_FILE = ROOT / "docs/definition.schema.json"
EXAMPLES = sorted((ROOT / "examples/gitops/addons").glob("*.yaml"))


def test_published_definition_schema_matches_code() -> None:
    assert json.loads(SCHEMA_FILE.read_text()) == DEFINITION_SCHEMA


def test_published_definition_schema_is_valid_json_schema() -> None:
    jsonschema.Draft202012Validator.check_schema(json.loads(SCHEMA_FILE.read_text()))


@pytest.mark.parametrize("path", EXAMPLES, ids=lambda path: path.name)
def test_example_definitions_match_published_schema(path: Path) -> None:
    jsonschema.Draft202012Validator(json.loads(SCHEMA_FILE.read_text())).validate(yaml.safe_load(path.read_text()))


@pytest.mark.parametrize(("number", "valid"), [(100, True), (101, False)])
def test_schema_limits_number_of_patches(number: int, valid: bool) -> None:
    definition = {"name": "a", "namespace": "a", "git": {"path": "a"}, "patches": [{"path": "p.yaml"}] * number}
    assert jsonschema.Draft202012Validator(json.loads(SCHEMA_FILE.read_text())).is_valid(definition) is valid
