"""Tests for finding, identifying, running and limiting external binaries."""

from __future__ import annotations

import os
import resource
import shutil
import subprocess
import sys
import time
from collections.abc import Mapping
from functools import partial
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common import executable as program_module
from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheFolder
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import RenderError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.executable import (
    Output,
    Program,
    ProgramError,
    TimeLimitError,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.process import MIB, Limits
from tests.component.time_limits import expire_when
from tests.support.ending import that_ends

linux = pytest.mark.skipif(sys.platform != "linux", reason="only Linux limits a process that runs")

WAIT_FOR_LIMITS = 'while [ "$(ulimit -Hf)" = unlimited ]; do :; done'
"""Limits are set just after the process starts, and the file size limit is the last one."""


def quiet(call: str) -> None:
    """Discard the notification of a command."""


def script(path: Path, text: str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)
    return path


def run(path: Path, *arguments: str, seconds: int = 20, **environment: str) -> Output:
    program = Program("helm", path, seconds, quiet)
    return program.run(*(arguments or ("template",)), environment=environment, folder=path.parent)


# Lookup


@pytest.mark.parametrize(
    ("wanted", "found"),
    [
        ("", "bin/helm"),
        ("helm-4", "bin/helm-4"),
        ("here/helm", "here/helm"),
        ("./helm-4", "helm-4"),
        ("{tmp}/here/helm", "here/helm"),
        ("~/here/helm", "here/helm"),
        ("{tmp}/link", "link"),
        ("here/../here/helm", "here/../here/helm"),
    ],
)
def test_finds_binary_by_name_or_path(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, wanted: str, found: str) -> None:
    for place in ("bin/helm", "bin/helm-4", "here/helm", "helm-4"):
        script(tmp_path / place, "")
    # A multi-call binary depends on the name of the link, so the link must not be resolved.
    (tmp_path / "link").symlink_to("here/helm")
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    program = Program.find("helm", wanted.format(tmp=tmp_path), 5, quiet)
    assert (str(program.path), program.name) == (f"{tmp_path}/{found}", "helm")


@pytest.mark.parametrize("wanted", ["", "no-such-helm", "/nowhere/helm", "~nobody-of-this-name/helm"])
def test_missing_binary_error_explains_how_to_configure_it(monkeypatch: pytest.MonkeyPatch, wanted: str) -> None:
    monkeypatch.setenv("PATH", "/nowhere")
    with pytest.raises(RenderError) as caught:
        Program.find("helm", wanted, 5, quiet)
    assert str(caught.value) == (
        f"{wanted or 'helm'} is not installed on this host. "
        "Install helm, or give the path of the program as addon_helm."
    )


def test_runs_symlinked_binary_under_link_name(tmp_path: Path) -> None:
    script(tmp_path / "shims", 'echo "$0"')
    (tmp_path / "helm").symlink_to("shims")
    program = Program.find("helm", str(tmp_path / "helm"), 5, quiet)
    assert program.run("version", environment={}, folder=tmp_path).text == f"{tmp_path}/helm\n"


# Identity and version


def test_identity_changes_with_name_target_and_mtime(tmp_path: Path) -> None:
    path = script(tmp_path / "helm-1", "echo v1.0.0")
    os.utime(path, (1, 1))
    other = script(tmp_path / "helm-2", "echo v2.0.0")
    os.utime(other, (1, 1))
    link = tmp_path / "helm"
    link.symlink_to(path)
    seen = [Program(name, link, 5, quiet).identity() for name in ("helm", "kustomize", "helm")]
    assert seen[0] == seen[2] != seen[1]
    link.unlink()
    link.symlink_to(other)
    seen.append(Program("helm", link, 5, quiet).identity())
    os.utime(other, (2, 2))
    seen.append(Program("helm", link, 5, quiet).identity())
    assert len(set(seen)) == len(seen) - 1


def query_version(program: Path, cache: CacheFolder, name: str = "helm") -> tuple[str, int]:
    """Query the version twice, and return it with the number of processes started."""
    started: list[str] = []
    found = [
        Program(name, program, 20, started.append).version(
            cache, "version", environment={"PATH": os.environ["PATH"]}, folder=Path("/")
        )
        for _ in range(2)
    ]
    assert len(set(found)) == 1
    return found[0], len(started)


def test_caches_version_of_native_binary(
    tmp_path: Path, programs: Mapping[str, Path], versions: Mapping[str, str]
) -> None:
    cache = CacheFolder.open(str(tmp_path / "cache"))
    for name in ("kustomize", "kustomize-5"):
        shutil.copy(programs["kustomize"], tmp_path / name)
    (tmp_path / "link").symlink_to("kustomize-5")
    assert query_version(tmp_path / "kustomize", cache, "kustomize") == (versions["kustomize"], 1)
    assert query_version(tmp_path / "kustomize", cache, "kustomize") == (versions["kustomize"], 0)
    assert query_version(tmp_path / "link", cache, "kustomize") == (versions["kustomize"], 1)


def test_does_not_cache_version_of_shim(
    tmp_path: Path, programs: Mapping[str, Path], versions: Mapping[str, str]
) -> None:
    """A shim can switch versions without any change to its own file."""
    cache = CacheFolder.open(str(tmp_path / "cache"))
    shim = script(tmp_path / "helm", f"cat {tmp_path}/set-up")
    for version in ("v1.0.0", "v2.0.0-rc.1"):
        (tmp_path / "set-up").write_text(f"helm {version}\n")
        assert query_version(shim, cache) == (version, 2)
    shutil.copy(programs["kustomize"], tmp_path / "mise")
    (tmp_path / "kustomize").symlink_to("mise")
    assert query_version(tmp_path / "kustomize", cache, "kustomize") == (versions["kustomize"], 2)
    assert not (cache.path / "programs").exists()


@pytest.mark.parametrize("text", ["echo hello", "echo v1.2.3; exit 1"])
def test_rejects_binary_that_prints_no_version(tmp_path: Path, text: str) -> None:
    cache = CacheFolder.open(str(tmp_path / "cache"))
    with pytest.raises(RenderError) as caught:
        query_version(script(tmp_path / "helm", text), cache)
    assert str(caught.value) == (
        f"{tmp_path}/helm does not tell its version. Give the path of helm itself as addon_helm."
    )  # fmt: skip


# Running a command


def test_command_gets_only_given_arguments_and_environment(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("OWN", "x")
    path = script(tmp_path / "helm", 'cat; echo "$1 $2 $GIVEN ${OWN-unset}"; pwd; echo said >&2; printf "\\377" >&2')
    started: list[str] = []
    program = Program("helm", path, 5, started.append)
    output = program.run("template", "a b", environment={"GIVEN": "é"}, folder=tmp_path)
    assert output == Output(f"template a b é unset\n{tmp_path}\n", "said\n\ufffd")
    assert started == ["helm template"]


def test_failed_command_reports_exit_code_and_output(tmp_path: Path) -> None:
    with pytest.raises(ProgramError, match=r"^helm template ended with 3$") as caught:
        run(script(tmp_path / "helm", 'echo out; printf "\\377" ; echo err >&2; exit 3'))
    assert (caught.value.text, caught.value.errors) == ("out\n\ufffd", "err\n")


def test_rejects_output_that_is_not_utf8(tmp_path: Path) -> None:
    with pytest.raises(RenderError, match=r"^helm template writes what is no UTF-8 text\. Save the source's files as"):
        run(script(tmp_path / "helm", 'printf "a: caf\\351"'))


def test_reports_binary_that_cannot_be_executed(tmp_path: Path) -> None:
    path = script(tmp_path / "helm", "")
    path.write_text("no program")
    with pytest.raises(RenderError, match=rf"^{path} can't be started: Exec format error$"):
        run(path)


@pytest.mark.parametrize(
    "text",
    [
        "sleep 600 & echo $! > child; wait",
        "trap '' TERM; sleep 600 & echo $! > child; wait",
    ],
    ids=["waits", "ignores SIGTERM"],
)
def test_timeout_kills_child_processes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, text: str) -> None:
    child = tmp_path / "child"
    expire_when(monkeypatch, lambda: child.exists() and child.read_text())
    with pytest.raises(TimeLimitError):
        run(script(tmp_path / "helm", text), PATH=os.environ["PATH"])
    assert ends(child.read_text(), seconds=30)


def test_command_times_out(tmp_path: Path) -> None:
    with pytest.raises(TimeLimitError, match=r"^helm template did not end within 1 s\. See addon_program_seconds\.$"):
        run(script(tmp_path / "helm", "exec sleep 600"), seconds=1, PATH=os.environ["PATH"])


def ends(process: str, seconds: int) -> bool:
    """Wait for a process, which need not be a child, and return whether it exited in time."""
    facts, begin = Path("/proc", process.strip(), "stat"), time.monotonic()
    while time.monotonic() - begin < seconds:
        try:
            if facts.read_text().rpartition(")")[2].split()[0] == "Z":
                return True
        except OSError:
            return True
        time.sleep(0.05)
    return False


def test_kills_leftover_children_when_command_exits(tmp_path: Path) -> None:
    """The child keeps stdout open. Waiting for it would exceed the time limit."""
    path = script(tmp_path / "helm", "sleep 600 & echo $! > child; echo done")
    with that_ends():
        assert run(path, PATH=os.environ["PATH"]).text == "done\n"
    assert ends((tmp_path / "child").read_text(), seconds=30)


@linux
def test_sets_cpu_memory_and_file_size_limits(tmp_path: Path) -> None:
    """The units are seconds of CPU time, KiB of memory, and 512-byte blocks of file size."""
    path = script(
        tmp_path / "helm", f"{WAIT_FOR_LIMITS}; for which in t v f; do ulimit -S$which; ulimit -H$which; done"
    )
    output = run(path, seconds=30, PATH=os.environ["PATH"]).text.split()
    assert output == ["60", "60", str(4 << 20), str(4 << 20), str(1 << 20), str(1 << 20)]


@linux
def test_keeps_stricter_user_limit(tmp_path: Path) -> None:
    path = script(tmp_path / "helm", f"{WAIT_FOR_LIMITS}; ulimit -Sv; ulimit -Hf")
    former = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (1 << 20, former[1]))
    try:
        assert run(path, PATH=os.environ["PATH"]).text.split() == [str(4 << 20), "2048"]
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, former)


@linux
@pytest.mark.long
def test_cpu_limit_stops_command_after_parent_is_killed(tmp_path: Path) -> None:
    path = script(tmp_path / "helm", f"{WAIT_FOR_LIMITS}; echo $$ > child.new; mv child.new child; while :; do :; done")
    code = (
        "import sys; from pathlib import Path\n"
        "from ansible_collections.rendimiento.addons.plugins.module_utils.common.executable import Program\n"
        "path = Path(sys.argv[1])\n"
        "Program('helm', path, 1, print).run('x', environment={'PATH': sys.argv[2]}, folder=path.parent)\n"
    )
    environment = os.environ | {"PYTHONPATH": str(Path(__file__).parents[3] / "collections")}
    runs = subprocess.Popen([sys.executable, "-c", code, str(path), os.environ["PATH"]], env=environment)
    while not (tmp_path / "child").exists():
        time.sleep(0.01)
    runs.kill()
    runs.wait()
    assert ends((tmp_path / "child").read_text(), seconds=60)


@linux
def test_reports_command_killed_by_system(tmp_path: Path) -> None:
    """The kernel sends SIGKILL both at the CPU limit and when memory runs out."""
    path = script(tmp_path / "helm", "kill -KILL $$")
    with pytest.raises(
        RenderError, match=r"^helm template was ended by the system\. It ran out of memory, or used too"
    ):
        run(path)


@pytest.mark.parametrize("ending", ["", "; exit 1"])
def test_rejects_output_over_size_limit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, ending: str) -> None:
    monkeypatch.setattr(program_module, "_OUTPUT", MIB)
    path = script(tmp_path / "helm", f"head -c {MIB + 1} /dev/zero{ending}")
    with pytest.raises(RenderError, match=r"^helm template writes more than 1 MiB\. Look for what repeats itself in"):
        run(path, PATH=os.environ["PATH"])


@linux
def test_file_size_limit_stops_endless_output(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(program_module, "_OUTPUT", MIB)
    monkeypatch.setattr(program_module, "Limits", partial(Limits, largest_file=4 * MIB))
    with pytest.raises(RenderError, match=r"^helm template writes more than 1 MiB"):
        run(script(tmp_path / "helm", "exec cat /dev/zero"), PATH=os.environ["PATH"])


def test_truncates_stderr(tmp_path: Path) -> None:
    path = script(tmp_path / "helm", "head -c 1000000 /dev/zero >&2; exit 1")
    with pytest.raises(ProgramError) as caught:
        run(path, PATH=os.environ["PATH"])
    assert caught.value.errors == "\0" * 64 * 1024
