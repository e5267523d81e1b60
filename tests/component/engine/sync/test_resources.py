"""Tests for preparing the Addon resources at the start of a run."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.resource import AddonResource
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.status import AddonStatus
from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import SOURCE_ANNOTATION
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import Intent
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.loader import load_definition_files
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.resources import (
    build_source_annotation,
    get_cluster_uid,
    reject_cluster_mismatches,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import Checkout
from tests.component.gitops import Repository
from tests.support.fake_run import FakeRun
from tests.support.loopback import Exchange, LoopbackServer

ACCOUNT = "system:serviceaccount:addons:target"


@contextmanager
def serve_namespace(statuses: dict[str, int]) -> Iterator[Callable[[str], Client]]:
    """Yield a client factory. The server responds to each impersonated account with the given status."""

    def respond(request: Exchange) -> None:
        status = statuses[request.headers.get("Impersonate-User", "")]
        text = 'namespaces "kube-system" is forbidden: User "me" cannot get resource "namespaces" in API group ""'
        error = {"kind": "Status", "code": status, "message": text if status == 403 else "server error"}
        body = {"metadata": {"uid": "one"}} if status == 200 else error
        request.reply(status, json.dumps(body).encode(), "application/json")

    with LoopbackServer(respond) as server:
        yield lambda account: Client(Credential(server.url), impersonate=account, retry_window=0)


@pytest.mark.parametrize(
    ("target", "caller", "uid", "warned"),
    [(200, 403, "one", False), (403, 200, "one", False), (403, 403, "", True)],
)
def test_reads_cluster_uid_with_any_permitted_identity(target: int, caller: int, uid: str, warned: bool) -> None:
    with serve_namespace({ACCOUNT: target, "": caller}) as client:
        actual, warning = get_cluster_uid(client(ACCOUNT), client(""))
    assert actual == uid
    assert bool(warning) == warned


@pytest.mark.parametrize(("target", "caller"), [(500, 200), (503, 200), (404, 200), (403, 500)])
def test_cluster_uid_errors_other_than_forbidden_are_raised(target: int, caller: int) -> None:
    """Otherwise a transient failure would let the run trust an Addon resource from another cluster."""
    with serve_namespace({ACCOUNT: target, "": caller}) as client, pytest.raises(ApiError):
        get_cluster_uid(client(ACCOUNT), client(""))


@pytest.mark.parametrize("intent", [Intent.SYNC, Intent.ORPHAN])
@pytest.mark.parametrize(
    ("recorded", "actual", "is_rejected"),
    [("one", "two", True), ("one", "one", False), ("", "one", False), ("one", "", False), ("", "", False)],
)
def test_rejects_addon_resource_from_another_cluster(
    tmp_path: Path, intent: Intent, recorded: str, actual: str, is_rejected: bool
) -> None:
    info = FakeRun(tmp_path / "run").info
    info.cluster_id, info.intents = actual, {"web": intent, "new": Intent.SYNC}
    # A run checks twice: before and after it loads the tombstones.
    for _ in range(2):
        reject_cluster_mismatches(info, {"web": AddonResource("web", status=AddonStatus(cluster=recorded))})
    assert info.intents == {"web": Intent.REJECT if is_rejected else intent, "new": Intent.SYNC}
    assert [invalid.code for invalid in info.invalid] == ([Code.CLUSTER_MISMATCH] if is_rejected else [])
    assert all("kube-system UID one, not two" in invalid.message for invalid in info.invalid)


def test_source_annotation_keeps_commit_while_definition_is_unchanged(repository: Repository) -> None:
    def get_commit(recorded: str, *, same_spec: bool = False) -> str:
        checkout = Checkout.open(str(repository.path))
        source = load_definition_files(checkout, "addons").valid["a"]
        annotations = {SOURCE_ANNOTATION: f"addons/a.yaml@{recorded}"} if recorded else {}
        spec: dict[str, Any] = {**source.definition.to_spec(), "syncRequest": 3} if same_spec else {}
        annotation = build_source_annotation(checkout, source, AddonResource("a", annotations=annotations, spec=spec))
        return annotation.removeprefix("addons/a.yaml@")

    definition = "name: a\nnamespace: web\ngit: {path: x}\n"
    first = repository.commit({"addons/a.yaml": definition})
    assert get_commit("") == first
    repository.commit({"other.yaml": ""})
    assert get_commit(first) == first
    changed = repository.commit({"addons/a.yaml": f"{definition}title: new\n"})
    assert get_commit(first) == changed
    # A shallow clone lacks the commit, so only the specs can be compared.
    assert get_commit("0" * 40) == changed
    assert get_commit("0" * 40, same_spec=True) == "0" * 40
