"""Encode and decode the dataclasses that steps exchange through files."""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from typing import Any, Literal

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Bundle, BundleObject
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import AppliedState
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.operation import Approval
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import (
    ApplyRequest,
    Blockers,
    GateResult,
    ObjectReason,
    OwnershipChanges,
    Plan,
    PlanItem,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import (
    AddonResult,
    AppliedObject,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.codec import decode, encode
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.diff import ObjectDiff
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import FieldTakeover

KEY = ObjectKey("apps", "Deployment", "web", "api")
APPLIED = AppliedState("u", "7", None, "o", "d")
REASON = Reason(Code.MOVED_TO_ADDON, addon="db")
ITEM = PlanItem(
    KEY,
    "v1",
    "update",
    "verified",
    notes=[REASON],
    request=ApplyRequest(cleared_fields=[("spec", "strategy")]),
    ownership=OwnershipChanges(takeovers=[FieldTakeover("m", "f")]),
    blockers=Blockers(blocked_by=KEY, forbidden_action="create"),
    diff=ObjectDiff("", "", [{"op": "add", "path": "", "value": None}]),
    applied_state=APPLIED,
    input_digests={"source": "s"},
)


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
        AddonResult("web", phase="Error", code=Code.NOT_READY, healthy=False, planned_counts={"create": 1},
                    missing_objects=[KEY], kept=[ObjectReason(KEY, REASON)],
                    applied=[AppliedObject(KEY, "v1", "create", APPLIED)]),
        Plan("web", "d", "1", [ITEM], [KEY], gate=GateResult("review", REASON, Approval("d", "s", ["e"]))),
        Bundle("web", "plain", "c", "v", "d", "r", [BundleObject({"a": {"b": None}}, "f.yaml", True)], warnings=["w"]),
    ],
)  # fmt: skip
def test_dataclasses_round_trip_through_json(value: Any) -> None:
    assert decode(type(value), json.loads(json.dumps(encode(value)))) == value


def test_decode_ignores_unknown_fields_and_defaults_missing_ones() -> None:
    assert decode(Outer, {"inner": {"word": "x", "new": 1}, "later": 2}) == Outer(Inner("x"))


@pytest.mark.parametrize(
    ("target_type", "value"),
    [
        (Outer, {}),
        (Outer, []),
        (Outer, "text"),
        (Outer, {"inner": ["x"]}),
        (Outer, {"inner": {"word": "x"}, "choice": "c"}),
        (Outer, {"inner": {"word": "x"}, "several": 5}),
        (Outer, {"inner": {"word": "x"}, "by_name": []}),
        (list[ObjectKey], [["only", "three", "parts"]]),
        (Plan, {"name": "web"}),
    ],
)
def test_decode_raises_expected_errors_for_malformed_input(target_type: Any, value: Any) -> None:
    with pytest.raises((TypeError, ValueError, KeyError)):
        decode(target_type, value)
