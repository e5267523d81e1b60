"""Tests for charts that read the cluster with ``lookup``."""

from __future__ import annotations

import base64
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from tests.component.engine.fake_cluster import BROKEN, SILENT, TOKEN, FakeCluster
from tests.component.engine.small_charts import CRD, chart, rendered, show, shown
from tests.component.engine.workshop import CLUSTER, Workshop
from tests.component.time_limits import expire_when

PASSWORD = """
{{- $old := lookup "v1" "Secret" .Release.Namespace "db" }}
apiVersion: v1
kind: Secret
metadata: {name: db}
data: {password: {{ if $old }}{{ $old.data.password }}{{ else }}{{ randAlphaNum 20 | b64enc }}{{ end }}}
"""
ASKED = show('with lookup "v1" "Secret" "w" "db" }}{{ .data.password | b64dec }}{{ end')


@pytest.fixture
def cluster(workshop: Workshop, tmp_path: Path) -> Iterator[FakeCluster]:
    folder = tmp_path / "login"
    folder.mkdir()
    with FakeCluster(folder) as made:
        made.add("Secret", "db", data={"password": base64.b64encode(b"of the cluster").decode()})
        workshop.fake_cluster = made
        yield made


def test_lookup_reads_live_object_as_impersonated_service_account(workshop: Workshop, cluster: FakeCluster) -> None:
    cluster.user = "system:serviceaccount:ns:acts"
    made = rendered(workshop, chart({"templates/a.yaml": ASKED}))
    assert (shown(made), made.warnings, made.connected) == ({"shown": "of the cluster"}, [], True)
    assert workshop.started.count("helm template") == 1
    assert list(cluster.folder.iterdir()) == [], "the kubeconfig must exist only while helm runs"
    assert {request[:2] for request in cluster.requests} == {(cluster.user, f"Bearer {TOKEN}")}


def test_lookup_ignores_proxy_environment_variables(
    workshop: Workshop, cluster: FakeCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Only the kubeconfig decides whether a proxy is used."""
    for name in ("HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "ALL_PROXY"):
        monkeypatch.setenv(name, "http://127.0.0.1:9")
    assert shown(rendered(workshop, chart({"templates/a.yaml": ASKED}))) == {"shown": "of the cluster"}


def test_chart_without_lookup_does_not_contact_cluster(workshop: Workshop, cluster: FakeCluster) -> None:
    made = rendered(workshop, chart({"templates/a.yaml": show('include "x.lookup" .') + HELPER}))
    assert (shown(made)["shown"], made.connected) == ("x", False)
    assert cluster.requests == []


HELPER = '{{ define "x.lookup" }}x{{ end }}'


@pytest.mark.case("trap-01")
def test_generated_password_is_stable_once_lookup_finds_it(workshop: Workshop, cluster: FakeCluster) -> None:
    made = rendered(workshop, chart({"templates/a.yaml": PASSWORD}))
    assert base64.b64decode(made.documents[0].manifest["data"]["password"]) == b"of the cluster"
    assert (made.second, made.warnings) == ([], [])
    cluster.objects.clear()
    made = rendered(workshop)
    (first,), (second,) = made.documents, made.second
    assert first.manifest["data"] != second.manifest["data"]


@pytest.mark.long
@pytest.mark.case("trap-03")
def test_checksum_of_generated_secret_is_stable_after_first_apply(workshop: Workshop, cluster: FakeCluster) -> None:
    """Before the first apply, the checksum covers a generated password."""
    checksum = 'include (print $.Template.BasePath "/a.yaml") . | sha256sum'
    files = chart({"templates/a.yaml": PASSWORD, "templates/b.yaml": show(checksum)})
    cluster.objects.clear()
    first = rendered(workshop, files)
    assert [document.source for document in first.second] == [document.source for document in first.documents]
    data = next(one.manifest["data"] for one in first.documents if one.manifest["kind"] == "Secret")
    cluster.add("Secret", "db", data=data)
    second, third = rendered(workshop), rendered(workshop)
    assert (second.second, second) == ([], third)


@pytest.mark.parametrize("upgrade", [False, True])
@pytest.mark.case("trap-04")
def test_existing_objects_do_not_block_connected_render(
    workshop: Workshop, cluster: FakeCluster, upgrade: bool
) -> None:
    for name in ("shown", "told"):
        cluster.add("ConfigMap", name)
    told = show(".Release.IsUpgrade", "told")
    files = chart({"templates/a.yaml": ASKED, "templates/b.yaml": told})
    made = rendered(workshop, files, cluster=replace(CLUSTER, upgrade=upgrade))
    assert (shown(made)["told"], made.warnings) == (str(upgrade).lower(), [])


OF_ITS_OWN = "{apiVersion: x.io/v1, kind: Thing, metadata: {name: t}}\n"


@pytest.mark.parametrize("own", [False, True])
@pytest.mark.case("trap-05")
def test_renders_offline_when_chart_uses_unserved_kind(workshop: Workshop, cluster: FakeCluster, own: bool) -> None:
    files = {"templates/a.yaml": ASKED, "templates/t.yaml": OF_ITS_OWN} | ({"crds/t.yaml": CRD} if own else {})
    made = rendered(workshop, chart(files))
    assert shown(made) == {"shown": ""}
    assert made.connected, "the next run may connect it"
    assert made.incomplete == (
        "rendered without the objects that its lookups would find in the cluster: it does not serve Thing of x.io/v1"
    )
    assert made.warnings == [made.incomplete]


def test_renders_offline_when_lookup_kind_is_not_served(workshop: Workshop, cluster: FakeCluster) -> None:
    made = rendered(workshop, chart({"templates/a.yaml": show('lookup "x.io/v1" "Thing" "w" "t" | len')}))
    assert shown(made) == {"shown": "0"}
    assert made.incomplete == (
        "rendered without the objects that its lookups would find in the cluster: it does not serve Thing of x.io/v1"
    )
    assert made.warnings == [made.incomplete]


def test_renders_offline_when_lookup_is_denied(workshop: Workshop, cluster: FakeCluster) -> None:
    cluster.user, cluster.forbidden = "viewer", {"secrets"}
    made = rendered(workshop, chart({"templates/a.yaml": ASKED}))
    assert shown(made) == {"shown": ""}
    assert made.incomplete == (
        "rendered without the objects that its lookups would find in the cluster: secrets is forbidden: "
        'User "viewer" cannot get resource "secrets" in the namespace "w"'
    )
    assert made.warnings == [made.incomplete]


NO_ANSWER = r"^c: the chart asks the cluster \(lookup\), which gives no answer: .+\. Try again\.$"


def test_unreachable_cluster_fails_render_without_leaking_token(workshop: Workshop) -> None:
    with pytest.raises(AddonError, match=NO_ANSWER) as caught:
        rendered(workshop, chart({"templates/a.yaml": ASKED}))
    assert "kubernetes cluster unreachable" in str(caught.value)
    assert TOKEN not in str(caught.value)


def test_render_succeeds_after_api_server_recovers(workshop: Workshop, cluster: FakeCluster) -> None:
    cluster.failing["/secrets/db"] = 503
    with pytest.raises(AddonError, match=NO_ANSWER):
        rendered(workshop, chart({"templates/a.yaml": ASKED}))
    cluster.failing.clear()
    assert shown(rendered(workshop)) == {"shown": "of the cluster"}


@pytest.mark.parametrize(
    ("path", "status"),
    [
        *(("/secrets/db", status) for status in (BROKEN, 401, 429, 500, 502, 503, 504)),
        *(("/version", status) for status in (BROKEN, 401, 503)),
    ],
)
def test_api_server_failure_does_not_fall_back_to_offline_render(
    workshop: Workshop, cluster: FakeCluster, path: str, status: int
) -> None:
    """Objects missing from an offline render would look as if they were removed from the source."""
    cluster.failing[path] = status
    with pytest.raises(AddonError, match=NO_ANSWER):
        rendered(workshop, chart({"templates/a.yaml": ASKED}))
    assert workshop.started.count("helm template") == 1


DEPLOYMENT = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: d}}\n"
HAS = show('.Capabilities.APIVersions.Has "apps/v1/Deployment"', "has")


@pytest.mark.parametrize("template", [DEPLOYMENT, HAS, show('lookup "apps/v1" "Deployment" "w" "d" | len', "d")])
def test_failed_discovery_is_not_treated_as_missing_kind(
    workshop: Workshop, cluster: FakeCluster, template: str
) -> None:
    files = chart({"templates/a.yaml": ASKED, "templates/b.yaml": template})
    made = rendered(workshop, files)
    assert (made.incomplete, len(made.documents)) == ("", 2)
    cluster.failing["/apis/apps/v1"] = 503
    with pytest.raises(AddonError, match=NO_ANSWER) as caught:
        rendered(workshop)
    assert "apps/v1" in str(caught.value)


def test_failed_discovery_of_unused_group_is_ignored(workshop: Workshop, cluster: FakeCluster) -> None:
    cluster.failing["/apis/apps/v1"] = 503
    made = rendered(workshop, chart({"templates/a.yaml": ASKED}))
    assert (shown(made), made.incomplete) == ({"shown": "of the cluster"}, "")


def test_timeout_of_connected_render_mentions_lookup(
    monkeypatch: pytest.MonkeyPatch, workshop: Workshop, cluster: FakeCluster
) -> None:
    cluster.failing["/secrets/db"] = SILENT
    expire_when(monkeypatch, lambda: any(path.endswith("/secrets/db") for _, _, path in cluster.requests))
    with pytest.raises(AddonError) as caught:
        rendered(workshop, chart({"templates/a.yaml": ASKED}))
    assert str(caught.value) == (
        "c: helm template did not end within 60 s; the chart asks the cluster (lookup), which may be slow to answer. "
        "See addon_program_seconds."
    )


@pytest.mark.parametrize(
    ("template", "message"),
    [
        ('{{ $x := lookup "v1" "Secret" "w" "db" }}{{ fail "give me a password" }}', "ends its render"),
        ('{{ $x := lookup "v1" "Secret" "w" "db" }}{{ .Values.a.b.c }}', "nil pointer evaluating"),
        ('{{ $x := lookup "v1" "Secret" "w" "db" }}{{ if }}', "is no valid template"),
    ],
)
def test_template_error_is_not_blamed_on_cluster(
    workshop: Workshop, cluster: FakeCluster, template: str, message: str
) -> None:
    with pytest.raises(AddonError, match=message) as caught:
        rendered(workshop, chart({"templates/a.yaml": template}))
    assert "lookups" not in str(caught.value)
    assert workshop.started.count("helm template") == 1


def test_withholds_fail_message_of_connected_chart(workshop: Workshop, cluster: FakeCluster) -> None:
    quoted = '{{ $x := lookup "v1" "Secret" "w" "db" }}\n{{ fail (printf "it is %s" "hunter2 of the cluster") }}'
    with pytest.raises(AddonError) as caught:
        rendered(workshop, chart({"templates/a.yaml": quoted}))
    assert str(caught.value) == (
        "c/templates/a.yaml:2: the chart ends its render; its message is not shown, since the chart can read Secrets "
        "of the cluster. Helm template --dry-run=server shows it."
    )


def test_failed_offline_fallback_reports_both_causes(workshop: Workshop, cluster: FakeCluster) -> None:
    needs = '{{ if not (lookup "v1" "Secret" "w" "db") }}{{ fail "PASSWORDS ERROR" }}{{ end }}'
    cluster.forbidden = {"secrets"}
    with pytest.raises(AddonError) as caught:
        rendered(workshop, chart({"templates/a.yaml": needs}))
    assert str(caught.value).startswith(
        "c/templates/a.yaml:1: PASSWORDS ERROR (rendered without the cluster's objects: secrets is forbidden"
    )


@pytest.mark.case("trap-06")
def test_connected_render_distinguishes_install_from_upgrade(workshop: Workshop, cluster: FakeCluster) -> None:
    told = show('ternary "Ignore" "Fail" .Release.IsInstall', "told")
    files = chart({"templates/a.yaml": told, "templates/b.yaml": ASKED})
    assert shown(rendered(workshop, files)) == {"told": "Ignore", "shown": "of the cluster"}
    upgraded = replace(CLUSTER, upgrade=True)
    assert shown(rendered(workshop, cluster=upgraded)) == {"told": "Fail", "shown": "of the cluster"}


@pytest.mark.parametrize("entry", ["y.io/v1", "x.io/v1/Thing"])
def test_renders_offline_when_chart_checks_for_pending_crds(
    workshop: Workshop, cluster: FakeCluster, entry: str
) -> None:
    """Helm discovers APIs from the cluster, which does not yet have the CRDs of the chart or its dependencies."""
    asks = show(f'.Capabilities.APIVersions.Has "{entry}"', "asks")
    files = {"templates/a.yaml": ASKED, "templates/b.yaml": asks, "crds/t.yaml": CRD}
    made = rendered(workshop, chart(files), cluster=CLUSTER.with_kinds(["y.io/v1"]))
    assert shown(made) == {"shown": "", "asks": "true"}
    assert "it asks for kinds that" in made.incomplete
    assert made.warnings == [made.incomplete]


def test_failed_connected_render_removes_kubeconfig(workshop: Workshop, cluster: FakeCluster) -> None:
    with pytest.raises(AddonError):
        rendered(workshop, chart({"templates/a.yaml": "{{ $x := lookup 1 }}"}))
    assert list(cluster.folder.iterdir()) == []


def test_lookup_in_values_connects_to_cluster(workshop: Workshop, cluster: FakeCluster) -> None:
    text: dict[str, Any] = {"text": '{{ (lookup "v1" "Secret" "w" "db").data.password | b64dec }}'}
    made = rendered(workshop, chart({"templates/a.yaml": show("tpl .Values.text $")}), values=text)
    assert shown(made) == {"shown": "of the cluster"}
