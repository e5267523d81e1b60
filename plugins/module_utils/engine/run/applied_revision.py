"""The Secret ``addon-NAME-applied``: what an uninstall needs of the version that runs, when its source is gone.

It is written ahead of the objects, so that an add-on that was applied by half has it, too. The record says whether
there are delete hooks in it (``status.deleteHooks``): so it is known whether a lost Secret took a guard with it.
"""

from __future__ import annotations

import json
from dataclasses import dataclass, field, replace

from ...addon.bundle import Bundle, BundleObject, Footprint, InstalledObject
from ...addon.helm_hooks import hook_events
from ...addon.plan import Plan
from ...addon.resource import Record
from ...common.codec import decode, encode
from ...k8s.api.errors import ApiError
from ...k8s.manifest.graph import ObjectOrder
from ...k8s.manifest.objects import Manifest, key_of
from ...k8s.redact.redactor import Mask
from .context import Session
from .state_secrets import StateSecret
from .store import write_status

_DELETE_EVENTS = frozenset({"pre-delete", "post-delete"})
_CONFIDENTIAL_BYTES = 500_000
"""Half of what a Secret holds."""


@dataclass(slots=True)
class AppliedVersion:
    """``digest`` is that of its bundle, ``hooks`` are its delete hooks.

    ``earlier_hooks`` are those of the last version that was synced to the end: until this one is, that may still run.
    """

    digest: str
    source_kind: str = ""
    commit: str = ""
    revision: str = ""
    hooks: list[BundleObject] = field(default_factory=list)
    earlier_hooks: list[BundleObject] = field(default_factory=list)
    footprint: Footprint = field(default_factory=Footprint)

    def synced_hooks(self, record: Record) -> list[BundleObject]:
        """The delete hooks of the last version that was synced to the end."""
        if not record.applied_before:
            return []
        return self.hooks if self.digest == record.status["appliedHash"] else self.earlier_hooks

    def due_hooks(self, record: Record) -> list[BundleObject]:
        """The delete hooks of all that may run; of two with one name the newer."""
        return list({hook.key: hook for hook in [*self.synced_hooks(record), *self.hooks]}.values())


def applied_secret(session: Session, name: str) -> StateSecret:
    return StateSecret(session.caller, session.info.options.state_namespace, name, "applied", "version")


def read_applied_version(session: Session, name: str) -> AppliedVersion | None:
    """``None`` when the Secret is missing or damaged. :raises ApiError: the server refuses."""
    try:
        version: AppliedVersion | None = decode(AppliedVersion, applied_secret(session, name).read())
    except (KeyError, TypeError, ValueError):
        return None
    return version


def save_applied_version(session: Session, plan: Plan, bundle: Bundle) -> None:
    """Remember the version that is about to be applied, unless the Secret has it. The lock is held.

    :raises ApiError: it can't be saved, so that nothing of it may be applied.
    """
    name, record = plan.name, session.record(plan.name)
    known = read_applied_version(session, name)
    hooks = [replace(hook, second=None) for hook in bundle.hooks if hook_events(hook.manifest) & _DELETE_EVENTS]
    version = AppliedVersion(bundle.digest, bundle.source_kind, bundle.commit, bundle.revision, hooks)
    version.earlier_hooks = known.synced_hooks(record) if known else []
    has_hooks = bool(version.due_hooks(record))
    if known is None or known.digest != bundle.digest:
        all_hooks = [hook.key for hook in [*bundle.hooks, *bundle.tests]]
        version.footprint = Footprint(_installed(plan, bundle), all_hooks)
        if has_hooks:
            sent = {item.key: item.body for item in plan.items}
            bodies = [sent.get(item.key) or item.manifest for item in [*bundle.objects, *bundle.hooks]]
            _add_secrets(session.mask(name), version, bodies, known.footprint if known else Footprint())
        secret = applied_secret(session, name)
        try:
            secret.write(encode(version))
        except ApiError as error:
            error.message = f"what an uninstall needs can't be saved in {secret}: {error.message}"
            raise
    if record.has_delete_hooks != has_hooks:
        write_status(session, name, {"deleteHooks": has_hooks})


def is_unsaved(session: Session, record: Record) -> bool:
    """Whether a sync has to save the applied version although it has nothing to apply.

    That the Secret is still there is only checked once the add-on is marked: it takes a request.
    """
    if record.has_delete_hooks is None:
        return True
    if not record.uninstall_mark or session.info.check:
        return False
    try:
        return read_applied_version(session, record.name) is None
    except ApiError:
        # Asked again under the lock, where a failure is this add-on's alone.
        return True


def _installed(plan: Plan, bundle: Bundle) -> list[InstalledObject]:
    edges = ObjectOrder.of(item.manifest for item in bundle.objects).edges
    return [
        InstalledObject(item.key, item.version, [edge.key for edge in edges.get(item.key, [])])
        for item in plan.items
        if item.managed
    ]


def _add_secrets(mask: Mask, version: AppliedVersion, bodies: list[Manifest], before: Footprint) -> None:
    """Put the objects with secret values into the footprint, as far as there is room, the smallest first.

    :param before: of its secrets those stay that stand in a hook which may still run.
    """
    footprint, newer = version.footprint, {hook.key for hook in version.hooks}
    wanted = list(filter(mask.secrets_of, bodies))
    if earlier := [hook.manifest for hook in version.earlier_hooks if hook.key not in newer]:
        wanted += [body for body in before.confidential if body not in wanted and _stands_in(mask, body, earlier)]
        footprint.unsaved += before.unsaved[:1]
    room = _CONFIDENTIAL_BYTES
    for size, body in sorted(((len(json.dumps(body)), body) for body in wanted), key=lambda pair: pair[0]):
        room -= size
        if room >= 0:
            footprint.confidential.append(body)
        else:
            footprint.unsaved.append(key_of(body))


def _stands_in(mask: Mask, confidential: Manifest, hooks: list[Manifest]) -> bool:
    knowing = mask.with_secrets_of([confidential])
    return any(knowing.object(hook) != mask.object(hook) for hook in hooks)
