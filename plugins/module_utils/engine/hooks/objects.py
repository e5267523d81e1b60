"""The objects of hooks in the cluster: making room for one, creating it, finding it again, deleting it."""

from __future__ import annotations

import time
from dataclasses import dataclass

from ...addon.bundle import BundleObject
from ...addon.helm_hooks import Event
from ...addon.operation import EVENTS, Attempt
from ...common.errors import HookError
from ...common.names import FIELD_MANAGER, HOOK_ATTEMPT_ANNOTATION, HOOK_LABEL
from ...common.progress import Pace
from ...common.timeouts import poll_until
from ...k8s.api.client import MERGE_PATCH
from ...k8s.api.delete import delete_as_seen, wait_until_gone
from ...k8s.api.discovery import Resource, path_of
from ...k8s.api.errors import ApiError
from ...k8s.api.lease import Renewal
from ...k8s.manifest.annotations import may_take_volumes, volume_reason
from ...k8s.manifest.crds import describe_kind, kinds_brought
from ...k8s.manifest.objects import Manifest, ObjectKey, key_of
from ...k8s.manifest.status import TIME_TO_LIVE, end_of, held_by, time_to_live
from ..prune.cascade import TakenAlong, may_take_along
from ..prune.filters import cascade_of
from ..render.generated import settled
from ..run.context import Progress, Session
from .existing import Treatment, is_kept, treatment_of

CREATE = {"fieldManager": FIELD_MANAGER, "fieldValidation": "Strict"}

_KEPT_SECONDS = 7 * 24 * 3600
"""The least time to live that a Job is created with. It gets its own when its end is recorded: gone before that, nobody
could tell whether it has run, or why it failed. A finalizer would block its namespace after a killed run."""


@dataclass
class HookObjects:
    """Acts as the acting account. All methods raise ``ClusterError`` and ``LockError``.

    :param seconds: that an object has to go.
    """

    session: Session
    addon: str
    seconds: float
    renewal: Renewal
    progress: Progress

    def resource(self, hook: BundleObject) -> Resource:
        """:raises HookError: when its kind is not served; the hook before it may just have brought it."""
        return self._served(hook.key.group, hook.version, hook.key.kind)

    def make_room(self, hook: BundleObject, event: Event) -> Treatment:
        """Delete what has the hook's name where that is its treatment, and wait until it is gone.

        :raises HookError: when that object may not go, or does not.
        """
        path = self._path(hook, hook.key)
        live = self.session.acting.find(path)
        if live is None:
            return "replace"
        treatment = treatment_of(live, hook.manifest, self.addon, self.session.records)
        if treatment != "replace":
            return treatment
        going = live["metadata"].get("deletionTimestamp")
        if not going and (self._may_be_in_use(hook, event, live) or self._holds_data(hook.key, live)):
            return "update"
        self._delete(path, hook.key, live)
        return "replace"

    def write(self, hook: BundleObject, attempt: Attempt, treatment: Treatment) -> Manifest:
        """Create the hook, or apply it onto an object that stays and keeps what was made up. Returns the live one."""
        path, manifest = self._path(hook, hook.key), hook.manifest
        if treatment == "update" and hook.second and (staying := self.session.acting.find(path)):
            manifest, _kept = settled(manifest, hook.second, staying)
        metadata = manifest["metadata"]
        annotations = {**metadata["annotations"], HOOK_ATTEMPT_ANNOTATION: attempt.token}
        body = {**manifest, "metadata": {**metadata, "annotations": annotations}}
        if (own := time_to_live(body)) is not None:
            body["spec"] = {**body["spec"], TIME_TO_LIVE: max(own, _KEPT_SECONDS)}
        live: Manifest
        if treatment == "update":
            live = self.session.acting.apply(path, body, force=True).body
        else:
            live = self._create(path.rpartition("/")[0], body, attempt)
        for group, version, kind, _namespaced in kinds_brought([body]):
            self._served(group, version, kind)
        return live

    def find(self, hook: BundleObject, attempt: Attempt) -> Manifest | None:
        """The object of this very attempt."""
        live = self.session.acting.find(self._path(hook, attempt.key))
        return live if live and _is_of(live, attempt) else None

    def delete(self, hook: BundleObject, attempt: Attempt) -> None:
        """Unless it is to be kept, or data would go with it. :raises HookError: when it does not go."""
        live = self.find(hook, attempt)
        if live and not is_kept(live) and not self._holds_data(attempt.key, live):
            self._delete(self._path(hook, attempt.key), attempt.key, live)

    def let_expire(self, hook: BundleObject, attempt: Attempt) -> None:
        """Give a Job that has ended the time to live of its source."""
        own = time_to_live(hook.manifest)
        live = self.find(hook, attempt) if own is not None else None
        if live is None or not end_of(live) or time_to_live(live) == own:
            return
        patch = {"metadata": {"uid": live["metadata"]["uid"]}, "spec": {TIME_TO_LIVE: own}}
        try:
            self.session.acting.patch(self._path(hook, attempt.key), patch, content_type=MERGE_PATCH)
        except ApiError as error:
            if not error.not_found:
                raise

    def _may_be_in_use(self, hook: BundleObject, event: Event, live: Manifest) -> bool:
        """A password that an earlier try of the installation made up: a database may have been set up with it."""
        made_up = hook.key.group_kind == ("", "Secret") and hook.second is not None
        ours = (live["metadata"].get("labels") or {}).get(HOOK_LABEL) == self.addon
        return made_up and ours and event in EVENTS["install"]

    def _holds_data(self, key: ObjectKey, live: Manifest) -> bool:
        """Whether something protected would go with it: charts make a database a hook to have it before a migration."""
        if not may_take_along(key):
            return False
        uid, reason = live["metadata"]["uid"], volume_reason(live) if may_take_volumes(key) else ""
        if reason := reason or TakenAlong(self.session).by_uid([(key_of(live), uid)]).get(uid, ""):
            self.progress(f"{key} is not deleted: {reason}")
        return bool(reason)

    def _namespace(self, key: ObjectKey) -> str:
        """The render leaves it open for a kind that nothing but another hook's Job brings."""
        return key.namespace or self.session.directory.definition(self.addon).definition.namespace

    def _path(self, hook: BundleObject, key: ObjectKey) -> str:
        return path_of(self.resource(hook), self._namespace(key), key.name)

    def _create(self, collection: str, body: Manifest, attempt: Attempt) -> Manifest:
        """A new namespace takes no Pod until a controller has given it its default ServiceAccount."""
        until = time.monotonic() + min(self.seconds, self.session.timeouts.prerequisite)
        while True:
            try:
                return self.session.acting.create(collection, body, lambda live: _is_of(live, attempt), query=CREATE)
            except ApiError as error:
                too_early = 'serviceaccount "default" not found' in error.text
                if not too_early or time.monotonic() > until or self.renewal.lost.wait(self.session.timeouts.poll):
                    raise

    def _delete(self, path: str, key: ObjectKey, live: Manifest) -> None:
        client, uid = self.session.acting, live["metadata"]["uid"]

        def wanted(now: Manifest) -> bool:
            return now["metadata"]["uid"] == uid and not now["metadata"].get("deletionTimestamp")

        # Pods that still work have to be gone before the next ones start.
        delete_as_seen(client, path, wanted, "Background" if end_of(live) else cascade_of(key))
        left = wait_until_gone(
            client,
            path,
            uid,
            self.seconds,
            lambda text: self.progress(f"{key}: {text}"),
            self.renewal.lost,
            self.session.timeouts,
        )
        self.renewal.check()
        if left:
            raise HookError(
                f"was deleted and is still there after {self.seconds:.0f} s{held_by(left)}",
                hint="have what holds it let go; the next run goes on from here",
            )

    def _served(self, group: str, version: str, kind: str) -> Resource:
        timeouts = self.session.timeouts
        pace, title = Pace(timeouts.progress), describe_kind(group, version, kind)

        def rediscover(_resource: Resource | None, _elapsed: float) -> None:
            if pace.is_due():
                self.progress(f"waiting until {title} is served")
            self.session.rediscover()

        resource = poll_until(
            lambda: self.session.discovery.find(group, version, kind),
            lambda found: found is not None,
            timeout=min(self.seconds, timeouts.prerequisite),
            interval=timeouts.poll,
            on_retry=rediscover,
            sleep=self.renewal.lost.wait,
        )
        if resource is None:
            raise HookError(f"{title} is not served by this cluster", hint="install what brings it first")
        return resource


def _is_of(live: Manifest, attempt: Attempt) -> bool:
    metadata = live["metadata"]
    token = (metadata.get("annotations") or {}).get(HOOK_ATTEMPT_ANNOTATION)
    return bool(metadata["uid"] == attempt.uid if attempt.uid else token == attempt.token)
