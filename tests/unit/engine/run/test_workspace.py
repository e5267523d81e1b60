"""Store run state in a private directory, and remove abandoned directories."""

from __future__ import annotations

import json
import os
import platform
import stat
import time
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Bundle, BundleObject
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.definition import AddonDefinition
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import Plan
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.resource import AddonResource
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import AddonResult
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.status import AddonStatus
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import RunDirectoryError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.files import write_private_file
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import (
    DefinitionFile,
    Intent,
    InvalidDefinition,
    RunDirectory,
    RunInfo,
    RunOptions,
)


@pytest.fixture
def parent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("XDG_RUNTIME_DIR", str(tmp_path))
    return tmp_path


def info(**fields: Any) -> RunInfo:
    values: dict[str, Any] = {
        "run_id": "r", "host": "h", "user": "u", "pid": os.getpid(), "started": 1.5, "repository": "/repo",
        "remote": "", "commit": "c", "path": "addons", "server": "https://s", "server_version": "v1.37.2",
        "check_mode": False, "comparable": True, "addon_crd_installed": True,
        "options": RunOptions("rendimiento-system"),
    }  # fmt: skip
    return RunInfo(**{**values, **fields})


def mode(path: Path) -> int:
    return stat.S_IMODE(path.stat().st_mode)


UNUSED_PID = 2**22 + 1
"""Above the highest PID that Linux and macOS assign."""


def test_run_files_are_private_regardless_of_umask(parent: Path) -> None:
    umask = os.umask(0)
    try:
        directory = RunDirectory.create()
        directory.save_info(info())
        directory.save_plan(Plan("web", "", ""))
        directory.save_result(AddonResult("web"))
        directory.write_json("credential.json", {"token": "t"})
        subdirectory = directory.ensure_subdirectory("credential")
    finally:
        os.umask(umask)
    assert directory.path.parent == parent
    directories = [directory.path, directory.path / "plan", directory.path / "result", subdirectory]
    assert [mode(path) for path in directories] == [0o700] * 4
    files = [path for path in directory.path.rglob("*") if path.is_file()]
    assert len(files) == 5
    assert {mode(path) for path in files} == {0o600}


def test_run_files_round_trip(parent: Path) -> None:
    directory = RunDirectory.create()
    definition = AddonDefinition.from_json(
        {"name": "web", "namespace": "w", "git": {"path": "x"}, "values": {"a": None}}
    )
    definition_file = DefinitionFile("addons/web.yaml", "blob", definition)
    written = info(options=RunOptions("s", "account", ["web"], 3), invalid=[InvalidDefinition("f", "web", "invalid")])
    written.intents = {"web": Intent.REJECT, "db": Intent.SYNC}
    bundle = Bundle("web", "plain", "c", "v", "d", "r", [BundleObject({"kind": "A"}, "f")])
    directory.save_info(written)
    directory.save_definition(definition_file)
    directory.save_bundle(bundle)
    directory.save_addon_resources({"web": AddonResource("web", status=AddonStatus(revision="1"))})
    opened = RunDirectory.open(str(directory.path))
    assert (opened.info, opened.load_definition("web")) == (written, definition_file)
    assert (opened.load_bundle("web"), list(opened.load_bundles())) == (bundle, [bundle])
    assert opened.load_addon_resources() == {"web": AddonResource("web", status=AddonStatus(revision="1"))}
    opened.save_addon_resource(AddonResource("web", status=AddonStatus(revision="2")))
    opened.save_addon_resource(AddonResource("new"))
    assert opened.load_addon_resources() == {
        "web": AddonResource("web", status=AddonStatus(revision="2")),
        "new": AddonResource("new"),
    }


def test_missing_run_files_return_defaults_or_clear_errors(parent: Path) -> None:
    directory = RunDirectory.create()
    assert (directory.load_bundle("web"), directory.load_plan("web"), directory.read_json("snapshot.json")) == (
        None,
        None,
        None,
    )
    assert (directory.load_result("web"), list(directory.load_bundles())) == (AddonResult("web"), [])
    with pytest.raises(RunDirectoryError, match=r"web: this run has no valid definition"):
        directory.load_definition("web")
    with pytest.raises(RunDirectoryError, match=r"not a run directory on this host. Call addon_definitions first"):
        RunDirectory.open(str(directory.path))


@pytest.mark.parametrize("content", ["", "{", "[]", "5", "{}", '{"run_id": "r"}', "\udc80"])
def test_corrupt_run_file_error_names_the_file(parent: Path, content: str) -> None:
    directory = RunDirectory.create()
    for name in ("run.json", "plan/web.json", "result/web.json", "snapshot.json"):
        write_private_file(directory.path / name, content.encode("utf-8", "surrogateescape"))
    with pytest.raises(RunDirectoryError, match=r"run.json: cannot read"):
        _ = directory.info
    with pytest.raises(RunDirectoryError, match=r"web.json: cannot read"):
        directory.load_plan("web")
    with pytest.raises(RunDirectoryError, match=r"web.json: cannot read"):
        directory.load_result("web")


def test_corrupt_untyped_json_file_error_names_the_file(parent: Path) -> None:
    directory = RunDirectory.create()
    write_private_file(directory.path / "snapshot.json", b"{")
    with pytest.raises(RunDirectoryError, match=r"snapshot.json: cannot read"):
        directory.read_json("snapshot.json")


def test_rejects_run_directory_of_other_collection_version(parent: Path) -> None:
    directory = RunDirectory.create()
    directory.save_info(info(schema_version=99))
    with pytest.raises(RunDirectoryError, match=r"another collection version"):
        _ = directory.info


def test_writing_to_removed_run_directory_fails(parent: Path) -> None:
    directory = RunDirectory.create()
    directory.remove()
    directory.remove()
    with pytest.raises(RunDirectoryError, match=r"cannot write the file: No such file or directory"):
        directory.save_result(AddonResult("web"))


def test_unusable_runtime_directory_error_suggests_tmpdir(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "file").touch()
    monkeypatch.setenv("XDG_RUNTIME_DIR", str(tmp_path / "file"))
    with pytest.raises(RunDirectoryError, match=r"cannot create a run directory: Not a directory. Set TMPDIR."):
        RunDirectory.create()


def test_failed_write_leaves_only_old_file(tmp_path: Path) -> None:
    path = tmp_path / "a.json"
    write_private_file(path, b"old")
    with pytest.raises(TypeError):
        write_private_file(path, None)  # type: ignore[arg-type]
    assert path.read_bytes() == b"old"
    assert list(tmp_path.iterdir()) == [path]


def test_invalid_definitions_protect_their_addons() -> None:
    run = info(intents={"web": Intent.SYNC, "db": Intent.SYNC})
    for file, name, message in [("a", "web", "first"), ("b", "", "second"), ("c", "web", "third")]:
        run.reject(InvalidDefinition(file, name, message))
    assert (run.select(Intent.REJECT), run.planned) == (["web"], ["db"])
    assert (run.get_rejection("web").message, run.unnamed_definition_errors) == ("first; third", ["second"])


@pytest.mark.parametrize(
    ("content", "old", "kept"),
    [
        (None, True, False),
        (None, False, True),
        ("dead", True, False),
        ("dead", False, False),
        ("dead elsewhere", False, True),
        ("dead elsewhere", True, False),
        ("no pid", False, True),
        ("no pid", True, False),
        ("alive", True, True),
        ("{}", True, False),
        ("{}", False, True),
        ("[]", True, False),
        ("{", True, False),
        ('{"host": "h", "pid": null}', True, False),
        ('{"host": "h", "pid": "x"}', True, False),
        ("huge pid", True, True),
    ],
)
def test_removes_only_abandoned_run_directories(parent: Path, content: str | None, old: bool, kept: bool) -> None:
    subdirectory = parent / "rendimiento-addons-old"
    subdirectory.mkdir()
    host = platform.node()
    runs = {
        "dead": {"host": host, "pid": UNUSED_PID},
        "alive": {"host": host, "pid": os.getpid()},
        "dead elsewhere": {"host": f"not-{host}", "pid": UNUSED_PID},
        "no pid": {"host": host, "pid": 0},
        "huge pid": {"host": host, "pid": 10**30},
    }
    if content:
        text = json.dumps(runs[content]) if content in runs else content
        (subdirectory / "owner.json").write_text(text)
    if old:
        two_days_ago = time.time() - 2 * 24 * 3600
        os.utime(subdirectory, (two_days_ago, two_days_ago))
    RunDirectory.create()
    assert subdirectory.exists() is kept


def test_cleanup_does_not_follow_symlinks(parent: Path) -> None:
    target = parent / "target"
    target.mkdir()
    (target / "file").touch()
    two_days_ago = time.time() - 2 * 24 * 3600
    os.utime(target, (two_days_ago, two_days_ago))
    (parent / "rendimiento-addons-link").symlink_to(target)
    RunDirectory.create()
    assert (target / "file").exists()
