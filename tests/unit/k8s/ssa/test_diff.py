"""Compute unified diffs and JSON patches between objects."""

from __future__ import annotations

import base64
import json
import random
from typing import Any

import jsonpatch
import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.redactor import (
    PlaceholderGenerator,
    Redactor,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa import diff as diff_module
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.diff import compute_diff, normalize_for_diff
from tests.support import sampling
from tests.support.counted_calls import count_calls

REDACTOR = Redactor(PlaceholderGenerator(b"key"))
LABEL = "rendimiento.ai/addon"


def config_map(data: Any, **metadata: Any) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "c", **metadata}, "data": data}


@pytest.mark.parametrize(
    ("metadata", "expected"),
    [
        ({"name": "a", "uid": "1", "resourceVersion": "2", "generation": 3, "creationTimestamp": None,
          "managedFields": [], "selfLink": "/"}, {"name": "a"}),
        ({"name": "a", "labels": {LABEL: "web"}}, {"name": "a"}),
        ({"name": "a", "labels": {LABEL: "web", "b": "c"}}, {"name": "a", "labels": {"b": "c"}}),
        ({"name": "a", "labels": {}}, {"name": "a", "labels": {}}),
        ({"name": "a", "labels": None}, {"name": "a", "labels": None}),
    ],
)  # fmt: skip
def test_comparison_ignores_status_server_metadata_and_owner_label(
    metadata: dict[str, Any], expected: dict[str, Any]
) -> None:
    manifest = {"kind": "A", "metadata": metadata, "spec": {"status": 1}, "status": {"x": 1}}
    original = json.dumps(manifest)
    assert normalize_for_diff(manifest) == {"kind": "A", "metadata": expected, "spec": {"status": 1}}
    assert json.dumps(manifest) == original


def test_comparison_tolerates_malformed_metadata() -> None:
    assert normalize_for_diff({"metadata": {"uid": "1"}}) == {}
    assert normalize_for_diff({"metadata": "x"}) == {"metadata": "x"}


def test_equal_objects_have_empty_diff() -> None:
    same = compute_diff(config_map({"a": "1"}, uid="1", labels={LABEL: "x"}), config_map({"a": "1"}), REDACTOR)
    assert (same.changed, same.patch, same.format_unified("x")) == (False, [], "")
    assert same.before == same.after == ""
    assert compute_diff(None, None, REDACTOR).changed is False


def test_update_has_patch_and_unified_diff() -> None:
    diff = compute_diff(config_map({"a": "1", "b": "x\ny\n"}), config_map({"a": "2", "b": "x\nz\n"}), REDACTOR)
    assert diff.changed
    assert diff.patch == [
        {"op": "replace", "path": "/data/a", "value": "2"},
        {"op": "replace", "path": "/data/b", "value": "x\nz\n"},
    ]
    assert diff.format_unified("ConfigMap c") == (
        "--- ConfigMap c\n"
        "+++ ConfigMap c\n"
        "@@ -1,9 +1,9 @@\n"
        " apiVersion: v1\n"
        " data:\n"
        "-  a: '1'\n"
        "+  a: '2'\n"
        "   b: |\n"
        "     x\n"
        "-    y\n"
        "+    z\n"
        " kind: ConfigMap\n"
        " metadata:\n"
        "   name: c\n"
    )


def test_create_and_delete_diffs_show_whole_object() -> None:
    manifest = {"kind": "A", "b": 1}
    create, delete = compute_diff(None, manifest, REDACTOR), compute_diff(manifest, None, REDACTOR)
    assert (create.before, create.after) == ("", "b: 1\nkind: A\n")
    assert create.format_unified("A") == "--- A\n+++ A\n@@ -0,0 +1,2 @@\n+b: 1\n+kind: A\n"
    assert delete.format_unified("A") == "--- A\n+++ A\n@@ -1,2 +0,0 @@\n-b: 1\n-kind: A\n"
    assert (create.patch, delete.patch) == (
        [{"op": "add", "path": "", "value": manifest}],
        [{"op": "remove", "path": ""}],
    )


def test_diff_shows_changed_secret_keys_without_values() -> None:
    def secret(**values: str) -> dict[str, Any]:
        return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s"}, "data": values}

    # base64 of one, two, three
    diff = compute_diff(secret(a="b25l", b="dHdv"), secret(a="b25l", b="dGhyZWU=", c="b25l"), REDACTOR)
    assert [(operation["op"], operation["path"]) for operation in sorted(diff.patch, key=lambda o: o["path"])] == [
        ("replace", "/data/b"),
        ("add", "/data/c"),
    ]
    output = diff.format_unified("s") + diff.before + diff.after + json.dumps(diff.patch) + repr(diff)
    assert not [value for value in ("b25l", "dHdv", "dGhyZWU", "one", "two", "three") if value in output]
    assert f"   a: {REDACTOR.placeholders.generate('one')}\n" in diff.format_unified("s")


def test_diff_distinguishes_true_from_one_and_ignores_key_order() -> None:
    assert compute_diff({"a": True}, {"a": 1}, REDACTOR).changed
    assert not compute_diff({"a": 1, "b": 2}, {"b": 2, "a": 1}, REDACTOR).changed
    assert compute_diff({"b": 2, "a": 1}, {"a": 1, "b": 3}, REDACTOR).format_unified("x").count("\n-") == 1


@pytest.mark.case("B25")
def test_diff_shows_carriage_return_changes() -> None:
    diff = compute_diff(config_map({"a": "x\ny\n"}), config_map({"a": "x\r\ny\r\n"}), REDACTOR)
    assert "-    x\n-    y\n+    x␍\n+    y␍\n" in diff.format_unified("x")
    assert diff.patch == [{"op": "replace", "path": "/data/a", "value": "x\r\ny\r\n"}]


@pytest.mark.case("B20")
def test_long_base64_is_shortened_in_diff_but_not_in_patch() -> None:
    old, new = (base64.b64encode(bytes(range(200)) + end).decode() for end in (b"a", b"b"))
    diff = compute_diff(config_map({"ca": old}), config_map({"ca": new}), REDACTOR)
    removed, added = [line for line in diff.format_unified("x").splitlines() if line[:4] in ("-  c", "+  c")]
    assert removed[1:] != added[1:]
    assert max(len(removed), len(added)) < 80
    assert diff.patch == [{"op": "replace", "path": "/data/ca", "value": new}]


def test_long_lines_are_shown_around_first_difference() -> None:
    panels = ",".join(f'{{"panel": {index}}}' for index in range(1000))
    before, after = config_map({"a": panels}), config_map({"a": panels.replace('{"panel": 700}', '{"panel": "x"}')})
    diff = compute_diff(before, after, REDACTOR)
    removed, added = [line for line in diff.format_unified("x").splitlines() if line[:3] in ("-  ", "+  ")]
    for line in (removed, added):
        assert len(line) < 500
        assert line[1:10] == "  a: '{\"p"
        assert '{"panel": 699},{"panel": ' in line
        assert line.endswith(f"… ({len(panels) + 7} characters)")
    assert '{"panel": 700}' in removed
    assert '{"panel": "x"}' in added
    assert max(map(len, compute_diff(None, before, REDACTOR).after.splitlines())) < 500
    unchanged = compute_diff(before, config_map({"a": panels, "b": "1"}), REDACTOR)
    assert max(map(len, unchanged.format_unified("x").splitlines())) < 500


def test_long_lines_that_differ_near_the_start_are_shortened() -> None:
    text = "word " * 1000
    diff = compute_diff(config_map({"a": f"x {text}"}), config_map({"a": f"y {text}"}), REDACTOR)
    assert max(map(len, diff.format_unified("x").splitlines())) < 500


@pytest.mark.parametrize("length", [499, 600, 5000])
@pytest.mark.parametrize(
    ("before", "after"),
    [(["{x}a"], ["{x}b"]), (["{x}"], ["{x}a"]), (["{x}a"], ["z", "{x}b", "y"]), (["{x}a", "{x}b"], ["{x}b", "{x}c"])],
)
def test_different_long_lines_stay_different_after_shortening(length: int, before: list[str], after: list[str]) -> None:
    text = "word " * (length // 5)
    old, new = ("\n".join(line.format(x=text) for line in lines) for lines in (before, after))
    diff = compute_diff(config_map({"a": old}), config_map({"a": new}), REDACTOR)
    assert diff.before != diff.after
    output = [line for line in diff.format_unified("x").splitlines()[2:] if line[0] in "-+"]
    assert len({line[1:] for line in output}) == len(output)


@pytest.mark.parametrize(
    ("limit", "end"),
    [
        (1, "@@ -0,0 +1,2 @@\n… 2 more lines\n"),
        (2, "+a: 1\n… 1 more line\n"),
        (3, "+a: 1\n+b: 2\n"),
        (0, "… 3 more lines\n"),
    ],
)
def test_diff_is_truncated_at_line_limit(limit: int, end: str) -> None:
    assert compute_diff(None, {"a": 1, "b": 2}, REDACTOR).format_unified("x", limit).endswith(end)


@pytest.mark.parametrize(("limit", "omitted"), [(10_000, 0), (200, 82), (60, 99), (10, 101), (0, 101)])
def test_diff_is_truncated_between_lines_at_character_limit(limit: int, omitted: int) -> None:
    diff = compute_diff(None, {f"k{index:02}": "x" for index in range(100)}, REDACTOR)
    text = diff.format_unified("x", max_characters=limit)
    lines = text.splitlines()
    assert lines[:2] == ["--- x", "+++ x"]
    assert lines[-1] == (f"… {omitted} more lines" if omitted else "+k99: x")
    assert len(lines) == 2 + 101 - omitted + bool(omitted)
    assert len(text) <= max(limit, len("--- x\n+++ x\n… 101 more lines\n"))


def test_diff_respects_line_and_character_limits_together() -> None:
    diff = compute_diff(None, {f"k{index:02}": "x" for index in range(100)}, REDACTOR)
    assert diff.format_unified("x", 5, 10_000).splitlines()[-1] == "… 96 more lines"
    assert diff.format_unified("x", 90, 100).splitlines()[-1] == "… 94 more lines"


def test_diff_of_repetitive_lines_is_one_hunk_with_bounded_work(monkeypatch: pytest.MonkeyPatch) -> None:
    limit = 200_000
    monkeypatch.setattr(diff_module, "_MAX_COMPARISONS", limit)
    rng = random.Random(9)

    def table() -> str:
        return "".join(f"row {rng.randrange(150)}\n" for _ in range(8000))

    head, tail = "".join(f"first {index}\n" for index in range(9)), "".join(f"last {index}\n" for index in range(9))
    diff = compute_diff(config_map({"a": head + table() + tail}), config_map({"a": head + table() + tail}), REDACTOR)
    output: list[str] = []
    assert count_calls(lambda: output.append(diff.format_unified("x"))) < limit
    lines = output[0].splitlines()[2:]
    assert sum(line.startswith("@@") for line in lines) == 1
    assert lines[1:4] == ["     first 6", "     first 7", "     first 8"]
    assert lines[-3:] == ["     last 0", "     last 1", "     last 2"]
    assert apply_hunks(diff.before.splitlines(), lines) == diff.after.splitlines()
    assert diff.format_unified("x", 10).splitlines() == [
        *output[0].splitlines()[:12],
        f"… {len(lines) - 10} more lines",
    ]


def test_small_changes_in_large_object_have_small_hunks() -> None:
    """The input repeats a few lines many times, as a large CRD does."""
    keywords = ["type: string", "type: object", "description: x", "properties:"]
    lines = [keywords[index % 4] if index % 5 else f"field{index}:" for index in range(10_000)]
    other = list(lines)
    for index in range(50, 10_000, 100):
        other[index] = f"changed{index}:"
    diff = compute_diff(config_map({"a": "\n".join(lines)}), config_map({"a": "\n".join(other)}), REDACTOR)
    output = diff.format_unified("x").splitlines()
    assert sum(line.startswith("@@") for line in output) == 100
    assert sum(line.startswith("-") for line in output[2:]) == 100


@pytest.mark.parametrize(
    ("gap", "headers"), [(6, ["@@ -3,14 +3,14 @@"]), (7, ["@@ -3,7 +3,7 @@", "@@ -11,7 +11,7 @@"])]
)
def test_changes_share_a_hunk_if_their_context_lines_touch(gap: int, headers: list[str]) -> None:
    before = {f"k{index:02}": 0 for index in range(30)}
    diff = compute_diff(before, {**before, "k05": 1, f"k{6 + gap:02}": 1}, REDACTOR)
    assert [line for line in diff.format_unified("x").splitlines() if line.startswith("@@")] == headers


def test_diff_reports_change_between_identical_looking_characters() -> None:
    diff = compute_diff(config_map({"a": "\\u200b\n"}), config_map({"a": "\u200b\n"}), REDACTOR)
    assert diff.changed
    assert diff.format_unified("x") == "--- x\n+++ x\n… the changed characters look identical\n"


def test_random_diffs_and_patches_reproduce_new_object() -> None:
    """Also checks the line ranges of the hunks."""
    rng = sampling.create_rng("diffs")

    def value(depth: int = 0) -> Any:
        if depth < 3 and rng.random() < 0.6:
            return {rng.choice("abcdef"): value(depth + 1) for _ in range(5)}
        return [rng.choice("xyz") for _ in range(rng.randint(0, 4))]

    for _ in range(sampling.count(sample=50, full=200)):
        before, after = {"k": value()}, {"k": value()}
        diff = compute_diff(before, after, REDACTOR)
        assert jsonpatch.apply_patch(before, diff.patch) == after
        lines = diff.format_unified("x").splitlines()[2:]
        assert apply_hunks(diff.before.splitlines(), lines) == diff.after.splitlines()


def apply_hunks(before: list[str], hunks: list[str]) -> list[str]:
    rebuilt: list[str] = []
    index = 0
    for line in hunks:
        if line.startswith("@@"):
            old, new = (part[1:].split(",") for part in line.split()[1:3])
            start = int(old[0]) - (old[1] != "0")
            rebuilt += before[index:start]
            index = start
            assert len(rebuilt) == int(new[0]) - (new[1] != "0")
        elif line[0] == " ":
            assert before[index] == line[1:]
            rebuilt.append(line[1:])
            index += 1
        elif line[0] == "-":
            assert before[index] == line[1:]
            index += 1
        else:
            rebuilt.append(line[1:])
    return rebuilt + before[index:]
