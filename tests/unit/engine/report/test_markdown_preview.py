"""Render the Markdown preview: content, escaping and size limit."""

from __future__ import annotations

import random
from collections.abc import Callable
from functools import partial
from typing import Any

import pytest
from markdown_it import MarkdownIt

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.markdown import (
    DEFAULT_SIZE,
    MARKER,
    SMALLEST,
    markdown_preview,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.model import Review, ReviewedAddon
from tests.support import sampling
from tests.support.counted_calls import calls_of
from tests.unit.engine.report.reviews import EVIL, HOSTILE, addon, changed, every_sort, item, review

READER = MarkdownIt("commonmark").enable("table")
LARGE = addon("large", [changed(f"o{number}", 40) for number in range(100)])
OTHER_SIZES = [501, 550, 600, 700, 800, 1000, 1500, 2000, 3000, 5000, 10_000, 30_000, 200_000]
SIZES = sorted([SMALLEST, DEFAULT_SIZE, 10_000_000, *sampling.choose(OTHER_SIZES, sample=4)])


def reported(made: Review, of: str, until: tuple[str, ...] = ("###",)) -> list[str]:
    """Return the paragraphs about one object or add-on."""
    paragraphs = markdown_preview(made, 0).strip().split("\n\n")
    start = next(
        index for index, text in enumerate(paragraphs) if f"`{of}`" in text and not text.startswith(("|", "- "))
    )
    end = next((index for index in range(start + 1, len(paragraphs)) if paragraphs[index].startswith(until)), None)
    return paragraphs[start:end]


def test_preview_without_changes_is_one_line_and_table() -> None:
    made = review(addon("app", [item("a"), item("b", "keep", reason="protected")]), addon("b", [item("c")]))
    assert markdown_preview(made, DEFAULT_SIZE) == (
        f"{MARKER}\n## Preview of the add-ons\n\n"
        "Commit `c0ffee`, cluster `https://server` (`v1.37.2`).\n\n"
        "Nothing would change.\n\n"
        "| add-on | phase | keep | unchanged |\n"
        "| --- | --- | --: | --: |\n"
        "| `app` | `Synced` | 1 | 1 |\n"
        "| `b` | `Synced` |  | 1 |\n"
    )


@pytest.mark.parametrize(("context", "reported"), [("", ""), ("staging", ", context `staging`")])
@pytest.mark.case("B59")
def test_preview_names_server_and_context(context: str, reported: str) -> None:
    text = markdown_preview(review(context=context), SMALLEST)
    assert f"\n\nCommit `c0ffee`, cluster `https://server` (`v1.37.2`){reported}.\n\n" in text


def test_preview_reports_when_there_are_no_addons() -> None:
    text = markdown_preview(review(), SMALLEST)
    assert text.endswith("Nothing would change.\n\nThere are no add-ons.\n")


@pytest.mark.parametrize(
    ("addons", "fields", "line"),
    [
        ([addon("a", [item("a", "create"), item("b", "prune"), item("c")])], {},
         "**1 of 1 add-on would change**: **1 prune**, 1 create, 1 unchanged."),
        ([addon("a", [item("a", "create", "simulated")]), addon("b")], {},
         "**1 of 2 add-ons would change**: 1 create, 1 simulated."),
        ([addon("a", [item("a", "blocked", "unknown")])], {},
         "**1 of 1 add-on would change**: **1 blocked**, **1 unknown**."),
        ([addon("a", [item("a", "create")])], {"check": False}, "**1 of 1 add-on had changes**: 1 create."),
        ([addon("a")], {"check": False}, "There was nothing to change."),
        ([addon("a", None, {"error": "no such chart"}), addon("b")], {}, "**1 add-on could not be planned.**"),
        ([addon("a", None, {"error": "x"}), addon("b", [item("a", "create")])], {"invalid": ["x.yaml: bad"]},
         "**1 of 2 add-ons would change**: 1 create. **2 add-ons could not be planned.**"),
        ([addon("a", None, {"pending": True, "message": "its definition left git"})], {},
         "**1 of 1 add-on would change**: no objects."),
    ],
)  # fmt: skip
def test_preview_starts_with_change_summary(addons: list[ReviewedAddon], fields: dict[str, Any], line: str) -> None:
    assert markdown_preview(review(*addons, **fields), 0).split("\n\n")[2] == line


@pytest.mark.parametrize(
    ("made", "lines"),
    [
        (item("a", "create", after="a: 1\n"), ["**create** `ConfigMap web/a`, verified by the server"]),
        (item("a", "adopt"), ["**adopt (label and field ownership only)** `ConfigMap web/a`, verified by the server"]),
        (item("a", "replace", reason="spec.selector is immutable"),
         ["**replace (deletes it and makes it anew)** `ConfigMap web/a`, verified by the server: "
          "`spec.selector is immutable`"]),
        (item("a", "prune"), ["**prune (deletes it)** `ConfigMap web/a`, verified by the server"]),
        (item("a", "create", "simulated", reason="namespace web comes with this run"),
         ["**create** `ConfigMap web/a`, simulated, the server could not check it yet: "
          "`namespace web comes with this run`"]),
        (item("a", "blocked", "unknown", reason="no right"),
         ["**blocked** `ConfigMap web/a`, unknown, it could not be checked: `no right`"]),
        (item("a", "blocked", reason="the API server refuses it: bad"),
         ["**blocked** `ConfigMap web/a`, verified by the server: `the API server refuses it: bad`"]),
        (changed("a", warnings=["deprecated"]),
         ["**update** `ConfigMap web/a`, verified by the server", "- Warning: `deprecated`"]),
    ],
)  # fmt: skip
def test_preview_shows_action_verdict_and_reason_of_object(made: PlanItem, lines: list[str]) -> None:
    paragraphs = [
        text for text in reported(review(addon("app", [made])), "ConfigMap web/a", ("**",)) if "<" not in text[:1]
    ]
    assert [text for text in paragraphs if not text.startswith("```")] == lines


def test_preview_lists_ownership_changes_under_object() -> None:
    assert reported(review(every_sort()), "ConfigMap web/changed")[1].split("\n") == [
        "- `takes .spec.replicas why from kubectl why`",
        "- `shares .data.a why with lambda why`",
        "- `leaves .spec.a why to autoscaler why: why`",
        "- `leaves .spec.b as it is: why`",
        "- `absorbs the fields of helm why`",
        "- `removes .metadata.annotations.x why`",
        "- `repairs the ownership of helm why: its kind has no version x.io/v1 why any more`",
        "- `repairs lost ownership: what the source states becomes the add-on's, what it does not have stays nobody's`",
        "- Warning: `deprecated why`",
    ]


def test_preview_diff_is_collapsible() -> None:
    text = markdown_preview(review(addon("app", [changed("a")])), 0)
    assert text.endswith(
        "<details><summary>diff, 3 lines</summary>\n\n```diff\n@@ -1,1 +1,1 @@\n-a0: 1\n+b0: 1\n```\n\n</details>\n"
    )


def test_preview_sorts_objects_by_importance() -> None:
    text = markdown_preview(review(every_sort()), 0)
    order = ["immutable", "left", "refused", "unseen", "changed", "taken", "new why", "coming", "stays", "doubtful"]
    heads = [line for line in text.split("\n") if line.startswith("**") and "` " not in line.partition("ConfigMap")[0]]
    assert [name for line in heads for name in order if f"`ConfigMap web/{name}`," in line] == order


@pytest.mark.parametrize(
    ("made", "expected"),
    [
        (addon("app", [item("a", "create")], plan={"gate": "adoption", "gate_reason": "Set adopt: true"}),
         "**Held back, it would take over or change what runs already**: `Set adopt: true`"),
        (addon("app", [item("a", "create")], plan={"gate": "manual-sync", "gate_reason": "raise it"}),
         "**Waits for somebody to ask for a sync**: `raise it`"),
        (addon("app", [item("a", "create")], {"phase": "Suspended", "message": "paused by x", "pending": False}),
         "**Left alone**: `paused by x`. What follows is what a sync would do otherwise."),
        (addon("app", [item("a", "create")], {"skipped": "depends on db, which failed"}),
         "**Skipped**: `depends on db, which failed`"),
        (addon("app", None, {"error": "no such chart", "message": "no such chart"}), "**Error**: `no such chart`"),
        (addon("app", None, {"message": "its definition left git"}), "`its definition left git`"),
        (addon("app", warnings=["a schema was not read"]), "- The render warns: `a schema was not read`"),
        (addon("app", [item("a", warnings=["old"])]), "- Warning: `old` (`ConfigMap web/a`)"),
        (addon("app", [item(f"o{n}", "create", warnings=["old"]) for n in range(100)]),
         "- Warning: `old` (`ConfigMap web/o0`, `ConfigMap web/o1`, `ConfigMap web/o2` and 97 more)"),
        (addon("app", [item("a", "create")], plan={"gone": [item("b").key]}),
         "1 create. 1 object of its inventory no longer exist. Digest `d`."),
    ],
)  # fmt: skip
def test_preview_shows_gates_errors_and_warnings_of_addon(made: ReviewedAddon, expected: str) -> None:
    assert expected in reported(review(made), "app")


def test_rejection_appears_once_outside_of_table() -> None:
    assert markdown_preview(review(every_sort()), 0).count("`ConfigMap web/refused: why`") == 2


def test_preview_shows_apply_order_only_for_several_layers() -> None:
    later = item("later", "create", layer=3)
    text = markdown_preview(review(addon("app", [later, changed("first", layer=1), changed("too", layer=1)])), 0)
    assert (
        "Order of applying:\n\n"
        "- layer 1: `ConfigMap web/first`, `ConfigMap web/too`\n- layer 3: `ConfigMap web/later`\n" in text
    )
    alone = addon("app", [changed("first", layer=1), item("same", layer=2), item("gone", "prune")])
    assert "Order" not in markdown_preview(review(alone), 0), "all that changes is applied at once"


def test_preview_lists_invalid_definitions_and_run_warnings() -> None:
    made = review(addon("app"), invalid=["x.yaml: bad"], warnings=["uncommitted changes"], comparable=False)
    text = markdown_preview(made, 0)
    assert "- Definition file: `x.yaml: bad`\n- Warning: `uncommitted changes`\n" in text
    assert "stand-ins for secrets are made for this run alone" in text


def test_preview_is_deterministic() -> None:
    assert markdown_preview(review(every_sort()), 3000) == markdown_preview(review(every_sort()), 3000)


# Escaping


def hostile_review() -> Review:
    broken = addon(HOSTILE, None, {"error": HOSTILE, "message": HOSTILE, "phase": HOSTILE}, why=HOSTILE)
    skipped = addon("skipped", [changed("a")], {"skipped": HOSTILE}, plan={"gate": "adoption", "gate_reason": HOSTILE})
    paused = addon("paused", [changed("a")], {"phase": "Suspended", "message": HOSTILE})
    return Review(
        HOSTILE, HOSTILE, HOSTILE, True, False,
        [broken, every_sort(text=HOSTILE), skipped, paused, LARGE], [HOSTILE] * 20, [HOSTILE] * 20,
    )  # fmt: skip


@pytest.mark.parametrize("size", [0, *SIZES])
def test_hostile_content_cannot_inject_markup(size: int) -> None:
    text = markdown_preview(hostile_review(), size)
    tokens = READER.parse(text)
    everything = [child for token in tokens for child in token.children or [token]]
    # The content adds no markup.
    html = {token.content for token in everything if token.type.startswith("html")}
    assert {line.rstrip("\n") for line in html if not line.startswith("<details><summary>diff, ")} <= {
        MARKER,
        "</details>",
    }
    assert not {"link_open", "image", "code_block", "hr", "blockquote_open"} & {token.type for token in everything}
    assert [
        token.type for token in everything if EVIL in token.content and token.type not in ("code_inline", "fence")
    ] == []
    assert all(character.isprintable() or character in "\n\t" for character in text)
    # Each row of the table has all of its cells and no more.
    tables = [line.count("|") for line in text.split("\n") if line.startswith("|")]
    assert len(set(tables)) <= 1
    assert size or EVIL in text


# Size limit


def many_addons() -> Review:
    drawn = random.Random(5)
    many = [
        addon(f"add-on-{number}", [changed(f"o{n}", drawn.randrange(40)) for n in range(drawn.randrange(3))],
              why="reason " * drawn.randrange(40))
        for number in range(150)
    ]  # fmt: skip
    return review(*many, warnings=["w" * 500] * 30)


REVIEWS: dict[str, Callable[[], Review]] = {
    "nothing": lambda: review(addon("app", [item("a")])),
    "every action": lambda: review(every_sort()),
    "one large": lambda: review(LARGE, addon("quiet", [item("a")])),
    "one long diff": lambda: review(addon("app", [changed("a", 1000), item("left", "prune", before="a: 1\n")])),
    "many add-ons": many_addons,
    "only errors": lambda: review(*(addon(f"a{number}", None, {"error": "e" * 3000}) for number in range(50))),
    "hostile": hostile_review,
    "multibyte": lambda: review(
        addon("app", [item(f"ü{number}", "create", after="ö: 漢字\n" * 30) for number in range(40)])
    ),
}


@pytest.mark.parametrize("name", REVIEWS)
def test_preview_fits_size_limit_and_reports_truncation(name: str) -> None:
    content = REVIEWS[name]()
    whole = markdown_preview(content, 0)
    for size in SIZES:
        text = markdown_preview(content, size)
        assert len(text.encode()) <= size
        assert ("**Cut" in text) is (text != whole), size
        assert text == whole or len(whole.encode()) + 2 > size
        # Every block that is opened is also closed.
        blocks = [token for token in READER.parse(text) if token.type in ("html_block", "fence")]
        kinds = [token.content[:5] if token.type == "html_block" else token.type for token in blocks]
        assert kinds == ["<!-- ", *["<deta", "fence", "</det"] * (len(kinds) // 3)], size
        assert text.startswith(f"{MARKER}\n## Preview of the add-ons\n\n"), size


@pytest.mark.parametrize("size", [size for size in SIZES if size >= 1000])
def test_truncated_preview_counts_hidden_objects(size: int) -> None:
    text = markdown_preview(REVIEWS["one large"](), size)
    shown = text.count("**update** ")
    hidden = "" if shown == 100 else f" {100 - shown} objects with {(100 - shown) * 81} lines of diff"
    assert hidden in text
    assert hidden or "objects with" not in text


def test_large_diff_does_not_hide_small_change() -> None:
    text = markdown_preview(REVIEWS["one long diff"](), 5000)
    assert "**prune (deletes it)** `ConfigMap web/left`" in text
    assert "diff, 2 lines" in text
    assert "diff, 300 of 2001 lines" in text
    assert "… 1701 more lines\n```" in text
    assert "**Cut** in `app`: 1701 lines of the diffs of 1 object above." in text


def test_truncated_table_keeps_addons_with_changes() -> None:
    quiet = [addon(f"quiet-{number}", [item("a")]) for number in range(200)]
    text = markdown_preview(review(*quiet, addon("changing", [changed("a")])), 2000)
    assert "| `changing` |" in text
    shown = text.count("\n| `quiet-")
    assert shown > 20
    assert f"**Cut**: {200 - shown} more add-ons, 0 of them with something to tell." in text


@pytest.mark.long
def test_preview_work_grows_linearly_with_addon_count() -> None:
    def made(count: int) -> Review:
        return review(*(addon(f"add-on-{number}", [changed(f"o{n}") for n in range(10)]) for number in range(count)))

    # Both previews must exceed the limit, because truncation costs more per add-on.
    few, many = made(100), made(200)
    for size in (5000, DEFAULT_SIZE):
        assert calls_of(partial(markdown_preview, many, size)) < 2.5 * calls_of(partial(markdown_preview, few, size))


def test_truncated_preview_names_hidden_objects_if_they_fit() -> None:
    items = [item(f"o{number:03}", "create", reason="r" * 500) for number in range(100)]
    text = markdown_preview(review(addon("app", items)), 10_000)
    assert "Not shown of `app`: `ConfigMap web/o" in text
