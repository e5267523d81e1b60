"""Keep likely secrets out of new commits, and out of the diffs of files that already contain some."""

from __future__ import annotations

import os
import re
from collections.abc import Collection
from contextlib import suppress
from typing import Any

from ...common.errors import DefinitionError, DocumentError
from ...common.reasons import Code
from ...common.text import format_field_path, format_list
from ...k8s.manifest.yaml import parse_single_document
from ...k8s.redact.detect import SecretDetector, ValuePath
from ...k8s.redact.matcher import INLINE_CREDENTIAL_PATTERN
from ...k8s.redact.redactor import PlaceholderGenerator
from .change import Change
from .yaml_text import update_yaml

_COMMENT = re.compile(r"(?<!\S)#[^\r\n]*")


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
    """Return the old and the new text with placeholders for likely secrets, or None if a text cannot be redacted."""
    placeholders = PlaceholderGenerator(os.urandom(32))
    with suppress(DocumentError):
        return _redact_file(change.before, placeholders), _redact_file(change.after, placeholders)
    return None


def _find_secrets(text: str) -> dict[ValuePath, str]:
    fields = parse_single_document(text, "")
    return SecretDetector([]).find_in_values({name: fields.get(name) for name in ("values", "patches")})


def _redact_file(text: str | None, placeholders: PlaceholderGenerator) -> str:
    if text is None:
        return ""

    def redact_comment(comment: re.Match[str]) -> str:
        has_secret = INLINE_CREDENTIAL_PATTERN.search(comment[0])
        return f"# {placeholders.generate(comment[0])}" if has_secret else comment[0]

    fields = parse_single_document(text, "")
    if not isinstance(fields, dict):
        raise DocumentError("expected a map")
    # Replace by path, because a search for the value would miss an escaped or folded one.
    for path, secret in SecretDetector([]).find_in_values(fields).items():
        _set_at(fields, path, placeholders.generate(secret))
    return _COMMENT.sub(redact_comment, update_yaml(text, fields, ""))


def _set_at(container: Any, path: ValuePath, value: str) -> None:
    for step in path[:-1]:
        container = container[step]
    container[path[-1]] = value
