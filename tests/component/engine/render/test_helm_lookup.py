"""Tests for charts that read the cluster with `lookup`."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import RenderError
from tests.component.engine.fake_cluster import BROKEN, SILENT, TOKEN, FakeCluster
from tests.component.engine.render_harness import CLUSTER, RenderHarness
from tests.component.engine.small_charts import CRD, chart_files, get_printed, print_template, render_chart
from tests.component.time_limits import expire_when

PASSWORD = """
{{- $old := lookup "v1" "Secret" .Release.Namespace "db" }}
apiVersion: v1
kind: Secret
metadata: {name: db}
data: {password: {{ if $old }}{{ $old.data.password }}{{ else }}{{ randAlphaNum 20 | b64enc }}{{ end }}}
"""
LOOKUP = print_template('with lookup "v1" "Secret" "w" "db" }}{{ .data.password | b64dec }}{{ end')


@pytest.fixture
def cluster(harness: RenderHarness, tmp_path: Path) -> Iterator[FakeCluster]:
    directory = tmp_path / "credentials"
    directory.mkdir()
    with FakeCluster(directory) as server:
        server.add("Secret", "db", data={"password": base64.b64encode(b"live-password").decode()})
        harness.fake_cluster = server
        yield server


def test_lookup_reads_live_object_as_impersonated_service_account(harness: RenderHarness, cluster: FakeCluster) -> None:
    cluster.user = "system:serviceaccount:ns:acts"
    result = render_chart(harness, chart_files({"templates/a.yaml": LOOKUP}))
    assert (get_printed(result), result.warnings, result.uses_lookup) == ({"shown": "live-password"}, [], True)
    assert harness.commands.count("helm template") == 1
    assert list(cluster.directory.iterdir()) == [], "the kubeconfig must exist only while helm runs"
    assert {request[:2] for request in cluster.requests} == {(cluster.user, f"Bearer {TOKEN}")}


def test_lookup_ignores_proxy_environment_variables(
    harness: RenderHarness, cluster: FakeCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Only the kubeconfig decides whether a proxy is used."""
    for name in ("HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "ALL_PROXY"):
        monkeypatch.setenv(name, "http://127.0.0.1:9")
    assert get_printed(render_chart(harness, chart_files({"templates/a.yaml": LOOKUP}))) == {"shown": "live-password"}


def test_chart_without_lookup_does_not_contact_cluster(harness: RenderHarness, cluster: FakeCluster) -> None:
    result = render_chart(harness, chart_files({"templates/a.yaml": print_template('include "x.lookup" .') + HELPER}))
    assert (get_printed(result)["shown"], result.uses_lookup) == ("x", False)
    assert cluster.requests == []


HELPER = '{{ define "x.lookup" }}x{{ end }}'


@pytest.mark.case("trap-01")
def test_generated_password_is_stable_once_lookup_finds_it(harness: RenderHarness, cluster: FakeCluster) -> None:
    result = render_chart(harness, chart_files({"templates/a.yaml": PASSWORD}))
    assert base64.b64decode(result.documents[0].manifest["data"]["password"]) == b"live-password"
    assert (result.second_render, result.warnings) == ([], [])
    cluster.objects.clear()
    result = render_chart(harness)
    (first,), (second,) = result.documents, result.second_render
    assert first.manifest["data"] != second.manifest["data"]


@pytest.mark.long
@pytest.mark.case("trap-03")
def test_checksum_of_generated_secret_is_stable_after_first_apply(harness: RenderHarness, cluster: FakeCluster) -> None:
    """Before the first apply, the checksum covers a generated password."""
    checksum = 'include (print $.Template.BasePath "/a.yaml") . | sha256sum'
    files = chart_files({"templates/a.yaml": PASSWORD, "templates/b.yaml": print_template(checksum)})
    cluster.objects.clear()
    first = render_chart(harness, files)
    assert [document.source for document in first.second_render] == [document.source for document in first.documents]
    data = next(item.manifest["data"] for item in first.documents if item.manifest["kind"] == "Secret")
    cluster.add("Secret", "db", data=data)
    second, third = render_chart(harness), render_chart(harness)
    assert (second.second_render, second) == ([], third)


@pytest.mark.parametrize("upgrade", [False, True])
@pytest.mark.case("trap-04")
def test_existing_objects_do_not_block_connected_render(
    harness: RenderHarness, cluster: FakeCluster, upgrade: bool
) -> None:
    for name in ("shown", "mode"):
        cluster.add("ConfigMap", name)
    mode = print_template(".Release.IsUpgrade", "mode")
    files = chart_files({"templates/a.yaml": LOOKUP, "templates/b.yaml": mode})
    result = render_chart(harness, files, cluster=replace(CLUSTER, is_upgrade=upgrade))
    assert (get_printed(result)["mode"], result.warnings) == (str(upgrade).lower(), [])


CUSTOM_RESOURCE = "{apiVersion: x.io/v1, kind: Thing, metadata: {name: t}}\n"


@pytest.mark.parametrize("own", [False, True])
@pytest.mark.case("trap-05")
def test_renders_offline_when_chart_uses_unserved_kind(harness: RenderHarness, cluster: FakeCluster, own: bool) -> None:
    files = {"templates/a.yaml": LOOKUP, "templates/t.yaml": CUSTOM_RESOURCE} | ({"crds/t.yaml": CRD} if own else {})
    result = render_chart(harness, chart_files(files))
    assert get_printed(result) == {"shown": ""}
    assert result.uses_lookup, "the next run must try the cluster again"
    assert "x.io/v1" in result.incomplete_reason and "Thing" in result.incomplete_reason
    assert result.warnings == [result.incomplete_reason]


def test_renders_offline_when_lookup_kind_is_not_served(harness: RenderHarness, cluster: FakeCluster) -> None:
    result = render_chart(
        harness, chart_files({"templates/a.yaml": print_template('lookup "x.io/v1" "Thing" "w" "t" | len')})
    )
    assert get_printed(result) == {"shown": "0"}
    assert "x.io/v1" in result.incomplete_reason and "Thing" in result.incomplete_reason
    assert result.warnings == [result.incomplete_reason]


def test_renders_offline_when_lookup_is_denied(harness: RenderHarness, cluster: FakeCluster) -> None:
    cluster.user, cluster.forbidden = "viewer", {"secrets"}
    result = render_chart(harness, chart_files({"templates/a.yaml": LOOKUP}))
    assert get_printed(result) == {"shown": ""}
    assert result.incomplete_reason.startswith("rendered offline")
    assert 'User "viewer" cannot get resource "secrets"' in result.incomplete_reason
    assert result.warnings == [result.incomplete_reason]


UNAVAILABLE = r"^c: .*the cluster is unavailable"


def test_unreachable_cluster_fails_render_without_leaking_token(harness: RenderHarness) -> None:
    with pytest.raises(RenderError, match=UNAVAILABLE) as caught:
        render_chart(harness, chart_files({"templates/a.yaml": LOOKUP}))
    assert "kubernetes cluster unreachable" in str(caught.value)
    assert TOKEN not in str(caught.value)


def test_render_succeeds_after_api_server_recovers(harness: RenderHarness, cluster: FakeCluster) -> None:
    cluster.failing["/secrets/db"] = 503
    with pytest.raises(RenderError, match=UNAVAILABLE):
        render_chart(harness, chart_files({"templates/a.yaml": LOOKUP}))
    cluster.failing.clear()
    assert get_printed(render_chart(harness)) == {"shown": "live-password"}


@pytest.mark.parametrize(
    ("path", "status"),
    [
        *(("/secrets/db", status) for status in (BROKEN, 401, 429, 500, 502, 503, 504)),
        *(("/version", status) for status in (BROKEN, 401, 503)),
    ],
)
def test_api_server_failure_does_not_fall_back_to_offline_render(
    harness: RenderHarness, cluster: FakeCluster, path: str, status: int
) -> None:
    """Objects missing from an offline render would look as if they were removed from the source."""
    cluster.failing[path] = status
    with pytest.raises(RenderError, match=UNAVAILABLE):
        render_chart(harness, chart_files({"templates/a.yaml": LOOKUP}))
    assert harness.commands.count("helm template") == 1


DEPLOYMENT = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: d}}\n"
HAS_DEPLOYMENTS = print_template('.Capabilities.APIVersions.Has "apps/v1/Deployment"', "has")


@pytest.mark.parametrize(
    "template", [DEPLOYMENT, HAS_DEPLOYMENTS, print_template('lookup "apps/v1" "Deployment" "w" "d" | len', "d")]
)
def test_failed_discovery_is_not_treated_as_missing_kind(
    harness: RenderHarness, cluster: FakeCluster, template: str
) -> None:
    files = chart_files({"templates/a.yaml": LOOKUP, "templates/b.yaml": template})
    result = render_chart(harness, files)
    assert (result.incomplete_reason, len(result.documents)) == ("", 2)
    cluster.failing["/apis/apps/v1"] = 503
    with pytest.raises(RenderError, match=UNAVAILABLE) as caught:
        render_chart(harness)
    assert "apps/v1" in str(caught.value)


def test_failed_discovery_of_unused_group_is_ignored(harness: RenderHarness, cluster: FakeCluster) -> None:
    cluster.failing["/apis/apps/v1"] = 503
    result = render_chart(harness, chart_files({"templates/a.yaml": LOOKUP}))
    assert (get_printed(result), result.incomplete_reason) == ({"shown": "live-password"}, "")


def test_timeout_of_connected_render_mentions_lookup(
    monkeypatch: pytest.MonkeyPatch, harness: RenderHarness, cluster: FakeCluster
) -> None:
    cluster.failing["/secrets/db"] = SILENT
    expire_when(monkeypatch, lambda: any(path.endswith("/secrets/db") for _, _, path in cluster.requests))
    with pytest.raises(RenderError) as caught:
        render_chart(harness, chart_files({"templates/a.yaml": LOOKUP}))
    assert re.match(r"c: helm template timed out .*lookup. function", str(caught.value))


@pytest.mark.parametrize(
    ("template", "message"),
    [
        ('{{ $x := lookup "v1" "Secret" "w" "db" }}{{ fail "give me a password" }}', 'called the "fail"'),
        ('{{ $x := lookup "v1" "Secret" "w" "db" }}{{ .Values.a.b.c }}', "nil pointer evaluating"),
        ('{{ $x := lookup "v1" "Secret" "w" "db" }}{{ if }}', "parse error"),
    ],
)
def test_template_error_is_not_blamed_on_cluster(
    harness: RenderHarness, cluster: FakeCluster, template: str, message: str
) -> None:
    with pytest.raises(RenderError, match=message) as caught:
        render_chart(harness, chart_files({"templates/a.yaml": template}))
    assert "offline" not in str(caught.value)
    assert harness.commands.count("helm template") == 1


def test_withholds_fail_message_of_connected_chart(harness: RenderHarness, cluster: FakeCluster) -> None:
    quoted = '{{ $x := lookup "v1" "Secret" "w" "db" }}\n{{ fail (printf "it is %s" "hunter2 live-password") }}'
    with pytest.raises(RenderError) as caught:
        render_chart(harness, chart_files({"templates/a.yaml": quoted}))
    assert caught.value.subject == "c/templates/a.yaml:2"
    assert "hunter2" not in str(caught.value)
    assert "live-password" not in str(caught.value)


def test_failed_offline_fallback_reports_both_causes(harness: RenderHarness, cluster: FakeCluster) -> None:
    template = '{{ if not (lookup "v1" "Secret" "w" "db") }}{{ fail "PASSWORDS ERROR" }}{{ end }}'
    cluster.forbidden = {"secrets"}
    with pytest.raises(RenderError) as caught:
        render_chart(harness, chart_files({"templates/a.yaml": template}))
    assert re.match(
        r"c/templates/a.yaml:1: PASSWORDS ERROR \(rendered offline.*secrets is forbidden", str(caught.value)
    )


@pytest.mark.case("trap-06")
def test_connected_render_distinguishes_install_from_upgrade(harness: RenderHarness, cluster: FakeCluster) -> None:
    mode = print_template('ternary "Ignore" "Fail" .Release.IsInstall', "mode")
    files = chart_files({"templates/a.yaml": mode, "templates/b.yaml": LOOKUP})
    assert get_printed(render_chart(harness, files)) == {"mode": "Ignore", "shown": "live-password"}
    upgraded = replace(CLUSTER, is_upgrade=True)
    assert get_printed(render_chart(harness, cluster=upgraded)) == {"mode": "Fail", "shown": "live-password"}


@pytest.mark.parametrize("entry", ["y.io/v1", "x.io/v1/Thing"])
def test_renders_offline_when_chart_checks_for_pending_crds(
    harness: RenderHarness, cluster: FakeCluster, entry: str
) -> None:
    """Helm discovers APIs from the cluster, which does not yet have the CRDs of the chart or its dependencies."""
    check = print_template(f'.Capabilities.APIVersions.Has "{entry}"', "asks")
    files = {"templates/a.yaml": LOOKUP, "templates/b.yaml": check, "crds/t.yaml": CRD}
    result = render_chart(harness, chart_files(files), cluster=CLUSTER.with_api_versions(["y.io/v1"]))
    assert get_printed(result) == {"shown": "", "asks": "true"}
    assert "the chart checks for" in result.incomplete_reason
    assert result.warnings == [result.incomplete_reason]


def test_failed_connected_render_removes_kubeconfig(harness: RenderHarness, cluster: FakeCluster) -> None:
    with pytest.raises(RenderError):
        render_chart(harness, chart_files({"templates/a.yaml": "{{ $x := lookup 1 }}"}))
    assert list(cluster.directory.iterdir()) == []


def test_lookup_in_values_connects_to_cluster(harness: RenderHarness, cluster: FakeCluster) -> None:
    text: dict[str, Any] = {"text": '{{ (lookup "v1" "Secret" "w" "db").data.password | b64dec }}'}
    result = render_chart(harness, chart_files({"templates/a.yaml": print_template("tpl .Values.text $")}), values=text)
    assert get_printed(result) == {"shown": "live-password"}
