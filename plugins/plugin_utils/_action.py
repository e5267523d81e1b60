"""The base class of the action plugins, which run a module's entry point in the controller process.

An in-process step takes milliseconds instead of a third of a second, and it can display progress. It is equivalent to
the module only with a local connection and without become, so all other tasks run the module.
"""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import Any, ClassVar

# Workers are forked from the controller, so importing these here saves a slow import in every task.
try:
    import jsonpatch  # noqa: F401
    import jsonschema  # noqa: F401
    import kubernetes  # noqa: F401
    import yaml  # noqa: F401
except ImportError:
    pass

from ansible.errors import AnsibleError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator, ValidationResult
from ansible.module_utils.errors import UnsupportedError
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils.commands.edit.fields import build_vault_error
from ..module_utils.common.errors import AddonError, CredentialError, OptionError
from ..module_utils.entry_points.base import (
    EntryPoint,
    Invocation,
    build_failure_result,
    call_entry_point,
    find_missing_library,
    redact_no_log_values,
)
from ..module_utils.entry_points.options import FILE_OPTIONS, validate_argument_types
from ..module_utils.entry_points.signals import handle_interrupts
from ..module_utils.k8s.api.kubeconfig import VAULT_HEADER, reject_inline_kubeconfig
from ._variables import check_variables
from ._vault import contains_vaulted_data

display = Display()


class AddonAction(ActionBase):
    """An action plugin that calls an entry point.

    Attributes:
        ENTRY_POINT: The file in `module_utils/entry_points`.
        CONSTRAINTS: Further arguments for the argument validation, such as `required_if`.
        PUBLIC_OPTIONS: The options that must not contain data from Ansible Vault, because the module commits them.
    """

    ENTRY_POINT: ClassVar[EntryPoint]
    CONSTRAINTS: ClassVar[dict[str, Any]] = {}
    PUBLIC_OPTIONS: ClassVar[tuple[str, ...]] = ()

    _supports_check_mode = True
    _supports_async = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Run the task and print its report."""
        super().run(tmp, task_vars)
        try:
            reject_inline_kubeconfig(self._task.args.get("kubeconfig") or "")
            self._reject_vaulted_options()
        except AddonError as error:
            return self._fail_with_secret_argument(error)
        self._omit_unanswered_options()
        try:
            self._check_variables(task_vars or {})
            validate_argument_types(self.ENTRY_POINT.ARGUMENT_SPEC, self._task.args)
        except AddonError as error:
            return self._fail(error)
        if self._play_context.become or self._connection.transport != "local":
            result: dict[str, Any] = self._execute_module(task_vars=task_vars)
        else:
            result = self._run_in_process()
        # The report is removed so that Ansible does not print it again as part of a failed result.
        for line in result.pop("report", []):
            display.display(line)
        return result

    def _reject_vaulted_options(self) -> None:
        for name in self.PUBLIC_OPTIONS:
            if contains_vaulted_data(self._task.args.get(name)):
                raise build_vault_error(f"option {name}")

    def _omit_unanswered_options(self) -> None:
        """Omit booleans and integers that are an empty string, which an AWX survey sends for an unanswered question.

        A playbook cannot use `default(omit, true)` for these options, because that also omits false and 0.
        """
        for name, spec in self.ENTRY_POINT.ARGUMENT_SPEC.items():
            if spec["type"] in ("bool", "int") and self._task.args.get(name) == "":
                del self._task.args[name]

    def _check_variables(self, task_vars: dict[str, Any]) -> None:
        # The task that started the run has already checked the variables for its steps.
        if "run" not in self.ENTRY_POINT.ARGUMENT_SPEC:
            task_file, _, _line = self._task.get_path().rpartition(":")
            check_variables(Path(task_file), task_vars, self._task.get_variable_manager().extra_vars.keys())

    def _fail(self, error: AddonError) -> dict[str, Any]:
        return build_failure_result(self.ENTRY_POINT, self._task.args, error)

    def _fail_with_secret_argument(self, error: AddonError) -> dict[str, Any]:
        """Fail before the arguments are logged. Loop items are hidden too, because they may contain the secret."""
        if self._task.loop is not None:
            display.error(str(error), wrap_text=False)
        return {**self._fail(error), "_ansible_no_log": self._task.loop is not None}

    def _run_in_process(self) -> dict[str, Any]:
        if error := find_missing_library():
            return self._fail(error)
        environment: dict[str, str] = {}
        self._compute_environment_string(environment)
        os.environ.update(environment)
        # The JSON round trip turns Ansible's tagged strings into plain ones.
        arguments = json.loads(json.dumps(self._task.args))
        validated = ArgumentSpecValidator(self.ENTRY_POINT.ARGUMENT_SPEC, **self.CONSTRAINTS).validate(arguments)
        result: dict[str, Any] = redact_no_log_values(self._call(validated), validated._no_log_values)
        return result

    def _call(self, validated: ValidationResult) -> dict[str, Any]:
        if validated.error_messages:
            return {"failed": True, "msg": self._format_errors(validated), "reason": OptionError.code.value}
        parameters = validated.validated_parameters
        try:
            decrypted_files = self._decrypt_files(parameters)
        except AddonError as error:
            return self._fail(error)
        invocation = Invocation(
            check_mode=bool(self._task.check_mode),
            diff_mode=bool(self._task.diff),
            on_progress=display.display,
            pid=os.getppid(),
            decrypted_files=decrypted_files,
        )
        with handle_interrupts(parameters.get("run")):
            result = call_entry_point(self.ENTRY_POINT, parameters, invocation)
        warnings = [
            *(f"Both option {pair['option']} and its alias {pair['alias']} are set." for pair in validated._warnings),
            *result.get("warnings", []),
        ]
        return {**result, "warnings": warnings} if warnings else result

    def _decrypt_files(self, parameters: dict[str, Any]) -> dict[str, str]:
        """Decrypt the vault-encrypted files of the connection options in memory, and return their content by path."""
        paths = [path for name in FILE_OPTIONS for path in (parameters.get(name) or "").split(os.pathsep)]
        contents: dict[str, str] = {}
        for path in filter(None, paths):
            file = Path(path).expanduser().absolute()
            if file.is_file() and os.access(file, os.R_OK) and file.read_bytes().startswith(VAULT_HEADER.encode()):
                try:
                    contents[path] = str(self._loader.get_text_file_contents(str(file)))
                except AnsibleError as error:
                    raise CredentialError(f"cannot decrypt the file: {error.message}", subject=path) from None
        return contents

    def _format_errors(self, validated: ValidationResult) -> str:
        """Format validation errors as `AnsibleModule` does."""
        prefix = f"Unsupported parameters for ({self._task.resolved_action}) module: "
        return "; ".join(
            f"{prefix if isinstance(error, UnsupportedError) else ''}{error}" for error in validated.errors
        )
