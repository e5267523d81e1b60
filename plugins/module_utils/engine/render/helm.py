"""Render a chart with `helm template`, for the version and APIs of the target cluster."""

from __future__ import annotations

import hashlib
import json
import posixpath
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal
from pathlib import Path
from typing import Any

from ...addon.definition import ChartSource, GitSource
from ...addon.helm_hooks import get_hook_events
from ...common.errors import RenderError
from ...common.executable import parse_version
from ...common.text import format_list
from ...k8s.manifest.crds import list_provided_api_versions
from ...k8s.manifest.objects import SourceObject, flatten_lists
from ...k8s.manifest.yaml import is_plain_string, parse_documents
from ...k8s.redact.matcher import MIN_SECRET_LENGTH, is_secret_name
from ...tools.helm.analysis import (
    Capabilities,
    CapabilityUsage,
    detect_capability_usage,
    uses_current_time,
    uses_lookup,
    uses_nondeterministic_functions,
)
from ...tools.helm.archive import iter_chart_files
from ...tools.helm.chart import has_external_refs, is_values_schema
from ...tools.helm.cli import ClusterConnection, ClusterLookupError, Helm, build_cluster_unavailable_error
from ...tools.helm.errors import (
    ChartFailError,
    format_discovery_failures,
    parse_discovery_failures,
    parse_helm_warnings,
)
from ...tools.helm.output import parse_helm_output
from ..sources.base import (
    Chart,
    PreparedRender,
    RenderRequest,
    RenderResult,
    get_second_render_if_different,
    sleep_until_next_second,
)
from ..sources.git import read_committed_file, reject_lfs_pointer
from ..sources.git_chart import read_git_chart
from ..sources.helm_repository import download_chart

_MIN_UNNAMED_SECRET_LENGTH = 12  # A string of this length is redacted regardless of its key.
_MIN_SECRET_DIGITS = 6


class HelmRenderer:
    """A renderer for charts."""

    kind = "helm"

    def can_render(self, request: RenderRequest) -> bool:
        """Return True for a chart source, and for a git directory that contains `Chart.yaml`."""
        source = request.definition.source
        if isinstance(source, GitSource):
            return request.source_checkout.find_object_id(f"{source.path}/Chart.yaml") is not None
        return True

    def prepare(self, request: RenderRequest) -> PreparedRender:
        """Read the values and fetch the chart."""
        definition, tools = request.definition, request.tools
        if definition.values_from:
            raise RenderError("not supported yet", hint='use the "values" or "valuesFiles" field', field="valuesFrom")
        if not is_plain_string(definition.namespace):
            raise RenderError(
                f"YAML does not parse {definition.namespace} as a string if a chart prints it without quotes",
                hint="use a different namespace",
                field="namespace",
            )
        helm = Helm(tools.find_helm(), tools.cache, tools.work_dir)
        values_files = list(_read_values_files(request))
        # Check the version first, because resolve_chart may run helm.
        helm_version = helm.get_version()
        chart = resolve_chart(request, helm)
        inputs = {
            "chart": chart.cache_key,
            "values": [hashlib.sha256(file.content).hexdigest() for file in values_files],
            "release": definition.release_name,
            "namespace": definition.namespace,
            "cluster": request.capabilities.kube_version,
            "helm": helm_version,
        }
        is_helm3 = parse_version(helm_version) < (4,)
        return PreparedRender(inputs, chart.revision, lambda: _render(request, helm, chart, values_files, is_helm3))


def resolve_chart(request: RenderRequest, helm: Helm) -> Chart:
    """Fetch the chart from the location that the definition names."""
    source = request.definition.source
    if isinstance(source, ChartSource):
        return download_chart(source, helm, request.tools)
    return read_git_chart(request.source_checkout, source.path, helm, request.tools.on_progress)


@dataclass(frozen=True, slots=True)
class _ValuesFile:
    name: str
    content: bytes
    values: dict[str, Any]


def _read_values_files(request: RenderRequest) -> Iterator[_ValuesFile]:
    """Yield `valuesFiles` and then the inline `values`. Later values override earlier ones."""
    definition = request.definition
    source_field = "git" if isinstance(definition.source, GitSource) else "helm"
    for index, path in enumerate(map(posixpath.normpath, definition.source.values_files)):
        content = read_committed_file(request.gitops_checkout, path, f"{source_field}.valuesFiles[{index}]")
        yield _ValuesFile(path, content, _parse_values(content, path))
    if definition.values:
        # JSON quotes every string, so Helm cannot mistake a string for a boolean or a number.
        yield _ValuesFile("values", json.dumps(definition.values, sort_keys=True).encode(), definition.values)


def _parse_values(content: bytes, path: str) -> dict[str, Any]:
    documents = parse_documents(content, path)
    if len(documents) > 1:
        raise RenderError("a values file must contain only one YAML document", subject=documents[1].location)
    values = documents[0].value if documents else {}
    if not isinstance(values, dict):
        raise RenderError("a values file must contain a map", subject=path)
    return values


def _render(
    request: RenderRequest, helm: Helm, chart: Chart, values_files: list[_ValuesFile], is_helm3: bool
) -> RenderResult:
    with tempfile.TemporaryDirectory(dir=request.tools.work_dir) as temporary:
        chart_dir = Path(temporary, "chart")
        chart_dir.mkdir()
        chart_path = chart.write_to(chart_dir)
        files = list(iter_chart_files(chart_path))
        for name, text in files:
            reject_lfs_pointer(text, name)
        external_schemas = [name for name, text in files if is_values_schema(name) and has_external_refs(text)]
        templates = [*(text for _, text in files), *(file.content.decode("utf-8", "replace") for file in values_files)]
        result = _ChartRender(
            helm=helm,
            is_helm3=is_helm3,
            request=request,
            chart_path=chart_path,
            values_paths=_write_values_files(values_files, Path(temporary, "values")),
            templates=templates,
            usage=detect_capability_usage(templates),
            validate_values=not external_schemas,
            secrets=set(_iter_possible_secrets([file.values for file in values_files])),
        ).run()
    if external_schemas:
        schemas = format_list(external_schemas, 2)
        result.warnings.append(f"skipped values validation because of external references in {schemas}")
    return result


@dataclass(slots=True)
class _ChartRender:
    """The helm calls for one chart. `templates` includes the values, because `tpl` can evaluate them."""

    helm: Helm
    is_helm3: bool
    request: RenderRequest
    chart_path: Path
    values_paths: list[Path]
    templates: Sequence[str]
    usage: CapabilityUsage
    validate_values: bool
    secrets: set[str]

    def run(self) -> RenderResult:
        """Render against the cluster if the chart uses `lookup`. Render offline if it does not, or if lookups fail."""
        if not uses_lookup(self.templates):
            return self._render_offline()
        try:
            return self._render_connected()
        except ClusterLookupError as error:
            reason = f'rendered offline, without results for the "lookup" function: {error.message}'
        try:
            result = self._render_offline()
        except RenderError as error:
            raise RenderError(f"{error.message} ({reason})", subject=error.subject, hint=error.hint) from error
        return replace(result, uses_lookup=True, incomplete_reason=reason, warnings=[*result.warnings, reason])

    def _render_connected(self) -> RenderResult:
        """Render against the cluster, from which helm also takes the capabilities.

        Raises:
            ClusterLookupError: A permission is missing, or the chart needs a kind that is not installed yet.
            RenderError: The chart is invalid, or the cluster is unavailable.
        """
        usage, capabilities = self.usage, self.request.capabilities
        current = replace(capabilities, api_versions=self.request.served_api_versions)
        if usage.evaluate(current) != usage.evaluate(capabilities):
            raise ClusterLookupError("the chart checks for kinds that its dependencies have not installed yet")
        with self.request.tools.connect() as connection:
            documents, warnings = self._template(current, connection)
            usage = replace(usage, provided_api_versions=tuple(sorted(_find_provided_api_versions(documents))))
            if usage.evaluate(current) != self.usage.evaluate(current):
                raise ClusterLookupError("the chart checks for its own CRDs, which are not installed yet")
            second_render = self._render_again(documents, current, connection)
        return RenderResult(documents, warnings, usage, second_render, uses_lookup=True)

    def _render_offline(self) -> RenderResult:
        capabilities = self.request.capabilities
        documents, warnings = self._template(capabilities)
        provided = _find_provided_api_versions(documents)
        usage = replace(self.usage, provided_api_versions=tuple(sorted(provided)))
        if usage.evaluate(capabilities) != self.usage.evaluate(capabilities):
            # The chart checks for its own CRDs. Render as if the CRDs were installed, as `helm install` does for crds/.
            with_crds = capabilities.with_api_versions(provided)
            output = self._template(with_crds)
            if provided <= _find_provided_api_versions(output[0]):
                capabilities, (documents, warnings) = with_crds, output
            else:
                # The chart renders a CRD only if it is missing, so keep the first render.
                usage = self.usage
        return RenderResult(documents, warnings, usage, self._render_again(documents, capabilities))

    def _render_again(
        self, documents: list[SourceObject], capabilities: Capabilities, connection: ClusterConnection | None = None
    ) -> list[SourceObject]:
        """Return a second render if the chart generates values, or else an empty list."""
        if not uses_nondeterministic_functions(self.templates):
            return []
        if uses_current_time(self.templates):
            sleep_until_next_second()
        return get_second_render_if_different(documents, self._template(capabilities, connection)[0])

    def _template(
        self, capabilities: Capabilities, connection: ClusterConnection | None = None
    ) -> tuple[list[SourceObject], list[str]]:
        try:
            output = self.helm.template(
                self.chart_path,
                release_name=self.request.definition.release_name,
                namespace=self.request.definition.namespace,
                values_files=self.values_paths,
                capabilities=capabilities,
                validate_values=self.validate_values,
                secrets=self.secrets,
                connection=connection,
                is_helm3=self.is_helm3,
            )
        except ChartFailError as error:
            if connection:
                raise error.redact_message() from error
            raise
        if connection and (failed := parse_discovery_failures(output.stderr)):
            self._check_discovery_failures(capabilities, failed)
        documents, warnings = parse_helm_output(output.stdout, "chart")
        return documents, parse_helm_warnings(output.stderr) + warnings

    def _check_discovery_failures(self, capabilities: Capabilities, failed: set[str]) -> None:
        """Raise `RenderError` if the chart checks for a served kind that helm failed to discover."""
        prefixes = tuple(f"{group_version}/" for group_version in failed)
        discovered = frozenset(entry for entry in capabilities.api_versions - failed if not entry.startswith(prefixes))
        if self.usage.evaluate(replace(capabilities, api_versions=discovered)) != self.usage.evaluate(capabilities):
            raise build_cluster_unavailable_error(format_discovery_failures(failed), self.chart_path.name)


def _find_provided_api_versions(documents: list[SourceObject]) -> set[str]:
    """Return the API versions that the chart's CRDs add. Hooks are skipped, because they may never run."""
    manifests = (item.manifest for item in flatten_lists(documents))
    return set(list_provided_api_versions(manifest for manifest in manifests if not get_hook_events(manifest)))


def _write_values_files(values_files: list[_ValuesFile], directory: Path) -> list[Path]:
    directory.mkdir(mode=0o700)
    paths = [directory / f"{index}-{posixpath.basename(file.name)}" for index, file in enumerate(values_files)]
    for path, file in zip(paths, values_files, strict=True):
        path.write_bytes(file.content)
    return paths


def _iter_possible_secrets(value: Any, has_secret_key: bool = False) -> Iterator[str]:
    """Yield the values to redact from helm errors: those under a key that suggests a secret, and all long strings."""
    match value:
        case dict():
            for key, item in value.items():
                yield from _iter_possible_secrets(item, has_secret_key or is_secret_name(key))
        case list():
            for item in value:
                yield from _iter_possible_secrets(item, has_secret_key)
        case str() if len(value) >= (MIN_SECRET_LENGTH if has_secret_key else _MIN_UNNAMED_SECRET_LENGTH):
            yield value
        case int() | float() if has_secret_key and not isinstance(value, bool):
            number = Decimal(repr(value)).normalize()
            if len(number.as_tuple().digits) >= _MIN_SECRET_DIGITS:
                # Go prints a number in decimal or scientific notation, depending on the template function.
                mantissa, _, exponent = f"{number:e}".partition("e")
                yield from (f"{number:f}", f"{mantissa}e{int(exponent):+03d}")
