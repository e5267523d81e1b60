"""Build reports and plan items with ordinary and hostile content."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import (
    Blockers,
    GateResult,
    LiveState,
    Origin,
    OwnershipChanges,
    Plan,
    PlanItem,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import AddonResult
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.model import AddonReport, RunReport
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.diff import ObjectDiff
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import (
    FieldTakeover,
    IgnoredField,
    ManagedFieldsRepair,
    SharedField,
)
from tests.support.fake_run import make_item, make_key

EVIL = "EVIL"
"""Appears in every hostile string, so tests can find where the string ended up."""

HOSTILE = (
    f"{EVIL} `x` ``` ````` </code></details></summary> <script>{EVIL}</script> @org/{EVIL} {EVIL}#123 "
    f"[{EVIL}](https://{EVIL}.example) | a | {EVIL}\n\n# {EVIL}\n@{EVIL}\r\n```\n~~~\n</details>\x1b[2J\u202e\x00 "
    f"\\{EVIL}\\"
)


def make_reason(message: str, code: Code = Code.CHECK_FAILED) -> Reason:
    """Return a reason with this exact message. The code must be one without its own template."""
    return Reason(code, error=message, detail=message)


def make_create(name: str, after: str = "a: 1\n", **fields: Any) -> PlanItem:
    return make_item(name, "create", diff=ObjectDiff("", after, [{"op": "add", "path": "", "value": after}]), **fields)


def make_prune(name: str, before: str = "a: 1\n") -> PlanItem:
    return make_item(name, "prune", diff=ObjectDiff(before, "", [{"op": "remove", "path": ""}]))


def make_update(name: str, lines: int = 1, **fields: Any) -> PlanItem:
    """Return an update that changes the given number of lines."""
    before, after = ("".join(f"{prefix}{number}: 1\n" for number in range(lines)) for prefix in "ab")
    patch = [{"op": "replace", "path": "/data/a", "value": "1"}]
    return make_item(name, "update", diff=ObjectDiff(before, after, patch), **fields)


def make_addon(
    name: str,
    items: Iterable[PlanItem] | None = (),
    result: dict[str, Any] | None = None,
    plan: dict[str, Any] | None = None,
    **fields: Any,
) -> AddonReport:
    """Return an add-on with a plan of these items, or without a plan for None. The dicts override fields."""
    addon_plan = None if items is None else Plan(name, "bundle digest", "1", list(items), **(plan or {}))
    addon_result = AddonResult(name)
    if addon_plan:
        addon_result.update_from_plan(addon_plan)
    addon_result = replace(addon_result, **(result or {}))
    phase, reason = addon_result.phase or "Synced", str(addon_result.code or "")
    return AddonReport(name, phase, reason, addon_result.message, addon_result, addon_plan, **fields)


def make_failed_addon(name: str, message: str) -> AddonReport:
    return make_addon(name, None, {"phase": "Error", "code": Code.RENDER_FAILED, "message": message})


def make_report(*addons: AddonReport, **fields: Any) -> RunReport:
    return replace(RunReport("c0ffee", "https://server", "v1.37.2", True, True, list(addons)), **fields)


def make_full_addon(name: str = "app", text: str = "text") -> AddonReport:
    """Return an add-on with every action and verdict. `text` is inserted into every untrusted string."""
    reason, owned = make_reason(text), LiveState(owner=name)
    ownership = OwnershipChanges(
        takeovers=[FieldTakeover(f"kubectl {text}", f".spec.replicas {text}")],
        shared_fields=[SharedField(f"lambda {text}", f".data.a {text}")],
        ignored_fields=[
            IgnoredField(f".spec.a {text}", f"hpa {text}", reason),
            IgnoredField(".spec.b", "", Reason(Code.IGNORE_RULE)),
        ],
        migrated_managers=[f"helm {text}"],
        removed_fields=[f".metadata.annotations.x {text}"],
        repairs=[ManagedFieldsRepair(f"helm {text}", f"x.io/v1 {text}")],
    )
    items = [
        make_create(f"new {text}", f"a: {text}\n", layer=2),
        make_create("simulated", verdict="simulated", reason=Reason(Code.NAMESPACE_PENDING, namespace=text)),
        make_update(
            "updated",
            layer=1,
            warnings=[f"deprecated {text}"],
            live=owned,
            origin=Origin(f"app.yaml {text}"),
            ownership=ownership,
        ),
        make_item(
            "adopted",
            "adopt",
            live=LiveState(owner=""),
            ownership=OwnershipChanges(takeovers=ownership.takeovers),
            warnings=["shared", "shared"],
        ),
        make_item("replaced", "replace", blockers=Blockers([".spec.selector"]), propagation_policy="Orphan"),
        make_prune("pruned", f"a: {text}\n"),
        make_item("kept", "keep", reason=Reason(Code.KEEP_POLICY, policy=text)),
        make_item("kept-unknown", "keep", "unknown", reason=reason),
        make_item("rejected", "blocked", reason=reason, blockers=Blockers(blocked_by=make_key("replaced"))),
        make_item("unknown", "blocked", "unknown", reason=reason),
        make_item("unchanged", warnings=["shared"], origin=Origin("app.yaml"), live=owned),
        make_item("proven", "unchanged", "proven", live=owned),
    ]
    gate_reason = Reason(Code.PREFLIGHT_FAILED, object="ConfigMap web/rejected", detail=text)
    return make_addon(
        name,
        items,
        {"phase": "Error", "code": gate_reason.code, "message": str(gate_reason)},
        {
            "gate": GateResult("preflight", gate_reason),
            "missing_objects": [make_key(f"missing {text}", "Deployment", "apps")],
        },
        revision=f"app-1.0 {text}",
        warnings=[f"no schema {text}"],
    )
