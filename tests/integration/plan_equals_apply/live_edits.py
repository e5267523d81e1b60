"""Create and change live objects as other tools and users do."""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import (
    APPLY_PATCH,
    JSON_PATCH,
    MERGE_PATCH,
    Client,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import (
    build_api_path,
    fetch_discovery,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import split_api_version
from tests.integration.plan_equals_apply.generated_objects import Object, set_field
from tests.integration.plan_equals_apply.generated_pairs import Creator, Edit
from tests.support.kube import Kube, wait_until

_STRATEGIC_PATCH = "application/strategic-merge-patch+json"
_BACKGROUND = {"apiVersion": "v1", "kind": "DeleteOptions", "propagationPolicy": "Background"}


class LiveEditor:
    """A simulation of all clients other than the engine."""

    def __init__(self, client: Client, kube: Kube) -> None:
        self._client = client
        self._kube = kube
        self._discovery = fetch_discovery(client)

    def rediscover(self) -> None:
        self._discovery = fetch_discovery(self._client)

    def create(self, creator: Creator, objects: Sequence[Object]) -> None:
        """Create objects, which must have explicit namespaces."""
        if not objects:
            return
        text = json.dumps({"apiVersion": "v1", "kind": "List", "items": list(objects)})
        match creator:
            case "kubectl apply":
                self._kube.kubectl("apply", "-f", "-", text=text)
            case "kubectl apply --server-side":
                self._kube.apply(*objects)
            case "kubectl create":
                self._kube.create(*objects)
            case "post":
                for manifest in objects:
                    self._client.post(self._collection(manifest), manifest, query={"fieldManager": "installer"})
            case "apply":
                for manifest in objects:
                    self._client.apply(self._path(manifest), manifest, field_manager="other-tool")
            case _:
                raise AssertionError(creator)

    def edit(self, edits: Iterable[Edit]) -> list[str]:
        """Make the edits in order. Return the rejected ones with their errors."""
        rejected = []
        for edit in edits:
            try:
                self._edit(edit)
            except ApiError as error:
                rejected.append(f"{edit}: {error.message}")
        return rejected

    def _edit(self, edit: Edit) -> None:
        client, path, query = self._client, self._path(edit.manifest), {"fieldManager": edit.manager}
        match edit.verb:
            case "merge":
                client.patch(path, edit.payload, content_type=MERGE_PATCH, query=query)
            case "strategic":
                client.patch(path, edit.payload, content_type=_STRATEGIC_PATCH, query=query)
            case "json":
                client.patch(path, edit.payload, content_type=JSON_PATCH, query=query)
            case "scale" | "status":
                client.patch(f"{path}/{edit.verb}", edit.payload, content_type=MERGE_PATCH, query=query)
            case "apply":
                manifest = {**edit.payload, "apiVersion": edit.manifest["apiVersion"], "kind": edit.manifest["kind"]}
                manifest["metadata"] = {**manifest.get("metadata", {}), "name": edit.manifest["metadata"]["name"]}
                client.patch(path, manifest, content_type=APPLY_PATCH, query={**query, "force": "true"})
            case "put":
                live: dict[str, Any] = client.get(path).body
                del live["metadata"]["resourceVersion"]
                set_field(live, tuple(edit.payload[0]), edit.payload[1])
                client.put(path, live, query=query)
            case "delete":
                self._delete(path)
            case "create":
                client.post(self._collection(edit.manifest), edit.payload, query=query)
            case "kubectl apply":
                self._kube.kubectl("apply", "-f", "-", text=json.dumps(edit.payload))

    def _delete(self, path: str) -> None:
        """Delete an object and wait until it is gone, unless it has the test finalizer."""

        def is_done() -> bool:
            live = self._client.get_or_none(path)
            return live is None or "test.io/hold" in (live["metadata"].get("finalizers") or [])

        self._client.delete(path, _BACKGROUND)
        wait_until(is_done, f"{path} is deleted")

    def _path(self, manifest: Object) -> str:
        return self._path_to(manifest, manifest["metadata"]["name"])

    def _collection(self, manifest: Object) -> str:
        return self._path_to(manifest, "")

    def _path_to(self, manifest: Object, name: str) -> str:
        group, version = split_api_version(manifest["apiVersion"])
        resource = self._discovery.find(group, version, manifest["kind"])
        assert resource is not None, f"{manifest['kind']} of {manifest['apiVersion']} is not served"
        return build_api_path(resource, manifest["metadata"].get("namespace", ""), name)
