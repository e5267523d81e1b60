"""Evaluate the `ready` rules of an add-on definition."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.custom_checks import (
    ReadyRule,
    filter_rules_by_kind,
)


def not_ready_message(entry: dict[str, Any], status: Any, **metadata: Any) -> str:
    return ReadyRule.from_dict({"kind": "X", **entry}).get_not_ready_message(
        {"metadata": {"name": "a", **metadata}, "status": status}
    )


def condition(kind: str, status: str, **extra: Any) -> dict[str, Any]:
    return {"conditions": [{"type": "Other", "status": "True"}, {"type": kind, "status": status, **extra}]}


UP = {"condition": "Up"}
ADDRESS = {"jsonPath": "{.status.loadBalancer.ingress[0].ip}"}
PHASE = {"jsonPath": "{.status.phase}", "value": "Bound"}
PORT = {"jsonPath": "{.status.port}", "value": "80"}


@pytest.mark.parametrize(
    ("entry", "status", "message"),
    [
        (UP, condition("Up", "True"), ""),
        (UP, condition("up", "True"), ""),
        (UP, condition("Up", "False"), "Up is False"),
        (UP, condition("Up", "Unknown", reason="Probing"), "Up is Unknown: Probing"),
        (UP, condition("Up", "False", message="no disk", reason="Disk"), "Up is False: no disk"),
        (UP, condition("Down", "True"), "condition Up is not set"),
        (UP, None, "condition Up is not set"),
        (UP, {"conditions": "odd"}, "condition Up is not set"),
        (UP, condition("Up", "True", observedGeneration=1), "the controller has not observed the latest generation"),
        (UP, condition("Up", "True", observedGeneration=2), ""),
        (ADDRESS, {"loadBalancer": {"ingress": [{"ip": "10.0.0.1"}]}}, ""),
        (ADDRESS, {"loadBalancer": {}}, "{.status.loadBalancer.ingress[0].ip} is not set"),
        (ADDRESS, None, "{.status.loadBalancer.ingress[0].ip} is not set"),
        (PHASE, {"phase": "Bound"}, ""),
        (PHASE, {"phase": " Bound "}, ""),
        (PHASE, {"phase": "Pending"}, "{.status.phase} is Pending, not Bound"),
        (PHASE, {"phase": ["Bound"]}, "{.status.phase} is not a scalar value"),
        (PORT, {"port": 80}, ""),
        (PORT, {"port": 8080}, "{.status.port} is 8080, not 80"),
        ({"jsonPath": "{.status.a[?(@.b!=1)].c}"}, {"a": [{"b": 2, "c": 1}, {"b": 3, "c": 1}]}, "{.status.a[?(@.b!=1)].c} matches 2 fields"),  # noqa: E501
        ({"wait": False}, None, ""),
    ],
)  # fmt: skip
def test_ready_rule_explains_why_object_is_not_ready(entry: dict[str, Any], status: Any, message: str) -> None:
    assert not_ready_message(entry, status, generation=2) == message


def test_ready_rules_match_by_kind_and_optional_group() -> None:
    any_group = ReadyRule.from_dict({"kind": "X", "wait": False})
    core = ReadyRule.from_dict({"kind": "X", "group": "", "condition": "Up"})
    grouped = ReadyRule.from_dict({"kind": "X", "group": "x.io", "condition": "Up"})
    rules = [any_group, core, grouped]

    assert filter_rules_by_kind(rules, ("x.io", "X")) == [any_group, grouped]
    assert filter_rules_by_kind(rules, ("", "X")) == [any_group, core]
    assert filter_rules_by_kind(rules, ("x.io", "Y")) == []
    assert [rule.is_always_ready for rule in rules] == [True, False, False]
