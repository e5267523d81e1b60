"""Keep likely secrets out of new commits, and out of the diffs of files that already contain some."""

from __future__ import annotations

import os
import re
from collections.abc import Collection
from typing import Any

from ...common.errors import DefinitionError
from ...common.reasons import Code
from ...common.text import format_field_path, format_list
from ...k8s.manifest.yaml import parse_single_document
from ...k8s.redact.detect import SecretDetector, ValuePath, find_values_to_hide
from ...k8s.redact.redactor import PlaceholderGenerator
from .change import Change
from .fields import Fields, is_same
from .yaml_text import format_yaml

# Fields that are known to hold the name of a Secret. Others, such as clientSecret, usually hold the secret itself.
_REFERENCE_PATH = re.compile(
    r"((credentials?|registry|config)Secret|(basic|digest)Auth\.secret|/auth-secret)$", re.IGNORECASE
)
_SECRET_NAME = re.compile(r"[a-z0-9][a-z0-9./-]*")
# A command-line flag that names a Secret, or the start of a volume in a patch.
_INLINE_REFERENCE = re.compile(
    rf"(tls|pull)-secret={_SECRET_NAME.pattern}(?!\S)|\bsecret:\s+(?=(secretName|name|defaultMode|items|optional):\s)"
)


def reject_new_secrets(change: Change, not_secret: Collection[str]) -> None:
    """Raise `DefinitionError` if a change adds a likely secret whose path is not in `not_secret`."""
    if change.after is None:
        return
    old, new = _find_secrets(change.before or "{}"), _find_secrets(change.after)
    added = [format_field_path(path) for path in new if old.get(path) != new[path]]
    if found := [path for path in added if path not in not_secret]:
        raise DefinitionError(
            f"found possible secrets, so nothing was committed: {format_list(found, 10)}",
            subject=change.entry.path,
            hint="put the secrets in a Secret that the chart refers to. List false positives in addon_not_secret",
            code=Code.SECRET_IN_DEFINITION,
        )


def redact_change(change: Change) -> tuple[str, str] | None:
    """Return the changed fields before and after, with placeholders for possible secrets. Return None for a removal.

    Unchanged fields and comments are omitted, because no heuristic finds every secret in them.
    """
    if change.after is None:
        return None
    placeholders = PlaceholderGenerator(os.urandom(32))
    old, new = (_redact(text, placeholders) for text in (change.before or "{}", change.after))
    before, after = _subtract(old, new), _subtract(new, old)
    return format_yaml(before) if before else "", format_yaml(after) if after else ""


def _find_secrets(text: str) -> dict[ValuePath, str]:
    fields = parse_single_document(text, "")
    checked = {name: _remove_references(fields.get(name), (name,)) for name in ("values", "patches")}
    return SecretDetector([]).find_in_values(checked)


def _remove_references(value: Any, path: ValuePath) -> Any:
    """Return a copy without the names of Secrets. Unlike `adopt`, an edit has no manifests to look them up in."""
    match value:
        case dict():
            return {key: _remove_references(item, (*path, key)) for key, item in value.items()}
        case list():
            return [_remove_references(item, (*path, index)) for index, item in enumerate(value)]
        case str() if _REFERENCE_PATH.search(format_field_path(path)) and _SECRET_NAME.fullmatch(value):
            return ""
        case str():
            return _INLINE_REFERENCE.sub("", value)
    return value


def _redact(text: str, placeholders: PlaceholderGenerator) -> Fields:
    fields: Fields = parse_single_document(text, "")
    for path, secret in find_values_to_hide(fields).items():
        _set_at(fields, path, placeholders.generate(secret))
    return fields


def _subtract(value: Any, other: Any) -> Any:
    """Return a value without the fields and list items that `other` has too. A reordered list is kept."""
    if isinstance(value, dict) and isinstance(other, dict):
        changed = (key for key in value if key not in other or not is_same(value[key], other[key]))
        rests = {key: _subtract(value[key], other.get(key)) for key in changed}
        # Omit a map or list that the subtraction emptied.
        return {key: rest for key, rest in rests.items() if rest or not value[key]}
    if isinstance(value, list) and isinstance(other, list):
        is_reordered = all(item in other for item in value) and all(item in value for item in other)
        return value if is_reordered else [item for item in value if item not in other]
    return value


def _set_at(container: Any, path: ValuePath, value: str) -> None:
    for step in path[:-1]:
        container = container[step]
    container[path[-1]] = value
