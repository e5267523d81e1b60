"""Parse the fields that a user sets or unsets, and apply them to the data of a definition.

Messages never include a value, which may be secret.
"""

from __future__ import annotations

import copy
import json
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ...addon.definition_schema import DEFINITION_SCHEMA
from ...common.errors import DocumentError, OptionError
from ...common.reasons import Code
from ...common.text import describe_type, format_field_path, suggest_name
from ...k8s.api.kubeconfig import VAULT_HEADER
from ...k8s.manifest.yaml import parse_documents, parse_single_document

Fields = dict[str, Any]
KeyPath = tuple[str, ...]

_SEPARATOR = re.compile(r"(?<!\\)\.")
_ASSIGNMENT_SEPARATOR = re.compile(r"(,?\s*\n\s*|,\s*(?=\w[\w.\\/-]*=))")
# Kubernetes maps whose keys often contain dots, and whose values are always strings.
_STRING_MAP = re.compile(r"(annotations|labels|nodeSelector)$", re.IGNORECASE)
_QUOTES = ('"', "'")


class UntypedText(str):
    """The text after the equals sign of `PATH=VALUE`. Its type depends on the field."""


@dataclass(frozen=True, slots=True)
class FieldEdits:
    """The paths to remove, and the values to merge afterward. Maps are merged, and all other values are replaced."""

    unset: Sequence[KeyPath] = ()
    assignments: Sequence[tuple[KeyPath, Any]] = ()

    @classmethod
    def parse(
        cls, *, values: object = None, values_file: str = "", assignments: object = None, unset: Sequence[str] = ()
    ) -> FieldEdits:
        """Parse module options. `assignments` override `values`, which override `values_file`.

        Raises:
            AddonError: An option or the file is invalid.
        """
        layers = (_read_values_file(values_file), _parse_values(values, "addon_chart_values"))
        return cls(
            [_parse_path(path.strip()) for path in unset if path],
            [
                *((("values",), layer) for layer in layers if layer),
                *((_parse_path(path), value) for path, value in parse_assignments(assignments, "addon_set").items()),
            ],
        )

    def apply(self, fields: Fields) -> Fields:
        """Return an edited copy of a definition. The result is not validated.

        Raises:
            OptionError: A path leads through a list, a field to remove is unknown, or a value is not valid YAML.
        """
        # Unlike deepcopy, this separates a YAML alias from its anchor.
        result: Fields = json.loads(json.dumps(fields))
        for keys in self.unset:
            path = _resolve_path(result, keys)
            parent = _find_parent(result, path)
            if path[-1] in parent:
                del parent[path[-1]]
            else:
                _check_known(path)
        for keys, value in self.assignments:
            path = _resolve_path(result, keys)
            parent = _find_parent(result, path)
            if isinstance(value, UntypedText):
                value = _infer_value(str(value), path, parent.get(path[-1]))
            if value == {} and path[-1] in parent:
                parent[path[-1]] = {}  # A merge would change nothing.
            for key in reversed(path):
                value = {key: value}
            result = _merge(result, value)
        return result


def parse_assignments(option: object, name: str) -> dict[str, Any]:
    """Parse a map of dotted paths, a list of `PATH=VALUE` strings, or one string such as `a.b=1,c=2`.

    Raises:
        OptionError: The option has another form.
    """
    if not option:
        return {}
    if isinstance(option, dict):
        return _normalize(option, name)
    items = _split_assignments(option) if isinstance(option, str) else option
    if not isinstance(items, list) or not all(isinstance(item, str) and "=" in item for item in items):
        raise OptionError(
            "expected PATH=VALUE or a map", subject=name, hint="separate assignments with commas or newlines"
        )
    return {path.strip(): UntypedText(text) for path, _, text in (item.partition("=") for item in items)}


def build_vault_error(source: str) -> OptionError:
    """Build the error for an option or file whose encrypted content would end up in a commit."""
    return OptionError(
        "contains data that is encrypted with Ansible Vault, which would be committed as plain text",
        subject=source,
        hint="put the secrets in a Secret that the chart refers to, and pass the other values unencrypted",
        code=Code.SECRET_IN_DEFINITION,
    )


def is_same(first: Any, second: Any) -> bool:
    """Compare two values. Unlike `==`, this distinguishes 1 from true."""
    return json.dumps(first, sort_keys=True) == json.dumps(second, sort_keys=True)


def list_changed_fields(old: Fields, new: Fields) -> list[str]:
    """Return the dotted paths of the fields that were added, changed or removed."""
    return [format_field_path(path) for path in _walk_changes(old, new, ())]


def _walk_changes(old: Fields, new: Fields, prefix: KeyPath) -> Iterator[KeyPath]:
    for key in old | new:
        before, after = old.get(key, {}), new.get(key, {})
        if isinstance(before, dict) and isinstance(after, dict) and (before or after):
            yield from _walk_changes(before, after, (*prefix, key))
        elif (key in old) != (key in new) or not is_same(before, after):
            yield (*prefix, key)


def _split_assignments(text: str) -> list[str]:
    """Split at newlines and at commas before `PATH=`, except in a value in brackets or quotes."""
    first, *rest = _ASSIGNMENT_SEPARATOR.split(text.strip("\r\n"))
    items = [first]
    for separator, piece in zip(rest[::2], rest[1::2], strict=True):
        if _is_unclosed(items[-1].partition("=")[2]):
            items[-1] += separator + piece
        else:
            items.append(piece)
    return [item for item in items if item.strip()]


def _is_unclosed(value: str) -> bool:
    if value.startswith(_QUOTES):
        return value.count(value[0]) % 2 == 1
    return value.startswith(("[", "{")) and sum(map(value.count, "[{")) > sum(map(value.count, "]}"))


def _resolve_path(fields: Fields, keys: KeyPath) -> KeyPath:
    """Join the parts of a path that form one key with dots: an existing key, an annotation or a label."""
    for end in range(len(keys), 0, -1):
        key, rest = ".".join(keys[:end]), keys[end:]
        if key in fields and not rest:
            return (key,)
        if isinstance(fields.get(key), dict):
            break
    child = fields[key] if isinstance(fields.get(key), dict) else {}
    if _STRING_MAP.search(key) and rest and not isinstance(child.get(rest[0]), dict):
        return (key, ".".join(rest))
    return (key, *_resolve_path(child, rest)) if rest else (key,)


def _parse_path(text: str) -> KeyPath:
    path = tuple(key.replace("\\.", ".") for key in _SEPARATOR.split(text))
    if not all(path):
        raise OptionError(f'"{text}" is not a valid field path', hint="use a path such as values.image.tag")
    if "[" in text:
        raise _build_list_error(text)
    return path


def _read_values_file(file: str) -> Fields:
    try:
        content = Path(file).read_bytes() if file else b""
    except OSError as error:
        raise OptionError(
            f"cannot read the values file: {error.strerror}", subject=str(Path(file).absolute())
        ) from None
    if VAULT_HEADER.encode() in content:
        raise build_vault_error(file)
    return _parse_values(content, file)


def _parse_values(values: object, source: str) -> Fields:
    if isinstance(values, str | bytes):
        values = parse_single_document(values, source) if parse_documents(values, source) else None
    if values is not None and not isinstance(values, dict):
        raise OptionError(f"expected a map, got {describe_type(values)}", subject=source)
    return _normalize(values or {}, source)


def _normalize(fields: Mapping[str, Any], source: str) -> Fields:
    """Return the data as a sync reads it from a file. For example, 2.0 becomes 2."""
    normalized: Fields = parse_single_document(json.dumps(fields), source)
    return normalized


def _merge(base: Any, override: Any) -> Any:
    # Null is kept, because Helm uses it to remove a default value of the chart.
    if not (isinstance(base, dict) and isinstance(override, dict)):
        return copy.deepcopy(override)
    return base | {key: _merge(base.get(key), value) for key, value in override.items()}


def _find_parent(fields: Fields, path: KeyPath) -> Fields:
    """Return the map that contains a path, or an empty map if it does not exist."""
    for key in path[:-1]:
        child = fields.get(key)
        if isinstance(child, list):
            raise _build_list_error(format_field_path(path))
        fields = child if isinstance(child, dict) else {}
    return fields


def _build_list_error(path: str) -> OptionError:
    return OptionError("a path cannot select a list item", subject=path, hint="set the whole list")


def _check_known(path: KeyPath) -> None:
    for depth, key in enumerate(path):
        known = _get_schema(path[:depth]).get("properties")
        if known and key not in known:
            raise OptionError(
                "unknown field", subject=format_field_path(path[: depth + 1]), hint=suggest_name(key, known)
            )


def _get_schema(path: KeyPath) -> Mapping[str, Any]:
    """Return the schema of a field. It is empty for Helm values and unknown fields."""
    schema = DEFINITION_SCHEMA
    for key in path:
        schema = schema.get("properties", {}).get(key, {})
    return schema


def _infer_value(text: str, path: KeyPath, current: Any) -> Any:
    """Convert text to the type of the field. Without a schema, the type of the current value and the text decide."""
    expected = _get_schema(path).get("type")
    is_label = len(path) > 1 and _STRING_MAP.search(path[-2]) and isinstance(current, str | None)
    if expected == "string" or (is_label and text != "null" and not text.startswith(_QUOTES)):
        return text
    if text.startswith(("[", "{", *_QUOTES)):
        return parse_single_document(text, format_field_path(path))
    items = [item.strip() for item in text.split(",") if item]
    if expected == "array":
        return items
    if isinstance(current, list) and text != "null":
        return [_infer_scalar(item, next(iter(current), None)) for item in items]
    return _infer_scalar(text, current, has_schema=bool(expected))


def _infer_scalar(text: str, current: Any, *, has_schema: bool = False) -> Any:
    try:
        value = parse_single_document(f"value: {text}", "")["value"]
    except DocumentError:
        return text
    if text.lower() in ("true", "false"):
        value = text.lower() == "true"
    # YAML would turn the tag 1.10 into 1.1, 0123 into 83, and off into false.
    is_exact = json.dumps(value) == text.lower() and (value is None or not isinstance(current, str))
    return value if has_schema or is_exact or (isinstance(value, bool) and isinstance(current, bool)) else text
