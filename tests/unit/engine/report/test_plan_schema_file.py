"""Keep the published plan schema and its reference page in sync with the code.

To regenerate the file, run this in the repository root (one line):

PYTHONPATH=collections .venv/bin/python -c "import json; from
ansible_collections.rendimiento.addons.plugins.module_utils.model.plan_document_schema import PLAN_DOCUMENT_SCHEMA;
print(json.dumps(PLAN_DOCUMENT_SCHEMA, indent=2))" > docs/plan.schema.json
"""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any, get_args

import jsonschema

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import Action, Verdict
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.plan_schema import PLAN_DOCUMENT_SCHEMA

ROOT = Path(__file__).parents[4]
SCHEMA_FILE = ROOT / "docs/plan.schema.json"
PAGE = ROOT / "docs/preview.md"


def test_published_plan_schema_matches_code() -> None:
    assert json.loads(SCHEMA_FILE.read_text()) == PLAN_DOCUMENT_SCHEMA


def test_published_plan_schema_is_valid_json_schema() -> None:
    jsonschema.Draft202012Validator.check_schema(json.loads(SCHEMA_FILE.read_text()))


def test_preview_page_lists_every_field_action_and_verdict() -> None:
    named = set(re.findall(r"`(\w+)`", PAGE.read_text()))
    assert set(_fields(PLAN_DOCUMENT_SCHEMA)) - {"op", "path", "from", "value"} <= named
    assert {*get_args(Action), *get_args(Verdict)} <= named


def test_preview_page_examples_match_plan_schema() -> None:
    examples = re.findall(r"^```json\n(.*?)^```", PAGE.read_text(), re.MULTILINE | re.DOTALL)
    assert examples
    for example in examples:
        jsonschema.Draft202012Validator(PLAN_DOCUMENT_SCHEMA).validate(json.loads(example))


def _fields(schema: Any) -> list[str]:
    if not isinstance(schema, dict):
        return []
    found = []
    for name, field in schema.get("properties", {}).items():
        found += [name, *_fields(field)]
    return [*found, *_fields(schema.get("items")), *_fields(schema.get("additionalProperties"))]
