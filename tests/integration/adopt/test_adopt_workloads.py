"""Running software is adopted from helm or kubectl without any change, and then follows git."""

from __future__ import annotations

import json
import shlex
import subprocess
from typing import Any

import pytest
import yaml

from tests.integration.adopt.sites import NO_VALIDATION, OWNER, Site, web
from tests.support.audit import Audit
from tests.support.chart_repository import ChartRepository
from tests.support.engine import Result
from tests.support.identities import RBAC_GROUP, rule
from tests.support.kube import Object, conditions, title, wait_until
from tests.support.objects import config_map, deployment, job, service

TOOL_METADATA = (
    "meta.helm.sh/release-name",
    "meta.helm.sh/release-namespace",
    "kubectl.kubernetes.io/last-applied-configuration",
    "app.kubernetes.io/managed-by",
)
VARIABLES = [{"name": "LEVEL", "value": "info"}, {"name": "LEGACY", "value": "on"}]
KINDS = ("deployments", "statefulsets", "daemonsets", "jobs", "services", "configmaps", "clusterroles", "pods")


def build_objects(site: Site, variables: Any) -> list[Object]:
    """Return objects of the kinds whose defaults and counters differ most. Their pods inherit the label."""
    store, agent = deployment("store") | {"kind": "StatefulSet"}, deployment("agent") | {"kind": "DaemonSet"}
    pvc = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    store["spec"] |= {"replicas": 0, "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": pvc}]}
    del agent["spec"]["replicas"]
    workloads = [web(variables), store, agent]
    for workload in workloads:
        workload["spec"]["template"]["metadata"]["labels"]["part-of"] = site.name
    role: Object = {"apiVersion": f"{RBAC_GROUP}/v1", "kind": "ClusterRole", "metadata": {"name": site.name}}
    role["rules"] = [rule("", "pods", "get")]
    return site.labeled(*workloads, job("once"), service("web"), config_map("settings"), role)


def snapshot(site: Site) -> dict[str, Object]:
    """Return the live objects with UID and generation, but without status and ownership metadata."""
    objects = [live for kind in KINDS for live in site.kube.list(kind, site.selector, site.name)]
    for live in objects:
        live.pop("status", None)
        metadata = live["metadata"]
        metadata |= {"managedFields": None, "resourceVersion": None}
        for part in ("labels", "annotations"):
            metadata[part] = {k: v for k, v in metadata.get(part, {}).items() if k not in (OWNER, *TOOL_METADATA)}
    return {title(live): live for live in objects}


def is_rolled_out(site: Site) -> bool:
    agent = site.get("daemonset", "agent")["status"]
    web_available = conditions(site.get("deployment", "web")).get("Available") == "True"
    return bool(web_available and 0 < agent["numberReady"] == agent["desiredNumberScheduled"])


def adopt_without_changes(site: Site, audit: Audit, **options: Any) -> Result:
    """Adopt and sync the software, and assert that only its ownership changes."""
    wait_until(lambda: is_rolled_out(site), "the workloads are ready")
    before, mark = snapshot(site), audit.mark()
    assert any(name.startswith("Pod ") for name in before)

    result = site.adopt(**options)

    assert result["verified"], result
    # A selector searches all kinds, including those whose API servers other tests have broken.
    warnings = [text for text in result.get("warnings", []) if "could not be listed" not in text]
    assert (result["counts"], warnings) == ({"adopt": 7, "unchanged": 1}, [])
    assert not audit.since(mark).writes

    assert site.sync().assert_synced().counts(site.name)["adopted"] == 7
    assert snapshot(site) == before
    settings = site.get("configmap", "settings")["metadata"]
    assert (settings["labels"], settings.get("annotations")) == ({"part-of": site.name, OWNER: site.name}, None)
    assert [entry["manager"] for entry in settings["managedFields"]] == ["rendimiento-addons"]
    assert set(site.engine.preview()[site.name].actions.values()) == {"unchanged"}
    return result


def assert_sync_removes_legacy_variable(site: Site) -> None:
    site.sync().assert_synced()
    live = site.get("deployment", "web")
    assert live["spec"]["template"]["spec"]["containers"][0]["env"] == VARIABLES[:1]
    assert not set(TOOL_METADATA) & live["metadata"]["annotations"].keys()


@pytest.mark.parametrize(
    "client_side",
    [
        pytest.param(False, id="default", marks=pytest.mark.smoke),
        pytest.param(True, id="client-side", marks=pytest.mark.long),
    ],
)
def test_helm_release_is_adopted_unchanged_and_then_follows_git(
    site: Site, charts: ChartRepository, audit: Audit, client_side: bool
) -> None:
    # Helm 4 uses server-side apply by default. Helm 3 supports only client-side updates.
    version = subprocess.check_output([site.cluster.binaries["helm"], "version", "--short"], text=True)
    helm3 = version.startswith("v3.")
    flags = ["--server-side=false"] if client_side and not helm3 else []
    template = yaml.safe_dump_all(build_objects(site, "VARIABLES")).replace(
        "VARIABLES", "{{ toJson .Values.variables }}"
    )
    archive = charts.add(site.name, "1.2.3", {"templates/all.yaml": template, "values.yaml": "unused: 1"})
    site.helm("install", site.name, str(archive), NO_VALIDATION, *flags, values={"variables": VARIABLES})
    [entry] = site.get("configmap", "settings")["metadata"]["managedFields"]
    assert (entry["manager"], entry["operation"]) == ("helm", "Update" if client_side or helm3 else "Apply")

    result = adopt_without_changes(site, audit, release=site.name, chart_repo=charts.url)

    assert site.read()["helm"] == {"repo": charts.url, "chart": site.name, "version": "1.2.3"}
    assert site.read()["values"] == {"variables": VARIABLES}
    before = snapshot(site)
    [[handover]] = [step["commands"] for step in result["handover"]]
    site.kube.kubectl(*shlex.split(handover)[1:])
    assert (site.kube.list("secrets", namespace=site.name), snapshot(site)) == ([], before)
    site.redefine(values={"variables": VARIABLES[:1]})
    assert_sync_removes_legacy_variable(site)


@pytest.mark.parametrize("verb", ["apply", pytest.param("create", marks=pytest.mark.long)])
def test_kubectl_objects_are_adopted_unchanged_and_then_follow_git(site: Site, audit: Audit, verb: str) -> None:
    manifests = json.dumps({"apiVersion": "v1", "kind": "List", "items": build_objects(site, VARIABLES)})
    site.kube.kubectl(verb, "--namespace", site.name, "--validate=false", "--filename=-", text=manifests)

    result = adopt_without_changes(site, audit, selector=site.selector)

    assert [step["tool"] for step in result["handover"]] == ["kubectl"]
    assert "clusterIP" not in site.read(f"{site.name}/service-web.yaml")["spec"]
    assert "controller-uid" not in str(site.read(f"{site.name}/job-once.yaml"))
    file = f"{site.name}/deployment-web.yaml"
    manifest = site.read(file)
    assert manifest["metadata"] == {"name": "web", "namespace": site.name, "labels": {"part-of": site.name}}
    manifest["spec"]["template"]["spec"]["containers"][0]["env"].pop()
    site.engine.repository.write(file, [manifest])
    assert_sync_removes_legacy_variable(site)
