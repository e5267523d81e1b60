"""Keep docs/plan.schema.json consistent with the code and with the documentation."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import get_args

import jsonschema
import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.helm_hooks import HookEvent
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.operation import OperationKind
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import (
    PLAN_SCHEMA_VERSION,
    Action,
    Gate,
    PropagationPolicy,
    Verdict,
)
from tests.support.plan_schema import PLAN_JSON_SCHEMA

DOCS = Path(__file__).parents[4] / "docs"


def test_schema_is_valid_and_has_current_version() -> None:
    jsonschema.Draft202012Validator.check_schema(PLAN_JSON_SCHEMA)
    assert PLAN_JSON_SCHEMA["properties"]["schemaVersion"]["const"] == PLAN_SCHEMA_VERSION


@pytest.mark.parametrize(
    ("definition", "field", "values"),
    [
        ("addon", "gate", get_args(Gate)),
        ("addon", "operation", get_args(OperationKind)),
        ("item", "action", get_args(Action)),
        ("item", "verdict", get_args(Verdict)),
        ("item", "event", get_args(HookEvent)),
        ("item", "propagationPolicy", tuple(filter(None, get_args(PropagationPolicy)))),
    ],
)
def test_schema_enums_match_code(definition: str, field: str, values: tuple[str, ...]) -> None:
    assert set(PLAN_JSON_SCHEMA["$defs"][definition]["properties"][field]["enum"]) == set(values)


def test_plans_page_explains_every_action_and_verdict() -> None:
    rows = re.findall(r"^\| `(\w+)`", (DOCS / "concepts/plans.md").read_text(), re.MULTILINE)
    assert set(rows) == {*get_args(Action), *get_args(Verdict)}


def test_reference_page_examples_match_schema() -> None:
    page = (DOCS / "reference/plan-json.md").read_text()
    examples = re.findall(r"^```json\n(.*?)^```", page, re.MULTILINE | re.DOTALL)
    assert examples
    for example in examples:
        jsonschema.Draft202012Validator(PLAN_JSON_SCHEMA).validate(json.loads(example))
