"""Parse the expected plan or digest, and reject ambiguous input."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.reviewed_plan import (
    build_plan_outline,
    load_expected_plan,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import OptionError

DIGEST, OTHER_DIGEST = "a" * 32, "b" * 32
ROLE = {"group": "rbac.authorization.k8s.io", "kind": "ClusterRole", "namespace": "", "name": "x:{{ name }}"}
ITEM = {"object": ROLE, "action": "create", "digest": OTHER_DIGEST, "patch": [{"value": "{{ content }}"}]}
ADDON = {
    "digest": DIGEST,
    "pending": True,
    "gate": "",
    "message": "{{ reason }}",
    "missingObjects": [ROLE],
    "items": [ITEM],
    "hooks": [ITEM],
}
PLAN = {"schemaVersion": 1, "commit": "c", "comparable": True, "addons": {"web": ADDON}}


def test_expected_plan_can_be_file_string_data_or_outline(tmp_path: Path) -> None:
    file = tmp_path / "plan.json"
    file.write_text(json.dumps(PLAN))
    expected = load_expected_plan(PLAN, None)
    assert expected is not None
    assert expected.addons["web"].digest == DIGEST
    assert [load_expected_plan(form, None) for form in (str(file), json.dumps(PLAN), build_plan_outline(PLAN))] == [
        expected
    ] * 3


def test_plan_outline_contains_no_jinja_syntax() -> None:
    assert "{{" not in json.dumps(build_plan_outline(PLAN))


@pytest.mark.parametrize(
    ("value", "digests"),
    [
        (DIGEST, {"": DIGEST}),
        (f"web:{DIGEST}, db:{OTHER_DIGEST}", {"web": DIGEST, "db": OTHER_DIGEST}),
        ({"web": DIGEST}, {"web": DIGEST}),
        ({}, {}),
    ],
)
def test_expected_digest_can_be_string_list_or_map(value: Any, digests: dict[str, str]) -> None:
    expected = load_expected_plan(None, value)
    assert expected is not None
    assert {name: addon.digest for name, addon in expected.addons.items()} == digests


@pytest.mark.parametrize(
    ("plan", "digest", "message"),
    [
        ("", None, "addon_expect_plan: the value is empty"),
        (None, "", "addon_expect_digest: the value is empty"),
        (PLAN, DIGEST, "mutually exclusive"),
        ("/nowhere/plan.json", None, "cannot read /nowhere/plan.json"),
        ('{"cut', None, "invalid JSON"),
        ({}, None, "not a valid plan"),
        (False, None, "not a valid plan"),
        (PLAN | {"addons": ["web"]}, None, "not a valid plan"),
        (PLAN | {"comparable": False}, None, "comparable: false"),
        (PLAN | {"schemaVersion": 2}, None, "another version"),
        (None, DIGEST[:12], "expected one digest"),
        (None, f"web:{DIGEST},web:{OTHER_DIGEST}", "expected one digest"),
        (None, {"web": None}, "expected one digest"),
        (None, False, "expected one digest"),
    ],
)
def test_rejects_invalid_expected_plan_or_digest(plan: Any, digest: Any, message: str) -> None:
    with pytest.raises(OptionError, match=message):
        load_expected_plan(plan, digest)
