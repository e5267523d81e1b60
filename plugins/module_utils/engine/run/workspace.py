"""The run directory, through which the steps of a run share state.

Each Ansible task is a separate process, so steps communicate through files. The files are written atomically and are
readable only by their owner.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import shutil
from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import StrEnum
from functools import cached_property
from pathlib import Path
from typing import Any, TypeVar

from ...addon.bundle import Bundle
from ...addon.definition import AddonDefinition
from ...addon.plan import Plan
from ...addon.resource import AddonResource
from ...addon.result import AddonResult
from ...addon.reviewed_plan import ExpectedPlan
from ...common.codec import decode, encode
from ...common.errors import DefinitionError, RunDirectoryError
from ...common.files import create_private_directory, write_private_file
from ...common.reasons import Code
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts

SCHEMA_VERSION = 1

T = TypeVar("T")


@dataclass(slots=True)
class RunOptions:
    """The options that the steps after `addon_definitions` need.

    Attributes:
        helm: The binary as the user specified it. It is looked up on first use, as is `kustomize`.
        cache_directory: The resolved path on the host that runs the steps.
    """

    state_namespace: str
    impersonate: str = ""
    only: list[str] = field(default_factory=list)
    workers: int = 8
    helm: str = ""
    kustomize: str = ""
    kustomize_allow: list[str] = field(default_factory=list)
    command_timeout: int = 120
    cache_directory: str = ""
    started_by: str = ""
    timeouts: Timeouts = DEFAULT_TIMEOUTS


@dataclass(frozen=True, slots=True)
class InvalidDefinition:
    """An add-on or file that the run rejects. `name` is empty if the file's add-on cannot be determined."""

    file: str
    name: str
    message: str
    code: Code = Code.INVALID_DEFINITION


class Intent(StrEnum):
    """The treatment of an add-on in a run."""

    SYNC = "sync"
    EXCLUDE = "exclude"
    """The add-on has a valid definition, but `addon_only` does not select the add-on."""
    REJECT = "reject"
    """The definition or Addon resource is invalid. The run reports an error and does not change the objects."""
    ORPHAN = "orphan"
    """The definition was removed. The run deletes the Addon resource and keeps the objects."""
    UNINSTALL = "uninstall"
    """The definition was removed after an uninstall request."""


REMOVED = (Intent.ORPHAN, Intent.UNINSTALL)


@dataclass(slots=True)
class RunInfo:
    """The facts that `addon_definitions` establishes for all later steps.

    Attributes:
        pid: The process that lives as long as the run, or 0 if the steps run as separate modules.
        repository: The directory in the git checkout to which all paths are relative.
        remote: The URL of the repository, if one was given.
        comparable: False if the cluster's hash key is unavailable, so that digests are valid only in this run.
        addon_crd_installed: False in a preview of a cluster that is not bootstrapped.
        context: The kubeconfig context, if one was used.
        intents: The intent for each add-on. Syncs are in dependency order, and uninstalls in the reverse order.
        read_only: True if the preview sends only GET requests.
        process_identity: Lets another run on this machine detect that this run has exited.
        cluster_id: The UID of the kube-system namespace, or empty if it cannot be read.
    """

    run_id: str
    host: str
    user: str
    pid: int
    started: float
    repository: str
    remote: str
    commit: str
    path: str
    server: str
    server_version: str
    check_mode: bool
    comparable: bool
    addon_crd_installed: bool
    options: RunOptions
    context: str = ""
    intents: dict[str, Intent] = field(default_factory=dict)
    invalid: list[InvalidDefinition] = field(default_factory=list)
    read_only: bool = False
    warnings: list[str] = field(default_factory=list)
    process_identity: str = ""
    cluster_id: str = ""
    schema_version: int = SCHEMA_VERSION

    def select(self, *intents: Intent) -> list[str]:
        """Return the add-ons with these intents, grouped in the order of the arguments."""
        return [name for wanted in intents for name, intent in self.intents.items() if intent is wanted]

    def set_intent(self, name: str, intent: Intent) -> None:
        """Change an add-on's intent and move it to the end of the order."""
        self.intents.pop(name, None)
        self.intents[name] = intent

    def reject(self, invalid: InvalidDefinition) -> None:
        """Report an invalid definition, and stop the run from syncing or removing the add-on."""
        self.invalid.append(invalid)
        if invalid.name:
            self.intents[invalid.name] = Intent.REJECT

    def get_rejection(self, name: str) -> DefinitionError:
        """Return the error of an add-on whose intent is `REJECT`."""
        problems = [invalid for invalid in self.invalid if invalid.name == name]
        return DefinitionError("; ".join(problem.message for problem in problems), code=problems[0].code)

    @property
    def planned(self) -> list[str]:
        """The add-ons that get a bundle and a plan."""
        return self.select(Intent.SYNC, Intent.UNINSTALL)

    @property
    def origin(self) -> str:
        """The repository's URL or directory, as the user gave it."""
        return self.remote or self.repository

    @property
    def unnamed_definition_errors(self) -> list[str]:
        """The errors of the invalid files whose add-on cannot be determined."""
        return [invalid.message for invalid in self.invalid if not invalid.name]


@dataclass(slots=True)
class DefinitionFile:
    """A valid definition with the path and git blob ID of its file."""

    file: str
    blob: str
    definition: AddonDefinition


class RunDirectory:
    """Typed access to the files of one run. Methods raise `RunDirectoryError` if a file is unusable."""

    def __init__(self, path: Path) -> None:
        self.path = path

    @classmethod
    def create(cls, pid: int = 0) -> RunDirectory:
        """Create a directory with mode 0700 in `$XDG_RUNTIME_DIR` or the temporary directory.

        A later run removes the directory if process `pid` has exited. Use 0 if no process lives as long as the run.
        """
        return cls(create_private_directory(pid))

    @classmethod
    def open(cls, path: str) -> RunDirectory:
        """Open the directory of an existing run on this host."""
        directory = cls(Path(path))
        if not (directory.path / "run.json").is_file():
            raise RunDirectoryError(
                "not a run directory on this host",
                subject=path,
                hint="call addon_definitions first, and run all steps on the same host",
            )
        return directory

    @contextlib.contextmanager
    def mark_in_use(self) -> Iterator[None]:
        """Hold a shared lock that stops other runs from removing the directory as abandoned."""
        try:
            descriptor = os.open(self.path, os.O_RDONLY)
        except OSError as error:
            raise RunDirectoryError(
                f"cannot open the run directory: {error.strerror}", subject=str(self.path)
            ) from error
        try:
            fcntl.flock(descriptor, fcntl.LOCK_SH)
            yield
        finally:
            os.close(descriptor)

    def remove(self) -> None:
        """Delete the directory, ignoring errors."""
        shutil.rmtree(self.path, ignore_errors=True)

    @property
    def info(self) -> RunInfo:
        """The run information, read from disk on each access."""
        info: RunInfo = self._load("run.json", RunInfo)
        if info.schema_version != SCHEMA_VERSION:
            raise RunDirectoryError(
                f"created by another collection version (schema {info.schema_version}, expected {SCHEMA_VERSION})",
                subject=str(self.path),
            )
        return info

    def save_info(self, info: RunInfo) -> None:
        """Save the run information."""
        self._save("run.json", info)

    def load_definition(self, name: str) -> DefinitionFile:
        """Load an add-on's definition, which must exist."""
        definition_file = self._load_optional(f"definition/{name}.json", DefinitionFile)
        if definition_file is None:
            raise RunDirectoryError("this run has no valid definition for the add-on", subject=name)
        return definition_file

    def save_definition(self, definition_file: DefinitionFile) -> None:
        """Save an add-on's definition."""
        self._save(f"definition/{definition_file.definition.name}.json", definition_file)

    def load_addon_resources(self) -> dict[str, AddonResource]:
        """Load the last seen version of each Addon resource."""
        resources = {resource.name: resource for resource in self._load("resources.json", list[AddonResource])}
        for path in (self.path / "resource").glob("*.json"):
            resources[path.stem] = self._load(f"resource/{path.name}", AddonResource)
        return resources

    def save_addon_resources(self, resources: dict[str, AddonResource]) -> None:
        """Save the Addon resources as listed at the start of the run."""
        self._save("resources.json", list(resources.values()))

    def save_addon_resource(self, resource: AddonResource) -> None:
        """Save a newer version of one Addon resource, without rewriting the whole list."""
        self._save(f"resource/{resource.name}.json", resource)

    @cached_property
    def expected_plan(self) -> ExpectedPlan | None:
        """The reviewed plan, or None if the run is not bound to a review."""
        return self._load_optional("reviewed_plan.json", ExpectedPlan)

    def save_expected_plan(self, expected_plan: ExpectedPlan) -> None:
        """Save the reviewed plan."""
        self._save("reviewed_plan.json", expected_plan)

    def load_bundle(self, name: str) -> Bundle | None:
        """Load an add-on's bundle, or return None if it has not been rendered."""
        return self._load_optional(f"bundle/{name}.json", Bundle)

    def save_bundle(self, bundle: Bundle) -> None:
        """Save an add-on's bundle."""
        self._save(f"bundle/{bundle.name}.json", bundle)

    def load_bundles(self) -> Iterator[Bundle]:
        """Load all bundles, sorted by file name."""
        for path in sorted((self.path / "bundle").glob("*.json")):
            yield self._load(f"bundle/{path.name}", Bundle)

    def load_plan(self, name: str) -> Plan | None:
        """Load an add-on's plan, or return None if it has not been planned."""
        return self._load_optional(f"plan/{name}.json", Plan)

    def save_plan(self, plan: Plan) -> None:
        """Save an add-on's plan."""
        self._save(f"plan/{plan.name}.json", plan)

    def load_result(self, name: str) -> AddonResult:
        """Load an add-on's result, or return an empty one."""
        return self._load_optional(f"result/{name}.json", AddonResult) or AddonResult(name)

    def load_results(self) -> Iterator[AddonResult]:
        """Load all saved results, sorted by file name."""
        for path in sorted((self.path / "result").glob("*.json")):
            yield self._load(f"result/{path.name}", AddonResult)

    def save_result(self, result: AddonResult) -> None:
        """Save a result without redacting it. Steps use `AddonContext.edit_result` instead."""
        self._save(f"result/{result.name}.json", result)

    def read_json(self, name: str) -> Any | None:
        """Read an untyped file, or return None if it does not exist."""
        return self._load(name, Any) if (self.path / name).exists() else None

    def write_json(self, name: str, value: Any) -> None:
        """Write an untyped file."""
        content = json.dumps(value, separators=(",", ":"), ensure_ascii=False).encode()
        try:
            write_private_file(self.path / name, content)
        except OSError as error:
            raise RunDirectoryError(
                f"cannot write the file: {error.strerror}", subject=str(self.path / name)
            ) from error

    def ensure_subdirectory(self, name: str) -> Path:
        """Create a private subdirectory if it does not exist, and return its path."""
        path = self.path / name
        try:
            path.mkdir(mode=0o700, exist_ok=True)
        except OSError as error:
            raise RunDirectoryError(f"cannot create the directory: {error.strerror}", subject=str(path)) from error
        return path

    def _load_optional(self, name: str, target_type: type[T]) -> T | None:
        return self._load(name, target_type) if (self.path / name).exists() else None

    def _load(self, name: str, target_type: Any) -> Any:
        try:
            return decode(target_type, json.loads((self.path / name).read_bytes()))
        except (OSError, ValueError, TypeError, KeyError) as error:
            raise RunDirectoryError(
                f"cannot read the file ({type(error).__name__})",
                subject=str(self.path / name),
                hint="start a new run",
            ) from error

    def _save(self, name: str, value: Any) -> None:
        self.write_json(name, encode(value))
