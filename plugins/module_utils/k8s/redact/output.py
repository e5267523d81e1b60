"""Redact all output of the engine in one place."""

from __future__ import annotations

import re
import threading
from collections.abc import Callable, Collection, Iterable
from dataclasses import fields, is_dataclass, replace
from enum import Enum
from typing import Any, TypeVar

from ...common.names import STATE_SECRET_TYPE
from ...common.reasons import Reason
from ..manifest.objects import Manifest, ObjectKey
from .redactor import Redactor

T = TypeVar("T")

_PLACEHOLDER = re.compile(r"(<secret [0-9a-f]{8}>)")


class OutputRedactor:
    """A thread-safe redactor that collects additional secret values during a step.

    Adding values is cheap. Values are indexed, and `load_manifests` is called, only when there is text to redact.
    """

    def __init__(self, redactor: Redactor, load_manifests: Callable[[], Iterable[Manifest]] = tuple) -> None:
        self._redactor = redactor
        self._load_manifests = load_manifests
        self._pending: list[Manifest] = []
        self._lock = threading.Lock()

    def learn(self, manifests: Iterable[Manifest | None]) -> None:
        """Add the secret values in these objects. Object names and namespaces are not treated as secret."""
        with self._lock:
            self._pending += filter(None, manifests)

    def observe(self, body: object) -> None:
        """Add any secret values in the body of an API request or response."""
        if not isinstance(body, dict) or body.get("type") == STATE_SECRET_TYPE:
            return
        is_secret = body.get("kind") in ("Secret", "SecretList")
        if is_secret or (self._redactor.rules and self._redactor.extract_secrets(body)):
            self.learn([body])

    @property
    def current(self) -> Redactor:
        """An immutable redactor with all values added so far."""
        with self._lock:
            if manifests := [*self._load_manifests(), *self._pending]:
                self._redactor = self._redactor.with_secrets_from(manifests)
            self._load_manifests, self._pending = tuple, []
            return self._redactor

    def redact_text(self, text: str) -> str:
        """Replace the secret values in a message. Existing placeholders are kept."""
        if not text:
            return text
        redactor, parts = self.current, _PLACEHOLDER.split(text)
        return "".join(part if index % 2 else redactor.redact_text(part) for index, part in enumerate(parts))

    def redact(self, value: T, keep: Collection[str] = ()) -> T:
        """Return a copy of a JSON value or dataclass with every string redacted.

        Args:
            value: The value. Enums, object keys and map keys are never changed.
            keep: The map keys and field names to copy unchanged, at any depth. Use this for machine-readable values
                such as digests and phases, which must stay intact even if a secret has the same value.
        """
        result: Any = value
        match value:
            case Enum() | ObjectKey():
                pass
            case str():
                result = self.redact_text(value)
            case Reason():
                result = Reason(value.code, **self.redact(value.parameters))
            case dict():
                result = {
                    name: item if name in keep and not isinstance(item, Reason) else self.redact(item, keep)
                    for name, item in value.items()
                }
            case list() | tuple():
                result = [self.redact(item, keep) for item in value]
            case _ if is_dataclass(value):
                members = {field.name: getattr(value, field.name) for field in fields(value)}
                result = replace(result, **self.redact(members, keep))
        return result  # type: ignore[no-any-return]
