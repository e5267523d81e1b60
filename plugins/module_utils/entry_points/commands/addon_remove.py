"""The entry point of `addon_remove`."""

from __future__ import annotations

from ...commands.edit.remove import stop_managing, uninstall
from ...commands.session import SessionOptions
from ..base import Invocation, Parameters, Result
from ..editing import COMMIT_SPEC, build_diff, format_outcome, open_destination, require_name
from ..options import ACCESS_SPEC, parse_access_options

ARGUMENT_SPEC = {
    **ACCESS_SPEC,
    **COMMIT_SPEC,
    "name": {"type": "str", "required": True},
    "uninstall": {"type": "bool", "default": False},
}

RETURNS = ("file", "branch", "commit", "diff")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Commit the removal of an add-on's definition."""
    name = require_name(parameters)
    cluster = SessionOptions(parse_access_options(parameters, invocation), timeouts=invocation.timeouts)
    remove = uninstall if parameters["uninstall"] else stop_managing
    with open_destination(parameters, invocation) as (branch, options):
        outcome = remove(name, branch, options, cluster)
    return Result(
        changed=bool(outcome.file),
        values={"file": outcome.file, "branch": branch.name, "commit": outcome.commit},
        diff=build_diff(outcome, invocation),
        report=format_outcome(outcome),
        warnings=outcome.warnings,
    )
