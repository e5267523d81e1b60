"""The CRD of Addon resources.

The schema of `spec` is generated from the schema of definition files. The generated schema may be less strict, because
a sync validates each file before it writes the Addon resource. `kubectl explain` shows the descriptions.
"""

from __future__ import annotations

from typing import Any, get_args

from ...addon.definition_schema import DEFINITION_SCHEMA
from ...addon.inventory import EntryState
from ...addon.status import Phase
from ...common.names import ADDON_CRD_NAME, ADDON_GROUP, ADDON_KIND, ADDON_PLURAL, ADDON_VERSION, SOURCE_ANNOTATION
from ...k8s.manifest.objects import Manifest

JsonSchema = dict[str, Any]

PRESERVE_UNKNOWN_FIELDS: JsonSchema = {"x-kubernetes-preserve-unknown-fields": True}

# `default` is omitted so that a resource equals its definition file. The API server does not allow `uniqueItems`, and
# handles unknown fields without `additionalProperties: false`.
_STRUCTURAL_KEYWORDS = (
    "description", "enum", "exclusiveMaximum", "exclusiveMinimum", "maximum", "maxItems", "maxLength", "maxProperties",
    "minimum", "minItems", "minLength", "minProperties", "pattern",
)  # fmt: skip

_INTEGER: JsonSchema = {"type": "integer", "format": "int64"}
_TIMESTAMP: JsonSchema = {"type": "string", "format": "date-time"}
_STRINGS: JsonSchema = {"type": "array", "items": {"type": "string"}}
_COUNTS: JsonSchema = {"type": "object", "additionalProperties": {"type": "integer"}}


def build_addon_crd() -> Manifest:
    """Build the manifest of the CRD."""
    schema = {
        "type": "object",
        "description": "Addon is cluster software that the rendimiento.addons collection syncs from git.",
        "properties": {
            **_strings("apiVersion", "kind"),
            "metadata": {"type": "object"},
            "spec": _build_spec_schema(),
            "status": _build_status_schema(),
        },
    }
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": ADDON_CRD_NAME},
        "spec": {
            "group": ADDON_GROUP,
            "scope": "Cluster",
            "names": {
                "kind": ADDON_KIND,
                "listKind": f"{ADDON_KIND}List",
                "plural": ADDON_PLURAL,
                "singular": ADDON_KIND.lower(),
                "shortNames": ["radd"],
            },
            "versions": [
                {
                    "name": ADDON_VERSION,
                    "served": True,
                    "storage": True,
                    "subresources": {"status": {}},
                    "additionalPrinterColumns": _build_printer_columns(),
                    "schema": {"openAPIV3Schema": schema},
                }
            ],
        },
    }


def to_structural_schema(schema: JsonSchema) -> JsonSchema:
    """Convert a JSON Schema to a structural schema that accepts at least the same values."""
    value_type = schema.get("type")
    keywords = {keyword: schema[keyword] for keyword in _STRUCTURAL_KEYWORDS if keyword in schema}
    match value_type:
        case "object":
            return keywords | {"type": "object"} | _convert_object_keywords(schema)
        case "array":
            return keywords | {"type": "array", "items": to_structural_schema(schema.get("items") or {})}
        case "string" | "integer" | "number" | "boolean":
            return keywords | {"type": value_type}
    # A structural schema cannot express a union of types, so accept any value.
    return ({"description": schema["description"]} if "description" in schema else {}) | PRESERVE_UNKNOWN_FIELDS


def _convert_object_keywords(schema: JsonSchema) -> JsonSchema:
    if properties := schema.get("properties"):
        keywords: JsonSchema = {"properties": {name: to_structural_schema(item) for name, item in properties.items()}}
        if required := schema.get("required"):
            keywords["required"] = list(required)
        # Dropping other keywords from a branch could make several branches match, which would reject valid values.
        if (branches := schema.get("oneOf")) and all(set(branch) == {"required"} for branch in branches):
            keywords["oneOf"] = [{"required": list(branch["required"])} for branch in branches]
        return keywords
    additional = schema.get("additionalProperties")
    if isinstance(additional, dict) and additional.get("type"):
        return {"additionalProperties": to_structural_schema(additional)}
    # A free-form map is atomic, so that the next apply removes keys that were added manually.
    return PRESERVE_UNKNOWN_FIELDS | {"x-kubernetes-map-type": "atomic"}


def _build_printer_columns() -> list[dict[str, Any]]:
    source = ".metadata.annotations." + SOURCE_ANNOTATION.replace(".", r"\.")
    return [
        {"name": "Phase", "type": "string", "jsonPath": ".status.phase"},
        {"name": "Healthy", "type": "string", "jsonPath": '.status.conditions[?(@.type=="Healthy")].status'},
        {"name": "Namespace", "type": "string", "jsonPath": ".spec.namespace"},
        {"name": "Revision", "type": "string", "jsonPath": ".status.revision"},
        {"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"},
        {"name": "Message", "type": "string", "jsonPath": ".status.message", "priority": 1},
        {"name": "Source", "type": "string", "jsonPath": source, "priority": 1},
        {"name": "Synced", "type": "date", "jsonPath": ".status.lastSynced", "priority": 1},
    ]


def _build_spec_schema() -> JsonSchema:
    schema = to_structural_schema(DEFINITION_SCHEMA)
    del schema["properties"]["name"]
    schema["required"] = [field for field in schema["required"] if field != "name"]
    description = "A counter. Increment it to approve the pending changes of an add-on with manualSync."
    schema["properties"]["syncRequest"] = _field(description, type="integer", minimum=0)
    return schema


def _build_status_schema() -> JsonSchema:
    condition = {
        "type": _field("Synced, Healthy or Ready. Ready is True if both Synced and Healthy are True."),
        "status": {"type": "string", "enum": ["True", "False", "Unknown"]},
        "lastTransitionTime": _TIMESTAMP,
        "reason": _field("A machine-readable reason code, such as ApprovalRequired."),
        "message": _field("A human-readable explanation."),
    }
    inventory_entry = {
        **_strings("group", "version", "kind", "namespace", "name", "uid", "resourceVersion"),
        "generation": _INTEGER,
        "state": _field("The progress of applying or pruning the object.", enum=list(get_args(EntryState))),
        "ownershipHash": _field("A keyed hash of the fields that the add-on owns."),
        "desiredHash": _field("A keyed hash of the applied manifest."),
        "crdRevision": _field("The UID and generation of the CRD of a custom resource."),
        "completed": _field("True if the object is a Job that has completed.", type="boolean"),
    }
    preview_item = {
        **_strings("object", "action", "verdict", "reason", "message", "diff"),
        **dict.fromkeys(("takesOver", "ignoredFields", "migratedManagers", "removedFields", "repairs"), _STRINGS),
    }
    preview = {
        "counts": _field("The number of objects per action.", **_COUNTS),
        "digest": _field("The digest of the plan. Use it to approve exactly these changes."),
        "items": _list("The most important pending changes.", preview_item),
        "truncated": _field("The number of changes that are not listed in `items`, such as `3 more objects`."),
    }
    approval = _strings("digest", "source") | {"effects": _STRINGS, "request": _INTEGER}
    history_entry = {
        **_strings(
            "time", "outcome", "message", "revision", "commit", "digest", "approved", "run", "user", "startedBy"
        ),
        "attempts": _INTEGER,
        "changes": _COUNTS,
    }
    hook_run = _strings("name", "event", "outcome", "message", "started") | {"seconds": _INTEGER}
    properties = {
        "phase": _field("The overall state of the add-on.", enum=list(get_args(Phase))),
        "message": _field("A human-readable explanation of the phase."),
        "observedGeneration": _field("The generation that the last sync processed.", **_INTEGER),
        "lastSynced": _field("The time at which a sync last changed the status.", **_TIMESTAMP),
        "conditions": _list("The latest observations of the add-on's state.", condition, required=["type", "status"])
        | {"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["type"]},
        "cluster": _field("The UID of the kube-system namespace. A sync rejects a status from another cluster."),
        "objects": _list(
            "The inventory of objects that the add-on manages.", inventory_entry, required=["kind", "name"]
        ),
        "revision": _field("The git commit or chart version that was last applied."),
        "appliedHash": _field("The digest of the manifests that were last applied completely."),
        "renderKey": _field("The digest of all inputs of the last render."),
        "sourceKey": _field("Identifies the applied version of a chart that renders differently once it is installed."),
        "installKey": _field("Identifies an adopted chart that is still rendered as a first install."),
        "mutatorsHash": _field("A keyed hash of the mutating webhooks and policies at the time of the last change."),
        "adopted": _field("True if the add-on has adopted existing objects.", type="boolean"),
        "operation": _object("The operation in progress, with the state of its hooks.", _strings("kind", "digest")),
        "approval": _object("The approval under which the last sync started.", approval),
        "appliedSyncRequest": _field("The last value of spec.syncRequest that a sync completed.", **_INTEGER),
        "deleteHooks": _field("True if the applied revision has delete hooks.", type="boolean"),
        "uninstall": _field("The progress of an uninstall.", enum=["started", "done"]),
        "preview": _object("The pending changes of an add-on that is not synced.", preview),
        "history": _list("The most recent syncs, newest first.", history_entry),
        "hookRuns": _list("The results of the most recent hooks.", hook_run),
    }
    return _object("The observed state of the add-on.", properties)


def _field(description: str, **keywords: Any) -> JsonSchema:
    return {"description": description, "type": "string", **keywords}


def _strings(*names: str) -> dict[str, JsonSchema]:
    return {name: {"type": "string"} for name in names}


def _object(description: str, properties: dict[str, JsonSchema]) -> JsonSchema:
    """Describe a map that keeps unknown fields, because another version of the collection may have written them."""
    return _field(description, type="object", properties=properties) | PRESERVE_UNKNOWN_FIELDS


def _list(description: str, properties: dict[str, JsonSchema], **item_keywords: Any) -> JsonSchema:
    items = {"type": "object", "properties": properties, **item_keywords} | PRESERVE_UNKNOWN_FIELDS
    return _field(description, type="array", items=items)
