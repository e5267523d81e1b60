"""A draft: the files that would make an add-on of something that runs, a Helm release or a set of objects."""

from __future__ import annotations

import posixpath
import re
from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any, Literal

from ...addon.definition import parse_definition
from ...addon.helm_hooks import hook_events
from ...common.errors import AdoptionError
from ...common.text import dotted, listed, printable
from ...k8s.manifest.objects import Manifest, key_of
from ...k8s.manifest.owners import helm_release_of
from ...k8s.manifest.yaml import dump_yaml
from ...k8s.redact.detect import SuspectedSecrets, stands_in, without_places
from ...tools.helm.release import HelmRelease
from .discover import is_derived, manifest_of, set_by_other_programs, why_left_out

_MOST_NAMED = 20
_LONGEST_FILE_NAME = 200


@dataclass(frozen=True, slots=True)
class DraftOptions:
    """``path`` is the folder of definitions, ``folder`` that of the add-on's other files.

    ``secrets`` says what becomes of values and objects that look secret, ``not_secret`` names those that are not.
    """

    name: str
    path: str
    folder: str
    chart_repo: str = ""
    chart_path: str = ""
    secrets: Literal["refuse", "omit", "write"] = "refuse"
    not_secret: tuple[str, ...] = ()

    @property
    def definition_file(self) -> str:
        return posixpath.normpath(posixpath.join(self.path, f"{self.name}.yaml"))


@dataclass(slots=True)
class Draft:
    """``files`` are texts by path, the definition last; ``private`` names those with secrets.

    ``expected`` are the objects that it has to render, ``secrets`` the values that nothing may show.
    ``omitted_from_hooks`` are those of them that were left out although hooks of the release have them, by place.
    """

    files: dict[str, str] = field(default_factory=dict, repr=False)
    private: set[str] = field(default_factory=set)
    expected: list[Manifest] = field(default_factory=list, repr=False)
    secrets: list[str] = field(default_factory=list, repr=False)
    omitted_from_hooks: dict[str, str] = field(default_factory=dict, repr=False)
    warnings: list[str] = field(default_factory=list)


def draft_of_release(release: HelmRelease, options: DraftOptions) -> Draft:
    """:raises AddonError: it is not said where the chart is, secrets are refused, or the definition is invalid."""
    kind, source = _chart_source(release, options)
    suspected = SuspectedSecrets([*release.manifests, *release.hooks]).in_values(release.values)
    found = {place: text for place, text in suspected.items() if dotted(place) not in options.not_secret}
    draft = Draft(expected=release.manifests, secrets=list(found.values()))
    draft.warnings += _about_secrets([dotted(place) for place in found], options)
    fields: dict[str, Any] = {"namespace": release.namespace, "releaseName": release.name, kind: source}
    if found and options.secrets == "write":
        # Not into the definition: the Addon record mirrors that, and every viewer of the cluster reads records.
        file = posixpath.normpath(f"{options.folder}/release-values.yaml")
        source["valuesFiles"] = [file]
        draft.files[file] = dump_yaml(release.values)
        draft.private.add(file)
    elif values := without_places(release.values, found):
        fields["values"] = values
    if options.secrets == "omit":
        # An add-on that was taken over is not installed again, and nothing depends on a test.
        later = [hook for hook in release.hooks if hook_events(hook) - {"pre-install", "post-install", "test"}]
        draft.omitted_from_hooks = {dotted(place): text for place, text in found.items() if stands_in(text, later)}
    _define(draft, options, f"the Helm release {release.name}, chart {release.chart} {release.version}", fields)
    return draft


def draft_of_objects(objects: list[Manifest], namespace: str, selector: str, options: DraftOptions) -> Draft:
    """:raises AddonError: none of them can be taken over, secrets are refused, or the definition is invalid."""
    draft, search = Draft(), SuspectedSecrets(objects)
    documents: dict[str, list[str]] = defaultdict(list)
    secret = []
    for live in sorted((one for one in objects if not is_derived(one)), key=lambda one: str(key_of(one))):
        key, manifest = key_of(live), manifest_of(live)
        if reason := why_left_out(live, options.name):
            draft.warnings.append(f"left out: {key} {reason}")
            continue
        name = re.sub(r"[^a-z0-9.]+", "-", f"{key.kind}-{key.name}".lower())[:_LONGEST_FILE_NAME]
        file = posixpath.normpath(f"{options.folder}/{name}.yaml")
        found = search.in_manifest(manifest)
        if (found or key.group_kind == ("", "Secret")) and str(key) not in options.not_secret:
            secret.append(f"{key} ({listed([dotted(place) for place in found], 3) or 'data'})")
            draft.secrets += found.values()
            if options.secrets != "write":
                continue
            draft.private.add(file)
        if fields := set_by_other_programs(live):
            draft.warnings.append(f"{key}: left to other programs, and not in its manifest: {listed(fields, 5)}")
        documents[file].append(dump_yaml(manifest))
        draft.expected.append(live)
    draft.warnings += _about_secrets(secret, options)
    if not documents:
        raise AdoptionError(
            "; ".join([f"selects nothing to take over, in namespace {namespace} or cluster-wide", *draft.warnings]),
            subject=selector,
            hint="check addon_adopt_selector and addon_adopt_namespace",
        )
    draft.files = {file: "---\n".join(texts) for file, texts in documents.items()}
    source = {"namespace": namespace, **_release_name(draft.expected), "git": {"path": options.folder}}
    _define(draft, options, f"the objects labelled {selector}", source)
    return draft


def _chart_source(release: HelmRelease, options: DraftOptions) -> tuple[str, dict[str, Any]]:
    if options.chart_path:
        return "git", {"path": options.chart_path}
    if options.chart_repo:
        return "helm", {"repo": options.chart_repo, "chart": release.chart, "version": release.version}
    raise AdoptionError(
        f"runs chart {release.chart} {release.version}, and Helm does not record where a chart came from",
        subject=f"Helm release {release.namespace}/{release.name}",
        hint="give the URL of its repository as addon_adopt_chart_repo (see helm repo list), or its folder in the "
        "gitops repository as addon_adopt_chart_path",
    )


def _release_name(objects: list[Manifest]) -> dict[str, str]:
    """Objects of a Helm release are only taken over by the add-on that names it."""
    names = {release[1] for live in objects if (release := helm_release_of(live["metadata"]))}
    return {"releaseName": names.pop()} if len(names) == 1 else {}


def _about_secrets(names: list[str], options: DraftOptions) -> list[str]:
    """The warning that says what became of them. :raises AdoptionError: nobody said what is to."""
    if not names:
        return []
    if options.secrets == "refuse":
        raise AdoptionError(
            f"nothing was written, since this looks secret: {listed(names, _MOST_NAMED)}",
            hint="set addon_adopt_secrets to omit to leave it out, or to write to have it in git as plain text; list "
            "what is no secret in addon_adopt_not_secret",
        )
    what = "left out, since it looks secret" if options.secrets == "omit" else "secrets as plain text in the files"
    return [f"{what}: {listed(names, _MOST_NAMED)}"]


def _define(draft: Draft, options: DraftOptions, origin: str, fields: dict[str, Any]) -> None:
    first = {"name": options.name, "namespace": fields["namespace"], "createNamespace": True, "adopt": True}
    text = f"# Taken over from {printable(origin)}.\n{dump_yaml(first | fields)}"
    parse_definition(text, options.definition_file)
    draft.files[options.definition_file] = text
