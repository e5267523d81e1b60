"""The entry point of `addon_edit`."""

from __future__ import annotations

from functools import partial

from ...commands.edit.commit import commit_edit
from ...commands.edit.update import plan_update
from ...common.errors import OptionError
from ..base import Invocation, Parameters, Result
from ..editing import (
    COMMIT_SPEC,
    FIELDS_SPEC,
    build_diff,
    format_outcome,
    open_destination,
    parse_field_edits,
    require_name,
)

ARGUMENT_SPEC = {**COMMIT_SPEC, **FIELDS_SPEC, "name": {"type": "str", "required": True}}

RETURNS = ("file", "branch", "commit", "diff")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Commit a change to the definition of an add-on."""
    name, version, edits = require_name(parameters), parameters["version"], parse_field_edits(parameters)
    if not (version or edits.assignments or edits.unset):
        hint = "set addon_version, addon_chart_values, addon_chart_values_file, addon_set or addon_unset"
        raise OptionError("no change is specified", addon=name, hint=hint)
    with open_destination(parameters, invocation) as (branch, options):
        outcome = commit_edit(branch, options, partial(plan_update, name, version, edits))
    return Result(
        changed=bool(outcome.file),
        values={"file": outcome.file, "branch": branch.name, "commit": outcome.commit},
        diff=build_diff(outcome, invocation),
        report=format_outcome(outcome),
        warnings=outcome.warnings,
    )
