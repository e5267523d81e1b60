"""A loopback HTTP server for `git http-backend`."""

from __future__ import annotations

import base64
import gzip
import os
import ssl
import subprocess
from collections.abc import Callable
from pathlib import Path

from tests.support.loopback import Exchange, LoopbackServer


class GitServer(LoopbackServer):
    """Serve the repositories under `directory` and record the requests.

    Args:
        credentials: The `name:password` that every request must send.
        redirect: A URL to which all paths are redirected.

    Attributes:
        before_push: Called when a push arrives. If it raises `ConnectionError`, the push is lost.
        after_push: Called when a push is stored. If it raises `ConnectionError`, the response is lost.
    """

    def __init__(
        self, directory: Path, credentials: str = "", redirect: str = "", tls: ssl.SSLContext | None = None
    ) -> None:
        self.directory = directory
        self.credentials = credentials
        self.redirect = redirect
        self.before_fetch: Callable[[], None] = lambda: None
        self.before_push: Callable[[], None] = lambda: None
        self.after_push: Callable[[], None] = lambda: None
        self.fetches = 0
        self.pushes = 0
        self.authorizations: list[str] = []
        super().__init__(self._handle, tls)

    def _handle(self, request: Exchange) -> None:
        body = request.read_body()
        path, _, query = request.path.partition("?")
        authorization = request.headers.get("Authorization", "")
        self.authorizations.append(authorization)
        if self.redirect:
            request.reply(302, headers={"Location": f"{self.redirect}{request.path}"})
            return
        if self.credentials and authorization != f"Basic {base64.b64encode(self.credentials.encode()).decode()}":
            # Real servers sometimes echo credentials.
            echo = f"you sent Authorization: {authorization}".encode()
            request.reply(401, echo, headers={"WWW-Authenticate": 'Basic realm="git"'})
            return
        payload = gzip.decompress(body) if request.headers.get("Content-Encoding") == "gzip" else body
        # Count fetches in protocol versions 2 and 0, but not requests that only list refs.
        if b"command=fetch" in payload or b"want " in payload[:16]:
            self.fetches += 1
            self.before_fetch()
        is_push = path.endswith("/git-receive-pack")
        if is_push:
            self.pushes += 1
            self.before_push()
        environment = {
            **os.environ,
            "GIT_CONFIG_GLOBAL": os.devnull,
            "GIT_CONFIG_NOSYSTEM": "1",
            # git http-backend accepts pushes only from an authenticated user.
            "REMOTE_USER": "test",
            "GIT_PROJECT_ROOT": str(self.directory),
            "GIT_HTTP_EXPORT_ALL": "1",
            "PATH_INFO": path,
            "QUERY_STRING": query,
            "REQUEST_METHOD": request.command,
            "CONTENT_TYPE": request.headers.get("Content-Type", ""),
            "GIT_PROTOCOL": request.headers.get("Git-Protocol", ""),
        }
        result = subprocess.run(
            ["git", "http-backend"], input=payload, env=environment, capture_output=True, check=False
        )
        if is_push:
            self.after_push()
        head, _, content = result.stdout.partition(b"\r\n\r\n")
        headers = dict(line.split(": ", 1) for line in head.decode().split("\r\n"))
        request.reply(int(headers.pop("Status", "200").split()[0]), content, headers=headers)
