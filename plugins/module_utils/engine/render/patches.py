"""Apply the `patches` of a definition to the rendered objects and hooks of any source.

kustomize applies the patches, so they behave as in a kustomization. Unlike in a kustomization, a patch that matches no
object is an error, because its target is probably misspelled.
"""

from __future__ import annotations

import hashlib
import json
import posixpath
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from ...common.errors import DocumentError, RenderError
from ...common.executable import CommandError, CommandOutput
from ...k8s.manifest.objects import Manifest, SourceObject, flatten_lists
from ...k8s.manifest.yaml import parse_documents
from ...tools.git.repository import Checkout
from ...tools.kustomize.cli import Kustomize
from ...tools.kustomize.errors import parse_kustomize_warnings, parse_patch_error
from ...tools.kustomize.roundtrip import (
    ResourceId,
    build_metadata_stub,
    decode_kustomize_output,
    encode_kustomize_input,
    partition_objects,
)
from ..sources.base import PreparedRender, RenderRequest, RenderResult, get_second_render_if_different
from ..sources.git import read_committed_file


def with_patches(request: RenderRequest, prepared_render: PreparedRender) -> PreparedRender:
    """Extend a render so that it also applies the patches of the definition.

    Raises:
        AddonError: A patch file cannot be read. Other patch errors are raised when the render runs.
    """
    entries = request.definition.patches
    if not entries:
        return prepared_render
    patches = [_read_patch(f"patches[{index}]", entry, request.gitops_checkout) for index, entry in enumerate(entries)]
    kustomize = Kustomize(request.tools.find_kustomize(), request.tools.cache)
    inputs = {
        **prepared_render.inputs,
        "patches": [{**patch.settings, "patch": hashlib.sha256(patch.content).hexdigest()} for patch in patches],
        "kustomize": kustomize.get_version(),
    }
    patcher = _Patcher(kustomize, patches, request.tools.work_dir)
    return replace(prepared_render, inputs=inputs, render=lambda: patcher.apply(prepared_render.render()))


@dataclass(frozen=True, slots=True)
class _Patch:
    """One entry of `patches`.

    Attributes:
        field: The position in the definition, such as `patches[0]`.
        file: The path of the patch file, or empty for an inline patch.
        settings: The `target` and `options` of the entry, if it has them.
    """

    field: str
    file: str
    content: bytes
    settings: dict[str, Any]

    def build_error(self, message: str, hint: str, location: str = "") -> RenderError:
        return RenderError(message, subject=location or self.file, hint=hint, field=self.field)


@dataclass(frozen=True, slots=True)
class _Patcher:
    kustomize: Kustomize
    patches: list[_Patch]
    work_dir: Path

    def apply(self, result: RenderResult) -> RenderResult:
        named = [(patch, resource_id) for patch in self.patches for resource_id in _parse_named_objects(patch)]
        documents, warnings = self._patch(result.documents, named)
        second_render = []
        if result.second_render:
            # The patches may overwrite all generated values.
            second_render = get_second_render_if_different(documents, self._patch(result.second_render, named)[0])
        return replace(result, documents=documents, warnings=[*result.warnings, *warnings], second_render=second_render)

    def _patch(
        self, documents: Sequence[SourceObject], named: Sequence[tuple[_Patch, ResourceId]]
    ) -> tuple[list[SourceObject], list[str]]:
        """Return the patched objects and the warnings. Objects that kustomize cannot handle are not patched."""
        objects = list(flatten_lists(documents))
        partition = partition_objects(objects)
        supported = {index: objects[index].manifest for index in partition.supported_indexes}
        unsupported = {index: objects[index].manifest for index in partition.unsupported_indexes}
        targeted = [patch for patch in self.patches if "target" in patch.settings]
        for patch, resource_id in [*named, *self._match_targets(targeted, list(unsupported.values()))]:
            if reason := partition.unsupported_reasons.get(resource_id):
                hint = "correct the source, or exclude the object from the patch"
                raise patch.build_error(f"cannot patch {resource_id}: {reason}", hint)
        original = list(supported.values())
        output = self._build(original, self.patches)
        try:
            patched = decode_kustomize_output(output.stdout)
        except DocumentError as error:
            raise RenderError(error.message, hint="correct the patch", field="patches") from error
        self._require_matches(targeted, original, patched)
        manifests = _index_patched_objects(supported, patched) | unsupported
        objects = [SourceObject(manifests[index], objects[index].source) for index in sorted(manifests)]
        return objects, parse_kustomize_warnings(output.stderr, "patches")

    def _build(self, manifests: Sequence[Manifest], patches: Sequence[_Patch]) -> CommandOutput:
        with tempfile.TemporaryDirectory(dir=self.work_dir) as temporary:
            root, work_dir = Path(temporary, "files"), Path(temporary, "temporary")
            root.mkdir()
            work_dir.mkdir()
            for patch in patches:
                # In errors, kustomize prints the content of an inline patch, but only the name of a patch file.
                (root / patch.field).write_bytes(patch.content)
            (root / "objects.yaml").write_text(encode_kustomize_input(manifests), encoding="utf-8", newline="")
            entries = [{"path": patch.field, **patch.settings} for patch in patches]
            kustomization = {"resources": ["objects.yaml"], "patches": entries, "sortOptions": {"order": "fifo"}}
            (root / "kustomization.yaml").write_text(json.dumps(kustomization), encoding="utf-8")
            try:
                return self.kustomize.build_trusted(root, work_dir=work_dir)
            except CommandError as error:
                raise parse_patch_error(error.stderr, root.resolve()) from None

    def _require_matches(self, patches: list[_Patch], original: list[Manifest], patched: list[Manifest]) -> None:
        """Raise `RenderError` if a target matches neither an original object nor the result of another patch."""
        for manifests in (original, patched):
            matched = {patch.field for patch, _ in self._match_targets(patches, manifests)}
            patches = [patch for patch in patches if patch.field not in matched]
        if patches:
            hint = "correct the target. Each field is a regular expression that must match the whole value"
            raise patches[0].build_error("the target matches no object", hint)

    def _match_targets(
        self, patches: Sequence[_Patch], manifests: Sequence[Manifest]
    ) -> Iterator[tuple[_Patch, ResourceId]]:
        """Yield each patch with each object that it targets, by letting kustomize add a probe field to the matches."""
        by_id = {ResourceId.from_manifest(manifest): manifest for manifest in manifests}
        stubs = [build_metadata_stub(manifest) for resource_id, manifest in by_id.items() if resource_id]
        if not patches or not stubs:
            return
        probes = [
            replace(
                patch,
                content=json.dumps([{"op": "add", "path": f"/{index}", "value": True}]).encode(),
                settings={"target": patch.settings["target"]},
            )
            for index, patch in enumerate(patches)
        ]
        for stub in decode_kustomize_output(self._build(stubs, probes).stdout):
            resource_id = ResourceId.from_manifest(stub)
            assert resource_id is not None
            yield from ((patch, resource_id) for index, patch in enumerate(patches) if str(index) in stub)


def _read_patch(field: str, entry: dict[str, Any], checkout: Checkout) -> _Patch:
    settings: dict[str, Any] = {name: entry[name] for name in ("target", "options") if name in entry}
    if "patch" in entry:
        return _Patch(field, "", entry["patch"].encode(), settings)
    path = posixpath.normpath(entry["path"])
    return _Patch(field, path, read_committed_file(checkout, path, f"{field}.path"), settings)


def _parse_named_objects(patch: _Patch) -> list[ResourceId]:
    """Return the objects that a strategic merge patch without a target applies to.

    Raises:
        AddonError: The patch is malformed, or kustomize would silently ignore it.
    """
    try:
        documents = parse_documents(patch.content, patch.file or "patch")
    except DocumentError as error:
        error.with_context(field=patch.field)
        raise
    if not any(document.value for document in documents):
        raise patch.build_error("the patch is empty", "remove the patch")
    if len(documents) == 1 and isinstance(documents[0].value, list):
        return []
    resource_ids = []
    for document in documents:
        if not isinstance(document.value, dict):
            hint = "write a strategic merge patch (a map) or a JSON patch (one list of operations)"
            raise patch.build_error("not a valid patch", hint, document.location)
        if (resource_id := ResourceId.from_manifest(document.value)) is None:
            message = "a strategic merge patch requires kind and metadata.name"
            raise patch.build_error(message, "add both fields, even if the patch has a target", document.location)
        resource_ids.append(resource_id)
    return [] if "target" in patch.settings else resource_ids


def _index_patched_objects(original: dict[int, Manifest], patched: Sequence[Manifest]) -> dict[int, Manifest]:
    """Key the patched objects by their index in the source. Patches keep the order, but can delete and rename."""
    if len(patched) == len(original):
        return dict(zip(original, patched, strict=True))
    index_by_id = {ResourceId.from_manifest(manifest): index for index, manifest in original.items()}
    indexes = [index_by_id.get(ResourceId.from_manifest(manifest)) for manifest in patched]
    unused = sorted(original.keys() - set(indexes))
    result: dict[int, Manifest] = {}
    previous = -1
    for index, manifest in zip(indexes, patched, strict=True):
        if index is None:
            # The object was renamed. A wrong guess affects only the file name in messages.
            index = next((candidate for candidate in unused if candidate > previous), unused[0])
            unused.remove(index)
        result[index] = manifest
        previous = index
    return result
