"""Build the manifest to apply: the rendered object, adjusted so that some fields keep their live values."""

from __future__ import annotations

import threading
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from ...addon.bundle import BundleObject
from ...addon.definition import AddonDefinition
from ...common.errors import ClusterError
from ...common.reasons import Code, Reason
from ...k8s.api.cluster import Cluster
from ...k8s.api.discovery import build_api_path
from ...k8s.api.errors import ApiError
from ...k8s.manifest.annotations import with_reserved_metadata, without_reserved_metadata
from ...k8s.manifest.fieldpath import MISSING, FieldRule, get_field, get_live_field, get_rule_paths, without_fields
from ...k8s.manifest.objects import Manifest, ObjectKey, as_dict, split_api_version
from ...k8s.ssa.ignore import REPLICAS_PATH, find_ca_bundle_placeholders, ignore_fields
from ...k8s.ssa.managed_fields import ManagedFieldsEntry, find_field_owners
from ...k8s.ssa.ownership import IgnoredField
from ..render.generated import preserve_generated_values
from .schemas import SchemaValidator

_HPA_KIND = "HorizontalPodAutoscaler"
_AUTOSCALER_KINDS = frozenset({("autoscaling", _HPA_KIND), ("keda.sh", "ScaledObject")})


@dataclass(frozen=True, slots=True)
class DesiredObject:
    """The manifest to apply, and the fields that keep their live values although the source differs."""

    manifest: Manifest
    ignored_fields: list[IgnoredField] = field(default_factory=list)
    warning: str = ""


class AutoscalerIndex:
    """The autoscalers in the cluster and in `manifests`. The index is thread-safe and lists HPAs on first use.

    Live KEDA ScaledObjects are not listed, because KEDA creates an HPA for each of them.
    """

    def __init__(self, cluster: Cluster, manifests: Iterable[Manifest]) -> None:
        self._cluster = cluster
        self._bundled = _index_by_target(manifests)
        self._live: dict[str, dict[ObjectKey, str] | ClusterError] = {}
        self._lock = threading.Lock()

    def find_autoscaler(self, key: ObjectKey) -> str | None:
        """Return the autoscaler of an object, such as `HorizontalPodAutoscaler web`.

        Raises:
            ClusterError: HPAs cannot be listed in the whole cluster or in the object's namespace.
        """
        if key in self._bundled:
            return self._bundled[key]
        with self._lock:
            autoscalers = self._get_live("")
            if isinstance(autoscalers, ApiError) and autoscalers.is_forbidden and key.namespace:
                autoscalers = self._get_live(key.namespace)
        if isinstance(autoscalers, ClusterError):
            raise autoscalers
        return autoscalers.get(key)

    def _get_live(self, namespace: str) -> dict[ObjectKey, str] | ClusterError:
        if namespace not in self._live:
            resource = self._cluster.discovery.find("autoscaling", "v2", _HPA_KIND)
            try:
                hpas = self._cluster.client.list_all(build_api_path(resource, namespace))[0] if resource else []
            except ClusterError as error:
                self._live[namespace] = error
            else:
                type_meta = {"apiVersion": "autoscaling/v2", "kind": _HPA_KIND}
                self._live[namespace] = _index_by_target(hpa | type_meta for hpa in hpas)
        return self._live[namespace]


class DesiredObjectBuilder:
    """A thread-safe builder for one add-on. `manifests` are the objects of the add-on and its dependencies."""

    def __init__(
        self, cluster: Cluster, definition: AddonDefinition, schemas: SchemaValidator, manifests: Iterable[Manifest]
    ) -> None:
        self._cluster = cluster
        self._schemas = schemas
        self._ignore_rules = [FieldRule.from_entry(entry) for entry in definition.ignore]
        self._autoscalers = AutoscalerIndex(cluster, manifests)

    def build(
        self, source: BundleObject, live: Manifest | None, migrated: Sequence[ManagedFieldsEntry]
    ) -> DesiredObject:
        """Return the manifest to apply. `migrated` are the managedFields entries that become ours with this apply."""
        manifest = self._schemas.drop_nulls(source.manifest)
        ca_bundles = find_ca_bundle_placeholders(manifest)
        if live is None:
            return DesiredObject(without_fields(manifest, reversed(ca_bundles)))
        empty = [path for path in ca_bundles if get_live_field(live, manifest, path) in (MISSING, None, "")]
        manifest = without_fields(manifest, reversed(empty))
        generated: list[str] = []
        if source.second_render is not None:
            second_render = self._schemas.drop_nulls(source.second_render)
            manifest, generated = preserve_generated_values(manifest, second_render, live)
        reasons = [(path, Reason(Code.IGNORE_RULE)) for path in get_rule_paths(self._ignore_rules, source.key)]
        reasons += [(path, Reason(Code.CA_BUNDLE_INJECTED)) for path in ca_bundles if path not in empty]
        if scaling := self._find_reason_to_keep_replicas(source.key, manifest, live):
            reasons.append((REPLICAS_PATH, scaling))
        desired, ignored = ignore_fields(
            without_reserved_metadata(manifest), without_reserved_metadata(live), reasons, migrated
        )
        ignored += [IgnoredField(name, "", Reason(Code.GENERATED_VALUE)) for name in generated]
        warning = str(scaling) if scaling and scaling.code is Code.AUTOSCALER_UNKNOWN else ""
        return DesiredObject(with_reserved_metadata(desired, manifest), ignored, warning)

    def _find_reason_to_keep_replicas(self, key: ObjectKey, manifest: Manifest, live: Manifest) -> Reason | None:
        """Detect autoscaling. `kubectl scale` counts as drift.

        Field ownership is not enough, because an autoscaler becomes the owner of `replicas` only if the field already
        had an owner. The check also covers equal values, because an apply would share the field with the autoscaler.
        """
        desired, current = get_field(manifest, REPLICAS_PATH), get_field(live, REPLICAS_PATH)
        if desired is MISSING or current is MISSING:
            return None
        scalers = [entry.manager for entry in find_field_owners(live, REPLICAS_PATH) if entry.subresource == "scale"]
        for manager in scalers:
            if not manager.startswith("kubectl"):
                return Reason(Code.AUTOSCALED, autoscaler=manager)
        resource = self._cluster.discovery.find(*split_api_version(manifest["apiVersion"]), manifest["kind"])
        if (desired == current and not scalers) or (resource and "scale" not in resource.subresources):
            return None
        try:
            autoscaler = self._autoscalers.find_autoscaler(key)
        except ClusterError as error:
            # Scaling down a workload under load does more harm than keeping a manual change.
            return None if desired == current else Reason(Code.AUTOSCALER_UNKNOWN, error=error.message)
        return Reason(Code.AUTOSCALED, autoscaler=autoscaler) if autoscaler else None


def _index_by_target(manifests: Iterable[Manifest]) -> dict[ObjectKey, str]:
    autoscalers = {}
    for manifest in manifests:
        if (split_api_version(manifest.get("apiVersion", ""))[0], manifest.get("kind")) not in _AUTOSCALER_KINDS:
            continue
        metadata, target = manifest["metadata"], as_dict(as_dict(manifest.get("spec")).get("scaleTargetRef"))
        if isinstance(target.get("name"), str):
            group, _version = split_api_version(str(target.get("apiVersion") or "apps/v1"))
            kind, namespace = str(target.get("kind") or "Deployment"), metadata.get("namespace") or ""
            autoscalers[ObjectKey(group, kind, namespace, target["name"])] = f"{manifest['kind']} {metadata['name']}"
    return autoscalers
