"""Render a kustomization with `kustomize build`."""

from __future__ import annotations

import posixpath
import re
import tempfile
from pathlib import Path

from ...addon.definition import GitSource
from ...k8s.manifest.objects import SourceObject
from ...k8s.manifest.yaml import parse_documents
from ...tools.git.export import export_tree, find_common_directory
from ...tools.helm.analysis import CapabilityUsage
from ...tools.helm.cli import Helm
from ...tools.kustomize.cli import Kustomize
from ...tools.kustomize.errors import parse_kustomize_warnings
from ...tools.kustomize.inputs import KustomizationInputs, collect_kustomization_inputs, find_kustomization_files
from ..sources.base import (
    PreparedRender,
    RenderRequest,
    RenderResult,
    get_second_render_if_different,
    sleep_until_next_second,
)
from ..sources.git import reject_helm_values, reject_lfs_pointer, reject_sops_encrypted

_KIND_FIELD = re.compile(rb"""^(?:kind|\t?"kind")\s*:""", re.MULTILINE)


class KustomizeRenderer:
    """A renderer for a kustomization, which can reference files anywhere in its repository."""

    kind = "kustomize"

    def can_render(self, request: RenderRequest) -> bool:
        """Return True if `git.path` contains a kustomization file."""
        source = request.definition.source
        return isinstance(source, GitSource) and bool(find_kustomization_files(request.source_checkout, source.path))

    def prepare(self, request: RenderRequest) -> PreparedRender:
        """Collect the files and features that the kustomization uses, and check the versions of the binaries."""
        source, checkout, tools = request.definition.source, request.source_checkout, request.tools
        assert isinstance(source, GitSource)
        reject_helm_values(request.definition, "kustomizations do not support values")
        kustomization = collect_kustomization_inputs(checkout, source.path, tools.allowed_kustomize_features)
        directory = find_common_directory(kustomization.directories)
        kustomize = Kustomize(tools.find_kustomize(), tools.cache)
        version = kustomize.get_version()
        inputs = {
            "directory": [directory, checkout.find_object_id(directory)],
            "path": kustomization.path,
            "kustomize": version,
            "needs": sorted(kustomization.required_features),
        }
        if "helm" in kustomization.required_features:
            helm_version = Helm(tools.find_helm(), tools.cache, tools.work_dir).get_version()
            kustomize.require_helm_support(version, helm_version)
            inputs |= {"helm": helm_version, "cluster": request.capabilities.kube_version}
        return PreparedRender(
            inputs,
            checkout.commit[:12],
            lambda: _render(request, kustomize, kustomization, directory),
            # Remote bases and the output of plugins can change without a commit.
            cacheable=not kustomization.required_features & {"remote", "plugins"},
        )


def _render(
    request: RenderRequest, kustomize: Kustomize, kustomization: KustomizationInputs, directory: str
) -> RenderResult:
    tools, path, features = request.tools, kustomization.path, kustomization.required_features
    # Charts and plugins can read any file, and can generate values.
    runs_commands = bool(features & {"helm", "plugins"})
    contents = request.source_checkout.read_files(kustomization.files)
    for file, content in contents.items():
        reject_lfs_pointer(content, file)
        # Some kinds are meant to be encrypted, so objects are checked during normalization.
        if not _KIND_FIELD.search(content):
            reject_sops_encrypted(content, file)
    with tempfile.TemporaryDirectory(dir=tools.work_dir) as temporary:
        root, work_dir = Path(temporary, "files"), Path(temporary, "temporary")
        root.mkdir()
        work_dir.mkdir()
        if runs_commands:
            export_tree(request.source_checkout, directory, root)
        else:
            _write_referenced_files(contents, kustomization.symlinks, root)
        if "remote" in features:
            tools.on_progress(f"building {path} with remote bases")

        def build() -> tuple[list[SourceObject], list[str]]:
            output = kustomize.build(
                root,
                path,
                work_dir=work_dir,
                features=features,
                helm_path=tools.find_helm().path if "helm" in features else None,
                capabilities=request.capabilities,
            )
            documents = [
                SourceObject(document.value, f"{path}, document {document.index}")
                for document in parse_documents(output.stdout, path)
            ]
            return documents, parse_kustomize_warnings(output.stderr, path)

        documents, warnings = build()
        second_render = []
        if runs_commands:
            sleep_until_next_second()
            second_render = get_second_render_if_different(documents, build()[0])
    return RenderResult(documents, warnings, CapabilityUsage(None if "helm" in features else ()), second_render)


def _write_referenced_files(contents: dict[str, bytes], symlinks: dict[str, str], root: Path) -> None:
    """Write only the referenced files, so that the build fails if it reads a file that was not checked."""
    for file, content in contents.items():
        (root / file).parent.mkdir(parents=True, exist_ok=True)
        (root / file).write_bytes(content)
    for link, target in symlinks.items():
        (root / link).parent.mkdir(parents=True, exist_ok=True)
        (root / link).symlink_to(posixpath.relpath(target, posixpath.dirname(link) or "."))
