"""Reads what other tools installed: the records of a Helm release, and objects by their labels."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

from ...common.errors import AdoptionError
from ...common.names import FIELD_MANAGER, HOOK_ANNOTATION, OWNER_LABEL, RECORD_GROUP
from ...common.text import listed
from ...k8s.api.client import Client
from ...k8s.api.discovery import Resource, discover, path_of
from ...k8s.api.errors import ApiError
from ...k8s.manifest.fieldpath import NOTHING, value_at, without_fields
from ...k8s.manifest.objects import Manifest, mapping_of
from ...k8s.ssa.diff import comparable
from ...k8s.ssa.managed_fields import Entry, entries_of, own_parts, owners_of, union_of, values_of
from ...k8s.ssa.managers import UNKNOWN_OWNER, absorbable, without_marks
from ...tools.helm.release import HelmRelease, running_revision
from .handover import ReleaseStorage

_NEVER_INSTALLED = frozenset({("", "Event"), ("events.k8s.io", "Event"), ("", "Node")})


def read_release(client: Client, namespace: str, name: str) -> tuple[HelmRelease, ReleaseStorage, list[str]]:
    """The revision that runs, where its record is, and warnings.

    :raises AdoptionError: there is no such release. :raises ClusterError: its records may not be read.
    """
    others: set[str] = set()
    for resource in ("secrets", "configmaps"):
        path = f"/api/v1/namespaces/{namespace}/{resource}"
        items, _version = client.list_all(path, "owner=helm,name,status,version>0", metadata_only=True)
        records = [item["metadata"] for item in items]
        others |= {one["labels"]["name"] for one in records}
        revisions = {int(one["labels"]["version"]): one for one in records if one["labels"]["name"] == name}
        if revisions:
            taken, doubt = running_revision({number: one["labels"]["status"] for number, one in revisions.items()})
            release = HelmRelease.from_record(client.get(f"{path}/{revisions[taken]['name']}").body)
            warnings = [doubt] if doubt else []
            # Flux keeps records apart from their objects; but whoever may write here can also name any other release.
            if (release.namespace, release.name) != (namespace, name):
                warnings.append(
                    f"the record of {namespace}/{name} is about the release {release.namespace}/{release.name}, and so "
                    "is the definition: make sure that you mean that one"
                )
            return release, ReleaseStorage(namespace, name, resource), warnings
    raise AdoptionError(
        f"namespace {namespace} has no Helm release {name} (it has {listed(sorted(others), 10) or 'none'})",
        hint="see helm list --all-namespaces; Argo CD makes no releases, choose its objects with addon_adopt_selector",
    )


def read_labelled(client: Client, namespace: str, selector: str, workers: int) -> tuple[list[Manifest], list[str]]:
    """The objects of all kinds with these labels, in this namespace or in none, and a warning of kinds not searched.

    :raises ClusterError: the selector is none, or the cluster can't be used.
    """
    discovery = discover(client)
    unsearched = list(discovery.stale)

    def read(resource: Resource) -> list[Manifest]:
        try:
            items, _version = client.list_all(path_of(resource, namespace if resource.namespaced else ""), selector)
        except ApiError as error:
            if error.status == 400:
                raise AdoptionError(error.message, subject="addon_adopt_selector") from error
            if not error.kind_not_served:
                unsearched.append(resource.kind)
            return []
        return [{"apiVersion": resource.api_version, "kind": resource.kind, **item} for item in items]

    resources = [
        one
        for one in discovery.resources
        if one == discovery.preferred(one.group, one.kind)
        and {"list", "patch"} <= set(one.verbs)
        and one.group != RECORD_GROUP
        and (one.group, one.kind) not in _NEVER_INSTALLED
    ]
    with ThreadPoolExecutor(workers) as pool:
        objects = [item for items in pool.map(read, resources) for item in items]
    warning = f"objects may be missing, since these could not be listed: {listed(sorted(unsearched), 10)}"
    return objects, [warning] if unsearched else []


# From an object that runs back to a manifest: what its installer and people stated, as its managed fields tell.


_KUBERNETES = frozenset({"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "k3s"})

# They would go stale in git, and each sync would set them back.
_COUNTERS = (
    ("metadata", "annotations", "deployment.kubernetes.io/revision"),
    ("metadata", "annotations", "deprecated.daemonset.template.generation"),
    ("spec", "template", "metadata", "annotations", "kubectl.kubernetes.io/restartedAt"),
)


def is_derived(live: Manifest) -> bool:
    """Whether it was made for another object and inherited its labels: Pods, Endpoints, a StatefulSet's claims."""
    references = live["metadata"].get("ownerReferences") or []
    if any(reference.get("controller") for reference in references):
        return True
    by_kubernetes = any(entry.manager in _KUBERNETES for entry in owners_of(live, ("metadata", "labels")))
    return bool(references or by_kubernetes) and not _installers(live)


def why_left_out(live: Manifest, addon: str) -> str:
    """Why an object does not belong into the source of this add-on, empty when it does."""
    metadata = live["metadata"]
    labels = mapping_of(metadata.get("labels"))
    owner = labels.get(OWNER_LABEL, addon)
    if owner != addon:
        return f"belongs to add-on {owner}"
    if metadata.get("deletionTimestamp"):
        return "is being deleted"
    if HOOK_ANNOTATION in mapping_of(metadata.get("annotations")):
        return "is left over from a Helm hook"
    # As a ConfigMap, too, it has all values and Secrets of the release, compressed, where no search finds them.
    of_helm = labels.get("owner") == "helm" and "release" in mapping_of(live.get("data"))
    return "is Helm's record of a release" if of_helm else ""


def manifest_of(live: Manifest) -> Manifest:
    """Without status, the marks of tools, and what the server allocated or controllers set.

    Of an object whose managed fields were lost, or are in another API version, all other fields are taken.
    """
    authors = _authors(live)
    known = authors and all(entry.api_version == live["apiVersion"] for entry in authors)
    stated = own_parts(live, union_of(entry.fields for entry in authors), None) if known else live
    identity = {name: live["metadata"][name] for name in ("name", "namespace") if name in live["metadata"]}
    head = {"apiVersion": live["apiVersion"], "kind": live["kind"], "metadata": identity | stated.get("metadata", {})}
    manifest = comparable(head | stated | head)
    counters = [path for path in _COUNTERS if value_at(manifest, path) is not NOTHING]
    return without_marks(without_fields(manifest, counters), absorbed=True)


def set_by_other_programs(live: Manifest) -> list[str]:
    """The fields that its manifest lacks since some program other than Kubernetes has them: ``.spec.x (manager)``."""
    manifest = manifest_of(live)
    return [
        f"{name} ({entry.manager})"
        for entry in _programs(live)
        for name in sorted(dict(values_of(entry.fields, live)).keys() - dict(values_of(entry.fields, manifest)).keys())
        if not name.startswith((".metadata.", ".status"))
    ]


def _authors(live: Manifest) -> list[Entry]:
    """Whoever made the object, and the people who changed it since; none when it is not known who made it."""
    makers = _installers(live) or _programs(live)
    by_hand = [one for one in entries_of(live) if one.manager.startswith("kubectl") and one.subresource != "status"]
    return [*makers, *by_hand] if makers else []


def _installers(live: Manifest) -> list[Entry]:
    return [*absorbable(live), *(one for one in entries_of(live) if one.manager in (FIELD_MANAGER, UNKNOWN_OWNER))]


def _programs(live: Manifest) -> list[Entry]:
    entries = (entry for entry in entries_of(live) if not entry.subresource)
    return [entry for entry in entries if entry.manager not in _KUBERNETES and not entry.manager.startswith("kubectl")]
