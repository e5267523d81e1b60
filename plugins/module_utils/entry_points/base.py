"""The calling convention of the entry points.

Each entry point is a file with an argument spec and a `call` function. The Ansible module calls the function in a
separate process. The action plugin of the same name calls the function in the controller process.
"""

from __future__ import annotations

import importlib.util
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol

from ansible.module_utils.basic import AnsibleModule, missing_required_lib

from ..common.errors import AddonError
from ..common.reasons import Code
from ..common.timeouts import DEFAULT_TIMEOUTS, Timeouts
from ..engine.run.context import AddonContext, as_addon_error, open_run
from .signals import handle_interrupts

Parameters = dict[str, Any]

REQUIRED_LIBRARIES = {
    "kubernetes": "kubernetes",
    "yaml": "PyYAML",
    "jsonpatch": "jsonpatch",
    "jsonschema": "jsonschema",
}
"""The PyPI name of each required library, by import name."""


@dataclass(frozen=True, slots=True)
class Invocation:
    """The context in which an entry point is called.

    Attributes:
        on_progress: Displays a line during the step. A module that runs in its own process cannot display anything.
        pid: The process that lives as long as the run, or 0 if the steps run as separate modules.
        decrypted_files: The plaintext of vault-encrypted files by path. Only the controller can decrypt them.
        timeouts: The timeouts for cluster operations. Only tests override the defaults.
    """

    check_mode: bool
    diff_mode: bool
    on_progress: Callable[[str], None]
    pid: int = 0
    decrypted_files: Mapping[str, str] = field(default_factory=dict, repr=False)
    timeouts: Timeouts = DEFAULT_TIMEOUTS


@dataclass(slots=True)
class Result:
    """The result of an entry point.

    Attributes:
        values: The documented return values.
        diff: None if the module does not support diff mode.
        report: The lines that the action plugin prints.
        error: A message that fails the task without discarding the other values.
        code: The reason code of `error`.
    """

    changed: bool = False
    values: dict[str, Any] = field(default_factory=dict)
    diff: list[dict[str, str]] | None = None
    report: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    stats: dict[str, Any] = field(default_factory=dict)
    error: str = ""
    code: Code = Code.UNEXPECTED_ERROR

    def to_ansible(self) -> dict[str, Any]:
        """Convert the result to a task result."""
        result: dict[str, Any] = {"changed": self.changed, **self.values}
        if self.diff is not None:
            result["diff"] = self.diff
        if self.report:
            result["report"] = self.report
        if self.warnings:
            result["warnings"] = self.warnings
        if self.stats:
            result["ansible_stats"] = {"data": self.stats, "per_host": False, "aggregate": True}
        if self.error:
            result |= {"failed": True, "msg": self.error, "reason": self.code.value}
        return result


class EntryPoint(Protocol):
    """The interface of the `addon_*` files in this package."""

    ARGUMENT_SPEC: dict[str, Any]

    @property
    def RETURNS(self) -> Sequence[str] | Mapping[str, Sequence[str]]:  # noqa: N802
        """The names of the return values, by `state` if they depend on it."""

    def call(self, parameters: Parameters, invocation: Invocation) -> Result:
        """Do the work of the module. Raise `AddonError` to fail the task."""


def run_step(parameters: Parameters, invocation: Invocation, step: Callable[[AddonContext], Result]) -> Result:
    """Run a step for the add-on that the options `run` and `name` select, and redact its result or error."""
    with open_run(parameters["run"]).open_addon(parameters["name"], invocation.on_progress) as addon:
        return addon.redact(step(addon))


def call_entry_point(entry_point: EntryPoint, parameters: Parameters, invocation: Invocation) -> dict[str, Any]:
    """Call an entry point and return its task result. Any exception becomes a failed result."""
    try:
        return entry_point.call(parameters, invocation).to_ansible()
    except Exception as exception:
        return build_failure_result(entry_point, parameters, as_addon_error(exception))


def build_failure_result(entry_point: EntryPoint, parameters: Parameters, error: AddonError) -> dict[str, Any]:
    """Build a failed task result. All return values are present but null, so later tasks can refer to them."""
    names = entry_point.RETURNS
    if isinstance(names, Mapping):
        names = names.get(str(parameters.get("state")), ())
    values: dict[str, Any] = {name: [] if name == "diff" else None for name in names}
    return Result(values=values, error=str(error), code=error.code).to_ansible()


def find_missing_library() -> AddonError | None:
    """Return an error with Ansible's standard message if a required library is not installed."""
    for library, package in REQUIRED_LIBRARIES.items():
        if importlib.util.find_spec(library) is None:
            return AddonError(missing_required_lib(package), code=Code.MISSING_LIBRARY)
    return None


def run_module(entry_point: EntryPoint, **constraints: Any) -> None:
    """Run an entry point as an Ansible module. `constraints`, such as `required_if`, go to `AnsibleModule`."""
    module = _Module(argument_spec=entry_point.ARGUMENT_SPEC, supports_check_mode=True, **constraints)
    if error := find_missing_library():
        module.exit_json(**build_failure_result(entry_point, module.params, error))
    invocation = Invocation(check_mode=module.check_mode, diff_mode=module._diff, on_progress=lambda _: None)
    with handle_interrupts(module.params.get("run")):
        result = call_entry_point(entry_point, module.params, invocation)
    for warning in result.pop("warnings", []):
        module.warn(warning)
    module.exit_json(**result)


def redact_no_log_values(value: Any, secrets: Collection[str]) -> Any:
    """Return a copy of a JSON value with Ansible's placeholders instead of the secrets. Map keys are unchanged.

    Ansible's `remove_values` is deprecated since ansible-core 2.22. The replacement does not exist in 2.19, and it
    redacts only the printed output.
    """
    match value:
        case dict():
            return {key: redact_no_log_values(item, secrets) for key, item in value.items()}
        case list() | tuple():
            return [redact_no_log_values(item, secrets) for item in value]
        case str() if value:
            if value in secrets:
                return "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER"
            # Longest first, because one secret may contain another.
            for secret in sorted(filter(None, secrets), key=len, reverse=True):
                value = value.replace(secret, "********")
    return value


class _Module(AnsibleModule):  # type: ignore[misc]
    def fail_json(self, msg: str, **values: Any) -> None:
        # Only Ansible's argument validation calls this.
        super().fail_json(msg, reason=Code.INVALID_OPTION.value, **values)
