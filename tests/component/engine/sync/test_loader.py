"""Tests for reading add-on definition files from a git repository."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import RepositoryError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.loader import (
    DefinitionFiles,
    load_definition_files,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import Checkout
from tests.component.gitops import Repository


def make_yaml(name: str, **fields: str) -> str:
    lines = {"name": name, "namespace": "web", "git": "{path: x}", **fields}
    return "".join(f"{key}: {value}\n" for key, value in lines.items())


def load(repository: Repository, files: dict[str, str | bytes], path: str = "addons") -> DefinitionFiles:
    repository.commit({f"addons/{name}": content for name, content in files.items()})
    return load_definition_files(Checkout.open(str(repository.path)), path)


@pytest.mark.parametrize(
    ("files", "valid", "invalid"),
    [
        ({"a.yaml": make_yaml("a"), "b.yml": make_yaml("b"), "c.txt": "x", "sub/d.yaml": make_yaml("d")},
         ["a", "b"], {}),
        ({"a.yaml": make_yaml("a"), "b.yaml": make_yaml("b", bad="1")}, ["a"],
         {"addons/b.yaml": ("b", "addons/b.yaml: bad: unknown field")}),
        ({"a.yaml": make_yaml("a"), "b.yaml": make_yaml("a")}, [],
         {"addons/a.yaml": ("a", "addons/a.yaml, addons/b.yaml: duplicate add-on name \"a\"")}),
        # The invalid file may be the intended one, so neither is used.
        ({"a.yaml": make_yaml("a"), "b.yaml": make_yaml("a", bad="1")}, [],
         {"addons/a.yaml": ("a", "addons/a.yaml, addons/b.yaml: duplicate add-on name \"a\""),
          "addons/b.yaml": ("a", "addons/b.yaml: bad: unknown field")}),
        ({"a.yaml": "{"}, [], {"addons/a.yaml": ("", "addons/a.yaml:2: ")}),
        ({"a.yaml": b"name: a\ntitle: \xff\n"}, [],
         {"addons/a.yaml": ("a", "addons/a.yaml: invalid UTF-8")}),
        ({"a.yaml": make_yaml("a", title="\ufffd")}, ["a"], {}),
        ({"a.yaml": ""}, [], {"addons/a.yaml": ("", "addons/a.yaml: ")}),
    ],
)  # fmt: skip
def test_separates_valid_and_invalid_definition_files(
    repository: Repository, files: dict[str, str | bytes], valid: list[str], invalid: dict[str, tuple[str, str]]
) -> None:
    loaded = load(repository, files)
    assert sorted(loaded.valid) == valid
    errors = {entry.file: (entry.name, entry.message) for entry in loaded.invalid}
    assert errors.keys() == invalid.keys()
    for file, (name, prefix) in invalid.items():
        assert errors[file][0] == name
        assert errors[file][1].startswith(prefix)


@pytest.mark.case("B54")
def test_reads_only_visible_top_level_yaml_files(repository: Repository) -> None:
    loaded = load(
        repository,
        {
            "a.yaml": make_yaml("a"),
            "b.yml": make_yaml("b"),
            "C.YAML": make_yaml("c"),
            ".hidden.yaml": make_yaml("hidden"),
            "d.yaml~": make_yaml("d"),
            "e.json": '{"name": "e"}',
            "README.md": "# Add-ons",
            "sub/f.yaml": make_yaml("f"),
            ".gitkeep": "",
        },
    )
    assert (sorted(loaded.valid), loaded.invalid) == (["a", "b", "c"], [])
    assert loaded.ignored == [".hidden.yaml", "README.md", "d.yaml~", "e.json", "sub/"]


@pytest.mark.case("B54")
def test_duplicate_addon_name_error_names_both_files(repository: Repository) -> None:
    loaded = load(repository, {"a.yaml": make_yaml("a"), "a.yml": make_yaml("a"), "b.yml": make_yaml("b")})
    assert sorted(loaded.valid) == ["b"]
    assert [(entry.name, entry.message) for entry in loaded.invalid] == [
        ("a", 'addons/a.yaml, addons/a.yml: duplicate add-on name "a"')
    ]


@pytest.mark.case("B56")
def test_definitions_do_not_support_variables(repository: Repository) -> None:
    loaded = load(
        repository,
        {"a.yaml": make_yaml("a", variables="{CLUSTER: c1}"), "b.yaml": make_yaml("b", title="'${CLUSTER}'")},
    )
    assert [entry.message for entry in loaded.invalid] == [
        "addons/a.yaml: variables: unknown field. Did you mean values?"
    ]
    assert loaded.valid["b"].definition.title == "${CLUSTER}"


def test_rejects_symlinked_definition_file(repository: Repository) -> None:
    repository.write({"real.yaml": make_yaml("a")})
    (repository.path / "addons").mkdir()
    (repository.path / "addons/a.yaml").symlink_to("../real.yaml")
    loaded = load(repository, {})
    assert [(entry.file, entry.name, entry.message) for entry in loaded.invalid] == [
        ("addons/a.yaml", "", "addons/a.yaml: symbolic links are not supported. Use a regular file.")
    ]


@pytest.mark.parametrize(
    ("path", "message"),
    [
        ("nowhere", "No add-on was removed"),
        ("addons/a.yaml", "directory"),
        ("../other", "inside addon_repo"),
        ("/etc", "inside addon_repo"),
        ("addons/../../etc", "inside addon_repo"),
    ],
)
def test_rejects_invalid_addon_path(repository: Repository, path: str, message: str) -> None:
    with pytest.raises(RepositoryError) as caught:
        load(repository, {"a.yaml": make_yaml("a")}, path)
    assert message in str(caught.value)


@pytest.mark.parametrize(
    ("depends_on", "rejected"),
    [
        ({"a": "[b]", "b": "[]"}, {}),
        ({"a": "[missing]", "b": "[a]"}, {"a": "addons/a.yaml: dependsOn: no definition file for missing"}),
        ({"a": "[x, z]"}, {"a": "addons/a.yaml: dependsOn: no definition file for x, z"}),
    ],
)
def test_rejects_dependency_on_undefined_addon(
    repository: Repository, depends_on: dict[str, str], rejected: dict[str, str]
) -> None:
    loaded = load(repository, {f"{name}.yaml": make_yaml(name, dependsOn=names) for name, names in depends_on.items()})
    loaded.resolve_dependencies()
    assert {entry.name: entry.message for entry in loaded.invalid} == rejected
    assert loaded.valid.keys() == depends_on.keys() - rejected.keys()


def test_dependency_on_invalid_definition_is_not_second_error(repository: Repository) -> None:
    loaded = load(repository, {"a.yaml": make_yaml("a", dependsOn="[b]"), "b.yaml": make_yaml("b", bad="1")})
    assert loaded.resolve_dependencies() == ["a"]


def test_sorts_by_dependencies_and_rejects_cycles(repository: Repository) -> None:
    depends_on = {"a": "[b]", "b": "[]", "c": "[d]", "d": "[c]"}
    loaded = load(repository, {f"{name}.yaml": make_yaml(name, dependsOn=names) for name, names in depends_on.items()})
    assert loaded.resolve_dependencies() == ["b", "a"]
    assert {entry.name for entry in loaded.invalid} == {"c", "d"}
