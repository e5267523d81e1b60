"""Tests for the summary table, the report files and the result of a run."""

from __future__ import annotations

import json
import stat
from dataclasses import replace
from pathlib import Path
from typing import Any

import jsonschema
import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import UninstallReport
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import (
    HookPlan,
    ObjectReason,
    Origin,
    PlanItem,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import AddonResult, AppliedObject
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.files import ReportFiles
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.summary import (
    COUNT_COLUMNS,
    FAIL_ON_CHOICES,
    Summary,
    summarize_run,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import Intent
from tests.support.fake_run import FACTS, FakeRun, make_item, make_key, make_synced_status
from tests.support.plan_schema import PLAN_JSON_SCHEMA
from tests.unit.engine.report.builders import make_create, make_reason

REASON = make_reason("r")
SKIPPED = Reason(Code.DEPENDENCY_FAILED, addon="db")
PATH_OPTIONS = ("summary_file", "preview_path", "plan_path")


def summarize(run: FakeRun, *fail_on: str, summary_file: str = "", keep: bool = True, **files: Any) -> Summary:
    return summarize_run(run.run, list(fail_on), summary_file, keep, ReportFiles(**files))


def make_failure(name: str, message: str = "e", **fields: Any) -> AddonResult:
    return AddonResult(name, "Error", Code.APPLY_FAILED, message, **fields)


def make_reasons(names: str) -> list[ObjectReason]:
    return [ObjectReason(make_key(name), REASON) for name in names]


def add_planned(run: FakeRun, items: list[PlanItem], **fields: Any) -> FakeRun:
    """Add the add-on `app` with a plan and the result that the queue step would give it."""
    result = AddonResult("app")
    result.update_from_plan(run.add("app", items=items, **fields).get_plan("app"))
    return run.set_outcome(result)


def add_mixed_addons(run: FakeRun) -> FakeRun:
    """Add one add-on with changes, one that failed to render, and one whose definition was removed."""
    add_planned(run, [make_create("new"), make_item("same")]).add("broken", objects=None)
    run.info.set_intent("removed", Intent.ORPHAN)
    run.set_outcome(AddonResult("removed", "Pending", Code.DEFINITION_REMOVED, "file removed", pending=True))
    return run.set_outcome(make_failure("broken", "no such chart"))


def test_table_lists_counts_and_messages(run: FakeRun) -> None:
    actions = ("create", "create", "update", "replace", "adopt")
    result = AddonResult(
        "app",
        "Synced",
        applied=[AppliedObject(make_key(f"o{number}"), "v1", action, FACTS) for number, action in enumerate(actions)],
        planned_counts={"unchanged": 12, "create": 9},
        pruned=[make_key("x")],
        kept=make_reasons("a"),
    )
    run.add("app").set_outcome(result)
    run.add("database").set_outcome(make_failure("database", "Secret web/s: rejected", blocked=make_reasons("b")))
    summary = summarize(run)
    assert summary.table == [
        "add-on    phase   created  updated  adopted  unchanged  pruned  kept  message",
        "app       Synced        2        2        1         12       1     1  kept: ConfigMap web/a (r)",
        "database  Error         0        0        0          0       0     0  Secret web/s: rejected",
    ]
    entry = {"reason": "CheckFailed", "message": "r"}
    assert summary.addons["app"]["kept_objects"] == [{"object": "ConfigMap web/a", **entry}]
    assert summary.addons["database"]["blocked_objects"] == [{"object": "ConfigMap web/b", **entry}]


def test_preview_counts_planned_actions(run: FakeRun) -> None:
    run.info.check_mode = True
    run.add("app", status=make_synced_status())
    planned = {"create": 1, "update": 2, "adopt": 3, "unchanged": 4, "prune": 5, "keep": 6, "unknown": 7, "replace": 10}
    row = summarize(run.set_outcome(AddonResult("app", planned_counts=planned, pending=True))).addons["app"]
    assert [row[name] for name in (*COUNT_COLUMNS, "unknown")] == [1, 12, 3, 4, 5, 0, 7]
    assert (row["phase"], row["reason"], row["message"]) == ("Synced", "ChangesPending", "changes pending; 7 unknown")


@pytest.mark.parametrize(
    ("items", "check_mode", "message"),
    [
        ([make_item("a", "create"), make_item("b", "update")], True, "changes pending"),
        ([make_item("a", "prune")], True, "changes pending; deletes ConfigMap web/a"),
        ([make_item(name, "prune") for name in "abcd"], True,
         "changes pending; deletes ConfigMap web/a, ConfigMap web/b and 2 more"),
        ([make_item("a", "replace")], True, "changes pending; deletes and recreates ConfigMap web/a"),
        ([make_item("a", "create", "simulated"), make_item("b", "adopt", "simulated"),
          make_item("c", "keep", "unknown", reason=REASON)], True,
         "changes pending; 2 simulated; 1 unknown; kept: ConfigMap web/c (r)"),
        ([make_item("a", "prune")], False, ""),
        ([make_item("a")], True, ""),
    ],
)  # fmt: skip
def test_preview_highlights_deletions_and_unverified_objects(
    run: FakeRun, items: list[PlanItem], check_mode: bool, message: str
) -> None:
    run.info.check_mode = check_mode
    assert summarize(add_planned(run, items)).addons["app"]["message"] == message


@pytest.mark.parametrize(
    ("result", "phase", "reason", "message"),
    [
        (AddonResult("app"), "OutOfSync", "", ""),
        (AddonResult("app", "Synced"), "Synced", "Synced", ""),
        (AddonResult("app", "Blocked", Code.ADOPTION_REQUIRED, "m"), "Blocked", "AdoptionRequired", "m"),
        (make_failure("app"), "Error", "ApplyFailed", "e"),
        (make_failure("app", skip_reason=SKIPPED), "Error", "DependencyFailed", f"skipped: {SKIPPED}"),
        (AddonResult("app", "", Code.ORPHANED, "m", resource_deleted=True), "-", "Orphaned", "m"),
        (AddonResult("app", "Synced", finalize_error="lock lost"), "Synced", "Synced", "lock lost"),
        (AddonResult("app", skip_reason=REASON, finalize_error="f"), "OutOfSync", "CheckFailed", "f; skipped: r"),
        (AddonResult("app", "Suspended", Code.PAUSED, "two\nlines"), "Suspended", "Paused", "two lines"),
        (AddonResult("app", "Suspended", Code.PAUSED, "\x1b[2Jred\x07"), "Suspended", "Paused", "\ufffd[2Jred\ufffd"),
        (AddonResult("app", "Synced", kept=make_reasons("abc")), "Synced", "Synced",
         "kept: ConfigMap web/a (r), ConfigMap web/b (r) and 1 more"),
        (AddonResult("app", "Synced", released=make_reasons("a")), "Synced", "Synced",
         "no longer managed: ConfigMap web/a (r)"),
        (make_failure("app", kept=make_reasons("a")), "Error", "ApplyFailed", "e"),
    ],
)  # fmt: skip
def test_row_has_phase_reason_and_message(
    run: FakeRun, result: AddonResult, phase: str, reason: str, message: str
) -> None:
    run.add("app", status=make_synced_status(phase="OutOfSync"))
    row = summarize(run.set_outcome(result)).addons["app"]
    assert (row["phase"], row["reason"], row["message"]) == (phase, reason, message)


def test_long_message_is_printed_in_full_below_table(run: FakeRun) -> None:
    text = " ".join(["word"] * 60)
    table = summarize(run.add("app").add("b").set_outcome(make_failure("app", text))).table
    assert len(table[1]) < 180
    assert table[1].endswith("…")
    assert table[3:] == [f"app: {text}"]


def test_pod_logs_are_printed_below_table(run: FakeRun) -> None:
    summary = summarize(run.add("app").set_outcome(make_failure("app", pod_logs=["first", "second"])))
    assert summary.table[2:] == ["app: pod logs", "| first", "| second"]
    assert summary.addons["app"]["pod_logs"] == ["first", "second"]


@pytest.mark.parametrize(("check_mode", "comparable"), [(True, True), (True, False), (False, True)])
def test_comparable_preview_ends_with_digests(run: FakeRun, check_mode: bool, comparable: bool) -> None:
    run.info.check_mode, run.info.comparable = check_mode, comparable
    table = summarize(add_planned(run, [make_create("a")])).table
    line = f"To apply exactly this plan: -e addon_expect_digest=app:{run.get_plan('app').digest}"
    assert table[2:] == ([line] if check_mode and comparable else [])


def test_uninstall_preview_lists_deleted_and_kept_objects_and_hooks(run: FakeRun) -> None:
    run.info.check_mode, run.info.comparable = True, False
    hook = make_item("backup", "create", key=make_key("backup", "Job", "batch"), origin=Origin(event="pre-delete"))
    plan = {"uninstall": UninstallReport(finalizers=["will wait"]), "hooks": HookPlan("delete", ["pre-delete"], [hook])}
    add_planned(run, [make_item("a", "prune"), make_item("b", "keep", reason=REASON)], plan=plan)
    run.info.set_intent("app", Intent.UNINSTALL)
    summary = summarize(run)
    assert summary.addons["app"]["reason"] == "UninstallPending"
    assert summary.table[2:] == [
        "app: uninstall preview",
        "| delete: ConfigMap web/a",
        "| keep: ConfigMap web/b (r)",
        "| will wait",
        "| run: pre-delete hook Job web/backup, which can also delete kept objects",
    ]


def test_lists_valid_invalid_and_removed_addons_once(run: FakeRun) -> None:
    run.add("app").add("excluded", selected=False).add_invalid("broken").add_invalid("broken")
    run.add_invalid("", "x.yaml: bad").info.set_intent("removed", Intent.ORPHAN)
    run.info.warnings.append("uncommitted changes")
    summary = summarize(run)
    assert list(summary.addons) == ["app", "broken", "removed"]
    assert (summary.addons["broken"]["phase"], summary.addons["broken"]["reason"]) == ("Error", "InvalidDefinition")
    assert summary.table[-2:] == ["x.yaml: bad", "warning: uncommitted changes"]


def test_run_without_addons_succeeds(run: FakeRun) -> None:
    assert summarize(run, *FAIL_ON_CHOICES) == Summary({}, ["no add-ons"], "")


@pytest.mark.parametrize(
    ("result", "fail_on", "error"),
    [
        (make_failure("app"), ["Error"], "1 add-on failed: app"),
        (make_failure("app"), [], ""),
        (AddonResult("app", "Blocked"), ["Error"], ""),
        (AddonResult("app", "Blocked"), ["Error", "Blocked"], "1 add-on blocked: app"),
        (AddonResult("app", "OutOfSync", pending=True), ["changes", "OutOfSync"], "1 add-on out of sync: app"),
        (AddonResult("app", "Synced", planned_counts={"unknown": 2}), ["Error"], ""),
        (AddonResult("app", "Synced", planned_counts={"unknown": 2}), ["unknown"],
         "1 add-on with objects that could not be checked: app"),
        (AddonResult("app", pending=True), ["Error", "unknown"], ""),
        (AddonResult("app", pending=True), ["changes"], "1 add-on with pending changes: app"),
        (AddonResult("app", "Suspended"), list(FAIL_ON_CHOICES), ""),
        (AddonResult("app", skip_reason=SKIPPED, pending=True), list(FAIL_ON_CHOICES), ""),
        (AddonResult("app", "Synced", finalize_error="f"), [],
         "cannot write the status or release the lock of 1 add-on: app"),
    ],
)  # fmt: skip
def test_fail_on_selects_results_that_fail_play(
    run: FakeRun, result: AddonResult, fail_on: list[str], error: str
) -> None:
    assert summarize(run.add("app").set_outcome(result), *fail_on).error == error


@pytest.mark.parametrize("phase", ["Error", "Blocked", "OutOfSync"])
def test_phase_of_previous_run_does_not_fail_play(run: FakeRun, phase: str) -> None:
    run.info.check_mode = True
    summary = summarize(add_planned(run, [make_item("a")], status=make_synced_status(phase=phase)), *FAIL_ON_CHOICES)
    assert (summary.error, summary.addons["app"]["phase"]) == ("", phase)


def test_failure_lists_all_failed_addons_and_unnamed_files(run: FakeRun) -> None:
    run.add("c").add("d").add_invalid("", "x.yaml: bad").set_outcome(make_failure("c")).set_outcome(make_failure("d"))
    assert summarize(run, "Error").error == "2 add-ons failed: c, d; x.yaml: bad"
    assert summarize(run, "Blocked").error == ""


def test_redacts_rows_and_render_warnings_in_all_outputs(run: FakeRun, tmp_path: Path) -> None:
    password = "correct-horse-battery-staple"
    metadata = {"name": "db", "namespace": "web"}
    run.add(
        "app", objects=[{"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"a": password}}]
    )
    bundle = run.directory.load_bundle("app")
    assert bundle is not None
    run.directory.save_bundle(replace(bundle, warnings=[f"chart prints {password}"]))
    # The message is truncated in the middle of the password.
    run.set_outcome(AddonResult("app", "Synced", finalize_error=f"{'x' * 1980} {password}", pod_logs=[password]))
    paths: dict[str, Any] = {name: str(tmp_path / name) for name in PATH_OPTIONS}
    summary = summarize(run, keep=False, **paths)
    for output in (repr(summary), *(Path(path).read_text() for path in paths.values())):
        assert "<secret " in output
        assert "correct-horse" not in output


def test_writes_private_summary_file(run: FakeRun, tmp_path: Path) -> None:
    path = tmp_path / "summary.json"
    summary = summarize(run.add("app").set_outcome(AddonResult("app", "Synced")), summary_file=str(path))
    expected = {"run": "run1", "commit": run.info.commit, "check": False, "addons": summary.addons}
    assert json.loads(path.read_text()) == expected
    assert stat.S_IMODE(path.stat().st_mode) == 0o600


@pytest.mark.parametrize("check_mode", [True, False])
def test_writes_private_preview_file(run: FakeRun, tmp_path: Path, check_mode: bool) -> None:
    run.info.check_mode = check_mode
    path = tmp_path / "preview.md"
    summarize(add_mixed_addons(run), preview_path=str(path), keep=False)
    text = path.read_text()
    for part in ("**create** `ConfigMap web/new`", "+a: 1", "no such chart", "file removed", "https://server"):
        assert part in text
    assert "run1" not in text
    assert stat.S_IMODE(path.stat().st_mode) == 0o600


@pytest.mark.parametrize("check_mode", [True, False])
def test_writes_private_plan_file_matching_schema(run: FakeRun, tmp_path: Path, check_mode: bool) -> None:
    run.info.check_mode = check_mode
    path = tmp_path / "plan.json"
    summary = summarize(add_mixed_addons(run), plan_path=str(path), keep=False)
    document = json.loads(path.read_text())
    jsonschema.Draft202012Validator(PLAN_JSON_SCHEMA).validate(document)
    addons = document["addons"]
    assert {name: addon["planned"] for name, addon in addons.items()} == {
        "app": True,
        "broken": False,
        "removed": False,
    }
    for name, row in summary.addons.items():
        assert (addons[name]["reason"], addons[name]["message"]) == (row["reason"], row["message"])
    assert (document["check"], document["commit"]) == (check_mode, run.info.commit)
    assert (summary.plan_outline is not None) is check_mode
    assert stat.S_IMODE(path.stat().st_mode) == 0o600


def test_preview_file_respects_size_limit(run: FakeRun, tmp_path: Path) -> None:
    run.add("app", items=[make_create(f"o{number}") for number in range(100)])
    path, sizes = tmp_path / "preview.md", {}
    for limit in (600, 5000, 0):
        summarize(run, preview_path=str(path), preview_max_bytes=limit)
        sizes[limit] = path.stat().st_size
    assert sizes[600] <= 600 < sizes[5000] <= 5000 < sizes[0]


def test_rejects_preview_size_below_minimum(run: FakeRun, tmp_path: Path) -> None:
    path = tmp_path / "preview.md"
    summary = summarize(add_mixed_addons(run), preview_path=str(path), preview_max_bytes=100)
    assert summary.error == f"cannot write {path}: the preview size must be at least 500 bytes, or 0 for no limit"
    assert not path.exists()


@pytest.mark.parametrize("unwritable", PATH_OPTIONS)
def test_unwritable_file_fails_run_but_does_not_prevent_other_outputs(
    run: FakeRun, tmp_path: Path, unwritable: str
) -> None:
    paths: dict[str, Any] = {name: str(tmp_path / name) for name in PATH_OPTIONS}
    paths[unwritable] = str(tmp_path / "no/such/directory" / unwritable)
    summary = summarize(add_mixed_addons(run), keep=False, **paths)
    assert summary.error == f"cannot write {paths[unwritable]}: No such file or directory"
    assert [name for name, path in paths.items() if not Path(path).exists()] == [unwritable]
    assert (list(summary.addons), run.directory.path.exists()) == (["app", "broken", "removed"], False)


@pytest.mark.parametrize("keep", [True, False])
def test_removes_run_directory_unless_kept(run: FakeRun, keep: bool) -> None:
    summarize(run.add("app"), keep=keep)
    assert run.directory.path.exists() is keep


def test_strips_terminal_control_characters(run: FakeRun) -> None:
    hostile = "\x1b[2J\u202e\n" + "x" * 5000
    run.add("app", status=make_synced_status(phase=f"Synced{hostile}")).add_invalid("", hostile)
    run.info.warnings.append(hostile)
    summary = summarize(run.set_outcome(AddonResult("app", message=hostile, pod_logs=[hostile])), "Error")
    lines = [*summary.table, summary.error, summary.addons["app"]["message"]]
    assert [line for line in lines if not line.isprintable() or len(line) > 2000] == []
