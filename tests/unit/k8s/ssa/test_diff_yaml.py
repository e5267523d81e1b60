"""Format YAML for display, with invisible and control characters made visible."""

from __future__ import annotations

import base64
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.yaml import (
    dump_yaml,
    parse_single_document,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.diff_yaml import format_display_yaml
from tests.support import sampling

BASE64 = base64.b64encode(bytes(range(200))).decode()


AMBIGUOUS_STRINGS = [
    *(
        "yes",
        "No",
        "null",
        "~",
        "",
        "=",
        "<<",
        "1",
        "1.5",
        "1e3",
        "0x1f",
        "0o17",
        "1_000",
        "22:22",
        ".5",
        ".",
        "y",
        "n",
    ),
    *("2024-01-01", "10Gi", "100m", "1.2.3", "-x", "- x", "-", "--- x", "?x", "? x", ":x", "x:", "a: b", "a #b", "on"),
    *("#x", "a#b", "*x", "&x", "!x", "|", ">", "'", "it's", '"', "%x", "@x", "`x", "[x", "{x", "{{ x }}", "]", "off"),
    *(" x", "x ", "/a/b", "a, b", "a\\b", "é", "日本", "http://a.b:80/c?d=e", "$(X)"),
]


@pytest.mark.parametrize(
    "value",
    [
        {},
        [],
        {"b": 1, "a": {"c": [], "d": {}}, "e": None, "f": True, "g": 1.5, "h": -3},
        {"a": [{"b": 1, "c": [1, [2, {"d": 3}]]}, [], {}, None, "x"]},
        {"a": [["x"], [["y"]]]},
        ["x", {"a": "b\nc\n"}, "d\ne"],
        {"a": "x\ny\n", "b": "x\ny", "c": "x\n\n", "d": "\n", "e": "\nx\n", "f": "  x\n y\n", "g": "x\n\ny\n"},
        {"a": ["x\n", ["y\nz"]]},
        *({"k": text, text: "v"} for text in AMBIGUOUS_STRINGS),
    ],
)
def test_ordinary_values_are_displayed_as_yaml(value: Any) -> None:
    assert format_display_yaml(value) == dump_yaml(value, sort_keys=True)


@pytest.mark.parametrize(
    ("text", "output"),
    [
        ("x\r\ny\r\n", "a: |\n  x␍\n  y␍\n"),
        ("x\ty\n\tz\n", "a: |\n  x␉y\n  ␉z\n"),
        ("x  \n \ny\n", "a: |\n  x··\n  ·\n  y\n"),
        ("\x1b[31mred\n\x7f\0\n", "a: |\n  ␛[31mred\n  ␡␀\n"),
        ("\u202eevil\nzero\u200bwidth\n", "a: |\n  \\u202eevil\n  zero\\u200bwidth\n"),
        ("a\u2028b\x85\n\ufeff\U000e0041\n", "a: |\n  a\\u2028b\\u0085\n  \\ufeff\\U000e0041\n"),
        ("no break\u00a0space\n", "a: |\n  no break\\u00a0space\n"),
        ("half \ud800\n", "a: |\n  half \\ud800\n"),
        ("x\ufe0f\u034f\n", "a: |\n  x\\ufe0f\\u034f\n"),
        (
            "\u3164\u115f\u2800\n\u17b5\u180b\U000e0101\n",
            "a: |\n  \\u3164\\u115f\\u2800\n  \\u17b5\\u180b\\U000e0101\n",
        ),
        ("x\ufe0f", 'a: "x\\ufe0f"\n'),
        ("x\u2800", 'a: "x\\u2800"\n'),
        # Literal marker characters are escaped.
        ("x␍\ny·\ny ·\n", "a: |\n  x\\u240d\n  y\\u00b7\n  y·\\u00b7\n"),
        ("a · b\n", "a: |\n  a · b\n"),
        # Single-line strings use quoted escapes.
        ("x\r", 'a: "x\\r"\n'),
        ("x\ty", 'a: "x\\ty"\n'),
        ("\x1b]0;title\x07\\", 'a: "\\e]0;title\\u0007\\\\"\n'),
        ("\u202e\u200b", 'a: "\\u202e\\u200b"\n'),
    ],
)
def test_invisible_characters_are_made_visible(text: str, output: str) -> None:
    assert format_display_yaml({"a": text}) == output


@pytest.mark.parametrize("text", ["x\ny", "x\x1by", "x\u202ey", "x\ufe0fy"])
def test_keys_are_displayed_on_one_printable_line(text: str) -> None:
    (line, rest) = format_display_yaml({text: 1}).split("\n")
    assert (line.isprintable(), rest) == (True, "")


@pytest.mark.case("B20")
def test_long_base64_is_shortened_for_display() -> None:
    output = format_display_yaml({"caBundle": BASE64, "b": f"ca: {BASE64}\nx: y\n"})
    summary = f"{BASE64[:20]}… ({len(BASE64)} characters of base64, "
    assert BASE64[:30] not in output
    assert f"caBundle: {summary}" in output
    assert f"  ca: {summary}" in output
    other = BASE64[:-4] + "AAAA"
    assert format_display_yaml({"caBundle": other}) != format_display_yaml({"caBundle": BASE64})


@pytest.mark.parametrize("text", ["a" * 300, "/srv/data" * 20, "9" * 150, "0123456789abcdef" * 8, BASE64[:100]])
def test_long_words_that_are_not_base64_are_not_shortened(text: str) -> None:
    assert text in format_display_yaml({"a": text})


def test_different_random_strings_display_differently_and_printably() -> None:
    """Uses characters that are easy to confuse."""
    rng = sampling.create_rng("confusable strings")
    alphabet = "ab \t\r\n·␍␉␛\x1b\u200b\u202e\u00a0:#-"
    seen: dict[str, str] = {}
    for _ in range(sampling.count(sample=4000, full=20_000)):
        text = "".join(rng.choices(alphabet, k=rng.randint(0, 6)))
        output = format_display_yaml({"a": text})
        assert all(line.isprintable() for line in output.split("\n"))
        assert seen.setdefault(output, text) == text


def test_displayed_random_values_parse_back_unchanged() -> None:
    rng = sampling.create_rng("displayed values")

    def value(depth: int) -> Any:
        match rng.randint(0, 5 if depth < 4 else 3):
            case 0:
                return rng.choice([None, True, False, 0, -7, 10**12, 2.5, {}, []])
            case 1 | 2:
                return "".join(rng.choices("abyn01.:-# e'\"", k=rng.randint(0, 8))).rstrip()
            case 3:
                return "\n".join(rng.choices(["x", "y: z", "# c", "", "- d"], k=rng.randint(2, 5))) + "x"
            case 4:
                return {rng.choice(["a", "b", "on", "1", "c d"]): value(depth + 1) for _ in range(4)}
            case _:
                return [value(depth + 1) for _ in range(3)]

    for _ in range(sampling.count(sample=100, full=500)):
        document = {"root": value(0)}
        assert parse_single_document(format_display_yaml(document), "x.yaml") == document
