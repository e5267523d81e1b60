"""Parse the output of `helm template` into objects, each with its source template.

Helm starts each document with `# Source: chart/templates/x.yaml`. It copies files in `crds/` unchanged, so the comment
can be a document of its own and can apply to several documents.

Documents are split as in `helm install`: every line that starts with `---` is a separator, and no other line is.
"""

from __future__ import annotations

import re
from collections import Counter

from ...k8s.manifest.objects import SourceObject
from ...k8s.manifest.yaml import Document, parse_documents

# Matches only chart paths, because CRD files often contain a similar comment with a URL.
_SOURCE = re.compile(r"^---\n# Source: ([^/\n:]+/(?:charts/[^/\n]+/)*(?:templates|crds)/[^\n]+)\n", re.MULTILINE)
_SEPARATOR_WITH_CONTENT = re.compile(r"^---(?=\S)", re.MULTILINE)
_END_MARKER = re.compile(r"\.\.\.(?:\s|$)")
_CONTENT = re.compile(r"\s*(?!#|\.\.\.)\S")
_MAX_WARNINGS = 20


def parse_helm_output(text: str, default_source: str) -> tuple[list[SourceObject], list[str]]:
    """Parse the output of `helm template`.

    As in Helm, the last value of a duplicate key wins. Documents without a source comment get `default_source`.

    Returns:
        The non-empty documents in output order, and any warnings.

    Raises:
        DocumentError: A document is not valid YAML. The line number refers to the rendered text.
    """
    warnings: list[str] = []
    preamble, *parts = _SOURCE.split(text)
    documents: list[tuple[str, Document]] = []
    for template, part in [(default_source, preamble), *zip(parts[::2], parts[1::2], strict=True)]:
        part, has_ignored_content = _strip_ignored_lines(part)
        if has_ignored_content:
            warnings.append(f'{template}: Helm ignores the content after "..."; use "---" to separate documents')
        documents += (
            (template, document) for document in parse_documents(part, f"rendered {template}", last_key_wins=True)
        )
    totals = Counter(template for template, _ in documents)
    seen: Counter[str] = Counter()
    objects = []
    for template, document in documents:
        seen[template] += 1
        source = f"{template}, document {seen[template]}" if totals[template] > 1 else template
        objects.append(SourceObject(document.value, source))
        warnings += (f'{source}: duplicate key "{key}"; the last value is used' for key in document.duplicate_keys)
    if len(warnings) > _MAX_WARNINGS:
        warnings[_MAX_WARNINGS:] = [f"{default_source}: {len(warnings) - _MAX_WARNINGS} more warnings"]
    return objects, warnings


def _strip_ignored_lines(part: str) -> tuple[str, bool]:
    """Blank the lines after a `...` marker, because Helm ignores those lines.

    Returns:
        The resulting text, and True if any blanked line had content.
    """
    if "---" in part:
        part = _SEPARATOR_WITH_CONTENT.sub("---\n", part)
    if "..." not in part:
        return part, False
    lines = part.split("\n")
    ended = has_ignored_content = False
    for number, line in enumerate(lines):
        if line.startswith("---"):
            ended = False
        elif ended:
            has_ignored_content |= _CONTENT.match(line) is not None
            lines[number] = ""
        else:
            ended = _END_MARKER.match(line) is not None
    return "\n".join(lines), has_ignored_content
