"""Serialization: dataclasses to and from JSON, keyed hashes, and Kubernetes timestamps."""

from __future__ import annotations

import dataclasses
import hashlib
import hmac
import json
import types
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from enum import Enum
from functools import cache
from typing import Any, Literal, Union, get_args, get_origin, get_type_hints

_SHORT_HASH_LENGTH = 16


def encode(value: Any) -> Any:
    """Convert dataclasses, enums and collections to JSON types.

    A dataclass becomes a map with its field names as keys. A nested value that has a `to_json` method is converted with
    that method.
    """
    match value:
        case list() | tuple():
            return [_encode_nested(item) for item in value]
        case set() | frozenset():
            return sorted(_encode_nested(item) for item in value)
        case dict():
            return {key: _encode_nested(item) for key, item in value.items()}
        case Enum():
            return value.value
    if dataclasses.is_dataclass(value):
        return {field.name: _encode_nested(getattr(value, field.name)) for field in dataclasses.fields(value)}
    return value


def decode(target_type: Any, value: Any) -> Any:
    """Convert the result of `encode` back to `target_type`.

    Unknown keys are ignored, missing fields get their defaults, and values of type `Any` are not copied.

    Raises:
        TypeError: The value has the wrong shape. `ValueError` and `KeyError` are also possible.
    """
    if target_type is Any or value is None:
        return value
    if isinstance(target_type, type):
        if dataclasses.is_dataclass(target_type):
            hints = _get_type_hints(target_type)
            fields = {name: _decode_nested(hints[name], item) for name, item in _items(value) if name in hints}
            return target_type(**fields)
        return target_type(value) if issubclass(target_type, Enum) else value
    origin, arguments = get_origin(target_type), get_args(target_type)
    if origin in (Union, types.UnionType):
        choices = [choice for choice in arguments if choice is not type(None)]
        return _decode_nested(choices[0], value) if len(choices) == 1 else value
    if origin is Literal and value not in arguments:
        raise ValueError(f"{value!r} is not one of {arguments}")
    if origin in (list, set, frozenset, tuple, Sequence):
        return (list if origin is Sequence else origin)(_decode_nested(arguments[0], item) for item in value)
    if origin in (dict, Mapping):
        return {key: _decode_nested(arguments[1], item) for key, item in _items(value)}
    return value


def canonical_json(value: Any) -> bytes:
    """Serialize a value with sorted keys and no whitespace."""
    return json.dumps(value, sort_keys=True, separators=(",", ":"), ensure_ascii=False).encode()


def keyed_hash(key: bytes, value: Any) -> str:
    """Return the HMAC-SHA256 of a JSON value, truncated to 32 hex digits.

    Digests are visible to users who cannot read Secrets. An unkeyed hash would let those users guess short secrets.
    """
    return hmac.new(key, canonical_json(value), hashlib.sha256).hexdigest()[:32]


def short_hash(key: bytes, value: Any) -> str:
    """Return the first 16 hex digits of `keyed_hash`, for hashes that are stored several times per object."""
    return keyed_hash(key, value)[:_SHORT_HASH_LENGTH]


def now_timestamp() -> str:
    """Return the current time as a Kubernetes `Time`."""
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def now_micro_timestamp() -> str:
    """Return the current time as a Kubernetes `MicroTime`, which requires exactly six decimal places."""
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def _encode_nested(value: Any) -> Any:
    return value.to_json() if hasattr(value, "to_json") else encode(value)


def _decode_nested(target_type: Any, value: Any) -> Any:
    if value is not None and hasattr(target_type, "from_json"):
        return target_type.from_json(value)
    return decode(target_type, value)


def _items(value: Any) -> Any:
    if not isinstance(value, dict):
        raise TypeError(f"expected a map, got {type(value).__name__}")
    return value.items()


_get_type_hints = cache(get_type_hints)
