"""Read the requests of a test from the API server's audit log."""

from __future__ import annotations

import json
import uuid
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

from tests.support.kube import Kube, wait_until

_WRITE_VERBS = frozenset({"create", "update", "patch", "delete", "deletecollection"})
# Reviews use POST but store nothing.
_REVIEW_GROUPS = frozenset({"authorization.k8s.io", "authentication.k8s.io"})


@dataclass(frozen=True)
class Request:
    """One request. `caller` sent it, and `user` is the impersonated user, if any, or the caller."""

    entry: dict[str, Any]

    @property
    def verb(self) -> str:
        return str(self.entry["verb"])

    @property
    def resource(self) -> str:
        return str(self._object.get("resource", ""))

    @property
    def namespace(self) -> str:
        return str(self._object.get("namespace", ""))

    @property
    def name(self) -> str:
        return str(self._object.get("name", ""))

    @property
    def subresource(self) -> str:
        return str(self._object.get("subresource", ""))

    @property
    def caller(self) -> str:
        return str(self.entry["user"]["username"])

    @property
    def user(self) -> str:
        return str((self.entry.get("impersonatedUser") or self.entry["user"])["username"])

    @property
    def code(self) -> int:
        return int((self.entry.get("responseStatus") or {}).get("code", 0))

    @property
    def dry_run(self) -> bool:
        return "dryRun=All" in self.entry["requestURI"]

    @property
    def is_write(self) -> bool:
        """True if the request could change something, even if it was rejected."""
        return self.verb in _WRITE_VERBS and not self.dry_run and self._object.get("apiGroup", "") not in _REVIEW_GROUPS

    @property
    def has_write_verb(self) -> bool:
        """True for any write verb, including dry runs and reviews."""
        return self.verb in _WRITE_VERBS

    @property
    def is_for_addon_resource(self) -> bool:
        return self.resource == "addons" and self._object.get("apiGroup") == "rendimiento.ai"

    @property
    def is_for_lock(self) -> bool:
        return self.resource == "leases" and self.name.startswith("addon-")

    @cached_property
    def _object(self) -> dict[str, Any]:
        reference: dict[str, Any] = self.entry.get("objectRef") or {}
        return reference

    def __str__(self) -> str:
        target = "/".join(filter(None, (self.namespace, self.name, self.subresource)))
        return f"{self.verb} {self.resource} {target} as {self.user} ({self.code})"


class Requests(list[Request]):
    """Requests in the order of their responses."""

    @property
    def writes(self) -> Requests:
        """The requests other than reads and dry runs."""
        return Requests(request for request in self if request.is_write)

    @property
    def with_write_verbs(self) -> Requests:
        """The writes, dry runs and reviews."""
        return Requests(request for request in self if request.has_write_verb)

    @property
    def on_objects(self) -> Requests:
        """The requests other than those for Addon resources, locks and the state namespace."""
        return self.on_objects_outside("rendimiento-system")

    def on_objects_outside(self, state_namespace: str) -> Requests:
        """Return `on_objects` for another state namespace."""
        return Requests(
            request
            for request in self
            if not (request.is_for_addon_resource or request.is_for_lock or request.namespace == state_namespace)
        )

    @property
    def on_addon_resources(self) -> Requests:
        return Requests(request for request in self if request.is_for_addon_resource)

    def for_object(self, resource: str, name: str) -> Requests:
        return Requests(request for request in self if (request.resource, request.name) == (resource, name))

    def users(self) -> set[str]:
        return {request.user for request in self}

    def __str__(self) -> str:
        return "\n".join(map(str, self)) or "no request"


class Audit:
    """Reads the audit log between two positions."""

    def __init__(self, log: Path, kube: Kube) -> None:
        self._log = log
        self._kube = kube

    def mark(self) -> int:
        """Return the current position in the log, once it holds every request that was answered so far."""
        before = self._log.stat().st_size
        # The API server logs a request after answering it, so wait for the entry of one more request.
        name = f"sentinel-{uuid.uuid4().hex}"
        self._kube.find("configmap", name)
        wait_until(lambda: name.encode() in self._lines(before), "the audit log is up to date")
        return before + len(self._lines(before))

    def since(self, mark: int) -> Requests:
        return self.between(mark, self.mark())

    def between(self, start: int, end: int) -> Requests:
        return _parse(self._lines(start, end - start))

    def peek(self, mark: int) -> Requests:
        """Return the entries written so far, without sending a request."""
        return _parse(self._lines(mark))

    def _lines(self, start: int, size: int = -1) -> bytes:
        """Read complete lines only, because the API server may be writing one."""
        with self._log.open("rb") as log:
            log.seek(start)
            content = log.read(size)
        return content[: content.rfind(b"\n") + 1]


def _parse(lines: bytes) -> Requests:
    return Requests(Request(json.loads(line)) for line in lines.splitlines() if b"/sentinel-" not in line)
