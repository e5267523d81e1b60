"""Find the workloads that other workloads or the startup need: operators, API backends and this playbook's pod."""

from __future__ import annotations

import os
import socket
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import cache

from ...addon.resource import AddonResource
from ...k8s.api.cluster import Cluster
from ...k8s.api.discovery import ApiResource
from ...k8s.api.errors import ApiError
from ...k8s.manifest.fieldpath import get_field
from ...k8s.manifest.kinds import SERVICE_BACKEND_KINDS
from ...k8s.manifest.objects import Manifest, ObjectKey, as_dict, as_dict_list
from ...k8s.manifest.workloads import get_pod_spec
from .pods import Pod, collect_claims, filter_by_owner
from .selection import Candidate

_ADMISSION_API = "/apis/admissionregistration.k8s.io/v1"
_AWX_JOB_LABEL = "ansible-awx"


def find_api_backends(cluster: Cluster, pods: Sequence[Pod], crds: Iterable[Manifest]) -> dict[ObjectKey, str]:
    """Map the owners of the pods that serve a webhook or an aggregated API to a description of that API.

    Only the conversion webhooks of `crds` count, because the startup reads no other custom resources.
    """
    services = {(service["namespace"], service["name"]): api for api, service in _list_api_services(cluster, crds)}
    manifests = cluster.map_parallel(lambda service: cluster.get(ObjectKey("", "Service", *service)), services)
    backends: dict[ObjectKey, str] = {}
    for ((namespace, _name), api), manifest in zip(services.items(), manifests, strict=True):
        selector = as_dict(get_field(manifest, ("spec", "selector")))
        for pod in pods if selector else ():
            if pod.key.namespace == namespace and selector.items() <= pod.labels.items():
                backends |= dict.fromkeys(pod.lineage, api)
    return backends


def find_playbook_hosts(pods: Sequence[Pod]) -> set[ObjectKey]:
    """Return the owners of the pods that this process needs, if it runs in a cluster."""
    if "KUBERNETES_SERVICE_HOST" not in os.environ:
        return set()
    names = (os.environ.get("POD_NAME"), os.environ.get("HOSTNAME"), socket.gethostname())
    own = [pod for pod in pods if pod.key.name in names]
    # An AWX job has no owner, but it stops when the AWX controller or its database does.
    namespaces = {pod.key.namespace for pod in own if _AWX_JOB_LABEL in pod.labels}
    return {key for pod in pods if pod in own or pod.key.namespace in namespaces for key in pod.lineage}


def find_operators(
    cluster: Cluster,
    candidates: Sequence[Candidate],
    custom_resources: Collection[ObjectKey],
    addons: Mapping[str, AddonResource],
    pods: Sequence[Pod],
) -> dict[ObjectKey, list[ObjectKey]]:
    """Map each candidate that is an operator to the custom resources that it manages.

    A workload counts as an operator if its service account may write the status of a resource. This check ignores
    cluster administrators. A workload without PVCs also counts if its add-on installs the resource's CRD.
    """

    @cache
    def may_write_status(account: tuple[str, str], group: str, plural: str, namespace: str) -> bool:
        attributes = {"group": group, "resource": plural, "subresource": "status", "namespace": namespace}
        return any(_is_allowed(cluster, account, attributes | {"verb": verb}) for verb in ("update", "patch"))

    def manages(candidate: Candidate, key: ObjectKey, resource: ApiResource) -> bool:
        crd = ObjectKey("apiextensions.k8s.io", "CustomResourceDefinition", "", f"{resource.plural}.{resource.group}")
        installs_crd = candidate.addon in addons and crd in addons[candidate.addon].inventory
        if installs_crd and not collect_claims(filter_by_owner(pods, candidate.key)):
            return True
        name = (get_pod_spec(candidate.live) or {}).get("serviceAccountName") or "default"
        account = (candidate.key.namespace, name)
        allowed = may_write_status(account, resource.group, resource.plural, key.namespace)
        return allowed and not may_write_status(account, "*", "*", key.namespace)

    def list_managed(candidate: Candidate) -> list[ObjectKey]:
        resources = ((key, cluster.discovery.find_preferred(*key.group_kind)) for key in sorted(custom_resources))
        return [key for key, resource in resources if resource and manages(candidate, key, resource)]

    controllers = [candidate for candidate in candidates if candidate.key.group_kind in SERVICE_BACKEND_KINDS]
    managed = cluster.map_parallel(list_managed, controllers)
    return {candidate.key: keys for candidate, keys in zip(controllers, managed, strict=True) if keys}


def _list_api_services(cluster: Cluster, crds: Iterable[Manifest]) -> Iterator[tuple[str, Manifest]]:
    """Yield a description and a Service reference for each API that the API server calls."""
    references = [
        (f"the conversion webhook of {crd['metadata']['name']}", get_field(crd, ("spec", "conversion", "webhook")))
        for crd in crds
    ]
    for plural in ("mutatingwebhookconfigurations", "validatingwebhookconfigurations"):
        for configuration in cluster.client.list_all(f"{_ADMISSION_API}/{plural}")[0]:
            references += [(f"webhook {entry['name']}", entry) for entry in as_dict_list(configuration.get("webhooks"))]
    for api, webhook in references:
        if service := as_dict(get_field(webhook, ("clientConfig", "service"))):
            yield api, service
    for api_service in cluster.client.list_all("/apis/apiregistration.k8s.io/v1/apiservices")[0]:
        if service := api_service["spec"].get("service"):
            yield f"APIService {api_service['metadata']['name']}", service


def _is_allowed(cluster: Cluster, account: tuple[str, str], attributes: Mapping[str, str]) -> bool:
    namespace, name = account
    spec = {
        "user": f"system:serviceaccount:{namespace}:{name}",
        "groups": [f"system:serviceaccounts:{namespace}"],
        "resourceAttributes": attributes,
    }
    try:
        review = cluster.client.post("/apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": spec}).body
    except ApiError as error:
        if not error.is_forbidden:
            raise
        return False
    return bool(review["status"]["allowed"])
