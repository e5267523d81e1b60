"""Tests for exporting the files of a commit to a directory."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import RepositoryError
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.export import (
    export_tree,
    find_common_directory,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import Checkout
from tests.component.gitops import Repository


@pytest.fixture
def destination(tmp_path: Path) -> Path:
    """Return a nested directory, so that tests can detect files written outside it."""
    path = tmp_path / "around/export"
    path.mkdir(parents=True)
    return path


def export(repository: Repository, destination: Path, path: str = ".") -> list[tuple[str, str]]:
    return export_tree(Checkout(repository.path, "", repository.head()), path, destination)


def contents(destination: Path) -> dict[str, bytes | str]:
    """Return the content of each file and the target of each symlink."""
    files: dict[str, bytes | str] = {}
    for path in destination.rglob("*"):
        name = str(path.relative_to(destination))
        if path.is_symlink():
            files[name] = str(path.readlink())
        elif path.is_file():
            files[name] = path.read_bytes()
    return files


def commit_objects(repository: Repository, entries: list[tuple[str, str, str]]) -> None:
    """Commit a tree without validation. Each entry is a mode, a name, and the content or a tree ID."""
    lines = b""
    for mode, name, content in entries:
        object_id = content
        if mode != "40000":
            (repository.path / "blob").write_text(content)
            object_id = repository.git("hash-object", "-w", "blob")
        lines += f"{mode} {name}".encode() + b"\0" + bytes.fromhex(object_id)
    (repository.path / "tree").write_bytes(lines)
    tree = repository.git("hash-object", "-w", "-t", "tree", "--literally", "tree")
    commit = repository.git("commit-tree", "-m", "hostile", tree)
    repository.git("update-ref", "refs/heads/main", commit)


FILES: dict[str, str | bytes] = {
    "app/crlf.txt": b"a\r\nb\r\n",
    "app/lf.txt": b"a\nb\n",
    "app/binary": bytes(range(256)) * 300,
    "app/empty": b"",
    "app/version.txt": b"$Format:%H$ $Id$\n",
    "app/kept-out.txt": b"kept out of archives",
    "app/pointer.bin": b"version https://git-lfs.github.com/spec/v1\n",
    "app/deep/er/x.yaml": b"x",
    "app/with space.yaml": b"space",
    "app/é ü 日本.yaml": "é".encode(),
    "app/a\tb\nc.yaml": b"odd",
    'app/"quoted" \\.yaml': b"q",
    "app/-n": b"option",
    "app/.gitignore": b"*.tmp\n",
    "other/y.yaml": b"y",
}


def test_exports_exact_blob_contents_despite_attributes(repository: Repository, destination: Path) -> None:
    repository.commit(FILES)
    attributes = "* text eol=crlf ident\n*.txt export-subst\nkept-out.txt export-ignore\n*.bin filter=lfs\n"
    repository.git("config", "filter.lfs.smudge", "echo smudged")
    repository.git("config", "core.autocrlf", "true")
    repository.write({".gitattributes": attributes})
    repository.git("add", ".gitattributes")
    repository.git("commit", "--quiet", "--message", "attributes")
    assert export(repository, destination) == []
    assert contents(destination) == {**FILES, ".gitattributes": attributes.encode()}


@pytest.mark.parametrize("path", ["app", "app/", "./app", ".//app/."])
def test_exports_only_files_below_path(path: str, repository: Repository, destination: Path) -> None:
    repository.commit({**FILES, "application/x": "not below app"})
    assert export(repository, destination, path) == []
    assert contents(destination) == {name: content for name, content in FILES.items() if name.startswith("app/")}


def test_export_paths_are_relative_to_checkout_subdirectory(repository: Repository, destination: Path) -> None:
    repository.commit({"clusters/prod/app/x": "x", "clusters/dev/app/y": "y"})
    export_tree(Checkout.open(str(repository.path / "clusters/prod")), ".", destination)
    assert contents(destination) == {"app/x": b"x"}


def test_exports_older_commit_of_bare_repository(repository: Repository, destination: Path, tmp_path: Path) -> None:
    first = repository.commit({"app/x": "first"})
    repository.commit({"app/x": "second"})
    repository.git("clone", "--quiet", "--bare", str(repository.path), str(tmp_path / "bare"))
    export_tree(Checkout.open(str(tmp_path / "bare"), first), "app", destination)
    assert contents(destination) == {"app/x": b"first"}


def test_export_keeps_executable_bit_and_is_private(repository: Repository, destination: Path) -> None:
    repository.write({"app/run": "#!/bin/sh\n", "app/text": ""})
    (repository.path / "app/run").chmod(0o755)
    repository.commit({})
    previous_umask = os.umask(0)
    try:
        export(repository, destination)
    finally:
        os.umask(previous_umask)
    modes = {name: (destination / name).stat().st_mode & 0o7777 for name in ("app", "app/run", "app/text")}
    assert modes == {"app": 0o700, "app/run": 0o700, "app/text": 0o600}


def test_exports_file_names_that_are_not_utf8(repository: Repository, destination: Path) -> None:
    repository.path.joinpath("f").mkdir()
    Path(os.fsdecode(os.fsencode(repository.path) + b"/f/caf\xe9")).write_bytes(b"content")
    Path(os.fsdecode(os.fsencode(repository.path) + b"/f/l\xe9")).symlink_to("nowh\udce9re")
    repository.commit({})
    assert export(repository, destination) == [("f/l\\xe9", "nowh\\xe9re")]
    assert [(os.fsencode(path.name), path.read_bytes()) for path in (destination / "f").iterdir()] == [
        (b"caf\xe9", b"content")
    ]


def test_export_skips_submodules(repository: Repository, destination: Path) -> None:
    commit = repository.commit({"app/x": "x"})
    repository.git("update-index", "--add", "--cacheinfo", f"160000,{commit},app/module")
    repository.git("commit", "--quiet", "--message", "module")
    assert export(repository, destination, "app") == []
    assert contents(destination) == {"app/x": b"x"}


LINKS_INSIDE = [
    "x",
    "./x",
    "sub",
    "sub/",
    "sub/y",
    "sub/../x",
    "../app/x",
    "../app/sub//y",
    ".",
    "to-sub/y",
    "to-sub/../x",
    "chain",
    "sub/up/x",
    "..",
    "../other/z",
]
LINKS_OUTSIDE_OR_BROKEN = [
    "../..",
    "../../app/x",
    "../../around-it",
    "/etc/passwd",
    "/",
    "nowhere",
    "x/",
    "x/.",
    "x/../x",
    "nowhere/../x",
    "sub/y/../x",
    "loop-a",
    "to-outside",
    "to-outside/app/x",
    "to-nowhere",
    "to-sub/../../x",
]


def test_exports_symlink_only_if_it_resolves_inside_export(repository: Repository, destination: Path) -> None:
    written = {f"good-{index}": target for index, target in enumerate(LINKS_INSIDE)}
    written |= {"to-sub": "sub", "chain": "chained", "chained": "to-sub/y", "sub/up": ".."}
    skipped = {f"bad-{index}": target for index, target in enumerate(LINKS_OUTSIDE_OR_BROKEN)}
    skipped |= {"self": "self", "loop-a": "loop-b", "loop-b": "loop-a"}
    skipped |= {"to-outside": "../../export", "to-nowhere": "to-nothing"}
    repository.write({"app/x": "x", "app/sub/y": "y", "other/z": "z"})
    for name, target in (written | skipped).items():
        (repository.path / "app" / name).symlink_to(target)
    repository.commit({})
    (destination.parent / "x").write_text("outside")

    assert dict(export(repository, destination)) == {f"app/{name}": target for name, target in skipped.items()}

    # Path.readlink() would remove a trailing slash.
    links = {path: os.readlink(path) for path in destination.rglob("*") if path.is_symlink()}  # noqa: PTH115
    assert links == {destination / "app" / name: target for name, target in written.items()}
    for path in destination.rglob("*"):
        assert path.resolve(strict=True).is_relative_to(destination)


def test_export_skips_symlinks_that_leave_exported_path(repository: Repository, destination: Path) -> None:
    repository.write({"app/base/x": "x", "app/prod/y": "y", "app/prod/charts/c": "c"})
    for name, target in {
        "base": "../base", "x": "../base/x", "self": "../prod/y", "all": "..", "inner": "charts/../y",
    }.items():  # fmt: skip
        (repository.path / "app/prod" / name).symlink_to(target)
    repository.commit({})
    assert export(repository, destination, "app/prod") == [
        ("app/prod/all", ".."), ("app/prod/base", "../base"), ("app/prod/self", "../prod/y"),
        ("app/prod/x", "../base/x"),
    ]  # fmt: skip
    assert contents(destination) == {
        "app/prod/y": b"y", "app/prod/charts/c": b"c", "app/prod/inner": "charts/../y",
    }  # fmt: skip


def test_export_skips_symlink_chains_longer_than_40(repository: Repository, destination: Path) -> None:
    repository.write({"x": "x"})
    for number in range(60):
        (repository.path / f"l{number}").symlink_to(f"l{number - 1}" if number else "x")
    repository.commit({})
    skipped = export(repository, destination)
    assert sorted(int(link[1:]) for link, _ in skipped) == list(range(40, 60))
    assert (destination / "l39").read_text() == "x"


@pytest.mark.parametrize("name", ["..", ".git", ".GIT", "../x", "a/../../x", "/absolute", "a/.git", ".git/hooks"])
def test_export_rejects_unsafe_file_names(name: str, repository: Repository, destination: Path) -> None:
    repository.commit({})
    target = str(destination.parent / "absolute") if name == "/absolute" else name
    commit_objects(repository, [("100644", target, "hostile")])
    with pytest.raises(RepositoryError) as caught:
        export(repository, destination)
    assert str(caught.value).endswith("unsafe file path. Remove the file from git.")
    assert contents(destination.parent) == {}


def test_export_rejects_unsafe_directory_names(repository: Repository, destination: Path) -> None:
    repository.commit({"x": "hostile"})
    tree = repository.git("rev-parse", "HEAD^{tree}")
    for name in ("..", ".git"):
        commit_objects(repository, [("40000", name, tree)])
        with pytest.raises(RepositoryError, match=f"{name}/x: unsafe"):
            export(repository, destination)
        assert contents(destination.parent) == {}


def test_export_never_writes_through_symlink(repository: Repository, destination: Path) -> None:
    repository.commit({"x": "hostile"})
    tree = repository.git("rev-parse", "HEAD^{tree}")
    outside = destination.parent / "outside"
    outside.mkdir()
    for target in (str(outside), "../outside", "b"):
        for entries in (
            [("120000", "a", target), ("40000", "a", tree), ("100644", "b", "")],
            [("100644", "a", "first"), ("120000", "a", f"{target}/x")],
            [("100644", "a", "first"), ("100644", "a", "second")],
            [("100644", "a", "first"), ("40000", "a", tree)],
        ):
            commit_objects(repository, entries)
            inside = destination / f"{len(list(destination.iterdir()))}"
            inside.mkdir()
            try:
                export(repository, inside)
            except RepositoryError as error:
                assert "conflicts with another path in the commit" in error.message
            assert list(outside.iterdir()) == []
            assert not [path for path in inside.rglob("*") if path.is_symlink()]


def test_export_errors_name_path(repository: Repository, destination: Path) -> None:
    commit = repository.commit({"app/x": "x", f"long/{'n' * 200}/x": "x"})
    for path, cause in (
        ("nowhere", commit[:12]),
        ("../gitops", commit[:12]),
        ("/etc", commit[:12]),
        ("app/x", "not a directory"),
    ):
        with pytest.raises(RepositoryError) as caught:
            export(repository, destination, path)
        assert caught.value.subject == path
        assert cause in caught.value.message
    commit_objects(repository, [("100644", "n" * 300, "")])
    with pytest.raises(RepositoryError, match=r"^nnn.*: cannot write the file: File name too long$"):
        export(repository, destination)


def test_export_process_count_does_not_grow_with_file_count(
    repository: Repository, destination: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    files = {f"d{number % 20}/{number}.yaml": f"{number}\n" * 20 for number in range(1000)}
    repository.commit(files)
    checkout = Checkout.open(str(repository.path))
    wrapper, calls = tmp_path / "bin/git", tmp_path / "calls"
    wrapper.parent.mkdir()
    wrapper.write_text(f'#!/bin/sh\necho "$@" >> {calls}\nexec {shutil.which("git")} "$@"\n')
    wrapper.chmod(0o700)
    monkeypatch.setenv("PATH", f"{wrapper.parent}:{os.environ['PATH']}")
    export_tree(checkout, ".", destination)
    assert contents(destination) == {name: text.encode() for name, text in files.items()}
    assert [line.endswith("cat-file --batch") for line in calls.read_text().splitlines()].count(True) == 1
    assert len(calls.read_text().splitlines()) < 6


@pytest.mark.parametrize(
    ("paths", "expected"),
    [
        (["a"], "a"),
        (["a/b", "a/c"], "a"),
        (["a/b", "a/b/c/d"], "a/b"),
        (["a/b", "a/b/x.yaml"], "a/b"),
        (["a/b", "a/bc"], "a"),
        (["a", "b"], "."),
        (["a/", "./a/b"], "a"),
        (["a", "."], "."),
        (["."], "."),
        ([""], "."),
    ],
)
def test_common_directory_is_deepest_shared_directory(paths: list[str], expected: str) -> None:
    assert find_common_directory(paths) == expected
