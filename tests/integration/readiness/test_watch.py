"""ReadinessWatcher tracks objects on a real API server, also when watches break or are forbidden."""

from __future__ import annotations

import re
import threading
import uuid
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import OWNER_LABEL
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import (
    ConnectionOptions,
    Credential,
    resolve_credentials,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import Discovery, fetch_discovery
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.kstatus import Readiness
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.watcher import ReadinessWatcher
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import (
    Manifest,
    ObjectKey,
    get_object_key,
)
from local_cluster import Cluster
from tests.integration.readiness.manifests import with_spec
from tests.integration.readiness.tcp_relay import TcpRelay
from tests.support.audit import Audit
from tests.support.kube import Kube, KubeError, wait_until
from tests.support.objects import config_map, deployment, job, namespace, persistent_volume_claim, secret, service
from tests.support.timeouts import FAST_TIMEOUTS

ADDON = "ready-watched"
READY = Readiness("ready")
MISSING = Readiness("waiting", "the object does not exist")
DEADLINE = 60.0
# Pod checks would add requests, and details to the messages.
TIMEOUTS = replace(FAST_TIMEOUTS, pod_check=DEADLINE, progress_change=0.0)


@dataclass(frozen=True)
class Sandbox:
    """The namespace of one test."""

    name: str
    kube: Kube
    credential: Credential
    discovery: Discovery
    cert_dir: Path

    def apply(self, manifest: Manifest) -> ObjectKey:
        """Apply an object with the add-on's label."""
        metadata = {**manifest["metadata"], "namespace": self.name, "labels": {OWNER_LABEL: ADDON}}
        manifest = {**manifest, "metadata": metadata}
        self.kube.apply(manifest, force=True)
        return get_object_key(manifest)

    def unready(self, count: int) -> list[ObjectKey]:
        """Create Deployments whose pods crash, and wait until their status has settled."""
        keys = [self.apply(deployment(f"app-{number}", outcome="unready")) for number in range(count)]
        wait_until(
            lambda: all(live["status"].get("updatedReplicas") for live in self.kube.list("deploy", "", self.name)),
            "the Deployments have their pods",
        )
        return keys

    def patch(self, key: ObjectKey, patch: Manifest) -> None:
        self.kube.patch(key.kind, key.name, patch, self.name)

    def fix(self, *keys: ObjectKey) -> None:
        """Let unready Deployments become ready."""
        for key in keys:
            self.patch(key, {"spec": {"template": {"metadata": {"labels": {"test.io/outcome": None}}}}})

    def watch(self, *keys: ObjectKey, host: str = "", user: str = "", **options: Any) -> ReadinessWatcher:
        """Return a watcher that tracks these objects."""
        credential = replace(self.credential, host=host or self.credential.host)
        client = Client(credential, impersonate=user, cert_dir=self.cert_dir, timeouts=TIMEOUTS)
        watcher = ReadinessWatcher(client, lambda: self.discovery, addon=ADDON, timeouts=TIMEOUTS, **options)
        for key in keys:
            watcher.track(key, "v1")
        return watcher


@pytest.fixture(scope="module")
def credential(cluster: Cluster) -> Credential:
    return resolve_credentials(ConnectionOptions(kubeconfig=str(cluster.kubeconfig)))


@pytest.fixture(scope="module")
def discovery(credential: Credential, tmp_path_factory: pytest.TempPathFactory) -> Discovery:
    return fetch_discovery(Client(credential, cert_dir=tmp_path_factory.mktemp("pem")))


@pytest.fixture
def sandbox(kube: Kube, credential: Credential, discovery: Discovery, tmp_path: Path) -> Sandbox:
    name = f"ready-watch-{uuid.uuid4().hex[:8]}"
    kube.create(namespace(name))
    return Sandbox(name, kube, credential, discovery, tmp_path)


def wait(watcher: ReadinessWatcher, *keys: ObjectKey, timeout: float = DEADLINE) -> list[Readiness]:
    states = watcher.wait(keys, timeout, lambda _: None)
    return [states[key] for key in keys]


def wait_for_message(watcher: ReadinessWatcher, text: str, *keys: ObjectKey) -> None:
    wait_until(
        lambda: all(text in watcher.get_readiness(key).message for key in keys), f"the message contains {text!r}"
    )


def watch_threads() -> set[threading.Thread]:
    return {thread for thread in threading.enumerate() if thread.name == "readiness"}


def account_with_verbs(sandbox: Sandbox, verbs: Sequence[str]) -> str:
    """Grant the default service account these verbs on Deployments, and return its user name."""
    role = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": {"name": "reader"}}
    sandbox.apply({**role, "rules": [{"apiGroups": ["apps"], "resources": ["deployments"], "verbs": verbs}]})
    subject = {"kind": "ServiceAccount", "name": "default", "namespace": sandbox.name}
    reference = {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "reader"}
    sandbox.apply({**role, "kind": "RoleBinding", "subjects": [subject], "roleRef": reference})
    user, path = f"system:serviceaccount:{sandbox.name}:default", f"/apis/apps/v1/namespaces/{sandbox.name}/deployments"

    def is_granted() -> bool:
        try:
            return bool(sandbox.kube.request("GET", f"{path}/app-0", headers={"Impersonate-User": user}))
        except KubeError:
            return False

    wait_until(is_granted, "the role takes effect")
    return user


def test_one_watch_serves_all_objects_of_a_kind_and_progress_names_three(sandbox: Sandbox, audit: Audit) -> None:
    keys, mark = sandbox.unready(5), audit.mark()
    lines: list[str] = []

    def fix_after_first_line(line: str) -> None:
        if not lines:
            sandbox.fix(*keys)
        lines.append(line)

    with sandbox.watch(*keys) as watcher:
        wait_for_message(watcher, "0 of 1", *keys)
        states = watcher.wait(keys, DEADLINE, fix_after_first_line)

    assert states == dict.fromkeys(keys, READY)
    expected = rf"waiting for 5 of 5 objects, \d+s: Deployment {sandbox.name}/app-0 \(0 of 1 replicas.*, and 2 more"
    assert re.fullmatch(expected, lines[0])

    def reads() -> list[str]:
        return [
            request.verb
            for request in audit.since(mark)
            if request.resource == "deployments" and not request.has_write_verb
        ]

    wait_until(lambda: "watch" in reads(), "the API server has logged the watch")
    assert reads().count("watch") == 1
    # The first objects may be read before the others are tracked.
    assert len(reads()) <= 4


def test_watch_resumes_after_dropped_connections(sandbox: Sandbox) -> None:
    [key] = sandbox.unready(1)

    with TcpRelay(sandbox.credential.host) as relay, sandbox.watch(key, host=relay.url) as watcher:
        for _ in range(3):
            wait_until(relay.drop_connections, "the client has connected")
            assert watcher.get_readiness(key).state == "waiting"
        sandbox.fix(key)
        assert wait(watcher, key) == [READY]


def test_unreachable_api_server_does_not_fail_the_wait(sandbox: Sandbox) -> None:
    [key] = sandbox.unready(1)

    with TcpRelay(sandbox.credential.host) as relay, sandbox.watch(key, host=relay.url) as watcher:
        wait_for_message(watcher, "0 of 1 replicas", key)
        relay.down = True
        relay.drop_connections()
        wait_for_message(watcher, "cannot reach", key)
        assert watcher.get_readiness(key).state == "waiting"
        relay.down = False
        sandbox.fix(key)
        assert wait(watcher, key) == [READY]


@pytest.mark.parametrize("verbs", [["get", "list"], ["get"]], ids="-".join)
def test_objects_are_polled_without_permission_to_watch(sandbox: Sandbox, verbs: list[str]) -> None:
    keys = sandbox.unready(2)

    with sandbox.watch(*keys, user=account_with_verbs(sandbox, verbs)) as watcher:
        wait_for_message(watcher, "0 of 1 replicas", *keys)
        sandbox.fix(*keys)
        assert wait(watcher, *keys) == [READY, READY]


def test_unreadable_object_counts_as_failed(sandbox: Sandbox) -> None:
    key, user = sandbox.apply(deployment("app", replicas=0)), f"system:serviceaccount:{sandbox.name}:default"

    with sandbox.watch(key, user=user) as watcher:
        states = wait(watcher, key)

    message = f'cannot read the object: user "{user}" cannot get deployments.apps in namespace {sandbox.name}'
    assert states == [Readiness("failed", message)]


def test_object_that_loses_its_label_is_still_tracked(sandbox: Sandbox) -> None:
    [key] = sandbox.unready(1)

    with sandbox.watch(key) as watcher:
        wait_for_message(watcher, "0 of 1 replicas", key)
        sandbox.patch(key, {"metadata": {"labels": {OWNER_LABEL: None}}})
        sandbox.fix(key)
        assert wait(watcher, key) == [READY]


def test_unlabeled_object_is_distinguished_from_missing_object(sandbox: Sandbox) -> None:
    sandbox.kube.create(service("unlabeled", sandbox.name))
    keys = [get_object_key(service(name, sandbox.name)) for name in ("unlabeled", "missing")]

    with sandbox.watch(*keys) as watcher:
        assert wait(watcher, *keys, timeout=0) == [READY, MISSING]


def test_object_deleted_during_the_wait_is_reported_as_missing(sandbox: Sandbox) -> None:
    [key] = sandbox.unready(1)

    with sandbox.watch(key) as watcher:
        wait_for_message(watcher, "0 of 1 replicas", key)
        sandbox.kube.delete("deployment", key.name, sandbox.name)
        wait_until(lambda: watcher.get_readiness(key) == MISSING, "the deletion is noticed")


def test_tracking_an_object_again_discards_its_previous_state(sandbox: Sandbox) -> None:
    key = sandbox.apply(deployment("app", replicas=0))

    with sandbox.watch(key) as watcher:
        assert wait(watcher, key) == [READY]
        sandbox.apply(deployment("app", outcome="unready"))
        watcher.track(key, "v1")
        assert watcher.get_readiness(key).state == "waiting"
        assert wait(watcher, key, timeout=0.2)[0].state == "waiting"


def test_objects_can_be_added_to_a_running_watch(sandbox: Sandbox) -> None:
    keys = []
    with sandbox.watch() as watcher:
        for number in range(3):
            for manifest in (deployment(f"app-{number}"), service(f"app-{number}")):
                keys.append(sandbox.apply(manifest))
                watcher.track(keys[-1], "v1")
        assert wait(watcher, *keys) == [READY] * len(keys)


def test_failed_job_ends_the_wait_for_other_objects(sandbox: Sandbox) -> None:
    keys = []
    for outcome in ("hang", "fail"):
        manifest = with_spec(job(outcome), backoffLimit=0)
        manifest["spec"]["template"]["metadata"] = {"labels": {"test.io/outcome": outcome}}
        keys.append(sandbox.apply(manifest))

    def fail_if_still_waiting(line: str) -> None:
        assert "waiting for 1 of 2" not in line, "the wait continued after the failure"

    with sandbox.watch(*keys) as watcher:
        wait_for_message(watcher, "0 of 1 completed", keys[0])
        states = watcher.wait(keys, DEADLINE, fail_if_still_waiting)

    assert [states[key] for key in keys] == [
        Readiness("waiting", "0 of 1 completed"),
        Readiness("failed", "Job has reached the specified backoff limit"),
    ]


def test_unbound_pvc_is_ready_only_if_it_waits_for_its_first_consumer(sandbox: Sandbox) -> None:
    head = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": sandbox.name}}
    sandbox.kube.create({**head, "provisioner": "example.com/none", "volumeBindingMode": "WaitForFirstConsumer"})
    keys = [
        sandbox.apply(with_spec(persistent_volume_claim(name, volume=""), storageClassName=name))
        for name in (sandbox.name, "missing")
    ]

    with sandbox.watch(*keys) as watcher:
        assert wait(watcher, *keys, timeout=0) == [
            Readiness("ready", "the PVC is waiting for its first consumer"),
            Readiness("waiting", "the PVC is not bound"),
        ]


@pytest.mark.parametrize("event", ["changed", "missing"])
def test_watch_event_during_a_readiness_check_is_not_lost(sandbox: Sandbox, event: str) -> None:
    first, second = (sandbox.apply(config_map(name)) for name in ("first", "second"))

    def check_readiness(live: Manifest) -> Readiness:
        if get_object_key(live) == second and live["data"]["key"] == "value":
            if event == "missing":
                sandbox.kube.delete("configmap", "second", sandbox.name)
            else:
                sandbox.patch(second, {"data": {"key": "changed"}})
            # Events arrive in order, so the watch has seen the event above once it has seen this one.
            sandbox.patch(first, {"data": {"key": "seen"}})
            wait_for_message(watcher, "seen", first)
        return Readiness("waiting", live["data"]["key"])

    with sandbox.watch(first, check_readiness=check_readiness, skip_check=lambda _: False) as watcher:
        wait_for_message(watcher, "value", first)
        watcher.track(second, "v1")
        # Without the event, the change would be noticed only when the watch is renewed after 30 seconds.
        expected = MISSING if event == "missing" else Readiness("waiting", "changed")
        wait_until(lambda: watcher.get_readiness(second) == expected, "the event is noticed", 20)


def test_secrets_are_ready_without_being_read(sandbox: Sandbox, audit: Audit) -> None:
    key = sandbox.apply(secret("token", data={"token": "swordfish"}))
    mark = audit.mark()

    with sandbox.watch(key) as watcher:
        assert wait(watcher, key) == [READY]

    assert not [request for request in audit.since(mark) if request.resource == "secrets"]


def test_leaving_the_block_ends_an_idle_watch(sandbox: Sandbox) -> None:
    before, key = watch_threads(), sandbox.apply(config_map("idle"))

    def check_readiness(live: Manifest) -> Readiness:
        return Readiness("waiting", live["data"]["key"])

    with sandbox.watch(key, check_readiness=check_readiness, skip_check=lambda _: False) as watcher:
        wait_for_message(watcher, "value", key)
        sandbox.patch(key, {"data": {"key": "seen by the watch"}})
        wait_for_message(watcher, "seen by the watch", key)
        assert len(watch_threads() - before) > 1

    assert not watch_threads() - before


def test_stop_event_ends_the_wait_and_all_threads(sandbox: Sandbox) -> None:
    before, stop = watch_threads(), threading.Event()
    [key] = sandbox.unready(1)

    with sandbox.watch(key, stop=stop) as watcher:
        wait_for_message(watcher, "0 of 1 replicas", key)
        assert watcher.wait([key], DEADLINE, lambda _: stop.set())[key].state == "waiting"
        wait_until(lambda: not watch_threads() - before, "the threads have ended", 20)
