"""Names that the collection uses in clusters: labels, annotations, field managers and protected kinds.

Existing clusters depend on these values, so changing one requires a migration.
"""

from __future__ import annotations

import re

ADDON_GROUP = "rendimiento.ai"
ADDON_VERSION = "v1alpha1"
ADDON_KIND = "Addon"
ADDON_PLURAL = "addons"
ADDON_CRD_NAME = f"{ADDON_PLURAL}.{ADDON_GROUP}"

FIELD_MANAGER = "rendimiento-addons"
STORM_FIELD_MANAGER = f"{FIELD_MANAGER}-storm"
IMPERSONATED_SERVICE_ACCOUNT = "rendimiento-addons"
PLATFORM_ROLE = f"{IMPERSONATED_SERVICE_ACCOUNT}-platform"
PREVIEWER_ROLE = f"{IMPERSONATED_SERVICE_ACCOUNT}-previewer"
VIEWER_ROLE = f"{IMPERSONATED_SERVICE_ACCOUNT}-viewer"
RBAC_GROUP = "rbac.authorization.k8s.io"
DEFAULT_STATE_NAMESPACE = "rendimiento-system"

OWNER_LABEL = "rendimiento.ai/addon"
HOOK_LABEL = "rendimiento.ai/hook-of"
GITOPS_LABEL = "rendimiento.ai/gitops"
STATE_LABEL = "rendimiento.ai/state-of"
STATE_SECRET_TYPE = "rendimiento.ai/state"
HMAC_KEY_SECRET = "addon-key"
HMAC_KEY_FIELD = "key"
INVALID_FILES_CONFIG_MAP = "rendimiento-addons-invalid-files"

SOURCE_ANNOTATION = "rendimiento.ai/source"
SOURCE_BLOB_ANNOTATION = "rendimiento.ai/source-blob"
PAUSED_ANNOTATION = "rendimiento.ai/paused"
PAUSED_REASON_ANNOTATION = "rendimiento.ai/paused-reason"
PAUSED_BY_ANNOTATION = "rendimiento.ai/paused-by"
PAUSED_AT_ANNOTATION = "rendimiento.ai/paused-at"
PAUSED_UNTIL_ANNOTATION = "rendimiento.ai/paused-until"
STORM_ANNOTATION = "rendimiento.ai/storm"
UNINSTALL_ANNOTATION = "rendimiento.ai/uninstall"
APPROVED_DIGEST_ANNOTATION = "rendimiento.ai/approved-digest"
DEPENDS_ON_ANNOTATION = "rendimiento.ai/depends-on"
KEEP_ANNOTATION = "rendimiento.ai/keep"
REPLACE_ANNOTATION = "rendimiento.ai/replace"
HOOK_ATTEMPT_ANNOTATION = "rendimiento.ai/hook-attempt"
PROCESS_ANNOTATION = "rendimiento.ai/process"
ADOPT_ANNOTATION = "rendimiento.ai/adopt"

RESERVED_PREFIX = f"{ADDON_GROUP}/"
"""Prefix of the collection's own labels and annotations."""

LAST_APPLIED_ANNOTATION = "kubectl.kubernetes.io/last-applied-configuration"
HOOK_ANNOTATION = "helm.sh/hook"
HOOK_WEIGHT_ANNOTATION = "helm.sh/hook-weight"
HOOK_DELETE_ANNOTATION = "helm.sh/hook-delete-policy"
HOOK_LOG_ANNOTATION = "helm.sh/hook-output-log-policy"
LOCAL_CONFIG_ANNOTATION = "config.kubernetes.io/local-config"

RESERVED_OBJECTS: tuple[tuple[str, str, str], ...] = (
    ("apiextensions.k8s.io", "CustomResourceDefinition", re.escape(ADDON_CRD_NAME)),
    ("apiregistration.k8s.io", "APIService", rf"[^.]*\.{re.escape(ADDON_GROUP)}"),
    (RBAC_GROUP, "ClusterRoleBinding", rf"{IMPERSONATED_SERVICE_ACCOUNT}(-platform|-previewer|-viewer)?"),
    (RBAC_GROUP, "ClusterRole", rf"{IMPERSONATED_SERVICE_ACCOUNT}-(platform|previewer|viewer)"),
    (RBAC_GROUP, "RoleBinding", rf"{IMPERSONATED_SERVICE_ACCOUNT}-(platform|previewer)"),
    (RBAC_GROUP, "Role", rf"{IMPERSONATED_SERVICE_ACCOUNT}-(platform|previewer)"),
    ("", "ServiceAccount", IMPERSONATED_SERVICE_ACCOUNT),
    ("", "Secret", rf"{HMAC_KEY_SECRET}|addon-storm-state|addon-.*-(tombstone|applied)"),
    ("", "ConfigMap", INVALID_FILES_CONFIG_MAP),
    ("coordination.k8s.io", "Lease", r"addon-.*"),
)
"""Group, kind and name pattern of the collection's own objects, cluster-scoped or in the state namespace."""

PROTECTED_KINDS: frozenset[tuple[str, str]] = frozenset(
    {
        ("apiextensions.k8s.io", "CustomResourceDefinition"),
        ("", "Namespace"),
        ("", "PersistentVolumeClaim"),
        ("", "PersistentVolume"),
        ("storage.k8s.io", "StorageClass"),
        # A snapshot may be the only backup, and by default deleting it also deletes the stored data.
        ("snapshot.storage.k8s.io", "VolumeSnapshot"),
        ("snapshot.storage.k8s.io", "VolumeSnapshotContent"),
    }
)
"""Kinds that are never deleted automatically, because deleting them can destroy data permanently."""
