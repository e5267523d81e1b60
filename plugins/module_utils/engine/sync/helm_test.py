"""Run the test hooks of an add-on, as `helm test` does. Tests never run in a sync and do not change the phase."""

from __future__ import annotations

from ...addon.plan import HookPlan, Plan
from ...common.errors import PlanError
from ...common.reasons import Code, Reason
from ...common.text import format_count
from ..hooks.runner import run_hooks
from ..plan.builder import redact_messages
from ..plan.hooks import build_hook_plan
from ..run.context import AddonContext
from ..run.lock import acquire_lock, release_lock
from .prepare import build_plan_request, render_addon
from .queue import get_suspend_reason


def plan_tests(addon: AddonContext) -> Plan:
    """Store a plan that contains only the test hooks. The plan of a suspended add-on is empty.

    Raises:
        PlanError: A test hook is invalid, or the tests belong to a revision that is not the applied revision.
    """
    bundle, resource = render_addon(addon), addon.resource
    with addon.capture_failure():
        request = build_plan_request(addon, bundle)
        hooks = HookPlan() if addon.is_suspended else build_hook_plan(request, "test")
        plan = redact_messages(Plan(addon.name, bundle.digest, resource.resource_version, hooks=hooks), request)
        if hooks.pending and not resource.has_applied(bundle):
            raise PlanError(
                "cannot run the tests, because this commit is not the one that is applied",
                hint="sync the add-on first, or set addon_revision to the applied commit",
            )
        for item in plan.blocking_items:
            raise PlanError(item.message, subject=str(item.key), code=item.code)
    with addon.edit_result() as result:
        if addon.is_suspended:
            result.set_reason("", Reason(Code.NOT_TESTED, detail=get_suspend_reason(addon)))
        else:
            result.set_reason("", Reason(Code.TESTS_FOUND, hooks=format_count(len(hooks.pending), "test hook")))
    addon.directory.save_plan(plan)
    return plan


def run_tests(addon: AddonContext) -> None:
    """Run the hooks from `plan_tests` under the add-on's lock. Raise `HookError` at the first failure."""
    try:
        with addon.capture_failure():
            acquire_lock(addon)
        run_hooks(addon, "test")
    finally:
        release_lock(addon)
    with addon.edit_result() as result:
        result.set_reason("", Reason(Code.TESTS_PASSED))
