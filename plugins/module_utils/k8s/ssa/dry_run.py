"""What the server says that an apply would make of an object, in one request or, where one can't tell, in two."""

from __future__ import annotations

import secrets
from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from ...common.names import FIELD_MANAGER
from ..api.client import Client
from ..api.errors import ApiError, FieldConflict
from ..manifest.fieldpath import NOTHING, Path, emptied_in, place_in, value_at, with_value, without_fields
from ..manifest.kinds import API_SERVICE
from ..manifest.objects import GroupKind, Manifest
from .defaults import leftovers_of, owners_of_leftovers, with_leftovers, without_leftovers
from .managed_fields import Entry, entries_of, not_restored, values_in_both, within, without
from .managers import UNKNOWN_OWNER, without_absorbed
from .ownership import Takeover
from .predict import overlaid, without_invented


@dataclass(slots=True)
class DryRun:
    """The object as it would be.

    ``first`` has to be applied before the body itself, ``None`` when nothing has to. ``clears`` are fields that have to
    become ours before, see ``leftovers``. ``removes`` are fields that go with the ownership of former tools, or get the
    server's default instead. ``uncertain`` says why the whole of it could not be asked, empty if it was.
    """

    predicted: Manifest
    created: bool
    takes_over: list[Takeover]
    warnings: list[str]
    first: Manifest | None = None
    clears: list[Path] = field(default_factory=list)
    removes: list[str] = field(default_factory=list)
    uncertain: str = ""


def dry_run(
    client: Client,
    path: str,
    body: Manifest,
    live: Manifest | None,
    absorbed: list[Entry],
    *,
    unappliable: bool = False,
) -> DryRun:
    """:param absorbed: entries of former tools that become ours just before the apply.
    :param unappliable: the live object's managed fields have to be mended first, so that it can't be dry-run.

    :raises ApiError: the server refuses the object, or the change.
    """
    try:
        made = _asked(client, path, body, live, absorbed, unappliable=unappliable)
    except ApiError as refusal:
        leftovers = leftovers_of(refusal, body, live) if live else []
        if live is None or not leftovers:
            raise
        made = _clearing(client, path, body, live, absorbed, leftovers, refusal)
    made.predicted = without_invented(made.predicted, body, live)
    return made


def _asked(
    client: Client,
    path: str,
    body: Manifest,
    live: Manifest | None,
    absorbed: list[Entry],
    *,
    unappliable: bool = False,
) -> DryRun:
    emptied = list(emptied_in(body, live)) if live else []
    if live and unappliable:
        made = _as_update(client, path, body, live, absorbed)
        made.uncertain = made.uncertain or "its ownership has to be repaired before an apply can be dry-run"
        return made
    if live and absorbed:
        try:
            return _absorbing(client, path, body, emptied, absorbed)
        except ApiError as refusal:
            if refusal.status != 422 or not refusal.faults or emptied:
                raise
            # What goes with the absorption may be what is in the way: of `value` and `valueFrom` there can be only one.
            made = _as_update(client, path, body, live, absorbed)
            if made.uncertain:
                raise
            return made
    if emptied:
        return _emptying(client, path, body, emptied)
    return _applied(client, path, body)


def _applied(client: Client, path: str, body: Manifest, absorbed: Collection[Entry] = ()) -> DryRun:
    """Without force first, since only that tells what is taken from others; what is absorbed is ours by then."""
    takes_over: list[Takeover] = []
    try:
        response = client.apply(path, body, dry_run=True, force=False)
    except ApiError as error:
        if not error.conflict_fields:
            raise
        takes_over = [
            Takeover(one.manager, one.field)
            for one in error.conflict_fields
            # Nobody loses what was never anybody's.
            if one.manager != UNKNOWN_OWNER and not any(_is_with(one, entry) for entry in absorbed)
        ]
        response = client.apply(path, body, dry_run=True, force=True)
    return DryRun(response.body, response.status == 201, takes_over, list(response.warnings))


def _is_with(conflict: FieldConflict, entry: Entry) -> bool:
    # Of a manager that applies, the server tells no version.
    version = entry.api_version if entry.operation == "Update" else ""
    return (conflict.manager, conflict.subresource, conflict.version) == (entry.manager, entry.subresource, version)


def _emptying(client: Client, path: str, body: Manifest, emptied: list[Path]) -> DryRun:
    """A field whose content goes, while the field itself stays as an empty one.

    Server-side apply removes such a field at first, and only the same apply once more puts the empty one there; of
    custom resources it refuses the change for good, with "must be of type object: null" (both observed).
    """
    try:
        made = _applied(client, path, body)
    except ApiError as error:
        if not error.is_bad_manifest:
            raise
        first = without_fields(body, reversed(emptied))
        try:
            made = _applied(client, path, first)
        except ApiError:
            raise error from None
        if not _missing(made.predicted, body, emptied):
            raise
        made.first = first
        _update(client, path, made, _with_empties(made.predicted, body, emptied))
        return made
    if missing := _missing(made.predicted, body, emptied):
        removed = made.predicted
        _update(client, path, made, _with_empties(removed, body, emptied))
        if len(_missing(made.predicted, body, emptied)) == len(missing):
            # Of most kinds the server keeps no empty fields.
            made.predicted = removed
        else:
            made.first = body
    return made


def _absorbing(client: Client, path: str, body: Manifest, emptied: list[Path], absorbed: list[Entry]) -> DryRun:
    """An apply just after former tools' fields became ours, which can't be dry-run together."""
    made = _applied(client, path, body, absorbed)
    applied = made.predicted
    rest, removed = without_absorbed(applied, body, absorbed)
    if emptied:
        first = without_fields(body, reversed(emptied))
        with suppress(ApiError):
            client.apply(path, first, dry_run=True, force=True)
            made.first = first
    filled = _with_empties(rest, body, emptied)
    if filled is not applied:
        _update(client, path, made, filled)
    made.removes = not_restored(removed, [entry.fields for entry in absorbed], applied, made.predicted)
    return made


def _clearing(
    client: Client,
    path: str,
    body: Manifest,
    live: Manifest,
    absorbed: list[Entry],
    leftovers: list[Path],
    refusal: ApiError,
) -> DryRun:
    """An apply just after fields that are in its way became ours, which can't be dry-run together.

    All else is dry-run with what is around them as it is; then the server is asked about the whole.
    """
    made = _asked(client, path, with_leftovers(body, live, leftovers), live, absorbed)
    try:
        _update(client, path, made, without_leftovers(made.predicted, body, leftovers))
    except ApiError:
        raise refusal from None
    made.clears = leftovers
    made.takes_over += owners_of_leftovers(live, leftovers)
    return made


def _as_update(client: Client, path: str, body: Manifest, live: Manifest, absorbed: list[Entry]) -> DryRun:
    """What an apply would do, as an update: our fields that the source lacks go, those that it has are laid over."""
    ours = [*(entry for entry in entries_of(live) if _is_own(entry)), *absorbed]
    others = [entry for entry in entries_of(live) if entry not in ours]
    kept = [*(entry.fields for entry in others), *(within(entry.fields, body) for entry in ours)]
    rest, removed = without(overlaid(live, body), [entry.fields for entry in ours], kept)
    takes_over = [
        Takeover(entry.manager, name)
        for entry in others
        if entry.manager != UNKNOWN_OWNER
        for (name, wanted), there in values_in_both(entry.fields, body, live)
        if wanted != there
    ]
    made = DryRun(live, False, takes_over, [])
    _update(client, path, made, rest)
    if absorbed:
        made.removes = not_restored(removed, [entry.fields for entry in ours], live, made.predicted)
    return made


def _is_own(entry: Entry) -> bool:
    return (entry.manager, entry.operation, entry.subresource) == (FIELD_MANAGER, "Apply", "")


def _missing(manifest: Manifest, body: Manifest, paths: list[Path]) -> list[tuple[Path, Path]]:
    """Paths of fields that the manifest lacks, each with the place where it would be."""
    places = ((path, place_in(manifest, body, path)) for path in paths)
    return [(path, place) for path, place in places if place is not None and value_at(manifest, place) is NOTHING]


def _with_empties(manifest: Manifest, body: Manifest, emptied: list[Path]) -> Manifest:
    for path, place in _missing(manifest, body, emptied):
        manifest = with_value(manifest, place, value_at(body, path))
    return manifest


def _update(client: Client, path: str, made: DryRun, manifest: Manifest) -> None:
    """Predict what a dry-run update makes of it: with the server's defaults, which an apply would get as well."""
    metadata = {name: value for name, value in manifest["metadata"].items() if name != "managedFields"}
    query = {"dryRun": "All", "fieldManager": FIELD_MANAGER}
    try:
        reply: Manifest = client.put(path, {**manifest, "metadata": metadata}, query=query).body
    except ApiError as error:
        if not error.forbidden:
            raise
        made.predicted, made.uncertain = manifest, f"not all that it changes could be checked: {error.message}"
        return
    kept = {name: manifest["metadata"].get(name) for name in ("resourceVersion", "managedFields")}
    made.predicted = {**reply, "metadata": {**reply["metadata"], **kept}}


# Whether the server would take an object as a new one, asked while another object still has its name.


_NAMED_BY_CONTENT: frozenset[GroupKind] = frozenset(
    {
        ("apiextensions.k8s.io", "CustomResourceDefinition"),
        API_SERVICE,
    }
)
"""Kinds whose name follows from what is in them, so that there is no other one to ask with."""

_TAKEN = ("already allocated", "exceeded quota")
"""What the server says of something that only the old object takes up: an address, a port, a share of a quota."""


@dataclass(frozen=True, slots=True)
class Rehearsal:
    """What the object would be; ``unproven`` says why the server could not tell, empty when it could."""

    predicted: Manifest
    warnings: list[str] = field(default_factory=list)
    unproven: str = ""


def rehearse(client: Client, path: str, body: Manifest, kind: GroupKind) -> Rehearsal:
    """Create the object in a dry run under another name.

    :param path: where the server has the object itself.
    :raises ApiError: it refuses the object, under its own name in the message, or could not be asked.
    """
    if kind in _NAMED_BY_CONTENT:
        return Rehearsal(body, unproven="objects of its kind can't be checked under another name")
    collection, _, name = path.rpartition("/")
    other = f"{name[:40].rstrip('.-')}-{secrets.token_hex(4)}"
    renamed = {**body, "metadata": {**body["metadata"], "name": other}}
    try:
        response = client.apply(f"{collection}/{other}", renamed, dry_run=True)
    except ApiError as error:
        error.message = error.message.replace(other, name)
        if any(text in error.text for text in _TAKEN):
            return Rehearsal(body, unproven=f"the old object is in the way of a full check: {error.message}")
        raise
    predicted: Manifest = without_invented(_renamed(response.body, other, name), body, None)
    return Rehearsal(predicted, list(response.warnings))


def _renamed(value: Any, other: str, name: str) -> Any:
    """Some kinds repeat their name elsewhere, such as a Job in the labels of its pods."""
    if isinstance(value, dict):
        return {key: _renamed(one, other, name) for key, one in value.items()}
    if isinstance(value, list):
        return [_renamed(one, other, name) for one in value]
    return name if value == other else value
