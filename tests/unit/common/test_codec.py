"""Encode and decode the dataclasses that steps exchange through files."""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from typing import Any, Literal

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Bundle, BundleObject
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import AppliedFacts
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import Plan, PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import (
    AppliedObject,
    ObjectResult,
    Outcome,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.codec import decode, encode
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import Takeover

KEY = ObjectKey("apps", "Deployment", "web", "api")
FACTS = AppliedFacts("u", "7", None, "own", "body")


@dataclass(frozen=True)
class Inner:
    word: str
    tags: tuple[str, ...] = ()


@dataclass
class Outer:
    inner: Inner
    maybe: Inner | None = None
    several: list[Inner] = field(default_factory=list)
    by_name: dict[str, Inner] = field(default_factory=dict)
    names: set[str] = field(default_factory=set)
    choice: Literal["a", "b"] = "a"
    free: Any = None


@pytest.mark.parametrize(
    "value",
    [
        Outer(Inner("x", ("a", "b")), Inner("y"), [Inner("z")], {"k": Inner("w")}, {"n", "m"}, "b", {"deep": [1, {}]}),
        Outer(Inner("x")),
        Outcome("web", phase="Error", healthy=False, planned={"create": 1}, gone=[KEY], kept=[ObjectResult(KEY, "why")],
                applied=[AppliedObject(KEY, "v1", "create", FACTS)]),
        Plan("web", "d", "1", True, [PlanItem(KEY, "v1", "update", "verified", takes_over=[Takeover("m", "f")],
                                              facts=FACTS, patch=[{"op": "add", "path": "", "value": None}])], [KEY]),
        Bundle("web", "plain", "c", "v", "d", "r", [BundleObject({"a": {"b": None}}, "f.yaml", True)], warnings=["w"]),
    ],
)  # fmt: skip
def test_dataclasses_round_trip_through_json(value: Any) -> None:
    assert decode(type(value), json.loads(json.dumps(encode(value)))) == value


def test_decode_ignores_unknown_fields_and_defaults_missing_ones() -> None:
    assert decode(Outer, {"inner": {"word": "x", "new": 1}, "later": 2}) == Outer(Inner("x"))


@pytest.mark.parametrize(
    ("kind", "value"),
    [
        (Outer, {}),
        (Outer, []),
        (Outer, "text"),
        (Outer, {"inner": ["x"]}),
        (Outer, {"inner": {"word": "x"}, "choice": "c"}),
        (Outer, {"inner": {"word": "x"}, "several": 5}),
        (Outer, {"inner": {"word": "x"}, "by_name": []}),
        (list[ObjectKey], [["only", "three", "words"]]),
        (Plan, {"name": "web"}),
    ],
)
def test_decode_raises_expected_errors_for_malformed_input(kind: Any, value: Any) -> None:
    with pytest.raises((TypeError, ValueError, KeyError)):
        decode(kind, value)
