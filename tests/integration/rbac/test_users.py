"""The platform user manages Addon resources and impersonates one account for objects. A viewer can only preview."""

from __future__ import annotations

import copy
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from local_cluster import Cluster
from tests.support.chart_repository import write_chart
from tests.support.engine import Engine, Run
from tests.support.identities import IMPERSONATED_USER, grant, rule
from tests.support.kube import Kube
from tests.support.objects import (
    Object,
    config_map,
    custom_resource,
    custom_resource_definition,
    deployment,
    job,
    namespace,
    secret,
)

APP, INVALID = "users-app", "users-invalid"


@dataclass(frozen=True)
class Runs:
    """An install by `platform`, then a change that `viewer` previews and `platform` syncs without impersonation."""

    install: Run
    preview: Run
    without_impersonation: Run


@pytest.fixture(scope="module")
def runs(new_engine: Callable[[], Engine], cluster: Cluster) -> Runs:
    engine = new_engine().using(kubeconfig=cluster.get_kubeconfig("platform"))
    repository = engine.repository
    repository.addon(APP, deployment("app"), config_map("settings", data={"version": "1"}), config_map("goes"))
    install = engine.sync(impersonate=IMPERSONATED_USER)

    repository.addon(APP, deployment("app"), config_map("settings", data={"version": "2"}), config_map("comes"))
    invalid = deployment("invalid")
    invalid["spec"]["template"]["spec"]["hostNetwork"] = "maybe"
    repository.addon(INVALID, invalid, namespace=APP)
    preview = engine.preview(kubeconfig=cluster.get_kubeconfig("viewer"), fail_on=["Error", "unknown"])
    repository.undefine(INVALID)
    return Runs(install, preview, engine.sync())


def test_runs_remove_their_directory_with_the_credentials(runs: Runs) -> None:
    for run in (runs.install, runs.preview, runs.without_impersonation):
        assert not Path(run.result("definitions")["run"]).exists()


def test_objects_are_read_and_written_only_as_the_impersonated_account(runs: Runs) -> None:
    requests = runs.install.assert_succeeded().assert_synced().requests

    writes = requests.on_objects.writes
    assert {(request.caller, request.user) for request in writes} == {("platform", IMPERSONATED_USER)}
    assert {request.resource for request in writes} == {"namespaces", "deployments", "configmaps"}
    # The caller identifies itself for the history.
    as_caller = [entry.resource for entry in requests.on_objects if entry.resource and entry.user != IMPERSONATED_USER]
    assert as_caller == ["selfsubjectreviews"]
    assert not [str(request) for request in requests if request.code in (401, 403)]


def test_addon_resources_and_locks_are_written_as_the_caller(runs: Runs) -> None:
    requests = runs.install.requests

    assert requests.on_addon_resources.writes.users() == {"platform"}
    assert {request.user for request in requests if request.is_for_lock} == {"platform"}


def test_viewer_preview_sends_no_write_dry_run_or_access_review(runs: Runs) -> None:
    preview = runs.preview

    assert preview.requests.users() == {"viewer"}
    assert {request.verb for request in preview.requests} <= {"get", "list", "watch"}
    assert preview.output.count("cannot read Secret addon-key") == 1
    assert "rendimiento-addons-previewer" in preview.output


def test_viewer_preview_reports_creations_prunes_and_schema_errors(runs: Runs) -> None:
    preview = runs.preview

    assert (preview.counts(APP)["created"], preview.counts(APP)["pruned"]) == (1, 1)
    assert f"ConfigMap {APP}/comes (create, unknown)" in preview.output
    assert f"ConfigMap {APP}/goes (prune, verified)" in preview.output
    assert preview[INVALID].codes[f"Deployment {APP}/invalid"] == Code.SCHEMA_VIOLATION
    assert "spec.template.spec.hostNetwork" in preview.message(INVALID)


def test_viewer_preview_reports_objects_that_need_a_dry_run_as_unknown(runs: Runs) -> None:
    preview = runs.preview

    assert preview.counts(APP)["unknown"] >= 3
    assert not {"unchanged", "updated"} & preview.counts(APP).keys()
    assert f"ConfigMap {APP}/settings (blocked, unknown)" in preview.output
    assert preview[APP].codes[f"ConfigMap {APP}/settings"] == Code.READ_ONLY_PREVIEW
    assert "could not be checked" in preview.assert_failed().error
    assert preview.phases[APP] != "Error"


def test_sync_without_impersonation_lists_missing_permissions_and_changes_nothing(runs: Runs, kube: Kube) -> None:
    run = runs.without_impersonation.assert_failed()

    assert (run.phases[APP], run.reason(APP)) == ("Error", Code.MISSING_PERMISSIONS)
    message = run.message(APP)
    assert message.startswith(f"platform is missing permissions: get, create, patch configmaps in namespace {APP}")
    assert f"get, create, patch namespaces (to apply Namespace {APP})" in message
    assert "addon_impersonate" in message
    assert "| get, create, patch  namespaces" in run.output, "the table below the summary is missing"
    assert not run.requests.on_objects.writes
    assert kube.find("configmap", "goes", APP)
    assert kube.get("configmap", "settings", APP)["data"] == {"version": "1"}


# Every type of change

GROUP, NAMESPACE = "users.test", "users-changes"
CHART = """
apiVersion: v1
kind: ConfigMap
metadata: {name: found}
data:
  secret: {{ with lookup "v1" "Secret" .Release.Namespace "password" }}{{ .metadata.name }}{{ else }}none{{ end }}
"""


@dataclass(frozen=True)
class Changes:
    """A sync with impersonation that makes every type of change, and a viewer's preview of further changes."""

    sync: Run
    preview: Run


@pytest.fixture(scope="module")
def changes(new_engine: Callable[[], Engine], cluster: Cluster, kube: Kube) -> Changes:
    engine = new_engine().using(kubeconfig=cluster.get_kubeconfig("platform"), impersonate=IMPERSONATED_USER)
    kube.create(namespace(NAMESPACE))

    def write(name: str, *objects: Object, **fields: Any) -> None:
        engine.repository.addon(f"users-{name}", *objects, namespace=NAMESPACE, **fields)

    migrate = job("migrate", annotations={"rendimiento.ai/replace": "true"})
    write("changing", config_map("settings"), config_map("goes"), config_map("handed-over"), migrate)
    engine.sync().assert_synced()

    for manager in ("kubectl", "helm"):
        kube.apply(config_map(f"by-{manager}", NAMESPACE), manager=manager)
    replaced = copy.deepcopy(migrate)
    replaced["spec"]["template"]["spec"]["containers"][0]["image"] = "another"
    fixed = {**config_map("fixed"), "immutable": True}
    password = secret("password", data={"password": "swordfish"})
    write("changing", config_map("settings", data={"version": "2"}), replaced)
    write("adopting", config_map("by-kubectl"), config_map("by-helm"), adopt=True)
    write(
        "new",
        custom_resource_definition(GROUP, "Gauge"),
        custom_resource(GROUP, "Gauge", "one", size=1),
        password,
        fixed,
    )
    write("taker", config_map("handed-over"))
    sync = engine.sync()

    grant(kube, "users-viewer", "viewer", [rule(GROUP, "*", "get list watch")])
    kube.apply(config_map("by-others", NAMESPACE))
    crd = custom_resource_definition(GROUP, "Gauge")
    crd["spec"]["versions"][0]["additionalPrinterColumns"] = [
        {"name": "Size", "type": "integer", "jsonPath": ".spec.size"}
    ]
    write("adopting", *(config_map(f"by-{manager}", data={"version": "2"}) for manager in ("kubectl", "helm")))
    write("others", config_map("by-others"), adopt=True)
    write(
        "new",
        crd,
        custom_resource(GROUP, "Gauge", "one", size=2),
        password | {"data": {}},
        fixed | {"data": {"key": "new"}},
    )
    write("new-crd", custom_resource_definition(GROUP, "Coming"), custom_resource(GROUP, "Coming", "one", size=1))
    write_chart(engine.repository.path, "users-chart", "1.0.0", {"templates/a.yaml": CHART})
    engine.repository.define("users-chart", namespace=NAMESPACE)
    return Changes(sync, engine.preview(kubeconfig=cluster.get_kubeconfig("viewer"), impersonate=None))


def test_every_type_of_change_is_written_as_the_impersonated_account(changes: Changes) -> None:
    actions = {
        (name.removeprefix("users-"), item.key.name): item.action
        for name, addon in changes.sync.assert_synced().details.items()
        for item in addon.plan.items
        if item.pending
    }
    assert actions == {
        ("changing", "settings"): "update",
        ("changing", "goes"): "prune",
        ("changing", "migrate"): "replace",
        ("taker", "handed-over"): "adopt",
        ("adopting", "by-kubectl"): "adopt",
        ("adopting", "by-helm"): "adopt",
        ("new", f"gauges.{GROUP}"): "create",
        ("new", "one"): "create",
        ("new", "password"): "create",
        ("new", "fixed"): "create",
    }
    writes = changes.sync.requests.on_objects.writes
    assert {(request.caller, request.user) for request in writes} == {("platform", IMPERSONATED_USER)}
    # An apply that creates an object is a patch with status 201.
    assert {(request.verb, request.code) for request in writes} == {("patch", 200), ("patch", 201), ("delete", 200)}
    assert {request.name for request in writes} >= {name for _addon, name in actions}


def test_viewer_preview_only_reads_for_every_type_of_change(changes: Changes) -> None:
    preview = changes.preview
    assert preview.requests.users() == {"viewer"}
    assert {request.verb for request in preview.requests} <= {"get", "list", "watch"}
    planned = {
        (name.removeprefix("users-"), item.key.name): (item.action, item.verdict)
        for name, addon in preview.details.items()
        for item in addon.plan.items
    }
    blocked = ("blocked", "unknown")
    assert planned == {
        ("adopting", "by-kubectl"): blocked,
        ("adopting", "by-helm"): blocked,
        ("changing", "settings"): blocked,
        ("changing", "migrate"): blocked,
        ("taker", "handed-over"): blocked,
        ("new", f"gauges.{GROUP}"): blocked,
        ("new", "one"): blocked,
        ("new", "password"): blocked,
        ("new", "fixed"): blocked,
        ("new-crd", f"comings.{GROUP}"): ("create", "unknown"),
        ("new-crd", "one"): ("create", "simulated"),
        ("others", "by-others"): blocked,
        ("chart", "found"): ("create", "unknown"),
    }
    password = preview["users-new"].item(f"Secret {NAMESPACE}/password")
    assert password.code == Code.FORBIDDEN
    assert 'user "viewer" cannot get secrets in namespace' in password.message
    chart = preview["users-chart"].bundle
    assert chart and 'secrets "password" is forbidden: User "viewer"' in " ".join(chart.warnings)
    assert {addon.result.phase for addon in preview.details.values()} == {""}
