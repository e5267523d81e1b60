"""The entry point of `addon_adopt`."""

from __future__ import annotations

import os
from dataclasses import asdict
from typing import Any

from ...commands.adopt.command import AdoptionResult, AdoptionTarget, adopt
from ...commands.adopt.scaffold import Scaffold, ScaffoldOptions
from ...common.errors import AddonError, AdoptionError, OptionError
from ...common.text import format_count, format_list, sanitize_line
from ...engine.report.ansible_diff import format_diff_lines
from ...engine.run.workspace import RunOptions
from ...engine.sync.start import RunRequest
from ..base import Invocation, Parameters, Result
from ..options import ACCESS_SPEC, STATE_NAMESPACE_SPEC, parse_access_options
from ..steps import addon_definitions

_RUN_OPTIONS = ("repo", "path", "impersonate", "helm", "command_timeout", "cache_dir")
_MAX_LISTED_FILES = 10

ARGUMENT_SPEC: dict[str, Any] = {
    **ACCESS_SPEC,
    **STATE_NAMESPACE_SPEC,
    **{name: addon_definitions.ARGUMENT_SPEC[name] for name in _RUN_OPTIONS},
    "name": {"type": "str", "default": ""},
    "namespace": {"type": "str", "required": True},
    "release": {"type": "str", "default": ""},
    "chart_repo": {"type": "str", "default": ""},
    "chart_path": {"type": "str", "default": ""},
    "selector": {"type": "str", "default": ""},
    "directory": {"type": "str", "default": ""},
    "secrets": {"type": "str", "choices": ["fail", "omit", "write"], "default": "fail", "no_log": False},
    "not_secret": {"type": "list", "elements": "str", "default": [], "no_log": False},
}

RETURNS = ("name", "files", "written", "verified", "counts", "differences", "handover", "diff")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Generate and check the files of an add-on, and report the handover steps."""
    target = _parse_target(parameters)
    name = parameters["name"] or target.release or target.namespace
    options = ScaffoldOptions(
        name=name,
        definitions_dir=parameters["path"],
        source_dir=parameters["directory"] or name,
        chart_repo=parameters["chart_repo"],
        chart_path=parameters["chart_path"],
        secret_policy=parameters["secrets"],
        not_secret=tuple(parameters["not_secret"]),
    )
    try:
        adoption = adopt(_build_run_request(parameters, invocation), target, options)
    except AddonError as error:
        error.with_context(addon=name)
        raise
    scaffold, check = adoption.scaffold, adoption.verification
    return Result(
        changed=bool(adoption.written_files),
        values={
            "name": name,
            "files": list(scaffold.files),
            "written": adoption.written_files,
            "verified": not check.errors,
            "counts": check.counts,
            "differences": check.errors,
            "handover": [asdict(step) | {"commands": list(step.commands)} for step in check.handover_steps],
        },
        diff=[_build_diff(scaffold, file) for file in adoption.written_files] if invocation.diff_mode else [],
        report=_build_report(adoption, invocation.check_mode),
        warnings=[sanitize_line(warning) for warning in (*scaffold.warnings, *check.warnings)],
        error=_format_failure(name, check.errors) if check.errors else "",
        code=AdoptionError.code,
    )


def _parse_target(parameters: Parameters) -> AdoptionTarget:
    # Ansible's own constraints would count an empty string, such as an unanswered survey question, as a value.
    target = AdoptionTarget(parameters["namespace"], parameters["release"], parameters["selector"].strip())
    if not parameters["repo"] or not target.namespace or bool(target.release) == bool(target.selector):
        raise OptionError(
            "addon_repo, addon_adopt_namespace, and either addon_adopt_release or addon_adopt_selector are required"
        )
    if sum(map(bool, (target.selector, parameters["chart_repo"], parameters["chart_path"]))) > 1:
        raise OptionError(
            "addon_adopt_chart_repo, addon_adopt_chart_path and addon_adopt_selector are mutually exclusive"
        )
    return target


def _build_run_request(parameters: Parameters, invocation: Invocation) -> RunRequest:
    return RunRequest(
        repo=os.path.expandvars(parameters["repo"]),
        revision="",
        path=parameters["path"],
        access=parse_access_options(parameters, invocation),
        options=RunOptions(
            state_namespace=parameters["state_namespace"],
            impersonate=parameters["impersonate"],
            helm=parameters["helm"],
            command_timeout=max(1, parameters["command_timeout"]),
            cache_directory=parameters["cache_dir"],
            timeouts=invocation.timeouts,
        ),
        check_mode=invocation.check_mode,
        # The whole run happens in this process, even on a remote host.
        pid=os.getpid(),
        on_progress=invocation.on_progress,
    )


def _build_diff(scaffold: Scaffold, file: str) -> dict[str, str]:
    if file in scaffold.secret_files:
        return {"prepared": f"{file}: not shown because it contains secrets\n"}
    return {"before_header": file, "after_header": file, "before": "", "after": scaffold.files[file]}


def _build_report(adoption: AdoptionResult, check_mode: bool) -> list[str]:
    check, files = adoption.verification, format_list(adoption.written_files[::-1], _MAX_LISTED_FILES)
    lines = [f"{'Would write' if check_mode else 'Wrote'} {files}" if files else "All files already exist"]
    if check.errors:
        lines += format_diff_lines(check.differing_items)
        lines.append('Adoption check failed. Fix the files until a preview shows only "adopt" and "unchanged", then:')
    else:
        objects = format_count(check.counts.get("adopt", 0), "object")
        lines.append(f"Adoption check passed: a sync adopts {objects} and changes only ownership. Next steps:")
    steps = [(f"{step.tool}: {step.advice}", step.commands) for step in check.handover_steps]
    sync_index = sum(step.when == "before" for step in check.handover_steps)
    steps.insert(sync_index, ("Review and commit the files, then run rendimiento.addons.sync", ()))
    for number, (text, commands) in enumerate(steps, 1):
        lines += [f"{number}. {sanitize_line(text)}.", *(f"     {sanitize_line(command)}" for command in commands)]
    return lines


def _format_failure(name: str, errors: list[str]) -> str:
    hint = "fix the files, or set allowAdoptChanges: true to accept the changes. Commit the files, then preview a sync"
    return str(AdoptionError(f"adoption check failed: {format_list(errors, 5)}", addon=name, hint=hint))
