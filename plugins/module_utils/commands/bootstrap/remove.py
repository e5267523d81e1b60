"""Remove the collection's internal objects, which the bootstrap and syncs created.

The objects of the add-ons are never deleted. Neither is the state namespace, because it may contain other objects.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from ...common.errors import BootstrapError, ReadinessError
from ...common.files import private_temp_directory
from ...common.names import (
    ADDON_KIND,
    HMAC_KEY_SECRET,
    IMPERSONATED_SERVICE_ACCOUNT,
    INVALID_FILES_CONFIG_MAP,
    PLATFORM_ROLE,
    PREVIEWER_ROLE,
    STATE_LABEL,
    STATE_SECRET_TYPE,
    VIEWER_ROLE,
)
from ...common.reasons import Code, Reason
from ...common.text import format_list
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts
from ...engine.run.store import list_addon_resources
from ...k8s.api.auth import ConnectionOptions, resolve_credentials
from ...k8s.api.client import Client
from ...k8s.api.delete import wait_for_deletion
from ...k8s.manifest.objects import Manifest, as_dict, get_object_key
from ...k8s.manifest.status import format_deletion_blockers_suffix
from .crd import build_addon_crd
from .install import BootstrapChange, build_object, delete_bootstrap_object, get_bootstrap_object_path
from .roles import build_role_bindings, build_roles, build_service_account_binding


@dataclass(frozen=True, slots=True)
class _State:
    """The add-ons that have an Addon resource or a tombstone, and all state Secrets, including the hash key."""

    addons: list[str]
    tombstones: list[str]
    secrets: list[Manifest]

    @property
    def titles(self) -> list[str]:
        return [f"Addon resource {name}" for name in self.addons] + [f"tombstone {name}" for name in self.tombstones]


def remove_bootstrap(
    access: ConnectionOptions, namespace: str, *, purge: bool, check_mode: bool, timeouts: Timeouts = DEFAULT_TIMEOUTS
) -> list[BootstrapChange]:
    """Delete the RBAC objects, the locks, the service account, the list of invalid files, the CRD and the Secrets.

    Without `purge`, the CRD is kept if any Addon resource exists, and the state Secrets are kept if any Addon resource
    or tombstone exists.

    Raises:
        BootstrapError: A concurrent sync created an Addon resource or a tombstone.
        ReadinessError: The deletion of the CRD does not finish in time.
    """
    credential = resolve_credentials(access)
    with private_temp_directory() as cert_dir:
        client = Client(credential, cert_dir=cert_dir, timeouts=timeouts)
        access_objects, initial = _list_access_objects(client, namespace), _read_state(client, namespace)
        changes = _delete_all(client, access_objects, check_mode)
        # Read the state again, because a running sync could change it until the RBAC objects were deleted.
        state = _read_state(client, namespace)
        if not purge and (created := sorted(set(state.titles) - set(initial.titles))):
            raise BootstrapError(
                f"stopped after deleting the RBAC objects and locks, because a sync created {format_list(created, 3)}",
                hint="run the removal again",
                code=Code.BOOTSTRAP_FAILED,
            )
        invalid_files = build_object("v1", "ConfigMap", INVALID_FILES_CONFIG_MAP, namespace)
        changes += _delete_all(client, [invalid_files], check_mode)
        crd, kept = build_addon_crd(), []
        reason = Reason(Code.STATE_IN_USE, state=format_list(state.titles, 5)) if state.titles and not purge else None
        if reason and state.addons:
            kept.append(crd)
        else:
            changes += [BootstrapChange(f"{ADDON_KIND} {name}", "removed") for name in state.addons]
            changes += _delete_crd(client, crd, check_mode, timeouts)
        if reason:
            kept += state.secrets
        else:
            changes += _delete_all(client, state.secrets, check_mode)
        changes += [BootstrapChange(str(get_object_key(manifest)), "kept", reason=reason) for manifest in kept]
        if client.get_or_none(f"/api/v1/namespaces/{namespace}"):
            changes.append(BootstrapChange(f"Namespace {namespace}", "kept", reason=Reason(Code.PROTECTED_KIND)))
        return changes


def _list_access_objects(client: Client, namespace: str) -> list[Manifest]:
    """Return the objects in deletion order. A running sync must lose its permissions before it loses its lock."""
    roles = (PLATFORM_ROLE, PREVIEWER_ROLE, VIEWER_ROLE)
    leases, _version = client.list_all(
        f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases", metadata_only=True
    )
    locks = [name for lease in leases if (name := lease["metadata"]["name"]).startswith("addon-")]
    return [
        *(binding for role in roles for binding in build_role_bindings(role, namespace, [])),
        build_service_account_binding(namespace),
        *build_roles(namespace),
        *(build_object("coordination.k8s.io/v1", "Lease", name, namespace) for name in locks),
        build_object("v1", "ServiceAccount", IMPERSONATED_SERVICE_ACCOUNT, namespace),
    ]


def _read_state(client: Client, namespace: str) -> _State:
    # A sync writes the tombstone before it deletes the Addon resource. List Addon resources first to never miss both.
    addons = list_addon_resources(client) or {}
    items, _version = client.list_all(
        f"/api/v1/namespaces/{namespace}/secrets", metadata_only=True, field_selector=f"type={STATE_SECRET_TYPE}"
    )
    owners = {item["metadata"]["name"]: as_dict(item["metadata"].get("labels")).get(STATE_LABEL) for item in items}
    # An unknown state Secret counts as a tombstone, so that it is kept.
    tombstones = [
        owner or name for name, owner in owners.items() if name not in (HMAC_KEY_SECRET, f"addon-{owner}-applied")
    ]
    return _State(
        sorted(addons), sorted(tombstones), [build_object("v1", "Secret", name, namespace) for name in owners]
    )


def _delete_all(client: Client, manifests: Iterable[Manifest], check_mode: bool) -> list[BootstrapChange]:
    changes = (delete_bootstrap_object(client, manifest, check_mode=check_mode) for manifest in manifests)
    return [change for change in changes if change]


def _delete_crd(client: Client, crd: Manifest, check_mode: bool, timeouts: Timeouts) -> list[BootstrapChange]:
    changes, path = _delete_all(client, [crd], check_mode), get_bootstrap_object_path(crd)
    for change in [] if check_mode else changes:
        if live := wait_for_deletion(client, path, change.uid, timeouts.deletion, lambda _: None):
            raise ReadinessError(
                f"the deletion did not finish within {timeouts.deletion:.0f}s{format_deletion_blockers_suffix(live)}",
                subject=change.title,
                hint="check the conditions and finalizers of the CRD, then run the removal again",
            )
    return changes
