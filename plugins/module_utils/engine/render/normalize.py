"""Validate rendered objects and prepare them for server-side apply.

Normalization expands lists, sets the namespace and the owner label, and rewrites fields that would cause apply errors
or permanent drift. It never changes the meaning of an object.
"""

from __future__ import annotations

import base64
import re
from collections import defaultdict
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any

from ...addon.bundle import BundleObject
from ...addon.helm_hooks import KNOWN_HOOK_EVENTS, check_hook_annotations, get_hook_events
from ...common.codec import canonical_json
from ...common.errors import ObjectError
from ...common.names import HOOK_LABEL, LOCAL_CONFIG_ANNOTATION, OWNER_LABEL, RBAC_GROUP, RESERVED_OBJECTS
from ...common.text import escape_invisible, is_visible
from ...k8s.api.discovery import is_builtin_group
from ...k8s.manifest.fieldpath import get_field
from ...k8s.manifest.objects import (
    MAX_NESTING,
    Manifest,
    ObjectKey,
    SourceObject,
    as_dict,
    as_dict_list,
    flatten_lists,
    split_api_version,
)
from ...k8s.manifest.workloads import CONTAINER_FIELDS, get_pod_spec, get_pod_spec_path

ScopeLookup = Callable[[str, str, str], bool | None]
"""A function of group, version and kind that returns True for a namespaced kind, or None for an unknown one."""

# Manifests copied from `kubectl get -o yaml` contain these fields. The API server rejects or ignores them.
_SERVER_FIELDS = (
    "creationTimestamp", "deletionTimestamp", "generation", "managedFields", "resourceVersion", "selfLink", "uid",
)  # fmt: skip
# The least strict rule of any kind: a name must be a single segment of a URL path.
_NAME = re.compile(r"(?!\.\.?$)[^/%\s\x00-\x1f\x7f]{1,253}")
_NAMESPACE = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")
_QUOTE_HINT = "quote the value"


@dataclass(slots=True)
class NormalizedObjects:
    """The objects of an add-on by role, in source order. `tests` are the hooks whose only event is `test`."""

    objects: list[BundleObject] = field(default_factory=list)
    hooks: list[BundleObject] = field(default_factory=list)
    tests: list[BundleObject] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)


def normalize_objects(
    documents: Iterable[SourceObject],
    *,
    addon: str,
    namespace: str,
    create_namespace: bool,
    is_namespaced: ScopeLookup,
    state_namespace: str,
) -> NormalizedObjects:
    """Normalize the documents of an add-on and drop identical duplicates. `namespace` is the default namespace.

    Raises:
        ObjectError: An object is malformed, is reserved for this collection, or has two different definitions.
    """
    result = NormalizedObjects()
    seen: dict[ObjectKey, list[BundleObject]] = defaultdict(list)
    for document in flatten_lists(documents):
        manifest, source = _clean(document, result.warnings), document.source
        if manifest["metadata"].get("annotations", {}).get(LOCAL_CONFIG_ANNOTATION) == "true":
            continue
        events = get_hook_events(manifest)
        if unknown := sorted(events - KNOWN_HOOK_EVENTS):
            # Helm skips such objects too.
            result.warnings.append(f"{source}: skipped because of unknown hook event {unknown[0]}")
            continue
        _set_namespace(manifest, source, namespace, is_namespaced, result.warnings)
        # Hooks have their own label, because they are not in the inventory.
        labels = manifest["metadata"].setdefault("labels", {})
        labels.pop(OWNER_LABEL if events else HOOK_LABEL, None)
        labels[HOOK_LABEL if events else OWNER_LABEL] = addon
        item = BundleObject(manifest, source)
        if _is_reserved(item.key, state_namespace):
            message = f"the name is reserved for rendimiento.addons ({source})"
            raise ObjectError(message, subject=str(item.key), hint="remove or rename the object")
        if events == {"test"}:
            result.tests.append(item)
            continue
        first = next((other for other in seen[item.key] if not _are_separate_hooks(other.manifest, manifest)), None)
        if first is None:
            seen[item.key].append(item)
            (result.hooks if events else result.objects).append(item)
            result.warnings += check_hook_annotations(item) if events else []
        elif canonical_json(first.manifest) == canonical_json(manifest):
            result.warnings.append(f"{item.key}: identical duplicate in {first.source} and {source}")
        else:
            message = f"duplicate object in {first.source} and {source}"
            raise ObjectError(message, subject=str(item.key), hint="remove one of the duplicates")
    if create_namespace and all(item.key != ObjectKey("", "Namespace", "", namespace) for item in result.objects):
        metadata = {"name": namespace, "labels": {OWNER_LABEL: addon}}
        manifest = {"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}
        result.objects.insert(0, BundleObject(manifest, "createNamespace", auto_created=True))
    return result


def _are_separate_hooks(first: Manifest, second: Manifest) -> bool:
    """Return True for two hooks without a common event. Charts often define the same hook once per event."""
    first_events, second_events = get_hook_events(first), get_hook_events(second)
    return bool(first_events and second_events) and not first_events & second_events


def _is_reserved(key: ObjectKey, state_namespace: str) -> bool:
    return key.namespace in ("", state_namespace) and any(
        key.group_kind == (group, kind) and re.fullmatch(name, key.name) for group, kind, name in RESERVED_OBJECTS
    )


def _clean(document: SourceObject, warnings: list[str]) -> Manifest:
    """Return a validated copy of an object that is ready to apply."""
    try:
        manifest: Manifest = _copy(document.manifest)
        _validate(manifest)
    except ObjectError as error:
        error.with_context(subject=document.source)
        raise
    metadata, group_kind = manifest["metadata"], (split_api_version(manifest["apiVersion"])[0], manifest["kind"])
    prefix = f"{document.source}: {manifest['kind']} {metadata['name']}"
    manifest.pop("status", None)
    for name in _SERVER_FIELDS:
        metadata.pop(name, None)
    if metadata.pop("ownerReferences", None):
        # The garbage collector deletes an object if the UID of its owner does not exist.
        warnings.append(f"{prefix}: ignoring ownerReferences, because UIDs are specific to one cluster")
    if finalizers := metadata.get("finalizers"):
        names = ", ".join(map(str, finalizers)) if isinstance(finalizers, list) else finalizers
        warnings.append(f"{prefix} has finalizers ({names}), which block deletion until a controller removes them")
    _drop_empty(metadata, "labels", "annotations")
    # Templates print an empty `namespace:` if the value is not set.
    if not metadata.get("namespace"):
        metadata.pop("namespace", None)
    if group_kind == ("", "Secret"):
        _merge_string_data(manifest)
        _drop_empty(manifest, "data")
    elif group_kind == ("", "ConfigMap"):
        _drop_empty(manifest, "data", "binaryData")
    elif group_kind == (RBAC_GROUP, "ClusterRole") and manifest.get("aggregationRule"):
        # The aggregation controller owns the rules and would overwrite them after every sync.
        manifest.pop("rules", None)
    _set_default_protocols(manifest)
    _set_both_service_account_fields(manifest)
    return manifest


def _copy(value: Any, depth: int = 0, field_name: str = "") -> Any:
    """Copy a value without the `creationTimestamp: null` that Go tools add to every `metadata`, even in templates."""
    if not isinstance(value, (dict, list)):
        return value
    if depth >= MAX_NESTING:
        raise ObjectError(f"the object is nested more than {MAX_NESTING} levels deep")
    if isinstance(value, list):
        return [_copy(item, depth + 1) for item in value]
    if field_name == "metadata" and value.get("creationTimestamp", 0) is None:
        value = {key: item for key, item in value.items() if key != "creationTimestamp"}
    return {key: _copy(item, depth + 1, key) for key, item in value.items()}


def _validate(manifest: Manifest) -> None:
    kind, metadata = manifest["kind"], manifest.get("metadata")
    if not isinstance(metadata, dict):
        raise ObjectError(f"{kind} has no metadata")
    _validate_name(kind, metadata)
    title, (group, _) = f"{kind} {metadata['name']}", split_api_version(manifest["apiVersion"])
    # Custom resources, such as SopsSecret, can have a `sops` field that their controller decrypts.
    if isinstance(manifest.get("sops"), dict) and is_builtin_group(group):
        raise ObjectError(f"{title} is encrypted with SOPS, which is not supported")
    for name in ("labels", "annotations"):
        _require_string_map(metadata.get(name), f"{title}: metadata.{name}", allow_null=False)
    _validate_templates(manifest, title)
    if (namespace := metadata.get("namespace")) not in (None, ""):
        if not isinstance(namespace, str):
            raise ObjectError(f"{title}: metadata.namespace must be a string", hint=_QUOTE_HINT)
        if not _NAMESPACE.fullmatch(namespace):
            raise ObjectError(f"{title} has an invalid metadata.namespace: {namespace!r:.80}")
    if (group, kind) == ("", "Secret"):
        # The API server would include the value in its error.
        for name in ("data", "stringData"):
            _require_string_map(manifest.get(name), f"{title}: {name}")


def _validate_name(kind: str, metadata: dict[str, Any]) -> None:
    name = metadata.get("name")
    if metadata.get("generateName"):
        if name:
            # The API server would ignore generateName. Helm rejects this too.
            raise ObjectError(f"{kind} has both name and generateName", hint="remove generateName")
        raise ObjectError(f"{kind} uses generateName, which is not supported", hint="set metadata.name instead")
    if name in (None, ""):
        raise ObjectError(f"{kind} has no metadata.name")
    if not isinstance(name, str):
        raise ObjectError(f"{kind}: metadata.name must be a string", hint=_QUOTE_HINT)
    if not _NAME.fullmatch(name) or not is_visible(name):
        raise ObjectError(f"{kind} has an invalid metadata.name: {escape_invisible(repr(name)):.80}")


def _validate_templates(manifest: Manifest, title: str) -> None:
    """Check the labels and annotations of pod, Job and PVC templates. The API server's error omits the path."""
    pod_path = get_pod_spec_path(manifest) or ()
    paths = [pod_path[:end] for end in range(1, len(pod_path)) if pod_path[end - 1].endswith(("template", "Template"))]
    templates = {".".join(path): get_field(manifest, path) for path in paths}
    if pod_path and manifest["kind"] == "StatefulSet":
        pvcs = as_dict_list(as_dict(manifest.get("spec")).get("volumeClaimTemplates"))
        templates |= {f"spec.volumeClaimTemplates[{index}]": pvc for index, pvc in enumerate(pvcs)}
    for path, template in templates.items():
        metadata = as_dict(as_dict(template).get("metadata"))
        for name in ("labels", "annotations"):
            _require_string_map(metadata.get(name), f"{title}: {path}.metadata.{name}")


def _require_string_map(values: Any, location: str, *, allow_null: bool = True) -> None:
    """Raise `ObjectError` unless `values` is None or a map of strings. The API server reads a null entry as empty."""
    if values is not None and not isinstance(values, dict):
        raise ObjectError(f"{location} must be a map")
    for key, value in (values or {}).items():
        if not isinstance(value, str) and not (allow_null and value is None):
            raise ObjectError(f"{location}.{key} must be a string", hint=_QUOTE_HINT)


def _merge_string_data(manifest: Manifest) -> None:
    """Move `stringData` into `data`. Server-side apply never deletes a key that was removed from `stringData`."""
    if string_data := manifest.pop("stringData", None):
        encoded = {key: base64.b64encode((value or "").encode()).decode() for key, value in string_data.items()}
        manifest["data"] = {**(manifest.get("data") or {}), **encoded}


def _drop_empty(parent: dict[str, Any], *names: str) -> None:
    """Remove empty maps, which another client may fill later.

    Applying an empty map takes ownership of the map itself. The next patch by another field manager removes that
    ownership, so every run would report a change with an empty diff.
    """
    for name in names:
        if parent.get(name) in (None, {}):
            parent.pop(name, None)


def _set_default_protocols(manifest: Manifest) -> None:
    """Set `protocol: TCP` on ports without a protocol.

    The field is a merge key. A missing protocol fails the apply, and an empty protocol fails every later apply.
    """
    pod_spec = get_pod_spec(manifest) or {}
    parents = [container for name in CONTAINER_FIELDS for container in as_dict_list(pod_spec.get(name))]
    if (manifest["apiVersion"], manifest["kind"]) == ("v1", "Service"):
        parents.append(as_dict(manifest.get("spec")))
    for parent in parents:
        for port in as_dict_list(parent.get("ports")):
            if port.get("protocol") in (None, ""):
                port["protocol"] = "TCP"


def _set_both_service_account_fields(manifest: Manifest) -> None:
    """Set both `serviceAccountName` and the deprecated `serviceAccount`.

    The API server fills in each field from the other. If only one is applied, the other keeps the old account, so
    changing `serviceAccount` or removing `serviceAccountName` has no effect.
    """
    pod_spec = get_pod_spec(manifest)
    if pod_spec and (name := pod_spec.get("serviceAccountName") or pod_spec.get("serviceAccount")):
        pod_spec["serviceAccountName"] = pod_spec["serviceAccount"] = name


def _set_namespace(
    manifest: Manifest, source: str, default: str, is_namespaced: ScopeLookup, warnings: list[str]
) -> None:
    """Add or remove the namespace according to the scope. An unknown kind is left as is for the plan to report."""
    kind, metadata = manifest["kind"], manifest["metadata"]
    match is_namespaced(*split_api_version(manifest["apiVersion"]), kind):
        case True:
            metadata.setdefault("namespace", default)
        case False if "namespace" in metadata:
            del metadata["namespace"]
            warnings.append(f"{source}: ignoring the namespace of cluster-scoped {kind} {metadata['name']}")
