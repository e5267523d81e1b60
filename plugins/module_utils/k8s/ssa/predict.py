"""Predict the result of an apply when a dry run is not possible or returns generated values."""

from __future__ import annotations

import re
from typing import Any

from ..manifest.fieldpath import get_list_item_key
from ..manifest.objects import Manifest, as_dict, as_dict_list, as_list

_TOKEN_VOLUME = re.compile(r"kube-api-access-[a-z0-9]{5}")
_PORT_KEYS = ("port", "protocol")
_UID_LABELS = frozenset({"batch.kubernetes.io/controller-uid", "controller-uid"})


def merge_into_live(live: Manifest, desired: Manifest) -> Manifest:
    """Merge the desired object into a copy of the live object. Maps are merged, and all other values are replaced.

    This matches server-side apply for custom resources without list keys, except that no fields are removed.
    """
    merged = dict(live)
    for field, value in desired.items():
        are_maps = isinstance(live.get(field), dict) and isinstance(value, dict)
        merged[field] = merge_into_live(live[field], value) if are_maps else value
    return merged


def strip_server_generated_values(predicted: Manifest, desired: Manifest, live: Manifest | None) -> Manifest:
    """Remove the values that the API server generates differently for a dry run and for the real write.

    These are the IP addresses and node ports of a Service, the UID in the selector and labels of a new Job, and the
    token volume of a new Pod. An empty value such as `clusterIP: ""` or `nodePort: 0` also requests a generated value.
    """
    match predicted.get("apiVersion"), predicted.get("kind"):
        case "v1", "Service":
            return {**predicted, "spec": _strip_service_allocations(predicted, desired, live or {})}
        case "v1", "Pod" if live is None:
            spec = _strip_token_volume(as_dict(predicted.get("spec")), as_dict(desired.get("spec")))
            return {**predicted, "spec": spec}
        case "batch/v1", "Job" if live is None:
            return _strip_job_uids(predicted, desired)
    return predicted


def _strip_service_allocations(predicted: Manifest, desired: Manifest, live: Manifest) -> dict[str, Any]:
    spec = dict(as_dict(predicted.get("spec")))
    sources = [as_dict(desired.get("spec")), as_dict(live.get("spec"))]
    if not any(source.get("healthCheckNodePort") for source in sources):
        spec.pop("healthCheckNodePort", None)
    # `clusterIP` is the first item of `clusterIPs`, so setting either field determines the other.
    known_ips = [ip for source in sources for ip in (source.get("clusterIP"), *as_list(source.get("clusterIPs")))]
    if spec.get("clusterIP") not in known_ips:
        spec.pop("clusterIP", None)
    if ips := [ip for ip in as_list(spec.pop("clusterIPs", None)) if ip in known_ips]:
        spec["clusterIPs"] = ips
    fixed_ports = (port for source in sources for port in as_dict_list(source.get("ports")) if port.get("nodePort"))
    fixed_keys = {get_list_item_key(_PORT_KEYS, port) for port in fixed_ports}
    if "ports" in spec:
        spec["ports"] = [
            port
            if get_list_item_key(_PORT_KEYS, port) in fixed_keys
            else {name: value for name, value in port.items() if name != "nodePort"}
            for port in as_dict_list(spec["ports"])
        ]
    return spec


def _strip_token_volume(spec: dict[str, Any], desired_spec: dict[str, Any]) -> dict[str, Any]:
    declared = {volume.get("name") for volume in as_dict_list(desired_spec.get("volumes"))}
    generated = {
        volume.get("name")
        for volume in as_dict_list(spec.get("volumes"))
        if volume.get("name") not in declared and _TOKEN_VOLUME.fullmatch(str(volume.get("name")))
    }
    spec = _drop_named_items(spec, "volumes", generated)
    for field in ("containers", "initContainers"):
        if field in spec:
            spec[field] = [_drop_named_items(item, "volumeMounts", generated) for item in as_dict_list(spec[field])]
    return spec


def _drop_named_items(parent: dict[str, Any], field: str, names: set[Any]) -> dict[str, Any]:
    items = [item for item in as_dict_list(parent.get(field)) if item.get("name") not in names]
    siblings = {name: value for name, value in parent.items() if name != field}
    return {**siblings, field: items} if items else siblings


def _strip_job_uids(predicted: Manifest, desired: Manifest) -> Manifest:
    if as_dict(desired.get("spec")).get("manualSelector"):
        return predicted
    spec = dict(as_dict(predicted.get("spec")))
    spec.pop("selector", None)
    spec["template"] = _strip_uid_labels(as_dict(spec.get("template")))
    # The API server copies the template labels to a Job that has no labels.
    return {**_strip_uid_labels(predicted), "spec": spec}


def _strip_uid_labels(parent: dict[str, Any]) -> dict[str, Any]:
    metadata = dict(as_dict(parent.get("metadata")))
    labels = {name: value for name, value in as_dict(metadata.pop("labels", None)).items() if name not in _UID_LABELS}
    return {**parent, "metadata": {**metadata, "labels": labels} if labels else metadata}
