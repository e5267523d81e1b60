"""Compare the plans of a pair with each other and with the objects that the sync produced."""

from __future__ import annotations

import difflib
import json
from collections.abc import Iterator
from typing import Any

import jsonpatch
import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import APPLIES, Plan, PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import FIELD_MANAGER, OWNER_LABEL
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import Manifest, ObjectKey
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.redactor import Mask
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.diff import comparable, difference
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import own_entry
from tests.integration.plan_equals_apply.rounds import Observation, World, without_controller_fields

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


def problems_of(observed: Observation) -> list[str]:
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
        *_check_outcome(observed),
        *(problem for item in items_of(observed.sync.final_plan) for problem in _check_item(observed, item)),
        *_check_other_objects(observed),
        *observed.unmet,
        *_check_next_plan(observed),
    ]


def items_of(plan: Plan | None) -> list[PlanItem]:
    return plan.items if plan else []


def _check_edits(observed: Observation) -> list[str]:
    """Require that most edits succeeded. Some fail, such as edits of immutable fields."""
    if len(observed.rejected_edits) > max(2, len(observed.pair.edits) // 2):
        return [f"edits were rejected: {observed.rejected_edits}"]
    return []


def _check_plans_are_complete(observed: Observation) -> Iterator[str]:
    """Require a plan from each run, with an item for every object in the source."""
    for name, run in {"preview": observed.preview, "run": observed.sync, "next preview": observed.again}.items():
        if run.first_plan is None:
            yield f"the {name} could not be planned: {run.outcome.message}"
            continue
        planned = {(item.key.kind, item.key.name) for item in run.first_plan.items}
        if missing := {(one["kind"], one["metadata"]["name"]) for one in observed.pair.after} - planned:
            yield f"the {name} omits {sorted(missing)}"


def _shown(item: PlanItem) -> tuple[Any, ...]:
    takes_over, verdict = sorted(map(str, item.takes_over)), (item.verdict, item.reason)
    return item.action, *verdict, item.before, item.after, takes_over, item.absorbs, item.removes


def _check_preview_equals_plan(observed: Observation) -> Iterator[str]:
    yield from _disagreements("preview", observed.preview.first_plan, "the run's plan", observed.sync.first_plan)


def _disagreements(first_name: str, first: Plan | None, second_name: str, second: Plan | None) -> Iterator[str]:
    if first is None or second is None:
        if first is not second:
            yield f"only one of {first_name} and {second_name} exists"
        return
    if (first.gate, first.gate_reason) != (second.gate, second.gate_reason):
        yield f"{first_name} {first.gate!r} {first.gate_reason} / {second_name} {second.gate!r} {second.gate_reason}"
    one, other = ({item.key: item for item in plan.items} for plan in (first, second))
    if one.keys() != other.keys():
        yield f"{first_name} and {second_name} name different objects: {one.keys() ^ other.keys()}"
    for key in one.keys() & other.keys():
        if _shown(one[key]) != _shown(other[key]):
            yield f"{key}: {first_name} {_shown(one[key])} / {second_name} {_shown(other[key])}"


def _check_replanning(observed: Observation) -> Iterator[str]:
    """Allow only unverified items to change when the sync plans again."""
    final = {item.key: item for item in items_of(observed.sync.final_plan)}
    for item in items_of(observed.sync.first_plan):
        now = final.get(item.key)
        if not _is_unverified(item) and (now is None or _shown(now) != _shown(item)):
            yield f"{item.key}: shown {_shown(item)} / executed {now and _shown(now)}"


def _is_unverified(item: PlanItem) -> bool:
    return item.verdict in ("simulated", "unknown")


def _check_preview_wrote_nothing(observed: Observation) -> Iterator[str]:
    yield from _unplanned_changes("the preview", observed.before, observed.previewed, set())


def _check_other_objects(observed: Observation) -> Iterator[str]:
    touched = {item.key for item in items_of(observed.sync.final_plan) if item.action in (*APPLIES, "prune")}
    if not observed.synced:
        touched &= observed.written
    if observed.sync.final_plan and observed.sync.final_plan.gate:
        touched = set()
    yield from _unplanned_changes("the sync", observed.before, observed.after, touched)


def _unplanned_changes(actor: str, before: World, after: World, touched: set[ObjectKey]) -> Iterator[str]:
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
    items = [item for item in items_of(plan) if item.action not in ("prune", "keep")]
    unsettled = any(not item.settled and not item.left_out for item in items)
    live = {item.key: observed.planned_on.get(item.key) for item in items if not item.generated}
    labels = {key: one["metadata"].get("labels") or {} for key, one in live.items() if one}
    asked = {item.key for item in items if item.adoption_asked}
    foreign = {key for key, one in labels.items() if one.get(OWNER_LABEL) != observed.pair.name} - asked
    contested = {item.key for item in items if item.contested} & foreign
    # If the add-on was never synced, even objects with its label are in no inventory.
    forgotten = labels.keys() - asked if observed.pair.creator != "addon" else set()
    changing = {item.key for item in items if item.action in ("update", "replace")} & (foreign | forgotten)
    changing |= {item.key for item in items if item.left_out} & foreign
    # If the first sync adopts objects, creating another object also counts as a change.
    lacking = bool(foreign) and observed.pair.creator != "addon" and any(item.action == "create" for item in items)
    unasked = (foreign and not fields["adopt"]) or ((changing or lacking) and not fields["allowAdoptChanges"])
    wanted = "refused" if unsettled else "adoption" if contested or unasked else ""
    if plan and plan.gate != wanted:
        others, changes = (", ".join(sorted(map(str, keys))) for keys in (foreign, changing))
        yield f"gate {plan.gate!r} instead of {wanted!r}: {plan.gate_reason}; foreign: {others}; changing: {changes}"


def _check_phase(observed: Observation) -> Iterator[str]:
    """Require the phase that follows from the gate."""
    plan, phase = observed.sync.final_plan, observed.sync.outcome.phase
    gate = plan.gate if plan else "refused"
    left_out = any(item.left_out for item in items_of(plan))
    wanted = {"": "Error" if left_out else "Synced", "refused": "Error", "adoption": "Blocked"}[gate]
    message = observed.sync.failure or observed.sync.outcome.message
    # Only an unverified object may fail, and the error must name it.
    unverified_failed = phase == "Error" and any(
        _is_unverified(item) and str(item.key) in message for item in items_of(plan)
    )
    if phase != wanted and not (gate == "" and unverified_failed):
        yield f"ended as {phase}, not {wanted}: {message}"


def _check_outcome(observed: Observation) -> Iterator[str]:
    """Require that the run reports only planned actions, and all of them if it succeeded."""
    items, outcome = items_of(observed.sync.final_plan), observed.sync.outcome
    expected = {(item.key, item.action) for item in items if item.action in (*APPLIES, "prune")}
    done = {(one.key, one.action) for one in outcome.applied} | {(one.key, "prune") for one in outcome.pruned}
    if beyond := done - expected:
        yield f"unplanned actions: {sorted(map(str, beyond))}"
    if observed.synced and (left := expected - done):
        yield f"was synced without {sorted(map(str, left))}"


def _check_item(observed: Observation, item: PlanItem) -> Iterator[str]:
    """Check a verified item, also if the run failed after writing it."""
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
                yield "is still there"
        case "keep" | "unchanged":
            if live is None:
                yield "is gone"
        case "blocked":
            yield "is blocked, but the add-on was synced"
        case _ if live is None:
            yield "is not there"
        case _:
            if (live["metadata"].get("labels") or {}).get(OWNER_LABEL) != observed.pair.name:
                yield "is not labeled"
            if not own_entry(live["metadata"]):
                yield "is not owned"
            if (item.action == "create") != (before is None):
                yield f"was {'not ' if before is None else ''}there before"
            else:
                yield from _content_differences(item, before, live, observed.mask)
                yield from _takeover_differences(item, before, live)


def _content_differences(item: PlanItem, before: Manifest | None, live: Manifest, mask: Mask) -> Iterator[str]:
    """Compare the live object with the result of the planned patch."""
    planned: Manifest
    if before and item.patch and (shown := difference(before, None, mask).before) != item.before:
        yield f"had another state before\n    plan {item.before!r}\n    live {shown!r}"
        return
    if before is None:
        planned = item.patch[0]["value"]
    else:
        planned = jsonpatch.apply_patch(mask.object(comparable(before)), item.patch)
    actual = mask.object(comparable(live))
    planned, actual = (without_controller_fields(one) for one in (planned, actual))
    for path in ALLOCATED_FIELDS.get(item.key.kind, ()):
        actual = _without_unplanned(actual, planned, path)
    if planned != actual:
        yield f"is not as predicted\n{_diff(planned, actual)}"


def _takeover_differences(item: PlanItem, before: Manifest | None, live: Manifest) -> Iterator[str]:
    """Compare the planned takeovers with the fields that other managers lost."""
    if before is None:
        return
    had, has = _owners(before), _owners(live)
    ours = has.get(FIELD_MANAGER, set())
    gone = {(who, field) for who, fields in had.items() for field in fields - has.get(who, set())}
    lost = {(who, field) for who, field in gone if who != FIELD_MANAGER and _within(field, ours)}
    expected = {(one.manager, one.field) for one in item.takes_over if one.manager != BEFORE_FIRST_APPLY}
    # A migrated manager loses all fields, but the plan lists only the conflicting ones.
    absorbed = {(who, field) for who, field in lost if who in item.absorbs}
    if lost - absorbed != {(who, field) for who, field in expected if who not in item.absorbs} or expected - lost:
        yield f"takes over {sorted(expected)}, but other managers lost {sorted(lost)}"
    for entry in live["metadata"]["managedFields"]:
        of_the_object = not entry.get("subresource") and entry["apiVersion"] == live["apiVersion"]
        if entry["manager"] in item.absorbs and of_the_object:
            yield f"absorbs {entry['manager']}, which still owns {sorted(_leaves(entry['fieldsV1'], ''))}"


def _within(field: str, fields: set[str]) -> bool:
    """Return True if `fields` contains the field or one of its children."""
    return any(one == field or one.startswith((f"{field}.", f"{field}[")) for one in fields)


def _owners(manifest: Manifest) -> dict[str, set[str]]:
    """Return the fields of each manager, in the notation of conflict errors."""
    owners: dict[str, set[str]] = {}
    for entry in manifest["metadata"].get("managedFields", []):
        owners.setdefault(entry.get("manager", ""), set()).update(_leaves(entry.get("fieldsV1") or {}, ""))
    return owners


def _leaves(fields: Manifest, path: str) -> Iterator[str]:
    if not fields or "." in fields:
        yield path
    for step, below in fields.items():
        kind, _, name = step.partition(":")
        if kind == "f":
            yield from _leaves(below, f"{path}.{name}")
        elif kind == "k":
            keys = ",".join(f"{key}={json.dumps(value)}" for key, value in sorted(json.loads(name).items()))
            yield from _leaves(below, f"{path}[{keys}]")
        elif kind == "v":
            yield from _leaves(below, f"{path}[={name}]")


def _diff(planned: Manifest, actual: Manifest) -> str:
    expected, live = (yaml.safe_dump(one).splitlines() for one in (planned, actual))
    return "\n".join(
        f"    {line}" for line in difflib.unified_diff(expected, live, "planned", "live", n=2, lineterm="")
    )


def _without_unplanned(actual: Any, planned: Any, path: Path) -> Any:
    """Remove the field at a path unless the plan has it. `*` matches all items of a list."""
    step, rest = path[0], path[1:]
    if isinstance(actual, list) and isinstance(planned, list):
        if len(actual) != len(planned):
            return actual
        return [_without_unplanned(one, other, rest) for one, other in zip(actual, planned, strict=True)]
    if not isinstance(actual, dict) or not isinstance(planned, dict) or step not in actual:
        return actual
    if step in planned and rest:
        return {**actual, step: _without_unplanned(actual[step], planned[step], rest)}
    return actual if step in planned else {name: value for name, value in actual.items() if name != step}


def _check_next_plan(observed: Observation) -> Iterator[str]:
    """Require an empty plan after a sync, and the same plan after a blocked one."""
    if not observed.synced and not observed.sync.outcome.changed:
        yield from _disagreements("the plan", observed.sync.final_plan, "the next one", observed.again.first_plan)
        return
    for item in items_of(observed.again.first_plan):
        if not observed.synced and item.key not in observed.written:
            continue
        if item.action in APPLIES or item.action == "prune" or not item.settled:
            yield f"{item.header} is planned again: {item.reason}\n{item.unified()}"
