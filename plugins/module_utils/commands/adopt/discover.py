"""Read a Helm release or labeled objects from the cluster, and convert live objects back to manifests."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

from ...common.errors import AdoptionError
from ...common.names import ADDON_GROUP, FIELD_MANAGER, HOOK_ANNOTATION
from ...common.text import format_list
from ...k8s.api.client import Client
from ...k8s.api.discovery import ApiResource, build_api_path, fetch_discovery
from ...k8s.api.errors import ApiError
from ...k8s.manifest.annotations import get_owner_label
from ...k8s.manifest.fieldpath import MISSING, get_field, without_fields
from ...k8s.manifest.objects import Manifest, as_dict
from ...k8s.ssa.diff import normalize_for_diff
from ...k8s.ssa.managed_fields import (
    ManagedFieldsEntry,
    extract_exclusively_owned,
    find_field_owners,
    get_managed_fields,
    list_owned_values,
    merge_field_trees,
)
from ...k8s.ssa.previous_managers import (
    BEFORE_FIRST_APPLY_MANAGER,
    find_migratable_entries,
    strip_previous_manager_metadata,
)
from ...tools.helm.release import HelmRelease, select_deployed_revision
from .handover import ReleaseStorage

_RUNTIME_KINDS = frozenset({("", "Event"), ("events.k8s.io", "Event"), ("", "Node")})
_KUBERNETES_MANAGERS = frozenset({"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "k3s"})

# These fields would become outdated in git, and every sync would reset them.
_VOLATILE_FIELDS = (
    ("metadata", "annotations", "deployment.kubernetes.io/revision"),
    ("metadata", "annotations", "deprecated.daemonset.template.generation"),
    ("spec", "template", "metadata", "annotations", "kubectl.kubernetes.io/restartedAt"),
)


def get_helm_release(client: Client, namespace: str, name: str) -> tuple[HelmRelease, ReleaseStorage, list[str]]:
    """Read a Helm release from the cluster.

    Returns:
        The deployed revision, the location of the release data, and any warnings.

    Raises:
        AdoptionError: The release does not exist.
    """
    names: set[str] = set()
    for resource in ("secrets", "configmaps"):
        path = f"/api/v1/namespaces/{namespace}/{resource}"
        items, _version = client.list_all(path, "owner=helm,name,status,version>0", metadata_only=True)
        stored = [item["metadata"] for item in items]
        names |= {entry["labels"]["name"] for entry in stored}
        revisions = {int(entry["labels"]["version"]): entry for entry in stored if entry["labels"]["name"] == name}
        if revisions:
            statuses = {number: entry["labels"]["status"] for number, entry in revisions.items()}
            deployed, warning = select_deployed_revision(statuses)
            release = HelmRelease.from_storage_object(client.get(f"{path}/{revisions[deployed]['name']}").body)
            warnings = [warning] if warning else []
            # Flux can store a release in another namespace. Forged release data can also cause a mismatch, so warn.
            if (release.namespace, release.name) != (namespace, name):
                warnings.append(
                    f"the data stored for {namespace}/{name} describes Helm release {release.namespace}/{release.name}"
                    ", so the definition adopts that release. Verify that this is correct"
                )
            return release, ReleaseStorage(namespace, name, resource), warnings
    raise AdoptionError(
        f"Helm release {name} not found in namespace {namespace} (found: {format_list(sorted(names), 10) or 'none'})",
        hint="check the output of helm list --all-namespaces. Argo CD does not create releases, so use "
        "addon_adopt_selector for its objects",
    )


def list_objects_by_selector(
    client: Client, namespace: str, selector: str, workers: int
) -> tuple[list[Manifest], list[str]]:
    """List the namespaced and cluster-scoped objects of all kinds that match a label selector.

    Returns:
        The objects, and any warnings about kinds that could not be listed.

    Raises:
        AdoptionError: The selector is invalid.
    """
    discovery = fetch_discovery(client)
    unlisted = list(discovery.stale_group_versions)

    def list_objects(resource: ApiResource) -> list[Manifest]:
        try:
            items, _version = client.list_all(build_api_path(resource, namespace), selector)
        except ApiError as error:
            if error.status == 400:
                raise AdoptionError(error.message, subject="addon_adopt_selector") from error
            if not error.is_kind_not_served:
                unlisted.append(resource.kind)
            return []
        return [{"apiVersion": resource.api_version, "kind": resource.kind, **item} for item in items]

    resources = [
        resource
        for resource in discovery.resources
        if resource == discovery.find_preferred(resource.group, resource.kind)
        and {"list", "patch"} <= set(resource.verbs)
        and resource.group != ADDON_GROUP
        and (resource.group, resource.kind) not in _RUNTIME_KINDS
    ]
    with ThreadPoolExecutor(workers) as pool:
        objects = [item for items in pool.map(list_objects, resources) for item in items]
    warning = f"objects may be missing, because these kinds could not be listed: {format_list(sorted(unlisted), 10)}"
    return objects, [warning] if unlisted else []


def is_controller_created(live: Manifest) -> bool:
    """Return True for an object that inherited its labels, such as a Pod, Endpoints or the PVC of a StatefulSet."""
    references = live["metadata"].get("ownerReferences") or []
    if any(reference.get("controller") for reference in references):
        return True
    label_managers = {entry.manager for entry in find_field_owners(live, ("metadata", "labels"))}
    return bool(references or label_managers & _KUBERNETES_MANAGERS) and not _list_installers(live)


def get_skip_reason(live: Manifest, addon: str) -> str | None:
    """Explain why an object cannot be part of the add-on's source, or return None if it can."""
    metadata = live["metadata"]
    if (owner := get_owner_label(live)) not in ("", addon):
        return f"belongs to add-on {owner}"
    if metadata.get("deletionTimestamp"):
        return "is being deleted"
    if HOOK_ANNOTATION in as_dict(metadata.get("annotations")):
        return "was created by a Helm hook"
    # Release data includes all values and Secrets, even in a ConfigMap. Secret detection cannot read compressed data.
    is_release = as_dict(metadata.get("labels")).get("owner") == "helm" and "release" in as_dict(live.get("data"))
    return "stores a Helm release" if is_release else None


def extract_manifest(live: Manifest) -> Manifest:
    """Return the fields that the installer and users set, without status, defaults and the metadata of other tools.

    If `managedFields` is missing or refers to another API version, defaults and controllers' fields are kept.
    """
    authors, authored = _list_authors(live), live
    if authors and all(entry.api_version == live["apiVersion"] for entry in authors):
        authored = extract_exclusively_owned(live, merge_field_trees(entry.fields for entry in authors), None)
    names = {field: live["metadata"][field] for field in ("name", "namespace") if field in live["metadata"]}
    head = {"apiVersion": live["apiVersion"], "kind": live["kind"], "metadata": names | authored.get("metadata", {})}
    manifest = normalize_for_diff(head | authored | head)
    volatile = [path for path in _VOLATILE_FIELDS if get_field(manifest, path) is not MISSING]
    return strip_previous_manager_metadata(without_fields(manifest, volatile), migrated=True)


def list_externally_managed_fields(live: Manifest) -> list[str]:
    """List the fields that `extract_manifest` omits because a third party manages them, as `.spec.x (manager)`."""
    manifest = extract_manifest(live)
    return [
        f"{name} ({entry.manager})"
        for entry in _list_third_parties(live)
        for name in sorted(
            dict(list_owned_values(entry.fields, live)).keys() - dict(list_owned_values(entry.fields, manifest)).keys()
        )
        if not name.startswith((".metadata.", ".status"))
    ]


def _list_authors(live: Manifest) -> list[ManagedFieldsEntry]:
    """Return the entries of the object's creator and of kubectl users, or no entries if the creator is unknown."""
    creators = _list_installers(live) or _list_third_parties(live)
    entries = (entry for entry in get_managed_fields(live) if entry.subresource != "status")
    return [*creators, *(entry for entry in entries if entry.manager.startswith("kubectl"))] if creators else []


def _list_installers(live: Manifest) -> list[ManagedFieldsEntry]:
    managers = (FIELD_MANAGER, BEFORE_FIRST_APPLY_MANAGER)
    return [*find_migratable_entries(live), *(entry for entry in get_managed_fields(live) if entry.manager in managers)]


def _list_third_parties(live: Manifest) -> list[ManagedFieldsEntry]:
    return [
        entry
        for entry in get_managed_fields(live)
        if not (entry.subresource or entry.manager in _KUBERNETES_MANAGERS or entry.manager.startswith("kubectl"))
    ]
