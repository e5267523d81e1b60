"""Download and verification of binaries from conda-forge."""

from __future__ import annotations

import asyncio
import errno
import hashlib
import os
import platform
import shutil
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from rattler import Channel, Client, Gateway, RepoDataRecord, Subdir, package_streaming
from rattler.exceptions import GatewayError, InvalidChannelError, InvalidMatchSpecError

from .errors import DownloadError, DownloadFailure
from .locks import exclusive_lock
from .progress import ProgressCallback

CHANNEL = "conda-forge"
MEGABYTE = 10**6
PROGRESS_INTERVAL_SECONDS = 2.0
STALL_TIMEOUT_SECONDS = 60.0
INDEX_TIMEOUT_SECONDS = 300.0
# The archive and everything in it are on disk at the same time. Go binaries unpack to about six times their size.
DISK_PER_ARCHIVE_BYTE = 8


@dataclass(frozen=True)
class Package:
    """A package and the binaries to keep from it. They are statically linked, so dependencies are not installed."""

    name: str
    version: str
    binaries: tuple[str, ...]

    def __str__(self) -> str:
        return f"{self.name} {self.version}"

    def directory(self, cache: Path) -> Path:
        """Return the directory that holds the binaries."""
        return cache / f"{self.name}-{self.version}-{sys.platform}-{platform.machine()}"

    def is_installed(self, cache: Path) -> bool:
        """Return True if all binaries are in the cache."""
        return all((self.directory(cache) / name).exists() for name in self.binaries)


def install(packages: Sequence[Package], cache: Path, on_progress: ProgressCallback) -> None:
    """Download the missing packages and store their binaries in the cache.

    A binary appears only when it is complete, so an interrupted call can be repeated. Concurrent calls wait for each
    other. LOCAL_CLUSTER_CHANNEL can name a mirror of the channel.

    Raises:
        DownloadError: A package is unavailable or corrupt, or the cache is not writable.
    """
    if all(package.is_installed(cache) for package in packages):
        return
    scratch = cache / "partial"
    try:
        cache.mkdir(parents=True, exist_ok=True)
        with exclusive_lock(cache / "lock", lambda: on_progress("waiting for another download to finish")):
            # A killed download may have left files behind.
            shutil.rmtree(scratch, ignore_errors=True)
            try:
                missing = [package for package in packages if not package.is_installed(cache)]
                asyncio.run(_install(missing, cache, scratch, on_progress))
            finally:
                shutil.rmtree(scratch, ignore_errors=True)
    except OSError as error:
        raise _storage_error(cache, str(error)) from error


async def _install(packages: Sequence[Package], cache: Path, scratch: Path, on_progress: ProgressCallback) -> None:
    client = Client.default_client()
    records = await _find_builds(packages, client, scratch / "index", on_progress)
    needed = DISK_PER_ARCHIVE_BYTE * max((record.size or 0 for record in records), default=0)
    if (free := shutil.disk_usage(cache).free) < needed:
        raise _storage_error(cache, f"{free // MEGABYTE} MB free, {needed // MEGABYTE} MB needed")
    for number, (package, record) in enumerate(zip(packages, records, strict=True), start=1):
        unpacked = scratch / package.name
        archive = scratch / record.file_name
        label = f"[{number}/{len(packages)}] {package}"
        await _download(record, client, archive, label, on_progress)
        on_progress(f"{label}: unpacking")
        package_streaming.extract(archive, unpacked)
        package.directory(cache).mkdir(exist_ok=True)
        for name in package.binaries:
            (unpacked / "bin" / name).rename(package.directory(cache) / name)
        shutil.rmtree(unpacked)
        archive.unlink()


async def _find_builds(
    packages: Sequence[Package], client: Client, index: Path, on_progress: ProgressCallback
) -> list[RepoDataRecord]:
    """Return the newest build of each package for this platform."""
    channel, subdir = os.environ.get("LOCAL_CLUSTER_CHANNEL") or CHANNEL, Subdir.current()
    on_progress(f"looking up {', '.join(map(str, packages))} in {channel}")
    specs = [f"{package.name} =={package.version}" for package in packages]
    try:
        query = Gateway(index, client=client).query([Channel(channel)], [subdir], specs, recursive=False)
        builds = [record for records in await asyncio.wait_for(query, INDEX_TIMEOUT_SECONDS) for record in records]
    except (GatewayError, TimeoutError) as error:
        raise _transfer_error(f"cannot read the package index of {channel}", error) from error
    except (InvalidChannelError, InvalidMatchSpecError) as error:
        message = f"invalid channel or version: {_format_cause(error)}. Check the LOCAL_CLUSTER_* variables."
        raise DownloadError(DownloadFailure.UNAVAILABLE, message) from error
    newest = {record.name.normalized: record for record in sorted(builds, key=lambda record: record.build_number)}
    if unavailable := [str(package) for package in packages if package.name not in newest]:
        raise DownloadError(
            DownloadFailure.UNAVAILABLE,
            f"{channel} has no build of {', '.join(unavailable)} for {subdir}. "
            "Choose another version, or provide the binaries in the directory named by KUBEBUILDER_ASSETS.",
        )
    return [newest[package.name] for package in packages]


async def _download(
    record: RepoDataRecord, client: Client, archive: Path, label: str, on_progress: ProgressCallback
) -> None:
    """Save the archive and compare it with the SHA-256 checksum in the channel's index."""
    total = f"{(record.size or 0) / MEGABYTE:.0f} MB"
    on_progress(f"{label}: downloading {total}")
    archive.parent.mkdir(exist_ok=True)
    archive.touch()
    transfer = asyncio.ensure_future(package_streaming.download_to_path(client, record.url, archive))
    size, last_growth = 0, time.monotonic()
    while not (await asyncio.wait([transfer], timeout=PROGRESS_INTERVAL_SECONDS))[0]:
        if archive.stat().st_size > size:
            size, last_growth = archive.stat().st_size, time.monotonic()
        elif time.monotonic() - last_growth > STALL_TIMEOUT_SECONDS:
            transfer.cancel()
            raise _transfer_error(f"cannot download {record.file_name}", TimeoutError())
        on_progress(f"{label}: {size / MEGABYTE:.0f} of {total}")
    if error := transfer.exception():
        raise _transfer_error(f"cannot download {record.file_name}", error) from error
    with archive.open("rb") as content:
        if hashlib.file_digest(content, "sha256").digest() != record.sha256:
            raise DownloadError(
                DownloadFailure.CORRUPT,
                f"{record.file_name} does not match its SHA-256 checksum and was discarded. "
                "Run the command again. If the error repeats, check your proxy or mirror.",
            )


def _transfer_error(action: str, error: BaseException) -> Exception:
    """Classify a failed transfer. rattler reports a full disk only in the text of its error."""
    cause = _format_cause(error)
    for code in (errno.ENOSPC, errno.EDQUOT):
        if f"os error {code}" in cause or os.strerror(code) in cause:
            return OSError(code, os.strerror(code))
    return DownloadError(
        DownloadFailure.NETWORK,
        f"{action}: {cause}. Check your network and proxy settings, then run the command again. "
        "To work offline, provide all binaries in the directory named by KUBEBUILDER_ASSETS.",
    )


def _format_cause(error: BaseException) -> str:
    return " ".join(str(error).split()) or "timed out"


def _storage_error(cache: Path, cause: str) -> DownloadError:
    return DownloadError(
        DownloadFailure.STORAGE,
        f"cannot store the binaries in {cache}: {cause}. "
        "Free up disk space or set XDG_CACHE_HOME to another directory, then run the command again.",
    )
