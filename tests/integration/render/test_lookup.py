"""Charts that read the cluster with `lookup`, and the offline render that is used when they cannot."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.render.chart_directories import chart_addon
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import custom_resource, custom_resource_definition, namespace, secret

pytestmark = pytest.mark.smoke

OFFLINE = 'rendered offline, without results for the "lookup" function'
GENERATED = "fields that the chart generates"

# Modeled on Grafana. In the first render, the checksum covers a different password than the one that is stored.
PASSWORD = """
{{- $existing := lookup "v1" "Secret" .Release.Namespace "dashboard" }}
apiVersion: v1
kind: Secret
metadata: {name: dashboard}
data:
  password: {{ if $existing }}{{ $existing.data.password }}{{ else }}{{ randAlphaNum 24 | b64enc }}{{ end }}
"""
DEPLOYMENT = """
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dashboard
  annotations:
    capabilities: {{ .Capabilities.KubeVersion.Version }} {{ .Capabilities.APIVersions.Has "apps/v1/Deployment" }}
spec:
  replicas: {{ .Values.replicas }}
  selector: {matchLabels: {app: dashboard}}
  template:
    metadata:
      labels: {app: dashboard}
      annotations:
        checksum/password: {{ include (print $.Template.BasePath "/password.yaml") . | sha256sum }}
    spec: {containers: [{name: main, image: none}]}
"""
REPORT = """
apiVersion: v1
kind: ConfigMap
metadata: {name: report}
data: {found: "{{ not (empty (lookup "v1" "Secret" .Release.Namespace "given")) }}"}
"""
CONDITIONAL = """
{{- if lookup "v1" "Secret" .Release.Namespace "given" }}
apiVersion: v1
kind: ConfigMap
metadata: {name: conditional}
{{- end }}
"""


def create_config_map_admin(kube: Kube, name: str) -> str:
    """Create a service account that manages ConfigMaps and cannot read Secrets, and return its user name."""
    rbac, metadata = "rbac.authorization.k8s.io", {"name": name}
    rules = [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]}]
    binding = {
        "roleRef": {"apiGroup": rbac, "kind": "ClusterRole", "name": name},
        "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": name}],
    }
    kube.create(
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata},
        {"apiVersion": f"{rbac}/v1", "kind": "ClusterRole", "metadata": metadata, "rules": rules},
        {"apiVersion": f"{rbac}/v1", "kind": "ClusterRoleBinding", "metadata": metadata, **binding},
        namespace=name,
    )
    return f"system:serviceaccount:{name}:{name}"


@pytest.mark.case("trap-01", "trap-03", "trap-04")
def test_chart_with_lookup_keeps_its_password_and_is_stable_after_the_second_sync(engine: Engine, kube: Kube) -> None:
    addon = "render-lookup"
    files = {"templates/password.yaml": PASSWORD, "templates/deployment.yaml": DEPLOYMENT}
    chart_addon(engine.repository, addon, files, values={"replicas": 1})
    runs, passwords, generations = [], set(), []

    for upgrade in (False, False, False, True):
        if upgrade:
            engine.repository.define(addon, values={"replicas": 2})
        runs.append(engine.sync().assert_synced())
        passwords.add(kube.get("secret", "dashboard", addon)["data"]["password"])
        generations.append(kube.get("deployment", "dashboard", addon)["metadata"]["generation"])

    annotations = kube.get("deployment", "dashboard", addon)["metadata"]["annotations"]
    assert annotations["capabilities"] == f"{kube.request('GET', '/version')['gitVersion']} true"
    assert len(passwords) == 1
    assert generations == [1, 2, 2, 3]
    assert not runs[2].requests.writes
    assert [GENERATED in run.output for run in runs] == [True, False, False, False]
    assert not any(OFFLINE in run.output for run in runs)


@pytest.mark.case("trap-05")
@pytest.mark.long
def test_chart_with_lookup_is_rendered_offline_until_its_crds_are_installed(engine: Engine, kube: Kube) -> None:
    addon, group = "render-lookup-crd", "lookup.render.example.com"
    kube.create(namespace(addon), secret("given", addon, {"a": "1"}))
    files = {
        "crds/a.yaml": [custom_resource_definition(group, "Thing")],
        "templates/a.yaml": [custom_resource(group, "Thing", "one", size=1)],
    }
    chart_addon(engine.repository, addon, {**files, "templates/report.yaml": REPORT}, namespace=addon)

    preview, first = engine.preview().assert_succeeded(), engine.sync().assert_synced()

    assert not preview.requests.writes
    assert f'{OFFLINE}: no matches for kind "Thing" in version "{group}/v1"' in first.output
    assert kube.get("configmap", "report", addon)["data"] == {"found": "false"}

    second = engine.sync().assert_synced()

    assert OFFLINE not in second.output
    assert kube.get("configmap", "report", addon)["data"] == {"found": "true"}


def test_lookup_uses_the_impersonated_account_and_an_offline_render_prunes_nothing(engine: Engine, kube: Kube) -> None:
    addon = "render-lookup-denied"
    kube.create(namespace(addon), secret("given", addon, {"a": "1"}))
    account = create_config_map_admin(kube, addon)
    files = {"templates/report.yaml": REPORT, "templates/conditional.yaml": CONDITIONAL}
    chart_addon(engine.repository, addon, files, namespace=addon)
    engine.sync().assert_synced()
    uid = kube.get("configmap", "conditional", addon)["metadata"]["uid"]

    denied = engine.sync(impersonate=account).assert_synced()

    assert f'{OFFLINE}: secrets "given" is forbidden: User "{account}" cannot get resource "secrets"' in denied.output
    assert {(request.user, request.code) for request in denied.requests.for_object("secrets", "given")} == {
        (account, 403)
    }
    assert kube.get("configmap", "report", addon)["data"] == {"found": "false"}
    assert denied[addon].kept == {f"ConfigMap {addon}/conditional": Code.RENDER_INCOMPLETE}
    assert OFFLINE in denied.message(addon)
    assert kube.inventory(addon).keys() == {f"ConfigMap {addon}/report", f"ConfigMap {addon}/conditional"}

    engine.sync().assert_synced()

    assert kube.get("configmap", "conditional", addon)["metadata"]["uid"] == uid

    kube.delete("secret", "given", addon)
    engine.sync().assert_synced()

    assert kube.find("configmap", "conditional", addon) is None
    assert kube.inventory(addon).keys() == {f"ConfigMap {addon}/report"}
