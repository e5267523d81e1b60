"""Finds what looks like a secret in Helm values and manifests, before they are written into a repository.

A value is suspected when a Secret holds it, when its key calls it a password or the like, or when its text has a
private key, a login in a URL or a setting such as ``token=…``. No rule finds them all.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from typing import Any

from ..manifest.objects import Manifest
from .matcher import NAMED_SECRET, KnownSecrets, Secret
from .redactor import Mask, Placeholders

Place = tuple[str | int, ...]

_SECRET_KEY = re.compile(
    r"(pass|passwords?|passwd|passphrase|pwd|tokens?|secret|credentials?|salt|dsn|webhook[_-]?url"
    r"|(api|app|auth|secret|access|private|encryption|licen[sc]e|master|signing)[_-]?key)([_.-]?value)?$",
    re.IGNORECASE,
)
_REFERENCE_KEY = re.compile(r"existing|(pull|tls|from)[_-]?secret|bypass", re.IGNORECASE)
_NO_SECRET = re.compile(r"|true|false|\$\(\w+\)|\$\{\w+\}|\{\{.*")
_SHORTEST_PART = 8


class SuspectedSecrets:
    """:param manifests: the objects of the software, whose Secrets tell what is secret and whose names what is not."""

    def __init__(self, manifests: Iterable[Manifest]) -> None:
        known = Mask(Placeholders(b"")).with_secrets_of(manifests).known
        assert known is not None
        self._known = known
        self._contents = [secret.content.decode(errors="replace") for secret in known.secrets if not secret.open]

    def in_values(self, values: dict[str, Any]) -> dict[Place, str]:
        """The suspected ones by their place; also those that a chart wrote into a longer text of a Secret."""
        scalars = _scalars(values, (), "")
        return {place: text for place, key, text in scalars if self._suspected(key, text) or self._within_secret(text)}

    def in_manifest(self, manifest: Manifest) -> dict[Place, str]:
        """The same of an object; the schema of a kind only speaks of passwords."""
        if manifest["kind"] == "CustomResourceDefinition":
            return {}
        return {place: text for place, key, text in _scalars(manifest, (), "") if self._suspected(key, text)}

    def _suspected(self, key: str, text: str) -> bool:
        if _NO_SECRET.fullmatch(text):
            return False
        if _SECRET_KEY.search(key) and not _REFERENCE_KEY.search(key):
            return not (key.lower().endswith("secret") and text in self._known.names)
        named = any(not _NO_SECRET.fullmatch(match[1] or match[2]) for match in NAMED_SECRET.finditer(text))
        return named or "PRIVATE KEY-----" in text or self._known.replaced(text) != text

    def _within_secret(self, text: str) -> bool:
        counts = len(text) >= _SHORTEST_PART and text not in self._known.names
        return counts and any(text in content for content in self._contents)


def stands_in(secret: str, manifests: list[Manifest]) -> bool:
    """Whether one of the objects has this value, in any of the forms in which programs write it."""
    known = KnownSecrets([Secret(secret.encode())], (), lambda _content: "")
    return any(known.replaced(text) != text for _place, _key, text in _scalars(manifests, (), ""))


def without_places(value: Any, places: Collection[Place], here: Place = ()) -> Any:
    """The value without what stands at these places."""
    if not isinstance(value, dict | list):
        return value
    steps = value.items() if isinstance(value, dict) else enumerate(value)
    kept = {step: without_places(one, places, (*here, step)) for step, one in steps if (*here, step) not in places}
    return kept if isinstance(value, dict) else list(kept.values())


def _scalars(value: Any, place: Place, key: str) -> Iterator[tuple[Place, str, str]]:
    """Place, name and text of each; a ``value`` goes by the ``name`` beside it, or else by the key above it."""
    if isinstance(value, dict):
        for name, one in value.items():
            yield from _scalars(one, (*place, name), str(value.get("name", key)) if name == "value" else name)
    elif isinstance(value, list):
        for index, one in enumerate(value):
            yield from _scalars(one, (*place, index), key)
    elif value is not None and not isinstance(value, bool):
        yield place, key, str(value)
