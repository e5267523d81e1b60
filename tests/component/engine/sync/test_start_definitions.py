"""Tests for reading add-on definition files from a git repository."""

from __future__ import annotations

import getpass
import os
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.resource import Record
from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheFolder
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import CacheError, RepositoryError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import RunDirectory, RunOptions
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync import start as definitions
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.loader import (
    DefinitionFiles,
    read_definition_files,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import AccessOptions
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import Checkout
from tests.component.gitops import Repository


def text(name: str, **fields: str) -> str:
    lines = {"name": name, "namespace": "web", "git": "{path: x}", **fields}
    return "".join(f"{key}: {value}\n" for key, value in lines.items())


def record(name: str, file: str = "", *, from_git: bool = True) -> Record:
    labels = {"rendimiento.ai/gitops": "true"} if from_git else {}
    annotations = {"rendimiento.ai/source": f"{file or f'addons/{name}.yaml'}@abc"}
    return Record(name, "u", "1", 1, labels, annotations)


def read(repository: Repository, files: dict[str, str | bytes], path: str = "addons") -> DefinitionFiles:
    repository.commit({f"addons/{name}": content for name, content in files.items()})
    return read_definition_files(Checkout.open(str(repository.path)), path)


@pytest.mark.parametrize(
    ("files", "valid", "invalid"),
    [
        ({"a.yaml": text("a"), "b.yml": text("b"), "c.txt": "x", "sub/d.yaml": text("d")}, ["a", "b"], {}),
        ({"a.yaml": text("a"), "b.yaml": text("b", bad="1")}, ["a"],
         {"addons/b.yaml": ("b", "addons/b.yaml: bad: unknown field")}),
        ({"a.yaml": text("a"), "b.yaml": text("a")}, [],
         {"addons/a.yaml": ("a", "addons/a.yaml, addons/b.yaml: name: a is defined more than once")}),
        # The invalid file may be the intended one, so neither is used.
        ({"a.yaml": text("a"), "b.yaml": text("a", bad="1")}, [],
         {"addons/a.yaml": ("a", "addons/a.yaml, addons/b.yaml: name: a is defined more than once"),
          "addons/b.yaml": ("a", "addons/b.yaml: bad: unknown field")}),
        ({"a.yaml": "{"}, [], {"addons/a.yaml": ("", "addons/a.yaml:2: not valid YAML: *")}),
        ({"a.yaml": b"name: a\ntitle: \xff\n"}, [],
         {"addons/a.yaml": ("a", "addons/a.yaml: not UTF-8 text. Save it as UTF-8.")}),
        ({"a.yaml": text("a", title="\ufffd")}, ["a"], {}),
        ({"a.yaml": ""}, [], {"addons/a.yaml": ("", "addons/a.yaml: nothing in it")}),
    ],
)  # fmt: skip
def test_separates_valid_and_invalid_definition_files(
    repository: Repository, files: dict[str, str | bytes], valid: list[str], invalid: dict[str, tuple[str, str]]
) -> None:
    found = read(repository, files)
    assert sorted(found.valid) == valid
    seen = {item.file: (item.name, item.reason) for item in found.invalid}
    assert seen.keys() == invalid.keys()
    for file, (name, reason) in invalid.items():
        assert seen[file][0] == name
        assert seen[file][1].startswith(reason.removesuffix("*"))


@pytest.mark.case("B54")
def test_reads_only_visible_top_level_yaml_files(repository: Repository) -> None:
    found = read(
        repository,
        {
            "a.yaml": text("a"),
            "b.yml": text("b"),
            "C.YAML": text("c"),
            ".hidden.yaml": text("hidden"),
            "d.yaml~": text("d"),
            "e.json": '{"name": "e"}',
            "README.md": "# Add-ons",
            "sub/f.yaml": text("f"),
            ".gitkeep": "",
        },
    )
    assert (sorted(found.valid), found.invalid) == (["a", "b", "c"], [])
    assert found.ignored == [".hidden.yaml", "README.md", "d.yaml~", "e.json", "sub/"]


@pytest.mark.case("B54")
def test_duplicate_addon_name_error_names_both_files(repository: Repository) -> None:
    found = read(repository, {"a.yaml": text("a"), "a.yml": text("a"), "b.yml": text("b")})
    assert sorted(found.valid) == ["b"]
    assert [(item.name, item.reason) for item in found.invalid] == [
        ("a", "addons/a.yaml, addons/a.yml: name: a is defined more than once")
    ]


@pytest.mark.case("B56")
def test_definitions_do_not_support_variables(repository: Repository) -> None:
    found = read(
        repository, {"a.yaml": text("a", variables="{CLUSTER: c1}"), "b.yaml": text("b", title="'${CLUSTER}'")}
    )
    assert [item.reason for item in found.invalid] == ["addons/a.yaml: variables: unknown field. Did you mean values?"]
    assert found.valid["b"].definition.title == "${CLUSTER}"


def test_rejects_symlinked_definition_file(repository: Repository) -> None:
    repository.write({"real.yaml": text("a")})
    (repository.path / "addons").mkdir()
    (repository.path / "addons/a.yaml").symlink_to("../real.yaml")
    found = read(repository, {})
    assert [(item.file, item.name, item.reason) for item in found.invalid] == [
        ("addons/a.yaml", "", "addons/a.yaml: is a symbolic link. Give a file.")
    ]


@pytest.mark.parametrize(
    ("path", "message"),
    [
        (
            "nowhere",
            "has no such folder. Give the folder with the definition files as addon_path; nothing was removed.",
        ),
        ("addons/a.yaml", "is a file, a folder is needed"),
        ("../other", "addon_path is a folder inside addon_repo"),
        ("/etc", "addon_path is a folder inside addon_repo"),
        ("addons/../../etc", "addon_path is a folder inside addon_repo"),
    ],
)
def test_rejects_invalid_addon_path(repository: Repository, path: str, message: str) -> None:
    with pytest.raises(RepositoryError) as caught:
        read(repository, {"a.yaml": text("a")}, path)
    assert message in str(caught.value)


@pytest.mark.parametrize(
    ("depends_on", "refused"),
    [
        ({"a": "[b]", "b": "[]"}, {}),
        ({"a": "[nobody]", "b": "[a]"}, {"a": "addons/a.yaml: dependsOn: no file defines nobody"}),
        ({"a": "[x, z]"}, {"a": "addons/a.yaml: dependsOn: no file defines x, z"}),
    ],
)
def test_rejects_dependency_on_undefined_addon(
    repository: Repository, depends_on: dict[str, str], refused: dict[str, str]
) -> None:
    found = read(repository, {f"{name}.yaml": text(name, dependsOn=names) for name, names in depends_on.items()})
    found.refuse_unknown_dependencies()
    assert {item.name: item.reason for item in found.invalid} == refused
    assert found.valid.keys() == depends_on.keys() - refused.keys()


def test_dependency_on_invalid_definition_is_not_second_error(repository: Repository) -> None:
    found = read(repository, {"a.yaml": text("a", dependsOn="[b]"), "b.yaml": text("b", bad="1")})
    found.refuse_unknown_dependencies()
    assert list(found.valid) == ["a"]


def test_user_name_falls_back_to_uid(monkeypatch: pytest.MonkeyPatch) -> None:
    """OpenShift and AWX containers run with a UID that is not in /etc/passwd."""
    assert definitions._user() == getpass.getuser()
    for name in ("LOGNAME", "USER", "LNAME", "USERNAME"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setattr(os, "getuid", lambda: 1234567890)
    assert definitions._user() == "uid 1234567890"


def test_source_annotation_keeps_commit_while_definition_is_unchanged(repository: Repository, tmp_path: Path) -> None:
    first = repository.commit({"addons/a.yaml": text("a")})
    checkout = Checkout.open(str(repository.path))
    (sourced,) = read_definition_files(checkout, "addons").valid.values()
    assert definitions._source(checkout, sourced, None) == f"addons/a.yaml@{first}"
    seen = record("a")
    seen.annotations["rendimiento.ai/source"] = f"addons/a.yaml@{first}"
    repository.commit({"other.yaml": ""})
    later = Checkout.open(str(repository.path))
    assert definitions._source(later, sourced, seen) == f"addons/a.yaml@{first}"
    changed = repository.commit({"addons/a.yaml": text("a", title="new")})
    latest = Checkout.open(str(repository.path))
    (sourced,) = read_definition_files(latest, "addons").valid.values()
    assert definitions._source(latest, sourced, seen) == f"addons/a.yaml@{changed}"
    # A shallow clone lacks the commit, so only the specs can be compared.
    seen.annotations["rendimiento.ai/source"] = f"addons/a.yaml@{'0' * 40}"
    assert definitions._source(latest, sourced, seen) == f"addons/a.yaml@{changed}"
    seen.spec = {**sourced.definition.to_spec(), "syncRequest": 3}
    assert definitions._source(latest, sourced, seen) == f"addons/a.yaml@{'0' * 40}"


def test_commit_lookup_handles_full_shallow_and_remote_repositories(repository: Repository, tmp_path: Path) -> None:
    first, second = repository.commit({"x": "1"}), repository.commit({"x": "2"})
    shallow = tmp_path / "shallow"
    repository.git("clone", "--quiet", "--depth", "1", f"file://{repository.path}", str(shallow))
    known = {}
    for repo in (str(repository.path), str(shallow), f"file://{repository.path}"):
        request = made_request(repo, tmp_path / "cache")
        checkout = definitions._checkout(request, CacheFolder.open(str(tmp_path / "cache")))
        has_commit = definitions._has_commit(request, checkout)
        known[repo] = [has_commit(commit) for commit in (first, second, "1" * 40)]
    assert list(known.values()) == [
        [True, True, False],
        # A shallow checkout cannot rule out a commit. A repository given by URL is queried.
        [True, True, True],
        [True, True, False],
    ]
    (tmp_path / "cache").chmod(0o777)
    with pytest.raises(CacheError, match="is open to other users"):
        has_commit(first)


def test_rejects_bare_repository_inside_checkout_as_addon_repo(repository: Repository) -> None:
    repository.commit({"x": "1"})
    place = repository.path / "clusters/prod"
    repository.git("clone", "--quiet", "--bare", str(repository.path), str(place))
    cache = repository.path.parent / "cache"
    with pytest.raises(RepositoryError, match="is a bare repository inside of the checkout"):
        definitions._checkout(made_request(str(place), cache), CacheFolder(cache))


def made_request(repo: str, cache: Path) -> definitions.DefinitionsRequest:
    options = RunOptions("rendimiento-system", cache=str(cache))
    return definitions.DefinitionsRequest(repo, "", "addons", AccessOptions(), options, False, 0, print)


@pytest.mark.parametrize("repo", ["$GITOPS", "${GITOPS}", "~/gitops"])
def test_expands_variables_and_home_in_repository_path(
    repository: Repository, monkeypatch: pytest.MonkeyPatch, repo: str
) -> None:
    commit = repository.commit({"x": "1"})
    monkeypatch.setenv("GITOPS", str(repository.path))
    monkeypatch.setenv("HOME", str(repository.path.parent))
    cache = repository.path.parent / "cache"
    assert definitions._checkout(made_request(repo, cache), CacheFolder(cache)).commit == commit


def test_falls_back_to_run_directory_when_default_cache_is_unusable(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    run = RunDirectory(tmp_path / "run")
    run.path.mkdir()
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "home"))
    (tmp_path / "home").write_text("no folder")
    warnings: list[str] = []
    assert definitions._cache("", run, warnings).path == tmp_path / "run" / "cache"
    (warning,) = warnings
    assert warning.startswith("nothing is kept for the next run: ")
    with pytest.raises(CacheError):
        definitions._cache(str(tmp_path / "home" / "x"), run, warnings)
