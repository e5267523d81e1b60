"""Approve the plan of a `manualSync` add-on by incrementing `spec.syncRequest` and recording the plan's digest."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from ...addon.resource import AddonResource
from ...addon.reviewed_plan import ExpectedPlan
from ...common.errors import OptionError, PlanError
from ...common.files import private_temp_directory
from ...common.names import ADDON_CRD_NAME, APPROVED_DIGEST_ANNOTATION, FIELD_MANAGER
from ...common.reasons import Code
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts
from ...k8s.api.auth import ConnectionOptions, resolve_credentials
from ...k8s.api.client import MERGE_PATCH, Client, retry_on_conflict
from ...k8s.api.errors import ApiError
from ..run.context import AddonContext
from ..run.store import ADDONS_API_PATH, build_bootstrap_error, list_addon_resources

_ATTEMPTS = 10
_FIELD_MANAGER = f"{FIELD_MANAGER}-request"


@dataclass(frozen=True, slots=True)
class SyncRequest:
    """The sync request of one add-on. `digest` is empty if there was nothing to approve."""

    name: str
    number: int
    digest: str
    changed: bool
    message: str


def request_sync(
    access: ConnectionOptions,
    name: str,
    reviewed_plan: ExpectedPlan | None,
    *,
    check_mode: bool,
    timeouts: Timeouts = DEFAULT_TIMEOUTS,
) -> list[SyncRequest]:
    """Approve one add-on or, if `name` is empty, all reviewed add-ons that may be waiting for approval.

    Without `reviewed_plan`, this function approves the preview in the status of the Addon resource.

    Raises:
        AddonError: An add-on has no Addon resource or was not reviewed. Nothing was written.
    """
    digests = _select_digests(name, reviewed_plan)
    with private_temp_directory() as directory:
        client = Client(resolve_credentials(access), cert_dir=directory, timeouts=timeouts)
        resources = list_addon_resources(client)
        if resources is None:
            raise build_bootstrap_error(f"CRD {ADDON_CRD_NAME}")
        if missing := sorted(digests.keys() - resources.keys()):
            hint = "correct the name. If the add-on is new, run a sync first to create its Addon resource"
            raise PlanError("the Addon resource does not exist", addon=missing[0], hint=hint, code=Code.INVALID_OPTION)
        return [_approve(client, resources[addon], digest, check_mode) for addon, digest in digests.items()]


def clear_approved_digest(addon: AddonContext) -> None:
    """Remove the digest of a completed request. A leftover digest would block a later request without a digest."""

    def build_patch(resource: AddonResource) -> dict[str, Any] | None:
        return _build_digest_patch(None) if resource.approved_digest and not resource.sync_requested else None

    if _patch(addon.connection.caller_client, addon.resource, build_patch) != addon.resource:
        addon.store.refresh(addon.name)


def _select_digests(name: str, reviewed: ExpectedPlan | None) -> dict[str, str]:
    """Return the digests to approve by add-on. An empty digest selects the preview in the status."""
    if not name:
        if reviewed is None or "" in reviewed.addons:
            raise OptionError("no add-on is specified", hint="set addon_name, or addon_expect_digest=NAME:DIGEST")
        return {addon: plan.digest for addon, plan in reviewed.addons.items() if plan.gate in (None, "manual-sync")}
    if reviewed is None:
        return {name: ""}
    if expected := reviewed.find_addon(name):
        return {name: expected.digest}
    hint = "correct the name, or run the preview again"
    raise PlanError("the review does not include this add-on", addon=name, hint=hint, code=Code.NOT_REVIEWED)


def _approve(client: Client, resource: AddonResource, reviewed_digest: str, check_mode: bool) -> SyncRequest:
    # The digest is chosen only once, because the user has not seen a preview that a concurrent run writes.
    previewed = str(resource.status.preview.get("digest") or "")
    name, number, digest = resource.name, resource.sync_request, reviewed_digest or previewed
    if not resource.spec.get("manualSync"):
        return SyncRequest(name, number, "", False, "No approval is needed, because manualSync is not set.")
    if not digest:
        return SyncRequest(name, number, "", False, "No changes are waiting for approval.")

    def build_patch(current: AddonResource) -> dict[str, Any] | None:
        if current.sync_requested and current.approved_digest == digest:
            return None
        return _build_digest_patch(digest) | {"spec": {"syncRequest": _get_next_number(current)}}

    if build_patch(resource) is None:
        return SyncRequest(name, number, digest, False, f"Plan {digest} is already approved.")
    number = _get_next_number(resource) if check_mode else _patch(client, resource, build_patch).sync_request
    outlook = "The next sync will apply it" if previewed in ("", digest) else f"The last sync found plan {previewed}"
    return SyncRequest(name, number, digest, True, f"Approved plan {digest}. {outlook}.")


def _get_next_number(resource: AddonResource) -> int:
    return max(resource.sync_request, resource.status.applied_sync_request) + 1


def _build_digest_patch(digest: str | None) -> dict[str, Any]:
    return {"metadata": {"annotations": {APPROVED_DIGEST_ANNOTATION: digest}}}


def _patch(
    client: Client, resource: AddonResource, build_patch: Callable[[AddonResource], dict[str, Any] | None]
) -> AddonResource:
    """Send the merge patch, if there is one. After a conflict, rebuild the patch from the current resource."""
    path = f"{ADDONS_API_PATH}/{resource.name}"

    def send() -> AddonResource:
        if not (patch := build_patch(resource)):
            return resource
        patch["metadata"]["resourceVersion"] = resource.resource_version
        response = client.patch(path, patch, query={"fieldManager": _FIELD_MANAGER}, content_type=MERGE_PATCH)
        return AddonResource.from_manifest(response.body)

    def refresh() -> None:
        nonlocal resource
        resource = AddonResource.from_manifest(client.get(path).body)

    try:
        return retry_on_conflict(send, refresh=refresh, attempts=_ATTEMPTS)
    except ApiError as error:
        raise error.with_context(addon=resource.name) from None
