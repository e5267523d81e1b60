"""Compare two states of an object and produce a redacted unified diff and JSON patch.

Callers normally compare the live object with a dry-run response, so that server defaults appear on both sides.
"""

from __future__ import annotations

import difflib
import itertools
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any, Literal

from ...common.codec import canonical_json
from ...common.names import LAST_APPLIED_ANNOTATION, OWNER_LABEL
from ...common.text import format_count, split_lines
from ..manifest.objects import Manifest
from ..redact.redactor import Redactor
from .diff_yaml import compute_short_digest, format_display_yaml

try:
    import jsonpatch
except ImportError:  # pragma: no cover  (the entry point reports the missing library)
    jsonpatch = None  # type: ignore[assignment]

_SET_BY_SERVER = frozenset({"managedFields", "resourceVersion", "uid", "generation", "creationTimestamp", "selfLink"})
_CONTEXT_LINES = 3
_FOOTER_LENGTH = len("… 1000000 more lines\n")

# A longer line, such as a JSON dashboard, is reduced to its prefix and an excerpt around the first difference.
_MAX_LINE_LENGTH = 500
_PREFIX_LENGTH = 80
_EXCERPT_BEFORE = 100
_EXCERPT_AFTER = 200

# About one second of work. A CRD of 9,000 lines needs fewer than one million comparisons.
_MAX_COMPARISONS = 10_000_000

_Opcode = tuple[Literal["replace", "delete", "insert", "equal"], int, int, int, int]


@dataclass(frozen=True, slots=True)
class ObjectDiff:
    """The redacted difference between two states of an object. All fields are empty if the states are equal.

    Attributes:
        before: The old state as display YAML with long lines shortened. Empty if the object does not exist.
        after: The new state in the same format.
        patch: The full RFC 6902 patch. A creation or deletion is a single operation on the path `""`.
    """

    before: str
    after: str
    patch: list[dict[str, Any]]

    @property
    def changed(self) -> bool:
        """True if the two states differ."""
        return bool(self.patch) or self.before != self.after

    def format_unified(self, header: str, max_lines: int | None = None, max_characters: int | None = None) -> str:
        """Return a unified diff, or an empty string if nothing changed.

        Args:
            header: The object name, such as `Deployment web/api`.
            max_lines: The maximum number of lines after the header. A final line reports how many were omitted.
            max_characters: The maximum total length. The diff is truncated between lines.
        """
        if not self.changed:
            return ""
        header_lines = [f"--- {header}", f"+++ {header}"]
        hunk_lines = _format_hunks(split_lines(self.before), split_lines(self.after))
        lines = list(itertools.islice(hunk_lines, max_lines))
        omitted = sum(1 for _ in hunk_lines)
        if not lines and not omitted:
            lines = ["… the changed characters look identical"][:max_lines]
            omitted = 1 - len(lines)
        if max_characters is not None:
            offsets = list(itertools.accumulate(len(line) + 1 for line in (*header_lines, *lines)))
            budget = max_characters - (_FOOTER_LENGTH if offsets[-1] > max_characters or omitted else 0)
            kept = max(0, sum(1 for offset in offsets if offset <= budget) - len(header_lines))
            omitted += len(lines) - kept
            del lines[kept:]
        if omitted:
            lines.append(f"… {format_count(omitted, 'more line')}")
        return "\n".join((*header_lines, *lines)) + "\n"


def normalize_for_diff(manifest: Manifest) -> Manifest:
    """Return a shallow copy without status, server-set metadata, the add-on label and the last-applied annotation."""
    normalized = {key: value for key, value in manifest.items() if key != "status"}
    metadata = normalized.get("metadata")
    if not isinstance(metadata, dict):
        return normalized
    metadata = {key: value for key, value in metadata.items() if key not in _SET_BY_SERVER}
    for field, ignored in (("labels", OWNER_LABEL), ("annotations", LAST_APPLIED_ANNOTATION)):
        values = metadata.get(field)
        if isinstance(values, dict) and ignored in values:
            metadata[field] = {key: value for key, value in values.items() if key != ignored}
            if not metadata[field]:
                del metadata[field]
    normalized["metadata"] = metadata
    if not metadata:
        del normalized["metadata"]
    return normalized


def has_diff(before: Manifest, after: Manifest) -> bool:
    """Return True if two states of an object differ after normalization."""
    return not _is_json_equal(normalize_for_diff(before), normalize_for_diff(after))


def compute_diff(before: Manifest | None, after: Manifest | None, redactor: Redactor) -> ObjectDiff:
    """Return the redacted difference between two states of an object. `None` means that the object does not exist."""
    old, new = (None if state is None else normalize_for_diff(state) for state in (before, after))
    if not _is_json_equal(old, new):
        old, new = (None if state is None else redactor.redact_object(state) for state in (old, new))
    if _is_json_equal(old, new):
        return ObjectDiff("", "", [])
    old_yaml, new_yaml = ("" if state is None else format_display_yaml(state) for state in (old, new))
    return ObjectDiff(*_shorten_long_lines(old_yaml, new_yaml), _build_patch(old, new))


def _is_json_equal(first: Any, second: Any) -> bool:
    # Python treats `True` and `1` as equal, but JSON does not.
    return bool(first == second) and canonical_json(first) == canonical_json(second)


def _build_patch(old: Manifest | None, new: Manifest | None) -> list[dict[str, Any]]:
    if old is None:
        return [{"op": "add", "path": "", "value": new}]
    if new is None:
        return [{"op": "remove", "path": ""}]
    operations: list[dict[str, Any]] = jsonpatch.make_patch(old, new).patch
    return operations


def _shorten_long_lines(before: str, after: str) -> tuple[str, str]:
    old, new = split_lines(before), split_lines(after)
    if max(map(len, itertools.chain(old, new)), default=0) <= _MAX_LINE_LENGTH:
        return before, after
    short_old: list[str] = []
    short_new: list[str] = []
    for tag, old_start, old_end, new_start, new_end in _LineMatcher(old, new).get_opcodes():
        # The digest keeps changed lines distinct when they have the same prefix.
        short_old += [_truncate_line(line, with_digest=tag != "equal") for line in old[old_start:old_end]]
        short_new += [_truncate_line(line, with_digest=tag != "equal") for line in new[new_start:new_end]]
        for i, j in zip(range(old_start, old_end), range(new_start, new_end), strict=False):
            if tag != "equal" and max(len(old[i]), len(new[j])) > _MAX_LINE_LENGTH:
                offset = _count_common_prefix(old[i], new[j])
                short_old[i], short_new[j] = _format_excerpt(old[i], offset), _format_excerpt(new[j], offset)
    return "".join(f"{line}\n" for line in short_old), "".join(f"{line}\n" for line in short_new)


def _truncate_line(line: str, *, with_digest: bool) -> str:
    if len(line) <= _MAX_LINE_LENGTH:
        return line
    digest = f", {compute_short_digest(line)}" if with_digest else ""
    return f"{line[: _EXCERPT_BEFORE + _EXCERPT_AFTER]}… ({len(line)} characters{digest})"


def _format_excerpt(line: str, offset: int) -> str:
    start, end = max(offset - _EXCERPT_BEFORE, 0), offset + _EXCERPT_AFTER
    prefix = line[:start] if start <= _PREFIX_LENGTH else f"{line[:_PREFIX_LENGTH]}…"
    ellipsis = "…" if end < len(line) else ""
    length = f" ({len(line)} characters)" if len(line) > _MAX_LINE_LENGTH else ""
    return f"{prefix}{line[start:end]}{ellipsis}{length}"


def _count_common_prefix(first: Sequence[str], second: Sequence[str]) -> int:
    limit = min(len(first), len(second))
    return next((index for index in range(limit) if first[index] != second[index]), limit)


class _LineMatcher(difflib.SequenceMatcher[str]):
    """Line matcher with bounded run time.

    difflib takes at least quadratic time on repetitive input, such as a table in a ConfigMap. This subclass skips the
    common first and last lines. After `_MAX_COMPARISONS`, it reports the remaining lines as replaced.
    """

    b2j: dict[str, list[int]]

    def __init__(self, old: list[str], new: list[str]) -> None:
        head = _count_common_prefix(old, new)
        tail = _count_common_prefix(old[head:][::-1], new[head:][::-1])
        old_end, new_end = len(old) - tail, len(new) - tail
        super().__init__(None, old[head:old_end], new[head:new_end])
        self._offset = head
        self._head: list[_Opcode] = [("equal", 0, head, 0, head)] if head else []
        self._tail: list[_Opcode] = [("equal", old_end, len(old), new_end, len(new))] if tail else []
        self._budget = _MAX_COMPARISONS
        # difflib compares each old line with every equal new line.
        self._costs = [0, *itertools.accumulate(1 + len(self.b2j.get(line, ())) for line in old[head:old_end])]

    def get_opcodes(self) -> list[_Opcode]:
        shift = self._offset
        middle = [
            (tag, i1 + shift, i2 + shift, j1 + shift, j2 + shift) for tag, i1, i2, j1, j2 in super().get_opcodes()
        ]
        return [*self._head, *middle, *self._tail]

    def find_longest_match(
        self, alo: int = 0, ahi: int | None = None, blo: int = 0, bhi: int | None = None
    ) -> difflib.Match:
        cost = self._costs[-1 if ahi is None else ahi] - self._costs[alo]
        if cost > self._budget:
            return difflib.Match(alo, blo, 0)
        self._budget -= cost
        return super().find_longest_match(alo, ahi, blo, bhi)


def _format_hunks(old: list[str], new: list[str]) -> Iterator[str]:
    for hunk in _LineMatcher(old, new).get_grouped_opcodes(_CONTEXT_LINES):
        yield f"@@ -{_format_range(hunk[0][1], hunk[-1][2])} +{_format_range(hunk[0][3], hunk[-1][4])} @@"
        for tag, old_start, old_end, new_start, new_end in hunk:
            if tag == "equal":
                yield from (f" {line}" for line in old[old_start:old_end])
            else:
                yield from (f"-{line}" for line in old[old_start:old_end])
                yield from (f"+{line}" for line in new[new_start:new_end])


def _format_range(start: int, end: int) -> str:
    # In a unified diff, an empty range starts at the preceding line.
    return f"{start + 1 if end > start else start},{end - start}"
