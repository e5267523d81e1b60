"""Compare the module and role documentation with the code."""

from __future__ import annotations

import ast
import importlib
import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml

ROOT = Path(__file__).parents[2]
PLUGINS = ROOT / "plugins"
ROLE = ROOT / "roles/addon"
COLLECTION = "rendimiento.addons"
MODULES = sorted(path.stem for path in (PLUGINS / "modules").glob("addon_*.py"))
ENTRY_POINTS = {path.stem: path for path in (PLUGINS / "module_utils/entry_points").glob("*/addon_*.py")}
WITHOUT_DIFFS = {
    "addon_catalog", "addon_definitions", "addon_info", "addon_mark_uninstall", "addon_render", "addon_request_sync",
    "addon_status",
}  # fmt: skip
SHOWS_DIFFS = {*MODULES} - WITHOUT_DIFFS


@pytest.fixture(scope="module")
def documentation() -> dict[str, Any]:
    """Return the documentation of all modules, with fragments, as ansible-doc parses it."""
    names = [f"{COLLECTION}.{name}" for name in MODULES]
    result = subprocess.run(
        [sys.executable, "-m", "ansible", "doc", "--json", "--type", "module", *names],
        env={**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(ROOT / "collections")},
        capture_output=True,
        text=True,
        check=True,
    )
    pages: dict[str, Any] = json.loads(result.stdout)
    return {name.rpartition(".")[2]: entry for name, entry in pages.items()}


def import_entry_point(name: str) -> Any:
    package = ".".join(ENTRY_POINTS[name].parent.relative_to(ROOT).parts)
    return importlib.import_module(f"ansible_collections.{COLLECTION}.{package}.{name}")


def argument_spec(name: str) -> dict[str, dict[str, Any]]:
    spec: dict[str, dict[str, Any]] = import_entry_point(name).ARGUMENT_SPEC
    return spec


def comparable_properties(option: dict[str, Any]) -> dict[str, Any]:
    """Return the properties of an option that both the documentation and the argument spec define."""
    return {
        "type": option.get("type", "str"),
        "elements": option.get("elements"),
        "required": option.get("required", False),
        "default": option.get("default"),
        "choices": option.get("choices"),
        "aliases": option.get("aliases") or [],
    }


@pytest.mark.parametrize("name", MODULES)
def test_documented_options_match_argument_spec(name: str, documentation: dict[str, Any]) -> None:
    documented = {
        option: comparable_properties(entry) for option, entry in documentation[name]["doc"]["options"].items()
    }
    assert documented == {option: comparable_properties(entry) for option, entry in argument_spec(name).items()}


@pytest.mark.parametrize("name", MODULES)
def test_environment_variable_fallbacks_are_documented(name: str, documentation: dict[str, Any]) -> None:
    for option, entry in argument_spec(name).items():
        text = " ".join(documentation[name]["doc"]["options"][option]["description"])
        for variable in entry["fallback"][1] if "fallback" in entry else []:
            assert f"E({variable})" in text, f"{option} does not mention {variable}"


@pytest.mark.parametrize("name", MODULES)
def test_documented_return_values_match_results(name: str, documentation: dict[str, Any]) -> None:
    names = import_entry_point(name).RETURNS
    groups = [names] if isinstance(names, tuple) else names.values()
    assert documentation[name]["return"].keys() == {"reason"}.union(*groups)


# tests/unit/entry_points/test_addon_status.py checks each state of addon_status.
@pytest.mark.parametrize("name", [name for name in MODULES if name != "addon_status"])
@pytest.mark.case("B70")
def test_failed_step_returns_same_keys_as_successful_step(name: str) -> None:
    names = import_entry_point(name).RETURNS
    assert set(names) == returned_values(name) | ({"diff"} if name in SHOWS_DIFFS else set())


@pytest.mark.parametrize("name", MODULES)
def test_documented_attributes_match_check_and_diff_support(name: str, documentation: dict[str, Any]) -> None:
    attributes = documentation[name]["doc"]["attributes"]
    assert attributes["check_mode"]["support"] == "full"
    assert (attributes["diff_mode"]["support"] == "full") == (name in SHOWS_DIFFS) == ("diff" in result_arguments(name))
    assert attributes["action_group"]["membership"] == [f"{COLLECTION}.addon"]
    assert all("support" in attribute for attribute in attributes.values())


@pytest.mark.parametrize("name", MODULES)
def test_examples_use_existing_options(name: str, documentation: dict[str, Any]) -> None:
    specs = {f"{COLLECTION}.{module}": argument_spec(module) for module in MODULES}
    tasks = list(_walk_maps(yaml.safe_load(documentation[name]["examples"])))
    assert any(f"{COLLECTION}.{name}" in task for task in tasks)
    for task in tasks:
        for module in task.keys() & specs.keys():
            assert (task[module] or {}).keys() <= specs[module].keys()


def test_every_module_has_action_entry_point_and_group_membership() -> None:
    runtime = yaml.safe_load((ROOT / "meta/runtime.yml").read_text())
    assert runtime["action_groups"] == {"addon": MODULES}
    assert sorted(path.stem for path in (PLUGINS / "action").glob("*.py")) == MODULES
    assert sorted(ENTRY_POINTS) == MODULES


# The role


@pytest.fixture(scope="module")
def role_defaults() -> dict[str, Any]:
    defaults: dict[str, Any] = yaml.safe_load((ROLE / "defaults/main.yml").read_text())
    return defaults


def test_role_argument_spec_matches_defaults(role_defaults: dict[str, Any]) -> None:
    options = yaml.safe_load((ROLE / "meta/argument_specs.yml").read_text())["argument_specs"]["main"]["options"]
    assert {name: option["default"] for name, option in options.items() if not option.get("required")} == role_defaults
    assert all(name.startswith("addon_") for name in options)


def test_role_uses_exactly_its_declared_arguments(role_defaults: dict[str, Any]) -> None:
    options = yaml.safe_load((ROLE / "meta/argument_specs.yml").read_text())["argument_specs"]["main"]["options"]
    tasks = "".join(path.read_text() for path in sorted((ROLE / "tasks").glob("*.yml")))
    assert set(re.findall(r"{{ *(addon_\w+)", tasks)) == options.keys()


# Source inspection


def find_result_calls(name: str) -> list[ast.Call]:
    """Return the `Result(...)` calls of an entry point."""
    tree = ast.parse(ENTRY_POINTS[name].read_text())
    calls = [node for node in ast.walk(tree) if isinstance(node, ast.Call)]
    return [call for call in calls if isinstance(call.func, ast.Name) and call.func.id == "Result"]


def result_arguments(name: str) -> set[str]:
    return {keyword.arg for call in find_result_calls(name) for keyword in call.keywords if keyword.arg}


def returned_values(name: str) -> set[str]:
    names: set[str] = set()
    for call in find_result_calls(name):
        for keyword in call.keywords:
            if keyword.arg == "values":
                assert isinstance(keyword.value, ast.Dict)
                names |= {str(key.value) for key in keyword.value.keys if isinstance(key, ast.Constant)}
    return names


def _walk_maps(value: Any) -> Any:
    if isinstance(value, dict):
        yield value
    for item in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        yield from _walk_maps(item)
