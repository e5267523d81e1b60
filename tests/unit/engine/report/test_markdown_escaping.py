"""Escape untrusted strings for Markdown, as verified by a Markdown parser."""

from __future__ import annotations

import pytest
from markdown_it import MarkdownIt

from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.markdown import (
    format_cell,
    format_code,
    format_code_block,
)

PARSER = MarkdownIt("commonmark").enable("table")

HOSTILE = [
    "plain",
    "`", "``", "```", "a`b", "`a`", "``a` b```", "` a", "a `",
    "a\\", "\\`", "`\\`",
    "@org/team #123 org/repo#1 https://evil.example www.evil.example a@b.example",
    "<script>alert(1)</script>", "</details>", "<!-- ", "&lt;b&gt;", "![x](http://e/x.png)", "[a](b)", "*a* _b_ ~~c~~",
    "# title", "- item", "> quote", "    code", "---", "/close",
]  # fmt: skip


@pytest.mark.parametrize("template", ["{}", "before {} after", "- {}", "### {}", "**bold** {}, and {}"])
def test_inline_code_contains_only_literal_text(template: str) -> None:
    for text in HOSTILE:
        tokens = PARSER.parse(template.replace("{}", format_code(text)))
        inline = [child for token in tokens for child in token.children or []]
        rendered = [child.content for child in inline if child.type == "code_inline"]
        assert rendered == [text.strip()] * template.count("{}")
        assert {child.type for child in inline} <= {"text", "code_inline", "strong_open", "strong_close"}


@pytest.mark.parametrize(
    ("text", "rendered"),
    [
        ("", "`(empty)`"),
        (" \n ", "`(empty)`"),
        ("two\nlines\r\nand\u2028more", "`two lines and more`"),
        ("red \x1b[31m\x07", "`red \ufffd[31m\ufffd`"),
        ("\u202eback", "`\ufffdback`"),
        ("\ud800", "`\ufffd`"),
        ("x" * 30, f"`{'x' * 19}…`"),
    ],
)
def test_inline_code_is_one_truncated_line(text: str, rendered: str) -> None:
    assert format_code(text, 20) == rendered


@pytest.mark.parametrize("text", [*HOSTILE, "a|b", "\\|", "\\\\|", "a | b | c"])
def test_table_cell_content_cannot_add_cells(text: str) -> None:
    rows = ["| a | b |", "|---|---|", f"| {format_cell(text, 100)} | second |"]
    tokens = PARSER.parse("\n".join(rows))
    cells = [tokens[index + 1] for index, token in enumerate(tokens) if token.type == "td_open"]
    assert [cell.content for cell in cells][1:] == ["second"]
    (rendered,) = cells[0].children or []
    assert (rendered.type, rendered.content) == ("code_inline", text.strip().replace("|", "¦"))


@pytest.mark.parametrize("text", [*HOSTILE, "```\n</details>\n@all", "~~~\n", "`````", "a\n\n\nb"])
def test_content_cannot_escape_code_fence(text: str) -> None:
    lines = [f" {line}" for line in text.split("\n")]
    tokens = PARSER.parse(f"before\n\n{format_code_block(lines, 'diff')}\n\n</details>\n\nafter")
    fences = [token for token in tokens if token.type == "fence"]
    assert [(token.info, token.content) for token in fences] == [("diff", "\n".join(lines) + "\n")]
    others = [token.content for token in tokens if token.type in ("inline", "html_block")]
    assert others == ["before", "</details>\n", "after"]


def test_fenced_lines_are_truncated_and_free_of_control_characters() -> None:
    text = format_code_block(["+\x1b[2J\u202e\ta", "+" + "x" * 3000], "diff")
    assert text == f"```diff\n+\ufffd[2J\ufffd\ta\n+{'x' * 999}… 2001 more characters\n```"
