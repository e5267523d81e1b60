"""Render the Markdown preview: content, escaping and size limit."""

from __future__ import annotations

import random
from collections.abc import Callable
from functools import partial
from typing import Any

import pytest
from markdown_it import MarkdownIt

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import UninstallReport
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import (
    GateResult,
    HookPlan,
    Origin,
    PlanItem,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.markdown import (
    DEFAULT_PREVIEW_BYTES,
    MIN_PREVIEW_BYTES,
    PREVIEW_MARKER,
    render_markdown_preview,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.model import AddonReport, RunReport
from tests.support import sampling
from tests.support.counted_calls import count_calls
from tests.support.fake_run import make_item, make_key
from tests.unit.engine.report.builders import (
    EVIL,
    HOSTILE,
    make_addon,
    make_create,
    make_failed_addon,
    make_full_addon,
    make_prune,
    make_reason,
    make_report,
    make_update,
)

PARSER = MarkdownIt("commonmark").enable("table")
CREATE = make_item("a", "create")
REASON = make_reason("details")
LARGE = make_addon("large", [make_update(f"o{number}", 40) for number in range(100)])
OTHER_SIZES = [501, 550, 600, 700, 800, 1000, 1500, 2000, 3000, 5000, 10_000, 30_000, 200_000]
SIZES = sorted([MIN_PREVIEW_BYTES, DEFAULT_PREVIEW_BYTES, 10_000_000, *sampling.choose(OTHER_SIZES, sample=4)])


def render(*addons: AddonReport, max_bytes: int = 0, **fields: Any) -> str:
    return render_markdown_preview(make_report(*addons, **fields), max_bytes)


def render_section(addon: AddonReport) -> list[str]:
    """Return the paragraphs below an add-on's heading."""
    return render(addon).partition(f"### `{addon.name}`")[2].strip().split("\n\n")


def test_preview_without_changes_is_one_line_and_table() -> None:
    app = make_addon("app", [make_item("a"), make_item("b", "keep", reason=REASON)])
    assert render(app, make_addon("b", [make_item("c")]), max_bytes=DEFAULT_PREVIEW_BYTES) == (
        f"{PREVIEW_MARKER}\n## Add-on preview\n\n"
        "Commit `c0ffee`, cluster `https://server` (`v1.37.2`).\n\n"
        "No changes.\n\n"
        "| add-on | phase | keep | unchanged |\n"
        "| --- | --- | --: | --: |\n"
        "| `app` | `Synced` | 1 | 1 |\n"
        "| `b` | `Synced` |  | 1 |\n"
    )


@pytest.mark.parametrize(("context", "suffix"), [("", ""), ("staging", ", context `staging`")])
@pytest.mark.case("B59")
def test_preview_names_server_and_context(context: str, suffix: str) -> None:
    text = render(context=context, max_bytes=MIN_PREVIEW_BYTES)
    assert f"\n\nCommit `c0ffee`, cluster `https://server` (`v1.37.2`){suffix}.\n\n" in text


def test_preview_reports_when_there_are_no_addons() -> None:
    assert render(max_bytes=MIN_PREVIEW_BYTES).endswith("\n\nThere are no add-ons.\n")


@pytest.mark.parametrize(
    ("addons", "fields", "line"),
    [
        ([make_addon("a", [CREATE, make_item("b", "prune"), make_item("c")])], {},
         "**1 of 1 add-on would change**: **1 prune**, 1 create, 1 unchanged."),
        ([make_addon("a", [make_item("a", "create", "simulated")]), make_addon("b")], {},
         "**1 of 2 add-ons would change**: 1 create, 1 simulated."),
        ([make_addon("a", [make_item("a", "blocked", "unknown")])], {},
         "**1 of 1 add-on would change**: **1 blocked**, **1 unknown**."),
        ([make_addon("a", [CREATE])], {"check_mode": False}, "**1 of 1 add-on had changes**: 1 create."),
        ([make_addon("a")], {"check_mode": False}, "No changes."),
        ([make_failed_addon("a", "no such chart"), make_addon("b")], {}, "**1 add-on could not be planned.**"),
        ([make_failed_addon("a", "x"), make_addon("b", [CREATE])], {"definition_errors": ["x.yaml: bad"]},
         "**1 of 2 add-ons would change**: 1 create. **2 add-ons could not be planned.**"),
        ([make_addon("a", None, {"pending": True})], {}, "**1 of 1 add-on would change**: no objects."),
    ],
)  # fmt: skip
def test_preview_starts_with_change_summary(addons: list[AddonReport], fields: dict[str, Any], line: str) -> None:
    assert render(*addons, **fields).split("\n\n")[2] == line


@pytest.mark.parametrize(
    ("item", "paragraphs"),
    [
        (CREATE, ["**create** `ConfigMap web/a`, verified by a dry run"]),
        (make_item("a", "adopt"),
         ["**adopt (label and field ownership only)** `ConfigMap web/a`, verified by a dry run"]),
        (make_item("a", "replace", reason=REASON),
         ["**replace (delete and recreate)** `ConfigMap web/a`, verified by a dry run: `details`"]),
        (make_item("a", "prune"), ["**prune (delete)** `ConfigMap web/a`, verified by a dry run"]),
        (make_item("a", "create", "simulated", reason=REASON),
         ["**create** `ConfigMap web/a`, simulated offline: `details`"]),
        (make_item("a", "blocked", "unknown", reason=REASON),
         ["**blocked** `ConfigMap web/a`, could not be checked: `details`"]),
        (make_item("a", "blocked", reason=REASON), ["**blocked** `ConfigMap web/a`, verified by a dry run: `details`"]),
        (make_item("a", "update", warnings=["deprecated"]),
         ["**update** `ConfigMap web/a`, verified by a dry run", "- Warning: `deprecated`"]),
    ],
)  # fmt: skip
def test_preview_shows_action_verdict_and_reason_of_object(item: PlanItem, paragraphs: list[str]) -> None:
    assert render_section(make_addon("app", [item]))[1:] == paragraphs


def test_preview_lists_ownership_changes_under_object() -> None:
    bullets = render(make_full_addon()).partition("**update** `ConfigMap web/updated`")[2].split("\n\n")[1]
    first_words = [line.split()[1].lstrip("`") for line in bullets.split("\n")]
    assert first_words == ["takes", "shares", "ignores", "ignores", "migrates", "removes", "repairs", "Warning:"]


def test_preview_diff_is_collapsible() -> None:
    assert render(make_addon("app", [make_update("a")])).endswith(
        "<details><summary>diff, 3 lines</summary>\n\n```diff\n@@ -1,1 +1,1 @@\n-a0: 1\n+b0: 1\n```\n\n</details>\n"
    )


def test_preview_sorts_objects_by_importance() -> None:
    text = render(make_full_addon())
    order = ["replaced", "pruned", "rejected", "unknown", "updated", "adopted", "new text", "simulated", "kept"]
    positions = [text.index(f"** `ConfigMap web/{name}`,") for name in (*order, "kept-unknown")]
    assert positions == sorted(positions)


@pytest.mark.parametrize(
    ("addon", "expected"),
    [
        (make_addon("app", [CREATE], plan={"gate": GateResult("adoption", REASON)}), "**Adoption blocked**: `details`"),
        (make_addon("app", [CREATE], plan={"gate": GateResult("manual-sync", REASON)}),
         "**Approval required**: `details`"),
        (make_addon("app", [CREATE], {"phase": "Suspended", "message": "paused", "pending": False}),
         "**Suspended**: `paused`. The changes below are not applied until it is resumed."),
        (make_addon("app", [CREATE], {"skip_reason": REASON}), "**Skipped**: `details`"),
        (make_failed_addon("app", "no such chart"), "**Error**: `no such chart`"),
        (make_addon("app", None, {"message": "removed"}), "`removed`"),
        (make_addon("app", warnings=["no schema"]), "- Render warning: `no schema`"),
        (make_addon("app", [make_item("a", warnings=["old"])]), "- Warning: `old` (`ConfigMap web/a`)"),
        (make_addon("app", [make_item(f"o{number}", "create", warnings=["old"]) for number in range(100)]),
         "- Warning: `old` (`ConfigMap web/o0`, `ConfigMap web/o1`, `ConfigMap web/o2` and 97 more)"),
        (make_addon("app", plan={"uninstall": UninstallReport(finalizers=["will wait"])}), "- `will wait`"),
        (make_addon("app", plan={"hooks": HookPlan("install", ["pre-install"], [
            make_item("a", "create", origin=Origin(event="pre-install"))])}),
         "Hooks (pre-install): `ConfigMap web/a`."),
    ],
)  # fmt: skip
def test_preview_shows_gates_errors_and_warnings_of_addon(addon: AddonReport, expected: str) -> None:
    assert expected in render_section(addon)


def test_preview_shows_missing_objects_and_comparable_digest() -> None:
    addon = make_addon("app", [CREATE], plan={"missing_objects": [make_key("b")]})
    digest = addon.result.digest
    assert render_section(addon)[0] == f"1 create. 1 inventory object not found in the cluster. Digest `{digest}`."
    assert digest not in render(addon, digests_comparable=False)


def test_gate_error_appears_once_outside_of_table() -> None:
    assert render(make_full_addon()).count("`ConfigMap web/rejected: text`") == 2


def test_preview_shows_apply_order_only_for_several_layers() -> None:
    items = [make_item("later", "create", layer=3), make_update("first", layer=1), make_update("also", layer=1)]
    assert (
        "Apply order:\n\n- layer 1: `ConfigMap web/also`, `ConfigMap web/first`\n- layer 3: `ConfigMap web/later`\n"
        in render(make_addon("app", items))
    )
    items = [make_update("first", layer=1), make_item("unchanged", layer=2), make_prune("stale")]
    assert "Apply order" not in render(make_addon("app", items))


def test_preview_lists_invalid_definitions_and_run_warnings() -> None:
    text = render(definition_errors=["x.yaml: bad"], warnings=["uncommitted changes"], digests_comparable=False)
    assert "- Invalid definition: `x.yaml: bad`\n- Warning: `uncommitted changes`\n" in text
    assert "secret placeholders are valid only in this run" in text


def test_preview_is_deterministic() -> None:
    assert render(make_full_addon(), max_bytes=3000) == render(make_full_addon(), max_bytes=3000)


def make_hostile_report() -> RunReport:
    reason, items = make_reason(HOSTILE), [make_update("a")]
    addons = [
        make_failed_addon(HOSTILE, HOSTILE),
        make_addon("phase", None, {"phase": HOSTILE, "message": HOSTILE}),
        make_full_addon(text=HOSTILE),
        make_addon("skipped", items, {"skip_reason": reason}, {"gate": GateResult("adoption", reason)}),
        make_addon("paused", items, {"phase": "Suspended", "message": HOSTILE}),
        make_addon("removed", plan={"uninstall": UninstallReport([HOSTILE], [HOSTILE], [HOSTILE])}),
        LARGE,
    ]
    return RunReport(HOSTILE, HOSTILE, HOSTILE, True, False, addons, [HOSTILE] * 20, [HOSTILE] * 20, HOSTILE)


@pytest.mark.parametrize("size", [0, *SIZES])
def test_hostile_content_cannot_inject_markup(size: int) -> None:
    text = render_markdown_preview(make_hostile_report(), size)
    tokens = [child for token in PARSER.parse(text) for child in token.children or [token]]
    html = {token.content.rstrip("\n") for token in tokens if token.type.startswith("html")}
    assert {line for line in html if not line.startswith("<details><summary>diff, ")} <= {PREVIEW_MARKER, "</details>"}
    assert not {"link_open", "image", "code_block", "hr", "blockquote_open"} & {token.type for token in tokens}
    assert {token.type for token in tokens if EVIL in token.content} <= {"code_inline", "fence"}
    assert all(character.isprintable() or character in "\n\t" for character in text)
    # All table rows have the same number of cells.
    assert len({line.count("|") for line in text.split("\n") if line.startswith("|")}) <= 1
    assert size or EVIL in text


def make_report_with_many_addons() -> RunReport:
    draw = random.Random(5).randrange
    addons = [
        make_addon(
            f"a{number}", [make_update(f"o{n}", draw(40)) for n in range(draw(3))], {"message": "m " * draw(150)}
        )
        for number in range(150)
    ]
    return make_report(*addons, warnings=["w" * 500] * 30)


REPORTS: dict[str, Callable[[], RunReport]] = {
    "no changes": lambda: make_report(make_addon("app", [make_item("a")])),
    "every action": lambda: make_report(make_full_addon()),
    "large add-on": lambda: make_report(LARGE, make_addon("quiet", [make_item("a")])),
    "long diff": lambda: make_report(make_addon("app", [make_update("a", 1000), make_prune("stale")])),
    "many add-ons": make_report_with_many_addons,
    "only errors": lambda: make_report(*(make_failed_addon(f"a{number}", "e" * 3000) for number in range(50))),
    "hostile": make_hostile_report,
    "multibyte": lambda: make_report(make_addon("app", [make_create(f"ü{n}", "ö: 漢字\n" * 30) for n in range(40)])),
}


@pytest.mark.parametrize("name", REPORTS)
def test_preview_fits_size_limit_and_reports_truncation(name: str) -> None:
    report = REPORTS[name]()
    complete = render_markdown_preview(report, 0)
    for size in SIZES:
        text = render_markdown_preview(report, size)
        assert len(text.encode()) <= size
        assert ("**Truncated" in text) is (text != complete), size
        # The only wasted space is the space reserved for the notice.
        assert text == complete or len(complete.encode()) + 200 > size
        # Every block that is opened is also closed.
        blocks = [token for token in PARSER.parse(text) if token.type in ("html_block", "fence")]
        kinds = [token.content[:5] if token.type == "html_block" else token.type for token in blocks]
        assert kinds == ["<!-- ", *["<deta", "fence", "</det"] * (len(kinds) // 3)], size
        assert text.startswith(f"{PREVIEW_MARKER}\n## Add-on preview\n\n"), size


@pytest.mark.parametrize("size", SIZES)
def test_truncated_preview_counts_omitted_objects(size: int) -> None:
    text = render(LARGE, max_bytes=size)
    omitted, notice = 100 - text.count("**update** "), text.partition("**Truncated")[2]
    assert f" {omitted} object" in notice if omitted else "object" not in notice


def test_long_diff_does_not_hide_small_change() -> None:
    text = render_markdown_preview(REPORTS["long diff"](), 5000)
    assert "**prune (delete)** `ConfigMap web/stale`" in text
    assert "diff, 2 lines" in text
    assert "diff, 300 of 2001 lines" in text
    assert "… 1701 more lines\n```" in text
    assert text.endswith("\n\n**Truncated to 5000 bytes.** Omitted or shortened: 1 diff.\n")


def test_new_objects_do_not_hide_changes_in_later_addon() -> None:
    new = make_addon("new", [make_create(f"o{number}") for number in range(200)])
    text = render(new, make_addon("old", [make_update("a"), make_prune("stale")]), max_bytes=3000)
    section = text.partition("### `old`")[2]
    assert "`ConfigMap web/stale`" in section
    assert "+b0: 1" in section


def test_truncated_table_keeps_addons_with_changes() -> None:
    unchanged = [make_addon(f"quiet-{number}", [make_item("a")]) for number in range(200)]
    skipped = make_addon("skipped", None, {"skip_reason": Reason(Code.DEPENDENCY_FAILED, addon="db")})
    text = render(*unchanged, make_addon("changing", [make_update("a")]), skipped, max_bytes=2000)
    assert "| `changing` |" in text
    assert "| `skipped` |" in text
    shown = text.count("\n| `quiet-")
    assert shown > 20
    assert text.endswith(f": {200 - shown} table rows.\n")


@pytest.mark.long
def test_preview_work_grows_linearly_with_addon_count() -> None:
    def count_work(addons: int, size: int) -> int:
        items = [make_update(f"o{number}") for number in range(10)]
        report = make_report(*(make_addon(f"add-on-{number}", items) for number in range(addons)))
        return count_calls(partial(render_markdown_preview, report, size))

    for size in (5000, DEFAULT_PREVIEW_BYTES):
        assert count_work(200, size) < 2.5 * count_work(100, size)
