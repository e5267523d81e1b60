"""Store cache entries atomically, privately and within size limits."""

from __future__ import annotations

import hashlib
import os
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common import cache as folder_module
from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheFolder
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import CacheError


@pytest.fixture
def cache(tmp_path: Path) -> CacheFolder:
    return CacheFolder.open(str(tmp_path / "cache"))


def key_of(name: str) -> str:
    return hashlib.sha256(name.encode()).hexdigest()


KEY = key_of("one")


def files_of(cache: CacheFolder, area: str) -> list[str]:
    return sorted(path.name for path in (cache.path / area).iterdir())


@pytest.mark.parametrize("content", [b"", b"text\n", b"\n\n", bytes(range(256)) * 1000])
def test_cache_returns_last_written_content(cache: CacheFolder, content: bytes) -> None:
    assert cache.read("renders", KEY) is None
    cache.write("renders", KEY, b"former")
    cache.write("renders", KEY, content)
    assert cache.read("renders", KEY) == content
    assert CacheFolder(cache.path).read("renders", KEY) == content
    assert cache.read("renders", key_of("other")) is None
    assert cache.read("asked", KEY) is None


def test_cache_is_readable_only_by_owner(cache: CacheFolder) -> None:
    before = os.umask(0)
    try:
        cache.write("renders", KEY, b"secret")
        cache.folder("repositories", KEY)
        with cache.lock("repositories", KEY, 1, lambda: None):
            pass
    finally:
        os.umask(before)
    modes = {path.stat().st_mode & 0o7777 for path in [cache.path, *cache.path.rglob("*")] if path.is_dir()}
    assert modes == {0o700}
    assert {path.stat().st_mode & 0o7777 for path in cache.path.rglob("*") if path.is_file()} == {0o600}


@pytest.mark.parametrize(
    ("area", "key"), [("renders", "../x"), ("renders", ""), ("renders", "a/b"), ("renders", "A\n"), ("../x", KEY)]
)
def test_cache_rejects_path_traversal_in_area_or_key(cache: CacheFolder, area: str, key: str) -> None:
    for call in (
        lambda: cache.read(area, key),
        lambda: cache.write(area, key, b""),
        lambda: cache.folder(area, key),
        lambda: cache.lock(area, key, 0, lambda: None).__enter__(),
    ):
        with pytest.raises(ValueError, match="not an area"):
            call()


def damages(content: bytes) -> Iterator[bytes]:
    yield b""
    yield content[:10]
    yield content[:-1]
    yield content + b"x"
    yield content.replace(b"value", b"Value")
    yield b"0" + content[1:]
    yield content.replace(b"\n", b"", 1)


def test_corrupt_cache_entry_is_a_miss(cache: CacheFolder) -> None:
    cache.write("renders", KEY, b"a: value\n")
    place = cache.path / "renders" / KEY
    whole = place.read_bytes()
    for damaged in damages(whole):
        assert damaged != whole
        place.write_bytes(damaged)
        assert cache.read("renders", KEY) is None
        assert not place.exists()
        cache.write("renders", KEY, b"a: value\n")
        assert cache.read("renders", KEY) == b"a: value\n"


def test_renamed_cache_entry_is_a_miss(cache: CacheFolder) -> None:
    cache.write("renders", KEY, b"content")
    other = key_of("other")
    (cache.path / "renders" / KEY).rename(cache.path / "renders" / other)
    assert cache.read("renders", other) is None


def test_evicts_least_recently_used_entries(cache: CacheFolder, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(folder_module.LIMITS, "charts", 10_000)
    now = time.time()
    keys = [key_of(str(number)) for number in range(8)]
    for number, key in enumerate(keys):
        cache.write("charts", key, b"x" * 1_000)
        os.utime(cache.path / "charts" / key, (now, now - 100_000 + number))
    leftover = cache.path / "charts/.of-a-killed-run"
    leftover.write_bytes(b"x" * 500)
    os.utime(leftover, (1, 1))
    assert cache.read("charts", keys[0]) is not None
    cache.write("asked", KEY, b"x" * 20_000)
    assert len(files_of(cache, "charts")) == 9
    cache.write("charts", KEY, b"x" * 1_500)
    assert sorted(files_of(cache, "charts")) == sorted([KEY, keys[0], *keys[4:]])
    assert cache.read("asked", KEY) is not None


def test_entry_larger_than_area_limit_is_evicted(cache: CacheFolder, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(folder_module.LIMITS, "charts", 1_000)
    cache.write("charts", KEY, b"x" * 2_000)
    assert cache.read("charts", KEY) is None


def test_access_time_is_updated_at_most_hourly(cache: CacheFolder) -> None:
    cache.write("charts", KEY, b"x")
    place, now = cache.path / "charts" / KEY, time.time()
    for age, noted in ((1800, False), (2 * 3600, True)):
        os.utime(place, (now - age, now - age))
        cache.read("charts", KEY)
        assert (place.stat().st_mtime > now - age + 1) is noted


def test_evicts_only_unlocked_directories_unused_for_a_day(cache: CacheFolder, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(folder_module.LIMITS, "repositories", 3_000)
    old, older, locked, recent = keys = [key_of(name) for name in ("old", "older", "locked", "recent")]
    now = time.time()
    for key, age in zip(keys, (30, 50, 60, 1), strict=True):
        folder = cache.folder("repositories", key)
        (folder / "deep").mkdir()
        (folder / "deep/file").write_bytes(b"x" * 1_000)
        os.utime(folder, (now - age * 3600, now - age * 3600))
    with cache.lock("repositories", locked, 1, lambda: None):
        cache.trim("repositories")
    assert files_of(cache, "repositories") == sorted([locked, recent])
    cache.folder("repositories", locked)
    monkeypatch.setitem(folder_module.LIMITS, "repositories", 0)
    cache.trim("repositories")
    assert files_of(cache, "repositories") == sorted([locked, recent])
    assert {old, older}.isdisjoint(files_of(cache, "repositories"))


def test_evicts_stray_files_first(cache: CacheFolder, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(folder_module.LIMITS, "charts", 2_000)
    stray = cache.path / "charts/no-digest"
    stray.mkdir(parents=True)
    (stray / "file").write_bytes(b"x" * 1_500)
    os.utime(stray, (1, 1))
    cache.write("charts", KEY, b"x" * 1_000)
    assert files_of(cache, "charts") == [KEY]


def test_total_cache_limit_is_below_two_gibibytes() -> None:
    assert sum(folder_module.LIMITS.values()) < 2 * 1024**3


def test_cache_lock_is_released_after_error(cache: CacheFolder) -> None:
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
    assert CacheFolder.open().path == tmp_path / expected
    assert (tmp_path / expected).stat().st_mode & 0o777 == 0o700


def test_default_cache_directory_is_private_inside_public_parent(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """World-readable binaries may be cached next to it."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    (tmp_path / "rendimiento-addons/local-cluster").mkdir(parents=True)
    (tmp_path / "rendimiento-addons").chmod(0o755)
    assert CacheFolder.open().path.stat().st_mode & 0o777 == 0o700
    assert (tmp_path / "rendimiento-addons").stat().st_mode & 0o777 == 0o755


def test_cache_path_expands_home_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    assert CacheFolder.open("~/mine/cache").path == tmp_path / "mine/cache"


@pytest.mark.parametrize("mode", [0o755, 0o750, 0o701, 0o720, 0o1777])
def test_rejects_cache_directory_accessible_to_others(tmp_path: Path, mode: int) -> None:
    folder = tmp_path / "cache"
    folder.mkdir()
    folder.chmod(mode)
    with pytest.raises(CacheError) as caught:
        CacheFolder.open(str(folder))
    assert str(caught.value) == (
        f"{folder}: the cache folder is open to other users (mode {mode:04o}). "
        f"If nobody else wrote to it: chmod 0700 {folder}."
    )
    folder.chmod(0o700)
    assert CacheFolder.open(str(folder)).path == folder


@pytest.mark.skipif(os.getuid() != 0, reason="only root can give a folder away")
def test_rejects_cache_directory_owned_by_other_user(tmp_path: Path) -> None:
    folder = tmp_path / "cache"
    folder.mkdir(mode=0o700)
    os.chown(folder, 12345, 12345)
    with pytest.raises(CacheError, match=r"belongs to another user. Give another folder as addon_cache_dir\.$"):
        CacheFolder.open(str(folder))


@pytest.mark.parametrize(
    ("mode", "refused"), [(0o777, True), (0o757, True), (0o702, True), (0o1777, False), (0o775, False)]
)
@pytest.mark.parametrize("place", ["shared/cache", "shared/mine/cache", "link/cache"])
def test_rejects_cache_directory_with_world_writable_parent(
    tmp_path: Path, mode: int, refused: bool, place: str
) -> None:
    shared, real = tmp_path / "shared", tmp_path / place.replace("link", "shared")
    shared.mkdir()
    shared.chmod(mode)
    (tmp_path / "link").symlink_to("shared")
    if not refused:
        assert CacheFolder.open(str(tmp_path / place)).path == real
        return
    with pytest.raises(CacheError) as caught:
        CacheFolder.open(str(tmp_path / place))
    assert str(caught.value) == (
        f"{real}: everybody may replace the cache folder (mode {mode:04o} of {shared}). "
        f"Chmod o-w {shared}, or give another folder as addon_cache_dir."
    )


def test_cache_path_resolves_symlink_and_rejects_loop(tmp_path: Path) -> None:
    for name in ("one", "two"):
        (tmp_path / name).mkdir(mode=0o700)
    (tmp_path / "cache").symlink_to("one")
    cache = CacheFolder.open(str(tmp_path / "cache"))
    assert cache.path == tmp_path / "one"
    (tmp_path / "loop").symlink_to("loop")
    with pytest.raises(CacheError, match=r"the cache folder can't be made: "):
        CacheFolder.open(str(tmp_path / "loop"))


def test_reports_cache_directory_that_cannot_be_created(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("")
    for place in ("file", "file/below"):
        with pytest.raises(CacheError, match=r"the cache folder can't be made: .*\. Give another folder"):
            CacheFolder.open(str(tmp_path / place))
    with pytest.raises(CacheError, match=r"^there is no home folder for the cache. Give another folder"):
        CacheFolder.open("~nobody-of-this-name/cache")


def test_unwritable_cache_stores_nothing(cache: CacheFolder) -> None:
    (cache.path / "renders").write_text("a file in the place of the area")
    cache.write("renders", KEY, b"content")
    assert cache.read("renders", KEY) is None
