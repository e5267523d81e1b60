"""Save the data that an uninstall needs after the source is gone, in the Secret `addon-NAME-applied`.

The Secret is written before the objects, so it also exists for a partially applied add-on. `status.deleteHooks` shows
whether the Secret contains delete hooks, so that an uninstall cannot silently skip the hooks if the Secret is lost.
"""

from __future__ import annotations

import json
from dataclasses import dataclass, field, replace

from ...addon.bundle import Bundle, BundleObject, Footprint, InstalledObject
from ...addon.helm_hooks import get_hook_events
from ...addon.plan import Plan
from ...addon.resource import AddonResource
from ...common.codec import decode, encode
from ...k8s.api.errors import ApiError
from ...k8s.manifest.fieldpath import FieldRule
from ...k8s.manifest.graph import ObjectGraph
from ...k8s.manifest.objects import Manifest, get_object_key
from ...k8s.redact.redactor import PlaceholderGenerator, Redactor
from .context import AddonContext
from .state_secrets import StateSecret

_DELETE_EVENTS = frozenset({"pre-delete", "post-delete"})
_MAX_CONFIDENTIAL_BYTES = 500_000
"""Half of the size limit of a Secret."""


@dataclass(slots=True)
class AppliedRevision:
    """The revision that a sync last started to apply.

    Attributes:
        digest: The digest of its bundle.
        hooks: Its delete hooks.
        earlier_hooks: The delete hooks of the last completely synced revision, which may still be running.
    """

    digest: str
    source_kind: str = ""
    commit: str = ""
    revision: str = ""
    hooks: list[BundleObject] = field(default_factory=list)
    earlier_hooks: list[BundleObject] = field(default_factory=list)
    footprint: Footprint = field(default_factory=Footprint)

    def get_synced_delete_hooks(self, resource: AddonResource) -> list[BundleObject]:
        """Return the delete hooks of the last completely synced revision."""
        if not resource.was_applied:
            return []
        return self.hooks if self.digest == resource.status.applied_hash else self.earlier_hooks

    def get_pending_delete_hooks(self, resource: AddonResource) -> list[BundleObject]:
        """Return the delete hooks of this revision and the last synced revision. Newer hooks take precedence."""
        return list({hook.key: hook for hook in [*self.get_synced_delete_hooks(resource), *self.hooks]}.values())


def get_applied_revision_secret(addon: AddonContext) -> StateSecret:
    """Return the Secret that stores the add-on's applied revision."""
    namespace = addon.info.options.state_namespace
    return StateSecret(addon.connection.caller_client, namespace, addon.name, "applied", "version")


def read_applied_revision(addon: AddonContext) -> AppliedRevision | None:
    """Return the applied revision, or None if the Secret is missing or corrupt. Other failures raise `ApiError`."""
    try:
        revision: AppliedRevision | None = decode(AppliedRevision, get_applied_revision_secret(addon).read())
    except (KeyError, TypeError, ValueError):
        return None
    return revision


def save_applied_revision(addon: AddonContext, plan: Plan, bundle: Bundle) -> None:
    """Save the revision that is about to be applied, unless it is already saved. The caller holds the lock.

    Raises:
        ApiError: The Secret cannot be written, so the revision must not be applied.
    """
    resource, previous = addon.resource, read_applied_revision(addon)
    hooks = [
        replace(hook, second_render=None) for hook in bundle.hooks if get_hook_events(hook.manifest) & _DELETE_EVENTS
    ]
    revision = AppliedRevision(bundle.digest, bundle.source_kind, bundle.commit, bundle.revision, hooks)
    revision.earlier_hooks = previous.get_synced_delete_hooks(resource) if previous else []
    has_hooks = bool(revision.get_pending_delete_hooks(resource))
    if previous is None or previous.digest != bundle.digest:
        all_hooks = [hook.key for hook in [*bundle.hooks, *bundle.test_hooks]]
        revision.footprint = Footprint(_list_installed_objects(plan, bundle), all_hooks)
        if has_hooks:
            desired = {item.key: item.request.desired for item in plan.items}
            manifests = [desired.get(item.key) or item.manifest for item in [*bundle.objects, *bundle.hooks]]
            _add_confidential_objects(addon, revision, manifests, previous.footprint if previous else Footprint())
        secret = get_applied_revision_secret(addon)
        try:
            secret.write(encode(revision))
        except ApiError as error:
            error.message = f"cannot save the applied revision in {secret}: {error.message}"
            raise
    if resource.status.delete_hooks != has_hooks:
        addon.update_status(replace(resource.status, delete_hooks=has_hooks))


def should_save_applied_revision(addon: AddonContext) -> bool:
    """Return True if a sync must save the applied revision even though it has nothing to apply.

    To avoid a request in every run, the Secret itself is checked only after an uninstall request.
    """
    if addon.resource.status.delete_hooks is None:
        return True
    if not addon.resource.uninstall_request or addon.info.check_mode:
        return False
    try:
        return read_applied_revision(addon) is None
    except ApiError:
        # The Secret is read again under the lock, where an error fails only this add-on.
        return True


def _list_installed_objects(plan: Plan, bundle: Bundle) -> list[InstalledObject]:
    edges = ObjectGraph.from_manifests(item.manifest for item in bundle.objects).edges
    return [
        InstalledObject(item.key, item.version, [edge.key for edge in edges.get(item.key, [])])
        for item in plan.items
        if item.is_managed
    ]


def _add_confidential_objects(
    addon: AddonContext, revision: AppliedRevision, manifests: list[Manifest], previous: Footprint
) -> None:
    """Add the objects with secret values to the footprint, smallest first, up to the size limit.

    Objects of the previous footprint are kept if an earlier hook that may still run contains their values.
    """
    # `addon.redactor` may already redact these values. `_appears_in` needs a redactor that does not.
    rules = [FieldRule.from_entry(entry) for entry in addon.definition.mask]
    redactor = Redactor(PlaceholderGenerator(addon.connection.hash_key), rules)
    footprint, current_hooks = revision.footprint, {hook.key for hook in revision.hooks}
    secrets = list(filter(redactor.extract_secrets, manifests))
    if earlier := [hook.manifest for hook in revision.earlier_hooks if hook.key not in current_hooks]:
        secrets += [
            old for old in previous.secret_objects if old not in secrets and _appears_in(redactor, old, earlier)
        ]
        footprint.unsaved += previous.unsaved[:1]
    remaining = _MAX_CONFIDENTIAL_BYTES
    for size, secret in sorted(((len(json.dumps(secret)), secret) for secret in secrets), key=lambda pair: pair[0]):
        remaining -= size
        if remaining >= 0:
            footprint.secret_objects.append(secret)
        else:
            footprint.unsaved.append(get_object_key(secret))


def _appears_in(redactor: Redactor, secret: Manifest, hooks: list[Manifest]) -> bool:
    extended = redactor.with_secrets_from([secret])
    return any(extended.redact_object(hook) != redactor.redact_object(hook) for hook in hooks)
