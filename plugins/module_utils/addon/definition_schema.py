"""The JSON Schema of a definition file.

`docs/definition.schema.json` and the `spec` of the Addon CRD are generated from it, so it must be convertible to a
Kubernetes structural schema. Every `pattern` is anchored at both ends. Rules that span fields are in `definition.py`.
"""

from __future__ import annotations

from typing import Any

DNS_LABEL = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
_COUNT = {"type": "integer", "minimum": 0, "maximum": 2**31 - 1}
_RELATIVE_PATH = {"type": "string", "minLength": 1, "maxLength": 1024}
_DNS_SUBDOMAIN = {
    "type": "string",
    "pattern": "^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$",
    "maxLength": 253,
}


def _boolean(title: str, description: str) -> dict[str, Any]:
    return {"type": "boolean", "default": False, "title": title, "description": description}


def _seconds(title: str, description: str, default: int) -> dict[str, Any]:
    return {**_COUNT, "default": default, "title": title, "description": description}


def _object(title: str, description: str, properties: dict[str, Any], required: tuple[str, ...] = ()) -> dict[str, Any]:
    return {
        "type": "object",
        "title": title,
        "description": description,
        "properties": properties,
        "additionalProperties": False,
        **({"required": list(required)} if required else {}),
    }


def _string(title: str, description: str, **rules: Any) -> dict[str, Any]:
    return {"type": "string", "minLength": 1, "maxLength": 253, **rules, "title": title, "description": description}


def _array(items: dict[str, Any], title: str, description: str) -> dict[str, Any]:
    return {"type": "array", "items": items, "title": title, "description": description}


_VALUES_FILES = {
    "type": "array",
    "items": _RELATIVE_PATH,
    "title": "Values files",
    "description": "Paths of Helm values files in the GitOps repository. Later files take precedence, "
    "and `values` overrides all of them.",
}

_HELM = _object(
    "Helm chart",
    "A chart from a chart repository.",
    {
        "repo": _string(
            "Repository",
            "The https:// URL of a chart repository. OCI registries (oci://) are not supported yet.",
            maxLength=2048,
        ),
        "chart": _string("Chart", "The name of the chart in the repository.", pattern="^[A-Za-z0-9][A-Za-z0-9._-]*$"),
        "version": _string(
            "Version",
            "The exact chart version. Ranges are not allowed, because they could change the cluster without a commit.",
            pattern="^v?[0-9]+([.][0-9]+)*([-+_][0-9A-Za-z.+_-]*)?$",
            maxLength=128,
        ),
        "valuesFiles": _VALUES_FILES,
    },
    required=("repo", "chart", "version"),
)

_GIT = _object(
    "Git directory",
    "A directory with a chart, a kustomization or plain YAML files.",
    {
        "path": {**_RELATIVE_PATH, "title": "Path", "description": "The directory in the repository."},
        "repo": _string(
            "Repository", "The URL of another git repository. Defaults to the GitOps repository.", maxLength=2048
        ),
        "revision": _string(
            "Revision",
            "A branch, tag or commit. Defaults to the default branch of `repo` if that is set, "
            "and otherwise to the commit of this file.",
            pattern="^[^-~^:?*\\[\\\\\\s][^~^:?*\\[\\\\\\s]*$",
        ),
        "valuesFiles": _VALUES_FILES,
    },
    required=("path",),
)

_OBJECT_MATCH = {
    "group": {
        "type": "string",
        "maxLength": 253,
        "title": "API group",
        "description": "The API group to match. Use an empty string for the core group.",
    },
    "kind": _string("Kind", "The kind to match.", maxLength=63),
    "namespace": {**_DNS_SUBDOMAIN, "title": "Namespace", "description": "The namespace to match."},
    "name": _string("Name", "The name to match."),
}

_POINTERS = {
    "type": "array",
    "minItems": 1,
    "items": {"type": "string", "pattern": "^(/([^/~]|~[01])*)+$"},
    "title": "JSON pointers",
    "description": "JSON pointers (RFC 6901), such as /spec/replicas. Write a / in a key as ~1.",
}

_IGNORE = _object(
    "Ignore rule",
    "Fields that are set when an object is created, and are never updated or shown in diffs afterward. "
    "An omitted group, kind, namespace or name matches all objects.",
    {"pointers": _POINTERS, **_OBJECT_MATCH},
    required=("pointers",),
)

_MASK = _object(
    "Mask rule",
    "Fields outside of Secrets that contain secret values. The values are redacted in diffs, messages and statuses. "
    "An omitted group, kind, namespace or name matches all objects.",
    {"pointers": _POINTERS, **_OBJECT_MATCH},
    required=("pointers",),
)

_READY = _object(
    "Readiness rule",
    "Replaces the built-in readiness check for a kind. Set exactly one of `condition`, `jsonPath` and `wait: false`.",
    {
        "group": {
            **_OBJECT_MATCH["group"],
            "description": "The API group to match. Use an empty string for the core group. Defaults to all groups.",
        },
        "kind": _OBJECT_MATCH["kind"],
        "condition": _string("Condition", "The type of a condition in status.conditions that must be True."),
        "jsonPath": _string(
            "JSONPath", "A JSONPath expression as for kubectl wait, such as {.status.phase}.", maxLength=1024
        ),
        "value": {
            "type": "string",
            "maxLength": 1024,
            "title": "Value",
            "description": "The value that the field at `jsonPath` must have. If omitted, any value is accepted.",
        },
        "wait": {
            "type": "boolean",
            "title": "Wait",
            "description": "Set to `false` to treat these objects as ready immediately.",
        },
    },
    required=("kind",),
)

_VALUES_FROM = _object(
    "Values from the cluster",
    "Helm values from a Secret or ConfigMap in the add-on's namespace. Set exactly one of `secret` and `configMap`.",
    {
        "secret": {**_DNS_SUBDOMAIN, "title": "Secret", "description": "The name of the Secret."},
        "configMap": {**_DNS_SUBDOMAIN, "title": "ConfigMap", "description": "The name of the ConfigMap."},
        "key": _string(
            "Key", "The key that contains the values as YAML.", pattern="^[-._A-Za-z0-9]+$", default="values.yaml"
        ),
        "optional": _boolean("Optional", "Continue if the values do not exist."),
    },
)

_PATCH = _object(
    "Patch",
    "A patch in the format of kustomize's `patches` field. Set exactly one of `patch` and `path`.",
    {
        "patch": _string("Patch", "A strategic merge patch or JSON 6902 patch, as a YAML string.", maxLength=65536),
        "path": {
            **_RELATIVE_PATH,
            "title": "Path",
            "description": "The path of a patch file in the GitOps repository.",
        },
        "target": _object(
            "Target",
            "The objects to patch. Names and namespaces are anchored regular expressions, as in kustomize.",
            {
                field: {"type": "string", "maxLength": 1024, "title": title, "description": title + " to match."}
                for field, title in (
                    ("group", "API group"),
                    ("version", "API version"),
                    ("kind", "Kind"),
                    ("namespace", "Namespace"),
                    ("name", "Name"),
                    ("labelSelector", "Label selector"),
                    ("annotationSelector", "Annotation selector"),
                )
            },
        ),
        "options": _object(
            "Options",
            "Patch options, as in kustomize.",
            {
                "allowNameChange": _boolean("Allow name change", "Allow the patch to rename the object."),
                "allowKindChange": _boolean("Allow kind change", "Allow the patch to change the object's kind."),
            },
        ),
    },
)


DEFINITION_SCHEMA: dict[str, Any] = {
    "$schema": "https://json-schema.org/draft/2020-12/schema",
    "title": "Add-on definition",
    "description": "The source and sync options of one add-on.",
    "type": "object",
    "required": ["name", "namespace"],
    "oneOf": [{"required": ["helm"]}, {"required": ["git"]}],
    "additionalProperties": False,
    "properties": {
        "name": _string(
            "Name",
            "The name of the add-on and of its Addon resource. Do not change it after the first sync.",
            pattern=DNS_LABEL,
            maxLength=63,
        ),
        "title": _string("Title", "The display name. Defaults to `name`."),
        "category": _string("Category", "A category for grouping add-ons.", maxLength=63),
        "description": {
            "type": "string",
            "maxLength": 4096,
            "title": "Description",
            "description": "A description of the add-on.",
        },
        "namespace": _string(
            "Namespace", "The default namespace for objects that do not specify one.", pattern=DNS_LABEL, maxLength=63
        ),
        "helm": _HELM,
        "git": _GIT,
        "createNamespace": _boolean("Create namespace", "Create `namespace` if it does not exist."),
        "adopt": _boolean("Adopt", "Adopt existing objects if doing so does not change them."),
        "allowAdoptChanges": _boolean(
            "Allow adopt changes", "With `adopt`, adopt existing objects even if doing so changes them."
        ),
        "releaseName": _string(
            "Release name",
            "The Helm release name. Defaults to `name`.",
            pattern=_DNS_SUBDOMAIN["pattern"],
            maxLength=53,
        ),
        "values": {
            "type": "object",
            "additionalProperties": True,
            "title": "Values",
            "description": "Helm values. They override `valuesFiles` and `valuesFrom`.",
        },
        "valuesFrom": _array(
            _VALUES_FROM, "Values from", "Helm values stored in the cluster. This field is not supported yet."
        ),
        "dependsOn": _array(
            {"type": "string", "pattern": DNS_LABEL, "maxLength": 63},
            "Depends on",
            "The add-ons that must be synced before this one.",
        ),
        "patches": {
            **_array(_PATCH, "Patches", "Patches to apply to the rendered objects. They work with every source type."),
            "maxItems": 100,
        },
        "ignore": _array(
            _IGNORE, "Ignore", "Fields that a sync must not update, for example because a controller manages them."
        ),
        "mask": _array(_MASK, "Mask", "Additional fields to redact. The values of Secrets are always redacted."),
        "prune": _boolean("Prune", "Delete objects that were removed from the source."),
        "manualSync": _boolean("Manual sync", "Apply changes only after a user approves them with a sync request."),
        "suspend": _boolean("Suspend", "Stop syncing the add-on. Previews still include it."),
        "skipHooks": _boolean("Skip hooks", "Do not run Helm hooks."),
        "hookTimeout": _seconds("Hook timeout", "The timeout for each hook, in seconds.", 600),
        "wait": _seconds(
            "Wait", "The time to wait for all objects to become ready, in seconds. Set to 0 to skip waiting.", 300
        ),
        "maxDelete": {
            **_COUNT,
            "title": "Maximum deletions",
            "description": "The maximum number of objects to prune in one run. By default, pruning is blocked if it "
            "would delete more than 10 objects and more than half of the inventory, "
            "or if the source renders no objects.",
        },
        "ready": _array(_READY, "Ready", "Custom readiness checks for specific kinds."),
    },
}
