"""The result of one add-on in one run. Each step updates the result, and the summary reports it."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Literal

from ..common.errors import AddonError
from ..common.reasons import Code, Reason
from ..k8s.manifest.objects import ObjectKey
from .inventory import AppliedState
from .operation import HookRun
from .permissions import PermissionsReport
from .plan import ObjectReason, Plan
from .status import Phase


@dataclass(frozen=True, slots=True)
class AppliedObject:
    """An object that this run wrote."""

    key: ObjectKey
    version: str
    action: str
    applied_state: AppliedState


@dataclass(slots=True)
class AddonResult:
    """The progress and outcome of one add-on.

    Attributes:
        phase: Empty until a step decides it.
        skip_reason: Set if a dependency failed.
        preview_error: The reason why a suspended add-on has no plan. It does not fail the run.
        pending: True if changes remain at the end of the run.
        digest: The digest that an approval of the pending changes must name.
        write_ahead_done: True once the inventory includes the objects that this run creates.
        not_ready_message: The readiness timeout message, if the sync continued to prune after the timeout.
        pod_logs: The last log lines of pods that are not ready. They are never written to the status.
        blocked: The objects that were not applied because a dependency failed or was not ready.
        released: The objects that were removed from the inventory without being deleted.
        finalize_error: A failure to write the status or release the lock. It fails the run in the summary.
    """

    name: str
    phase: Phase | Literal[""] = ""
    code: Code | None = None
    message: str = ""
    skip_reason: Reason | None = None
    preview_error: str = ""
    resource_deleted: bool = False
    pending: bool = False
    digest: str = ""
    locked: bool = False
    write_ahead_done: bool = False
    healthy: bool | None = None
    not_ready_message: str = ""
    pod_logs: list[str] = field(default_factory=list)
    planned_counts: dict[str, int] = field(default_factory=dict)
    applied: list[AppliedObject] = field(default_factory=list)
    hooks: list[HookRun] = field(default_factory=list)
    completed_jobs: list[ObjectKey] = field(default_factory=list)
    blocked: list[ObjectReason] = field(default_factory=list)
    pruned: list[ObjectKey] = field(default_factory=list)
    missing_objects: list[ObjectKey] = field(default_factory=list)
    kept: list[ObjectReason] = field(default_factory=list)
    released: list[ObjectReason] = field(default_factory=list)
    finalize_error: str = ""
    missing_permissions: PermissionsReport = field(default_factory=PermissionsReport)

    @property
    def error(self) -> str:
        """The message if the add-on failed, or else an empty string."""
        return self.message if self.phase == "Error" else ""

    @property
    def changed(self) -> bool:
        """True if the run wrote or deleted an object, or ran a hook."""
        return bool(self.applied or self.pruned or self.hooks)

    @property
    def unknown_count(self) -> int:
        """The number of objects that could not be checked."""
        return self.planned_counts.get("unknown", 0)

    def set_phase(self, phase: Phase | Literal[""], code: Code, message: str) -> None:
        """Set the phase with its reason. The add-on's name is removed from the start of an error message."""
        self.phase, self.code, self.message = phase, code, message.removeprefix(f"add-on {self.name}: ")

    def set_reason(self, phase: Phase | Literal[""], reason: Reason | AddonError) -> None:
        """Set the phase from a reason or an error."""
        self.set_phase(phase, reason.code, str(reason))

    def set_finalize_error(self, error: AddonError) -> None:
        """Save a failure to write the status or to release the lock."""
        self.finalize_error = str(error).removeprefix(f"add-on {self.name}: ")

    def update_from_plan(self, plan: Plan) -> None:
        """Copy the counts, kept objects, digest and missing permissions of a plan."""
        self.planned_counts = plan.count_by_action()
        self.kept = plan.kept
        self.released = list(plan.released)
        self.pending = plan.pending
        self.digest = plan.digest
        self.missing_permissions = plan.missing_permissions

    def count_applied(self, action: str) -> int:
        """Count the objects that were applied with this action."""
        return sum(applied.action == action for applied in self.applied)
