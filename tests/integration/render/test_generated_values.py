"""Passwords, certificates and checksums that a chart generates stay stable after the first sync."""

from __future__ import annotations

import base64
import shutil
from collections.abc import Callable
from dataclasses import dataclass

import pytest

from tests.integration.render.chart_directories import chart_addon
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object

pytestmark = pytest.mark.case("trap-02")

ADDON = "render-generated"

# Modeled on Harbor: a CA, a salted hash, a password, and a Deployment that restarts when any of them changes.
TLS = """
{{- $ca := genCA "registry-ca" 365 }}
{{- $certificate := genSignedCert "registry" nil (list "registry.local") 365 $ca }}
apiVersion: v1
kind: Secret
metadata: {name: tls}
type: kubernetes.io/tls
data:
  tls.crt: {{ $certificate.Cert | b64enc }}
  tls.key: {{ $certificate.Key | b64enc }}
  ca.crt: {{ $ca.Cert | b64enc }}
"""
SETTINGS = """
apiVersion: v1
kind: Secret
metadata: {name: settings}
stringData:
  password: {{ randAlphaNum 24 | quote }}
  htpasswd: {{ htpasswd "registry" "swordfish" | quote }}
  config.yaml: |
    level: {{ .Values.level }}
    password: {{ randAlphaNum 24 }}
    port: 5000
"""
DEPLOYMENT = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: core}
spec:
  replicas: 1
  selector: {matchLabels: {app: core}}
  template:
    metadata:
      labels: {app: core}
      annotations:
        checksum/settings: {{ include (print $.Template.BasePath "/settings.yaml") . | sha256sum }}
    spec:
      containers:
        - {name: main, image: none, env: [{name: LEVEL, value: {{ .Values.level }}}]}
"""


@dataclass(frozen=True)
class State:
    """A run and the live objects after it. `secrets` holds the decoded values of both Secrets."""

    run: Run
    secrets: dict[str, str]
    deployment: Object
    addon: Object


@pytest.fixture(scope="module")
def states(new_engine: Callable[[], Engine], kube: Kube) -> dict[str, State]:
    """Run a sync, a preview, a second sync, and a sync with a changed value. Each has an empty cache."""
    engine = new_engine()

    def run(*, check: bool = False) -> State:
        result = engine.sync(check=check, diff=check).assert_synced()
        shutil.rmtree(engine.variables["cache_dir"])
        encoded = kube.get("secret", "tls", ADDON)["data"] | kube.get("secret", "settings", ADDON)["data"]
        secrets = {key: base64.b64decode(value).decode() for key, value in encoded.items()}
        return State(result, secrets, kube.get("deployment", "core", ADDON), kube.addon(ADDON))

    files = {"templates/tls.yaml": TLS, "templates/settings.yaml": SETTINGS, "templates/core.yaml": DEPLOYMENT}
    chart_addon(engine.repository, ADDON, files, values={"level": "info"})
    initial = {"first": run(), "preview": run(check=True), "second": run()}
    engine.repository.define(ADDON, values={"level": "debug"})
    return initial | {"changed": run()}


def test_warning_names_the_objects_with_generated_values(states: dict[str, State]) -> None:
    titles = f"Secret {ADDON}/settings, Secret {ADDON}/tls, Deployment {ADDON}/core"

    assert f"fields that the chart generates keep their live values in {titles}\n" in states["first"].run.output


def test_preview_shows_no_change_for_generated_values(states: dict[str, State]) -> None:
    preview = states["preview"].run

    assert preview.counts(ADDON) == {"unchanged": 4}
    assert not preview.requests.writes


def test_second_sync_rotates_no_secret_and_restarts_no_pod(states: dict[str, State]) -> None:
    first, second = states["first"], states["second"]

    assert second.secrets == first.secrets
    assert second.deployment["metadata"]["generation"] == first.deployment["metadata"]["generation"]
    assert second.addon == first.addon
    assert not second.run.requests.writes


def test_changed_value_is_applied_without_rotating_generated_values(states: dict[str, State]) -> None:
    first, changed = states["first"], states["changed"]
    config = first.secrets["config.yaml"].replace("level: info", "level: debug")
    before, after = first.deployment["spec"]["template"], changed.deployment["spec"]["template"]

    assert changed.secrets == first.secrets | {"config.yaml": config}
    assert after["metadata"]["annotations"] == before["metadata"]["annotations"]
    assert after["spec"]["containers"][0]["env"] == [{"name": "LEVEL", "value": "debug"}]
