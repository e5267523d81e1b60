"""Compare the plans of a pair with each other and with the objects that the sync produced."""

from __future__ import annotations

import difflib
import json
from collections.abc import Iterator, Sequence
from typing import Any

import jsonpatch
import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import APPLY_ACTIONS, Plan, PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import FIELD_MANAGER, OWNER_LABEL
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import Manifest, ObjectKey
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.redactor import Redactor
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.diff import compute_diff, normalize_for_diff
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import find_own_apply_entry
from tests.integration.plan_equals_apply.rounds import Observation, Snapshot, without_controller_fields

Path = tuple[str, ...]

ALLOCATED_FIELDS: dict[str, tuple[Path, ...]] = {
    "Service": (
        ("spec", "clusterIP"),
        ("spec", "clusterIPs"),
        ("spec", "ports", "*", "nodePort"),
        ("spec", "healthCheckNodePort"),
    ),
    "Job": (
        ("spec", "selector"),
        ("spec", "selector", "matchLabels"),
        ("spec", "selector", "matchLabels", "batch.kubernetes.io/controller-uid"),
        ("spec", "template", "metadata", "labels", "batch.kubernetes.io/controller-uid"),
        ("spec", "template", "metadata", "labels", "controller-uid"),
    ),
}
"""Fields that the API server allocates, by kind. A plan may omit them, but a value that it shows must be correct."""

BEFORE_FIRST_APPLY = "before-first-apply"
"""The manager to which the first apply assigns all unowned fields."""


def list_problems(observed: Observation) -> list[str]:
    """Return every disagreement between the plan and its result."""
    return [
        *_check_edits(observed),
        *_check_plans_are_complete(observed),
        *_check_preview_equals_plan(observed),
        *_check_replanning(observed),
        *_check_preview_wrote_nothing(observed),
        *_check_gate(observed),
        *observed.wrongly_rejected,
        *_check_phase(observed),
        *_check_result(observed),
        *(problem for item in get_items(observed.sync.final_plan) for problem in _check_item(observed, item)),
        *_check_other_objects(observed),
        *observed.drift,
        *_check_next_plan(observed),
    ]


def get_items(plan: Plan | None) -> Sequence[PlanItem]:
    return plan.items if plan else []


def _check_edits(observed: Observation) -> list[str]:
    """Require that most edits succeeded. Some fail, such as edits of immutable fields."""
    if len(observed.rejected_edits) > max(2, len(observed.pair.edits) // 2):
        return [f"edits were rejected: {observed.rejected_edits}"]
    return []


def _check_plans_are_complete(observed: Observation) -> Iterator[str]:
    """Require a plan from each run, with an item for every object in the source."""
    for name, run in {"preview": observed.preview, "run": observed.sync, "next preview": observed.next_preview}.items():
        if run.first_plan is None:
            yield f"the {name} could not be planned: {run.result.message}"
            continue
        planned = {(item.key.kind, item.key.name) for item in run.first_plan.items}
        if missing := {(manifest["kind"], manifest["metadata"]["name"]) for manifest in observed.pair.after} - planned:
            yield f"the {name} omits {sorted(missing)}"


def _visible_parts(item: PlanItem) -> tuple[Any, ...]:
    """Return the parts of an item that a preview shows."""
    return (
        item.action,
        item.verdict,
        item.code,
        item.message,
        item.diff.before,
        item.diff.after,
        sorted(map(str, item.ownership.takeovers)),
        item.ownership.migrated_managers,
        item.ownership.removed_fields,
    )


def _check_preview_equals_plan(observed: Observation) -> Iterator[str]:
    yield from _disagreements("preview", observed.preview.first_plan, "the run's plan", observed.sync.first_plan)


def _disagreements(first_name: str, first: Plan | None, second_name: str, second: Plan | None) -> Iterator[str]:
    if first is None or second is None:
        if first is not second:
            yield f"either {first_name} or {second_name} is missing"
        return
    if (first.gate.name, first.gate.reason) != (second.gate.name, second.gate.reason):
        yield f"{first_name} {first.gate} / {second_name} {second.gate}"
    first_items, second_items = ({item.key: item for item in plan.items} for plan in (first, second))
    if first_items.keys() != second_items.keys():
        yield f"{first_name} and {second_name} name different objects: {first_items.keys() ^ second_items.keys()}"
    for key in first_items.keys() & second_items.keys():
        first_parts, second_parts = _visible_parts(first_items[key]), _visible_parts(second_items[key])
        if first_parts != second_parts:
            yield f"{key}: {first_name} {first_parts} / {second_name} {second_parts}"


def _check_replanning(observed: Observation) -> Iterator[str]:
    """Allow only unverified items to change when the sync plans again."""
    final = {item.key: item for item in get_items(observed.sync.final_plan)}
    for item in get_items(observed.sync.first_plan):
        final_item = final.get(item.key)
        if not _is_unverified(item) and (final_item is None or _visible_parts(final_item) != _visible_parts(item)):
            yield f"{item.key}: shown {_visible_parts(item)} / executed {final_item and _visible_parts(final_item)}"


def _is_unverified(item: PlanItem) -> bool:
    return item.verdict in ("simulated", "unknown")


def _check_preview_wrote_nothing(observed: Observation) -> Iterator[str]:
    yield from _unplanned_changes("the preview", observed.before, observed.previewed, set())


def _check_other_objects(observed: Observation) -> Iterator[str]:
    touched = {item.key for item in get_items(observed.sync.final_plan) if item.action in (*APPLY_ACTIONS, "prune")}
    if not observed.synced:
        touched &= observed.written
    if observed.sync.final_plan and observed.sync.final_plan.gate.name:
        touched = set()
    yield from _unplanned_changes("the sync", observed.before, observed.after, touched)


def _unplanned_changes(actor: str, before: Snapshot, after: Snapshot, touched: set[ObjectKey]) -> Iterator[str]:
    """Report objects outside `touched` that were changed, created or deleted."""
    for key in sorted((before.keys() | after.keys()) - touched):
        if key not in after:
            yield f"{actor} removed {key}"
        elif key not in before:
            if not _has_owner(after[key]):
                yield f"{actor} created {key}"
        elif _content(before[key]) != _content(after[key]):
            yield f"{actor} changed {key}: {_content(before[key])} / {_content(after[key])}"


def _has_owner(manifest: Manifest) -> bool:
    return bool(manifest["metadata"].get("ownerReferences"))


def _content(manifest: Manifest) -> Manifest:
    """Return the object without its status, timestamps and the fields that controllers write."""
    metadata = {name: value for name, value in manifest["metadata"].items() if name != "resourceVersion"}
    metadata["managedFields"] = [
        {name: value for name, value in entry.items() if name != "time"}
        for entry in metadata.get("managedFields", [])
        if not entry.get("subresource") and entry.get("manager") != "kube-controller-manager"
    ]
    rest = {name: value for name, value in manifest.items() if name not in ("status", "metadata")}
    return without_controller_fields({**rest, "metadata": metadata})


def _check_gate(observed: Observation) -> Iterator[str]:
    """Derive the expected gate from the definition and the labels of the live objects."""
    plan, fields = observed.sync.final_plan, observed.pair.fields
    items = [item for item in get_items(plan) if item.action not in ("prune", "keep")]
    unresolved = any(not item.is_resolved and not item.is_skipped for item in items)
    live = {item.key: observed.planned_on.get(item.key) for item in items if not item.origin.auto_created}
    labels = {key: manifest["metadata"].get("labels") or {} for key, manifest in live.items() if manifest}
    annotated = {item.key for item in items if item.origin.adoption_requested}
    foreign = {key for key, values in labels.items() if values.get(OWNER_LABEL) != observed.pair.name} - annotated
    contested = {item.key for item in items if item.ownership.contested_fields} & foreign
    # If the add-on was never synced, even objects with its label are in no inventory.
    untracked = labels.keys() - annotated if observed.pair.creator != "addon" else set()
    changing = {item.key for item in items if item.action in ("update", "replace")} & (foreign | untracked)
    changing |= {item.key for item in items if item.is_skipped} & foreign
    # If the first sync adopts objects, creating another object also counts as a change.
    creates = bool(foreign) and observed.pair.creator != "addon" and any(item.action == "create" for item in items)
    forbidden = (foreign and not fields["adopt"]) or ((changing or creates) and not fields["allowAdoptChanges"])
    expected = "preflight" if unresolved else "adoption" if contested or forbidden else ""
    if plan and plan.gate.name != expected:
        others, changes = (", ".join(sorted(map(str, keys))) for keys in (foreign, changing))
        yield f"{plan.gate} instead of {expected!r}; foreign: {others}; changing: {changes}"


def _check_phase(observed: Observation) -> Iterator[str]:
    """Require the phase that follows from the gate."""
    plan, phase = observed.sync.final_plan, observed.sync.result.phase
    gate = plan.gate.name if plan else "preflight"
    skipped = any(item.is_skipped for item in get_items(plan))
    expected = {"": "Error" if skipped else "Synced", "preflight": "Error", "adoption": "Blocked"}[gate]
    message = observed.sync.error or observed.sync.result.message
    # Only an unverified object may fail, and the error must name it.
    unverified_failed = phase == "Error" and any(
        _is_unverified(item) and str(item.key) in message for item in get_items(plan)
    )
    if phase != expected and not (gate == "" and unverified_failed):
        yield f"ended as {phase}, not {expected}: {message}"


def _check_result(observed: Observation) -> Iterator[str]:
    """Require that the run reports only planned actions, and all of them if it succeeded."""
    items, result = get_items(observed.sync.final_plan), observed.sync.result
    expected = {(item.key, item.action) for item in items if item.action in (*APPLY_ACTIONS, "prune")}
    done = {(entry.key, entry.action) for entry in result.applied} | {(key, "prune") for key in result.pruned}
    if unplanned := done - expected:
        yield f"unplanned actions: {sorted(map(str, unplanned))}"
    if observed.synced and (missing := expected - done):
        yield f"was synced without {sorted(map(str, missing))}"


def _check_item(observed: Observation, item: PlanItem) -> Iterator[str]:
    """Check a verified item, even if the run failed after writing it."""
    if _is_unverified(item) or not (observed.synced or item.key in observed.written):
        return
    for problem in _deviations(observed, item):
        yield f"{item.header}: {problem}"


def _deviations(observed: Observation, item: PlanItem) -> Iterator[str]:
    """Compare an object with its item. `_check_other_objects` covers the content of untouched objects."""
    before, live = observed.planned_on.get(item.key), observed.applied.get(item.key)
    match item.action:
        case "prune":
            if live and not live["metadata"].get("deletionTimestamp"):
                yield "still exists"
        case "keep" | "unchanged":
            if live is None:
                yield "was deleted"
        case "blocked":
            yield "is blocked, but the add-on was synced"
        case _ if live is None:
            yield "does not exist"
        case _:
            if (live["metadata"].get("labels") or {}).get(OWNER_LABEL) != observed.pair.name:
                yield "is not labeled"
            if not find_own_apply_entry(live["metadata"]):
                yield "is not owned"
            if (item.action == "create") != (before is None):
                yield "did not exist before" if before is None else "already existed"
            else:
                yield from _content_differences(item, before, live, observed.redactor)
                yield from _takeover_differences(item, before, live)


def _content_differences(item: PlanItem, before: Manifest | None, live: Manifest, redactor: Redactor) -> Iterator[str]:
    """Compare the live object with the result of the planned patch."""
    planned: Manifest
    if before and item.diff.patch and (shown := compute_diff(before, None, redactor).before) != item.diff.before:
        yield f"had a different state before\n    plan {item.diff.before!r}\n    live {shown!r}"
        return
    if before is None:
        planned = item.diff.patch[0]["value"]
    else:
        planned = jsonpatch.apply_patch(redactor.redact_object(normalize_for_diff(before)), item.diff.patch)
    actual = redactor.redact_object(normalize_for_diff(live))
    planned, actual = (without_controller_fields(manifest) for manifest in (planned, actual))
    for path in ALLOCATED_FIELDS.get(item.key.kind, ()):
        actual = _without_unplanned(actual, planned, path)
    if planned != actual:
        yield f"differs from the prediction\n{_diff(planned, actual)}"


def _takeover_differences(item: PlanItem, before: Manifest | None, live: Manifest) -> Iterator[str]:
    """Compare the planned takeovers with the fields that other managers lost."""
    if before is None:
        return
    old_owners, new_owners = _owners(before), _owners(live)
    own_fields = new_owners.get(FIELD_MANAGER, set())
    released = {
        (manager, field) for manager, fields in old_owners.items() for field in fields - new_owners.get(manager, set())
    }
    lost = {(manager, field) for manager, field in released if manager != FIELD_MANAGER and _within(field, own_fields)}
    expected = {
        (takeover.manager, takeover.field)
        for takeover in item.ownership.takeovers
        if takeover.manager != BEFORE_FIRST_APPLY
    }
    # A migrated manager loses all fields, but the plan lists only the conflicting ones.
    migrated = {(manager, field) for manager, field in lost if manager in item.ownership.migrated_managers}
    if (
        lost - migrated
        != {(manager, field) for manager, field in expected if manager not in item.ownership.migrated_managers}
        or expected - lost
    ):
        yield f"takes over {sorted(expected)}, but other managers lost {sorted(lost)}"
    for entry in live["metadata"]["managedFields"]:
        is_migratable = not entry.get("subresource") and entry["apiVersion"] == live["apiVersion"]
        if entry["manager"] in item.ownership.migrated_managers and is_migratable:
            yield f"migrates {entry['manager']}, which still owns {sorted(_leaves(entry['fieldsV1'], ''))}"


def _within(field: str, fields: set[str]) -> bool:
    """Return True if `fields` contains the field or one of its children."""
    return any(path == field or path.startswith((f"{field}.", f"{field}[")) for path in fields)


def _owners(manifest: Manifest) -> dict[str, set[str]]:
    """Return the fields of each manager, in the notation of conflict errors."""
    owners: dict[str, set[str]] = {}
    for entry in manifest["metadata"].get("managedFields", []):
        owners.setdefault(entry.get("manager", ""), set()).update(_leaves(entry.get("fieldsV1") or {}, ""))
    return owners


def _leaves(fields: Manifest, path: str) -> Iterator[str]:
    if not fields or "." in fields:
        yield path
    for step, children in fields.items():
        kind, _, name = step.partition(":")
        if kind == "f":
            yield from _leaves(children, f"{path}.{name}")
        elif kind == "k":
            keys = ",".join(f"{key}={json.dumps(value)}" for key, value in sorted(json.loads(name).items()))
            yield from _leaves(children, f"{path}[{keys}]")
        elif kind == "v":
            yield from _leaves(children, f"{path}[={name}]")


def _diff(planned: Manifest, actual: Manifest) -> str:
    expected, live = (yaml.safe_dump(manifest).splitlines() for manifest in (planned, actual))
    return "\n".join(
        f"    {line}" for line in difflib.unified_diff(expected, live, "planned", "live", n=2, lineterm="")
    )


def _without_unplanned(actual: Any, planned: Any, path: Path) -> Any:
    """Remove the field at a path unless the plan has it. `*` matches all items of a list."""
    step, rest = path[0], path[1:]
    if isinstance(actual, list) and isinstance(planned, list):
        if len(actual) != len(planned):
            return actual
        return [
            _without_unplanned(item, planned_item, rest) for item, planned_item in zip(actual, planned, strict=True)
        ]
    if not isinstance(actual, dict) or not isinstance(planned, dict) or step not in actual:
        return actual
    if step in planned and rest:
        return {**actual, step: _without_unplanned(actual[step], planned[step], rest)}
    return actual if step in planned else {name: value for name, value in actual.items() if name != step}


def _check_next_plan(observed: Observation) -> Iterator[str]:
    """Require an empty plan after a sync, and the same plan after a blocked one."""
    if not observed.synced and not observed.sync.result.changed:
        yield from _disagreements(
            "the plan", observed.sync.final_plan, "the next plan", observed.next_preview.first_plan
        )
        return
    for item in get_items(observed.next_preview.first_plan):
        if not observed.synced and item.key not in observed.written:
            continue
        if item.action in APPLY_ACTIONS or item.action == "prune" or not item.is_resolved:
            yield f"{item.header} is planned again: {item.message}\n{item.format_diff()}"
