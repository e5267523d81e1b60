"""Find the paths and plugins that a kustomization references.

The rules follow kustomize 5.8: `types/kustomization.go`, the built-in generators and transformers, and `RepoSpec` for
remote references. Field names are case-insensitive, as in Go's JSON decoder. An unknown field is an error, because it
could contain paths.
"""

from __future__ import annotations

import difflib
import posixpath
import re
from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum
from typing import Any
from urllib.parse import parse_qs

from ...common.errors import DocumentError, RenderError
from ...k8s.manifest.yaml import parse_documents, parse_single_document

KUSTOMIZATION_FILE_NAMES = ("kustomization.yaml", "kustomization.yml", "Kustomization")


class ReferenceType(Enum):
    """The type of target that a reference expects."""

    FILE = "file"
    DIRECTORY = "directory"
    FILE_OR_DIRECTORY = "file or directory"
    CHART = "chart"
    PLUGIN = "plugin"


_HTTP_URL = re.compile(r"https?:", re.IGNORECASE)
# Slightly broader than kustomize, which requires more path segments after `user@host`.
_GIT_URL = re.compile(
    r"(git::)?((ssh|https?|file)://|github\.com[/:]|[a-z][a-z0-9-]*@[^/:]*[/:].)", re.IGNORECASE | re.DOTALL
)

_MAX_INLINE_ALIAS_EXPANSION = 1000  # Low, because the limit applies to each inline document separately.

_PATH_FIELDS = {
    "resources": ReferenceType.FILE_OR_DIRECTORY,
    "bases": ReferenceType.FILE_OR_DIRECTORY,
    "components": ReferenceType.DIRECTORY,
    "configurations": ReferenceType.FILE,
    "crds": ReferenceType.FILE,
}
_PLUGIN_FIELDS = ("generators", "transformers", "validators")
_PATCH_FIELDS = ("patches", "patchesJson6902", "replacements")
_GENERATOR_FIELDS = ("configMapGenerator", "secretGenerator")
_HELM_FIELDS = ("helmCharts", "helmGlobals", "helmChartInflationGenerator")
_OTHER_FIELDS = (
    "apiVersion",
    "buildMetadata",
    "commonAnnotations",
    "commonLabels",
    "generatorOptions",
    "imageTags",
    "images",
    "kind",
    "labels",
    "metadata",
    "namePrefix",
    "nameSuffix",
    "namespace",
    "openapi",
    "patchesStrategicMerge",
    "replicas",
    "sortOptions",
    "vars",
)
_FIELDS = {
    name.casefold(): name
    for name in (*_PATH_FIELDS, *_PLUGIN_FIELDS, *_PATCH_FIELDS, *_GENERATOR_FIELDS, *_HELM_FIELDS, *_OTHER_FIELDS)
}
_NON_MODIFYING_FIELDS = frozenset({"apiVersion", "kind", "metadata", "resources", "bases"})

_PLUGINS_WITHOUT_PATHS = frozenset(
    {
        "AnnotationsTransformer",
        "HashTransformer",
        "IAMPolicyGenerator",
        "ImageTagTransformer",
        "LabelTransformer",
        "NamespaceTransformer",
        "PrefixSuffixTransformer",
        "PrefixTransformer",
        "ReplicaCountTransformer",
        "SuffixTransformer",
    }
)


@dataclass(frozen=True, slots=True)
class Reference:
    """A path or plugin that a kustomization references.

    Attributes:
        field: The field that contains the reference, such as `patches[0].path`.
        path: The path as written, relative to the kustomization. For a plugin, the plugin's kind, or an empty string
            if the field modifies plugin configurations from other files.
        is_plugin_config: True if the target configures generators or transformers, and can reference further paths.
    """

    field: str
    path: str
    target_type: ReferenceType
    is_plugin_config: bool = False

    @property
    def is_remote(self) -> bool:
        """True if kustomize may download or clone the target."""
        return bool(
            (self.target_type in (ReferenceType.FILE, ReferenceType.FILE_OR_DIRECTORY) and _HTTP_URL.match(self.path))
            or (
                self.target_type in (ReferenceType.DIRECTORY, ReferenceType.FILE_OR_DIRECTORY)
                and _GIT_URL.match(self.path)
            )
        )

    @property
    def is_unpinned(self) -> bool:
        """True for a remote base whose revision is not a full commit SHA."""
        address, _, query = self.path.partition("?")
        if not self.is_remote or self.target_type is ReferenceType.FILE:
            return False
        if self.target_type is ReferenceType.FILE_OR_DIRECTORY and address.endswith((".yaml", ".yml")):
            return False
        revisions = parse_qs(query)
        revision = revisions.get("ref", revisions.get("version", [""]))[0]
        return re.fullmatch(r"[0-9a-f]{40}", revision) is None


def parse_kustomization_references(content: bytes, source: str, *, is_plugin_config: bool = False) -> list[Reference]:
    """Return the references in a kustomization file. `source` names the file in errors.

    Set `is_plugin_config` if the kustomization builds generator or transformer configurations instead of objects.

    Raises:
        AddonError: The file is not a valid kustomization.
    """
    document = parse_single_document(content, source)
    try:
        return list(_iter_kustomization_references(document, is_plugin_config))
    except RenderError as error:
        error.with_context(subject=source)
        raise


def parse_plugin_references(content: bytes, source: str) -> list[Reference]:
    """Return the references in a file that configures generators or transformers.

    Raises:
        AddonError: The file is not a valid plugin configuration.
    """
    documents = parse_documents(content, source)
    try:
        return [reference for document in documents for reference in _iter_plugin_references(document.value, "")]
    except RenderError as error:
        error.with_context(subject=source)
        raise


def _iter_kustomization_references(document: Any, is_plugin_config: bool) -> Iterator[Reference]:
    fields = _normalize_fields(document)
    if is_plugin_config:
        # Any other field could turn a built-in plugin configuration into an external plugin.
        yield from (Reference(name, "", ReferenceType.PLUGIN) for name in fields if name not in _NON_MODIFYING_FIELDS)
    for name, target_type in _PATH_FIELDS.items():
        for location, path in _iter_strings(fields.get(name), name):
            yield Reference(
                location, path, target_type, is_plugin_config and target_type is ReferenceType.FILE_OR_DIRECTORY
            )
    for name in _PLUGIN_FIELDS:
        for location, text in _iter_strings(fields.get(name), name):
            if values := _parse_inline(text):
                yield from (reference for value in values for reference in _iter_plugin_references(value, location))
            else:
                yield Reference(location, text, ReferenceType.FILE_OR_DIRECTORY, True)
    for location, text in _iter_strings(fields.get("patchesStrategicMerge"), "patchesStrategicMerge"):
        yield from _iter_path_unless_inline(text, location)
    for name in _PATCH_FIELDS:
        for location, entry in _iter_maps(fields.get(name), name):
            yield from _iter_path_field(entry, "path", location)
    for name in _GENERATOR_FIELDS:
        for location, entry in _iter_maps(fields.get(name), name):
            yield from _iter_generator_files(entry, location)
    yield from _iter_path_field(_casefold_keys(fields.get("openapi"), "openapi"), "path", "openapi")
    if fields.get("helmChartInflationGenerator"):
        raise RenderError("helmChartInflationGenerator is not supported", hint="use helmCharts instead")
    helm_globals = _casefold_keys(fields.get("helmGlobals"), "helmGlobals")
    for location, entry in _iter_maps(fields.get("helmCharts"), "helmCharts"):
        yield from _iter_chart_references(entry | helm_globals, location)


def _normalize_fields(document: Any) -> dict[str, Any]:
    """Return the fields of a kustomization, keyed by their canonical names."""
    if not isinstance(document, dict):
        raise RenderError("invalid kustomization: expected a map")
    fields: dict[str, Any] = {}
    for key, value in document.items():
        name = _FIELDS.get(key.casefold())
        if name is None:
            similar = difflib.get_close_matches(key.casefold(), _FIELDS, n=1)
            raise RenderError(f'unknown field "{key}"', hint=f"did you mean {_FIELDS[similar[0]]}?" if similar else "")
        if name in fields:
            raise RenderError(f'duplicate field "{name}" (field names are case-insensitive)')
        fields[name] = value
    return fields


def _iter_plugin_references(configuration: Any, location: str) -> Iterator[Reference]:
    if not isinstance(configuration, dict):
        raise RenderError("invalid generator or transformer configuration: expected a map")
    kind, fields = configuration.get("kind"), _casefold_keys(configuration, location)
    if configuration.get("apiVersion") != "builtin":
        yield Reference(location, str(kind), ReferenceType.PLUGIN)
        return
    location = location or str(kind)
    match kind:
        case "ConfigMapGenerator" | "SecretGenerator":
            yield from _iter_generator_files(fields, location)
        case "HelmChartInflationGenerator":
            yield from _iter_chart_references(fields, location)
        case "PatchTransformer" | "PatchJson6902Transformer":
            yield from _iter_path_field(fields, "path", location)
        case "PatchStrategicMergeTransformer":
            for entry, text in _iter_strings(fields.get("paths"), f"{location}.paths"):
                yield from _iter_path_unless_inline(text, entry)
        case "ReplacementTransformer":
            for entry, replacement in _iter_maps(fields.get("replacements"), f"{location}.replacements"):
                yield from _iter_path_field(replacement, "path", entry)
        case "ValueAddTransformer":
            yield from _iter_path_field(fields, "targetFilePath", location)
        case _ if kind not in _PLUGINS_WITHOUT_PATHS:
            yield Reference(location, str(kind), ReferenceType.PLUGIN)


def _iter_path_unless_inline(text: str, location: str) -> Iterator[Reference]:
    if not _parse_inline(text):
        yield Reference(location, text, ReferenceType.FILE)


def _parse_inline(text: str) -> list[dict[str, Any]]:
    """Return the objects in a string that is either inline YAML or a path. A path gives an empty list."""
    try:
        values = [
            document.value for document in parse_documents(text, "", max_alias_expansion=_MAX_INLINE_ALIAS_EXPANSION)
        ]
    except DocumentError:
        return []
    return values if all(isinstance(value, dict) for value in values) else []


def _iter_generator_files(fields: dict[str, Any], location: str) -> Iterator[Reference]:
    for entry, text in _iter_strings(fields.get("files"), f"{location}.files"):
        # The format is [key=]path.
        yield Reference(entry, text.partition("=")[2] or text, ReferenceType.FILE)
    for entry, text in _iter_strings(fields.get("envs"), f"{location}.envs"):
        yield Reference(entry, text, ReferenceType.FILE)
    yield from _iter_path_field(fields, "env", location)


def _iter_chart_references(fields: dict[str, Any], location: str) -> Iterator[Reference]:
    """Yield a chart and its values files. `fields` is the chart entry merged with `helmGlobals`."""
    if fields.get("confighome"):
        # The directory could contain plugins, which helm would run.
        raise RenderError(f"{location}: configHome is not supported", hint="remove the field")
    name, version = str(fields.get("name") or ""), str(fields.get("version") or "")
    for field, text in (("name", name), ("version", version), ("releaseName", str(fields.get("releasename") or ""))):
        # kustomize uses these fields in paths and helm arguments.
        if "/" in text or text.startswith(("-", "..")):
            raise RenderError(
                f'{location}.{field}: must not contain "/" or start with "-" or ".."',
                hint="set the chart directory in helmGlobals.chartHome" if field == "name" else "",
            )
    if fields.get("repo") and not version:
        raise RenderError(f'{location}.version: required when "repo" is set', hint="pin the chart version")
    chart_home = str(fields.get("charthome") or "charts")
    download_dir = f"{name}-{version}" if fields.get("repo") and version else ""
    yield Reference(location, posixpath.join(chart_home, download_dir, name), ReferenceType.CHART)
    yield from _iter_path_field(fields, "valuesFile", location)
    for entry, text in _iter_strings(fields.get("additionalvaluesfiles"), f"{location}.additionalValuesFiles"):
        yield Reference(entry, text, ReferenceType.FILE)


def _casefold_keys(value: Any, location: str) -> dict[str, Any]:
    if value is None:
        return {}
    if not isinstance(value, dict):
        raise RenderError(f"{location}: expected a map")
    folded = {name.casefold(): item for name, item in value.items()}
    if len(folded) < len(value):
        raise RenderError(f"{location}: duplicate field (field names are case-insensitive)")
    return folded


def _iter_maps(value: Any, location: str) -> Iterator[tuple[str, dict[str, Any]]]:
    for entry, item in _iter_items(value, location):
        yield entry, _casefold_keys(item, entry)


def _iter_strings(value: Any, location: str) -> Iterator[tuple[str, str]]:
    for entry, item in _iter_items(value, location):
        if not isinstance(item, str) or not item:
            raise RenderError(f"{entry}: expected a string", hint="quote the value if it looks like a number")
        yield entry, item


def _iter_items(value: Any, location: str) -> Iterator[tuple[str, Any]]:
    if value is not None and not isinstance(value, list):
        raise RenderError(f"{location}: expected a list")
    for index, item in enumerate(value or ()):
        yield f"{location}[{index}]", item


def _iter_path_field(fields: dict[str, Any], name: str, location: str) -> Iterator[Reference]:
    path = fields.get(name.casefold())
    if path is not None and not isinstance(path, str):
        raise RenderError(f"{location}.{name}: expected a string")
    if path:
        yield Reference(f"{location}.{name}", path, ReferenceType.FILE)
