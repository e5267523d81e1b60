"""Store cache entries atomically, privately and within size limits."""

from __future__ import annotations

import hashlib
import os
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common import cache as cache_module
from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import CacheError


@pytest.fixture
def cache(tmp_path: Path) -> CacheDirectory:
    return CacheDirectory.open(str(tmp_path / "cache"))


def make_key(name: str) -> str:
    return hashlib.sha256(name.encode()).hexdigest()


KEY = make_key("one")


def list_files(cache: CacheDirectory, area: str) -> list[str]:
    return sorted(path.name for path in (cache.path / area).iterdir())


@pytest.mark.parametrize("content", [b"", b"text\n", b"\n\n", bytes(range(256)) * 1000])
def test_cache_returns_last_written_content(cache: CacheDirectory, content: bytes) -> None:
    assert cache.read("render_results", KEY) is None
    cache.write("render_results", KEY, b"old")
    cache.write("render_results", KEY, content)
    assert cache.read("render_results", KEY) == content
    assert CacheDirectory(cache.path).read("render_results", KEY) == content
    assert cache.read("render_results", make_key("other")) is None
    assert cache.read("capability_usage", KEY) is None


def test_cache_is_readable_only_by_owner(cache: CacheDirectory) -> None:
    previous_umask = os.umask(0)
    try:
        cache.write("render_results", KEY, b"secret")
        cache.ensure_directory("repositories", KEY)
        with cache.lock("repositories", KEY, 1, lambda: None):
            pass
    finally:
        os.umask(previous_umask)
    modes = {path.stat().st_mode & 0o7777 for path in [cache.path, *cache.path.rglob("*")] if path.is_dir()}
    assert modes == {0o700}
    assert {path.stat().st_mode & 0o7777 for path in cache.path.rglob("*") if path.is_file()} == {0o600}


@pytest.mark.parametrize(
    ("area", "key"),
    [
        ("render_results", "../x"),
        ("render_results", ""),
        ("render_results", "a/b"),
        ("render_results", "A\n"),
        ("../x", KEY),
    ],
)
def test_cache_rejects_path_traversal_in_area_or_key(cache: CacheDirectory, area: str, key: str) -> None:
    for call in (
        lambda: cache.read(area, key),
        lambda: cache.write(area, key, b""),
        lambda: cache.ensure_directory(area, key),
        lambda: cache.lock(area, key, 0, lambda: None).__enter__(),
    ):
        with pytest.raises(ValueError, match="invalid cache area"):
            call()


def corrupt_variants(content: bytes) -> Iterator[bytes]:
    yield b""
    yield content[:10]
    yield content[:-1]
    yield content + b"x"
    yield content.replace(b"value", b"Value")
    yield b"0" + content[1:]
    yield content.replace(b"\n", b"", 1)


def test_corrupt_cache_entry_is_a_miss(cache: CacheDirectory) -> None:
    cache.write("render_results", KEY, b"a: value\n")
    path = cache.path / "render_results" / KEY
    original = path.read_bytes()
    for corrupt in corrupt_variants(original):
        assert corrupt != original
        path.write_bytes(corrupt)
        assert cache.read("render_results", KEY) is None
        assert not path.exists()
        cache.write("render_results", KEY, b"a: value\n")
        assert cache.read("render_results", KEY) == b"a: value\n"


def test_renamed_cache_entry_is_a_miss(cache: CacheDirectory) -> None:
    cache.write("render_results", KEY, b"content")
    other = make_key("other")
    (cache.path / "render_results" / KEY).rename(cache.path / "render_results" / other)
    assert cache.read("render_results", other) is None


def test_evicts_least_recently_used_entries(cache: CacheDirectory, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(cache_module.AREA_SIZE_LIMITS, "charts", 10_000)
    now = time.time()
    keys = [make_key(str(number)) for number in range(8)]
    for number, key in enumerate(keys):
        cache.write("charts", key, b"x" * 1_000)
        os.utime(cache.path / "charts" / key, (now, now - 100_000 + number))
    leftover = cache.path / "charts/.left-by-killed-run"
    leftover.write_bytes(b"x" * 500)
    os.utime(leftover, (1, 1))
    assert cache.read("charts", keys[0]) is not None
    cache.write("capability_usage", KEY, b"x" * 20_000)
    assert len(list_files(cache, "charts")) == 9
    cache.write("charts", KEY, b"x" * 1_500)
    assert sorted(list_files(cache, "charts")) == sorted([KEY, keys[0], *keys[4:]])
    assert cache.read("capability_usage", KEY) is not None


def test_entry_larger_than_area_limit_is_evicted(cache: CacheDirectory, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(cache_module.AREA_SIZE_LIMITS, "charts", 1_000)
    cache.write("charts", KEY, b"x" * 2_000)
    assert cache.read("charts", KEY) is None


def test_access_time_is_updated_at_most_hourly(cache: CacheDirectory) -> None:
    cache.write("charts", KEY, b"x")
    path, now = cache.path / "charts" / KEY, time.time()
    for age, updated in ((1800, False), (2 * 3600, True)):
        os.utime(path, (now - age, now - age))
        cache.read("charts", KEY)
        assert (path.stat().st_mtime > now - age + 1) is updated


def test_evicts_only_unlocked_directories_unused_for_a_day(
    cache: CacheDirectory, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(cache_module.AREA_SIZE_LIMITS, "repositories", 3_000)
    old, older, locked, recent = keys = [make_key(name) for name in ("old", "older", "locked", "recent")]
    now = time.time()
    for key, age in zip(keys, (30, 50, 60, 1), strict=True):
        directory = cache.ensure_directory("repositories", key)
        (directory / "deep").mkdir()
        (directory / "deep/file").write_bytes(b"x" * 1_000)
        os.utime(directory, (now - age * 3600, now - age * 3600))
    with cache.lock("repositories", locked, 1, lambda: None):
        cache.trim("repositories")
    assert list_files(cache, "repositories") == sorted([locked, recent])
    cache.ensure_directory("repositories", locked)
    monkeypatch.setitem(cache_module.AREA_SIZE_LIMITS, "repositories", 0)
    cache.trim("repositories")
    assert list_files(cache, "repositories") == sorted([locked, recent])
    assert {old, older}.isdisjoint(list_files(cache, "repositories"))


def test_evicts_stray_files_first(cache: CacheDirectory, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(cache_module.AREA_SIZE_LIMITS, "charts", 2_000)
    stray = cache.path / "charts/no-digest"
    stray.mkdir(parents=True)
    (stray / "file").write_bytes(b"x" * 1_500)
    os.utime(stray, (1, 1))
    cache.write("charts", KEY, b"x" * 1_000)
    assert list_files(cache, "charts") == [KEY]


def test_total_cache_limit_is_below_two_gibibytes() -> None:
    assert sum(cache_module.AREA_SIZE_LIMITS.values()) < 2 * 1024**3


def test_cache_lock_is_released_after_error(cache: CacheDirectory) -> None:
    with pytest.raises(KeyError), cache.lock("repositories", KEY, 0, lambda: None):
        raise KeyError
    with cache.lock("repositories", KEY, 0, lambda: pytest.fail("still locked")):
        pass


@pytest.mark.parametrize(
    ("environment", "expected"),
    [
        ({"XDG_CACHE_HOME": "{tmp}/xdg", "HOME": "{tmp}/home"}, "xdg/rendimiento-addons/sources"),
        ({"XDG_CACHE_HOME": "", "HOME": "{tmp}/home"}, "home/.cache/rendimiento-addons/sources"),
        ({"XDG_CACHE_HOME": "relative", "HOME": "{tmp}/home"}, "home/.cache/rendimiento-addons/sources"),
    ],
)
def test_default_cache_directory_follows_xdg(
    environment: dict[str, str], expected: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name, value in environment.items():
        monkeypatch.setenv(name, value.format(tmp=tmp_path))
    assert CacheDirectory.open().path == tmp_path / expected
    assert (tmp_path / expected).stat().st_mode & 0o777 == 0o700


def test_default_cache_directory_is_private_inside_public_parent(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """World-readable binaries may be cached next to it."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    (tmp_path / "rendimiento-addons/local-cluster").mkdir(parents=True)
    (tmp_path / "rendimiento-addons").chmod(0o755)
    assert CacheDirectory.open().path.stat().st_mode & 0o777 == 0o700
    assert (tmp_path / "rendimiento-addons").stat().st_mode & 0o777 == 0o755


def test_cache_path_expands_home_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    assert CacheDirectory.open("~/mine/cache").path == tmp_path / "mine/cache"


@pytest.mark.parametrize("mode", [0o755, 0o750, 0o701, 0o720, 0o1777])
def test_rejects_cache_directory_accessible_to_others(tmp_path: Path, mode: int) -> None:
    directory = tmp_path / "cache"
    directory.mkdir()
    directory.chmod(mode)
    with pytest.raises(CacheError) as caught:
        CacheDirectory.open(str(directory))
    assert str(caught.value) == (
        f"{directory}: the cache directory is accessible to other users (mode {mode:04o}). "
        f"Run chmod 0700 {directory} if you trust its contents."
    )
    directory.chmod(0o700)
    assert CacheDirectory.open(str(directory)).path == directory


@pytest.mark.skipif(os.getuid() != 0, reason="chown requires root")
def test_rejects_cache_directory_owned_by_other_user(tmp_path: Path) -> None:
    directory = tmp_path / "cache"
    directory.mkdir(mode=0o700)
    os.chown(directory, 12345, 12345)
    with pytest.raises(CacheError, match=r"owned by another user"):
        CacheDirectory.open(str(directory))


@pytest.mark.parametrize(
    ("mode", "rejected"), [(0o777, True), (0o757, True), (0o702, True), (0o1777, False), (0o775, False)]
)
@pytest.mark.parametrize("subpath", ["shared/cache", "shared/mine/cache", "link/cache"])
def test_rejects_cache_directory_with_world_writable_parent(
    tmp_path: Path, mode: int, rejected: bool, subpath: str
) -> None:
    shared, real = tmp_path / "shared", tmp_path / subpath.replace("link", "shared")
    shared.mkdir()
    shared.chmod(mode)
    (tmp_path / "link").symlink_to("shared")
    if not rejected:
        assert CacheDirectory.open(str(tmp_path / subpath)).path == real
        return
    with pytest.raises(CacheError) as caught:
        CacheDirectory.open(str(tmp_path / subpath))
    assert str(caught.value) == (
        f"{real}: any user can replace the cache directory because {shared} has mode {mode:04o}. "
        f"Run chmod o-w {shared}, or set addon_cache_dir to a different directory."
    )


def test_cache_path_resolves_symlink_and_rejects_loop(tmp_path: Path) -> None:
    for name in ("one", "two"):
        (tmp_path / name).mkdir(mode=0o700)
    (tmp_path / "cache").symlink_to("one")
    cache = CacheDirectory.open(str(tmp_path / "cache"))
    assert cache.path == tmp_path / "one"
    (tmp_path / "loop").symlink_to("loop")
    with pytest.raises(CacheError, match="cannot create"):
        CacheDirectory.open(str(tmp_path / "loop"))


def test_reports_cache_directory_that_cannot_be_created(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("")
    for subpath in ("file", "file/below"):
        with pytest.raises(CacheError, match=r"cannot create the cache directory: .*addon_cache_dir"):
            CacheDirectory.open(str(tmp_path / subpath))
    with pytest.raises(CacheError, match=r"^cannot determine the home directory.*addon_cache_dir"):
        CacheDirectory.open("~no-such-user/cache")


def test_unwritable_cache_stores_nothing(cache: CacheDirectory) -> None:
    (cache.path / "render_results").write_text("not a directory")
    cache.write("render_results", KEY, b"content")
    assert cache.read("render_results", KEY) is None
