"""A sync keeps a live value if the definition ignores the field, or if an autoscaler or a CA injector sets it."""

from __future__ import annotations

import base64
from collections.abc import Callable, Iterator
from dataclasses import dataclass

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import OWNER_LABEL
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.ownership.managed_fields import main_container, scale
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, deployment

ADDON = "ignored-fields"
WEBHOOKS = "ValidatingWebhookConfiguration"
CA_BUNDLE = base64.b64encode(b"-----BEGIN CERTIFICATE-----\n" + b"x" * 200).decode()
IGNORE = [
    {"kind": "ConfigMap", "name": "keys", "pointers": ["/data/updated", "/data/applied"]},
    {"kind": "ConfigMap", "name": "maps", "pointers": ["/data", "/metadata/labels"]},
    {"kind": "Deployment", "pointers": ["/spec/template/spec/containers/0/image"]},
]


def autoscaler(target: str) -> Object:
    reference = {"apiVersion": "apps/v1", "kind": "Deployment", "name": target}
    return {
        "apiVersion": "autoscaling/v2",
        "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": target},
        "spec": {"scaleTargetRef": reference, "minReplicas": 1, "maxReplicas": 9},
    }


def webhooks() -> Object:
    """Return two webhooks that match nothing. Only the first has a placeholder for its CA bundle."""
    common = {
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "rules": [{"apiGroups": ["none.example.com"], "apiVersions": ["v1"], "operations": ["*"], "resources": ["*"]}],
    }
    service = {"name": "missing", "namespace": "default"}
    return {
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": WEBHOOKS,
        "metadata": {"name": ADDON},
        "webhooks": [
            {**common, "name": "a.example.com", "clientConfig": {"service": service, "caBundle": ""}},
            {**common, "name": "b.example.com", "clientConfig": {"service": service}},
        ],
    }


def define(engine: Engine, *, late_replicas: bool) -> None:
    late = deployment("late-replicas")
    if not late_replicas:
        del late["spec"]["replicas"]
    engine.repository.addon(
        ADDON,
        config_map("keys", data={"updated": "1", "applied": "1", "managed": "1"}),
        config_map("maps", data={"a": "1", "b": "1"}, labels={"app": "1"}),
        deployment("image", replicas=0, image="first"),
        deployment("manual", replicas=0),
        deployment("autoscaled"),
        autoscaler("autoscaled"),
        late,
        autoscaler("late-replicas"),
        webhooks(),
        ignore=IGNORE,
        wait=0,
    )


def change_live_objects(kube: Kube) -> None:
    kube.patch("configmap", "keys", {"data": {"updated": "2"}}, ADDON, manager="other")
    kube.apply(config_map("keys", ADDON, {"applied": "2"}), manager="lambda", force=True)
    maps = {"data": {"added": "2", "b": "2"}, "metadata": {"labels": {"app": "2", "added": "2"}}}
    kube.patch("configmap", "maps", maps, ADDON, manager="other")
    image = [{"op": "replace", "path": "/spec/template/spec/containers/0/image", "value": "second"}]
    kube.patch("deployment", "image", image, ADDON, type="json", manager="kubectl-set")
    for name in ("manual", "autoscaled", "late-replicas"):
        scale(kube, name, ADDON, 2)
    bundles = [
        {"op": "add", "path": f"/webhooks/{index}/clientConfig/caBundle", "value": CA_BUNDLE} for index in (0, 1)
    ]
    kube.patch(WEBHOOKS, ADDON, bundles, type="json", manager="injector")


@dataclass(frozen=True)
class Previews:
    """The preview after the changes with its Markdown report, and the preview after the next sync."""

    first: Run
    report: str
    after_sync: Run


@pytest.fixture(scope="module", autouse=True)
def previews(new_engine: Callable[[], Engine], kube: Kube) -> Iterator[Previews]:
    engine = new_engine()
    define(engine, late_replicas=False)
    engine.sync().assert_synced()

    change_live_objects(kube)
    report = engine.directory / "preview.md"
    first = engine.preview(preview_file=report).assert_succeeded()
    engine.sync().assert_synced()
    after_sync = engine.preview().assert_succeeded()

    define(engine, late_replicas=True)
    engine.sync().assert_synced()
    yield Previews(first, report.read_text(), after_sync)
    kube.delete(WEBHOOKS, ADDON)


def test_keeps_ignored_fields_regardless_of_manager(kube: Kube) -> None:
    assert kube.get("configmap", "keys", ADDON)["data"] == {"updated": "2", "applied": "2", "managed": "1"}
    assert main_container(kube.get("deployment", "image", ADDON))["image"] == "second"


def test_preview_reports_ignored_fields_but_not_as_changes(previews: Previews) -> None:
    updated = [title for title, action in previews.first[ADDON].actions.items() if action == "update"]

    assert updated == [f"Deployment {ADDON}/manual"]
    assert "+  updated" not in previews.first.output
    assert f"ignores .data.applied (managed by lambda): {Code.IGNORE_RULE.template}" in previews.report
    assert f"ignores .data.updated (managed by other): {Code.IGNORE_RULE.template}" in previews.report


def test_keeps_all_keys_of_ignored_map(previews: Previews, kube: Kube) -> None:
    live = kube.get("configmap", "maps", ADDON)

    assert live["data"] == {"a": "1", "b": "2", "added": "2"}
    assert live["metadata"]["labels"] == {"app": "2", "added": "2", OWNER_LABEL: ADDON}
    assert f"ignores .data: {Code.IGNORE_RULE.template}" in previews.report


@pytest.mark.parametrize("name", ["autoscaled", "late-replicas"])
def test_leaves_replicas_to_autoscaler(kube: Kube, name: str) -> None:
    assert kube.get("deployment", name, ADDON)["spec"]["replicas"] == 2


def test_reverts_manual_scaling_without_autoscaler(kube: Kube) -> None:
    assert kube.get("deployment", "manual", ADDON)["spec"]["replicas"] == 0


@pytest.mark.case("B20")
def test_keeps_injected_ca_bundle_and_names_its_manager(previews: Previews, kube: Kube) -> None:
    live = kube.get(WEBHOOKS, ADDON)

    assert [webhook["clientConfig"]["caBundle"] for webhook in live["webhooks"]] == [CA_BUNDLE, CA_BUNDLE]
    field = ".webhooks[0].clientConfig.caBundle"
    assert f"ignores {field} (managed by injector): {Code.CA_BUNDLE_INJECTED.template}" in previews.report
    assert "webhooks[1]" not in previews.report


def test_ignored_fields_leave_nothing_pending(previews: Previews) -> None:
    assert not previews.after_sync.addons[ADDON]["pending"]
