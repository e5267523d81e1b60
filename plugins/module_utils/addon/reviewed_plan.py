"""Parse `addon_expect_plan` and `addon_expect_digest`, and describe the changes since the review.

Only the digest of a whole add-on is enforced. The reviewed items are used only to report which objects changed.
"""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import quote, unquote

from ..common.errors import OptionError
from ..k8s.manifest.objects import ObjectKey
from .plan import PLAN_SCHEMA_VERSION, Plan, PlanItem

_PLAN_OPTION, _DIGEST_OPTION = "addon_expect_plan", "addon_expect_digest"
_ENTRY = re.compile(r"(?:(?P<name>[a-z0-9-]+):)?(?P<digest>[0-9a-f]{32})")
_KEY_FIELDS = ("group", "kind", "namespace", "name")
_INPUT_LOCATIONS = {"source": "in the source", "inventory": "in the inventory", "live": "in the cluster"}
_PLAN_HINT = "use the file that a preview wrote to addon_plan_file, or its content"


@dataclass(frozen=True, slots=True)
class ExpectedItem:
    """A reviewed object or hook. The fields correspond to those of `PlanItem`."""

    key: ObjectKey
    action: str
    digest: str
    input_digests: dict[str, str]
    event: str


@dataclass(frozen=True, slots=True)
class ExpectedAddon:
    """A reviewed add-on. `gate` and `items` are None if the review does not include them."""

    digest: str
    pending: bool = False
    gate: str | None = None
    items: list[ExpectedItem] | None = None
    hooks: list[ExpectedItem] = field(default_factory=list)
    missing_objects: list[ObjectKey] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class ExpectedPlan:
    """The reviewed add-ons by name. A digest without an add-on name has an empty key."""

    addons: dict[str, ExpectedAddon]

    def find_addon(self, name: str) -> ExpectedAddon | None:
        """Return the add-on's review, or else the digest without a name. A digest can match only one add-on."""
        return self.addons.get(name) or self.addons.get("")


def load_expected_plan(plan: Any, digests: Any) -> ExpectedPlan | None:
    """Parse the two options. Return None if neither is set.

    Args:
        plan: The plan JSON or its outline, as a path, a string or a map.
        digests: `DIGEST`, `NAME:DIGEST,NAME:DIGEST`, or a map of names to digests.

    Raises:
        OptionError: A value is invalid or empty. An unset pipeline variable must not approve every change.
    """
    if plan is not None and digests is not None:
        raise OptionError(f"{_PLAN_OPTION} and {_DIGEST_OPTION} are mutually exclusive", hint="set only one of them")
    if "" in (plan, digests):
        option = _PLAN_OPTION if plan == "" else _DIGEST_OPTION
        raise OptionError("the value is empty", subject=option, hint="set it to the reviewed value, or unset it")
    if plan is not None:
        return _parse_plan(_load_json(plan) if isinstance(plan, str) else plan)
    return None if digests is None else _parse_digests(digests)


def build_plan_outline(document: dict[str, Any]) -> dict[str, Any]:
    """Reduce the plan JSON to the fields that `load_expected_plan` needs.

    The outline is passed as a variable, which Ansible may template. The outline therefore has no object content, and
    names are percent-encoded because RBAC object names may contain braces.
    """

    def quote_key(key: dict[str, str]) -> dict[str, str]:
        return {part: quote(key[part], safe=":") for part in _KEY_FIELDS}

    def outline_item(item: dict[str, Any]) -> dict[str, Any]:
        fields: dict[str, Any] = {part: item[part] for part in ("action", "digest", "inputs", "event") if part in item}
        return {"object": quote_key(item["object"]), **fields}

    addons = {}
    for name, addon in document["addons"].items():
        addons[name] = {part: addon[part] for part in ("digest", "pending", "gate")}
        if addon["pending"]:
            addons[name]["missingObjects"] = [quote_key(key) for key in addon["missingObjects"]]
            addons[name] |= {part: [outline_item(item) for item in addon[part]] for part in ("items", "hooks")}
    return {part: document[part] for part in ("schemaVersion", "commit", "comparable")} | {"addons": addons}


def list_changes_since_review(expected: ExpectedAddon, plan: Plan) -> list[str]:
    """Describe each object and hook that changed. The list is empty if the review has no items."""
    if expected.items is None:
        return []
    before = {item.key: item for item in expected.items}
    after = {item.key: item for item in plan.items}
    changes = dict.fromkeys(before.keys() - after.keys(), "removed from the plan")
    changes |= {
        key: "changed in the inventory"
        for key in {*expected.missing_objects} ^ {*plan.missing_objects}
        if key not in before
    }
    changes |= {key: change for key, item in after.items() if (change := _describe_change(before.get(key), item))}
    return [f"{key} ({change})" for key, change in sorted(changes.items())] + _list_hook_changes(
        expected.hooks, plan.hooks.pending
    )


def _list_hook_changes(before: list[ExpectedItem], after: Sequence[PlanItem]) -> list[str]:
    """Compare hooks by digest, because their names may be generated."""
    same = {hook.digest for hook in before} & {hook.digest for hook in after}
    removed = {f"{hook.event} hook {hook.key}" for hook in before if hook.digest not in same}
    added = {f"{hook.origin.event} hook {hook.key}" for hook in after if hook.digest not in same}
    groups = (
        (removed & added, "changed in the source"),
        (added - removed, "new in the plan"),
        (removed - added, "removed from the plan"),
    )
    return [f"{title} ({change})" for titles, change in groups for title in sorted(titles)]


def _describe_change(before: ExpectedItem | None, item: PlanItem) -> str:
    if before is None:
        return f"new in the plan: {item.action}"
    if before.digest == item.digest:
        return ""
    locations = [
        location
        for name, location in _INPUT_LOCATIONS.items()
        if before.input_digests.get(name) != item.input_digests.get(name)
    ]
    parts = [f"changed {' and '.join(locations)}"] if locations else []
    parts += [f"now {item.action}, was {before.action}"] if before.action != item.action else []
    return "; ".join(parts) or "field ownership or ignored fields changed"


def _load_json(text: str) -> Any:
    try:
        return json.loads(text if text.lstrip().startswith("{") else Path(text).expanduser().read_bytes())
    except OSError as error:
        message = f"cannot read {Path(text).absolute()}: {error.strerror}"
        raise OptionError(message, subject=_PLAN_OPTION, hint=_PLAN_HINT) from error
    except ValueError as error:
        raise OptionError("invalid JSON", subject=_PLAN_OPTION, hint=_PLAN_HINT) from error


def _parse_plan(document: Any) -> ExpectedPlan:
    try:
        if document["schemaVersion"] != PLAN_SCHEMA_VERSION:
            raise OptionError(
                "the plan is from another version of the collection", subject=_PLAN_OPTION, hint="run the preview again"
            )
        if document["comparable"] is not True:
            raise OptionError(
                "the plan has comparable: false because the preview could not read the addon-key Secret",
                subject=_PLAN_OPTION,
                hint="bootstrap the cluster, then run the preview again with previewer permissions",
            )
        return ExpectedPlan(
            {name: _parse_addon(addon) for name, addon in document["addons"].items() if addon["digest"]}
        )
    except (KeyError, TypeError, AttributeError, ValueError) as error:
        raise OptionError("not a valid plan", subject=_PLAN_OPTION, hint=_PLAN_HINT) from error


def _parse_addon(addon: dict[str, Any]) -> ExpectedAddon:
    return ExpectedAddon(
        digest=addon["digest"],
        pending=addon["pending"],
        gate=addon["gate"],
        items=[_parse_item(item) for item in addon["items"]] if "items" in addon else None,
        hooks=[_parse_item(hook) for hook in addon.get("hooks", [])],
        missing_objects=[_parse_key(key) for key in addon.get("missingObjects", [])],
    )


def _parse_item(item: dict[str, Any]) -> ExpectedItem:
    inputs = dict(item.get("inputs", {}))
    return ExpectedItem(_parse_key(item["object"]), item["action"], item["digest"], inputs, item.get("event", ""))


def _parse_key(identity: dict[str, str]) -> ObjectKey:
    return ObjectKey(*(unquote(identity[part]) for part in _KEY_FIELDS))


def _parse_digests(digests: Any) -> ExpectedPlan:
    entries = (
        [f"{name}:{digest}" for name, digest in digests.items()]
        if isinstance(digests, dict)
        else str(digests).split(",")
    )
    matches = [_ENTRY.fullmatch(entry.strip()) for entry in entries]
    addons = {match["name"] or "": ExpectedAddon(match["digest"]) for match in matches if match}
    if len(addons) < len(entries):
        raise OptionError(
            "expected one digest of 32 hexadecimal digits per add-on",
            subject=_DIGEST_OPTION,
            hint="use DIGEST, NAME:DIGEST,NAME:DIGEST as printed by the preview, or a map of names to digests",
        )
    return ExpectedPlan(addons)
