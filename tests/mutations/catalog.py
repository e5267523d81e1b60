"""Deliberate bugs in the code that protects data and secrets, each with the tests that must notice it."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


@dataclass(frozen=True)
class Mutation:
    """Replaces `original` in `file` (relative to plugins/module_utils). `tests` is a path or node ID below tests/."""

    name: str
    file: str
    original: str
    replacement: str
    tests: str

    @property
    def path(self) -> str:
        """The file, relative to the checkout."""
        return f"plugins/module_utils/{self.file}"

    def apply(self, source: str) -> str:
        """Return the mutated source. Raise `ValueError` or `SyntaxError` if the mutation no longer fits the file."""
        if (count := source.count(self.original)) != 1:
            raise ValueError(f"{self.path} contains the original text {count} times")
        mutated = source.replace(self.original, self.replacement)
        compile(mutated, self.path, "exec", dont_inherit=True)
        return mutated


MUTATIONS = (
    # Prune guards
    Mutation(
        "protected-kind",
        "engine/prune/filters.py",
        "    _keep_protected_kind,\n",
        "",
        "unit/engine/prune/test_filters.py::test_protected_kinds_are_matched_by_group_and_kind",
    ),
    Mutation(
        "keep-annotation",
        "k8s/manifest/annotations.py",
        "if value.strip().lower() in values:",
        "if False:",
        "unit/engine/prune/test_filters.py::test_keep_annotations_prevent_pruning",
    ),
    Mutation(
        "controller-owned",
        "engine/prune/filters.py",
        'if reference.get("controller"):',
        "if False:",
        "unit/engine/prune/test_filters.py::test_controller_owner_reference_prevents_pruning",
    ),
    Mutation(
        "statefulset-pvcs",
        "engine/prune/filters.py",
        "    keep_stateful_set_with_pvcs,\n",
        "",
        "unit/engine/prune/test_filters.py::test_stateful_set_that_would_delete_its_pvcs_is_kept",
    ),
    Mutation(
        "cascade-to-data",
        "engine/plan/prune.py",
        "items = _keep_owners_of_data(request, items)",
        "pass",
        "component/engine/plan/test_prune.py::test_keeps_owner_of_pvc",
    ),
    Mutation(
        "label-removed",
        "engine/plan/prune.py",
        "find_ownership_loss(request.name, metadata, entry.uid)",
        "None",
        "component/engine/plan/test_prune.py::test_releases_object_of_another_addon",
    ),
    Mutation(
        "uid-changed",
        "engine/prune/filters.py",
        "if expected_uid != metadata.uid else",
        "if False else",
        "unit/engine/prune/test_filters.py::test_identity_is_proven_by_uid_or_else_by_own_apply",
    ),
    Mutation(
        "never-applied",
        "engine/prune/filters.py",
        "Reason(Code.NEVER_APPLIED)",
        "None",
        "unit/engine/prune/test_filters.py::test_identity_is_proven_by_uid_or_else_by_own_apply",
    ),
    Mutation(
        "prune-disabled",
        "engine/plan/prune.py",
        "if not request.definition.prune:",
        "if False:",
        "component/engine/plan/test_prune.py::test_keeps_guarded_object",
    ),
    Mutation(
        "offline-render",
        "engine/plan/prune.py",
        "if request.provisional_reason:",
        "if False:",
        "component/engine/plan/test_prune.py::test_keeps_object_missing_from_incomplete_render",
    ),
    Mutation(
        "empty-render",
        "engine/prune/filters.py",
        "if count and empty_render:",
        "if False:",
        "unit/engine/prune/test_filters.py::test_deletion_limit",
    ),
    Mutation(
        "max-delete",
        "engine/prune/filters.py",
        "if count > max_delete else",
        "if False else",
        "unit/engine/prune/test_filters.py::test_deletion_limit",
    ),
    Mutation(
        "mass-deletion",
        "engine/prune/filters.py",
        "count > _MASS_DELETION_COUNT",
        "False",
        "unit/engine/prune/test_filters.py::test_deletion_limit",
    ),
    Mutation(
        "moved-to-other-addon",
        "engine/plan/conflicts.py",
        'if rival and item.kept_state == "stale":',
        "if False:",
        "unit/engine/plan/test_conflicts.py::test_does_not_prune_object_moving_to_another_addon",
    ),
    Mutation(
        "held-by-other-addon",
        "engine/plan/conflicts.py",
        "_find_other_claim(index, addon, others, item)",
        "None",
        "unit/engine/plan/test_conflicts.py::test_does_not_prune_object_in_inventory_of_invalid_addon",
    ),
    Mutation(
        "needed-until-ready",
        "engine/prune/pruner.py",
        "return bool(result.not_ready_message) and",
        "return False and",
        "integration/prune/test_stale_objects.py::test_failed_rollout_prunes_everything_except_objects_that_old_pods_need",
    ),
    Mutation(
        "uid-changed-after-plan",
        "engine/prune/pruner.py",
        "if candidate.metadata.uid != item.live.uid:",
        "if False:",
        "integration/prune/test_changes_after_planning.py::test_does_not_prune_objects_unlabeled_recreated_or_protected_after_planning",
    ),
    Mutation(
        "label-removed-after-plan",
        "engine/prune/pruner.py",
        "find_ownership_loss(self._addon.name, candidate.metadata, item.live.uid)",
        "None",
        "integration/prune/test_changes_after_planning.py::test_does_not_prune_objects_unlabeled_recreated_or_protected_after_planning",
    ),
    Mutation(
        "keep-policy-after-plan",
        "engine/prune/pruner.py",
        "find_retention_reason(candidate)",
        "None",
        "integration/prune/test_changes_after_planning.py::test_does_not_prune_objects_unlabeled_recreated_or_protected_after_planning",
    ),
    # Gates
    Mutation(
        "missing-permissions",
        "engine/gates/gates.py",
        "if not data.plan.missing_permissions.missing:",
        "if True:",
        "integration/rbac/test_missing_permissions.py",
    ),
    Mutation(
        "rejected-dry-run",
        "engine/gates/gates.py",
        "if not (items := data.plan.blocking_items):",
        "if True:",
        "unit/engine/gates/test_gates.py::test_plan_gets_strictest_applicable_gate",
    ),
    Mutation(
        "adopt-required",
        "engine/gates/gates.py",
        '("adoption", _check_adopt_enabled),',
        "",
        "unit/engine/gates/test_gates.py::test_plan_gets_strictest_applicable_gate",
    ),
    Mutation(
        "adopt-takes-fields",
        "engine/gates/gates.py",
        '("adoption", _check_contested_fields),',
        "",
        "unit/engine/gates/test_gates.py::test_adoption_conflict_names_field_and_manager",
    ),
    Mutation(
        "adopt-changes",
        "engine/gates/gates.py",
        "unowned = data.unowned",
        "unowned = []",
        "unit/engine/gates/test_gates.py::test_plan_gets_strictest_applicable_gate",
    ),
    Mutation(
        "lost-inventory",
        "engine/gates/gates.py",
        '("adoption", _check_lost_resource),',
        "",
        "unit/engine/gates/test_gates.py::test_plan_gets_strictest_applicable_gate",
    ),
    Mutation(
        "lost-inventory-incomplete",
        "engine/gates/gates.py",
        '("adoption", _check_recovered_inventory),',
        "",
        "unit/engine/gates/test_gates.py::test_unlistable_kinds_block_plan_after_addon_resource_is_lost",
    ),
    Mutation(
        "lost-inventory-changes",
        "engine/gates/gates.py",
        'if item.action in ("update", "replace")]',
        "if False]",
        "unit/engine/gates/test_gates.py::test_plan_gets_strictest_applicable_gate",
    ),
    Mutation(
        "reviewed-plan",
        "engine/gates/gates.py",
        "check.check_review(data.reviewed)",
        "check.check_review(None)",
        "integration/gates/test_expected_plan.py::test_sync_is_rejected_if_plan_differs_from_expected_plan_outline_or_digest",
    ),
    Mutation(
        "manual-sync",
        "engine/gates/gates.py",
        '("manual-sync", request.reason),',
        "",
        "unit/engine/gates/test_gates.py::test_plan_gets_strictest_applicable_gate",
    ),
    Mutation(
        "pause",
        "engine/run/context.py",
        " or self.resource.paused",
        "",
        "unit/engine/sync/test_queue.py::test_decides_queue_phase_and_code",
    ),
    Mutation(
        "failed-dependency",
        "engine/sync/reconcile.py",
        "find_failed_dependency(addon)",
        "None",
        "unit/engine/sync/test_reconcile.py::test_skips_addon_whose_dependency_failed_after_planning",
    ),
    Mutation(
        "uninstall-dependents",
        "engine/gates/gates.py",
        '("uninstall", _check_dependents),',
        "",
        "unit/engine/gates/test_gates.py::test_uninstall_gate_replaces_manual_sync",
    ),
    Mutation(
        "uninstall-unknown-hooks",
        "engine/gates/gates.py",
        '("uninstall", _check_delete_hooks),',
        "",
        "unit/engine/gates/test_gates.py::test_uninstall_gate_replaces_manual_sync",
    ),
    # Redaction of plans and pod logs
    Mutation(
        "diff",
        "k8s/ssa/diff.py",
        "else redactor.redact_object(state)",
        "else state",
        "unit/k8s/ssa/test_diff.py::test_diff_shows_changed_secret_keys_without_values",
    ),
    Mutation(
        "secret-in-other-object",
        "engine/plan/diffs.py",
        "redactor.learn(state for states in self._states.values() for state in states)",
        "pass",
        "unit/engine/plan/test_builder.py::test_diff_hides_value_of_secret_in_other_object",
    ),
    Mutation(
        "dry-run-error",
        "engine/plan/builder.py",
        "items=items, hooks=",
        "hooks=",
        "unit/engine/plan/test_builder.py::test_messages_are_redacted",
    ),
    Mutation(
        "server-warning",
        "engine/plan/builder.py",
        '"verdict", "version",',
        '"verdict", "version", "warnings",',
        "unit/engine/plan/test_builder.py::test_messages_are_redacted",
    ),
    Mutation(
        "hook-dry-run-error",
        "engine/plan/builder.py",
        "replace(plan.hooks, pending=hooks)",
        "plan.hooks",
        "unit/engine/plan/test_builder.py::test_messages_are_redacted",
    ),
    Mutation(
        "pod-log",
        "k8s/health/logs.py",
        'self._redactor.redact_text(_ANSI_ESCAPE.sub("", text))',
        '_ANSI_ESCAPE.sub("", text)',
        "component/k8s/health/test_logs.py::test_redacts_referenced_secret_before_truncation",
    ),
    # Sources of secret values
    Mutation(
        "mask-rules",
        "engine/run/context.py",
        "Redactor(PlaceholderGenerator(self.connection.hash_key), rules)",
        "Redactor(PlaceholderGenerator(self.connection.hash_key))",
        "integration/redaction/test_secret_values.py::test_diff_shows_changed_keys_of_secrets_and_masked_fields_without_values",
    ),
    Mutation(
        "hook-log-live-secret",
        "k8s/health/logs.py",
        "self._redactor.learn([secret])",
        "pass",
        "component/k8s/health/test_logs.py::test_redacts_referenced_secret_before_truncation",
    ),
    Mutation(
        "client-response",
        "engine/run/connection.py",
        "self.connection.on_body(response.body)",
        "pass",
        "component/engine/run/test_context.py::test_progress_is_redacted",
    ),
    # Redaction at the exits
    Mutation(
        "progress-line",
        "engine/run/context.py",
        "{self.redact(message)}",
        "{message}",
        "component/engine/run/test_context.py::test_progress_is_redacted",
    ),
    Mutation(
        "raised-error",
        "engine/run/context.py",
        "raise addon.redact_error(exception) from None",
        "raise as_addon_error(exception) from None",
        "unit/entry_points/test_base.py::test_exception_becomes_redacted_failure_with_reason",
    ),
    # `capture_failure` also covers the errors of deletions and hooks.
    Mutation(
        "apply-error",
        "engine/run/context.py",
        "self.redact_error(exception).with_context(",
        "as_addon_error(exception).with_context(",
        "unit/engine/run/test_context.py::test_error_is_redacted_before_it_is_saved_and_reraised",
    ),
    Mutation(
        "saved-result",
        "engine/run/context.py",
        "save_result(self.redact(result))",
        "save_result(result)",
        "component/engine/run/test_context.py::test_saved_result_is_redacted_except_for_identifiers",
    ),
    Mutation(
        "status-write",
        "engine/run/context.py",
        "self.redact(status.to_json())",
        "status.to_json()",
        "component/engine/run/test_context.py::test_status_is_redacted_except_for_identifiers",
    ),
    Mutation(
        "task-result",
        "entry_points/base.py",
        "addon.redact(step(addon))",
        "step(addon)",
        "unit/entry_points/test_base.py::test_step_result_is_redacted_by_default",
    ),
    Mutation(
        "summary-row",
        "engine/report/summary.py",
        "row = addon.redact(_build_row(",
        "row = dict(_build_row(",
        "unit/engine/report/test_summary.py::test_redacts_rows_and_render_warnings_in_all_outputs",
    ),
    # Credentials
    Mutation(
        "no-log-option",
        "../plugin_utils/_action.py",
        "redact_no_log_values(self._call(validated), validated._no_log_values)",
        "self._call(validated)",
        "playbooks/test_modules.py::test_api_key_is_used_and_never_shown",
    ),
    Mutation(
        "stored-kubeconfig",
        "engine/run/connection.py",
        "access.minified()",
        "access",
        "component/k8s/api/test_auth.py::test_run_directory_omits_other_contexts_and_credentials_still_renew",
    ),
)
