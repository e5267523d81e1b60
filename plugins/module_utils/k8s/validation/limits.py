"""Find errors that a server-side dry run misses or reports poorly.

A dry run does not check the etcd size limit or conflicts between Services of the same add-on. For duplicate list
entries, server-side apply returns only an HTTP 500 error, although a create request accepts the duplicates.
"""

from __future__ import annotations

import json
import math
from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Any

from ...common.text import truncate
from ..manifest.fieldpath import get_list_item_key
from ..manifest.kinds import WEBHOOK_CONFIGURATION_KINDS
from ..manifest.objects import Manifest, ObjectKey, as_dict, as_dict_list, as_list, get_object_key, split_api_version
from ..manifest.workloads import CONTAINER_FIELDS, get_pod_spec, get_pod_spec_path

_KIB = 1024

MAX_OBJECT_BYTES = 1536 * _KIB
"""The etcd size limit. A larger object passes the dry run, and the write then fails with HTTP 500."""

MAX_REQUEST_BYTES = 3072 * _KIB
"""The API server's size limit for a request body."""

MAX_DATA_BYTES = 1024 * _KIB
"""The limit for the total decoded size of the values in a ConfigMap or Secret (`MaxSecretSize`)."""

MAX_ANNOTATIONS_BYTES = 256 * _KIB
"""The limit for the total size of annotation keys and values (`TotalAnnotationSizeLimitB`)."""

_MAX_NAME_LENGTH = 120

# The `x-kubernetes-list-map-keys` of Kubernetes 1.37, excluding lists in `status`.
_ListKeys = tuple[str, ...]
_NAME: _ListKeys = ("name",)
_POD_LISTS: dict[str, _ListKeys] = {
    "containers": _NAME,
    "ephemeralContainers": _NAME,
    "hostAliases": ("ip",),
    "imagePullSecrets": _NAME,
    "initContainers": _NAME,
    "resourceClaims": _NAME,
    "schedulingGates": _NAME,
    "topologySpreadConstraints": ("topologyKey", "whenUnsatisfiable"),
    "volumes": _NAME,
}
_CONTAINER_LISTS: dict[str, _ListKeys] = {
    "env": _NAME,
    "ports": ("containerPort", "protocol"),
    "volumeDevices": ("devicePath",),
    "volumeMounts": ("mountPath",),
}


def find_object_errors(manifest: Manifest) -> list[str]:
    """Return one message per exceeded size limit or duplicate list entry. Messages contain keys but not values."""
    return [*_check_sizes(manifest), *_check_duplicates(manifest)]


def find_service_conflicts(manifests: Iterable[Manifest]) -> dict[ObjectKey, list[str]]:
    """Return error messages for each Service that requests the same node port or cluster IP as another Service."""
    requests: dict[str, dict[ObjectKey, str]] = {}
    for manifest in manifests:
        if (manifest["apiVersion"], manifest["kind"]) == ("v1", "Service"):
            for path, allocation in _list_allocations(manifest):
                requests.setdefault(allocation, {}).setdefault(get_object_key(manifest), path)
    errors: dict[ObjectKey, list[str]] = {}
    for allocation, paths in requests.items():
        first, *others = paths
        # Name only one other Service, so that the output does not grow quadratically.
        more = f" and {len(others) - 1} more" if len(others) > 1 else ""
        for key, path in paths.items() if others else ():
            other = others[0] if key == first else first
            errors.setdefault(key, []).append(f"{path}: {allocation} is also used by {other}{more}")
    return errors


def _list_allocations(service: Manifest) -> Iterator[tuple[str, str]]:
    """Yield the field path and description of each fixed node port and IP. Node ports conflict across protocols."""
    spec = as_dict(service.get("spec"))
    if spec.get("type") in ("NodePort", "LoadBalancer"):
        for index, port in enumerate(map(as_dict, as_list(spec.get("ports")))):
            if node_port := port.get("nodePort"):
                yield f"spec.ports[{_shorten(port.get('name') or index)}].nodePort", f"node port {_shorten(node_port)}"
        if node_port := spec.get("healthCheckNodePort"):
            yield "spec.healthCheckNodePort", f"node port {_shorten(node_port)}"
    for address in [spec.get("clusterIP"), *as_list(spec.get("clusterIPs"))]:
        if isinstance(address, str) and address not in ("", "None"):
            yield "spec.clusterIP", f"IP address {_shorten(address)}"


def _check_sizes(manifest: Manifest) -> Iterator[str]:
    size = _count_bytes(json.dumps(manifest, separators=(",", ":"), ensure_ascii=False))
    if size > MAX_REQUEST_BYTES:
        yield _format_size_error("request", size, MAX_REQUEST_BYTES)
    elif size > MAX_OBJECT_BYTES:
        yield _format_size_error("object", size, MAX_OBJECT_BYTES)
    annotations = as_dict(manifest["metadata"].get("annotations"))
    size = sum(_count_bytes(name) + _count_bytes(value) for name, value in annotations.items())
    if size > MAX_ANNOTATIONS_BYTES:
        yield _format_size_error("metadata.annotations", size, MAX_ANNOTATIONS_BYTES)
    if manifest["apiVersion"] == "v1" and manifest["kind"] in ("ConfigMap", "Secret"):
        plain, encoded = ("data", "binaryData") if manifest["kind"] == "ConfigMap" else ("stringData", "data")
        size = sum(map(_count_bytes, as_dict(manifest.get(plain)).values()))
        size += sum(map(_count_decoded_bytes, as_dict(manifest.get(encoded)).values()))
        if size > MAX_DATA_BYTES:
            yield _format_size_error(f"{manifest['kind']} data", size, MAX_DATA_BYTES)


def _format_size_error(subject: str, size: int, limit: int) -> str:
    # Round up, so that a size just over the limit does not look equal to it.
    return f"{subject} is too large: {math.ceil(size / _KIB)} KiB (limit {limit // _KIB} KiB)"


def _count_bytes(value: Any) -> int:
    return len(value.encode("utf-8", "surrogatepass")) if isinstance(value, str) else 0


def _count_decoded_bytes(value: Any) -> int:
    text = value.rstrip().rstrip("=") if isinstance(value, str) else ""
    return (len(text) - text.count("\n") - text.count("\r")) * 3 // 4


def _check_duplicates(manifest: Manifest) -> Iterator[str]:
    finalizers = as_list(manifest["metadata"].get("finalizers"))
    yield from _report_duplicates("metadata.finalizers", ((name,) for name in finalizers if isinstance(name, str)))
    group, _version = split_api_version(manifest["apiVersion"])
    match group, manifest["kind"]:
        case "", "Service":
            yield from _check_lists(manifest.get("spec"), "spec.", {"ports": ("port", "protocol")})
        case "", "ServiceAccount":
            yield from _check_lists(manifest, "", {"secrets": _NAME})
        case group_kind if group_kind in WEBHOOK_CONFIGURATION_KINDS:
            yield from _check_lists(manifest, "", {"webhooks": _NAME})
            for webhook in as_dict_list(manifest.get("webhooks")):
                prefix = f"webhooks[{_shorten(webhook.get('name'))}]."
                yield from _check_lists(webhook, prefix, {"matchConditions": _NAME})
        case "admissionregistration.k8s.io", "MutatingAdmissionPolicy" | "ValidatingAdmissionPolicy":
            yield from _check_lists(manifest.get("spec"), "spec.", {"matchConditions": _NAME, "variables": _NAME})
    if pod := get_pod_spec(manifest):
        yield from _check_pod(pod, ".".join(get_pod_spec_path(manifest) or ()))


def _check_pod(pod: dict[str, Any], path: str) -> Iterator[str]:
    yield from _check_lists(pod, f"{path}.", _POD_LISTS)
    for field in CONTAINER_FIELDS:
        for index, container in enumerate(map(as_dict, as_list(pod.get(field)))):
            prefix = f"{path}.{field}[{_shorten(container.get('name') or index)}]."
            yield from _check_lists(container, prefix, _CONTAINER_LISTS)
            yield from _check_lists(container.get("resources"), f"{prefix}resources.", {"claims": _NAME})


def _check_lists(parent: Any, prefix: str, lists: dict[str, _ListKeys]) -> Iterator[str]:
    for field, key_fields in lists.items():
        # Keys are compared as strings, so 80 and "80" are duplicates.
        keys = (get_list_item_key(key_fields, item) for item in as_dict_list(as_dict(parent).get(field)))
        yield from _report_duplicates(prefix + field, (key for key in keys if key[0]))


def _report_duplicates(path: str, keys: Iterable[tuple[str, ...]]) -> Iterator[str]:
    for key, count in Counter(keys).items():
        if count > 1:
            yield f'{path}: duplicate entry "{_shorten("/".join(key))}"' + (f" ({count} times)" if count > 2 else "")


def _shorten(name: Any) -> str:
    return truncate(str(name), _MAX_NAME_LENGTH)
