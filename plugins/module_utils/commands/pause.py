"""Pause and resume add-ons by changing the annotations of their Addon resources."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from functools import partial

from ..addon.pause import RESUME_ANNOTATIONS, Pause, StormRole, format_time, parse_end_time, parse_time
from ..addon.resource import AddonResource
from ..common.errors import OptionError, PlanError
from ..common.names import STORM_ANNOTATION
from ..common.reasons import Code
from ..common.text import sanitize_line
from ..engine.run.store import ADDONS_API_PATH, annotate_addon_resource
from ..k8s.api.client import Client, retry_on_conflict
from ..k8s.api.discovery import get_current_user
from ..k8s.api.errors import ApiError
from .session import Session, build_unknown_addon_error, check_selection


@dataclass(frozen=True, slots=True)
class Selection:
    """The named add-ons, or all add-ons."""

    names: Sequence[str]
    select_all: bool


@dataclass(frozen=True, slots=True)
class PauseRequest:
    """The details that the user specified.

    Attributes:
        reason: Empty keeps the reason of an existing pause.
        until: A value for `parse_end_time`. Empty keeps the end time of an existing pause.
        user: Empty selects the API server's name for the caller.
    """

    reason: str = ""
    until: str = ""
    user: str = ""


@dataclass(frozen=True, slots=True)
class PauseChange:
    """An Addon resource and the annotations that it should have. None removes an annotation."""

    before: AddonResource
    annotations: Mapping[str, str | None]

    @property
    def after(self) -> AddonResource:
        """The resource with the annotations applied."""
        merged = {**self.before.annotations, **self.annotations}
        return replace(self.before, annotations={name: value for name, value in merged.items() if value is not None})

    @property
    def changed(self) -> bool:
        """True if the resource must be patched."""
        return self.after.annotations != self.before.annotations


_Planner = Callable[[AddonResource], PauseChange]


def pause_addons(
    session: Session, selection: Selection, request: PauseRequest, now: datetime, *, check_mode: bool
) -> list[PauseChange]:
    """Pause add-ons, or update the details of their pauses.

    Raises:
        OptionError: An add-on is unknown, or the end time is invalid. Nothing was written.
    """
    if Pause(until=parse_end_time(request.until, now)).is_expired(now):
        raise OptionError(
            f'"{request.until}" is in the past', subject="addon_until", hint="use a later time or a duration"
        )
    user = request.user or get_current_user(session.caller)
    request = replace(request, reason=sanitize_line(request.reason), user=sanitize_line(user))
    return _change_addons(session, selection, partial(plan_pause, request=request, now=now), check_mode)


def resume_addons(session: Session, selection: Selection, *, check_mode: bool) -> list[PauseChange]:
    """Resume add-ons. If all add-ons are selected, those in a storm stay unchanged.

    Raises:
        OptionError: An add-on is unknown. Nothing was written.
        PlanError: A named add-on is in a storm.
    """
    return _change_addons(session, selection, partial(_plan_resume, skip_storm=selection.select_all), check_mode)


def plan_pause(resource: AddonResource, request: PauseRequest, now: datetime) -> PauseChange:
    """Merge the request into the existing pause. A pause that changes gets the current user and time."""
    # A pause that a storm created ends with the storm, so its details do not carry over.
    current = None if resource.storm_role is StormRole.RESUME else resource.pause
    annotations: dict[str, str | None] = {STORM_ANNOTATION: StormRole.KEEP_PAUSED.value} if resource.storm_role else {}
    if not (current and _is_repeated(request, current, now)):
        pause = replace(_merge(request, current or Pause(), now), user=request.user, since=format_time(now))
        annotations |= pause.to_annotations()
    return PauseChange(resource, annotations)


def _merge(request: PauseRequest, pause: Pause, start: datetime) -> Pause:
    until = parse_end_time(request.until, start) if request.until else pause.until
    return replace(pause, reason=request.reason or pause.reason, until=until)


def _is_repeated(request: PauseRequest, pause: Pause, now: datetime) -> bool:
    """Return True if the request adds nothing to the pause. The same duration renews a pause only after it expires."""
    is_renewal = bool(request.until) and pause.is_expired(now)
    return not is_renewal and _merge(request, pause, parse_time(pause.since) or now) == pause


def _plan_resume(resource: AddonResource, *, skip_storm: bool) -> PauseChange:
    if not resource.storm_role:
        return PauseChange(resource, RESUME_ANNOTATIONS)
    if skip_storm:
        return PauseChange(resource, {})
    hint = "run the rendimiento.addons.storm_startup playbook first"
    raise PlanError("cannot resume during a storm", addon=resource.name, hint=hint, code=Code.HELD_BY_STORM)


def _change_addons(session: Session, selection: Selection, plan: _Planner, check_mode: bool) -> list[PauseChange]:
    """Plan all changes before the first write, so that invalid input changes nothing."""
    check_selection(selection.names, selection.select_all)
    resources = session.list_addons()
    if unknown := [name for name in selection.names if name not in resources]:
        raise build_unknown_addon_error(unknown[0], resources)
    changes = [plan(resources[name]) for name in sorted(set(selection.names) or resources)]
    return changes if check_mode else [_write(session.caller, change, plan) for change in changes]


def _write(client: Client, change: PauseChange, plan: _Planner) -> PauseChange:
    """Patch the resource. If it has changed, plan again, because a storm may have started or ended."""
    name = change.before.name

    def send() -> PauseChange:
        if change.changed:
            annotate_addon_resource(client, name, change.annotations, change.before.resource_version)
        return change

    def plan_again() -> None:
        nonlocal change
        change = plan(AddonResource.from_manifest(client.get(f"{ADDONS_API_PATH}/{name}").body))

    try:
        return retry_on_conflict(send, refresh=plan_again)
    except ApiError as error:
        raise error.with_context(addon=name) from None
