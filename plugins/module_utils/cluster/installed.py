"""Reads what other tools installed: the records of a Helm release, and objects by their labels."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

from ..model.errors import AdoptionError
from ..model.helm_release import HelmRelease, running_revision
from ..model.letting_go import ReleaseStorage
from ..model.names import RECORD_GROUP
from ..model.objects import Manifest
from ..model.wording import listed
from .client import ApiError, Client
from .discovery import Resource, discover, path_of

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
