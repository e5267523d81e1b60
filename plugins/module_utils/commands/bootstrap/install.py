"""Install the CRD, the state namespace, the service account, the roles and the hash key.

Every run applies the objects again, which upgrades them. The hash key is created once and never changed, because all
stored digests depend on it.
"""

from __future__ import annotations

import base64
import secrets
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal

from ...common.errors import BootstrapError, ReadinessError
from ...common.files import private_temp_directory
from ...common.names import (
    ADDON_CRD_NAME,
    ADDON_GROUP,
    ADDON_KIND,
    ADDON_VERSION,
    HMAC_KEY_FIELD,
    HMAC_KEY_SECRET,
    IMPERSONATED_SERVICE_ACCOUNT,
    STATE_SECRET_TYPE,
)
from ...common.reasons import Code, Reason
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts
from ...k8s.api.auth import ConnectionOptions, resolve_credentials
from ...k8s.api.client import Client, build_delete_options
from ...k8s.api.cluster import Cluster
from ...k8s.api.discovery import Discovery
from ...k8s.api.errors import ApiError
from ...k8s.manifest.objects import Manifest, get_object_key
from ...k8s.redact.redactor import PlaceholderGenerator, Redactor
from ...k8s.ssa.diff import ObjectDiff, compute_diff
from .crd import build_addon_crd
from .roles import Subject, build_role_bindings, build_roles, build_service_account_binding

BootstrapState = Literal["unchanged", "created", "updated", "removed", "kept"]


@dataclass(frozen=True, slots=True)
class BootstrapChange:
    """The result for one object. A kept object has a `reason`, and a removed object has a `uid`."""

    title: str
    state: BootstrapState
    diff: ObjectDiff = field(default_factory=lambda: ObjectDiff("", "", []))
    reason: Reason | None = None
    uid: str = ""

    @property
    def changed(self) -> bool:
        """True if the object was written or deleted, or would be in check mode."""
        return self.state in ("created", "updated", "removed")


def install_bootstrap(
    access: ConnectionOptions,
    namespace: str,
    subjects: Mapping[str, list[Subject] | None],
    *,
    check_mode: bool,
    timeouts: Timeouts = DEFAULT_TIMEOUTS,
) -> list[BootstrapChange]:
    """Create or update the bootstrap objects.

    `subjects` maps each role to all of its subjects. An empty list deletes the role's bindings, and None keeps them.

    Raises:
        BootstrapError: An object is being deleted, or updating the CRD would lose Addon resources.
    """
    credential = resolve_credentials(access)
    with private_temp_directory() as cert_dir:
        client = Client(credential, cert_dir=cert_dir, timeouts=timeouts)
        changes = [_apply(client, build_addon_crd(), check_mode)]
        if not check_mode:
            _wait_for_crd(client, timeouts)
        account = build_object("v1", "ServiceAccount", IMPERSONATED_SERVICE_ACCOUNT, namespace)
        manifests = [
            build_object("v1", "Namespace", namespace),
            # The account is only impersonated. No pod runs with it.
            account | {"automountServiceAccountToken": False},
            build_service_account_binding(namespace),
            *build_roles(namespace),
        ]
        changes += [_apply(client, manifest, check_mode) for manifest in manifests]
        for role, members in subjects.items():
            for binding in [] if members is None else build_role_bindings(role, namespace, members):
                if members:
                    changes.append(_apply(client, binding, check_mode))
                elif removed := delete_bootstrap_object(client, binding, check_mode=check_mode):
                    changes.append(removed)
        return [*changes, _ensure_hash_key(client, namespace, check_mode)]


def delete_bootstrap_object(client: Client, manifest: Manifest, *, check_mode: bool) -> BootstrapChange | None:
    """Delete an object with a UID precondition. Return None if it does not exist."""
    title, path = str(get_object_key(manifest)), get_bootstrap_object_path(manifest)
    live = client.get_or_none(path)
    if live is None:
        return None
    if not check_mode and not live["metadata"].get("deletionTimestamp"):
        try:
            client.delete(path, build_delete_options(live["metadata"]["uid"]))
        except ApiError as error:
            if not error.is_not_found:
                raise error.with_context(subject=title) from error
    return BootstrapChange(title, "removed", _diff(live, None), uid=live["metadata"]["uid"])


def build_object(api_version: str, kind: str, name: str, namespace: str = "") -> Manifest:
    """Build a manifest that only identifies an object."""
    metadata = {"name": name, "namespace": namespace} if namespace else {"name": name}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata}


def get_bootstrap_object_path(manifest: Manifest) -> str:
    """Return the API path of a bootstrap object. No discovery is needed, because all kinds have regular plurals."""
    key = get_object_key(manifest)
    scope = f"/namespaces/{key.namespace}" if key.namespace else ""
    return f"/{'apis' if key.group else 'api'}/{manifest['apiVersion']}{scope}/{key.kind.lower()}s/{key.name}"


def _apply(client: Client, manifest: Manifest, check_mode: bool) -> BootstrapChange:
    title, path = str(get_object_key(manifest)), get_bootstrap_object_path(manifest)
    live = client.get_or_none(path)
    if live is not None:
        _require_updatable(title, live)
    try:
        response = client.apply(path, manifest, dry_run=True, force=True)
    except ApiError as error:
        if not (check_mode and error.missing_namespace):
            raise error.with_context(subject=title) from error
        # A real run would have created the namespace by now.
        return BootstrapChange(title, "created", _diff(None, manifest))
    diff = _diff(live, response.body)
    if live is not None and not diff.changed:
        return BootstrapChange(title, "unchanged")
    if not check_mode:
        client.apply(path, manifest, force=True)
    return BootstrapChange(title, "created" if live is None else "updated", diff)


def _require_updatable(title: str, live: Manifest) -> None:
    if live["metadata"].get("deletionTimestamp"):
        # The API server would accept the apply, and then delete the object anyway.
        hint = "wait until the deletion finishes, then run the bootstrap again"
        raise BootstrapError("the object is being deleted", subject=title, hint=hint, code=Code.BOOTSTRAP_FAILED)
    stored_versions = (live.get("status") or {}).get("storedVersions") or []
    if unknown := [version for version in stored_versions if version != ADDON_VERSION]:
        raise BootstrapError(
            f"Addon resources are stored in unsupported version {', '.join(unknown)}",
            subject=title,
            hint="upgrade the collection, then run the bootstrap again",
            code=Code.BOOTSTRAP_FAILED,
        )


def _ensure_hash_key(client: Client, namespace: str, check_mode: bool) -> BootstrapChange:
    data = {HMAC_KEY_FIELD: base64.b64encode(secrets.token_bytes(32)).decode()}
    manifest = build_object("v1", "Secret", HMAC_KEY_SECRET, namespace) | {"type": STATE_SECRET_TYPE, "data": data}
    title, path = str(get_object_key(manifest)), get_bootstrap_object_path(manifest)
    live = client.get_or_none(path)
    if live and (live.get("data") or {}).get(HMAC_KEY_FIELD):
        return BootstrapChange(title, "unchanged")
    if not check_mode:
        client.create(path.rpartition("/")[0], manifest, lambda created: created.get("data") == data)
    return BootstrapChange(title, "created", _diff(None, manifest))


def _wait_for_crd(client: Client, timeouts: Timeouts) -> None:
    cluster = Cluster(client, Discovery("", []), timeouts)
    if cluster.wait_until_served([f"{ADDON_GROUP}/{ADDON_VERSION}/{ADDON_KIND}"], timeouts.prerequisite):
        raise ReadinessError(
            f"the API server does not serve the CRD after {timeouts.prerequisite:.0f}s",
            subject=ADDON_CRD_NAME,
            hint="check the conditions of the CRD",
        )


def _diff(before: Manifest | None, after: Manifest | None) -> ObjectDiff:
    return compute_diff(before, after, Redactor(PlaceholderGenerator(secrets.token_bytes(32))))
