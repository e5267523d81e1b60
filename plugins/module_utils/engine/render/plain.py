"""Render a directory of plain manifests."""

from __future__ import annotations

from ...addon.definition import GitSource
from ...common.errors import RenderError
from ...k8s.manifest.objects import SourceObject
from ...k8s.manifest.yaml import parse_documents
from ...tools.git.repository import SYMLINK_MODE, Checkout, TreeEntry
from ..sources.base import PreparedRender, RenderRequest, RenderResult
from ..sources.git import list_source_files, reject_helm_values, reject_lfs_pointer


class PlainRenderer:
    """A renderer that reads all `.yaml`, `.yml` and `.json` files recursively, in path order and without templating."""

    kind = "plain"

    def can_render(self, request: RenderRequest) -> bool:
        """Return True for any git source."""
        return isinstance(request.definition.source, GitSource)

    def prepare(self, request: RenderRequest) -> PreparedRender:
        """Check that the directory contains manifests, and use its git tree ID as the input."""
        source, checkout = request.definition.source, request.source_checkout
        assert isinstance(source, GitSource)
        reject_helm_values(request.definition, "plain manifests do not support values")
        entries = list_source_files(checkout, source.path)
        if not any(map(_is_manifest_file, entries)):
            raise RenderError("no .yaml, .yml or .json files found", subject=source.path, field="git.path")
        inputs = {"tree": checkout.find_object_id(source.path), "path": source.path}
        return PreparedRender(inputs, checkout.commit[:12], lambda: _read_manifests(checkout, entries))


def _is_manifest_file(entry: TreeEntry) -> bool:
    # Ignore case, so that renaming a file to .YAML does not prune its objects.
    return entry.path.lower().endswith((".yaml", ".yml", ".json"))


def _read_manifests(checkout: Checkout, entries: list[TreeEntry]) -> RenderResult:
    result = RenderResult()
    for link in (entry for entry in entries if entry.mode == SYMLINK_MODE):
        if _is_manifest_file(link):
            raise RenderError("symlinks are not supported", subject=link.path, hint="replace the symlink with the file")
        # The target could be a directory of manifests.
        result.warnings.append(f"{link.path}: skipped because it is a symlink")
    for path, content in checkout.read_files(list(filter(_is_manifest_file, entries))).items():
        reject_lfs_pointer(content, path)
        documents = parse_documents(content, path)
        result.documents.extend(
            SourceObject(document.value, f"{path}, document {document.index}" if len(documents) > 1 else path)
            for document in documents
        )
    return result
