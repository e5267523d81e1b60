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

from ansible_collections.rendimiento.addons.plugins.module_utils.common import executable as executable_module
from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import RenderError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.executable import (
    CommandError,
    CommandOutput,
    CommandTimeoutError,
    Executable,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.process import MIB, ProcessLimits
from tests.component.time_limits import expire_when
from tests.support.ending import assert_terminates

linux_only = pytest.mark.skipif(sys.platform != "linux", reason="prlimit requires Linux")

WAIT_FOR_LIMITS = 'while [ "$(ulimit -Hf)" = unlimited ]; do :; done'
"""Limits are set just after the process starts, and the file size limit is the last one."""


def ignore_start(call: str) -> None:
    """Discard the notification of a command."""


def write_script(path: Path, text: str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)
    return path


def run(path: Path, *arguments: str, timeout: int = 20, **environment: str) -> CommandOutput:
    binary = Executable("helm", path, timeout, ignore_start)
    return binary.run(*(arguments or ("template",)), environment=environment, cwd=path.parent)


# Lookup


@pytest.mark.parametrize(
    ("configured", "expected"),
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
def test_finds_binary_by_name_or_path(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, configured: str, expected: str
) -> None:
    for subpath in ("bin/helm", "bin/helm-4", "here/helm", "helm-4"):
        write_script(tmp_path / subpath, "")
    # A multi-call binary depends on the name of the link, so the link must not be resolved.
    (tmp_path / "link").symlink_to("here/helm")
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    binary = Executable.find("helm", configured.format(tmp=tmp_path), 5, ignore_start)
    assert (str(binary.path), binary.name) == (f"{tmp_path}/{expected}", "helm")


@pytest.mark.parametrize("configured", ["", "no-such-helm", "/nowhere/helm", "~no-such-user/helm"])
def test_missing_binary_error_explains_how_to_configure_it(monkeypatch: pytest.MonkeyPatch, configured: str) -> None:
    monkeypatch.setenv("PATH", "/nowhere")
    with pytest.raises(RenderError) as caught:
        Executable.find("helm", configured, 5, ignore_start)
    assert str(caught.value) == (
        f"cannot find the {configured or 'helm'} binary on this host. "
        "Install helm, or set addon_helm to the path of the binary."
    )


def test_runs_symlinked_binary_under_link_name(tmp_path: Path) -> None:
    write_script(tmp_path / "shims", 'echo "$0"')
    (tmp_path / "helm").symlink_to("shims")
    binary = Executable.find("helm", str(tmp_path / "helm"), 5, ignore_start)
    assert binary.run("version", environment={}, cwd=tmp_path).stdout == f"{tmp_path}/helm\n"


# Fingerprint and version


def test_fingerprint_changes_with_name_target_and_mtime(tmp_path: Path) -> None:
    path = write_script(tmp_path / "helm-1", "echo v1.0.0")
    os.utime(path, (1, 1))
    other = write_script(tmp_path / "helm-2", "echo v2.0.0")
    os.utime(other, (1, 1))
    link = tmp_path / "helm"
    link.symlink_to(path)
    seen = [Executable(name, link, 5, ignore_start).get_fingerprint() for name in ("helm", "kustomize", "helm")]
    assert seen[0] == seen[2] != seen[1]
    link.unlink()
    link.symlink_to(other)
    seen.append(Executable("helm", link, 5, ignore_start).get_fingerprint())
    os.utime(other, (2, 2))
    seen.append(Executable("helm", link, 5, ignore_start).get_fingerprint())
    assert len(set(seen)) == len(seen) - 1


def query_version(binary: Path, cache: CacheDirectory, name: str = "helm") -> tuple[str, int]:
    """Query the version twice, and return it with the number of processes started."""
    started: list[str] = []
    results = [
        Executable(name, binary, 20, started.append).get_version(
            cache, "version", environment={"PATH": os.environ["PATH"]}, cwd=Path("/")
        )
        for _ in range(2)
    ]
    assert len(set(results)) == 1
    return results[0], len(started)


def test_caches_version_of_native_binary(
    tmp_path: Path, binary_paths: Mapping[str, Path], versions: Mapping[str, str]
) -> None:
    cache = CacheDirectory.open(str(tmp_path / "cache"))
    for name in ("kustomize", "kustomize-5"):
        shutil.copy(binary_paths["kustomize"], tmp_path / name)
    (tmp_path / "link").symlink_to("kustomize-5")
    assert query_version(tmp_path / "kustomize", cache, "kustomize") == (versions["kustomize"], 1)
    assert query_version(tmp_path / "kustomize", cache, "kustomize") == (versions["kustomize"], 0)
    assert query_version(tmp_path / "link", cache, "kustomize") == (versions["kustomize"], 1)


def test_does_not_cache_version_of_shim(
    tmp_path: Path, binary_paths: Mapping[str, Path], versions: Mapping[str, str]
) -> None:
    """A shim can switch versions without any change to its own file."""
    cache = CacheDirectory.open(str(tmp_path / "cache"))
    shim = write_script(tmp_path / "helm", f"cat {tmp_path}/selected")
    for version in ("v1.0.0", "v2.0.0-rc.1"):
        (tmp_path / "selected").write_text(f"helm {version}\n")
        assert query_version(shim, cache) == (version, 2)
    shutil.copy(binary_paths["kustomize"], tmp_path / "mise")
    (tmp_path / "kustomize").symlink_to("mise")
    assert query_version(tmp_path / "kustomize", cache, "kustomize") == (versions["kustomize"], 2)
    assert not (cache.path / "binary_versions").exists()


@pytest.mark.parametrize("text", ["echo hello", "echo v1.2.3; exit 1"])
def test_rejects_binary_that_prints_no_version(tmp_path: Path, text: str) -> None:
    cache = CacheDirectory.open(str(tmp_path / "cache"))
    with pytest.raises(RenderError) as caught:
        query_version(write_script(tmp_path / "helm", text), cache)
    assert str(caught.value) == (
        f"cannot determine the version of {tmp_path}/helm. Set addon_helm to the path of the helm binary."
    )  # fmt: skip


# Running a command


def test_command_gets_only_given_arguments_and_environment(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("OWN", "x")
    path = write_script(
        tmp_path / "helm", 'cat; echo "$1 $2 $GIVEN ${OWN-unset}"; pwd; echo note >&2; printf "\\377" >&2'
    )
    started: list[str] = []
    binary = Executable("helm", path, 5, started.append)
    output = binary.run("template", "a b", environment={"GIVEN": "é"}, cwd=tmp_path)
    assert output == CommandOutput(f"template a b é unset\n{tmp_path}\n", "note\n\ufffd")
    assert started == ["helm template"]


def test_failed_command_reports_exit_code_and_output(tmp_path: Path) -> None:
    with pytest.raises(CommandError, match=r"^helm template exited with code 3$") as caught:
        run(write_script(tmp_path / "helm", 'echo out; printf "\\377" ; echo err >&2; exit 3'))
    assert (caught.value.stdout, caught.value.stderr) == ("out\n\ufffd", "err\n")


def test_rejects_output_that_is_not_utf8(tmp_path: Path) -> None:
    with pytest.raises(RenderError, match=r"^the output of helm template is not valid UTF-8"):
        run(write_script(tmp_path / "helm", 'printf "a: caf\\351"'))


def test_reports_binary_that_cannot_be_executed(tmp_path: Path) -> None:
    path = write_script(tmp_path / "helm", "")
    path.write_text("not executable code")
    with pytest.raises(RenderError, match=rf"^cannot run {path}: Exec format error$"):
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
    with pytest.raises(CommandTimeoutError):
        run(write_script(tmp_path / "helm", text), PATH=os.environ["PATH"])
    assert wait_for_exit(child.read_text(), seconds=30)


def test_command_times_out(tmp_path: Path) -> None:
    with pytest.raises(
        CommandTimeoutError, match=r"^helm template timed out after 1s\. Increase addon_command_timeout\.$"
    ):
        run(write_script(tmp_path / "helm", "exec sleep 600"), timeout=1, PATH=os.environ["PATH"])


def wait_for_exit(pid: str, seconds: int) -> bool:
    """Wait for a process, which need not be a child, and return whether it exited in time."""
    stat_file, start = Path("/proc", pid.strip(), "stat"), time.monotonic()
    while time.monotonic() - start < seconds:
        try:
            if stat_file.read_text().rpartition(")")[2].split()[0] == "Z":
                return True
        except OSError:
            return True
        time.sleep(0.05)
    return False


def test_kills_leftover_children_when_command_exits(tmp_path: Path) -> None:
    """The child keeps stdout open. Waiting for it would exceed the time limit."""
    path = write_script(tmp_path / "helm", "sleep 600 & echo $! > child; echo done")
    with assert_terminates():
        assert run(path, PATH=os.environ["PATH"]).stdout == "done\n"
    assert wait_for_exit((tmp_path / "child").read_text(), seconds=30)


@linux_only
def test_sets_cpu_memory_and_file_size_limits(tmp_path: Path) -> None:
    """The units are seconds of CPU time, KiB of memory, and 512-byte blocks of file size."""
    path = write_script(
        tmp_path / "helm", f"{WAIT_FOR_LIMITS}; for which in t v f; do ulimit -S$which; ulimit -H$which; done"
    )
    output = run(path, timeout=30, PATH=os.environ["PATH"]).stdout.split()
    assert output == ["60", "60", str(4 << 20), str(4 << 20), str(1 << 20), str(1 << 20)]


@linux_only
def test_keeps_stricter_user_limit(tmp_path: Path) -> None:
    path = write_script(tmp_path / "helm", f"{WAIT_FOR_LIMITS}; ulimit -Sv; ulimit -Hf")
    previous = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (1 << 20, previous[1]))
    try:
        assert run(path, PATH=os.environ["PATH"]).stdout.split() == [str(4 << 20), "2048"]
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, previous)


@linux_only
@pytest.mark.long
def test_cpu_limit_stops_command_after_parent_is_killed(tmp_path: Path) -> None:
    path = write_script(
        tmp_path / "helm", f"{WAIT_FOR_LIMITS}; echo $$ > child.new; mv child.new child; while :; do :; done"
    )
    code = (
        "import sys; from pathlib import Path\n"
        "from ansible_collections.rendimiento.addons.plugins.module_utils.common.executable import Executable\n"
        "path = Path(sys.argv[1])\n"
        "Executable('helm', path, 1, print).run('x', environment={'PATH': sys.argv[2]}, cwd=path.parent)\n"
    )
    environment = os.environ | {"PYTHONPATH": str(Path(__file__).parents[3] / "collections")}
    parent = subprocess.Popen([sys.executable, "-c", code, str(path), os.environ["PATH"]], env=environment)
    while not (tmp_path / "child").exists():
        time.sleep(0.01)
    parent.kill()
    parent.wait()
    assert wait_for_exit((tmp_path / "child").read_text(), seconds=60)


@linux_only
def test_reports_command_killed_by_system(tmp_path: Path) -> None:
    """The kernel sends SIGKILL both at the CPU limit and when memory runs out."""
    path = write_script(tmp_path / "helm", "kill -KILL $$")
    with pytest.raises(RenderError, match=r"^helm template was killed, .* memory or CPU time"):
        run(path)


@pytest.mark.parametrize("ending", ["", "; exit 1"])
def test_rejects_output_over_size_limit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, ending: str) -> None:
    monkeypatch.setattr(executable_module, "_MAX_OUTPUT", MIB)
    path = write_script(tmp_path / "helm", f"head -c {MIB + 1} /dev/zero{ending}")
    with pytest.raises(RenderError, match=r"^the output of helm template exceeds 1 MiB"):
        run(path, PATH=os.environ["PATH"])


@linux_only
def test_file_size_limit_stops_endless_output(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(executable_module, "_MAX_OUTPUT", MIB)
    monkeypatch.setattr(executable_module, "ProcessLimits", partial(ProcessLimits, max_file_size=4 * MIB))
    with pytest.raises(RenderError, match=r"1 MiB"):
        run(write_script(tmp_path / "helm", "exec cat /dev/zero"), PATH=os.environ["PATH"])


def test_truncates_stderr(tmp_path: Path) -> None:
    path = write_script(tmp_path / "helm", "head -c 1000000 /dev/zero >&2; exit 1")
    with pytest.raises(CommandError) as caught:
        run(path, PATH=os.environ["PATH"])
    assert caught.value.stderr == "\0" * 64 * 1024
