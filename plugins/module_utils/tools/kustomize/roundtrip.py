"""Pass objects through kustomize without unintended changes.

kustomize 5.8 preserves unpatched fields, with these observed exceptions:

- It rejects or misreads some objects. Such objects are not passed to kustomize.
- It interprets and drops its own annotations. This module escapes those annotations.
- A JSON patch rounds large integers, and YAML does not allow some characters that JSON does. These values are escaped.
"""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from ...common.names import LOCAL_CONFIG_ANNOTATION
from ...k8s.manifest.objects import Manifest, SourceObject
from ...k8s.manifest.yaml import EXACT_INTEGER_LIMIT, parse_documents

# Precedes an escaped annotation key, or an escaped value in JSON.
_ESCAPE_PREFIX = "rendimiento.ai/carried:"

# kustomize drops these annotations, even if the source sets them.
_INTERNAL_ANNOTATION_PREFIX = "internal.config.kubernetes.io/"
_KUSTOMIZE_ANNOTATIONS = frozenset(
    {
        "alpha.config.kubernetes.io/transformations",
        "config.k8s.io/id",
        "config.kubernetes.io/index",
        "config.kubernetes.io/origin",
        "config.kubernetes.io/path",
    }
)

# Control characters, line breaks in some YAML parsers, the byte order mark, and noncharacters.
_UNSAFE_CHARACTER = re.compile("[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]")

_MAX_KEY_LENGTH = 500  # YAML limits a key to 1024 characters, including escapes.
_MAX_DEPTH = 120  # The limit for all objects. A later check rejects a deeper object and reports its name.


@dataclass(frozen=True, slots=True)
class ResourceId:
    """The identity of an object in kustomize, which treats a missing namespace as `default`."""

    api_version: str
    kind: str
    namespace: str
    name: str

    @classmethod
    def from_manifest(cls, manifest: Manifest) -> ResourceId | None:
        """Return the identity of an object, or None if its kind, name or namespace is invalid."""
        metadata = manifest.get("metadata")
        if not isinstance(metadata, dict):
            return None
        kind, name, namespace = manifest.get("kind"), metadata.get("name"), metadata.get("namespace") or "default"
        if not (isinstance(kind, str) and isinstance(name, str) and isinstance(namespace, str) and name):
            return None
        return cls(str(manifest.get("apiVersion") or ""), kind, namespace, name)

    def __str__(self) -> str:
        return f"{self.kind} {self.name}"


@dataclass(frozen=True, slots=True)
class ObjectPartition:
    """The indexes of the objects that kustomize can and cannot process.

    Attributes:
        unsupported_reasons: The reason for each unsupported object that has an identity.
    """

    supported_indexes: list[int]
    unsupported_indexes: list[int]
    unsupported_reasons: dict[ResourceId, str]


def partition_objects(objects: Sequence[SourceObject]) -> ObjectPartition:
    """Separate the objects that kustomize can process together from the rest."""
    result = ObjectPartition([], [], {})
    seen: dict[ResourceId, SourceObject] = {}
    for index, item in enumerate(objects):
        identity = ResourceId.from_manifest(item.manifest)
        if identity is None:
            result.unsupported_indexes.append(index)
            continue
        reason = _find_unsupported_reason(item.manifest)
        if not reason and (first := seen.setdefault(identity, item)) is not item:
            reason = _describe_duplicate(first, item)
        if reason:
            result.unsupported_indexes.append(index)
            result.unsupported_reasons.setdefault(identity, reason)
        else:
            result.supported_indexes.append(index)
    return result


def build_metadata_stub(manifest: Manifest) -> Manifest:
    """Return only the fields that a patch target can select. The object must have a `ResourceId`."""
    metadata = manifest["metadata"]
    stub = {name: metadata[name] for name in ("name", "namespace") if metadata.get(name)}
    for field in ("labels", "annotations"):
        entries = metadata.get(field)
        if isinstance(entries, dict):
            stub[field] = {key: value for key, value in entries.items() if isinstance(value, str)}
    return {"apiVersion": manifest["apiVersion"], "kind": manifest["kind"], "metadata": stub}


def encode_kustomize_input(manifests: Iterable[Manifest]) -> str:
    """Serialize supported objects as a YAML stream, escaping the content that kustomize would change."""
    documents = (
        json.dumps(_rename_annotations(_escape_values(manifest), _escape_key), ensure_ascii=False)
        for manifest in manifests
    )
    return "".join(f"---\n{text}\n" for text in documents)


def decode_kustomize_output(text: str) -> list[Manifest]:
    """Parse the output of kustomize and restore the escaped content.

    Raises:
        DocumentError: A patch produced a value that JSON cannot represent.
    """
    values = [document.value for document in parse_documents(text, "patched objects")]
    if _ESCAPE_PREFIX not in text:
        return values
    return [_rename_annotations(_unescape_values(value), _unescape_key) for value in values]


def _describe_duplicate(first: SourceObject, second: SourceObject) -> str:
    if first.manifest["metadata"].get("namespace") == second.manifest["metadata"].get("namespace"):
        return f"the object is defined twice, in {first.source} and {second.source}"
    return f"kustomize treats a missing namespace as default, so {first.source} and {second.source} conflict"


def _find_unsupported_reason(manifest: Manifest) -> str:
    """Return the reason why kustomize cannot process an object, or an empty string."""
    if manifest["kind"].endswith("List") and "items" in manifest:
        return "kustomize treats its kind as a list of objects"
    metadata = manifest["metadata"]
    for field in ("labels", "annotations"):
        entries = metadata.get(field) or {}
        # kustomize would silently convert the values to strings.
        if not isinstance(entries, dict) or not all(isinstance(value, str) for value in entries.values()):
            return f"metadata.{field} is not a map of strings"
    # kustomize drops an object that has this annotation with any value except "false".
    if (metadata.get("annotations") or {}).get(LOCAL_CONFIG_ANNOTATION, "true") not in ("true", "false"):
        return f"annotation {LOCAL_CONFIG_ANNOTATION} must be true or false"
    return next(_iter_unsupported_reasons(manifest, _MAX_DEPTH), "")


def _iter_unsupported_reasons(value: Any, remaining_depth: int) -> Iterator[str]:
    if isinstance(value, dict):
        if not remaining_depth:
            yield "the object is nested too deeply"
            return
        for key, item in value.items():
            if len(key) > _MAX_KEY_LENGTH:
                yield f"a key is longer than {_MAX_KEY_LENGTH} characters"
            if key == "<<" or _UNSAFE_CHARACTER.search(key):
                yield "a key has a special meaning in YAML"
            if isinstance(item, (dict, list)):
                yield from _iter_unsupported_reasons(item, remaining_depth - 1)
    elif isinstance(value, list):
        if not remaining_depth:
            yield "the object is nested too deeply"
            return
        for item in value:
            if item is None:
                yield "a list contains null"
            elif isinstance(item, (dict, list)):
                yield from _iter_unsupported_reasons(item, remaining_depth - 1)


def _rename_annotations(manifest: Any, rename: Callable[[str], str]) -> Any:
    metadata = manifest.get("metadata") if isinstance(manifest, dict) else None
    annotations = metadata.get("annotations") if isinstance(metadata, dict) else None
    if not metadata or not isinstance(annotations, dict):
        return manifest
    renamed = {rename(key): value for key, value in annotations.items()}
    return {**manifest, "metadata": {**metadata, "annotations": renamed}}


def _escape_key(key: str) -> str:
    needs_escape = key.startswith((_INTERNAL_ANNOTATION_PREFIX, _ESCAPE_PREFIX)) or key in _KUSTOMIZE_ANNOTATIONS
    return f"{_ESCAPE_PREFIX}{key}" if needs_escape else key


def _unescape_key(key: str) -> str:
    return key.removeprefix(_ESCAPE_PREFIX)


def _escape_values(value: Any) -> Any:
    match value:
        case dict():
            return {key: _escape_values(item) for key, item in value.items()}
        case list():
            return [_escape_values(item) for item in value]
        case str() if _UNSAFE_CHARACTER.search(value) or value.startswith(_ESCAPE_PREFIX):
            return _ESCAPE_PREFIX + json.dumps(value)
        case int() if abs(value) >= EXACT_INTEGER_LIMIT:
            return _ESCAPE_PREFIX + json.dumps(value)
    return value


def _unescape_values(value: Any) -> Any:
    match value:
        case dict():
            return {key: _unescape_values(item) for key, item in value.items()}
        case list():
            return [_unescape_values(item) for item in value]
        case str() if value.startswith(_ESCAPE_PREFIX):
            # A patch can write an invalid escape.
            with contextlib.suppress(ValueError):
                return json.loads(value.removeprefix(_ESCAPE_PREFIX))
    return value
