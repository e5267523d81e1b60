"""The status report. The field names are the keys of the JSON output."""

from __future__ import annotations

from dataclasses import asdict, dataclass
from datetime import datetime

from ...addon.pause import Pause
from ...addon.plan import CHANGE_ACTIONS
from ...addon.resource import AddonResource
from ...addon.status import Phase
from ...engine.drift.health import Health, HealthObservation
from ...engine.sync.invalid_files import InvalidFile


@dataclass(frozen=True, slots=True)
class UnhealthyObject:
    """An object that is missing or not ready, such as `Deployment web/api`."""

    object: str
    message: str


@dataclass(frozen=True, slots=True)
class PauseInfo:
    """The details of a pause, as in `Pause`. `expired` is True if the end time has passed. `message` describes it."""

    reason: str
    user: str
    since: str
    until: str
    expired: bool
    message: str


@dataclass(frozen=True, slots=True)
class LastChange:
    """The last sync that changed the add-on. `user` is the Kubernetes user, and `started_by` the person or CI job."""

    time: str
    outcome: str
    user: str
    started_by: str
    changes: dict[str, int]


@dataclass(frozen=True, slots=True)
class AddonInfo:
    """The state of one add-on.

    Attributes:
        commit: The commit of the GitOps repository from which the add-on was last applied completely.
        pending: The number of objects per action that the last sync did not carry out.
        storm: The add-on's `StormRole`, or empty if no storm includes the add-on.
        suspended: True if the definition sets `suspend`.
    """

    name: str
    title: str
    category: str
    namespace: str
    phase: Phase
    message: str
    health: Health
    unhealthy_objects: list[UnhealthyObject]
    revision: str
    commit: str
    pending: dict[str, int]
    pause: PauseInfo | None
    storm: str
    suspended: bool
    uninstall_requested: bool
    last_change: LastChange | None


@dataclass(frozen=True, slots=True)
class StatusReport:
    """The add-ons and the invalid definition files. `invalid_files` is None if they cannot be read."""

    addons: list[AddonInfo]
    invalid_files: list[InvalidFile] | None
    warnings: list[str]


def build_addon_info(resource: AddonResource, observation: HealthObservation, now: datetime) -> AddonInfo:
    """Combine an Addon resource with the live health of its objects."""
    spec, status = resource.spec, resource.status
    # After a resume, the status describes the pause until the next sync.
    is_resumed = resource.phase == "Suspended" and not (resource.paused or spec.get("suspend"))
    counts = {} if is_resumed else status.preview.get("counts") or {}
    return AddonInfo(
        name=resource.name,
        title=spec.get("title") or resource.name,
        category=spec.get("category", ""),
        namespace=spec.get("namespace", ""),
        phase="Pending" if is_resumed else resource.phase,
        message="" if is_resumed else status.message,
        health=observation.health,
        unhealthy_objects=[UnhealthyObject(str(key), message) for key, message in observation.unhealthy.items()],
        revision=status.revision,
        commit=next((entry.get("commit", "") for entry in status.history if entry.get("outcome") == "Synced"), ""),
        pending={action: count for action, count in counts.items() if action in {*CHANGE_ACTIONS, "blocked"}},
        pause=_build_pause_info(resource.pause, now) if resource.pause else None,
        storm=resource.storm_role or "",
        suspended=bool(spec.get("suspend")),
        uninstall_requested=bool(resource.uninstall_request),
        last_change=_find_last_change(resource),
    )


def _build_pause_info(pause: Pause, now: datetime) -> PauseInfo:
    return PauseInfo(**asdict(pause), expired=pause.is_expired(now), message=str(pause.describe(now)))


def _find_last_change(resource: AddonResource) -> LastChange | None:
    for entry in resource.status.history:
        # The history also lists the syncs that failed before their first change.
        if entry.get("changes") or entry.get("outcome") != "Error":
            return LastChange(
                time=entry.get("time", ""),
                outcome=entry.get("outcome", ""),
                user=entry.get("user", ""),
                started_by=entry.get("startedBy", ""),
                changes=entry.get("changes", {}),
            )
    return None
