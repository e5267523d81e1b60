"""A loopback chart repository with fault injection. The real helm binary packages and indexes its charts."""

from __future__ import annotations

import base64
import os
import ssl
import subprocess
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from email.message import Message
from pathlib import Path

from tests.support.loopback import Exchange, LoopbackServer

# The output of helm by its input, so that each process packages and indexes the same charts only once.
_OUTPUTS: dict[tuple[object, ...], bytes] = {}


def write_chart(directory: Path, name: str, version: str, files: Mapping[str, str]) -> Path:
    """Write the chart `directory/name`. A `Chart.yaml` in `files` is appended to the generated one."""
    for path, text in {"Chart.yaml": "", **files}.items():
        start = f"apiVersion: v2\nname: {name}\nversion: {version}\n" if path == "Chart.yaml" else ""
        target = directory / name / path
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_text(start + text)
    return directory / name


@dataclass(frozen=True, slots=True)
class InjectedResponse:
    """A response that replaces the file at a path.

    Attributes:
        truncate: Close the connection in the middle of the body.
        delay: The seconds to wait before the response.
        redirect: The target of a 302 response.
    """

    status: int = 200
    content: bytes | None = None
    truncate: bool = False
    delay: float = 0
    redirect: str = ""


@dataclass(frozen=True, slots=True)
class Request:
    """A recorded request. `host` is the Host header without the port."""

    path: str
    host: str
    headers: Message = field(repr=False)


class ChartRepository(LoopbackServer):
    """A server for `directory`. `url` and `other_url` reach the same server under two host names.

    Attributes:
        responses: Injected responses by path, such as `/index.yaml`.
        credentials: The user name and password that every request must send.
    """

    def __init__(self, directory: Path, helm: Path, tls: ssl.SSLContext | None = None) -> None:
        self.directory = directory
        self.requests: list[Request] = []
        self.responses: dict[str, InjectedResponse] = {}
        self.credentials: tuple[str, str] | None = None
        self._helm = helm
        self._work = directory.with_name(f"{directory.name}-helm")
        directory.mkdir(parents=True, exist_ok=True)
        super().__init__(self._handle, tls)
        self.other_url = f"http://localhost:{self.port}"

    def add(self, name: str, version: str, files: Mapping[str, str]) -> Path:
        """Package a chart, index all charts with relative URLs, and return the archive."""
        chart = write_chart(self._work / f"{name}-{version}", name, version, files)
        archive = self.directory / f"{name}-{version}.tgz"
        inputs = _read_files(chart, "*")
        self._build(archive, inputs, "package", str(chart), "--destination", str(self.directory))
        self.index()
        return archive

    def index(self, base: str = "") -> None:
        """Write `index.yaml`. With `base`, the chart URLs are absolute."""
        inputs = (base, _read_files(self.directory, "*.tgz"))
        options = ["--url", base] if base else []
        self._build(self.directory / "index.yaml", inputs, "repo", "index", str(self.directory), *options)

    def helm(self, *arguments: str) -> None:
        """Run helm with a temporary home directory."""
        environment = {"PATH": os.environ["PATH"], "HOME": str(self._work)}
        subprocess.run([self._helm, *arguments], env=environment, check=True, capture_output=True, timeout=60)

    def requested_paths(self) -> list[str]:
        """Return the requested paths."""
        return [request.path for request in self.requests]

    def _build(self, output: Path, inputs: object, *arguments: str) -> None:
        key = (self._helm, output.name, inputs)
        if key in _OUTPUTS:
            output.write_bytes(_OUTPUTS[key])
        else:
            self.helm(*arguments)
            _OUTPUTS[key] = output.read_bytes()

    def _handle(self, exchange: Exchange) -> None:
        path = exchange.path.partition("?")[0]
        self.requests.append(Request(path, exchange.headers["Host"].partition(":")[0], exchange.headers))
        injected, file = self.responses.get(path, InjectedResponse()), self.directory / path.lstrip("/")
        time.sleep(injected.delay)
        if not self._is_authorized(exchange):
            exchange.reply(401)
        elif injected.redirect:
            exchange.reply(302, headers={"Location": injected.redirect})
        elif injected.content is not None or injected.status != 200:
            self._send(exchange, injected, injected.content or b"")
        elif file.is_file():
            self._send(exchange, injected, file.read_bytes())
        else:
            exchange.reply(404)

    def _is_authorized(self, exchange: Exchange) -> bool:
        if self.credentials is None:
            return True
        expected = base64.b64encode(":".join(self.credentials).encode()).decode()
        return exchange.headers["Authorization"] == f"Basic {expected}"

    def _send(self, exchange: Exchange, injected: InjectedResponse, content: bytes) -> None:
        sent = content[: len(content) // 2] if injected.truncate else content
        exchange.reply(injected.status, sent, headers={"Content-Length": str(len(content))})
        if injected.truncate:
            exchange.close_connection = True


def _read_files(directory: Path, pattern: str) -> frozenset[tuple[Path, bytes]]:
    files = (path for path in directory.rglob(pattern) if path.is_file())
    return frozenset((path.relative_to(directory), path.read_bytes()) for path in files)
