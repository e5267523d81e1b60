"""Charts render as they do under `helm install`: test hooks, duplicate keys, capabilities and release state."""

from __future__ import annotations

import json
import subprocess

import pytest

from local_cluster import Cluster
from tests.integration.render.chart_directories import chart_addon
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import config_map, custom_resource, custom_resource_definition, namespace

TEST_PODS = """
{{- range $name, $hook := .Values.hooks }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}
  annotations: {helm.sh/hook: {{ $hook | quote }}}
spec: {restartPolicy: Never, containers: [{name: main, image: none}]}
{{- end }}
"""
DUPLICATE_KEYS = """\
apiVersion: v1
kind: ConfigMap
metadata:
  name: duplicates
  labels:
    x: one
    x: one
data:
  k: a
  k: b
"""
CAPABILITIES = """
{{- $served := .Capabilities.APIVersions.Has "policy/v1/PodDisruptionBudget" }}
apiVersion: {{ if $served }}policy/v1{{ else }}policy/v1beta1{{ end }}
kind: PodDisruptionBudget
metadata: {name: chosen}
spec: {minAvailable: 1, selector: {matchLabels: {app: none}}}
---
apiVersion: {{ if .Capabilities.APIVersions.Has "policy/v1" }}v1{{ else }}v0{{ end }}
kind: ConfigMap
metadata: {name: group}
{{- if semverCompare ">=1.99-0" .Capabilities.KubeVersion.Version }}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: future}
{{- end }}
"""


@pytest.mark.smoke
@pytest.mark.case("B04")
def test_sync_skips_test_hooks_and_unknown_hooks_of_a_chart(engine: Engine, kube: Kube) -> None:
    """A test hook with a second event runs for that event. An object in `tests/` need not be a hook."""
    addon = "render-tests"
    hooks = {"test": "test", "legacy": "test-success", "both": "post-install, test", "unknown": "after-lunch"}
    files = {"templates/tests/pods.yaml": TEST_PODS, "templates/tests/data.yaml": json.dumps(config_map("data"))}
    objects = {f"Namespace {addon}", f"ConfigMap {addon}/data"}
    chart_addon(engine.repository, addon, files, values={"hooks": hooks}, skipHooks=True)

    preview = engine.preview()

    assert preview[addon].actions.keys() == objects
    assert [name for name in hooks if f"Pod {addon}/{name}" in preview.output] == ["both"]
    assert any("skipping unknown hook" in line and "after-lunch" in line for line in preview.output.splitlines())

    engine.repository.define(addon, values={"hooks": hooks})
    run = engine.sync(diff=True).assert_synced()

    assert kube.inventory(addon).keys() == objects
    hook_runs = kube.addon(addon)["status"]["hookRuns"]
    assert [(hook["event"], hook["name"]) for hook in hook_runs] == [("post-install", f"Pod {addon}/both")]
    assert {request.name for request in run.requests.writes if request.resource == "pods"} == {"both"}


@pytest.mark.case("B05")
@pytest.mark.long
def test_duplicate_key_in_a_chart_warns_and_uses_the_value_that_helm_installs(
    engine: Engine, kube: Kube, cluster: Cluster
) -> None:
    """Other sources reject duplicate keys, but published charts contain them and Helm installs those."""
    addon, reference = "render-chart-keys", "render-chart-keys-helm"
    chart_addon(engine.repository, addon, {"templates/a.yaml": DUPLICATE_KEYS})
    kube.create(namespace(reference))
    install = [str(cluster.binaries["helm"]), "install", addon, str(engine.repository.path / addon)]
    options = [f"--kubeconfig={cluster.kubeconfig}", f"--namespace={reference}"]
    subprocess.run([*install, *options], check=True, capture_output=True, timeout=60)

    run = engine.sync().assert_synced()

    actual, expected = (kube.get("configmap", "duplicates", name) for name in (addon, reference))
    assert actual["data"] == expected["data"]
    assert actual["metadata"]["labels"]["x"] == expected["metadata"]["labels"]["x"]
    assert 'duplicate key "data.k"; the last value is used' in run.output


@pytest.mark.case("B06")
def test_chart_selects_api_versions_by_the_capabilities_of_the_cluster(engine: Engine, kube: Kube) -> None:
    addon = "render-capabilities"
    kube.create(namespace(addon))
    chart_addon(engine.repository, addon, {"templates/a.yaml": CAPABILITIES}, namespace=addon)

    run = engine.preview().assert_succeeded()

    assert {str(item.key): (item.version, item.action, item.verdict) for item in run[addon].plan.items} == {
        f"PodDisruptionBudget {addon}/chosen": ("v1", "create", "verified"),
        f"ConfigMap {addon}/group": ("v1", "create", "verified"),
    }


def test_release_is_an_install_only_in_the_first_sync(engine: Engine, kube: Kube) -> None:
    addon = "render-release"
    release = config_map("release", data={"install": "{{ .Release.IsInstall }}"})
    chart_addon(engine.repository, addon, {"templates/a.yaml": [release]})

    values = []
    for _ in range(3):
        run = engine.sync().assert_synced()
        values.append(kube.get("configmap", "release", addon)["data"]["install"])

    assert values == ["true", "false", "false"]
    assert run.changed == 0
    assert not run.requests.writes


@pytest.mark.long
def test_capabilities_include_the_crds_of_the_chart_itself(engine: Engine, kube: Kube) -> None:
    addon, group = "render-own-crd", "charts.render.example.com"
    widget = json.dumps(custom_resource(group, "Widget", "conditional", size=1))
    template = '{{ if .Capabilities.APIVersions.Has "' + group + '/v1" }}' + widget + "{{ end }}"
    chart_addon(
        engine.repository,
        addon,
        {"crds/a.yaml": [custom_resource_definition(group, "Widget")], "templates/a.yaml": template},
    )

    engine.sync().assert_synced()

    assert kube.get(f"widgets.{group}", "conditional", addon)["spec"] == {"size": 1}
    second = engine.sync().assert_synced()
    assert second.changed == 0
    assert not second.requests.writes
