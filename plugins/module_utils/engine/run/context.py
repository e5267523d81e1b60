"""The state of a run, and the view of it that a step gets for one add-on.

This module redacts secrets in all output: progress lines, errors, task results, saved results and status writes.
"""

from __future__ import annotations

import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cached_property
from pathlib import Path
from typing import TypeVar

from ...addon.bundle import Bundle
from ...addon.definition import AddonDefinition
from ...addon.plan import Plan
from ...addon.resource import AddonResource
from ...addon.result import AddonResult
from ...addon.status import AddonStatus
from ...common.errors import AddonError, PlanError, RunDirectoryError
from ...k8s.api.cluster import Cluster
from ...k8s.api.discovery import Discovery
from ...k8s.manifest.fieldpath import FieldRule
from ...k8s.redact.output import OutputRedactor
from ...k8s.redact.redactor import PlaceholderGenerator, Redactor
from .connection import Connection
from .store import AddonStore
from .workspace import Intent, RunDirectory

T = TypeVar("T")
ProgressCallback = Callable[[str], None]

_PACKAGE_ROOT = f"{Path(__file__).parents[2]}/"

# Every other field of a status, result or task result is redacted.
_UNREDACTED_FIELDS = frozenset({
    # Values that programs compare.
    "action", "applied", "appliedHash", "approval", "approved", "cluster", "commit", "digest", "event", "gate",
    "gate_reason", "installKey", "lastSynced", "lastTransitionTime", "mutatorsHash", "operation", "outcome", "path",
    "phase", "post_event", "pre_event", "reason", "renderKey", "replanned", "run", "source", "sourceKey", "started",
    "status", "time", "type", "uninstall", "verdict",
    # Names of objects, revisions and users.
    "deleted", "missing_permissions", "name", "object", "objects", "revision", "startedBy", "user",
    # Diffs and their messages are redacted when the plan is built.
    "diff",
})  # fmt: skip


class Run:
    """The objects that all add-ons of a run share in this process. Only the steps in `engine/sync` and reports use it.

    Raises:
        RunDirectoryError: `path` is not the directory of a run on this host.
    """

    def __init__(self, path: str) -> None:
        self.directory = RunDirectory.open(path)
        self.info = self.directory.info
        self.connection = Connection(self.directory, self.info)
        self.store = AddonStore(self.connection, self.directory, self.info)
        self.timed_out_repositories: set[str] = set()

    @cached_property
    def cluster(self) -> Cluster:
        """The cluster, accessed as the target identity."""
        stored = self.directory.read_json("discovery.json")
        if not isinstance(stored, dict):
            raise RunDirectoryError("discovery is missing", subject=str(self.directory.path), hint="start a new run")
        return Cluster(
            self.connection.target_client,
            Discovery.from_json(stored),
            self.connection.timeouts,
            lambda discovery: self.directory.write_json("discovery.json", discovery.to_json()),
        )

    def get_addon(self, name: str, on_progress: ProgressCallback = lambda _: None) -> AddonContext:
        """Return an add-on's context. Use `open_addon` for a step that sends requests."""
        return AddonContext(self, name, on_progress)

    @contextmanager
    def open_addon(self, name: str, on_progress: ProgressCallback = lambda _: None) -> Iterator[AddonContext]:
        """Run one step for an add-on. The values of every Secret that the step sends or reads are redacted.

        Raises:
            AddonError: Any exception of the step, redacted.
        """
        addon = self.get_addon(name, on_progress)
        self.connection.on_body = lambda body: addon.redactor.observe(body)  # noqa: PLW0108  (created on first use)
        try:
            yield addon
        except Exception as exception:
            raise addon.redact_error(exception) from None
        finally:
            self.connection.on_body = lambda _: None


class AddonContext:
    """One add-on in a run: its definition, Addon resource, bundle, plan, result and redactor."""

    def __init__(self, run: Run, name: str, on_progress: ProgressCallback) -> None:
        self.name = name
        self.info = run.info
        self.directory = run.directory
        self.connection = run.connection
        self.store = run.store
        self.timed_out_repositories = run.timed_out_repositories
        self._run = run
        self._on_progress = on_progress

    @property
    def cluster(self) -> Cluster:
        """The cluster, accessed as the target identity."""
        return self._run.cluster

    @property
    def intent(self) -> Intent | None:
        """The treatment of the add-on in this run, or None if the add-on is not part of the run."""
        return self.info.intents.get(self.name)

    @cached_property
    def definition(self) -> AddonDefinition:
        """The definition. Accessing it for a rejected or orphaned add-on raises `RunDirectoryError`."""
        return self.directory.load_definition(self.name).definition

    @property
    def resource(self) -> AddonResource:
        """The Addon resource as last read or written."""
        return self.store.get(self.name)

    @property
    def is_suspended(self) -> bool:
        """True if the add-on is suspended by its definition, paused by the annotation, or waiting for a storm."""
        return self.definition.suspend or self.resource.paused or self.is_waiting_for_storm

    @property
    def is_waiting_for_storm(self) -> bool:
        """True for a new add-on during a storm that includes all installed add-ons or one of its dependencies.

        The storm could not pause this add-on, and installing it would start workloads just before the power fails.
        """
        if self.intent is not Intent.SYNC or not self.resource.is_new:
            return False
        installed = {name for name, resource in self.store.resources.items() if not resource.is_new}
        in_storm = {name for name in installed if self.store.get(name).storm_role}
        return bool(in_storm) and (in_storm == installed or not in_storm.isdisjoint(self.definition.depends_on))

    @cached_property
    def bundle(self) -> Bundle | None:
        """The rendered objects, or None if the add-on has not been rendered."""
        return self.directory.load_bundle(self.name)

    @cached_property
    def redactor(self) -> OutputRedactor:
        """The redactor, which starts with the secret values of the bundle."""
        has_definition = self.intent in (Intent.SYNC, Intent.EXCLUDE, Intent.UNINSTALL)
        rules = [FieldRule.from_entry(entry) for entry in self.definition.mask] if has_definition else []
        redactor = Redactor(PlaceholderGenerator(self.connection.hash_key), rules)
        return OutputRedactor(redactor, lambda: self.bundle.list_manifests() if self.bundle else [])

    def save_bundle(self, bundle: Bundle) -> None:
        """Store a new render."""
        self.directory.save_bundle(bundle)
        self.bundle = bundle
        self.redactor.learn(bundle.list_manifests())

    def require_plan(self) -> Plan:
        """Return the stored plan, or raise `PlanError` if `addon_diff` has not run."""
        plan = self.directory.load_plan(self.name)
        if plan is None:
            raise PlanError("no plan exists", addon=self.name, hint="call addon_diff first")
        self.redactor.learn(item.request.desired for item in plan.items)
        return plan

    def require_unblocked_plan(self) -> tuple[Plan, Bundle]:
        """Return the stored plan and its bundle, or raise `PlanError` if either is missing or a gate stops the plan."""
        plan = self.require_plan()
        if plan.gate.reason:
            raise PlanError(plan.gate.reason, addon=self.name)
        if self.bundle is None:
            raise PlanError("the add-on has not been rendered", addon=self.name, hint="call addon_render first")
        return plan, self.bundle

    def load_result(self) -> AddonResult:
        """Return a copy of the add-on's result so far."""
        return self.directory.load_result(self.name)

    @contextmanager
    def edit_result(self) -> Iterator[AddonResult]:
        """Provide the result for changes, then redact and save it. Do not nest calls."""
        result = self.load_result()
        yield result
        self.directory.save_result(self.redact(result))

    @contextmanager
    def capture_failure(self) -> Iterator[None]:
        """Save any exception as the add-on's result, and raise it as an `AddonError` that names the add-on."""
        try:
            yield
        except Exception as exception:
            error = self.redact_error(exception).with_context(addon=self.name)
            if error.field:
                error.with_context(file=self.directory.load_definition(self.name).file)
            with self.edit_result() as result:
                result.set_reason("Error", error)
            raise error from None

    def update_status(self, status: AddonStatus) -> None:
        """Redact the status and write the fields that differ from `resource.status`. The caller holds the lock."""
        self.store.update_status(self.name, AddonStatus.from_json(self.redact(status.to_json())))

    def report_progress(self, message: str) -> None:
        """Display a redacted progress line that starts with the add-on's name."""
        self._on_progress(f"{self.name}: {self.redact(message)}")

    def redact(self, value: T) -> T:
        """Redact all strings in a JSON value or dataclass, except for identifiers."""
        return self.redactor.redact(value, keep=_UNREDACTED_FIELDS)

    def redact_error(self, exception: Exception) -> AddonError:
        """Return an exception as a redacted `AddonError`. Call this before `str`, which truncates and joins lines."""
        error = as_addon_error(exception)
        error.message, error.hint = self.redact([error.message, error.hint])
        return error


_open_runs: dict[str, Run] = {}


def open_run(path: str) -> Run:
    """Return the run for a directory. The items of a looped task share the run and its HTTP connections."""
    if path not in _open_runs:
        _open_runs[path] = Run(path)
    return _open_runs[path]


def as_addon_error(exception: Exception) -> AddonError:
    """Replace an unexpected exception by its type and location, because its message could contain a secret."""
    if isinstance(exception, AddonError):
        return exception
    frames = [f"{frame.f_code.co_filename}:{line}" for frame, line in traceback.walk_tb(exception.__traceback__)]
    location = next((frame for frame in reversed(frames) if frame.startswith(_PACKAGE_ROOT)), "an unknown location")
    return AddonError(
        f"unexpected {type(exception).__name__} in {location.removeprefix(_PACKAGE_ROOT)}",
        hint="report this as a bug in rendimiento.addons",
    )
