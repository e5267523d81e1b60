"""Check the reason codes against their uses, and pin the wording of their messages.

After an intended change to a message, run this file with UPDATE_GOLDEN=1 and review the diff.
"""

from __future__ import annotations

import ast
import os
from collections.abc import Iterator
from pathlib import Path
from string import Formatter

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason

PLUGINS = Path(__file__).parents[3] / "plugins"
GOLDEN_FILE = Path(__file__).with_name("reason_messages.txt")

Nodes = list[tuple[Path, ast.AST]]


@pytest.fixture(scope="module")
def nodes() -> Nodes:
    """Return the calls and attribute accesses in the product code."""
    return [
        (path.relative_to(PLUGINS), node)
        for path in sorted(PLUGINS.rglob("*.py"))
        if "Code" in (source := path.read_text())
        for node in ast.walk(ast.parse(source))
        if isinstance(node, ast.Call | ast.Attribute)
    ]


def find_codes(node: ast.AST) -> Iterator[Code]:
    """Yield the code in `Code.X`, or both codes of a conditional expression."""
    match node:
        case ast.Attribute(value=ast.Name(id="Code"), attr=name):
            yield Code[name]
        case ast.IfExp():
            yield from find_codes(node.body)
            yield from find_codes(node.orelse)


def get_parameters(code: Code) -> set[str]:
    return {name for _, name, _, _ in Formatter().parse(code.template) if name}


def test_every_reason_passes_exactly_the_parameters_of_its_template(nodes: Nodes) -> None:
    calls = [
        (f"{path}:{node.lineno}", code, {keyword.arg for keyword in node.keywords})
        for path, node in nodes
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "Reason" and node.args
        for code in find_codes(node.args[0])
    ]
    assert len(calls) > 50
    # `**parameters` has no name.
    assert [(place, code) for place, code, names in calls if None not in names and names != get_parameters(code)] == []


def test_every_code_is_used(nodes: Nodes) -> None:
    assert set(Code) - {code for _, node in nodes for code in find_codes(node)} == set()


def test_codes_have_distinct_values() -> None:
    assert len(Code) == len(Code.__members__)


def test_messages_match_golden_file() -> None:
    messages = "".join(f"{code}: {code.template}".rstrip() + "\n" for code in sorted(Code))
    if os.environ.get("UPDATE_GOLDEN"):
        GOLDEN_FILE.write_text(messages)
    assert messages == GOLDEN_FILE.read_text()


def test_every_reason_formats_and_round_trips() -> None:
    for code in Code:
        parameters = {name: f"{{{name} value}}" for name in get_parameters(code)}
        reason = Reason(code, **parameters)
        assert all(value in str(reason) for value in parameters.values()), code
        assert Reason.from_json(reason.to_json()) == reason
