"""Generate the files of an add-on from a Helm release or from live objects."""

from __future__ import annotations

import posixpath
import re
from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any, Literal

from ...addon.definition import parse_definition
from ...addon.helm_hooks import get_hook_events
from ...common.errors import AdoptionError
from ...common.text import format_field_path, format_list, sanitize_line
from ...k8s.manifest.objects import Manifest, get_object_key
from ...k8s.manifest.owners import get_owning_helm_release
from ...k8s.manifest.yaml import dump_yaml
from ...k8s.redact.detect import SecretDetector, is_secret_in_manifests, without_paths
from ...tools.helm.release import HelmRelease
from .discover import extract_manifest, get_skip_reason, is_controller_created, list_externally_managed_fields

_MAX_LISTED_SECRETS = 20
_MAX_FILE_NAME_LENGTH = 200


@dataclass(frozen=True, slots=True)
class ScaffoldOptions:
    """The user's choices for the generated files.

    Attributes:
        source_dir: The directory for manifests or a values file.
        secret_policy: The treatment of values and objects that appear to contain secrets.
        not_secret: The value paths and object names that are exempt from secret detection.
    """

    name: str
    definitions_dir: str
    source_dir: str
    chart_repo: str = ""
    chart_path: str = ""
    secret_policy: Literal["fail", "omit", "write"] = "fail"
    not_secret: tuple[str, ...] = ()

    @property
    def definition_file(self) -> str:
        """The path of the definition file in the repository."""
        return posixpath.normpath(posixpath.join(self.definitions_dir, f"{self.name}.yaml"))


@dataclass(slots=True)
class Scaffold:
    """The generated files of an add-on.

    Attributes:
        files: The file contents by path. The definition comes last.
        expected_objects: The objects that the add-on must render.
        secret_values: The values to redact from all output.
        omitted_hook_values: The omitted secret values that the release's hooks use, by path.
    """

    files: dict[str, str] = field(default_factory=dict, repr=False)
    secret_files: set[str] = field(default_factory=set)
    expected_objects: list[Manifest] = field(default_factory=list, repr=False)
    secret_values: list[str] = field(default_factory=list, repr=False)
    omitted_hook_values: dict[str, str] = field(default_factory=dict, repr=False)
    warnings: list[str] = field(default_factory=list)


def scaffold_from_release(release: HelmRelease, options: ScaffoldOptions) -> Scaffold:
    """Generate a definition with the chart and values of a release.

    Raises:
        AddonError: The chart's location is unknown, the secret policy rejects a value, or the definition is invalid.
    """
    source_type, source = _build_chart_source(release, options)
    detected = SecretDetector([*release.manifests, *release.hooks]).find_in_values(release.values)
    secrets = {path: value for path, value in detected.items() if format_field_path(path) not in options.not_secret}
    scaffold = Scaffold(expected_objects=release.manifests, secret_values=list(secrets.values()))
    scaffold.warnings += _enforce_secret_policy(list(map(format_field_path, secrets)), options)
    fields: dict[str, Any] = {"namespace": release.namespace, "releaseName": release.name, source_type: source}
    if secrets and options.secret_policy == "write":
        # Inline values would be copied to the Addon resource, which every viewer of the cluster can read.
        file = posixpath.normpath(f"{options.source_dir}/release-values.yaml")
        source["valuesFiles"] = [file]
        scaffold.files[file] = dump_yaml(release.values)
        scaffold.secret_files.add(file)
    elif values := without_paths(release.values, secrets):
        fields["values"] = values
    if options.secret_policy == "omit":
        # An adopted add-on never runs its install hooks, and nothing depends on test hooks.
        hooks = [hook for hook in release.hooks if get_hook_events(hook) - {"pre-install", "post-install", "test"}]
        scaffold.omitted_hook_values = {
            format_field_path(path): value for path, value in secrets.items() if is_secret_in_manifests(value, hooks)
        }
    origin = f"Helm release {release.name}, chart {release.chart_name} {release.chart_version}"
    _add_definition(scaffold, options, origin, fields)
    return scaffold


def scaffold_from_objects(objects: list[Manifest], namespace: str, selector: str, options: ScaffoldOptions) -> Scaffold:
    """Generate a definition and a manifest for each object.

    Raises:
        AddonError: No object can be adopted, the secret policy rejects an object, or the definition is invalid.
    """
    scaffold, detector = Scaffold(), SecretDetector(objects)
    documents: dict[str, list[str]] = defaultdict(list)
    secret_objects = []
    installed = (live for live in objects if not is_controller_created(live))
    for live in sorted(installed, key=lambda live: str(get_object_key(live))):
        key, manifest = get_object_key(live), extract_manifest(live)
        if explanation := get_skip_reason(live, options.name):
            scaffold.warnings.append(f"skipped {key}, which {explanation}")
            continue
        name = re.sub(r"[^a-z0-9.]+", "-", f"{key.kind}-{key.name}".lower())[:_MAX_FILE_NAME_LENGTH]
        file = posixpath.normpath(f"{options.source_dir}/{name}.yaml")
        secrets = detector.find_in_manifest(manifest)
        if (secrets or key.group_kind == ("", "Secret")) and str(key) not in options.not_secret:
            secret_objects.append(f"{key} ({format_list(list(map(format_field_path, secrets)), 3) or 'data'})")
            scaffold.secret_values += secrets.values()
            if options.secret_policy != "write":
                continue
            scaffold.secret_files.add(file)
        if external := list_externally_managed_fields(live):
            scaffold.warnings.append(f"{key}: omitted the fields of other field managers: {format_list(external, 5)}")
        documents[file].append(dump_yaml(manifest))
        scaffold.expected_objects.append(live)
    scaffold.warnings += _enforce_secret_policy(secret_objects, options)
    if not documents:
        raise AdoptionError(
            "; ".join([f"found no objects to adopt in namespace {namespace} or at cluster scope", *scaffold.warnings]),
            subject=selector,
            hint="check addon_adopt_selector and addon_adopt_namespace",
        )
    scaffold.files = {file: "---\n".join(texts) for file, texts in documents.items()}
    # An add-on can adopt the objects of a Helm release only if it has the same release name.
    releases = {owner[1] for live in scaffold.expected_objects if (owner := get_owning_helm_release(live["metadata"]))}
    release_name = {"releaseName": releases.pop()} if len(releases) == 1 else {}
    fields = {"namespace": namespace, **release_name, "git": {"path": options.source_dir}}
    _add_definition(scaffold, options, f"the objects that match {selector}", fields)
    return scaffold


def _build_chart_source(release: HelmRelease, options: ScaffoldOptions) -> tuple[str, dict[str, Any]]:
    if options.chart_path:
        return "git", {"path": options.chart_path}
    if options.chart_repo:
        return "helm", {"repo": options.chart_repo, "chart": release.chart_name, "version": release.chart_version}
    raise AdoptionError(
        f"cannot locate chart {release.chart_name} {release.chart_version}, because Helm does not store its source",
        subject=f"Helm release {release.namespace}/{release.name}",
        hint="set addon_adopt_chart_repo to the repository URL (see helm repo list), or addon_adopt_chart_path to the "
        "chart's directory in addon_repo",
    )


def _enforce_secret_policy(names: list[str], options: ScaffoldOptions) -> list[str]:
    """Return a warning about the detected secrets, or raise `AdoptionError` if the policy is `fail`."""
    if not names:
        return []
    listed = format_list(names, _MAX_LISTED_SECRETS)
    if options.secret_policy == "fail":
        raise AdoptionError(
            f"found possible secrets, so no files were written: {listed}",
            hint='set addon_adopt_secrets to "omit" to exclude the secrets, or to "write" to store them in git as '
            "plain text. List false positives in addon_adopt_not_secret",
        )
    if options.secret_policy == "omit":
        return [f"omitted possible secrets: {listed}"]
    return [f"the files contain secrets in plain text: {listed}"]


def _add_definition(scaffold: Scaffold, options: ScaffoldOptions, origin: str, fields: dict[str, Any]) -> None:
    head = {"name": options.name, "namespace": fields["namespace"], "createNamespace": True, "adopt": True}
    text = f"# Adopted from {sanitize_line(origin)}.\n{dump_yaml(head | fields)}"
    parse_definition(text, options.definition_file)
    scaffold.files[options.definition_file] = text
