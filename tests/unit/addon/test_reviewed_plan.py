"""Parse the expected plan or digest, and reject ambiguous input."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.reviewed_plan import outline, read_expectation
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import OptionError

ONE, OTHER = "a" * 32, "b" * 32
ROLE = {"group": "rbac.authorization.k8s.io", "kind": "ClusterRole", "namespace": "", "name": "x:{{ name }}"}
ITEM = {"object": ROLE, "action": "create", "digest": OTHER, "patch": [{"value": "{{ content }}"}]}
ADDON = {
    "digest": ONE,
    "pending": True,
    "gate": "",
    "why": "{{ reason }}",
    "gone": [ROLE],
    "items": [ITEM],
    "hooks": [ITEM],
}
PLAN = {"schemaVersion": 1, "commit": "c", "comparable": True, "addons": {"web": ADDON}}


def test_expected_plan_can_be_file_string_data_or_outline(tmp_path: Path) -> None:
    file = tmp_path / "plan.json"
    file.write_text(json.dumps(PLAN))
    expected = read_expectation(PLAN, None)
    assert expected is not None
    assert expected.addons["web"].digest == ONE
    assert [read_expectation(form, None) for form in (str(file), json.dumps(PLAN), outline(PLAN))] == [expected] * 3


def test_plan_outline_contains_no_jinja_syntax() -> None:
    assert "{{" not in json.dumps(outline(PLAN))


@pytest.mark.parametrize(
    ("given", "digests"),
    [(ONE, {"": ONE}), (f"web:{ONE}, db:{OTHER}", {"web": ONE, "db": OTHER}), ({"web": ONE}, {"web": ONE}), ({}, {})],
)
def test_expected_digest_can_be_string_list_or_map(given: Any, digests: dict[str, str]) -> None:
    expected = read_expectation(None, given)
    assert expected is not None
    assert {name: addon.digest for name, addon in expected.addons.items()} == digests


@pytest.mark.parametrize(
    ("plan", "digest", "reported"),
    [
        ("", None, "addon_expect_plan: is empty"),
        (None, "", "addon_expect_digest: is empty"),
        (PLAN, ONE, "are both given"),
        ("/nowhere/plan.json", None, "/nowhere/plan.json can't be read"),
        ('{"cut', None, "is not JSON"),
        ({}, None, "is no plan"),
        (False, None, "is no plan"),
        (PLAN | {"addons": ["web"]}, None, "is no plan"),
        (PLAN | {"comparable": False}, None, "comparable: false"),
        (PLAN | {"schemaVersion": 2}, None, "another version"),
        (None, ONE[:12], "is not one digest"),
        (None, f"web:{ONE},web:{OTHER}", "is not one digest"),
        (None, {"web": None}, "is not one digest"),
        (None, False, "is not one digest"),
    ],
)
def test_rejects_invalid_expected_plan_or_digest(plan: Any, digest: Any, reported: str) -> None:
    with pytest.raises(OptionError, match=reported):
        read_expectation(plan, digest)
