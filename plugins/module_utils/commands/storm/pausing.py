"""Pause add-ons for a storm, wait for their running syncs, and resume them.

The storm annotation is written together with the pause. It is therefore always known which pauses belong to the storm.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Mapping
from functools import partial

from ...addon.pause import RESUME_ANNOTATIONS, Pause, StormRole
from ...addon.resource import AddonResource
from ...common.errors import LockError
from ...common.names import PAUSED_ANNOTATION, STORM_ANNOTATION
from ...common.text import format_list
from ...engine.run.lock import get_lock_name
from ...engine.run.store import ADDONS_API_PATH
from ...k8s.api.client import MERGE_PATCH, retry_on_conflict
from ...k8s.api.errors import ApiError
from ..session import Session
from .report import Change, Item, Outcome, StormReport
from .state import build_lock

Annotations = Mapping[str, str | None]


def build_pause_patch(addon: AddonResource, pause: Pause) -> Annotations:
    """Return the annotations to write before the shutdown. An existing pause keeps its details."""
    if not addon.paused:
        return pause.to_annotations() | {STORM_ANNOTATION: StormRole.RESUME.value}
    return {} if addon.storm_role else {STORM_ANNOTATION: StormRole.KEEP_PAUSED.value}


def build_resume_patch(addon: AddonResource) -> Annotations:
    """Return the annotations to write after the startup."""
    if addon.storm_role is None:
        return {}
    return {**(RESUME_ANNOTATIONS if addon.storm_role is StormRole.RESUME else {}), STORM_ANNOTATION: None}


def annotate_addons(
    session: Session,
    addons: Collection[AddonResource],
    build_patch: Callable[[AddonResource], Annotations],
    report: StormReport,
    check_mode: bool,
) -> None:
    """Patch Addon resources, and add the changes and the failures to the report."""

    def annotate(name: str) -> None:
        path = f"{ADDONS_API_PATH}/{name}"
        if not (manifest := session.caller.get_or_none(path)):
            return
        addon = AddonResource.from_manifest(manifest)
        if not (patch := build_patch(addon)):
            return
        # The precondition keeps the storm from taking over a pause that a user sets at the same time.
        body = {"metadata": {"resourceVersion": addon.resource_version, "annotations": patch}}
        session.caller.patch(path, body, content_type=MERGE_PATCH, query={"dryRun": "All"} if check_mode else None)
        annotation = PAUSED_ANNOTATION if PAUSED_ANNOTATION in patch else STORM_ANNOTATION
        report.changes.append(Change(f"Addon {name}", annotation, addon.annotations.get(annotation), patch[annotation]))
        report.addons += [name] if annotation == PAUSED_ANNOTATION else []

    for name in sorted(addon.name for addon in addons if build_patch(addon)):
        try:
            retry_on_conflict(partial(annotate, name))
        except ApiError as error:
            report.items.append(Item(name, "", Outcome.from_error(error)))


def wait_for_syncs(
    session: Session, names: Collection[str], timeout: float, on_progress: Callable[[str], None]
) -> list[Item]:
    """Wait until no sync holds the lock of a paused add-on, and return an item for each one that still does.

    A sync reads the pause after it acquires the lock, so a sync that acquires the lock later changes nothing.
    """
    leases = session.caller.list_all(
        f"/apis/coordination.k8s.io/v1/namespaces/{session.options.state_namespace}/leases", metadata_only=True
    )[0]
    lease_names = {lease["metadata"]["name"] for lease in leases}
    locked = sorted(name for name in names if get_lock_name(name) in lease_names)
    if locked and timeout:
        on_progress(f"waiting up to {timeout:.0f}s for the sync of {format_list(locked, 3)}")

    end = time.monotonic() + timeout

    def wait(name: str) -> Item | None:
        lock = build_lock(session, get_lock_name(name))
        try:
            lock.acquire(end - time.monotonic(), session.options.timeouts.lock_poll)
        except LockError as error:
            error.hint = "that sync could start the workloads again, so repeat the shutdown after it ends"
            return Item(name, "", Outcome.from_error(error))
        lock.release()
        return None

    return list(filter(None, session.cluster.map_parallel(wait, locked)))
