"""The entry point of `addon_install`."""

from __future__ import annotations

from functools import partial

from ...commands.edit.commit import commit_edit
from ...commands.edit.fields import parse_assignments
from ...commands.edit.install import InstallRequest, build_definition, plan_install
from ...common.text import escape_invisible
from ..base import Invocation, Parameters, Result
from ..editing import COMMIT_SPEC, FIELDS_SPEC, TEXT, build_diff, format_outcome, open_destination, parse_field_edits

_TEXT_OPTIONS = ("name", "namespace", "version", "entry", "chart", "chart_repo", "git_path", "git_repo")

ARGUMENT_SPEC = {
    **COMMIT_SPEC,
    **FIELDS_SPEC,
    **dict.fromkeys(_TEXT_OPTIONS, TEXT),
    "fields": {"type": "raw"},
    "catalog_dirs": {"type": "list", "elements": "path", "default": []},
}

RETURNS = ("name", "notes", "file", "branch", "commit", "diff")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Commit the definition of a new add-on."""
    fields, notes = build_definition(
        InstallRequest(
            **{option: parameters[option] for option in _TEXT_OPTIONS},
            entry_fields=parse_assignments(parameters["fields"], "addon_fields"),
            catalog_dirs=parameters["catalog_dirs"],
            edits=parse_field_edits(parameters),
        )
    )
    with open_destination(parameters, invocation) as (branch, options):
        outcome = commit_edit(branch, options, partial(plan_install, fields))
    outcome.effect = "waits for approval (manualSync)" if fields.get("manualSync") else "installs the add-on"
    report = format_outcome(outcome)
    if notes and outcome.file:
        report += ["Notes:", *(f"  {escape_invisible(line)}" for line in notes.splitlines())]
    return Result(
        changed=bool(outcome.file),
        values={
            "name": fields["name"],
            "notes": notes,
            "file": outcome.file,
            "branch": branch.name,
            "commit": outcome.commit,
        },
        diff=build_diff(outcome, invocation),
        report=report,
        warnings=outcome.warnings,
    )
