"""Build the plan JSON."""

from __future__ import annotations

import json
from typing import Any

import jsonschema
import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import UninstallReport
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import AppliedState
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.permissions import (
    MissingPermission,
    PermissionsReport,
    PlannedAction,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import (
    ApplyRequest,
    HookPlan,
    LiveState,
    Origin,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.reviewed_plan import (
    build_plan_outline,
    load_expected_plan,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.model import AddonReport, RunReport
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.plan_json import build_plan_json
from tests.support.fake_run import make_item, make_key
from tests.support.plan_schema import PLAN_JSON_SCHEMA
from tests.unit.engine.report.builders import (
    HOSTILE,
    make_addon,
    make_failed_addon,
    make_full_addon,
    make_report,
    make_update,
)

FULL = make_full_addon()
HOOK = make_item("hook", "create", origin=Origin(event="pre-delete"), input_digests={"source": "s"})
PERMISSION = MissingPermission("", "configmaps", "web", ["delete"], [PlannedAction("prune", make_key("a"))])
UNINSTALL = make_addon(
    "app",
    [make_item("a", "prune", input_digests={"source": "s", "inventory": "i", "live": "l"})],
    plan={
        "uninstall": UninstallReport(["other"], ["will wait"], ["Job web/hook"]),
        "hooks": HookPlan("delete", ["pre-delete"], [HOOK]),
        "missing_permissions": PermissionsReport("user", [PERMISSION]),
    },
)
REPORTS = {
    "no add-ons": make_report(),
    "every action": make_report(FULL),
    "uninstall": make_report(UNINSTALL),
    "hostile": make_report(make_full_addon(HOSTILE, HOSTILE), definition_errors=[HOSTILE], warnings=[HOSTILE]),
    "no plan": make_report(make_failed_addon("broken", "no such chart"), check_mode=False, digests_comparable=False),
    "large": make_report(make_addon("app", [make_update(f"o{number}") for number in range(200)])),
}


def encode_items(addon: AddonReport) -> dict[str, dict[str, Any]]:
    return {item["object"]["name"]: item for item in build_plan_json(make_report(addon))["addons"]["app"]["items"]}


@pytest.mark.parametrize("report", REPORTS.values(), ids=list(REPORTS))
def test_document_matches_schema(report: RunReport) -> None:
    document = json.loads(json.dumps(build_plan_json(report)))
    jsonschema.Draft202012Validator(PLAN_JSON_SCHEMA).validate(document)
    assert list(document["addons"]) == [addon.name for addon in report.addons]


def test_schema_has_no_unused_fields() -> None:
    addons = [build_plan_json(make_report(addon))["addons"]["app"] for addon in (FULL, UNINSTALL)]
    items = [item for addon in addons for item in (*addon["items"], *addon["hooks"])]
    for name, values in (("addon", addons), ("item", items)):
        assert {field for value in values for field in value} == PLAN_JSON_SCHEMA["$defs"][name]["properties"].keys()


def test_item_has_all_non_empty_fields() -> None:
    assert FULL.plan is not None
    items, updated = encode_items(FULL), FULL.plan.filter_by_action("update")[0]
    assert items["updated"] == {
        "object": {"group": "", "version": "v1", "kind": "ConfigMap", "namespace": "web", "name": "updated"},
        "action": "update",
        "verdict": "verified",
        "digest": updated.digest,
        "layer": 1,
        "source": "app.yaml text",
        "owner": "app",
        "takesOver": [{"field": ".spec.replicas text", "manager": "kubectl text"}],
        "ignoredFields": [
            {"field": ".spec.a text", "manager": "hpa text", "reason": "CheckFailed", "message": "text"},
            {"field": ".spec.b", "manager": "", "reason": "IgnoreRule", "message": str(Reason(Code.IGNORE_RULE))},
        ],
        "sharedFields": [{"field": ".data.a text", "manager": "lambda text"}],
        "migratedManagers": ["helm text"],
        "removedFields": [".metadata.annotations.x text"],
        "repairs": [updated.ownership.repairs[0].description],
        "warnings": ["deprecated text"],
        "patch": [{"op": "replace", "path": "/data/a", "value": "1"}],
    }
    # The owner is empty for an unowned object and absent for a missing one.
    assert (items["adopted"]["owner"], "owner" in items["simulated"]) == ("", False)
    assert set(items["kept"]) == {"object", "action", "verdict", "digest", "reason", "message"}
    assert (items["kept"]["reason"], items["rejected"]["blockedBy"]) == ("KeepPolicy", "ConfigMap web/replaced")


def test_unchanged_item_is_minimal() -> None:
    items = encode_items(FULL)
    assert set(items["proven"]) == {"object", "action", "verdict", "digest"}
    assert set(items["unchanged"]) == {"object", "action", "verdict", "digest", "warnings"}


def test_document_summarizes_addon() -> None:
    addon = build_plan_json(make_report(FULL))["addons"]["app"]
    del addon["items"]
    assert addon == {
        "operation": "", "hooks": [],
        "phase": "Error",
        "reason": "PreflightFailed",
        "message": "ConfigMap web/rejected: text",
        "planned": True,
        "pending": True,
        "gate": "preflight",
        "gateReason": "PreflightFailed",
        "gateMessage": "ConfigMap web/rejected: text",
        "missingPermissions": [],
        "revision": "app-1.0 text",
        "digest": FULL.result.digest,
        "bundleDigest": "bundle digest",
        "counts": {
            "create": 2, "update": 1, "adopt": 1, "replace": 1, "prune": 1, "keep": 2, "blocked": 2, "unchanged": 2,
            "unknown": 2,
        },
        "warnings": ["no schema text"],
        "missingObjects": [{"group": "apps", "kind": "Deployment", "namespace": "web", "name": "missing text"}],
    }  # fmt: skip


def test_document_and_its_outline_can_be_loaded_as_reviewed_plan() -> None:
    document = build_plan_json(make_report(FULL))
    for value in (document, build_plan_outline(document)):
        reviewed = load_expected_plan(value, None)
        assert reviewed is not None
        assert reviewed.addons["app"].digest == FULL.result.digest
        assert reviewed.addons["app"].missing_objects == [make_key("missing text", "Deployment", "apps")]


def test_document_omits_desired_objects_and_fingerprints() -> None:
    fields: dict[str, Any] = {
        "live": LiveState("private-uid", "app", "private-version", "private-fingerprint"),
        "applied_state": AppliedState("private-uid", "private-version", 1, "private-hash", "private-hash"),
    }
    items = [make_update("a", request=ApplyRequest({"data": "private-value"}), **fields), make_item("b", **fields)]
    assert "private-" not in json.dumps(build_plan_json(make_report(make_addon("app", items))))
