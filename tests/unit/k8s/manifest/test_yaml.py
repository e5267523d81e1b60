"""Parse and dump YAML. The expected values come from sigs.k8s.io/yaml 1.6."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import DocumentError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.yaml import (
    dump_yaml,
    parse_documents,
    parse_single_document,
)
from tests.support import sampling

SCALARS: list[tuple[str, Any]] = [
    *((word, True) for word in ("y", "Y", "yes", "Yes", "on", "ON", "true", "TRUE")),
    *((word, False) for word in ("n", "N", "no", "No", "off", "Off", "false", "FALSE")),
    *((word, None) for word in ("", "~", "null", "Null", "NULL")),
    *((word, word) for word in ("yEs", "tRue", "nULL", "=", "<<", "+", "e3", ".e3", "0x", "1e", "_1", "0x1p4", ".5_")),
    *((word, word) for word in ("22:22", "1:30", "2024-01-01", "2024-01-01T00:00:00Z", "1.2.3", "1e400", "12e4567")),
    ("0777", 511),
    ("0o777", 511),
    ("0O7", 7),
    ("0800", 800),
    ("0x1F", 31),
    ("0b11", 3),
    ("-0b11", -3),
    ("-0o7", -7),
    ("+5", 5),
    ("-0", 0),
    ("00", 0),
    ("1_000", 1000),
    ("1_000.5", 1000.5),
    (".37_7", 0.377),
    ("1e3", 1000),
    ("1e+06", 1000000),
    ("706798e8", 70679800000000),
    ("1.0", 1),
    ("5.", 5),
    (".5", 0.5),
    ("-.5", -0.5),
    ("1.5e-3", 0.0015),
    ("9223372036854775808", 9223372036854775808),
    ("12345678901234567890", 12345678901234567890),
    ("123456789012345678901234567890", 1.2345678901234568e29),
    ("9" * 5000, "9" * 5000),
    ("1e17", 100000000000000000),
    ("4611686018427387904.0", 4611686018427388000),
    ("9223372036854775807.0", 9223372036854775808.0),
    ("1e20", 1e20),
    ("0b-11", -3),
    ("-0.0", 0),
    ("!!str 5", "5"),
    ("! yes", "yes"),
    ("'yes'", "yes"),
    ('!!int "5"', 5),
    ('!!float "1.5"', 1.5),
    ("!!bool yes", True),
    ("!!null ''", None),
    ("!!timestamp 2024-01-01", "2024-01-01"),
    ("!!binary aGVsbG8=", "hello"),
]


@pytest.mark.parametrize(("text", "value"), SCALARS)
def test_scalars_parse_as_in_go(text: str, value: Any) -> None:
    parsed = parse_single_document(f"a: {text}", "x")["a"]
    assert (parsed, type(parsed)) == (value, type(value))


@pytest.mark.parametrize(
    ("text", "key"),
    [
        ("1", "1"),
        ("true", "true"),
        ("y", "true"),
        ("1.5", "1.5"),
        ("1.10", "1.1"),
        ("1e3", "1000"),
        ("1e6", "1e+06"),
        ("-3631526.3585", "-3.6315262e+06"),
        ("969.793961465", "969.79395"),
        ("01", "1"),
        ("=", "="),
        ("2024-01-01", "2024-01-01"),
        ("'<<'", "<<"),
        (".Inf", ".inf"),
        ("-.INF", "-.inf"),
        (".NaN", ".nan"),
        ("3.4028235e38", "3.4028235e+38"),
        ("!!float 1000000", "1e+06"),
        ("9223372036854775807", "9223372036854775807"),
    ],
)
def test_keys_become_strings_as_in_go(text: str, key: str) -> None:
    assert parse_single_document(f"{text}: x", "x") == {key: "x"}


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("{1: a, true: b}", {"1": "a", "true": "b"}),
        ("<<: {a: 1}\nb: 2", {"a": 1, "b": 2}),
        ("a: &x {k: 1, l: 2}\nb: {<<: *x, k: 3}", {"a": {"k": 1, "l": 2}, "b": {"k": 3, "l": 2}}),
        ("a: &x {k: 1}\nb: {l: 3, <<: *x}", {"a": {"k": 1}, "b": {"l": 3, "k": 1}}),
        ("a: {!!merge <<: {k: 1}, '<<': 2}", {"a": {"k": 1, "<<": 2}}),
        ("<<: [{a: 1}, {a: 2, b: 3}]", {"a": 1, "b": 3}),
        ("a: &k key\n*k : 1", {"a": "key", "key": 1}),
        ("a: &k 1e6\n*k : 1", {"a": 1000000, "1e+06": 1}),
        ("&k 1e6: 1\nb: *k", {"1e+06": 1, "b": 1000000}),
        ("a: |\r\n  x\r\n  y\r\n", {"a": "x\ny\n"}),
        ("\ufeffa: 1", {"a": 1}),
        ("text only", "text only"),
        ("[1, 2]", [1, 2]),
        ('{"a": 1.0, "b": "\\ud83d\\ude00", "c": 1E2, "d": 12345678901234567890}',
         {"a": 1, "b": "😀", "c": 100, "d": 12345678901234567890}),
        ("{a: 1}", {"a": 1}),
    ],
)  # fmt: skip
def test_parses_merge_keys_aliases_and_json(text: str, value: Any) -> None:
    assert parse_single_document(text, "x") == value


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("a: 1\nb: {c: 1,\n c: 2}", 'x:3: duplicate key "c"'),
        ("a: 1\n'a': 2", 'x:2: duplicate key "a"'),
        ("y: 1\nyes: 2", 'x:2: duplicate key "true"'),
        ("1: a\n'1': b", 'x:2: duplicate key "1"'),
        ('{"a": 1,\n "a": 2}', 'x:2: duplicate key "a"'),
        ("null: a", "x:1: a key must not be null. Quote the key."),
        ("? [a]\n: b", "x:1: a key must not be a map or a list. Quote strings that start with { or [."),
        ("a: {{ b }}", "x:1: a key must not be a map or a list. Quote strings that start with { or [."),
        ("1e50: a", "x:1: numeric key is out of range. Quote the key."),
        ("9223372036854775808: a", "x:1: numeric key is out of range. Quote the key."),
        ("a: {k: 3, <<: {k: 1}}", 'x:1: duplicate key "k". Move the merge key (<<) above this key.'),
        ("a:\n  <<: {k: 3}\n  <<: {k: 1}", 'x:3: duplicate key "<<"'),
        ("a: &x [{k: 1}]\nb: {<<: *x}", "x:2: the value of a merge key (<<) must be a map or a list of maps"),
        ("a: 1\n...\nb: 2", "x:3: invalid YAML: did not find expected <document start>"),
        ("<<: 5", "x:1: the value of a merge key (<<) must be a map or a list of maps"),
        ("a: .inf", "x:1: .inf is not a valid JSON number. Quote the value."),
        ("a: .NaN", "x:1: .NaN is not a valid JSON number. Quote the value."),
        ("a:\n- !vault b", "x:2: unsupported YAML tag. Quote the value, or remove the tag."),
        ("a: !!python/name:os.system x", "x:1: unsupported YAML tag. Quote the value, or remove the tag."),
        ("a: !!set {x}", "x:1: unsupported YAML tag. Quote the value, or remove the tag."),
        ("a: !!int x", "x:1: the value is not a valid !!int"),
        ("a: !!int 1.0", "x:1: the value is not a valid !!int"),
        ("a: !!float yes", "x:1: the value is not a valid !!float"),
        ("a: !!bool 1", "x:1: the value is not a valid !!bool"),
        ("a: !!timestamp today", "x:1: the value is not a valid !!timestamp"),
        ("a: !!binary '!!!'", "x:1: the !!binary value is not base64-encoded UTF-8"),
        ("a: !!binary /w==", "x:1: the !!binary value is not base64-encoded UTF-8"),
        ("a: *b", "x:1: alias refers to an unknown anchor. Quote strings that start with *."),
        ("a: &a [*a]", "x:1: alias refers to an unknown anchor. Quote strings that start with *."),
        ("a:\n\tb: 2", "x:2: invalid YAML: found character that cannot start any token while scanning for the next "
         "token at line 2. Indent with spaces instead of tabs."),
        ("a: @x", "x:1: invalid YAML: found character that cannot start any token while scanning for the next token "
         "at line 1. Quote strings that start with @."),
        ("a: b: c", "x:1: invalid YAML: mapping values are not allowed in this context. Quote strings that contain a "
         "colon, or check the indentation."),
        ("a: 1\nb: \x00", "x:2: invalid YAML: control characters are not allowed"),
        ("é: 1\nb: \x07", "x:2: invalid YAML: control characters are not allowed"),
        (b"a: 1\nb: \xff", "x:2: invalid UTF-8"),
        ("a: \ud800", "x: invalid UTF-8"),
        ('{"a": 1E400}', "x: the number 1E400 is too large"),
        ('{"a": NaN}', "x: NaN is not a valid JSON number"),
        ('{"a": "\\ud800"}', "x: invalid \\u escape: unpaired surrogate"),
        ("# nothing", "x: expected one document, got none"),
        ("a: 1\n---\nb: 1", "x:3: expected one document, but a second one starts here. Remove the --- separator."),
    ],
)  # fmt: skip
def test_yaml_error_names_line_and_problem(text: str | bytes, message: str) -> None:
    with pytest.raises(DocumentError) as caught:
        parse_single_document(text, "x")
    assert str(caught.value) == message


@pytest.mark.parametrize(
    ("text", "value", "duplicates"),
    [
        ("a: 1\nb: 2", {"a": 1, "b": 2}, ()),
        ("a: 1\na: 2\na: 3", {"a": 3}, ("a",)),
        ("a: {k: 1}\na: {l: 2}", {"a": {"l": 2}}, ("a",)),
        ("a: {k: 1, k: 2}\na: {l: 2}", {"a": {"l": 2}}, ("a",)),
        ("y: 1\nyes: 2", {"true": 2}, ("true",)),
        ('{"a": [{"b/c": 1, "b/c": 2}, [{"d": 1, "d": 2}]]}', {"a": [{"b/c": 2}, [{"d": 2}]]},
         ("a[0].b/c", "a[1][0].d")),
        ("a: {k: 3, <<: {k: 1}}", {"a": {"k": 1}}, ("a.k",)),
        ("a: {<<: {k: 1}, k: 3}", {"a": {"k": 3}}, ()),
        ("a: {<<: {k: 1, l: 1}, <<: {k: 2}}", {"a": {"k": 2, "l": 1}}, ("a.<<",)),
        (f"{'k' * 100}: 1\n{'k' * 100}: 2", {"k" * 100: 2}, (f"{'k' * 60}…",)),
        ("- a: 1\n  a: 2", [{"a": 2}], ("[0].a",)),
    ],
)  # fmt: skip
def test_last_duplicate_key_wins_when_enabled(text: str, value: Any, duplicates: tuple[str, ...]) -> None:
    (document,) = parse_documents(text, "x", last_key_wins=True)
    assert (document.value, document.duplicate_keys) == (value, duplicates)


def test_duplicate_keys_are_tracked_per_document() -> None:
    documents = parse_documents("a: 1\na: 2\n---\nb: 1\n---\nc: 1\nc: 2", "x", last_key_wins=True)
    assert [document.duplicate_keys for document in documents] == [("a",), (), ("c",)]


DUPLICATE_KEYS = """\
apiVersion: v1
kind: ConfigMap
metadata:
  name: d
  namespace: t
  labels:
    x: one
    x: one
data:
  k: a
  k: b
"""


@pytest.mark.case("B05")
def test_duplicate_key_error_names_file_and_line() -> None:
    with pytest.raises(DocumentError) as caught:
        parse_documents(f"a: 1\n---\n{DUPLICATE_KEYS}", "web/app.yaml")
    assert str(caught.value) == 'web/app.yaml:10: duplicate key "x"'


@pytest.mark.case("B05")
def test_duplicate_key_in_helm_manifest_uses_last_value() -> None:
    (document,) = parse_documents(DUPLICATE_KEYS, "x", last_key_wins=True)
    assert (document.value["metadata"]["labels"], document.value["data"]) == ({"x": "one"}, {"k": "b"})
    assert document.duplicate_keys == ("metadata.labels.x", "data.k")


@pytest.mark.parametrize(
    ("scalar", "mode"), [("0644", 420), ("0o644", 420), ("0800", 800), ('"0644"', "0644"), ("'0o644'", "0o644")]
)
@pytest.mark.case("B14")
def test_file_modes_parse_as_in_kubectl(scalar: str, mode: int | str) -> None:
    assert parse_single_document(f"defaultMode: {scalar}", "x") == {"defaultMode": mode}


@pytest.mark.case("B16")
def test_separator_inside_string_does_not_end_document() -> None:
    stream = (
        "kind: ConfigMap\ndata:\n  pem: |\n    ---\n    -----BEGIN X-----\n    # ---\n    -----END X-----\n"
        '--- # second\nkind: ConfigMap\ndata: {a: "a --- b"}\n...\n---  \nkind: ConfigMap\ndata: {c: third}\n'
    )
    documents = parse_documents(stream, "x")
    assert [(document.index, document.value["data"]) for document in documents] == [
        (1, {"pem": "---\n-----BEGIN X-----\n# ---\n-----END X-----\n"}),
        (2, {"a": "a --- b"}),
        (3, {"c": "third"}),
    ]


@pytest.mark.parametrize(
    ("content", "values"),
    [
        ("---\n# Source: x\n---\n\n--- null\n---\nkind: ConfigMap\n---\n", [(4, {"kind": "ConfigMap"})]),
        ("# only\n# comments\n", []),
        ("\ufeffkind: ConfigMap\n", [(1, {"kind": "ConfigMap"})]),
        ("{}", [(1, {})]),
        ("text", [(1, "text")]),
    ],
)
@pytest.mark.case("B17")
def test_only_empty_documents_are_skipped(content: str, values: list[Any]) -> None:
    assert [(document.index, document.value) for document in parse_documents(content.encode(), "x")] == values


@pytest.mark.parametrize(
    ("scalar", "value"),
    [
        ("defaultMode: 0755", {"defaultMode": 493}),
        ("value: 1e+06", {"value": 1000000}),
        ("enum:\n- =\n- '!='\n- =~", {"enum": ["=", "!=", "=~"]}),
        ("priority: 9223372036854775000", {"priority": 9223372036854775000}),
    ],
)
@pytest.mark.case("trap-10")
def test_parses_unusual_scalars_from_real_charts(scalar: str, value: Any) -> None:
    (parsed,) = [document.value for document in parse_documents(scalar, "x")]
    assert (parsed, type(next(iter(parsed.values())))) == (value, type(next(iter(value.values()))))


def test_rejects_deeply_nested_yaml() -> None:
    with pytest.raises(DocumentError, match="nest"):
        parse_single_document("[" * 5000 + "]" * 5000, "x")
    with pytest.raises(DocumentError, match="nest"):
        parse_single_document("".join(" " * depth + "a:\n" for depth in range(2000)), "x")


def test_rejects_alias_bomb() -> None:
    levels = ["a0: &a0 [x, x, x, x, x, x, x, x, x, x]"]
    levels += [f"a{n}: &a{n} [{', '.join([f'*a{n - 1}'] * 10)}]" for n in range(1, 12)]
    with pytest.raises(DocumentError, match="expand to too many values"):
        parse_single_document("\n".join(levels), "x")


def test_alias_limit_applies_across_documents() -> None:
    document = f"a: &a [{', '.join('x' * 10)}]\nb: [{', '.join(['*a'] * 10)}]\n"
    assert len(parse_documents("---\n".join([document] * 30), "x", max_alias_expansion=4000)) == 30
    with pytest.raises(DocumentError, match="expand to too many values"):
        parse_documents("---\n".join([document] * 50), "x", max_alias_expansion=4000)


@pytest.mark.parametrize("anchor", ["'TEXT'", "{TEXT: 1}"])
def test_long_strings_count_more_toward_alias_limit(anchor: str) -> None:
    text = f"a: &a {anchor.replace('TEXT', 'x' * 1000)}\nb: [{', '.join(['*a'] * 10_000)}]"
    with pytest.raises(DocumentError, match="expand to too many values"):
        parse_single_document(text, "x")


def test_single_document_parser_stops_at_second_document() -> None:
    with pytest.raises(DocumentError, match="expected one document"):
        parse_single_document("a: 1\n---\nb: 1\n---\n{ not YAML", "x")


def test_duplicate_key_error_truncates_long_key() -> None:
    key = "k" * 100
    with pytest.raises(DocumentError) as caught:
        parse_single_document(f"{key}: 1\n{key}: 2", "x")
    assert str(caught.value) == f'x:2: duplicate key "{key[:60]}…"'


def test_aliases_are_independent_copies() -> None:
    value = parse_single_document("a: &x {k: [1]}\nb: *x\nc: {<<: *x}", "x")
    value["b"]["k"].append(2)
    assert value == {"a": {"k": [1]}, "b": {"k": [1, 2]}, "c": {"k": [1]}}


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("", []),
        ("# only\n# comments\n", []),
        ("---\n# Source: x\n---\n\n--- null\n---\na: 1\n---\n", [(4, 7, {"a": 1})]),
        ("a: 1\n...\n---   \nb: 2\n", [(1, 1, {"a": 1}), (2, 4, {"b": 2})]),
        ("a: |\n  ---\n  -----BEGIN X-----\n  # ---\n--- # second\nb: a --- b\n...\n--- \nc: 3",
         [(1, 1, {"a": "---\n-----BEGIN X-----\n# ---\n"}), (2, 6, {"b": "a --- b"}), (3, 9, {"c": 3})]),
        ("\ufeffa: 1\n---\n\ufeffb: 2\n", [(1, 1, {"a": 1}), (2, 3, {"b": 2})]),
        ("a: 1\r\n\ufeff---\r\nb: 2\r\n", [(1, 1, {"a": 1}), (2, 3, {"b": 2})]),
        ("{}\n---\ntext", [(1, 1, {}), (2, 3, "text")]),
        ("\n{\"a\":\n 1}\n", [(1, 2, {"a": 1})]),
        ("--- {a: 1}\n--- [b]\n", [(1, 1, {"a": 1}), (2, 2, ["b"])]),
        ("&x a\n---\nb", [(1, 1, "a"), (2, 3, "b")]),
    ],
)  # fmt: skip
def test_documents_have_index_and_start_line(text: str, expected: list[tuple[int, int, Any]]) -> None:
    documents = parse_documents(text.encode(), "x")
    assert [(document.index, document.line, document.value) for document in documents] == expected


def test_anchors_are_scoped_to_their_document() -> None:
    with pytest.raises(DocumentError, match=r"x:3: .*unknown anchor"):
        parse_documents("a: &x 1\n---\nb: *x", "x")


@pytest.mark.parametrize(
    ("value", "text"),
    [
        ({"b": "y", "a": "1e3"}, "b: 'y'\na: '1e3'\n"),
        ({"a": ["22:22", "2024-01-01", "0o17", "706798e8", "=", "<<", ""]},
         "a:\n- '22:22'\n- '2024-01-01'\n- '0o17'\n- '706798e8'\n- '='\n- '<<'\n- ''\n"),
        ({"a": "x\n y\n"}, "a: |\n  x\n   y\n"),
        ({"a": "x\ny"}, "a: |-\n  x\n  y\n"),
        ({"a": "x\r\ny"}, 'a: "x\\r\\ny"\n'),
        ({"a": "word " * 40 + "end"}, "a: " + "word " * 40 + "end\n"),
        ({"a": {}, "b": [], "c": None, "d": True}, "a: {}\nb: []\nc: null\nd: true\n"),
    ],
)  # fmt: skip
def test_dump_quotes_ambiguous_strings_and_uses_block_scalars(value: Any, text: str) -> None:
    assert dump_yaml(value) == text


def test_dump_does_not_use_aliases() -> None:
    shared = {"k": 1}
    assert dump_yaml({"a": shared, "b": shared}) == "a:\n  k: 1\nb:\n  k: 1\n"


def test_random_values_round_trip_through_yaml() -> None:
    pieces = [
        "a",
        "y",
        "no",
        "1e3",
        "0o7",
        ":",
        " ",
        "\n",
        "\t",
        "#",
        "- ",
        "---",
        "'",
        '"',
        "{",
        "\r",
        "\u2028",
        "\x85",
    ]
    pieces += ["é", "\ufeff", "😀", "|", ">", "%", "@", "=", "<<", "~", "1", "\x00", "*a", "&b", "!c", "22:22", "."]
    rng = sampling.create_rng("dumped values")

    def value(depth: int = 0) -> Any:
        match rng.randint(0, 9 if depth < 3 else 5):
            case 9:
                return [value(depth + 1) for _ in range(rng.randint(0, 3))]
            case 8:
                return {value(9): value(depth + 1) for _ in range(rng.randint(0, 3))}
            case 7:
                return rng.choice([None, True, False, 1, 1.5, 2**60, 1e30, -0.25])
            case _:
                return "".join(rng.choice(pieces) for _ in range(rng.randint(0, 5)))

    for _ in range(sampling.count(sample=600, full=3000)):
        document = {"a": value()}
        assert parse_single_document(dump_yaml(document), "x") == document
