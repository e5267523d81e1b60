"""Render an add-on into a bundle: fetch the source, render it, apply the patches and normalize the objects."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from functools import partial

from ...addon.bundle import Bundle, BundleObject
from ...common.cache import CacheDirectory
from ...common.codec import keyed_hash
from ...common.errors import RenderError
from ...common.executable import Executable
from ...common.text import format_list
from ...k8s.api.discovery import Discovery
from ...k8s.manifest.crds import format_gvk, list_provided_api_versions, list_provided_kinds
from ...k8s.manifest.graph import validate_object_graph
from ...k8s.manifest.objects import Manifest, flatten_lists
from ...tools.git.repository import Checkout
from ...tools.helm.analysis import Capabilities, CapabilityUsage
from ..run.context import AddonContext
from ..run.dependencies import load_dependency_bundles
from ..sources.base import Renderer, RenderRequest, RenderTools
from ..sources.git import resolve_source_checkout
from .cache import RENDER_SCHEMA_VERSION, render_with_cache
from .generated import (
    build_stable_manifests,
    find_generated_name_objects,
    pair_hooks,
    pair_objects,
    replace_generated_values,
)
from .helm import HelmRenderer
from .kustomize import KustomizeRenderer
from .normalize import ScopeLookup, normalize_objects
from .patches import with_patches
from .plain import PlainRenderer
from .release_mode import render_as_install_or_upgrade

RENDERERS: tuple[Renderer, ...] = (HelmRenderer(), KustomizeRenderer(), PlainRenderer())
"""The renderers in order of precedence. Import them statically, or Ansible does not ship them with the module."""

# A new version of the cluster or of a binary does not make the next render an upgrade.
_VERSION_INPUTS = frozenset({"cluster", "helm", "kustomize"})


def render_bundle(addon: AddonContext) -> Bundle:
    """Render an add-on for the cluster as it will be after its dependencies are installed.

    Raises:
        AddonError: The source cannot be fetched or rendered, or it contains an invalid object.
    """
    definition, info, discovery = addon.definition, addon.info, addon.cluster.discovery
    commands_run: list[str] = []
    tools = build_render_tools(addon, commands_run)
    gitops_checkout = Checkout.open(info.repository, info.commit, bare=bool(info.remote))
    source_checkout = resolve_source_checkout(addon.directory, info, definition, gitops_checkout, tools)
    dependency_manifests = _list_manifests(load_dependency_bundles(addon))
    # A temporarily unavailable API group still counts as served.
    served = frozenset([*discovery.list_api_versions(), *discovery.stale_group_versions])
    expected = served.union(list_provided_api_versions(dependency_manifests))

    def render(is_upgrade: bool) -> Bundle:
        capabilities = Capabilities(discovery.server_version, expected, is_upgrade)
        request = RenderRequest(definition, gitops_checkout, source_checkout, capabilities, tools, served)
        return _build_bundle(addon, request, dependency_manifests)

    bundle = render_as_install_or_upgrade(addon.cluster, addon.resource, render, adopt=definition.adopt)
    return replace(bundle, commands_run=commands_run)


def build_render_tools(addon: AddonContext, command_log: list[str]) -> RenderTools:
    """Collect the tools for a render. Each command that runs, such as `helm template`, is added to `command_log`."""
    options = addon.info.options
    timeout = options.command_timeout
    return RenderTools(
        cache=CacheDirectory.open(options.cache_directory),
        find_helm=partial(Executable.find, "helm", options.helm, timeout, command_log.append),
        find_kustomize=partial(Executable.find, "kustomize", options.kustomize, timeout, command_log.append),
        allowed_kustomize_features=frozenset(options.kustomize_allow),
        work_dir=addon.directory.ensure_subdirectory("work"),
        timed_out_repositories=addon.timed_out_repositories,
        on_progress=addon.report_progress,
        connect=addon.connection.open_helm_connection,
    )


def select_renderer(request: RenderRequest) -> Renderer:
    """Return the first renderer that supports the source."""
    return next(renderer for renderer in RENDERERS if renderer.can_render(request))


def get_provisional_render_reason(discovery: Discovery, bundle: Bundle, dependency_bundles: Iterable[Bundle]) -> str:
    """Explain why a sync may render different objects. Return an empty string if the bundle is final."""
    if bundle.incomplete_reason or not bundle.used_cluster:
        return bundle.incomplete_reason
    for group, version, kind, _ in list_provided_kinds(_list_manifests(dependency_bundles)):
        if discovery.find(group, version, kind) is None:
            return f'the chart uses "lookup", and a dependency has not installed {format_gvk(group, version, kind)} yet'
    return ""


def _build_bundle(addon: AddonContext, request: RenderRequest, dependency_manifests: list[Manifest]) -> Bundle:
    definition, discovery = request.definition, addon.cluster.discovery
    renderer = select_renderer(request)
    try:
        prepared = with_patches(request, renderer.prepare(request))
        result, from_cache = render_with_cache(renderer.kind, prepared, request.capabilities, request.tools.cache)
    except OSError as error:
        hint = "free up disk space, or set XDG_RUNTIME_DIR or TMPDIR to another directory"
        raise RenderError(f"cannot write temporary files: {error.strerror}", hint=hint) from error

    documents, usage = list(flatten_lists(result.documents)), result.capability_usage
    normalize = partial(
        normalize_objects,
        addon=addon.name,
        namespace=definition.namespace,
        create_namespace=definition.create_namespace,
        state_namespace=addon.info.options.state_namespace,
        is_namespaced=_build_scope_lookup(discovery, [*dependency_manifests, *(item.manifest for item in documents)]),
    )
    first = normalize(documents)
    second = normalize(result.second_render) if result.second_render else first
    objects, hooks = pair_objects(first.objects, second.objects), pair_hooks(first.hooks, second.hooks)
    validate_object_graph([item.manifest for item in objects])

    compute_hash = partial(keyed_hash, addon.connection.hash_key)
    stable_hooks = [_build_stable_hook(hook, definition.namespace) for hook in hooks]
    digest = compute_hash([build_stable_manifests(first.objects, second.objects), stable_hooks])
    key_parts = [RENDER_SCHEMA_VERSION, renderer.kind, prepared.inputs, usage.evaluate(request.capabilities)]
    key_parts += [definition.namespace, definition.create_namespace]
    if not prepared.cacheable or result.uses_lookup:
        # The inputs alone do not determine such a render.
        key_parts.append(digest)
    install_inputs = {name: value for name, value in prepared.inputs.items() if name not in _VERSION_INPUTS}
    changes_after_install = result.uses_lookup or usage.uses_is_upgrade
    return Bundle(
        name=addon.name,
        source_kind=renderer.kind,
        commit=request.source_checkout.commit,
        revision=prepared.revision,
        digest=digest,
        render_key=compute_hash(key_parts),
        objects=objects,
        hooks=hooks,
        test_hooks=first.tests,
        warnings=[
            *result.warnings,
            *_check_unavailable_groups(discovery, usage),
            *first.warnings,
            *_list_generated_value_warnings(objects, second.objects),
        ],
        from_cache=from_cache,
        used_cluster=result.uses_lookup,
        addon_resource_version=addon.resource.resource_version if changes_after_install else None,
        source_key=compute_hash(prepared.inputs) if changes_after_install and hooks else "",
        install_key=compute_hash(install_inputs) if usage.uses_is_upgrade else "",
        incomplete_reason=result.incomplete_reason,
    )


def _list_manifests(bundles: Iterable[Bundle]) -> list[Manifest]:
    return [item.manifest for bundle in bundles for item in bundle.objects]


def _build_stable_hook(hook: BundleObject, namespace: str) -> Manifest:
    manifest = replace_generated_values(hook.manifest, hook.second_render)
    # A hook gets its namespace only once its kind is served. Adding the namespace must not change the digest.
    return {**manifest, "metadata": {"namespace": namespace, **manifest["metadata"]}}


def _build_scope_lookup(discovery: Discovery, manifests: list[Manifest]) -> ScopeLookup:
    """Look up scopes in discovery, then in the CRDs among `manifests`. All versions of a kind have the same scope."""
    crd_scopes = {(group, kind): namespaced for group, _, kind, namespaced in list_provided_kinds(manifests)}

    def is_namespaced(group: str, version: str, kind: str) -> bool | None:
        resource = discovery.find_or_preferred(group, version, kind)
        return resource.namespaced if resource else crd_scopes.get((group, kind))

    return is_namespaced


def _check_unavailable_groups(discovery: Discovery, usage: CapabilityUsage) -> list[str]:
    """Return a warning if the chart may have checked for a kind of an unavailable API group.

    Raises:
        RenderError: The chart did check for such a kind. A sync would prune the objects that the chart omitted.
    """
    unavailable = discovery.stale_group_versions
    for api_version in usage.api_versions or ():
        if any(api_version.startswith(f"{group_version}/") for group_version in unavailable):
            message = f"the chart checks for {api_version}, but that API group is unavailable"
            raise RenderError(message, hint="try again later")
    if usage.api_versions is None and unavailable:
        return [f"rendered without the kinds of these unavailable API groups: {format_list(unavailable, 3)}"]
    return []


def _list_generated_value_warnings(objects: list[BundleObject], second_render: list[BundleObject]) -> list[str]:
    warnings = []
    if keys := [str(item.key) for item in objects if item.second_render is not None]:
        warnings.append(f"fields that the chart generates keep their live values in {format_list(keys, 5)}")
    if keys := [str(item.key) for item in find_generated_name_objects(objects, second_render)]:
        warnings.append(f"every sync recreates the objects with generated names: {format_list(keys, 5)}")
    return warnings
