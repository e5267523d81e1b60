"""Local cache for charts, renders and git clones. The cache affects only speed, never results.

The cache directory is private to one user. Entries have a checksum and are written atomically, so concurrent or
killed runs never leave a partial entry. Entries that are directories are protected by locks.
"""

from __future__ import annotations

import contextlib
import fcntl
import hashlib
import os
import re
import shutil
import stat
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from .errors import CacheError
from .files import write_private_file
from .process import MIB
from .timeouts import poll_until

AREA_SIZE_LIMITS = {
    "charts": 256 * MIB,
    "capability_usage": 32 * MIB,
    "render_results": 256 * MIB,
    "binary_versions": MIB,
    "repositories": 1024 * MIB,
}
"""Size limit of each cache area in bytes. An area over its limit is trimmed to `_TRIM_RATIO` of the limit."""

_KEY_PATTERN = re.compile("[0-9a-f]+")
_TRIM_RATIO = 0.75
_TOUCH_INTERVAL_SECONDS = 3600
_DIRECTORY_MIN_AGE_SECONDS = 24 * 3600
_POLL_SECONDS = 0.1
_HINT = "set addon_cache_dir to a different directory"


@dataclass(frozen=True, slots=True)
class CacheDirectory:
    """A cache directory, divided into areas whose entries are keyed by hex digests."""

    path: Path

    @classmethod
    def open(cls, path: str = "") -> CacheDirectory:
        """Open the cache at `path`, by default `$XDG_CACHE_HOME/rendimiento-addons/sources`.

        A missing directory is created with mode 0700. Symlinks are resolved only once, here.

        Raises:
            CacheError: The directory cannot be created or written, or other users can access or replace it.
        """
        try:
            directory = Path(path).expanduser().absolute() if path else _default_directory()
        except RuntimeError as error:
            raise CacheError("cannot determine the home directory for the cache", hint=_HINT) from error
        try:
            directory.mkdir(mode=0o700, parents=True, exist_ok=True)
            directory = directory.resolve(strict=True)
            info = directory.stat()
        except OSError as error:
            raise CacheError(
                f"cannot create the cache directory: {error.strerror}", subject=str(directory), hint=_HINT
            ) from error
        # Cached renders are applied to the cluster and contain Secrets.
        if info.st_uid != os.geteuid():
            raise CacheError("the cache directory is owned by another user", subject=str(directory), hint=_HINT)
        if info.st_mode & 0o077:
            raise CacheError(
                f"the cache directory is accessible to other users (mode {stat.S_IMODE(info.st_mode):04o})",
                subject=str(directory),
                hint=f"run chmod 0700 {directory} if you trust its contents",
            )
        for parent in directory.parents:
            mode = parent.stat().st_mode
            if mode & stat.S_IWOTH and not mode & stat.S_ISVTX:
                raise CacheError(
                    f"any user can replace the cache directory because {parent} has mode {stat.S_IMODE(mode):04o}",
                    subject=str(directory),
                    hint=f"run chmod o-w {parent}, or {_HINT}",
                )
        if not os.access(directory, os.R_OK | os.W_OK | os.X_OK):
            raise CacheError("cannot write to the cache directory", subject=str(directory), hint=_HINT)
        return cls(directory)

    def read(self, area: str, key: str) -> bytes | None:
        """Return an entry, or `None` on a miss. A corrupt entry is removed and counts as a miss."""
        path = self._entry_path(area, key)
        try:
            digest, _, content = path.read_bytes().partition(b"\n")
        except OSError:
            return None
        if digest != _checksum(area, key, content):
            with contextlib.suppress(OSError):
                path.unlink()
            return None
        _touch(path)
        return content

    def write(self, area: str, key: str, content: bytes) -> None:
        """Store an entry. Write errors, such as a full disk, are ignored."""
        with contextlib.suppress(OSError):
            write_private_file(self._entry_path(area, key), _checksum(area, key, content) + b"\n" + content)
        self.trim(area)

    def ensure_directory(self, area: str, key: str) -> Path:
        """Create a directory entry if it is missing, and protect it from eviction for one day.

        Hold the entry's lock while writing to it, and call `trim` afterwards.
        """
        path = self._entry_path(area, key)
        try:
            path.parent.mkdir(mode=0o700, exist_ok=True)
            path.mkdir(mode=0o700, exist_ok=True)
            os.utime(path)
        except OSError as error:
            raise CacheError(f"cannot create the directory: {error.strerror}", subject=str(path), hint=_HINT) from error
        return path

    @contextmanager
    def lock(self, area: str, key: str, timeout: float, on_wait: Callable[[], None]) -> Iterator[None]:
        """Lock an entry against other processes on this host. Call `on_wait` once if the lock is busy.

        The kernel releases the lock of a killed process.

        Raises:
            CacheError: The lock was not acquired within `timeout` seconds.
        """
        path = self.path / "locks" / f"{area}-{self._entry_path(area, key).name}"
        try:
            path.parent.mkdir(mode=0o700, exist_ok=True)
            descriptor = os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
        except OSError as error:
            raise CacheError(f"cannot create the lock file: {error.strerror}", subject=str(path), hint=_HINT) from error
        try:
            if not _try_lock(descriptor, path):
                on_wait()
                if not poll_until(lambda: _try_lock(descriptor, path), bool, timeout=timeout, interval=_POLL_SECONDS):
                    raise CacheError(
                        f"timed out after {timeout:g}s waiting for a cache lock held by another run",
                        subject=str(self.path),
                        hint="wait for the other run to finish",
                    )
            yield
        finally:
            os.close(descriptor)

    def trim(self, area: str) -> None:
        """Evict the least recently used entries if an area exceeds its size limit."""
        entries = sorted(self._list_entries(area), key=lambda entry: entry.last_used)
        size = sum(entry.size for entry in entries)
        if size <= AREA_SIZE_LIMITS[area]:
            return
        for entry in entries:
            if size <= AREA_SIZE_LIMITS[area] * _TRIM_RATIO:
                return
            if self._try_evict(area, entry):
                size -= entry.size

    def _list_entries(self, area: str) -> Iterator[_Entry]:
        with contextlib.suppress(OSError):
            for path in (self.path / area).iterdir():
                # A concurrent run may evict the entry.
                with contextlib.suppress(OSError):
                    info = path.lstat()
                    is_directory = stat.S_ISDIR(info.st_mode)
                    yield _Entry(
                        path, info.st_mtime, _directory_size(path) if is_directory else info.st_size, is_directory
                    )

    def _try_evict(self, area: str, entry: _Entry) -> bool:
        try:
            if not entry.is_directory:
                entry.path.unlink()
            elif not _KEY_PATTERN.fullmatch(entry.path.name):
                # Left over from an interrupted eviction, or not created by this cache.
                shutil.rmtree(entry.path)
            else:
                with self.lock(area, entry.path.name, 0, lambda: None):
                    if time.time() - entry.path.stat().st_mtime < _DIRECTORY_MIN_AGE_SECONDS:
                        return False
                    # Rename first so that other runs never see a partially deleted directory.
                    evicted = entry.path.rename(entry.path.with_name(f".{entry.path.name}"))
                shutil.rmtree(evicted)
        except (OSError, CacheError):
            return False
        return True

    def _entry_path(self, area: str, key: str) -> Path:
        if area not in AREA_SIZE_LIMITS or not _KEY_PATTERN.fullmatch(key):
            raise ValueError("invalid cache area or key")
        return self.path / area / key


@dataclass(frozen=True, slots=True)
class _Entry:
    path: Path
    last_used: float
    size: int
    is_directory: bool


def _default_directory() -> Path:
    # The XDG specification requires relative paths to be ignored.
    base = Path(os.environ.get("XDG_CACHE_HOME", ""))
    return (base if base.is_absolute() else Path.home() / ".cache") / "rendimiento-addons/sources"


def _checksum(area: str, key: str, content: bytes) -> bytes:
    digest = hashlib.sha256(f"{area}/{key}\n".encode())
    digest.update(content)
    return digest.hexdigest().encode()


def _touch(path: Path) -> None:
    with contextlib.suppress(OSError):
        if time.time() - path.stat().st_mtime > _TOUCH_INTERVAL_SECONDS:
            os.utime(path)


def _try_lock(descriptor: int, path: Path) -> bool:
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    except OSError as error:
        raise CacheError(f"cannot lock the file: {error.strerror}", subject=str(path), hint=_HINT) from error
    return True


def _directory_size(directory: Path) -> int:
    return sum((Path(parent) / name).lstat().st_size for parent, _, names in os.walk(directory) for name in names)
