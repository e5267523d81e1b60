"""The entry point of `addon_info`."""

from __future__ import annotations

import json
from datetime import UTC, datetime

from ...commands.session import open_session
from ...commands.status.collect import collect_status
from ...commands.status.table import format_status
from ...common.codec import encode
from ...common.errors import OptionError
from ...common.text import sanitize_line
from ...engine.report.files import try_write_file
from ..base import Invocation, Parameters, Result
from ..options import SESSION_SPEC, parse_session_options

ARGUMENT_SPEC = {
    **SESSION_SPEC,
    "name": {"type": "list", "elements": "str", "default": []},
    "status_file": {"type": "path"},
}

RETURNS = ("addons", "invalid_files")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Report the state of add-ons."""
    names, now = [name.strip() for name in parameters["name"] if name.strip()], datetime.now(UTC)
    with open_session(parse_session_options(parameters, invocation)) as session:
        report = collect_status(session, names, now)
    result = Result(
        values={
            "addons": {addon.name: encode(addon) for addon in report.addons},
            "invalid_files": encode(report.invalid_files),
        },
        report=format_status(report, now),
        warnings=[sanitize_line(warning) for warning in report.warnings],
    )
    result.stats = {"addon_status": result.values}
    if (path := parameters["status_file"]) and (errors := try_write_file(path, json.dumps(result.values, indent=2))):
        raise OptionError(errors[0], subject="addon_status_file", hint="use a path in a writable directory")
    return result
