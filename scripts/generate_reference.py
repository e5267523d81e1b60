"""Update the generated blocks in docs/reference. Run it with `make docs`.

A block starts with `<!-- BEGIN GENERATED name -->` and ends with `<!-- END GENERATED -->`. Other text is not changed.
"""

from __future__ import annotations

import ast
import json
import re
import textwrap
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import yaml

Spec = dict[str, Any]
"""A JSON Schema, or a part of Ansible's documentation format."""

ROOT = Path(__file__).parents[1]

_BLOCK = re.compile(r"(<!-- BEGIN GENERATED (\S+) -->\n).*?(<!-- END GENERATED -->)", re.DOTALL)
_CONNECTION_FRAGMENT = "rendimiento.addons._cluster"
_SHARED_VARIABLES = (
    *("addon_kubeconfig", "addon_context", "addon_impersonate", "addon_state_namespace"),
    *("addon_cache_dir", "addon_command_timeout"),
)
_TYPE_NAMES = {"array": "list", "bool": "boolean", "dict": "map", "int": "integer", "object": "map", "str": "string"}


def generate_pages() -> dict[Path, str]:
    """Return the up-to-date content of each reference page that has generated blocks."""
    pages = {
        "definition.md": _build_definition_blocks(),
        "modules.md": _build_module_blocks(),
        "plan-json.md": _build_plan_blocks(),
        "playbooks.md": _build_playbook_blocks(),
        "role-variables.md": _build_role_blocks(),
    }
    paths = {ROOT / "docs/reference" / name: blocks for name, blocks in pages.items()}
    return {path: _fill_blocks(path, blocks) for path, blocks in paths.items()}


def _fill_blocks(path: Path, blocks: dict[str, str]) -> str:
    text = path.read_text()
    if mismatched := blocks.keys() ^ {match[2] for match in _BLOCK.finditer(text)}:
        raise ValueError(f"{path}: missing or unknown blocks: {', '.join(sorted(mismatched))}")
    return _BLOCK.sub(lambda match: f"{match[1]}\n{blocks[match[2]]}\n\n{match[3]}", text)


# JSON Schema


def _build_definition_blocks() -> dict[str, str]:
    schema = json.loads((ROOT / "docs/definition.schema.json").read_text())
    header = ("Field", "Type", "Default", "Description")
    blocks = {"fields": _format_table(header, _list_definition_rows(schema, nested=False))}
    for name, field in schema["properties"].items():
        if "properties" in (entry := field.get("items", field)):
            blocks[name] = _format_table(header, _list_definition_rows(entry, nested=True))
    return blocks


def _list_definition_rows(schema: Spec, *, nested: bool) -> Iterator[tuple[str, ...]]:
    for name, field in _walk_schema(schema) if nested else schema["properties"].items():
        default = "Required" if name in schema.get("required", ()) else _format_default(field)
        yield f"`{name}`", _format_schema_type(field), default, field["description"]


def _build_plan_blocks() -> dict[str, str]:
    root = json.loads((ROOT / "docs/plan.schema.json").read_text())
    blocks = {}
    for block, schema in {"plan": root, **root["$defs"]}.items():
        rows = [
            (f"`{name}`", _format_schema_type(field), field.get("description", "") + _format_choices(field.get("enum")))
            for name, field in _walk_schema(schema)
            if "description" in field or "$ref" in field
        ]
        blocks[block] = f"{_wrap(schema['description'])}\n\n{_format_table(('Field', 'Type', 'Description'), rows)}"
    return blocks


def _walk_schema(schema: Spec, prefix: str = "") -> Iterator[tuple[str, Spec]]:
    for name, field in schema.get("properties", {}).items():
        if isinstance(field, dict):
            yield prefix + name, field
            yield from _walk_schema(field.get("items", field), prefix + name + ("[]." if "items" in field else "."))


def _format_schema_type(field: Spec) -> str:
    if "$ref" in field:
        name = field["$ref"].rpartition("/")[2]
        return f"[{name}](#{name.lower()})"
    if "items" in field:
        return f"list of {_format_schema_type(field['items'])}"
    if isinstance(field.get("additionalProperties"), dict):
        return f"map of {_format_schema_type(field['additionalProperties'])}"
    return _format_type(field.get("type") or type(field.get("enum", [field.get("const")])[0]).__name__)


# Ansible documentation


def _build_role_blocks() -> dict[str, str]:
    specs = _load_role_specs()
    return {
        "main": _format_options("Variable", specs["main"]["options"]),
        "tests": _wrap(", ".join(f"`{name}`" for name in specs["tests"]["options"])),
    }


def _load_role_specs() -> Spec:
    return dict(yaml.safe_load((ROOT / "roles/addon/meta/argument_specs.yml").read_text())["argument_specs"])


def _build_playbook_blocks() -> dict[str, str]:
    plays = {path.stem: yaml.safe_load(path.read_text())[0] for path in sorted((ROOT / "playbooks").glob("*.yml"))}
    index = [(f"[`{name}`](#{name})", play["name"]) for name, play in plays.items()]
    role_variables = _load_role_specs()["main"]["options"]
    return {
        "index": _format_table(("Playbook", "Purpose"), index),
        "shared": _format_options("Variable", {name: role_variables[name] for name in _SHARED_VARIABLES}),
        "playbooks": "\n\n".join(_format_playbook(name, play) for name, play in plays.items()),
    }


def _format_playbook(name: str, play: Spec) -> str:
    calls = {
        key.removeprefix("rendimiento.addons."): arguments
        for task in play.get("tasks", ())
        for key, arguments in task.items()
        if key.startswith("rendimiento.addons.")
    }
    if not calls:
        return f"## {name}\n\n{play['name']}. The playbook runs the role. See [Role variables](role-variables.md)."
    variables = {name: option for call in calls.items() for name, option in _document_variables(*call).items()}
    own = {name: option for name, option in variables.items() if name not in _SHARED_VARIABLES}
    shared = ", ".join(f"`{name}`" for name in _SHARED_VARIABLES if name in variables)
    modules = " and ".join(f"[`{module}`](modules.md#{module})" for module in calls)
    if any("ansible.builtin.include_role" in task for task in play["tasks"]):
        modules += ". It can also run the role, which reads the [role variables](role-variables.md)"
    parts = [
        f"## {name}",
        _wrap(f"{play['name']}. The playbook calls {modules}."),
        _format_options("Variable", own).replace("](#", "](modules.md#") if own else "",
        _wrap(f"[Shared variables](#shared-variables): {shared}.") if shared else "",
    ]
    return "\n\n".join(filter(None, parts))


def _document_variables(module: str, arguments: Spec) -> Spec:
    """Return the documentation of the options that a task sets from variables, with the names of the variables."""
    doc = _load_constant(ROOT / f"plugins/modules/{module}.py", "DOCUMENTATION")
    options = doc.get("options", {})
    for fragment in doc["extends_documentation_fragment"]:
        options = _load_fragment(fragment)["options"] | options
    names = {key: match[1] for key, value in arguments.items() if (match := re.match(r"{{ (addon_\w+)", str(value)))}

    def rename_references(option: Spec) -> Spec:
        text = re.sub(r"\bO\((\w+)", lambda match: f"O({names.get(match[1], match[1])}", _join_description(option))
        return option | {"description": text}

    return {variable: rename_references(options[key]) for key, variable in names.items()}


def _build_module_blocks() -> dict[str, str]:
    modules = [_format_module(path) for path in sorted((ROOT / "plugins/modules").glob("addon_*.py"))]
    connection = _load_fragment(_CONNECTION_FRAGMENT)
    return {
        "modules": "\n\n".join(modules),
        "connection": f"{_format_options('Option', connection['options'])}\n\n{_format_list(connection['notes'])}",
    }


def _format_module(path: Path) -> str:
    doc = _load_constant(path, "DOCUMENTATION")
    fragments = doc["extends_documentation_fragment"]
    options = doc.get("options", {})
    for fragment in fragments:
        if fragment != _CONNECTION_FRAGMENT:
            options |= _load_fragment(fragment)["options"]
    returns = [
        (f"`{name}`", _format_option_type(value), _format_text(value.get("returned", "")), _format_description(value))
        for name, value in _walk_options(_load_constant(path, "RETURN"))
    ]
    parts = [
        f"## {doc['module']}",
        f"{doc['short_description']}.",
        _format_list([*doc["description"], *doc.get("notes", [])]),
        _format_options("Option", options),
        "The module also accepts the [connection options](#connection-options)." * (_CONNECTION_FRAGMENT in fragments),
        _format_table(("Return value", "Type", "Returned", "Description"), returns),
    ]
    return "\n\n".join(filter(None, parts))


def _load_fragment(name: str) -> Spec:
    file, _, section = name.removeprefix("rendimiento.addons.").partition(".")
    return _load_constant(ROOT / f"plugins/doc_fragments/{file}.py", section.upper() or "DOCUMENTATION")


def _load_constant(path: Path, name: str) -> Spec:
    """Parse the YAML in a string constant without importing the file."""
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == name:
            return dict(yaml.safe_load(ast.literal_eval(node.value)))
    raise ValueError(f"{path}: {name} is not defined")


def _walk_options(options: Spec, prefix: str = "") -> Iterator[tuple[str, Spec]]:
    for name, option in options.items():
        yield prefix + name, option
        children = option.get("suboptions") or option.get("contains") or {}
        yield from _walk_options(children, prefix + name + ("[]." if option["type"] == "list" else ".NAME."))


def _format_options(title: str, options: Spec) -> str:
    rows = [
        (f"`{name}`", _format_option_type(option), _format_default(option), _format_description(option))
        for name, option in _walk_options(options)
    ]
    return _format_table((title, "Type", "Default", "Description"), rows)


def _format_option_type(option: Spec) -> str:
    return f"list of {_format_type(option['elements'])}" if "elements" in option else _format_type(option["type"])


def _join_description(option: Spec) -> str:
    description = option["description"]
    return description if isinstance(description, str) else " ".join(description)


def _format_description(option: Spec) -> str:
    text = _format_text(_join_description(option))
    # Most descriptions already explain each choice.
    is_explained = all(f"`{choice}`" in text for choice in option.get("choices", ()))
    return text if is_explained else text + _format_choices(option["choices"])


def _format_text(text: str) -> str:
    """Convert Ansible's markup, such as `C(helm)`, to Markdown."""
    text = re.sub(r"\bO\(rendimiento\.addons\.(\w+)#module:([^)]+)\)", r"[`\2`](#\1)", text)
    text = re.sub(r"\bM\(rendimiento\.addons\.(\w+)\)", r"[`\1`](#\1)", text)
    text = re.sub(r"\bB\(((?:[^()]|\([^()]*\))+)\)", r"**\1**", text)
    return re.sub(r"\b(?:[CEIOV]|RV)\(([^)]+)\)", r"`\1`", text)


# Markdown


def _format_type(name: str) -> str:
    return _TYPE_NAMES.get(name, "any" if name == "raw" else name)


def _format_default(field: Spec) -> str:
    if field.get("required") is True:
        return "Required"
    value = field.get("default")
    return "" if value in (None, "", []) else f"`{value if isinstance(value, str) else json.dumps(value)}`"


def _format_choices(choices: list[str] | None) -> str:
    return f" Values: {', '.join(f'`{choice}`' for choice in choices if choice)}." if choices else ""


def _format_list(items: Iterable[str]) -> str:
    return "\n".join(_wrap(f"- {_format_text(item)}", indent="  ") for item in items)


def _format_table(header: tuple[str, ...], rows: Iterable[tuple[str, ...]]) -> str:
    lines = [header, ("---",) * len(header), *rows]
    return "\n".join("| " + " | ".join(cell.replace("|", r"\|") for cell in line) + " |" for line in lines)


def _wrap(text: str, indent: str = "") -> str:
    return textwrap.fill(text, 120, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False)


if __name__ == "__main__":
    for page, content in generate_pages().items():
        if content != page.read_text():
            page.write_text(content)
            print(f"Updated {page.relative_to(ROOT)}")
