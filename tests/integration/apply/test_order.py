"""Objects are applied after their dependencies, and a broken object blocks only its dependents."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from tests.integration.apply.manifests import (
    applied_at,
    depending_on,
    in_version,
    live_objects,
    ready_at,
    service_account,
    slow_to_start,
    with_container,
    with_spec,
    with_versions,
)
from tests.integration.apply.webhooks import dead_service, removed_afterwards
from tests.support.engine import Engine
from tests.support.kube import Kube, Object, conditions
from tests.support.objects import (
    config_map,
    custom_resource,
    custom_resource_definition,
    deployment,
    namespace,
    secret,
    service,
)
from tests.support.timeouts import FAST_TIMEOUTS

# The components of an image registry, with their kinds and dependencies.
PARTS: dict[str, tuple[str, list[str]]] = {
    "database": ("StatefulSet", []),
    "redis": ("StatefulSet", []),
    "registry": ("Deployment", ["redis"]),
    "core": ("Deployment", ["database", "redis"]),
    "jobservice": ("Deployment", ["core", "redis"]),
    "portal": ("Deployment", ["core"]),
    "entrance": ("Ingress", ["core", "portal"]),
}
LAYERS = (
    {"Namespace {0}"},
    {"ConfigMap {0}/settings", "Secret {0}/passwords", "ServiceAccount {0}/parts", "Service {0}/core"},
    {"StatefulSet {0}/database", "StatefulSet {0}/redis"},
    {"Deployment {0}/core", "Deployment {0}/registry"},
    {"Deployment {0}/jobservice", "Deployment {0}/portal"},
    {"Ingress {0}/entrance"},
)


def stack(name: str, *, broken: str = "") -> list[Object]:
    """Return the objects of the stack in the reverse of the order in which they must be applied."""
    parts = []
    for part, (kind, dependencies) in reversed(PARTS.items()):
        manifest = ingress(part) if kind == "Ingress" else workload(kind, part, broken=part == broken)
        parts.append(depending_on(manifest, *(f"apps/{PARTS[other][0]}/{name}/{other}" for other in dependencies)))
    passwords = secret("passwords", data={"database": f"swordfish-{name}"})
    return [*parts, service("core"), service_account("parts"), passwords, config_map("settings")]


def workload(kind: str, name: str, *, broken: bool) -> Object:
    manifest = with_container(
        slow_to_start(deployment(name, outcome="unready" if broken else "")),
        env=[{"name": "PASSWORD", "valueFrom": {"secretKeyRef": {"name": "passwords", "key": "database"}}}],
        envFrom=[{"configMapRef": {"name": "settings"}}],
    )
    manifest["spec"]["template"]["spec"]["serviceAccountName"] = "parts"
    if kind == "StatefulSet":
        return with_spec({**manifest, "kind": kind}, serviceName=name)
    # The broken part fails by its own deadline, because a short `wait` would also apply to the healthy parts.
    return with_spec(manifest, progressDeadlineSeconds=1) if broken else manifest


def ingress(name: str) -> Object:
    spec = {"defaultBackend": {"service": {"name": "core", "port": {"number": 80}}}}
    return {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": name}, "spec": spec}


def titles(name: str, *layers: set[str]) -> set[str]:
    return {title.format(name) for layer in layers for title in layer}


def existing(kube: Kube, name: str) -> set[str]:
    kinds = ("configmaps", "secrets", "serviceaccounts", "services", "statefulsets", "deployments", "ingresses")
    return titles(name, *LAYERS) & set(live_objects(kube, name, "namespaces", *kinds))


def assert_waited_for_dependencies(kube: Kube, name: str, written: dict[str, int], *parts: str) -> None:
    for part in parts:
        kind, dependencies = PARTS[part]
        for other in dependencies:
            assert ready_at(kube, name, other) < written[f"{kind} {name}/{part}"], f"{part} did not wait for {other}"


def test_stack_is_applied_in_the_previewed_and_printed_order(engine: Engine, kube: Kube) -> None:
    name, preview_file = "apply-stack", engine.directory / "preview.md"
    engine.repository.addon(name, *stack(name))

    engine.preview(preview_file=preview_file).assert_succeeded()
    assert not existing(kube, name)
    run = engine.sync().assert_synced()

    assert existing(kube, name) == titles(name, *LAYERS)
    written = applied_at(run[name])
    assert_waited_for_dependencies(kube, name, written, *PARTS)
    used_by_pods = titles(name, LAYERS[1]) - {f"Service {name}/core"}
    assert max(written[title] for title in used_by_pods) < min(written[title] for title in titles(name, *LAYERS[2:]))
    previewed = [line for line in preview_file.read_text().splitlines() if line.startswith("- layer ")]
    for number, (layer, line) in enumerate(zip(LAYERS, previewed, strict=True), 1):
        assert line.startswith(f"- layer {number}: ")
        assert all(title in line for title in titles(name, layer))
        [printed] = (text for text in run.output.splitlines() if text.startswith(f"{name}: layer {number}: "))
        assert set(printed.partition(f"layer {number}: ")[2].split(", ")) == titles(name, layer)


@pytest.mark.long
def test_broken_workload_blocks_only_its_dependents_until_it_is_fixed(engine: Engine, kube: Kube) -> None:
    name = "apply-broken-stack"
    core, blocked = f"Deployment {name}/core", titles(name, *LAYERS[4:])
    engine.repository.addon(name, *stack(name, broken="core"))

    first = engine.sync()

    assert kube.get("deployment", "registry", name)["status"]["readyReplicas"] == 1
    assert conditions(kube.addon(name)) == {"Synced": "False", "Healthy": "False", "Ready": "False"}
    assert {title for title, state in kube.inventory(name).items() if state == "pending"} == blocked
    assert all(title in kube.addon(name)["status"]["message"] for title in blocked)

    second = engine.sync()

    assert not second.requests.writes.on_objects
    assert existing(kube, name) == titles(name, *LAYERS[:4])
    for run in (first, second):
        assert run.phases == {name: "Error"}
        assert run.reason(name) == Code.NOT_READY
        assert run.addons[name]["blocked_objects"] == [
            {"object": title, "reason": Code.WAITING_FOR_OBJECT, "message": f"blocked by {core}"}
            for title in sorted(blocked)
        ]
        assert f"{core} (" in run.message(name)
        assert all(f"{title} (blocked by {core})" in run.message(name) for title in blocked)

    engine.repository.addon(name, *stack(name))
    fixed = replace(engine, timeouts=replace(FAST_TIMEOUTS, rollout_grace=60)).sync().assert_synced()

    assert existing(kube, name) == titles(name, *LAYERS)
    assert_waited_for_dependencies(kube, name, applied_at(fixed[name]), "jobservice", "portal", "entrance")
    assert not fixed.addons[name]["blocked_objects"]


def test_pod_and_token_are_applied_after_their_service_account(engine: Engine, kube: Kube) -> None:
    """The API server rejects a pod without its service account, and the token controller deletes such a token."""
    name = "apply-service-account"
    kube.create(namespace(name))
    pod_spec = {"serviceAccountName": "worker", "containers": [{"name": "main", "image": "none"}]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "one"}, "spec": pod_spec}
    metadata = {"name": "token", "annotations": {"kubernetes.io/service-account.name": "worker"}}
    token = {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "type": "kubernetes.io/service-account-token"}
    late_account = depending_on(service_account("worker"), f"apps/Deployment/{name}/slow")
    engine.repository.addon(name, pod, token, late_account, slow_to_start(deployment("slow")), namespace=name)

    run = engine.sync().assert_synced()[name]

    assert run.item(f"Pod {name}/one").reason == Reason(
        Code.PREREQUISITE_PENDING, object=f"ServiceAccount {name}/worker"
    )
    assert applied_at(run)[f"ServiceAccount {name}/worker"] < applied_at(run)[f"Secret {name}/token"]
    assert kube.find("secret", "token", name)


@pytest.mark.long
def test_conversion_webhook_backend_is_applied_while_conversion_fails(engine: Engine, kube: Kube) -> None:
    name, group = "apply-conversion", "conversion.apply.test"
    webhook = {"conversionReviewVersions": ["v1"], "clientConfig": {"service": {"name": "hook", "namespace": name}}}
    crd = with_versions(custom_resource_definition(group, "Converted"), "v1beta1", "v1")
    crd = with_spec(crd, conversion={"strategy": "Webhook", "webhook": webhook})
    objects = [crd, in_version(custom_resource(group, "Converted", "old", size=1), "v1beta1"), dead_service()]

    with removed_afterwards(kube, "crd", crd["metadata"]["name"]):
        engine.repository.addon(name, *objects, deployment("hook"))
        first = engine.sync()[name]
        engine.repository.addon(name, *objects, deployment("hook", image="fixed"))
        second = engine.sync()[name]

    applied = {item.key.kind for item in first.result.applied}
    assert applied == {"Namespace", "CustomResourceDefinition", "Service", "Deployment"}
    assert f"Converted {name}/old: conversion webhook for" in first.error
    assert list(applied_at(second)) == [f"Deployment {name}/hook"]
