"""Replace secret values in objects and messages with placeholders that show whether two values are equal.

A placeholder is a keyed hash, so it reveals neither content nor length and cannot be brute-forced offline. However, a
user who can commit to the repository and read the preview can add guesses to an object of the same add-on and compare
the placeholders. Short secrets are not safe from such a user.
"""

from __future__ import annotations

import base64
import binascii
import hashlib
import hmac
import json
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ...common.names import LAST_APPLIED_ANNOTATION
from ..manifest.fieldpath import FieldPath, FieldRule, get_rule_paths
from ..manifest.objects import Manifest, ObjectKey, as_dict, split_api_version
from .matcher import SecretMatcher, SecretValue

_DATA_FIELDS = ("data", "stringData")

# Annotations in which other tools store a copy of the object.
_COPY_ANNOTATIONS = frozenset(
    {
        "kapp.k14s.io/original",
        "kapp.k14s.io/original-diff",
        "objectset.rio.cattle.io/applied",
        "banzaicloud.com/last-applied",
        "internal.config.kubernetes.io/prior-content",
        "kots.io/last-applied",
    }
)
_COPY_PREFIXES = ("{", "[", "H4sI")  # JSON, and base64-encoded gzip.


class PlaceholderGenerator:
    """Generator of deterministic placeholders, keyed with the cluster's `addon-key` or with a random key per run."""

    def __init__(self, key: bytes) -> None:
        self._key = key

    def generate(self, value: str | bytes) -> str:
        """Return the placeholder for a value, such as `<secret 3f9a1c07>`."""
        content = value.encode("utf-8", "surrogatepass") if isinstance(value, str) else value
        return f"<secret {hmac.new(self._key, content, hashlib.sha256).hexdigest()[:8]}>"


@dataclass(frozen=True, slots=True)
class Redactor:
    """Redactor for the objects and messages of one add-on.

    Attributes:
        rules: Fields that the add-on definition marks as secret, in addition to Secret data.
        matcher: Known secret values, which are redacted wherever they appear. Set by `with_secrets_from`.
    """

    placeholders: PlaceholderGenerator
    rules: Sequence[FieldRule] = ()
    matcher: SecretMatcher | None = None

    def with_secrets_from(self, manifests: Iterable[Manifest]) -> Redactor:
        """Return a redactor that also redacts the secret values in these objects.

        Object names and namespaces are not treated as secret.
        """
        secrets: set[SecretValue] = set()
        names: set[str] = set()
        for manifest in manifests:
            secrets |= self.extract_secrets(manifest)
            key = _get_lenient_key(manifest)
            names |= {key.name, key.namespace}
        return replace(self, matcher=self._extend_matcher(secrets, names))

    def extract_secrets(self, manifest: Manifest) -> set[SecretValue]:
        """Return the data of Secrets, including embedded Secrets, and the values of fields that the rules select."""
        return set(_find_secrets(manifest, self._get_secret_paths(manifest)))

    def redact_object(self, manifest: Manifest) -> Manifest:
        """Return a redacted copy of an object or a list of objects.

        - Secret data and fields that the rules select become placeholders. A value has the same placeholder in
          `stringData` as its base64 form has in `data`.
        - Known secrets and the object's own secrets are replaced in all other strings and in map keys.
        - The kubectl last-applied annotation is dropped. On Secrets, copies stored by other tools are redacted too.
        """
        walker = _ObjectRedactor(self.placeholders, self._extend_matcher(self.extract_secrets(manifest), ()))
        redacted: Manifest = walker.redact(manifest, self._get_secret_paths(manifest))
        # The reader needs these fields to identify the object, even if a secret has the same value.
        return redacted | {key: manifest[key] for key in ("apiVersion", "kind") if key in manifest}

    def redact_text(self, text: str) -> str:
        """Replace known secrets in a message, such as an API error that contains a value."""
        return self.matcher.redact_message(text) if self.matcher else text

    def _extend_matcher(self, secrets: Collection[SecretValue], names: Collection[str]) -> SecretMatcher:
        matcher = self.matcher or SecretMatcher((), (), self.placeholders.generate)
        return matcher.with_secrets(secrets, names)

    def _get_secret_paths(self, manifest: Manifest) -> list[FieldPath]:
        """Return the paths that the rules select in an object, or in the items of a list."""
        paths = get_rule_paths(self.rules, _get_lenient_key(manifest)) if self.rules else []
        items = manifest.get("items")
        if self.rules and isinstance(items, list):
            for index, item in enumerate(items):
                if isinstance(item, dict):
                    paths += [("items", str(index), *path) for path in self._get_secret_paths(item)]
        return paths


@dataclass(frozen=True, slots=True)
class _ObjectRedactor:
    placeholders: PlaceholderGenerator
    matcher: SecretMatcher

    def redact(self, value: Any, secret_paths: list[FieldPath]) -> Any:
        """Return a redacted copy of the value. `secret_paths` are relative to the value."""
        if () in secret_paths:
            return self._redact_all(value)
        if isinstance(value, str):
            return self.matcher.redact(value)
        if isinstance(value, dict):
            return self._redact_map(value, secret_paths, _is_secret(value))
        if isinstance(value, list):
            return [self.redact(item, _descend(secret_paths, str(index))) for index, item in enumerate(value)]
        if value is None or isinstance(value, bool):
            return value
        return self.matcher.redact_number(value)

    def _redact_map(self, fields: dict[str, Any], secret_paths: list[FieldPath], is_secret: bool) -> dict[str, Any]:
        redacted: dict[str, Any] = {}
        for key, value in fields.items():
            child_paths = _descend(secret_paths, key)
            if is_secret and key in _DATA_FIELDS:
                redacted[key] = self._redact_data(value, key)
            elif fields.get("kind") == "SecretList" and key == "items" and isinstance(value, list):
                # The items of a list response have no `kind`.
                redacted[key] = [self._redact_map(item, [], True) if isinstance(item, dict) else item for item in value]
            elif key == "annotations" and isinstance(value, dict) and LAST_APPLIED_ANNOTATION in value:
                if annotations := {name: text for name, text in value.items() if name != LAST_APPLIED_ANNOTATION}:
                    redacted[key] = self.redact(annotations, child_paths)
            else:
                copies = _find_copy_annotations(value) if is_secret and key == "metadata" else []
                redacted[self.matcher.redact_key(key)] = self.redact(value, [*child_paths, *copies])
        return redacted

    def _redact_data(self, data: Any, field: str) -> Any:
        generate = self.placeholders.generate
        if isinstance(data, dict):
            return {self.matcher.redact_key(key): generate(_to_bytes(value, field)) for key, value in data.items()}
        return None if data is None else generate(_to_bytes(data, field))

    def _redact_all(self, value: Any) -> Any:
        if isinstance(value, dict):
            return {self.matcher.redact_key(key): self._redact_all(item) for key, item in value.items()}
        if isinstance(value, list):
            return [self._redact_all(item) for item in value]
        return None if value is None else self.placeholders.generate(_to_bytes(value))


def _find_secrets(value: Any, secret_paths: list[FieldPath], in_secret_list: bool = False) -> Iterator[SecretValue]:
    if () in secret_paths:
        yield from _find_scalars(value)
    elif isinstance(value, dict):
        is_secret = in_secret_list or _is_secret(value)
        for key, child in value.items():
            if is_secret and key in _DATA_FIELDS:
                data = child if isinstance(child, dict) else {"": child}
                for name, entry in data.items():
                    yield from (SecretValue.from_entry(content, name) for content in _list_contents(entry, key))
            elif key == "items" and value.get("kind") == "SecretList" and isinstance(child, list):
                for item in child:
                    yield from _find_secrets(item, [], True)
            elif isinstance(child, dict | list) or secret_paths:
                yield from _find_secrets(child, _descend(secret_paths, key))
    elif isinstance(value, list):
        for index, item in enumerate(value):
            if isinstance(item, dict | list) or secret_paths:
                yield from _find_secrets(item, _descend(secret_paths, str(index)))


def _find_scalars(value: Any) -> Iterator[SecretValue]:
    if isinstance(value, dict | list):
        for item in value.values() if isinstance(value, dict) else value:
            yield from _find_scalars(item)
    elif value is not None:
        yield SecretValue(_to_bytes(value))


def _descend(paths: list[FieldPath], step: str) -> list[FieldPath]:
    return [path[1:] for path in paths if path[0] == step] if paths else paths


def _find_copy_annotations(metadata: Any) -> list[FieldPath]:
    return [
        ("annotations", name)
        for name, text in as_dict(as_dict(metadata).get("annotations")).items()
        if name in _COPY_ANNOTATIONS or (isinstance(text, str) and text.lstrip().startswith(_COPY_PREFIXES))
    ]


def _is_secret(manifest: dict[str, Any]) -> bool:
    return manifest.get("kind") == "Secret" and "/" not in str(manifest.get("apiVersion", ""))


def _get_lenient_key(manifest: Manifest) -> ObjectKey:
    """Return the key of an object that might be malformed."""
    metadata = as_dict(manifest.get("metadata"))
    group, _version = split_api_version(str(manifest.get("apiVersion", "")))
    parts = (manifest.get("kind"), metadata.get("namespace"), metadata.get("name"))
    return ObjectKey(group, *(str(part or "") for part in parts))


def _to_bytes(value: Any, field: str = "") -> bytes:
    if not isinstance(value, str):
        return json.dumps(value, sort_keys=True).encode()
    raw = value.encode("utf-8", "surrogatepass")
    if field == "data":
        try:
            # The API server ignores line breaks in base64, but no other whitespace.
            return base64.b64decode(raw.translate(None, b"\r\n"), validate=True)
        except binascii.Error:
            return raw
    return raw


def _list_contents(value: Any, field: str) -> Iterator[bytes]:
    """Yield the decoded value of a Secret entry. Also yield line-wrapped base64, which other objects might repeat."""
    if value is None:
        return
    content = _to_bytes(value, field)
    yield content
    if isinstance(value, str) and "\n" in value.strip() and content != value.encode("utf-8", "surrogatepass"):
        yield value.encode()
