"""The entry point of `addon_definitions`."""

from __future__ import annotations

import os

from ...addon.operation import detect_ci_job
from ...addon.reviewed_plan import load_expected_plan
from ...common.errors import OptionError
from ...common.text import format_list, sanitize_line
from ...engine.run.workspace import REMOVED, RunInfo, RunOptions
from ...engine.sync.start import RunRequest, build_addon_facts, start_run
from ..base import Invocation, Parameters, Result
from ..options import ACCESS_SPEC, REVIEWED_PLAN_SPEC, STATE_NAMESPACE_SPEC, parse_access_options

ARGUMENT_SPEC = {
    **ACCESS_SPEC,
    **STATE_NAMESPACE_SPEC,
    **REVIEWED_PLAN_SPEC,
    "repo": {"type": "str", "required": True},
    "revision": {"type": "str", "default": ""},
    "path": {"type": "str", "default": "addons"},
    "only": {"type": "list", "elements": "str", "default": []},
    "preview_uninstall": {"type": "list", "elements": "str", "default": []},
    "impersonate": {"type": "str", "default": ""},
    "workers": {"type": "int", "default": 8},
    "helm": {"type": "str", "default": ""},
    "kustomize": {"type": "str", "default": ""},
    "kustomize_allow": {"type": "list", "elements": "str", "choices": ["remote", "helm", "plugins"], "default": []},
    "command_timeout": {"type": "int", "default": 120},
    "cache_dir": {"type": "path", "default": ""},
    "started_by": {"type": "str", "default": ""},
}

RETURNS = (
    *("run", "commit", "server", "server_version", "context"),
    *("names", "addons", "invalid", "ignored", "removed", "written"),
)

_MAX_IGNORED_FILES = 10


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Read the add-on definitions and start a run."""
    if not parameters["repo"]:
        raise OptionError("addon_repo is required", hint="set it to a git checkout or a repository URL")
    started = start_run(
        RunRequest(
            repo=parameters["repo"],
            revision=parameters["revision"],
            path=parameters["path"],
            access=parse_access_options(parameters, invocation),
            options=RunOptions(
                state_namespace=parameters["state_namespace"],
                impersonate=parameters["impersonate"],
                # Ansible converts an empty string, such as an unanswered AWX survey question, to [""].
                only=[name for name in parameters["only"] if name],
                workers=max(1, parameters["workers"]),
                helm=parameters["helm"],
                kustomize=parameters["kustomize"],
                kustomize_allow=parameters["kustomize_allow"],
                command_timeout=max(1, parameters["command_timeout"]),
                cache_directory=parameters["cache_dir"],
                timeouts=invocation.timeouts,
                started_by=parameters["started_by"] or detect_ci_job(os.environ),
            ),
            preview_uninstall=tuple(filter(None, parameters["preview_uninstall"])),
            check_mode=invocation.check_mode,
            pid=invocation.pid,
            on_progress=invocation.on_progress,
            reviewed_plan=load_expected_plan(parameters["expect_plan"], parameters["expect_digest"]),
        )
    )
    info = started.info
    facts = {
        name: build_addon_facts(started.directory.load_definition(name).definition, started.resources[name])
        for name in info.planned
    }
    return Result(
        changed=bool(started.changed_resources),
        values={
            "run": str(started.directory.path),
            "commit": info.commit,
            "server": info.server,
            "server_version": info.server_version,
            "context": info.context,
            "names": info.planned,
            "addons": facts,
            "invalid": [
                {"file": entry.file, "name": entry.name, "reason": entry.code.value, "message": entry.message}
                for entry in info.invalid
            ],
            "ignored": started.ignored_files,
            "removed": info.select(*REMOVED),
            "written": started.changed_resources,
        },
        report=_format_header(info, started.ignored_files),
    )


def _format_header(info: RunInfo, ignored_files: list[str]) -> list[str]:
    context = f", context {info.context}" if info.context else ""
    lines = [f"{info.origin} at {info.commit[:12]}, cluster {info.server} ({info.server_version}){context}"]
    if ignored_files:
        names = format_list(ignored_files, _MAX_IGNORED_FILES)
        lines.append(f"ignored in {info.path}: {names} (only top-level .yaml and .yml files are definitions)")
    return [sanitize_line(line) for line in lines]
