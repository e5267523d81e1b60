"""The in-process driver: it calls the modules' entry points in the same order as the role.

`_Role` mirrors roles/addon/tasks, and tests/playbooks/test_role_parity.py proves that they stay in step.
"""

from __future__ import annotations

import json
import os
import uuid
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from difflib import unified_diff
from functools import cached_property
from pathlib import Path
from types import ModuleType
from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Bundle
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import Plan, PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import AddonResult
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.common.timeouts import Timeouts
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.model import format_ownership_changes
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run import context
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import (
    REMOVED,
    Intent,
    RunDirectory,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import (
    Invocation,
    build_failure_result,
    call_entry_point,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.options import validate_argument_types
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.steps import (
    addon_apply,
    addon_definitions,
    addon_diff,
    addon_hooks,
    addon_prune,
    addon_render,
    addon_status,
)
from tests.support.audit import Audit, Requests
from tests.support.gitops import Repository
from tests.support.summary import Step, Summary
from tests.support.timeouts import FAST_TIMEOUTS

Result = dict[str, Any]
"""A module's result, as `register` would store it."""

_SUMMARY_VARIABLES = ("fail_on", "preview_file", "preview_size", "plan_file", "keep_run")


class AbortSync(Exception):  # noqa: N818
    """Raise this from `on_step` to stop an add-on's sync before that step. The run only releases its lock."""


def stop_after_apply(step: Step) -> None:
    """Pass this as `on_step` to stop each sync as if it were killed after applying its objects."""
    if step.module == "prune":
        raise AbortSync


@dataclass(frozen=True)
class AddonRun:
    """One add-on in a run.

    Attributes:
        bundle: The rendered objects, or None if rendering failed.
        first_plan: The plan built before any lock was taken, or None if planning failed.
        final_plan: The last plan. It differs from the first if the add-on was planned again under its lock.
        result: The add-on's result at the end of the run.
        error: The error that ended the add-on's sync, or empty.
    """

    name: str
    bundle: Bundle | None
    first_plan: Plan | None
    final_plan: Plan | None
    result: AddonResult
    error: str

    @property
    def plan(self) -> Plan:
        """The first plan, which must exist."""
        assert self.first_plan is not None, self.result.error
        return self.first_plan

    @property
    def gate(self) -> tuple[str, Code | None]:
        """The gate that stops the first plan and its reason code, or `("", None)`."""
        gate = self.plan.gate
        return gate.name, gate.reason.code if gate.reason else None

    @property
    def gate_message(self) -> str:
        """The message of the gate that stops the first plan, or an empty string."""
        return str(self.plan.gate.reason or "")

    @property
    def actions(self) -> dict[str, str]:
        """The action of each object in the first plan, by title (`Kind namespace/name`)."""
        return {str(item.key): item.action for item in self.plan.items}

    @property
    def codes(self) -> dict[str, Code]:
        """The reason code of each object in the first plan that has one, by title."""
        return {str(item.key): item.code for item in self.plan.items if item.code}

    @property
    def pruned(self) -> list[str]:
        """The sorted titles of the deleted objects."""
        return sorted(map(str, self.result.pruned))

    @property
    def kept(self) -> dict[str, Code]:
        """The reason code of each stale object that was not pruned, by title."""
        return {str(item.key): item.reason.code for item in self.result.kept}

    def item(self, title: str, *, final: bool = False) -> PlanItem:
        """Return an object's item in the first plan, or in the final one."""
        plan = self.final_plan if final else self.first_plan
        assert plan is not None, self.result.error
        [item] = [item for item in plan.items if str(item.key) == title]
        return item

    def ownership(self, title: str) -> list[str]:
        """Return the lines that the preview prints about an object's field managers."""
        return format_ownership_changes(self.item(title), 100)


@dataclass(kw_only=True)
class Run(Summary):
    """The result of an in-process run. `run["name"]` returns the details of one add-on."""

    details: dict[str, AddonRun]
    results: list[tuple[Step, Result]]
    read_requests: Callable[[], Requests] = field(repr=False)

    def __getitem__(self, addon: str) -> AddonRun:
        assert addon in self.details, self.output
        return self.details[addon]

    @cached_property
    def requests(self) -> Requests:
        """The requests that the API server answered during the run."""
        return self.read_requests()

    @property
    def errors(self) -> list[str]:
        """The errors of the add-ons, including failed status writes, or else the error of the run."""
        texts = [text for run in self.details.values() for text in (run.result.error, run.result.finalize_error)]
        return list(filter(None, texts)) or list(filter(None, [self.error]))

    def result(self, module: str, addon: str = "", detail: str = "") -> Result:
        """Return the result of the last call of a step."""
        return dict(self.results)[Step(module, addon, detail)]


@dataclass(frozen=True)
class Engine:
    """Runs the role against one gitops repository.

    Attributes:
        directory: Receives the output of every run, which is searched for secrets after all tests.
        variables: Role variables without the `addon_` prefix.
        audit: The source of `Run.requests`.
    """

    repository: Repository
    directory: Path
    variables: Mapping[str, Any]
    audit: Audit | None = None
    timeouts: Timeouts = FAST_TIMEOUTS

    def using(self, **variables: Any) -> Engine:
        """Return a copy with other role variables. None removes a variable."""
        overrides = {name: str(value) if isinstance(value, Path) else value for name, value in variables.items()}
        merged = {name: value for name, value in {**self.variables, **overrides}.items() if value is not None}
        return replace(self, variables=merged)

    def preview(self, **options: Any) -> Run:
        """Run `sync` with `--check --diff`."""
        return self.sync(check=True, diff=True, **options)

    def sync(
        self,
        *,
        check: bool = False,
        diff: bool = False,
        commit: bool = True,
        after_planning: Callable[[], object] = lambda: None,
        on_step: Callable[[Step], object] = lambda _: None,
        on_progress: Callable[[str], object] = lambda _: None,
        **variables: Any,
    ) -> Run:
        """Run the steps of the `sync` playbook. A failed play is returned, not raised.

        Args:
            check: Use check mode.
            diff: Use diff mode.
            commit: First commit the changes made through `self.repository`.
            after_planning: Called when everything is planned and no add-on is synced yet.
            on_step: Called before each module call.
            on_progress: Called with each progress line.
            variables: Role variables for this run, without the `addon_` prefix.
        """
        if commit:
            self.repository.commit_changes()
        role = _Role(self.using(**variables), check, diff, on_step, on_progress)
        return role.run(lambda started: role.sync(started, after_planning))

    def test(self, *, check: bool = False, **variables: Any) -> Run:
        """Run the steps of the `tests` playbook."""
        role = _Role(self.using(**variables), check, diff=False)
        return role.run(role.test, start_in_check_mode=True)

    def call(self, module: ModuleType, *, check: bool = False, diff: bool = False, **arguments: Any) -> Result:
        """Call one entry point, such as `addon_bootstrap`. Role variables fill in the options that it shares."""
        variables = self.using(**arguments).variables
        options = {name: variables[name] for name in variables if name in module.ARGUMENT_SPEC or name in arguments}
        role = _Role(self, check, diff)
        [result] = role.task(module, [options])
        role.save_output()
        return result


class _TaskError(Exception):
    """A task failed."""

    def __init__(self, result: Result) -> None:
        super().__init__(result["msg"])
        self.reason: str = result["reason"]


@dataclass
class _Role:
    """One execution of the role's tasks."""

    engine: Engine
    check: bool
    diff: bool
    on_step: Callable[[Step], object] = lambda _: None
    on_progress: Callable[[str], object] = lambda _: None
    path: str = ""
    changed: int = 0
    lines: list[str] = field(default_factory=list)
    results: list[tuple[Step, Result]] = field(default_factory=list)
    first_plans: dict[str, Plan | None] = field(default_factory=dict)
    failures: dict[str, str] = field(default_factory=dict)
    output: Path = field(init=False)

    def __post_init__(self) -> None:
        self.output = self.engine.directory / "outputs" / uuid.uuid4().hex
        self.output.mkdir(parents=True)

    # roles/addon/tasks/main.yml, start.yml and tests.yml

    def run(self, block: Callable[[Result], None], *, start_in_check_mode: bool = False) -> Run:
        variables, audit = dict(self.engine.variables), self.engine.audit
        options = {name: variables.pop(name) for name in _SUMMARY_VARIABLES if name in variables}
        summary_file = Path(variables.pop("summary_file", self.output / "summary.json"))
        start = audit.mark() if audit else 0
        details: dict[str, AddonRun] = {}
        [started] = self.task(addon_definitions, [variables], check=self.check or start_in_check_mode)
        error = started.get("msg", "")
        if not error:
            self.path = started["run"]
            try:
                block(started)
            except _TaskError as failure:
                error = str(failure)
            finally:
                details = self._details()
                arguments = {"run": self.path, "state": "summary", "summary_file": str(summary_file), **options}
                error = self.task(addon_status, [arguments])[0].get("msg", error)
        end = audit.mark() if audit else 0
        return Run(
            output=self.save_output(),
            summary=json.loads(summary_file.read_text()) if summary_file.is_file() else {},
            error=error,
            changed=self.changed,
            steps=[step for step, _ in self.results],
            details=details,
            results=self.results,
            read_requests=lambda: _required(audit).between(start, end),
        )

    def sync(self, started: Result, after_planning: Callable[[], object]) -> None:
        self.loop(addon_render, started["names"])
        self.loop(addon_diff, started["names"])
        queue = self.step(addon_status, state="queue")
        self.first_plans = {name: RunDirectory.open(self.path).load_plan(name) for name in started["names"]}
        after_planning()
        for name in [] if self.check else queue["reconcile"]:
            try:
                with suppress(AbortSync):
                    self.reconcile(name)
            except _TaskError as failure:
                self.failures[name] = str(failure)
                self.end(name, "Error", failure.reason, str(failure))
            finally:
                self.step(addon_status, name=name, state="release")

    def test(self, started: Result) -> None:
        self.loop(addon_hooks, started["names"], event="test")

    # roles/addon/tasks/reconcile.yml

    def reconcile(self, name: str) -> None:
        begin = self.step(addon_status, name=name, state="begin")
        if begin["removed"]:
            self.step(addon_status, name=name, state="remove")
        if begin["uninstall"]:
            self.uninstall(name)
        if begin["suspended"]:
            self.end(name, "Suspended", begin["reason"], begin["message"])
        if not begin["active"]:
            return
        self.step(addon_render, name=name)
        plan = self.step(addon_diff, name=name)
        if phase := {"adoption": "Blocked", "review": "Error", "manual-sync": "OutOfSync"}.get(plan["gate"]):
            self.end(name, phase, plan["gate_reason"], plan["gate_message"])
        if plan["gate"] not in ("", "preflight"):
            return
        self.step(addon_apply, name=name, stage="prerequisites")
        if plan["pre_event"]:
            self.step(addon_hooks, name=name, event=plan["pre_event"])
            self.step(addon_diff, name=name)
        self.step(addon_apply, name=name, stage="all")
        self.step(addon_prune, name=name)
        if plan["post_event"]:
            self.step(addon_hooks, name=name, event=plan["post_event"])
        self.end(name, "Synced")

    # roles/addon/tasks/uninstall.yml

    def uninstall(self, name: str) -> None:
        self.step(addon_render, name=name)
        plan = self.step(addon_diff, name=name)
        if plan["gate"] == "uninstall":
            self.end(name, "Blocked", plan["gate_reason"], plan["gate_message"])
            return
        self.step(addon_hooks, name=name, event="pre-delete")
        if plan["pre_event"]:
            self.step(addon_diff, name=name)
        self.step(addon_prune, name=name)
        self.step(addon_hooks, name=name, event="post-delete")
        self.step(addon_status, name=name, state="remove")

    # Ansible and the action plugin

    def end(self, name: str, phase: str, reason: str = "", message: str = "") -> None:
        self.step(addon_status, name=name, state="end", phase=phase, reason=reason, message=message)

    def step(self, module: ModuleType, **arguments: Any) -> Result:
        [result] = self.task(module, [{"run": self.path, **arguments}])
        if result.get("failed"):
            raise _TaskError(result)
        return result

    def loop(self, module: ModuleType, names: Sequence[str], **arguments: Any) -> None:
        """Run a looped task with `ignore_errors`."""
        self.task(module, [{"run": self.path, "name": name, **arguments} for name in names])

    def task(self, module: ModuleType, items: Sequence[dict[str, Any]], *, check: bool = False) -> list[Result]:
        invocation = Invocation(
            check or self.check, self.diff, self._progress, os.getpid(), timeouts=self.engine.timeouts
        )
        try:
            results = [self._call(module, arguments, invocation) for arguments in items]
        finally:
            # Ansible forks a new worker for each task, so nothing in memory reaches the next one.
            for arguments in items:
                context._open_runs.pop(arguments.get("run", ""), None)
        self.changed += any(result["changed"] for result in results)
        return results

    def _call(self, module: Any, arguments: dict[str, Any], invocation: Invocation) -> Result:
        step = Step.from_call(module.__name__, arguments)
        self.on_step(step)
        try:
            validate_argument_types(module.ARGUMENT_SPEC, arguments)
        except AddonError as error:
            result = build_failure_result(module, arguments, error)
        else:
            validated = ArgumentSpecValidator(module.ARGUMENT_SPEC).validate(arguments)
            assert not validated.error_messages, validated.error_messages
            result = call_entry_point(module, validated.validated_parameters, invocation)
        self.results.append((step, result))
        self.lines += result.get("report", [])
        self.lines += [f"[WARNING]: {warning}" for warning in result.get("warnings", [])]
        self.lines += map(_format_diff, result.get("diff", []) if result["changed"] else [])
        self.lines += [f"[ERROR]: {result['msg']}"] if result.get("failed") else []
        return result

    def _progress(self, line: str) -> None:
        self.lines.append(line)
        self.on_progress(line)

    def _details(self) -> dict[str, AddonRun]:
        run = RunDirectory.open(self.path)
        return {
            name: AddonRun(
                name,
                run.load_bundle(name),
                self.first_plans.get(name),
                run.load_plan(name),
                run.load_result(name),
                self.failures.get(name, ""),
            )
            for name in run.info.select(Intent.SYNC, Intent.REJECT, *REMOVED)
        }

    def save_output(self) -> str:
        """Save everything that `-vvv` would show, and return the normal output."""
        text = "".join(f"{line}\n" for line in self.lines)
        (self.output / "output.txt").write_text(text, errors="replace")
        (self.output / "results.json").write_text(json.dumps(self.results))
        for name in ("preview_file", "plan_file"):
            if (file := Path(self.engine.variables.get(name, ""))).is_file():
                (self.output / name).write_bytes(file.read_bytes())
        return text


def _format_diff(diff: dict[str, str]) -> str:
    if "prepared" in diff:
        return diff["prepared"].rstrip("\n")
    before, after = diff["before"].splitlines(), diff["after"].splitlines()
    headers = f"before: {diff['before_header']}", f"after: {diff['after_header']}"
    return "\n".join(unified_diff(before, after, *headers, lineterm=""))


def _required(audit: Audit | None) -> Audit:
    assert audit is not None, "this engine has no audit log"
    return audit
