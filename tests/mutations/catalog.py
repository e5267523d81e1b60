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


MUTATIONS = (
    # Prune guards
    Mutation(
        "protected-kind",
        "k8s/manifest/annotations.py",
        "if key.group_kind in PROTECTED_KINDS:",
        "if False:",
        "unit/k8s/manifest/test_annotations.py",
    ),
    Mutation(
        "keep-annotation",
        "k8s/manifest/annotations.py",
        "if value.strip().lower() in values:",
        "if False:",
        "unit/k8s/manifest/test_annotations.py",
    ),
    Mutation(
        "controller-owned",
        "k8s/manifest/annotations.py",
        'if reference.get("controller"):',
        "if False:",
        "unit/k8s/manifest/test_annotations.py",
    ),
    Mutation(
        "statefulset-pvcs",
        "engine/prune/filters.py",
        'return volume_reason(live) if live else ""',
        'return ""',
        "integration/prune/test_protected_data.py",
    ),
    Mutation(
        "cascade-to-data",
        "engine/plan/prune.py",
        "self._keep_owners(found.items)",
        "pass",
        "integration/prune/test_protected_data.py",
    ),
    Mutation(
        "label-removed",
        "engine/plan/prune.py",
        "if note := no_longer_ours(self.bundle.name, metadata, entry.uid):",
        'if note := "":',
        "integration/prune/test_stale_objects.py::test_does_not_prune_unlabeled_or_recreated_objects",
    ),
    Mutation(
        "uid-changed",
        "engine/plan/prune.py",
        "elif entry.uid and entry.uid != metadata.uid:",
        "elif False:",
        "integration/prune/test_stale_objects.py::test_does_not_prune_unlabeled_or_recreated_objects",
    ),
    Mutation(
        "never-applied",
        "engine/plan/prune.py",
        "elif not entry.uid and own_entry(",
        "elif False and own_entry(",
        "integration/prune/test_changes_after_planning.py",
    ),
    Mutation(
        "prune-disabled",
        "engine/plan/prune.py",
        "if not self.definition.prune:",
        "if False:",
        "integration/prune/test_stale_objects.py::test_remembers_stale_object_until_pruning_is_enabled",
    ),
    Mutation(
        "offline-render",
        "engine/plan/prune.py",
        "if self.open_render:",
        "if False:",
        "component/engine/plan/test_prune.py",
    ),
    Mutation(
        "empty-render",
        "engine/plan/prune.py",
        "if leaving and limit is None and all(",
        "if False and all(",
        "integration/prune/test_deletion_limits.py::test_empty_render_prunes_only_within_max_delete",
    ),
    Mutation(
        "max-delete",
        "engine/plan/prune.py",
        "elif limit is not None and len(leaving) > limit:",
        "elif False:",
        "integration/prune/test_deletion_limits.py",
    ),
    Mutation(
        "mass-deletion",
        "engine/plan/prune.py",
        "len(leaving) > _MASS_DELETION",
        "False",
        "integration/prune/test_deletion_limits.py",
    ),
    Mutation(
        "moved-to-other-addon",
        "engine/plan/conflicts.py",
        'if others and item.kept_as == "stale":',
        "if False:",
        "unit/engine/plan/test_conflicts.py",
    ),
    Mutation(
        "held-by-other-addon",
        "engine/plan/conflicts.py",
        "        _spare_what_others_hold(session, plan.name, pruned, claims)",
        "        pass",
        "unit/engine/plan/test_conflicts.py",
    ),
    Mutation(
        "needed-until-ready",
        "engine/prune/pruner.py",
        "return bool(outcome.unready) and",
        "return False and",
        "integration/prune/test_stale_objects.py::test_failed_rollout_prunes_everything_except_objects_that_old_pods_need",
    ),
    Mutation(
        "uid-changed-after-plan",
        "engine/prune/pruner.py",
        "if metadata.uid != item.uid:",
        "if False:",
        "integration/prune/test_changes_after_planning.py",
    ),
    Mutation(
        "label-removed-after-plan",
        "engine/prune/pruner.py",
        "if note := no_longer_ours(self.name, metadata, item.uid):",
        'if note := "":',
        "integration/prune/test_changes_after_planning.py",
    ),
    Mutation(
        "keep-policy-after-plan",
        "engine/prune/pruner.py",
        "if reason := obstacle_in_itself(item.key, metadata, cascade, lambda: live):",
        'if reason := "":',
        "integration/prune/test_changes_after_planning.py",
    ),
    # Gates
    Mutation(
        "missing-permissions",
        "engine/gates/gates.py",
        "if not case.made.rights.missing:",
        "if True:",
        "integration/rbac/test_missing_permissions.py",
    ),
    Mutation(
        "rejected-dry-run",
        "engine/gates/gates.py",
        '{more}" if refusing else ""',
        '{more}" if False else ""',
        "unit/engine/gates/test_gates.py",
    ),
    Mutation(
        "adopt-required", "engine/gates/gates.py", '("adoption", _takes_over),', "", "unit/engine/gates/test_gates.py"
    ),
    Mutation(
        "adopt-takes-fields",
        "engine/gates/gates.py",
        '("adoption", _takes_fields),',
        "",
        "integration/ownership/test_field_conflicts.py",
    ),
    Mutation(
        "adopt-changes",
        "engine/gates/gates.py",
        '("adoption", _changes_what_it_takes_over),',
        "",
        "unit/engine/gates/test_gates.py",
    ),
    Mutation(
        "lost-inventory",
        "engine/gates/gates.py",
        '("adoption", _lost_its_record),',
        "",
        "unit/engine/gates/test_gates.py",
    ),
    Mutation(
        "lost-inventory-incomplete",
        "engine/gates/gates.py",
        '("adoption", _does_not_know_all),',
        "",
        "unit/engine/gates/test_gates.py",
    ),
    Mutation(
        "lost-inventory-changes",
        "engine/gates/gates.py",
        '("adoption", _changes_what_it_forgot),',
        "",
        "unit/engine/gates/test_gates.py",
    ),
    Mutation(
        "reviewed-plan",
        "engine/gates/approval.py",
        "unreviewed = _unreviewed(session, plan)",
        'unreviewed = ""',
        "integration/gates/test_expected_plan.py",
    ),
    Mutation(
        "manual-sync",
        "engine/gates/gates.py",
        '("manual-sync", lambda case: case.consent.unrequested),',
        "",
        "unit/engine/gates/test_gates.py",
    ),
    Mutation(
        "pause", "engine/run/context.py", " or self.record(name).paused", "", "integration/gates/test_suspension.py"
    ),
    Mutation(
        "failed-dependency",
        "engine/sync/reconcile.py",
        "outcome.skipped = failed_dependency(session, name)",
        'outcome.skipped = ""',
        "integration/apply/test_failure_isolation.py",
    ),
    Mutation(
        "uninstall-dependents",
        "engine/uninstall/preconditions.py",
        "if not _leaves(session, other, its_turn)]",
        "if False]",
        "integration/uninstall/test_lifecycle.py::test_dependents_block_uninstall_and_are_uninstalled_first",
    ),
    Mutation(
        "uninstall-unknown-hooks",
        "engine/uninstall/preconditions.py",
        "if bundle.incomplete:",
        "if False:",
        "integration/uninstall/test_delete_hooks.py::test_unknown_delete_hooks_block_uninstall_until_skipped",
    ),
    # Redaction calls
    Mutation("diff", "k8s/ssa/diff.py", "else mask.object(state)", "else state", "unit/k8s/ssa/test_diff.py"),
    Mutation(
        "secret-in-other-object",
        "engine/plan/diffs.py",
        "mask.with_secrets_of([*manifests, *known, *self._with_secrets])",
        "mask",
        "integration/redaction/test_secret_values.py",
    ),
    Mutation(
        "mask-rules",
        "engine/run/context.py",
        "Mask(self.placeholders, rules)",
        "Mask(self.placeholders)",
        "integration/redaction/test_secret_values.py",
    ),
    Mutation(
        "dry-run-error",
        "engine/plan/diffs.py",
        "mask.text(item.reason)",
        "item.reason",
        "integration/redaction/test_server_messages.py::test_redacts_error_of_dry_run_or_write",
    ),
    Mutation(
        "server-warning",
        "engine/plan/diffs.py",
        "[mask.text(text) for text in item.warnings]",
        "item.warnings",
        "integration/redaction/test_server_messages.py::test_redacts_warning",
    ),
    Mutation(
        "apply-error",
        "engine/apply/writer.py",
        "self.mask.text(error.message)",
        "error.message",
        "integration/redaction/test_server_messages.py::test_redacts_error_of_dry_run_or_write",
    ),
    Mutation(
        "delete-error",
        "engine/prune/pruner.py",
        "mask.text(error.message)",
        "error.message",
        "integration/redaction/test_server_messages.py::test_redacts_error_of_deletion",
    ),
    Mutation(
        "pod-log",
        "k8s/health/pods.py",
        'hide(_ESCAPE.sub("", str(text)))',
        '_ESCAPE.sub("", str(text))',
        "integration/hooks/test_hook_outcomes.py::test_log_of_failed_hook_is_read_before_deletion_and_redacted",
    ),
    Mutation(
        "hook-log-live-secret",
        "engine/hooks/logs.py",
        "self.mask.with_secrets_of([secret])",
        "self.mask",
        "integration/hooks/test_hook_outcomes.py::test_log_of_failed_hook_is_read_before_deletion_and_redacted",
    ),
    Mutation(
        "hook-dry-run-error",
        "engine/plan/hooks.py",
        "mask.text(item.reason)",
        "item.reason",
        "integration/redaction/test_server_messages.py::test_redacts_error_of_dry_run_or_write",
    ),
    Mutation(
        "hook-write-error",
        "engine/hooks/runner.py",
        "self._mask.text(error.message)",
        "error.message",
        "integration/redaction/test_server_messages.py::test_redacts_error_of_dry_run_or_write",
    ),
    Mutation(
        "no-log-option",
        "../plugin_utils/_action.py",
        "mask_no_log_values(result, validated._no_log_values)",
        "result",
        "playbooks/test_modules.py::test_api_key_is_used_and_never_shown",
    ),
)
