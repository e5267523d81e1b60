"""A minimal API server that serves responses from a table and records the requested paths."""

from __future__ import annotations

import json
from typing import Any

from tests.support.loopback import Exchange, LoopbackServer


class StubApiServer(LoopbackServer):
    """Serve `responses`, which maps each path to a response body or an error code. Other paths return 404.

    A body of kind `Status` is sent with its `code` as the HTTP status.
    """

    def __init__(self) -> None:
        self.responses: dict[str, Any] = {}
        self.requested_paths: list[str] = []
        super().__init__(self._handle)

    def _handle(self, request: Exchange) -> None:
        path = request.path.partition("?")[0]
        self.requested_paths.append(path)
        body = self.responses.get(path, 404)
        if isinstance(body, int):
            body = {"kind": "Status", "code": body}
        status = body["code"] if isinstance(body, dict) and body.get("kind") == "Status" else 200
        request.reply(status, json.dumps(body).encode(), "application/json")


def forbidden_status(user: str, resource: str) -> dict[str, Any]:
    """Return the `Status` with which RBAC denies a list request."""
    group = resource.partition(".")[2]
    name = resource.partition(".")[0]
    message = (
        f'{resource} is forbidden: User "{user}" cannot list resource "{name}" in API group "{group}" at the cluster '
        "scope"
    )
    return {"kind": "Status", "code": 403, "reason": "Forbidden", "message": message}
