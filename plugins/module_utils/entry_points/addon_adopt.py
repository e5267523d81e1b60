"""``addon_adopt``: writes the definition of something that runs, proves it, and tells how the old tool lets go."""

from __future__ import annotations

import os
from dataclasses import asdict
from typing import Any

from ..commands.adopt.command import Adoption, Target, adopt
from ..commands.adopt.scaffold import Draft, DraftOptions
from ..common.errors import AddonError, AdoptionError, OptionError
from ..common.text import counted, listed, printable
from ..engine.run.workspace import RunOptions
from ..engine.sync.start import DefinitionsRequest
from . import addon_definitions
from .base import Invocation, Parameters, Result, diff_lines
from .options import ACCESS_SPEC, STATE_NAMESPACE_SPEC, access_options

_AS_IN_A_RUN = ("repo", "path", "impersonate", "helm", "program_seconds", "cache_dir")
_NAMES = 10

ARGUMENT_SPEC: dict[str, Any] = {
    **ACCESS_SPEC,
    **STATE_NAMESPACE_SPEC,
    **{name: addon_definitions.ARGUMENT_SPEC[name] for name in _AS_IN_A_RUN},
    "name": {"type": "str", "default": ""},
    "namespace": {"type": "str", "required": True},
    "release": {"type": "str", "default": ""},
    "chart_repo": {"type": "str", "default": ""},
    "chart_path": {"type": "str", "default": ""},
    "selector": {"type": "str", "default": ""},
    "folder": {"type": "str", "default": ""},
    "secrets": {"type": "str", "choices": ["refuse", "omit", "write"], "default": "refuse", "no_log": False},
    "not_secret": {"type": "list", "elements": "str", "default": [], "no_log": False},
}

RETURNS = ("name", "files", "written", "proven", "counts", "differences", "letting_go", "diff")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    target = _target(parameters)
    name = parameters["name"] or target.release or target.namespace
    options = DraftOptions(
        name=name,
        path=parameters["path"],
        folder=parameters["folder"] or name,
        chart_repo=parameters["chart_repo"],
        chart_path=parameters["chart_path"],
        secrets=parameters["secrets"],
        not_secret=tuple(parameters["not_secret"]),
    )
    try:
        adoption = adopt(_run(parameters, invocation), target, options)
    except AddonError as error:
        error.about(addon=name)
        raise
    draft, proof = adoption.draft, adoption.proof
    return Result(
        changed=bool(adoption.written),
        values={
            "name": name,
            "files": list(draft.files),
            "written": adoption.written,
            "proven": not proof.faults,
            "counts": proof.counts,
            "differences": proof.faults,
            "letting_go": [asdict(step) | {"commands": list(step.commands)} for step in proof.letting_go],
        },
        diff=[_diff(draft, file) for file in adoption.written] if invocation.diff else [],
        report=_report(adoption, invocation.check),
        warnings=[printable(text) for text in (*draft.warnings, *proof.warnings)],
        failure=_failure(name, proof.faults) if proof.faults else "",
    )


def _target(parameters: Parameters) -> Target:
    """Ansible's own constraints would take an empty text, as a survey without an answer gives it, for a value."""
    target = Target(parameters["namespace"], parameters["release"], parameters["selector"].strip())
    if not parameters["repo"] or not target.namespace or bool(target.release) == bool(target.selector):
        raise OptionError(
            "give addon_repo, addon_adopt_namespace, and either addon_adopt_release or addon_adopt_selector"
        )
    if sum(map(bool, (target.selector, parameters["chart_repo"], parameters["chart_path"]))) > 1:
        raise OptionError("give only one of addon_adopt_chart_repo, addon_adopt_chart_path and addon_adopt_selector")
    return target


def _run(parameters: Parameters, invocation: Invocation) -> DefinitionsRequest:
    return DefinitionsRequest(
        repo=os.path.expandvars(parameters["repo"]),
        revision="",
        path=parameters["path"],
        access=access_options(parameters, invocation),
        options=RunOptions(
            state_namespace=parameters["state_namespace"],
            impersonate=parameters["impersonate"],
            helm=parameters["helm"],
            program_seconds=max(1, parameters["program_seconds"]),
            cache=parameters["cache_dir"],
            timeouts=invocation.timeouts,
        ),
        check=invocation.check,
        # All of this run is one step, also when it is shipped.
        process=os.getpid(),
        progress=invocation.progress,
    )


def _diff(draft: Draft, file: str) -> dict[str, str]:
    if file in draft.private:
        return {"prepared": f"{file}: holds secrets, and is not shown\n"}
    return {"before_header": file, "after_header": file, "before": "", "after": draft.files[file]}


def _report(adoption: Adoption, check: bool) -> list[str]:
    proof, files = adoption.proof, listed(adoption.written[::-1], _NAMES)
    lines = [f"{'Would write' if check else 'Wrote'} {files}" if files else "All files are there already"]
    if proof.faults:
        lines += [*diff_lines(proof.differing), "Not proven. Once a preview shows nothing but adopt and unchanged:"]
    else:
        objects = counted(proof.counts.get("adopt", 0), "object")
        lines.append(f"Proven: a sync takes over {objects}, and changes nothing but label and ownership. Next:")
    steps = [(f"{step.tool}: {step.advice}", step.commands) for step in proof.letting_go]
    before = sum(step.when == "before" for step in proof.letting_go)
    steps.insert(before, ("Read the files, commit them, and run rendimiento.addons.sync", ()))
    for number, (text, commands) in enumerate(steps, 1):
        lines += [f"{number}. {printable(text)}.", *(f"     {printable(command)}" for command in commands)]
    return lines


def _failure(name: str, faults: list[str]) -> str:
    hint = "correct the files, or set allowAdoptChanges: true if that is wanted; then commit them and preview a sync"
    return str(AdoptionError(f"is not proven to render what runs: {listed(faults, 5)}", addon=name, hint=hint))
