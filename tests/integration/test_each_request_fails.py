"""Whichever request of a sync fails for good: the error says whom it is about, and the next sync makes up for it."""

from __future__ import annotations

from collections.abc import Callable
from itertools import count

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.cluster import client
from ansible_collections.rendimiento.addons.plugins.module_utils.model.errors import AddonError
from tests.integration.engine import Bench, Engine
from tests.integration.fault_proxy import FaultProxy, no_faults
from tests.integration.kubectl import Kubectl
from tests.integration.objects import config_map
from tests.integration.scene import Scene

pytestmark = pytest.mark.long

NAME = "each-request-fails"


def errors_of(engine: Engine) -> list[str]:
    try:
        outcomes = [run.outcome for run in engine.run(check=False).values()]
    except AddonError as error:
        return [str(error)]
    return [text for outcome in outcomes for text in (outcome.error, outcome.unrecorded) if text]


def test_an_error_names_the_addon_or_else_the_server(
    new_bench: Callable[[str], Bench], proxy: FaultProxy, kubectl: Kubectl
) -> None:
    """Of a sync that resumes from a tombstone and changes an object, and of one that drops the record."""
    bench = new_bench(NAME)
    told: set[str] = set()

    def sync_with_failing_request(number: int) -> bool:
        """Whether the sync had that many."""
        bench.repository.commit()
        requests = count(1)
        proxy.plan = lambda _asked: "503" if next(requests) == number else "none"
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(client, "_tries", lambda _error: 1)
            told.update(errors_of(bench.engine(proxy.kubeconfig)))
        proxy.plan = no_faults
        if next(requests) <= number:
            return False
        # One that could not be given back would be waited for: its holder, this process, is alive.
        kubectl.run("delete", f"lease/addon-{NAME}", "--namespace=rendimiento-system", "--ignore-not-found")
        assert errors_of(bench.engine(proxy.kubeconfig)) == [], f"after request {number} failed"
        return True

    for number in count(1):
        bench.repository.addon(NAME, config_map("counts", data={"round": str(number)}), createNamespace=True)
        if not sync_with_failing_request(number):
            break
        live = kubectl.find("configmap", "counts", NAME)
        assert live and live["data"] == {"round": str(number)}
        bench.repository.undefine(NAME)
        sync_with_failing_request(number)
        assert kubectl.find("radd", NAME) is None

    assert {text.partition(": ")[0] for text in told} == {f"add-on {NAME}", f"https://127.0.0.1:{proxy.port}"}, told


def test_a_webhook_that_is_down_for_one_record_holds_up_no_other_addon(scene: Scene, kubectl: Kubectl) -> None:
    held_up, other = f"{NAME}-held-up", f"{NAME}-other"
    for name in (held_up, other):
        scene.repository.addon(name, config_map("wanted"), createNamespace=True)
    scene.repository.commit()
    rule = {"apiGroups": ["rendimiento.ai"], "apiVersions": ["*"], "resources": ["addons"], "operations": ["CREATE"]}
    webhook = {
        "name": "down.example.com",
        "clientConfig": {"url": "https://127.0.0.1:1"},
        "rules": [rule],
        "matchConditions": [{"name": "one-record", "expression": f"request.name == '{held_up}'"}],
        "sideEffects": "None",
        "admissionReviewVersions": ["v1"],
    }
    kind, version = "ValidatingWebhookConfiguration", "admissionregistration.k8s.io/v1"
    kubectl.create({"apiVersion": version, "kind": kind, "metadata": {"name": NAME}, "webhooks": [webhook]})
    try:
        scene.sync()
    finally:
        kubectl.run("delete", kind, NAME)
    assert kubectl.find("radd", held_up) is None
    assert kubectl.find("configmap", "wanted", other)
