"""The playbooks for bootstrap, test hooks, sync requests and adoption pass their variables to the modules."""

from __future__ import annotations

from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import VIEWER_ROLE
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from local_cluster import Cluster
from tests.integration.adopt.sites import SETTINGS, Site
from tests.support.ansible_driver import Ansible
from tests.support.audit import Audit
from tests.support.engine import Engine
from tests.support.hook_objects import bare_pod, hook, list_creates_and_deletes
from tests.support.identities import IMPERSONATED_USER
from tests.support.kube import Kube
from tests.support.objects import config_map


def test_bootstrap_playbook_binds_subjects(ansible: Ansible, kube: Kube) -> None:
    run = ansible.run(
        "bootstrap", "--diff", viewer_subjects=[{"kind": "Group", "name": "developers"}]
    ).assert_succeeded()

    subjects = kube.get("clusterrolebinding", VIEWER_ROLE)["subjects"]
    kube.delete("clusterrolebinding", VIEWER_ROLE)
    assert [(subject["kind"], subject["name"]) for subject in subjects] == [("Group", "developers")]
    assert run.changed == 1
    assert f"+++ after: ClusterRoleBinding {VIEWER_ROLE}" in run.output
    assert not ansible.list_leftover_files()


def test_bootstrap_playbook_previews_a_purge_and_warns_about_kept_objects(ansible: Ansible, audit: Audit) -> None:
    mark = audit.mark()

    run = ansible.run("bootstrap", "--check", bootstrap_state="absent", bootstrap_purge=True).assert_succeeded()

    assert not audit.since(mark).writes
    [(_, result)] = run.results
    assert run.changed == 1
    assert "CustomResourceDefinition addons.rendimiento.ai" in result["removed"]
    assert ("Namespace rendimiento-system", Code.PROTECTED_KIND) in [
        (kept["object"], kept["reason"]) for kept in result["kept"]
    ]
    assert "[WARNING]: kept Namespace rendimiento-system: " in " ".join(run.output.split())


def test_tests_playbook_runs_test_hooks_and_fails_if_one_fails(
    ansible: Ansible, engine: Engine, cluster: Cluster, audit: Audit
) -> None:
    passing, failing = "commands-passing", "commands-failing"
    engine.repository.addon(passing, hook(bare_pod("smoke"), "test"), config_map("app"))
    engine.repository.addon(failing, hook(bare_pod("smoke", "fail"), "test"), config_map("app"))
    engine.sync().assert_synced()
    mark = audit.mark()

    run = ansible.run("tests", kubeconfig=cluster.get_kubeconfig("platform"), impersonate=IMPERSONATED_USER)

    requests = audit.since(mark)
    assert f"1 add-on failed: {failing}" in run.assert_failed().error
    assert f"\n{failing}: log of smoke/main: " in run.output
    assert (run.reason(passing), run.reason(failing)) == (Code.TESTS_PASSED, Code.HOOK_FAILED)
    assert "ran 1 hook" in run.message(passing)
    assert list_creates_and_deletes(requests, passing) == ["+pods/smoke"]
    assert requests.writes.on_objects.users() == {IMPERSONATED_USER}
    assert not ansible.list_leftover_files()


def test_workflow_requests_and_syncs_only_the_plan_artifact_of_a_preview(
    ansible: Ansible, engine: Engine, cluster: Cluster, kube: Kube, audit: Audit
) -> None:
    """AWX passes the stats of one job to the next jobs as variables."""
    approved, changed, platform = "commands-approved", "commands-changed", cluster.get_kubeconfig("platform")
    engine.repository.addon(approved, config_map("settings", data={"text": "{{ no template }}"}), manualSync=True)
    engine.repository.addon(changed, config_map("settings"))
    engine.sync(only=[approved])
    preview = engine.preview(plan_file=engine.directory / "plan.json").assert_succeeded()
    artifact = preview.result("status", detail="summary")["ansible_stats"]["data"]["addon_plan"]
    digest = artifact["addons"][approved]["digest"]
    assert "To apply exactly this plan: -e addon_expect_digest=" in preview.output
    assert f"{approved}:{digest}" in preview.output
    engine.repository.addon(changed, config_map("settings", data={"key": "not reviewed"}))
    mark = audit.mark()

    ansible.run("request_sync", kubeconfig=platform, expect_plan=artifact).assert_succeeded()
    [request] = audit.since(mark).writes
    job = {"AWX_PRIVATE_DATA_DIR": str(engine.directory), "JOB_ID": "42"}
    run = ansible.run("sync", kubeconfig=platform, impersonate=IMPERSONATED_USER, expect_plan=artifact, environment=job)

    assert run.assert_failed().phases == {approved: "Synced", changed: "Error"}
    assert run.reason(changed) == Code.PLAN_CHANGED
    assert f"ConfigMap {changed}/settings (changed in the source)" in run.message(changed)
    assert (kube.phase(changed), kube.find("namespace", changed)) == ("Error", None)
    entry = kube.addon(approved)["status"]["history"][0]
    recorded = [entry[field] for field in ("outcome", "approved", "user", "startedBy")]
    assert recorded == ["Synced", digest, request.caller, "AWX job 42"]


def test_adopt_playbook_writes_only_the_definition_without_templating_values(
    ansible: Ansible, engine: Engine, kube: Kube, cluster: Cluster
) -> None:
    site = Site.create("commands-adopted", engine, kube, cluster)
    site.install(SETTINGS, {"level": "{{ 6 * 7 }}"})
    repository = engine.repository
    before = repository.fingerprint()

    run = ansible.run(
        "adopt",
        "--diff",
        adopt_namespace=site.name,
        adopt_release=site.name,
        adopt_chart_path="chart",
        kubeconfig=cluster.get_kubeconfig("platform"),
        impersonate=IMPERSONATED_USER,
    ).assert_succeeded()

    assert run.changed == 1
    for text in (
        "+adopt: true",
        "Adoption check passed: a sync adopts 1 object ",
        f"--selector owner=helm,name={site.name}",
    ):
        assert text in run.output
    assert dict(repository.fingerprint().items() ^ before.items()).keys() == {repository.definition_path(site.name)}
    assert site.read()["values"] == {"level": "{{ 6 * 7 }}"}
    assert not ansible.list_leftover_files()
