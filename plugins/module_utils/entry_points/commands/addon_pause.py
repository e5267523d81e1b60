"""The entry point of `addon_pause`."""

from __future__ import annotations

from dataclasses import asdict
from datetime import UTC, datetime

from ...addon.pause import Pause
from ...addon.resource import AddonResource
from ...commands.pause import PauseChange, PauseRequest, Selection, pause_addons, resume_addons
from ...commands.session import SessionOptions, open_session
from ...common.text import sanitize_line
from ..base import Invocation, Parameters, Result
from ..options import ACCESS_SPEC, parse_access_options

ARGUMENT_SPEC = {
    **ACCESS_SPEC,
    "name": {"type": "list", "elements": "str", "default": []},
    "all": {"type": "bool", "default": False},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    "reason": {"type": "str", "default": ""},
    "end_time": {"type": "str", "default": ""},
    "started_by": {"type": "str", "default": ""},
}

RETURNS = ("addons", "diff")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Pause or resume add-ons."""
    selection = Selection([name.strip() for name in parameters["name"] if name.strip()], parameters["all"])
    now, check_mode, warnings = datetime.now(UTC), invocation.check_mode, []
    options = SessionOptions(parse_access_options(parameters, invocation), timeouts=invocation.timeouts)
    with open_session(options) as session:
        if parameters["state"] == "present":
            request = PauseRequest(parameters["reason"], parameters["end_time"], parameters["started_by"])
            changes = pause_addons(session, selection, request, now, check_mode=check_mode)
            report = [_describe_pause(change, now, check_mode) for change in changes] or ["no add-ons"]
        else:
            changes = resume_addons(session, selection, check_mode=check_mode)
            shown = [change for change in changes if change.changed or not selection.select_all]
            report = [_describe_resume(change, check_mode) for change in shown] or ["no add-ons to resume"]
            if skipped := ", ".join(change.before.name for change in changes if change.before.storm_role):
                hint = "Run the rendimiento.addons.storm_startup playbook"
                warnings.append(f"not resumed during a storm: {skipped}. {hint}")
    return Result(
        changed=any(change.changed for change in changes),
        values={"addons": {change.before.name: _encode_pause(change.after) for change in changes}},
        diff=[_build_diff(change) for change in changes if change.changed and invocation.diff_mode],
        report=[sanitize_line(line) for line in report],
        warnings=warnings,
    )


def _describe_pause(change: PauseChange, now: datetime, check_mode: bool) -> str:
    resource, pause = change.after, change.after.pause or Pause()
    status = " (unchanged)" if not change.changed else " (dry run)" if check_mode else ""
    note = ". It stays paused after the storm" if resource.storm_role else ""
    return f"{resource.name}{status}: {pause.describe(now)}{note}"


def _describe_resume(change: PauseChange, check_mode: bool) -> str:
    resource = change.before
    status = "not paused" if not resource.paused else "would be resumed" if check_mode else "resumed"
    note = ". It stays suspended in git (suspend: true). Run the rendimiento.addons.unsuspend playbook"
    return f"{resource.name}: {status}{note if resource.spec.get('suspend') else ''}"


def _encode_pause(resource: AddonResource) -> dict[str, object]:
    return {"paused": resource.paused, **asdict(resource.pause or Pause())}


def _build_diff(change: PauseChange) -> dict[str, str]:
    def format_annotations(resource: AddonResource) -> str:
        present = (name for name in change.annotations if name in resource.annotations)
        return "".join(f"{name}: {sanitize_line(resource.annotations[name])}\n" for name in present)

    header = f"Addon {change.before.name}"
    before, after = format_annotations(change.before), format_annotations(change.after)
    return {"before_header": header, "after_header": header, "before": before, "after": after}
