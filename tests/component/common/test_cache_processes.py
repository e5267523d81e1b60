"""Share the cache between processes that run concurrently, are killed or run out of disk space."""

from __future__ import annotations

import hashlib
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import CacheError
from tests.support import sampling

ROOT = Path(__file__).parents[3]
PRELUDE = """
import sys
from pathlib import Path
from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory
cache = CacheDirectory.open(sys.argv[1])
"""


@pytest.fixture
def cache(tmp_path: Path) -> CacheDirectory:
    return CacheDirectory.open(str(tmp_path / "cache"))


def make_key(name: str) -> str:
    return hashlib.sha256(name.encode()).hexdigest()


KEY = make_key("one")


def start_process(cache: CacheDirectory, code: str) -> subprocess.Popen[str]:
    environment = os.environ | {"PYTHONPATH": f"{ROOT / 'collections'}"}
    return subprocess.Popen(
        [sys.executable, "-c", PRELUDE + code, str(cache.path)],
        env=environment,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )


def read_line(process: subprocess.Popen[str]) -> str:
    assert process.stdout is not None
    return process.stdout.readline().strip()


def list_files(cache: CacheDirectory, area: str) -> list[str]:
    return sorted(path.name for path in (cache.path / area).iterdir())


def test_concurrent_writers_never_expose_partial_entry(cache: CacheDirectory) -> None:
    """Write and read one key in two processes until this one has read the other's content ten times."""
    mine, theirs = b"a" * 300_000, b"b" * 300_000
    code = f"""
import select
print("started", flush=True)
while not select.select([sys.stdin], [], [], 0)[0]:
    cache.write("render_results", "{KEY}", b"b" * 300_000)
    assert cache.read("render_results", "{KEY}") in (b"a" * 300_000, b"b" * 300_000)
"""
    with start_process(cache, code) as other:
        assert read_line(other) == "started"
        overlaps = 0
        while overlaps < 10 and other.poll() is None:
            cache.write("render_results", KEY, mine)
            for _ in range(5):
                content = cache.read("render_results", KEY)
                assert content in (mine, theirs)
            overlaps += content == theirs
    assert other.returncode == 0
    assert list_files(cache, "render_results") == [KEY]


def test_writer_killed_before_rename_leaves_previous_entry(cache: CacheDirectory) -> None:
    cache.write("render_results", KEY, b"old")
    code = f"""
def wait(self, target):
    print("written", flush=True)
    sys.stdin.read()
Path.replace = wait
cache.write("render_results", "{KEY}", b"new" * 1000)
"""
    writer = start_process(cache, code)
    assert read_line(writer) == "written"
    writer.send_signal(signal.SIGKILL)
    writer.communicate()
    assert cache.read("render_results", KEY) == b"old"
    cache.write("render_results", KEY, b"newer")
    assert cache.read("render_results", KEY) == b"newer"


def test_writer_killed_at_any_time_leaves_complete_entry(cache: CacheDirectory) -> None:
    code = f"""
cache.write("render_results", "{KEY}", b"x" * 2_000_000)
print("started", flush=True)
while True:
    for size in range(2_000_000, 2_100_000, 10_000):
        cache.write("render_results", "{KEY}", b"x" * size)
"""
    sizes = set()
    for delay in sampling.choose(range(8), sample=3):
        writer = start_process(cache, code)
        assert read_line(writer) == "started"
        time.sleep(0.01 + delay * 0.004)
        writer.send_signal(signal.SIGKILL)
        writer.communicate()
        # Check that the file exists first, because read() reports a corrupt entry as a miss.
        path = cache.path / "render_results" / KEY
        if path.exists():
            content = cache.read("render_results", KEY)
            assert content is not None
            sizes.add(len(content))
    assert sizes <= set(range(2_000_000, 2_100_000, 10_000))
    assert sizes


def test_cache_lock_excludes_other_processes(cache: CacheDirectory) -> None:
    code = f"""
def on_wait():
    print("waiting", flush=True)
with cache.lock("repositories", "{KEY}", 30, on_wait):
    print("locked", flush=True)
    sys.stdin.read()
"""
    first = start_process(cache, code)
    assert read_line(first) == "locked"
    second = start_process(cache, code)
    assert read_line(second) == "waiting"
    with (
        pytest.raises(CacheError, match=r"timed out after 0.01s waiting for a cache lock"),
        cache.lock("repositories", KEY, 0.01, lambda: None),
    ):
        pytest.fail("two processes hold the lock")
    with cache.lock("repositories", make_key("other"), 0, lambda: pytest.fail("a different key is locked")):
        pass
    first.send_signal(signal.SIGKILL)
    first.communicate()
    assert read_line(second) == "locked"
    second.communicate("", timeout=60)
    assert second.returncode == 0
    with cache.lock("repositories", KEY, 0, lambda: pytest.fail("the lock is still held")):
        pass


def test_full_disk_keeps_previous_entry_without_error(cache: CacheDirectory) -> None:
    cache.write("render_results", KEY, b"old")
    code = f"""
import resource
resource.setrlimit(resource.RLIMIT_FSIZE, (10_000, 10_000))
cache.write("render_results", "{KEY}", b"x" * 1_000_000)
print(cache.read("render_results", "{KEY}").decode())
"""
    assert start_process(cache, code).communicate(timeout=60)[0] == "old\n"
    assert list_files(cache, "render_results") == [KEY]
