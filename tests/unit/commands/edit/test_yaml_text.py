"""Edits change only the affected lines, and a sync reads exactly the intended data."""

from __future__ import annotations

import difflib
import sys
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.commands.edit.fields import FieldEdits, is_same
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.edit.yaml_text import format_yaml, update_yaml
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.yaml import parse_single_document

EXAMPLES = sorted((Path(__file__).parents[4] / "examples/gitops/addons").glob("*.yaml"))
AWKWARD_VALUES = [
    *("on", "y", "No", "0123", "1.10", "1e3", "1_000", "null", "~", "", " x", "<<", "a: b", "a #b", "{{ .Values.x }}"),
    *("it's", "a,b", "é\u2028😀", "a\tb", "a\nb", "a\n\n", " a\nb\n", "a \nb", "a\r\nb", "2024-01-01"),
    *(None, True, 0, 1e-7, [], {}, [None, {"a": ["b\nc\n"]}], {"on": {"1": "-", "<<": None}}),
]


def edit(text: str, assignments: dict[str, Any], *unset: str) -> str:
    fields = FieldEdits.parse(assignments=assignments, unset=unset).apply(parse_single_document(text, "a.yaml"))
    return update_yaml(text, fields, "a.yaml")


@pytest.mark.parametrize("file", EXAMPLES, ids=lambda file: file.stem)
def test_changes_only_edited_lines_of_example(file: Path) -> None:
    text = file.read_text()

    edited = edit(text, {"namespace": "other", "suspend": True}, "category")

    changes = [line for line in difflib.ndiff(text.splitlines(), edited.splitlines()) if line[0] in "+-"]
    assert sorted(line.partition(":")[0] for line in changes) == [
        "+ namespace",
        "+ suspend",
        "- category",
        "- namespace",
    ]
    assert edit(edit(text, {"suspend": True}), {}, "suspend") == text


@pytest.mark.parametrize(
    ("before", "assignments", "unset", "after"),
    [
        ("a:   1.0   # why\nb: on\nc: 0123\n", {"a": "1.10"}, [], 'a:   "1.10"   # why\nb: on\nc: 0123\n'),
        ("a: 'x'\nb: \"y\"\n", {"a": "it's", "b": "z"}, [], "a: 'it''s'\nb: \"z\"\n"),
        ("a: 1\n", {"a": True}, [], "a: true\n"),
        ("\ufeff---\r\na: 1\r\n", {"b.c": 2}, [], "\ufeff---\r\na: 1\r\nb:\r\n  c: 2\r\n"),
        ("a: 1", {"b": 2}, [], "a: 1\nb: 2"),
        ("a: 1\n...\n", {"b": 2}, [], "a: 1\nb: 2\n...\n"),
        ("a:\n    b: 1\nc:\n- x\n", {"d.e": ["y"]}, [], 'a:\n    b: 1\nc:\n- x\nd:\n    e:\n    - "y"\n'),
        ("a:\n  b: 1\n# next\nc: 2\n", {"a.d": 3}, [], "a:\n  b: 1\n  d: 3\n# next\nc: 2\n"),
        ("a:\n  b: 1\n  # c: 2\n", {"d": 3}, [], "a:\n  b: 1\n  # c: 2\nd: 3\n"),
        ("a: 1\nb:\n  c: 2\n\n# next\nd: 3\n", {}, ["b"], "a: 1\n\n# next\nd: 3\n"),
        ("a: # why\n  b: 1\nc: 2\n", {}, ["a.b"], "a: {} # why\nc: 2\n"),
        ("a: # why\n  # b: 1\nc: 2\n", {"a.d": 1}, [], "a: # why\n  d: 1\n  # b: 1\nc: 2\n"),
        ("a: {}\nb:\n", {"a.c": 1, "b": 2}, [], "a:\n  c: 1\nb: 2\n"),
        ("a: |\n  x\n\nb: 1\n", {"a": "y\nz\n"}, [], "a: |\n  y\n  z\n\nb: 1\n"),
        ("a:\n  - p # 1\n  - q # 2\n  - r # 3\n", {"a": ["p", "r", "s"]}, [], "a:\n  - p # 1\n  - r # 3\n  - s\n"),
        ("a:\n- p\n", {"a": ["q"]}, [], "a:\n- q\n"),
        ("a:\n- p # 1\n- q\n", {"a": ["r", "q"]}, [], "a:\n- r # 1\n- q\n"),
        ("a:\n- k: p # 1\n  # 2\n  v: 1\n", {"a": [{"k": "p", "v": 2}]}, [], "a:\n- k: p # 1\n  # 2\n  v: 2\n"),
        ("a:\n- k: p\n  v: 1\n", {"a": [{"v": 1}]}, [], "a:\n- v: 1\n"),
        ("a: &x\n  k: 1\n  m: 2\nb: *x\n", {}, ["b.k"], "a: &x\n  k: 1\n  m: 2\nb:\n  m: 2\n"),
        ("a: [p, q] # why\n", {"a": ["p"]}, [], "a: [p] # why\n"),
        ("a: {b: 'x',  c: 2, d: 3}\n", {"a.c": 4, "a.e": "p,q"}, ["a.d"], "a: {b: 'x',  c: 4, e: 'p,q'}\n"),
        ('{\n  "a": 1,\n  "b": 2\n}\n', {"b": "x", "c": True}, ["a"], '{\n  "b": "x",\n  "c": true\n}\n'),
        ("a: &x\n  k: 1\nb:\n  <<: *x\n", {"b.k": 2}, [], "a: &x\n  k: 1\nb:\n  <<: *x\n  k: 2\n"),
        ("a: &x\n  k: 1\nb: *x\n", {"b.k": 2}, [], "a: &x\n  k: 1\nb:\n  k: 2\n"),
    ],
)
def test_preserves_style(before: str, assignments: dict[str, Any], unset: list[str], after: str) -> None:
    assert edit(before, assignments, *unset) == after


@pytest.mark.parametrize("value", AWKWARD_VALUES, ids=repr)
def test_writes_values_that_a_sync_reads_back(value: Any) -> None:
    fields = {"block": value, "quoted": value, "flow": {"old": value, "new": value}, "new": [value]}

    for text in (format_yaml(fields), update_yaml("block: x # why\nquoted: 'x'\nflow: {old: x}\n", fields, "a.yaml")):
        assert is_same(parse_single_document(text, "a.yaml"), fields)


@pytest.mark.parametrize(
    ("text", "assignments", "unset"),
    [
        ("a: &x 1\nb: *x\n", {}, ["a"]),
        ("a: &x\n  k: 1\nb: *x\n", {"a.k": 2}, []),
        ("a: &x\n  k: 1\nb:\n  <<: *x\n", {"a.k": 2}, []),
        ("a: [\n  p, # why\n]\n", {"a": ["p", "q"]}, []),
    ],
)
def test_rejects_change_that_loses_alias_or_comment(text: str, assignments: dict[str, Any], unset: list[str]) -> None:
    with pytest.raises(AddonError) as caught:
        edit(text, assignments, *unset)
    assert caught.value.code is Code.EDIT_BLOCKED


def test_reports_missing_library(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "ruamel.yaml", None)
    with pytest.raises(AddonError) as caught:
        format_yaml({"a": 1})
    assert caught.value.code is Code.MISSING_LIBRARY
