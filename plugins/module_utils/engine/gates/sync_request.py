"""Sync requests: made by raising a record's counter, with the reviewed digest beside it, and used up by one sync."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from ...addon.resource import Record
from ...addon.reviewed_plan import Expectation
from ...common.errors import OptionError, PlanError
from ...common.files import private_folder
from ...common.names import APPROVED_DIGEST_ANNOTATION, FIELD_MANAGER, RECORD_CRD
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts
from ...k8s.api.auth import AccessOptions, resolve
from ...k8s.api.client import MERGE_PATCH, Client
from ...k8s.api.errors import ApiError
from ..run.context import Session
from ..run.store import COLLECTION, bootstrap_error, list_records

_ATTEMPTS = 10
_MANAGER = f"{FIELD_MANAGER}-request"


@dataclass(frozen=True, slots=True)
class SyncRequest:
    """The request of one add-on; ``digest`` is empty when there was nothing to ask for. ``message`` is for people."""

    name: str
    number: int
    digest: str
    changed: bool
    message: str


def request_sync(
    access: AccessOptions,
    name: str,
    reviewed: Expectation | None,
    *,
    check: bool,
    timeouts: Timeouts = DEFAULT_TIMEOUTS,
) -> list[SyncRequest]:
    """Ask for a sync of one add-on; without a name, of all reviewed ones that may wait for it.

    :param reviewed: without it, what is approved is the preview in the record.
    :raises AddonError: before any write, when one of them has no record or was not reviewed.
    """
    wanted = _wanted(name, reviewed)
    with private_folder() as folder:
        client = Client(resolve(access), files=folder, timeouts=timeouts)
        records = list_records(client)
        if records is None:
            raise bootstrap_error(f"kind {RECORD_CRD}")
        if missing := sorted(wanted.keys() - records.keys()):
            hint = "correct the name; a new add-on gets its record from a sync, which leaves it waiting"
            raise PlanError("has no record", addon=missing[0], hint=hint)
        return [_request(client, records[one], digest, check) for one, digest in wanted.items()]


def forget_approved_digest(session: Session, name: str) -> None:
    """Remove the digest of a request that was used up: it would hold back the next one that is made by hand."""

    def removal(record: Record) -> dict[str, Any] | None:
        return _annotated(None) if record.approved_digest and not record.sync_requested else None

    session.keep_record(_change(session.caller, session.record(name), removal))


def _wanted(name: str, reviewed: Expectation | None) -> dict[str, str]:
    """Digests by name; an empty one stands for that of the record's preview."""
    if not name:
        if reviewed is None or "" in reviewed.addons:
            raise OptionError("no add-on is named", hint="give addon_name, or addon_expect_digest=NAME:DIGEST")
        return {one: addon.digest for one, addon in reviewed.addons.items() if addon.gate in (None, "manual-sync")}
    if reviewed is None:
        return {name: ""}
    if expected := reviewed.of(name):
        return {name: expected.digest}
    raise PlanError("is not among what was reviewed", addon=name, hint="correct the name, or preview again")


def _request(client: Client, record: Record, reviewed: str, check: bool) -> SyncRequest:
    shown = str((record.status.get("preview") or {}).get("digest") or "")
    # Chosen once: a preview that a run records while this is being written was seen by nobody.
    name, digest = record.name, reviewed or shown
    if not record.spec.get("manualSync"):
        return SyncRequest(name, record.sync_request, "", False, "has no manualSync, so it needs no request")
    if not digest:
        return SyncRequest(name, record.sync_request, "", False, "the last sync left nothing waiting for a request")

    def raising(now: Record) -> dict[str, Any] | None:
        if now.sync_requested and now.approved_digest == digest:
            return None
        return _annotated(digest) | {"spec": {"syncRequest": _next(now)}}

    if raising(record) is None:
        return SyncRequest(name, record.sync_request, digest, False, f"a sync is requested already for digest {digest}")
    number = _next(record) if check else _change(client, record, raising).sync_request
    other = f", but the last sync found {shown}" if shown not in ("", digest) else ""
    return SyncRequest(name, number, digest, True, f"request {number} lets a sync carry out digest {digest}{other}")


def _next(record: Record) -> int:
    return max(record.sync_request, record.applied_sync_request) + 1


def _annotated(digest: str | None) -> dict[str, Any]:
    return {"metadata": {"annotations": {APPROVED_DIGEST_ANNOTATION: digest}}}


def _change(client: Client, record: Record, patch_for: Callable[[Record], dict[str, Any] | None]) -> Record:
    """Merge a patch into just that version of the record which it was made for; ``None`` is no patch."""
    path, attempts = f"{COLLECTION}/{record.name}", _ATTEMPTS
    while patch := patch_for(record):
        patch["metadata"]["resourceVersion"] = record.resource_version
        try:
            response = client.patch(path, body=patch, query={"fieldManager": _MANAGER}, content_type=MERGE_PATCH)
            return Record.from_manifest(response.body)
        except ApiError as error:
            attempts -= 1
            if error.status != 409 or not attempts:
                raise error.about(addon=record.name) from error
        record = Record.from_manifest(client.get(path).body)
    return record
