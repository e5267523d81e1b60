"""Detect likely secrets in Helm values and manifests before they are written to a repository.

A value is a likely secret if a Secret contains it, if its key is a credential name, or if the value contains a private
key, a URL with a password or a setting such as `token=...`. These heuristics can miss secrets.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from typing import Any

from ..manifest.objects import Manifest
from .matcher import INLINE_CREDENTIAL_PATTERN, SecretMatcher, SecretValue, is_secret_name
from .redactor import PlaceholderGenerator, Redactor

ValuePath = tuple[str | int, ...]

_REFERENCE_KEY = re.compile(r"existing|(pull|tls|from)[_-]?secret|bypass", re.IGNORECASE)
# Empty strings, booleans, templates, and references in the syntax of Kubernetes, shells, OpenTelemetry and Grafana.
_NON_SECRET_VALUE = re.compile(r"|true|false|\{\{.*|\$\(\w+\)|\$\{(env:)?\w+\}|\$(\{file:|__(env|file)\{)[\w./-]+\}")
_SETTING_NAME = re.compile(r"""(?<![\w.-])([\w.-]+)["']?\s*[:=]""")
_TOKEN_OR_WEBHOOK = re.compile(r"\bBearer\s|https?://\S*hook", re.IGNORECASE)
_MIN_EMBEDDED_LENGTH = 8


class SecretDetector:
    """Detector that treats the Secret data in the given manifests as secret. Object names are not treated as secret."""

    def __init__(self, manifests: Iterable[Manifest]) -> None:
        matcher = Redactor(PlaceholderGenerator(b"")).with_secrets_from(manifests).matcher
        assert matcher is not None
        self._matcher = matcher
        self._contents = [secret.content.decode(errors="replace") for secret in matcher.secrets if not secret.is_public]

    def find_in_values(self, values: dict[str, Any]) -> dict[ValuePath, str]:
        """Return likely secrets by path, including values that the chart embedded in the data of a Secret."""
        scalars = _walk_scalars(values)
        return {path: text for path, key, text in scalars if self._is_suspect(key, text) or self._is_embedded(text)}

    def find_in_manifest(self, manifest: Manifest) -> dict[ValuePath, str]:
        """Return likely secrets by path. CRDs are skipped because their schemas only describe credential fields."""
        if manifest["kind"] == "CustomResourceDefinition":
            return {}
        return {path: text for path, key, text in _walk_scalars(manifest) if self._is_suspect(key, text)}

    def _is_suspect(self, key: str, text: str) -> bool:
        if _NON_SECRET_VALUE.fullmatch(text):
            return False
        if is_secret_name(key, strict=True) and not _REFERENCE_KEY.search(key):
            return not (key.lower().endswith("secret") and text in self._matcher.public_names)
        has_credential = any(
            not _NON_SECRET_VALUE.fullmatch(match[1] or match[2]) for match in INLINE_CREDENTIAL_PATTERN.finditer(text)
        )
        return has_credential or "PRIVATE KEY-----" in text or self._matcher.redact(text) != text

    def _is_embedded(self, text: str) -> bool:
        is_distinctive = len(text) >= _MIN_EMBEDDED_LENGTH and text not in self._matcher.public_names
        return is_distinctive and any(text in content for content in self._contents)


def find_values_to_hide(values: dict[str, Any]) -> dict[ValuePath, str]:
    """Return the values that might be secret, by path. This has many false positives, so use it only for output."""
    return SecretDetector([]).find_in_values(values) | {
        path: text
        for path, key, text in _walk_scalars(values)
        if not _NON_SECRET_VALUE.fullmatch(text)
        and (any(map(is_secret_name, (key, *_SETTING_NAME.findall(text)))) or _TOKEN_OR_WEBHOOK.search(text))
    }


def is_secret_in_manifests(secret: str, manifests: list[Manifest]) -> bool:
    """Return True if a manifest contains the secret, either literally or encoded."""
    matcher = SecretMatcher([SecretValue(secret.encode())], (), lambda _content: "")
    return any(matcher.redact(text) != text for _path, _key, text in _walk_scalars(manifests))


def without_paths(value: Any, paths: Collection[ValuePath], prefix: ValuePath = ()) -> Any:
    """Return a copy of the value without the fields and list items at the given paths."""
    if not isinstance(value, dict | list):
        return value
    steps = value.items() if isinstance(value, dict) else enumerate(value)
    kept = {step: without_paths(item, paths, (*prefix, step)) for step, item in steps if (*prefix, step) not in paths}
    return kept if isinstance(value, dict) else list(kept.values())


def _walk_scalars(value: Any, path: ValuePath = (), key: str = "") -> Iterator[tuple[ValuePath, str, str]]:
    """Yield the path, key and text of each scalar. The key of a `value` field is its sibling `name` or parent key."""
    if isinstance(value, dict):
        for name, item in value.items():
            yield from _walk_scalars(item, (*path, name), str(value.get("name", key)) if name == "value" else name)
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from _walk_scalars(item, (*path, index), key)
    elif value is not None and not isinstance(value, bool):
        yield path, key, str(value)
