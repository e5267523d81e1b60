"""Manifests and chart values reach the cluster as written: no variable is substituted and no type is converted."""

from __future__ import annotations

import base64

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.chart_repository import write_chart
from tests.support.engine import Engine
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, deployment, namespace, secret, service

# Other tools treat these as variables or expressions.
EXPRESSIONS = {
    "cluster": "${CLUSTER}",
    "home": "${HOME}",
    "date": "$(date)",
    "dollars": "$$",
    "array": "${arr[@]}",
    "default": "${A:-b}",
    "percent": "%{x}",
    "jinja": "{{ x }} {% if x %} {# x #}",
    "lookup": "{{ lookup('env', 'HOME') }}",
    "helm": "{{ .Values.text }}",
    "trailing": "costs 5 $",
}
TEXT_TEMPLATE = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: chart}\ndata: {text: {{ .Values.text | quote }}}\n"
TYPED_TEMPLATE = """
apiVersion: v1
kind: Service
metadata: {name: chart}
spec:
  selector: {app: chart}
  ports: [{port: {{ .Values.port }}}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: chart}
data:
  number: {{ .Values.number | quote }}
  kinds: {{ printf "%s %s %s" (kindOf .Values.port) (kindOf .Values.number) (kindOf .Values.mount) }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: chart}
automountServiceAccountToken: {{ .Values.mount }}
"""


def service_account(name: str, *, mount: object) -> Object:
    type_meta = {"apiVersion": "v1", "kind": "ServiceAccount"}
    return {**type_meta, "metadata": {"name": name}, "automountServiceAccountToken": mount}


@pytest.mark.case("B56")
def test_expressions_in_manifests_secrets_and_values_are_not_substituted(
    engine: Engine, kube: Kube, monkeypatch: pytest.MonkeyPatch
) -> None:
    target, repository = "literal-strings", engine.repository
    for variable in ("CLUSTER", "A", "x"):
        monkeypatch.setenv(variable, "from the environment")
    kube.create(namespace(target))
    secret_data = {key: f"not-to-be-shown {text}" for key, text in EXPRESSIONS.items()}
    repository.addon(
        "literal-plain", config_map("plain", data=EXPRESSIONS), secret("a", data=secret_data), namespace=target
    )
    repository.addon("literal-built", config_map("built", data=EXPRESSIONS), namespace=target)
    literals = [f"{key}={text}" for key, text in EXPRESSIONS.items()]
    generator = {"name": "generated", "literals": literals, "options": {"disableNameSuffixHash": True}}
    kustomization = {"resources": ["objects.yaml"], "configMapGenerator": [generator]}
    repository.write("literal-built/kustomization.yaml", [kustomization])
    values = {"text": " ".join(EXPRESSIONS.values())}
    repository.define("literal-chart", namespace=target, values=values)
    write_chart(repository.path, "literal-chart", "1.0.0", {"templates/a.yaml": TEXT_TEMPLATE})

    engine.sync().assert_synced()

    for name in ("plain", "built", "generated"):
        assert kube.get("configmap", name, target)["data"] == EXPRESSIONS
    assert kube.get("configmap", "chart", target)["data"] == values
    encoded = kube.get("secret", "a", target)["data"]
    assert {key: base64.b64decode(value).decode() for key, value in encoded.items()} == secret_data


@pytest.mark.case("B66")
def test_chart_values_keep_their_yaml_types(engine: Engine, kube: Kube) -> None:
    addon = "literal-typed-chart"
    engine.repository.define(addon, values={"port": 8080, "number": "0123", "mount": False})
    write_chart(engine.repository.path, addon, "1.0.0", {"templates/a.yaml": TYPED_TEMPLATE})

    engine.sync().assert_synced()

    assert kube.get("service", "chart", addon)["spec"]["ports"][0]["port"] == 8080
    assert kube.get("configmap", "chart", addon)["data"] == {"number": "0123", "kinds": "float64 string bool"}
    assert kube.get("serviceaccount", "chart", addon)["automountServiceAccountToken"] is False


@pytest.mark.case("B66")
def test_manifest_types_are_kept_and_a_wrong_type_is_reported_with_its_path(engine: Engine, kube: Kube) -> None:
    addon = "literal-types"
    valid = [service("a", port=8080), deployment("a", replicas=2), service_account("a", mount=True)]
    engine.repository.addon(addon, *valid, config_map("a", data={"five": "5"}))
    engine.sync().assert_synced()

    assert kube.get("service", "a", addon)["spec"]["ports"][0]["port"] == 8080
    assert kube.get("deployment", "a", addon)["spec"]["replicas"] == 2
    assert kube.get("configmap", "a", addon)["data"] == {"five": "5"}
    assert kube.get("serviceaccount", "a", addon)["automountServiceAccountToken"] is True

    engine.repository.addon(
        addon,
        *valid,
        config_map("a", data={"changed": "yes"}),
        service("b") | {"spec": {"ports": [{"port": "8080"}], "selector": {"app": "b"}}},
        deployment("b") | {"spec": deployment("b")["spec"] | {"replicas": "2"}},
        config_map("b") | {"data": {"five": 5}},
        service_account("b", mount="true"),
    )
    preview, sync = engine.preview(), engine.sync()

    for kind, path, type_error in (
        ("Service", "spec.ports", "expected numeric (int or float), got string"),
        ("Deployment", "spec.replicas", "expected numeric (int or float), got string"),
        ("ConfigMap", "data.five", "expected string, got 5"),
        ("ServiceAccount", "automountServiceAccountToken", "expected boolean, got &{true}"),
    ):
        assert preview[addon].codes[f"{kind} {addon}/b"] == Code.REJECTED
        start = f"{kind} {addon}/b (blocked, verified): "
        [line] = [line for line in preview.output.splitlines() if line.startswith(start)]
        assert path in line
        assert type_error in line
    assert sync.phases == preview.phases == {addon: "Error"}
    assert sync.reason(addon) == preview.reason(addon) == Code.PREFLIGHT_FAILED
    assert sync.message(addon) == preview.message(addon)
    assert not sync.requests.writes.on_objects
