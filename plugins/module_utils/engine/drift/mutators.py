"""Detect changes to mutating admission webhooks and policies, and to the Kubernetes version.

Such a change does not modify existing objects, but it can change the result of the next apply. The inventory
therefore proves an object unchanged only while the hash of the mutators and the server version stays the same.
"""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ...common.codec import keyed_hash
from ...k8s.api.client import Client
from ...k8s.api.discovery import ApiResource, Discovery, build_api_path
from ...k8s.api.errors import ApiError

MUTATOR_KINDS = ("MutatingWebhookConfiguration", "MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding")
_GROUP = "admissionregistration.k8s.io"


def compute_mutators_hash(client: Client, discovery: Discovery, hash_key: bytes) -> str | None:
    """Return a keyed hash of all mutators and the server version, or None if the mutators cannot be listed.

    Kinds that the cluster does not serve, such as mutating policies before Kubernetes 1.32, are skipped.
    """
    if discovery.is_group_stale(_GROUP):
        return None
    resources = [resource for kind in MUTATOR_KINDS if (resource := discovery.find_preferred(_GROUP, kind))]

    def list_revisions(resource: ApiResource) -> list[Any] | None:
        try:
            items, _version = client.list_all(build_api_path(resource), metadata_only=True)
        except ApiError:
            return None
        return [resource.kind, sorted(map(_get_revision, items))]

    with ThreadPoolExecutor(max_workers=len(MUTATOR_KINDS)) as pool:
        revisions = list(pool.map(list_revisions, resources))
    if None in revisions:
        return None
    return keyed_hash(hash_key, [discovery.server_version, *revisions])


def _get_revision(item: dict[str, Any]) -> list[str]:
    metadata = item["metadata"]
    generation = metadata.get("generation")
    revision = f"resourceVersion {metadata['resourceVersion']}" if generation is None else str(generation)
    return [metadata["uid"], revision]
