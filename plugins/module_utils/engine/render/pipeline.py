"""The second step: renders one add-on to a bundle, with every object placed, labelled and identified."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from ...addon.bundle import Bundle, BundleObject
from ...common.codec import keyed_hash
from ...common.errors import RenderError
from ...common.text import listed
from ...k8s.manifest.crds import api_versions_of, describe_kind, kinds_brought
from ...k8s.manifest.graph import check_order
from ...k8s.manifest.objects import GroupKind, Manifest, SourceObject, flatten
from ...tools.git.repository import Checkout
from ...tools.helm.analysis import Asked, ClusterFacts
from ..run.context import Progress, Session
from ..run.dependencies import bundles_of_dependencies
from ..sources.base import Preparation, Rendered, Source, SourceRequest
from ..sources.git import source_checkout, tools_of
from .cache import RENDER_SCHEMA, find_or_render
from .generated import paired, paired_hooks, renamed, stable, stable_forms
from .helm import HelmSource
from .kustomize import KustomizeSource
from .normalize import Namespaced, Normalised, normalise
from .patches import patched
from .plain import PlainSource

# The source kinds there are, in the order they are asked. A new one is a file beside this one and a name here.
#
# They are imported by name since a module that is shipped to another host only brings what is imported statically.


SOURCES: tuple[Source, ...] = (HelmSource(), KustomizeSource(), PlainSource())
"""A folder with a ``Chart.yaml`` is a chart, whatever else is in it. Plain YAML takes every other folder."""


def source_for(request: SourceRequest) -> Source:
    """The source kind that renders this definition."""
    return next(source for source in SOURCES if source.accepts(request))


_MOST_NAMED = 5


def render_bundle(session: Session, name: str, progress: Progress, started: list[str], upgrade: bool) -> Bundle:
    definition = session.directory.definition(name).definition
    tools = tools_of(session, started, lambda text: progress(f"{name}: {text}"))
    gitops = Checkout.open(session.info.repository, session.info.commit, bare=bool(session.info.remote))
    brought = [item.manifest for bundle in bundles_of_dependencies(session, name) for item in bundle.objects]
    now = _cluster(session, upgrade)
    # As it will be when this add-on's turn comes: what its dependencies bring is served by then.
    cluster = now.with_kinds(api_versions_of(brought))
    source_of = source_checkout(session, definition, gitops, tools)
    request = SourceRequest(definition, gitops, source_of, cluster, tools, now.api_versions)
    made = _made(request)
    scopes = _scopes(session, [*brought, *(document.manifest for document in made.documents)])

    def normalised_from(documents: list[SourceObject]) -> Normalised:
        return normalise(
            documents,
            addon=name,
            namespace=definition.namespace,
            create_namespace=definition.create_namespace,
            state_namespace=session.info.options.state_namespace,
            namespaced=scopes,
        )

    normalised = normalised_from(made.documents)
    again = normalised_from(made.second) if made.second else normalised
    objects, hooks = paired(normalised.objects, again.objects), paired_hooks(normalised.hooks, again.hooks)
    stable_hooks = [stable(hook.manifest, hook.second) for hook in hooks]
    # A hook gets its namespace when its kind comes to be served, and that is no new version of the add-on.
    stable_hooks = [{**one, "metadata": {"namespace": definition.namespace, **one["metadata"]}} for one in stable_hooks]
    digest = keyed_hash(session.key, [stable_forms(normalised.objects, again.objects), stable_hooks])
    sees_itself = made.rendered.connected or made.rendered.asked.upgrade
    render_key = [*made.inputs, definition.namespace, definition.create_namespace, *([] if made.keep else [digest])]
    check_order([item.manifest for item in objects])
    return Bundle(
        name=name,
        source_kind=made.kind,
        commit=source_of.commit,
        revision=made.preparation.revision,
        digest=digest,
        render_key=keyed_hash(session.key, render_key),
        objects=objects,
        hooks=hooks,
        tests=normalised.tests,
        warnings=[
            *filter(None, [source_of.news]),
            *made.rendered.warnings,
            *_doubts(session, made.rendered.asked),
            *normalised.warnings,
            *_chance(objects, renamed(normalised.objects, again.objects)),
        ],
        from_cache=made.from_cache,
        started=started,
        connected=made.rendered.connected,
        record_version=session.record(name).resource_version if sees_itself else None,
        source_key=keyed_hash(session.key, made.preparation.inputs) if sees_itself and hooks else "",
        install_key=_install_key(session, made) if made.rendered.asked.upgrade else "",
        incomplete=made.rendered.incomplete,
    )


@dataclass(frozen=True, slots=True)
class _Made:
    """A render, and what it was made of; ``keep`` tells whether its inputs are all that it was made of."""

    kind: str
    preparation: Preparation
    rendered: Rendered
    from_cache: bool
    documents: list[SourceObject]
    second: list[SourceObject]
    inputs: list[Any]
    keep: bool


def _made(request: SourceRequest) -> _Made:
    source = source_for(request)
    try:
        preparation = patched(request, source.prepare(request))
        rendered, from_cache = find_or_render(source.kind, preparation, request.cluster, request.tools.cache)
    except OSError as error:
        raise RenderError(
            f"temporary files can't be written: {error.strerror}", hint="make room, or set XDG_RUNTIME_DIR or TMPDIR"
        ) from error
    documents, second = list(flatten(rendered.documents)), list(flatten(rendered.second))
    inputs = [RENDER_SCHEMA, source.kind, preparation.inputs, rendered.asked.answers(request.cluster)]
    keep = preparation.keep and not rendered.connected
    return _Made(source.kind, preparation, rendered, from_cache, documents, second, inputs, keep)


def _chance(objects: list[BundleObject], anew: list[BundleObject]) -> list[str]:
    """Warnings about what comes out differently each time; for hooks that is how they run again."""
    warnings = []
    if made_up := [str(item.key) for item in objects if item.second is not None]:
        warnings.append(f"made up by the chart and kept as they are in the cluster: {listed(made_up, _MOST_NAMED)}")
    if anew:
        names = listed([str(item.key) for item in anew], _MOST_NAMED)
        warnings.append(f"gets a new name with each render, so that each sync makes it anew: {names}")
    return warnings


def _install_key(session: Session, made: _Made) -> str:
    """Without the versions of cluster and programs: nobody upgrades an add-on by upgrading those."""
    inputs = made.preparation.inputs
    return keyed_hash(session.key, {part: inputs[part] for part in inputs.keys() - {"cluster", "helm", "kustomize"}})


def _doubts(session: Session, asked: Asked) -> list[str]:
    """A warning when part of the API list could not be had, and the render may have looked for it.

    :raises RenderError: when it did look for just that: what it would leave out, a sync would prune.
    """
    stale = session.discovery.stale
    for api_version in asked.api_versions or ():
        if any(api_version.startswith(f"{group_version}/") for group_version in stale):
            raise RenderError(
                f"it depends on whether {api_version} is served, and the server of that API group does not answer",
                hint="try again when it does",
            )
    if asked.api_versions is None and stale:
        return [f"rendered without the kinds of {listed(stale, 3)}, whose server does not answer"]
    return []


def _cluster(session: Session, upgrade: bool) -> ClusterFacts:
    discovery = session.discovery
    # A group whose server is down for a moment is served all the same.
    served = frozenset([*discovery.api_versions(), *discovery.stale])
    return ClusterFacts(discovery.server_version, served, upgrade)


def _scopes(session: Session, manifests: list[Manifest]) -> Namespaced:
    """Scope by what the cluster serves, else by the CustomResourceDefinitions among these.

    A kind has one scope in all its versions: an object whose version is gone keeps its identity.
    """
    coming: dict[GroupKind, bool] = {
        (group, kind): inside for group, _version, kind, inside in kinds_brought(manifests)
    }

    def namespaced(group: str, version: str, kind: str) -> bool | None:
        resource = session.discovery.nearest(group, version, kind)
        return resource.namespaced if resource else coming.get((group, kind))

    return namespaced


# Renders that say nothing final: a chart asked the cluster, and will find more there when its turn comes.


def why_open(session: Session, bundle: Bundle) -> str:
    """Why the render may not be what a sync will apply, empty when it is."""
    if bundle.incomplete:
        return bundle.incomplete
    if not bundle.connected:
        return ""
    brought = (item.manifest for other in bundles_of_dependencies(session, bundle.name) for item in other.objects)
    for group, version, kind, _ in kinds_brought(brought):
        if session.discovery.find(group, version, kind) is None:
            return f"its chart asks the cluster, which will have {describe_kind(group, version, kind)} by then"
    return ""
