"""Tests for downloading binaries from a conda channel and retrying after a failure."""

from __future__ import annotations

import hashlib
import io
import json
import shutil
import tarfile
import threading
from collections.abc import Iterator
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from types import SimpleNamespace

import pytest
from rattler import Subdir

from local_cluster import binaries, download
from local_cluster.download import Package, install
from local_cluster.errors import DownloadError, DownloadFailure
from local_cluster.progress import ignore_progress

TOOL = Package("tool", "1.0", ("wanted",))
ARCHIVE_NAME = "tool-1.0-0.tar.bz2"


class Channel(ThreadingHTTPServer):
    """A channel with one package. `failure` selects the failure to simulate."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), ChannelHandler)
        self.failure = ""
        self.requests = 0
        self.closing = threading.Event()
        content = io.BytesIO()
        with tarfile.open(fileobj=content, mode="w:bz2") as archive:
            for name in ("wanted", "unwanted"):
                entry = tarfile.TarInfo(f"bin/{name}")
                entry.size, entry.mode = len(name), 0o755
                archive.addfile(entry, io.BytesIO(name.encode()))
        self.archive = content.getvalue()
        record = {"name": "tool", "version": "1.0", "build": "0", "build_number": 0, "size": len(self.archive)}
        self.index = {"packages": {ARCHIVE_NAME: {**record, "sha256": hashlib.sha256(self.archive).hexdigest()}}}


class ChannelHandler(BaseHTTPRequestHandler):
    server: Channel

    def do_GET(self) -> None:
        channel = self.server
        channel.requests += 1
        if channel.failure == "offline":
            return
        if self.path.endswith(f"/{Subdir.current()}/repodata.json"):
            content = json.dumps({"packages": {}} if channel.failure == "other platform" else channel.index).encode()
            sent = content
        elif self.path.endswith(ARCHIVE_NAME):
            content = channel.archive
            sent = {"corrupt": content[::-1], "truncated": content[:9], "stalled": b""}.get(channel.failure, content)
        else:
            self.send_error(HTTPStatus.NOT_FOUND)
            return
        self.send_response(HTTPStatus.OK)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(sent)
        if not sent:
            channel.closing.wait()

    do_HEAD = do_GET  # noqa: N815

    def log_message(self, format: str, *args: object) -> None:
        pass


@pytest.fixture
def channel(monkeypatch: pytest.MonkeyPatch) -> Iterator[Channel]:
    with Channel() as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        monkeypatch.setenv("LOCAL_CLUSTER_CHANNEL", f"http://127.0.0.1:{server.server_port}/channel")
        monkeypatch.setenv("NO_PROXY", "127.0.0.1")
        yield server
        server.closing.set()
        server.shutdown()


def files_in(cache: Path) -> list[str]:
    return sorted(path.name for path in cache.rglob("*") if path.is_file() and path.name != "lock")


def test_keeps_only_the_wanted_binaries_and_downloads_them_once(channel: Channel, tmp_path: Path) -> None:
    (tmp_path / "partial").mkdir()
    (tmp_path / "partial" / ARCHIVE_NAME).write_text("left by a killed download")
    lines: list[str] = []

    install([TOOL], tmp_path, lines.append)
    requests = channel.requests
    install([TOOL], tmp_path, lines.append)

    assert files_in(tmp_path) == ["wanted"]
    assert (TOOL.directory(tmp_path) / "wanted").stat().st_mode & 0o100
    assert channel.requests == requests
    assert lines[-1].startswith("[1/1] tool 1.0")


@pytest.mark.parametrize(
    ("failure", "reason"),
    [
        ("offline", DownloadFailure.NETWORK),
        ("truncated", DownloadFailure.NETWORK),
        ("stalled", DownloadFailure.NETWORK),
        ("corrupt", DownloadFailure.CORRUPT),
        ("other platform", DownloadFailure.UNAVAILABLE),
        ("full disk", DownloadFailure.STORAGE),
        ("invalid channel", DownloadFailure.UNAVAILABLE),
    ],
)
def test_failed_download_leaves_nothing_and_can_be_repeated(
    channel: Channel, tmp_path: Path, failure: str, reason: DownloadFailure
) -> None:
    channel.failure = failure
    with pytest.MonkeyPatch.context() as patch:
        if failure == "full disk":
            patch.setattr(shutil, "disk_usage", lambda _path: SimpleNamespace(free=0))
        if failure == "invalid channel":
            patch.setenv("LOCAL_CLUSTER_CHANNEL", "https://")
        if failure == "stalled":
            patch.setattr(download, "PROGRESS_INTERVAL_SECONDS", 0.01)
            patch.setattr(download, "STALL_TIMEOUT_SECONDS", 0.05)
        with pytest.raises(DownloadError) as raised:
            install([TOOL], tmp_path, ignore_progress)
    assert raised.value.reason == reason
    assert "\n" not in str(raised.value)
    assert files_in(tmp_path) == []

    channel.failure = ""
    install([TOOL], tmp_path, ignore_progress)
    assert files_in(tmp_path) == ["wanted"]


def test_kubebuilder_assets_take_precedence_over_downloads(
    binary_paths: dict[str, Path], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "kube-apiserver").touch()
    monkeypatch.setenv("KUBEBUILDER_ASSETS", str(tmp_path))
    assert binaries.ensure_binaries()["kube-apiserver"] == tmp_path / "kube-apiserver"

    for name in binary_paths:
        (tmp_path / name).touch()
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    assert binaries.ensure_binaries() == {name: tmp_path / name for name in binary_paths}
    assert not (tmp_path / "cache").exists()
