"""Tests for parsing the output of `helm template`. The samples are from Helm 4.3.1."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import DocumentError
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.output import parse_helm_output


def sources(text: str) -> list[tuple[str, str]]:
    return [(item.manifest["kind"], item.source) for item in parse_helm_output(text, "web-1.2.3")[0]]


def test_each_document_is_attributed_to_its_template() -> None:
    text = (
        "---\n# Source: web/charts/db/templates/a b.yaml\nkind: A\n"
        "---\n# Source: web/templates/two.yaml\n# a comment\n\nkind: B\n"
        "---\n# Source: web/templates/two.yaml\nkind: C\n"
        '---\n# Source: web/templates/json.json\n{"kind": "D"}\n\n'
    )
    assert sources(text) == [
        ("A", "web/charts/db/templates/a b.yaml"),
        ("B", "web/templates/two.yaml, document 1"),
        ("C", "web/templates/two.yaml, document 2"),
        ("D", "web/templates/json.json"),
    ]


def test_source_comment_applies_to_following_documents() -> None:
    text = (
        "---\n# Source: web/crds/one.yaml\n# only a comment\n---\nkind: A\n---\nkind: B\n---\n"
        "---\n# Source: web/crds/two.yaml\n---\n# Source: https://example.com/two.yaml\nkind: C\n"
        "---\n# Source: web/templates/a.yaml\nkind: D\ntext: |\n  ---\n  # Source: web/templates/b.yaml\n"
    )
    assert sources(text) == [
        ("A", "web/crds/one.yaml, document 1"),
        ("B", "web/crds/one.yaml, document 2"),
        ("C", "web/crds/two.yaml"),
        ("D", "web/templates/a.yaml"),
    ]


@pytest.mark.parametrize("text", ["", "\n", "---\n# Source: web/templates/a.yaml\n# nothing\n"])
def test_empty_helm_output_has_no_documents(text: str) -> None:
    assert parse_helm_output(text, "web-1.2.3") == ([], [])


def test_document_without_source_comment_is_attributed_to_chart() -> None:
    assert sources("kind: A\n") == [("A", "web-1.2.3")]


def test_helm_output_uses_kubernetes_yaml_rules() -> None:
    text = "---\n# Source: web/templates/a.yaml\nkind: A\nmode: 0755\nyes: 1e3\n"
    ((item,), _) = parse_helm_output(text, "web-1.2.3")
    assert item.manifest == {"kind": "A", "mode": 493, "true": 1000}


def test_parse_error_names_template_and_rendered_line() -> None:
    with pytest.raises(DocumentError) as caught:
        parse_helm_output("---\n# Source: web/templates/a.yaml\nkind: A\na: .inf\n", "web-1.2.3")
    assert caught.value.subject == "rendered web/templates/a.yaml:2"


@pytest.mark.case("B05")
def test_duplicate_key_in_helm_output_uses_last_value_and_warns() -> None:
    text = (
        "---\n# Source: web/templates/a.yaml\nkind: A\nmetadata:\n  labels:\n    x: one\n    x: one\n"
        "data:\n  k: sesame\n  k: open\n"
        "---\n# Source: web/templates/b.yaml\nkind: B\n---\n# Source: web/templates/b.yaml\nkind: C\nkind: D\n"
        '---\n# Source: web/templates/c.json\n{"kind": "E", "list": [{"y": 1, "y": 2}]}\n'
    )
    documents, warnings = parse_helm_output(text, "web-1.2.3")
    assert [item.manifest for item in documents] == [
        {"kind": "A", "metadata": {"labels": {"x": "one"}}, "data": {"k": "open"}},
        {"kind": "B"},
        {"kind": "D"},
        {"kind": "E", "list": [{"y": 2}]},
    ]
    assert warnings == [
        'web/templates/a.yaml: duplicate key "metadata.labels.x"; the last value is used',
        'web/templates/a.yaml: duplicate key "data.k"; the last value is used',
        'web/templates/b.yaml, document 2: duplicate key "kind"; the last value is used',
        'web/templates/c.json: duplicate key "list[0].y"; the last value is used',
    ]


def test_duplicate_key_warnings_are_capped_and_counted() -> None:
    text = "---\n# Source: web/templates/a.yaml\n" + "".join(f"k{number}: 1\nk{number}: 2\n" for number in range(50))
    _, warnings = parse_helm_output(text, "web-1.2.3")
    assert len(warnings) == 21
    assert warnings[19:] == [
        'web/templates/a.yaml: duplicate key "k19"; the last value is used',
        "web-1.2.3: 30 more warnings",
    ]


@pytest.mark.parametrize(
    ("text", "kinds", "warned"),
    [
        ("---\n# Source: w/crds/a.yaml\nkind: A\n---kind: B\n--- # c\nkind: C\n---#d\nkind: D", "ABCD", False),
        ("---\n# Source: w/crds/a.yaml\n---kind: A\n---\tkind: B".replace("\tk", "\nk"), "AB", False),
        ("---kind: A\n---kind: B", "AB", False),
        ("---\n# Source: w/crds/a.yaml\n---\r\nkind: A\r\n---\r\nkind: B\r\n...\r\n\n", "AB", False),
        ("---\n# Source: w/templates/a.yaml\nkind: A\n...\n\n# end\n...\n", "A", False),
        ("---\n# Source: w/templates/a.yaml\nkind: A\n... # end\nkind: B\n---\nkind: C\n", "AC", True),
        ("---\n# Source: w/templates/a.yaml\nkind: A\na: |\n  ...\n  ---\n  ---x\n  b\nb: ...\n", "A", False),
    ],
)
@pytest.mark.case("B16")
def test_documents_are_split_where_helm_splits_them(text: str, kinds: str, warned: bool) -> None:
    documents, warnings = parse_helm_output(text, "w")
    assert "".join(item.manifest["kind"] for item in documents) == kinds
    assert (
        warnings
        == ['w/templates/a.yaml: Helm ignores the content after "..."; use "---" to separate documents'] * warned
    )


@pytest.mark.case("B16")
def test_separators_inside_block_scalar_are_preserved() -> None:
    block = "---\n-----BEGIN X-----\n...\n# ---\n"
    indented = "".join(f"    {line}\n" for line in block.splitlines())
    ((item,), _) = parse_helm_output(f"---\n# Source: w/templates/a.yaml\ndata:\n  a: |\n{indented}", "w")
    assert item.manifest["data"]["a"] == block


@pytest.mark.case("B17")
def test_non_object_documents_are_kept_for_validation() -> None:
    text = "---\n# Source: w/crds/a.yaml\nThank you\n---\n{}\n---\nnull\n---\n# nothing\n"
    documents, _ = parse_helm_output(text, "w")
    assert [(item.manifest, item.source) for item in documents] == [
        ("Thank you", "w/crds/a.yaml, document 1"),
        ({}, "w/crds/a.yaml, document 2"),
    ]


@pytest.mark.parametrize(
    "comments",
    ["# Copyright\n---\n", "---\n# Copyright\n---\n", "#\n\n---\n---\n\n--- # and\n", "\r\n# x\r\n---\r\n"],
)
@pytest.mark.case("trap-11")
def test_leading_comments_do_not_hide_source_template(comments: str) -> None:
    text = f"---\n# Source: w/crds/a.yaml\n{comments}kind: A\n---\n# Source: w/templates/b.yaml\n# only a comment\n"
    assert sources(text) == [("A", "w/crds/a.yaml")]
