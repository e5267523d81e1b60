"""Find the schema that applies to an object at the time of its apply, for offline validation.

A CRD in the same run takes precedence over the live CRD. Third-party CRDs can be malformed, so a schema that causes any
exception is ignored. The API server still validates the object when it is applied.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial
from typing import Any, TypeVar

from ...k8s.api.cluster import Cluster
from ...k8s.api.discovery import CRD_PATH, is_builtin_group
from ...k8s.api.errors import ApiError
from ...k8s.manifest.crds import is_crd, list_crd_kinds
from ...k8s.manifest.objects import Manifest, join_api_version, split_api_version
from ...k8s.validation.structural import StructuralSchema

T = TypeVar("T")
_Gvk = tuple[str, str, str]


class SchemaValidator:
    """A thread-safe validator that uses the CRDs in `manifests`, and fetches other schemas once, on first use.

    Methods raise `ClusterError` if the API server is unusable, but not if it denies a request.
    """

    def __init__(self, cluster: Cluster, manifests: Iterable[Manifest]) -> None:
        self._cluster = cluster
        self._bundled_crds: dict[_Gvk, Manifest] = {}
        for crd in filter(is_crd, manifests):
            for group, version, kind, _namespaced in list_crd_kinds(crd):
                self._bundled_crds.setdefault((group, version, kind), crd)
        self._schemas: dict[_Gvk, StructuralSchema | None] = {}
        self._lock = threading.Lock()

    def has_bundled_crd(self, manifest: Manifest) -> bool:
        """Return True if the add-on or a dependency has a CRD for the object's kind and version."""
        return _get_gvk(manifest) in self._bundled_crds

    def has_schema(self, manifest: Manifest) -> bool:
        """Return True if the object can be validated."""
        return self._get_schema(manifest) is not None

    def validate(self, manifest: Manifest) -> list[str]:
        """Return the validation errors, or an empty list if there is no schema. Call `drop_nulls` first."""
        return self._use_schema(manifest, lambda schema: schema.validate(manifest), [])

    def drop_nulls(self, manifest: Manifest) -> Manifest:
        """Remove the nulls that a custom resource's schema does not allow. Other objects are returned unchanged."""
        if not _has_null(manifest) or not self._may_be_custom_resource(manifest):
            return manifest
        return self._use_schema(manifest, lambda schema: schema.without_nulls(manifest), manifest)

    def _may_be_custom_resource(self, manifest: Manifest) -> bool:
        group, _version, kind = _get_gvk(manifest)
        if self.has_bundled_crd(manifest) or not is_builtin_group(group):
            return True
        with self._lock:
            return bool(self._cluster.get_crd_revision((group, kind)))

    def _use_schema(self, manifest: Manifest, function: Callable[[StructuralSchema], T], default: T) -> T:
        if schema := self._get_schema(manifest):
            with suppress(Exception):
                return function(schema)
            with self._lock:
                self._schemas[_get_gvk(manifest)] = None
        return default

    def _get_schema(self, manifest: Manifest) -> StructuralSchema | None:
        gvk = _get_gvk(manifest)
        with self._lock:
            if gvk not in self._schemas:
                parse = self._fetch_schema(*gvk)
                self._schemas[gvk] = None
                with suppress(Exception):
                    self._schemas[gvk] = parse()
            return self._schemas[gvk]

    def _fetch_schema(self, group: str, version: str, kind: str) -> Callable[[], StructuralSchema | None]:
        """Fetch a schema and return a function that parses it, so that the caller can ignore only parsing errors."""
        if crd := self._bundled_crds.get((group, version, kind)):
            return partial(StructuralSchema.from_crd, crd, version)
        resource = self._cluster.discovery.find(group, version, kind)
        if resource is None:
            return lambda: None
        if self._cluster.get_crd_revision((group, kind)):
            with suppress(ApiError):
                if crd := self._cluster.client.get_or_none(f"{CRD_PATH}/{resource.plural}.{group}"):
                    return partial(StructuralSchema.from_crd, crd, version)
        document = self._cluster.openapi.get_document(join_api_version(group, version))
        return partial(StructuralSchema.from_openapi, document or {}, group, version, kind)


def _get_gvk(manifest: Manifest) -> _Gvk:
    return (*split_api_version(manifest["apiVersion"]), manifest["kind"])


def _has_null(value: Any) -> bool:
    children = value.values() if isinstance(value, dict) else value if isinstance(value, list) else ()
    return any(child is None or _has_null(child) for child in children)
