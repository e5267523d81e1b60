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

from tests.support.loopback import Exchange, Loopback

# The output of helm by its input, so that each process packages and indexes the same charts only once.
_OUTPUTS: dict[tuple[object, ...], bytes] = {}


def write_chart(folder: Path, name: str, version: str, files: Mapping[str, str]) -> Path:
    """Write the chart ``folder/name``. A ``Chart.yaml`` in ``files`` is appended to the generated one."""
    for path, text in {"Chart.yaml": "", **files}.items():
        start = f"apiVersion: v2\nname: {name}\nversion: {version}\n" if path == "Chart.yaml" else ""
        target = folder / name / path
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_text(start + text)
    return folder / name


@dataclass(frozen=True, slots=True)
class Answer:
    """A response that replaces the file at a path.

    Attributes:
        half: Close the connection in the middle of the body.
        seconds: The delay before the response.
        redirect: The target of a 302 response.
    """

    status: int = 200
    content: bytes | None = None
    half: bool = False
    seconds: float = 0
    redirect: str = ""


@dataclass(frozen=True, slots=True)
class Request:
    """A recorded request. ``host`` is the Host header without the port."""

    path: str
    host: str
    headers: Message = field(repr=False)


class ChartRepository(Loopback):
    """Serve ``folder``. ``url`` and ``other_url`` reach the same server under two host names.

    Attributes:
        answers: Injected responses by path, such as ``/index.yaml``.
        login: The user name and password that every request must send.
    """

    def __init__(self, folder: Path, helm: Path, tls: ssl.SSLContext | None = None) -> None:
        self.folder = folder
        self.requests: list[Request] = []
        self.answers: dict[str, Answer] = {}
        self.login: tuple[str, str] | None = None
        self._helm = helm
        self._work = folder.with_name(f"{folder.name}-helm")
        folder.mkdir(parents=True, exist_ok=True)
        super().__init__(self._answer, tls)
        self.other_url = f"http://localhost:{self.port}"

    def add(self, name: str, version: str, files: Mapping[str, str]) -> Path:
        """Package a chart, index all charts with relative URLs, and return the archive."""
        chart = write_chart(self._work / f"{name}-{version}", name, version, files)
        archive = self.folder / f"{name}-{version}.tgz"
        inputs = _contents(chart, "*")
        self._build(archive, inputs, "package", str(chart), "--destination", str(self.folder))
        self.index()
        return archive

    def index(self, base: str = "") -> None:
        """Write ``index.yaml``. With ``base``, the chart URLs are absolute."""
        inputs = (base, _contents(self.folder, "*.tgz"))
        options = ["--url", base] if base else []
        self._build(self.folder / "index.yaml", inputs, "repo", "index", str(self.folder), *options)

    def helm(self, *arguments: str) -> None:
        """Run helm with a temporary home directory."""
        environment = {"PATH": os.environ["PATH"], "HOME": str(self._work)}
        subprocess.run([self._helm, *arguments], env=environment, check=True, capture_output=True, timeout=60)

    def paths(self) -> list[str]:
        """Return the requested paths."""
        return [request.path for request in self.requests]

    def _build(self, output: Path, inputs: object, *arguments: str) -> None:
        key = (self._helm, output.name, inputs)
        if key in _OUTPUTS:
            output.write_bytes(_OUTPUTS[key])
        else:
            self.helm(*arguments)
            _OUTPUTS[key] = output.read_bytes()

    def _answer(self, exchange: Exchange) -> None:
        path = exchange.path.partition("?")[0]
        self.requests.append(Request(path, exchange.headers["Host"].partition(":")[0], exchange.headers))
        answer, file = self.answers.get(path, Answer()), self.folder / path.lstrip("/")
        time.sleep(answer.seconds)
        if not self._allowed(exchange):
            exchange.reply(401)
        elif answer.redirect:
            exchange.reply(302, headers={"Location": answer.redirect})
        elif answer.content is not None or answer.status != 200:
            self._send(exchange, answer, answer.content or b"")
        elif file.is_file():
            self._send(exchange, answer, file.read_bytes())
        else:
            exchange.reply(404)

    def _allowed(self, exchange: Exchange) -> bool:
        if self.login is None:
            return True
        wanted = base64.b64encode(":".join(self.login).encode()).decode()
        return exchange.headers["Authorization"] == f"Basic {wanted}"

    def _send(self, exchange: Exchange, answer: Answer, content: bytes) -> None:
        sent = content[: len(content) // 2] if answer.half else content
        exchange.reply(answer.status, sent, headers={"Content-Length": str(len(content))})
        if answer.half:
            exchange.close_connection = True


def _contents(directory: Path, pattern: str) -> frozenset[tuple[Path, bytes]]:
    files = (path for path in directory.rglob(pattern) if path.is_file())
    return frozenset((path.relative_to(directory), path.read_bytes()) for path in files)
