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

from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheFolder
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import CacheError
from tests.support import sampling

ROOT = Path(__file__).parents[3]
HEAD = """
import sys
from pathlib import Path
from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheFolder
cache = CacheFolder.open(sys.argv[1])
"""


@pytest.fixture
def cache(tmp_path: Path) -> CacheFolder:
    return CacheFolder.open(str(tmp_path / "cache"))


def key_of(name: str) -> str:
    return hashlib.sha256(name.encode()).hexdigest()


KEY = key_of("one")


def process(cache: CacheFolder, code: str) -> subprocess.Popen[str]:
    environment = os.environ | {"PYTHONPATH": f"{ROOT / 'collections'}"}
    return subprocess.Popen(
        [sys.executable, "-c", HEAD + code, str(cache.path)],
        env=environment,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )


def line_of(one: subprocess.Popen[str]) -> str:
    assert one.stdout is not None
    return one.stdout.readline().strip()


def files_of(cache: CacheFolder, area: str) -> list[str]:
    return sorted(path.name for path in (cache.path / area).iterdir())


def test_concurrent_writers_never_expose_partial_entry(cache: CacheFolder) -> None:
    """Write and read one key in two processes until this one has read the other's content ten times."""
    mine, theirs = b"a" * 300_000, b"b" * 300_000
    code = f"""
import select
print("started", flush=True)
while not select.select([sys.stdin], [], [], 0)[0]:
    cache.write("renders", "{KEY}", b"b" * 300_000)
    assert cache.read("renders", "{KEY}") in (b"a" * 300_000, b"b" * 300_000)
"""
    with process(cache, code) as other:
        assert line_of(other) == "started"
        overlaps = 0
        while overlaps < 10 and other.poll() is None:
            cache.write("renders", KEY, mine)
            for _ in range(5):
                content = cache.read("renders", KEY)
                assert content in (mine, theirs)
            overlaps += content == theirs
    assert other.returncode == 0
    assert files_of(cache, "renders") == [KEY]


def test_writer_killed_before_rename_leaves_previous_entry(cache: CacheFolder) -> None:
    cache.write("renders", KEY, b"former")
    code = f"""
def wait(self, target):
    print("written", flush=True)
    sys.stdin.read()
Path.replace = wait
cache.write("renders", "{KEY}", b"new" * 1000)
"""
    writer = process(cache, code)
    assert line_of(writer) == "written"
    writer.send_signal(signal.SIGKILL)
    writer.communicate()
    assert cache.read("renders", KEY) == b"former"
    cache.write("renders", KEY, b"newer")
    assert cache.read("renders", KEY) == b"newer"


def test_writer_killed_at_any_time_leaves_complete_entry(cache: CacheFolder) -> None:
    code = f"""
cache.write("renders", "{KEY}", b"x" * 2_000_000)
print("begins", flush=True)
while True:
    for size in range(2_000_000, 2_100_000, 10_000):
        cache.write("renders", "{KEY}", b"x" * size)
"""
    sizes = set()
    for delay in sampling.choose(range(8), sample=3):
        writer = process(cache, code)
        assert line_of(writer) == "begins"
        time.sleep(0.01 + delay * 0.004)
        writer.send_signal(signal.SIGKILL)
        writer.communicate()
        # Check that the file exists first, because read() reports a corrupt entry as a miss.
        place = cache.path / "renders" / KEY
        if place.exists():
            content = cache.read("renders", KEY)
            assert content is not None
            sizes.add(len(content))
    assert sizes <= set(range(2_000_000, 2_100_000, 10_000))
    assert sizes


def test_cache_lock_excludes_other_processes(cache: CacheFolder) -> None:
    code = f"""
def waits():
    print("waits", flush=True)
with cache.lock("repositories", "{KEY}", 30, waits):
    print("inside", flush=True)
    sys.stdin.read()
"""
    first = process(cache, code)
    assert line_of(first) == "inside"
    second = process(cache, code)
    assert line_of(second) == "waits"
    with (
        pytest.raises(CacheError, match=r"another run holds this part of the cache for more than 0.01 s. Wait for"),
        cache.lock("repositories", KEY, 0.01, lambda: None),
    ):
        pytest.fail("both are inside")
    with cache.lock("repositories", key_of("other"), 0, lambda: pytest.fail("locks of other keys")):
        pass
    first.send_signal(signal.SIGKILL)
    first.communicate()
    assert line_of(second) == "inside"
    second.communicate("", timeout=60)
    assert second.returncode == 0
    with cache.lock("repositories", KEY, 0, lambda: pytest.fail("the lock is still held")):
        pass


def test_full_disk_keeps_previous_entry_without_error(cache: CacheFolder) -> None:
    cache.write("renders", KEY, b"former")
    code = f"""
import resource
resource.setrlimit(resource.RLIMIT_FSIZE, (10_000, 10_000))
cache.write("renders", "{KEY}", b"x" * 1_000_000)
print(cache.read("renders", "{KEY}").decode())
"""
    assert process(cache, code).communicate(timeout=60)[0] == "former\n"
    assert files_of(cache, "renders") == [KEY]
