"""What a run is told that somebody reviewed (``addon_expect_plan``, ``addon_expect_digest``), and what moved since.

Digests of whole add-ons decide. What a reviewed plan says of single objects only serves to name those that moved.
"""

from __future__ import annotations

import json
import re
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import quote, unquote

from ..common.errors import OptionError
from ..k8s.manifest.objects import ObjectKey
from .plan import SCHEMA_VERSION, Plan, PlanItem

_PLAN, _DIGEST = "addon_expect_plan", "addon_expect_digest"
_ENTRY = re.compile(r"(?:(?P<name>[a-z0-9-]+):)?(?P<digest>[0-9a-f]{32})")
_IDENTITY = ("group", "kind", "namespace", "name")
_INPUT_WORDS = {"source": "in the source", "inventory": "in the inventory", "live": "in the cluster"}
_GIVE_A_PLAN = "give the file that a preview wrote to addon_plan_file, or its content"


@dataclass(frozen=True, slots=True)
class ExpectedItem:
    """An object or hook as it was reviewed; the fields are those of a ``PlanItem``."""

    key: ObjectKey
    action: str
    digest: str
    inputs: dict[str, str]
    event: str


@dataclass(frozen=True, slots=True)
class ExpectedAddon:
    """An add-on as it was reviewed. ``gate`` and ``items`` are ``None`` where the review does not tell them."""

    digest: str
    pending: bool = False
    gate: str | None = None
    items: list[ExpectedItem] | None = None
    hooks: list[ExpectedItem] = field(default_factory=list)
    gone: list[ObjectKey] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class Expectation:
    """The reviewed add-ons by name. One digest may come without a name: it fits no add-on but its own."""

    addons: dict[str, ExpectedAddon]

    def of(self, name: str) -> ExpectedAddon | None:
        return self.addons.get(name) or self.addons.get("")


def read_expectation(plan: Any, digests: Any) -> Expectation | None:
    """What the two options say; ``None`` when both are ``None``.

    :param plan: the JSON plan or its outline, as a path, as text or as data.
    :param digests: ``DIGEST``, ``NAME:DIGEST,NAME:DIGEST``, or a mapping of names to digests.
    :raises OptionError: also for an empty text: a variable that a pipeline forgot to set must not approve everything.
    """
    if plan is not None and digests is not None:
        raise OptionError(f"{_PLAN} and {_DIGEST} are both given", hint="give one: the plan has the digests in it")
    if "" in (plan, digests):
        option = _PLAN if plan == "" else _DIGEST
        raise OptionError("is empty", subject=option, hint="give what was reviewed, or leave the variable out")
    if plan is not None:
        return _of_document(_loaded(plan) if isinstance(plan, str) else plan)
    return None if digests is None else _of_digests(digests)


def outline(document: dict[str, Any]) -> dict[str, Any]:
    """Of a JSON plan what ``read_expectation`` needs: names and digests, and objects only where something is pending.

    It travels as a variable, which Ansible may take for a template. So it has no content, and names are
    percent-encoded: those of roles may hold braces.
    """

    def identity(one: dict[str, str]) -> dict[str, str]:
        return {part: quote(one[part], safe=":") for part in _IDENTITY}

    def brief(item: dict[str, Any]) -> dict[str, Any]:
        facts: dict[str, Any] = {part: item[part] for part in ("action", "digest", "inputs", "event") if part in item}
        return {"object": identity(item["object"]), **facts}

    addons = {}
    for name, addon in document["addons"].items():
        addons[name] = {part: addon[part] for part in ("digest", "pending", "gate")}
        if addon["pending"]:
            addons[name]["gone"] = [identity(one) for one in addon["gone"]]
            addons[name] |= {part: [brief(item) for item in addon[part]] for part in ("items", "hooks")}
    return {part: document[part] for part in ("schemaVersion", "commit", "comparable")} | {"addons": addons}


def moved(expected: ExpectedAddon, plan: Plan) -> list[str]:
    """What is not as it was reviewed, each with its name and how; empty when the review does not tell."""
    if expected.items is None:
        return []
    before = {item.key: item for item in expected.items}
    now = {item.key: item for item in plan.items}
    found = dict.fromkeys(before.keys() - now.keys(), "left the plan")
    found |= {key: "changed in the inventory" for key in {*expected.gone} ^ {*plan.gone} if key not in before}
    found |= {key: how for key, item in now.items() if (how := _how(before.get(key), item))}
    return [f"{key} ({how})" for key, how in sorted(found.items())] + _moved_hooks(expected.hooks, plan.hooks.due)


def _moved_hooks(before: list[ExpectedItem], now: list[PlanItem]) -> list[str]:
    """Told by their digests, since a hook may get a new name with each render."""
    same = {hook.digest for hook in before} & {hook.digest for hook in now}
    left = {f"{hook.event} hook {hook.key}" for hook in before if hook.digest not in same}
    come = {f"{hook.event} hook {hook.key}" for hook in now if hook.digest not in same}
    groups = ((left & come, "changed in the source"), (come - left, "new in the plan"), (left - come, "left the plan"))
    return [f"{title} ({how})" for titles, how in groups for title in sorted(titles)]


def _how(before: ExpectedItem | None, item: PlanItem) -> str:
    if before is None:
        return f"new in the plan: {item.action}"
    if before.digest == item.digest:
        return ""
    places = [words for name, words in _INPUT_WORDS.items() if before.inputs.get(name) != item.inputs.get(name)]
    texts = [f"changed {' and '.join(places)}"] if places else []
    texts += [f"now {item.action}, was {before.action}"] if before.action != item.action else []
    return "; ".join(texts) or "other fields of it are taken over or left alone"


def _loaded(text: str) -> Any:
    try:
        return json.loads(text if text.lstrip().startswith("{") else Path(text).expanduser().read_bytes())
    except OSError as error:
        message = f"{Path(text).absolute()} can't be read ({error.strerror})"
        raise OptionError(message, subject=_PLAN, hint=_GIVE_A_PLAN) from error
    except ValueError as error:
        raise OptionError("is not JSON", subject=_PLAN, hint=_GIVE_A_PLAN) from error


def _of_document(document: Any) -> Expectation:
    try:
        if document["schemaVersion"] != SCHEMA_VERSION:
            raise OptionError("was written by another version of the collection", subject=_PLAN, hint="preview again")
        if document["comparable"] is not True:
            raise OptionError(
                "says comparable: false, since its preview did not have the cluster's key",
                subject=_PLAN,
                hint="preview again, after the bootstrap and with the rights of a previewer",
            )
        return Expectation({name: _addon(addon) for name, addon in document["addons"].items() if addon["digest"]})
    except (KeyError, TypeError, AttributeError, ValueError) as error:
        raise OptionError("is no plan of this collection", subject=_PLAN, hint=_GIVE_A_PLAN) from error


def _addon(addon: dict[str, Any]) -> ExpectedAddon:
    return ExpectedAddon(
        digest=addon["digest"],
        pending=addon["pending"],
        gate=addon["gate"],
        items=[_item(item) for item in addon["items"]] if "items" in addon else None,
        hooks=[_item(hook) for hook in addon.get("hooks", [])],
        gone=[_key(one) for one in addon.get("gone", [])],
    )


def _item(item: dict[str, Any]) -> ExpectedItem:
    inputs = dict(item.get("inputs", {}))
    return ExpectedItem(_key(item["object"]), item["action"], item["digest"], inputs, item.get("event", ""))


def _key(identity: dict[str, str]) -> ObjectKey:
    return ObjectKey(*(unquote(identity[part]) for part in _IDENTITY))


def _of_digests(given: Any) -> Expectation:
    entries = [f"{name}:{one}" for name, one in given.items()] if isinstance(given, dict) else str(given).split(",")
    matches = [_ENTRY.fullmatch(entry.strip()) for entry in entries]
    addons = {match["name"] or "": ExpectedAddon(match["digest"]) for match in matches if match}
    if len(addons) < len(entries):
        raise OptionError(
            "is not one digest of 32 hexadecimal digits per add-on",
            subject=_DIGEST,
            hint="give DIGEST, or NAME:DIGEST,NAME:DIGEST as the preview printed it, or a mapping of names to digests",
        )
    return Expectation(addons)
