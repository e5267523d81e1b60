"""The digests of a plan: what an approval is bound to. They are equal as long as nothing moved but a status."""

from __future__ import annotations

from typing import Any

from ...addon.bundle import Bundle
from ...addon.inventory import Inventory
from ...addon.plan import Plan, PlanItem
from ...addon.resource import Record
from ...common.codec import keyed_hash
from ..render.generated import stable

_PART_DIGITS = 16


def note_inputs(key: bytes, plan: Plan, bundle: Bundle, inventory: Inventory) -> None:
    """Give each item the digests of what it was planned from, so that it can be told later which of them moved."""
    bodies = {item.key: stable(item.manifest, item.second) for item in bundle.objects}
    for item in plan.items:
        entry = inventory.entries.get(item.key)
        inputs = {
            "source": bodies.get(item.key),
            "inventory": entry and entry.uid,
            "live": [item.uid, item.fingerprint],
        }
        item.inputs = {name: short_hash(key, value) for name, value in inputs.items()}


def seal(key: bytes, plan: Plan) -> None:
    """Set the digests of the items and of the whole; whoever changes an action afterwards does it again."""
    for item in plan.items:
        item.digest = keyed_hash(key, [*intent_of(item), item.inputs])
    digests = sorted(item.digest for item in (*plan.items, *plan.hooks.due))
    gone = sorted(one.to_json() for one in plan.gone)
    plan.digest = keyed_hash(key, [plan.name, plan.bundle_digest, digests, gone, bool(plan.uninstall)])


def digest_of_drop(key: bytes, record: Record) -> str:
    """What stands for a plan where a definition left git and all keeps running: the record, and what it lets go of."""
    return keyed_hash(key, ["drop", record.uid, sorted(one.to_json() for one in record.inventory.entries)])


def intent_of(item: PlanItem) -> list[Any]:
    """What is done to an object, and to the fields of others in it, in a form that can be hashed."""
    ownership = [
        item.absorbs,
        item.removes,
        [one.title for one in item.repairs],
        [[one.field, one.manager] for one in item.yields],
    ]
    return [item.key.to_json(), item.version, item.action, *ownership]


def short_hash(key: bytes, value: Any) -> str:
    """A keyed hash of 64 bits, where there are several per object."""
    return keyed_hash(key, value)[:_PART_DIGITS]
