"""Read the Addon resources, the health of their objects and the invalid definition files."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from datetime import datetime

from ...common.text import format_count, format_list
from ...engine.drift.health import HealthObservation, observe_health
from ...engine.sync.invalid_files import InvalidFile, describe_access_error, read_invalid_files
from ...k8s.api.errors import ApiError
from ..session import Session, build_unknown_addon_error
from .model import StatusReport, build_addon_info


def collect_status(session: Session, names: Collection[str], now: datetime) -> StatusReport:
    """Report on the named add-ons, or on all add-ons if `names` is empty.

    Raises:
        OptionError: A name has neither an Addon resource nor an invalid definition file.
    """
    resources = session.list_addons()
    invalid_files, warnings = _list_invalid_files(session, report_omitted=not names)
    known = resources.keys() | {entry.name for entry in invalid_files or () if entry.name}
    if unknown := [name for name in names if name not in known]:
        raise build_unknown_addon_error(unknown[0], known)

    selected = [resource for name, resource in sorted(resources.items()) if name in names or not names]
    if names and invalid_files:
        # A file that cannot be parsed has no name, but its Addon resource remembers the path.
        paths = {resource.source_file for resource in selected}
        invalid_files = [entry for entry in invalid_files if entry.name in names or entry.file in paths]
    observations = observe_health(session.cluster, selected)
    addons = [build_addon_info(resource, observations[resource.name], now) for resource in selected]
    return StatusReport(addons, invalid_files, [*_describe_health_errors(session, observations), *warnings])


def _list_invalid_files(session: Session, *, report_omitted: bool) -> tuple[list[InvalidFile] | None, list[str]]:
    """Return the invalid files, or None if they cannot be read, and any warnings."""
    try:
        directories = read_invalid_files(session.caller, session.options.state_namespace)
    except ApiError as error:
        return None, [f"cannot read the invalid definition files: {describe_access_error(error)}"]
    warnings = [
        f"{entry.directory}: {format_count(entry.omitted, 'more invalid file')} not shown. Preview a sync to list all"
        for entry in directories
        if entry.omitted and report_omitted
    ]
    return [file for entry in directories for file in entry.files], warnings


def _describe_health_errors(session: Session, observations: Mapping[str, HealthObservation]) -> list[str]:
    """Return at most one warning, because one missing role affects every kind and every add-on."""
    names = sorted(name for name, observation in observations.items() if observation.errors)
    if not names:
        return []
    errors = [error for name in names for error in observations[name].errors]
    first, *others = dict.fromkeys(error.message for error in errors)
    warning = f"cannot check the health of {format_list(names, 3)}: {first}"
    if others:
        warning += f" (and {format_count(len(others), 'more error')})"
    if any(isinstance(error, ApiError) and error.is_forbidden for error in errors):
        alternative = "" if session.options.impersonate else ", or set addon_impersonate"
        warning += f'. Grant "get" and "list" on the objects of the add-ons{alternative}'
    return [warning]
