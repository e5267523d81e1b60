"""Build the plan JSON. Its schema is docs/plan.schema.json.

The document contains redacted patches and digests. It never contains desired objects or fingerprints.
"""

from __future__ import annotations

from dataclasses import asdict
from typing import Any

from ...addon.permissions import MissingPermission
from ...addon.plan import PLAN_SCHEMA_VERSION, Plan, PlanItem
from ...common.reasons import Reason
from ...k8s.manifest.objects import ObjectKey
from .model import AddonReport, RunReport


def build_plan_json(report: RunReport) -> dict[str, Any]:
    """Build the document for a run. It shares its patches with the plans, so do not modify it."""
    return {
        "schemaVersion": PLAN_SCHEMA_VERSION,
        "commit": report.commit,
        "server": report.server,
        "serverVersion": report.server_version,
        "check": report.check_mode,
        "comparable": report.digests_comparable,
        "invalid": report.definition_errors,
        "warnings": report.warnings,
        "addons": {addon.name: _encode_addon(addon) for addon in report.addons},
    }


def encode_reason(reason: Reason) -> dict[str, str]:
    """Return the `reason` and `message` fields of a JSON report."""
    return {"reason": reason.code.value, "message": str(reason)}


def _encode_addon(addon: AddonReport) -> dict[str, Any]:
    plan = addon.plan or Plan(addon.name, "", "")
    gate = plan.gate
    return {
        "phase": addon.phase,
        "reason": addon.reason,
        "message": addon.message,
        "planned": addon.plan is not None,
        "pending": addon.pending,
        "gate": gate.name,
        "gateReason": gate.reason.code.value if gate.reason else "",
        "gateMessage": str(gate.reason or ""),
        "missingPermissions": [_encode_permission(permission) for permission in plan.missing_permissions.missing],
        **({"uninstall": asdict(plan.uninstall)} if plan.uninstall else {}),
        "revision": addon.revision,
        "digest": plan.digest if addon.plan else addon.result.digest,
        "bundleDigest": plan.bundle_digest,
        "counts": plan.count_by_action(),
        "warnings": addon.warnings,
        "missingObjects": [_encode_key(key) for key in plan.missing_objects],
        "operation": plan.hooks.operation,
        "hooks": [_encode_item(hook) for hook in plan.hooks.pending],
        "items": [_encode_item(item) for item in plan.items],
    }


def _encode_item(item: PlanItem) -> dict[str, Any]:
    ownership = item.ownership
    fields: dict[str, Any] = {
        "object": {**_encode_key(item.key), "version": item.version},
        "action": item.action,
        "verdict": item.verdict,
        "digest": item.digest,
        "layer": item.layer,
        "reason": str(item.code or ""),
        "message": item.message,
        "warnings": item.warnings,
        "ignoredFields": [
            {"field": ignored.field, "manager": ignored.manager, **encode_reason(ignored.reason)}
            for ignored in ownership.ignored_fields
        ],
        "inputs": None if item.origin.event else item.input_digests,
    }
    if item.action != "unchanged":
        fields |= {
            "event": item.origin.event,
            "source": item.origin.source,
            "owner": item.live.owner,
            "takesOver": [{"field": taken.field, "manager": taken.manager} for taken in ownership.takeovers],
            "sharedFields": [{"field": shared.field, "manager": shared.manager} for shared in ownership.shared_fields],
            "migratedManagers": ownership.migrated_managers,
            "removedFields": ownership.removed_fields,
            "repairs": [repair.description for repair in ownership.repairs],
            "immutableFields": item.blockers.immutable_fields,
            "propagationPolicy": item.propagation_policy,
            "blockedBy": str(item.blockers.blocked_by or ""),
            "patch": item.diff.patch,
        }
    # An empty owner means that the object exists and belongs to no add-on.
    return {name: value for name, value in fields.items() if value or (name, value) == ("owner", "")}


def _encode_permission(permission: MissingPermission) -> dict[str, Any]:
    return {
        "group": permission.group,
        "resource": permission.resource,
        "namespace": permission.namespace,
        "verbs": permission.verbs,
        "neededFor": [{"action": need.action, "object": _encode_key(need.key)} for need in permission.needed_for],
    }


def _encode_key(key: ObjectKey) -> dict[str, str]:
    return {"group": key.group, "kind": key.kind, "namespace": key.namespace, "name": key.name}
