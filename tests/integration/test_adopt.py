"""From software that helm or kubectl installed to an add-on: its files are written and proven, a sync takes it over."""

from __future__ import annotations

import base64
import gzip
import json
import os
import shlex
import shutil
import subprocess
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points import addon_adopt
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.invocation import Invocation, Result
from ansible_collections.rendimiento.addons.plugins.module_utils.model.errors import AddonError
from local_cluster import Cluster
from tests.chart_repository import ChartRepository, write_chart
from tests.integration.audit import Audit
from tests.integration.engine import AddonRun
from tests.integration.kubectl import Kubectl, Object, title
from tests.integration.objects import config_map, custom, custom_kind, deployment, job, namespace, secret, service
from tests.integration.playbooks import Playbooks
from tests.integration.stage import Stage, actions, all_synced, item_of

OWNER = "rendimiento.ai/addon"
ACCOUNT = "system:serviceaccount:rendimiento-system:rendimiento-addons"
PASSWORD = "swordfish-of-the-release"
MARKS = (
    "meta.helm.sh/release-name",
    "meta.helm.sh/release-namespace",
    "kubectl.kubernetes.io/last-applied-configuration",
    "app.kubernetes.io/managed-by",
)
VARIABLES = [{"name": "LEVEL", "value": "info"}, {"name": "LEGACY", "value": "on"}]
SETTINGS = {"templates/settings.yaml": json.dumps(config_map("settings", data={"level": "{{ .Values.level }}"}))}


@dataclass(frozen=True)
class Site:
    """A namespace and a gitops repository; add-on, release and namespace have the same name."""

    name: str
    stage: Stage
    cluster: Cluster

    def helm(self, *arguments: str, values: Object | None = None, **environment: str) -> None:
        command = [str(self.cluster.programs["helm"]), *arguments, "--namespace", self.name, "--values", "-"]
        environment |= {"HOME": str(self.stage.engine.cache.parent), "KUBECONFIG": str(self.cluster.kubeconfig)}
        given = json.dumps(values or {})
        done = subprocess.run(command, env=environment, input=given, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr

    def install(self, files: dict[str, str], values: Object | None = None, **environment: str) -> None:
        """Commit a chart as the folder ``chart``, and install or upgrade the release from there."""
        chart = write_chart(self.stage.repository.path, "chart", "1.0.0", files)
        if self.stage.repository.git("status", "--porcelain"):
            self.stage.repository.commit()
        self.helm("upgrade", "--install", self.name, str(chart), values=values, **environment)

    def kubectl(self, *arguments: str, objects: list[Object] | None = None) -> str:
        given = ["--filename", "-"] if objects else []
        text = yaml.safe_dump_all(objects) if objects else None
        return self.stage.kubectl.run("--namespace", self.name, *arguments, *given, text=text)

    def get(self, kind: str, name: str) -> Object:
        return self.stage.kubectl.get(kind, name, self.name)

    @property
    def options(self) -> dict[str, str]:
        engine = self.stage.engine
        paths = {"repo": engine.repository, "kubeconfig": engine.kubeconfig, "cache_dir": engine.cache}
        return {name: str(path) for name, path in paths.items()} | {"path": engine.folder, "helm": engine.helm}

    def adopt(self, **options: Any) -> Result:
        """The module, inside this process."""
        defaults = {name: one.get("default") for name, one in addon_adopt.ARGUMENT_SPEC.items()}
        parameters = {**defaults, **self.options, "namespace": self.name, **options}
        return addon_adopt.call(parameters, Invocation(check=False, diff=True, progress=lambda _line: None))

    def adopt_release(self, **options: Any) -> Result:
        return self.adopt(**{"release": self.name, "chart_path": "chart", **options})

    def sync(self) -> AddonRun:
        runs = self.stage.sync()
        all_synced(runs)
        return runs[self.name]

    def read(self, file: str = "") -> Any:
        """A file of the working tree, by default the definition."""
        repository = self.stage.repository
        return yaml.safe_load((repository.path / (file or repository.file_of(self.name))).read_text())

    def redefine(self, **fields: Any) -> None:
        self.stage.repository.write(self.stage.repository.file_of(self.name), [self.read() | fields])


@pytest.fixture
def site(bootstrapped: Cluster, kubectl: Kubectl, tmp_path: Path) -> Site:
    name = f"adopt-{os.urandom(4).hex()}"
    stage = Stage.of(tmp_path, name, bootstrapped, kubectl)
    stage = replace(stage, engine=replace(stage.engine, helm=str(bootstrapped.programs["helm"])))
    stage.repository.git("commit", "--allow-empty", "--message", "first")
    kubectl.create(namespace(name))
    return Site(name, stage, bootstrapped)


def labelled(site: Site, *objects: Object) -> list[Object]:
    return [{**one, "metadata": {**one["metadata"], "labels": {"part-of": site.name}}} for one in objects]


def web(variables: Any) -> Object:
    made = deployment("web")
    made["spec"]["template"]["spec"]["containers"][0] |= {"env": variables, "ports": [{"containerPort": 80}]}
    return made


def software(site: Site, variables: Any) -> list[Object]:
    """Of the kinds whose defaults and counters differ most; their pods inherit the label."""
    store, agent = deployment("store") | {"kind": "StatefulSet"}, deployment("agent") | {"kind": "DaemonSet"}
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    store["spec"] |= {"replicas": 0, "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}]}
    del agent["spec"]["replicas"]
    workloads = [web(variables), store, agent]
    for workload in workloads:
        workload["spec"]["template"]["metadata"]["labels"]["part-of"] = site.name
    role = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": site.name}}
    rules = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]
    return labelled(site, *workloads, job("once"), service("web"), config_map("settings"), role | {"rules": rules})


def running(site: Site) -> dict[str, Object]:
    """Each object with uid and generation, without status and without what says whose it is."""
    kinds = "deployments,statefulsets,daemonsets,jobs,services,configmaps,clusterroles,pods"
    objects = site.stage.kubectl.list(kinds, f"part-of={site.name}", site.name)
    for one in objects:
        one.pop("status", None)
        metadata = one["metadata"]
        metadata |= {"managedFields": None, "resourceVersion": None}
        for part in ("labels", "annotations"):
            metadata[part] = {key: text for key, text in metadata.get(part, {}).items() if key not in (OWNER, *MARKS)}
    return {title(one): one for one in objects}


def taken_over_unchanged(site: Site, audit: Audit, **options: Any) -> Result:
    for workload in ("deployment/web", "daemonset/agent"):
        site.kubectl("rollout", "status", workload, "--timeout=120s")
    before, mark = running(site), audit.mark()
    assert any(name.startswith("Pod ") for name in before)

    result = site.adopt(**options)
    assert result.values["proven"], "\n".join(result.report)
    # All kinds are searched, also those whose servers other tests have broken.
    warnings = [text for text in result.warnings if "could not be listed" not in text]
    assert (result.values["counts"], warnings) == ({"adopt": 7, "unchanged": 1}, [])
    assert not audit.since(mark).writes

    assert site.sync().outcome.count("adopt") == 7
    assert running(site) == before
    settings = site.get("configmap", "settings")["metadata"]
    assert (settings["labels"], settings.get("annotations")) == ({"part-of": site.name, OWNER: site.name}, None)
    assert [entry["manager"] for entry in settings["managedFields"]] == ["rendimiento-addons"]
    assert set(actions(site.sync()).values()) == {"unchanged"}
    return result


def legacy_goes(site: Site) -> None:
    site.sync()
    live = site.get("deployment", "web")
    assert live["spec"]["template"]["spec"]["containers"][0]["env"] == VARIABLES[:1]
    assert not set(MARKS) & live["metadata"]["annotations"].keys()


@pytest.mark.parametrize("operation", ["Apply", "Update"], ids=["server-side", "client-side"])
def test_a_helm_release_is_taken_over_unchanged_and_then_follows_git(
    site: Site, charts: ChartRepository, audit: Audit, operation: str
) -> None:
    template = yaml.safe_dump_all(software(site, "VARIABLES")).replace("VARIABLES", "{{ toJson .Values.variables }}")
    archive = charts.add(site.name, "1.2.3", {"templates/all.yaml": template, "values.yaml": "unused: 1"})
    server_side = f"--server-side={json.dumps(operation == 'Apply')}"
    site.helm("install", site.name, str(archive), server_side, values={"variables": VARIABLES})
    [entry] = site.get("configmap", "settings")["metadata"]["managedFields"]
    assert (entry["manager"], entry["operation"]) == ("helm", operation)

    result = taken_over_unchanged(site, audit, release=site.name, chart_repo=charts.url)

    assert site.read()["helm"] == {"repo": charts.url, "chart": site.name, "version": "1.2.3"}
    assert site.read()["values"] == {"variables": VARIABLES}
    before = running(site)
    [[command]] = [step["commands"] for step in result.values["letting_go"]]
    site.stage.kubectl.run(*shlex.split(command)[1:])
    assert (site.kubectl("get", "secrets", "--output=name").strip(), running(site)) == ("", before)
    site.redefine(values={"variables": VARIABLES[:1]})
    legacy_goes(site)


@pytest.mark.parametrize("verb", ["apply", "create"])
def test_what_kubectl_made_is_taken_over_unchanged_and_then_follows_git(site: Site, audit: Audit, verb: str) -> None:
    site.kubectl(verb, objects=software(site, VARIABLES))

    result = taken_over_unchanged(site, audit, selector=f"part-of={site.name}")

    assert [step["tool"] for step in result.values["letting_go"]] == ["kubectl"]
    assert "clusterIP" not in site.read(f"{site.name}/service-web.yaml")["spec"]
    assert "controller-uid" not in str(site.read(f"{site.name}/job-once.yaml"))
    file = f"{site.name}/deployment-web.yaml"
    manifest = site.read(file)
    assert manifest["metadata"] == {"name": "web", "namespace": site.name, "labels": {"part-of": site.name}}
    manifest["spec"]["template"]["spec"]["containers"][0]["env"].pop()
    site.stage.repository.write(file, [manifest])
    legacy_goes(site)


def test_the_playbook_writes_nothing_but_the_definition_and_in_check_mode_not_that(site: Site, tmp_path: Path) -> None:
    site.install(SETTINGS, {"level": "{{ 6 * 7 }}"})
    repository, playbooks = site.stage.repository, Playbooks(tmp_path / "runs")
    options = site.options | {"adopt_namespace": site.name, "adopt_release": site.name, "adopt_chart_path": "chart"}
    options |= {"kubeconfig": str(site.cluster.kubeconfig_of("platform")), "impersonate": ACCOUNT}
    variables = {f"addon_{name}": value for name, value in options.items()}
    before = repository.fingerprint()

    preview = playbooks.run("adopt", variables, check=True, diff=True).succeeded()
    assert (preview.changed, repository.fingerprint()) == (1, before)
    for told in ("+adopt: true", "Proven: a sync takes over 1 object,", f"--selector owner=helm,name={site.name}"):
        assert told in preview.output

    assert playbooks.run("adopt", variables).succeeded().changed == 1
    assert dict(repository.fingerprint().items() ^ before.items()).keys() == {repository.file_of(site.name)}
    assert site.read()["values"] == {"level": "{{ 6 * 7 }}"}
    assert not playbooks.left_behind()
    assert not site.adopt_release().changed


def test_the_chart_of_the_example_is_proven_in_a_folder_of_a_checkout(site: Site) -> None:
    folder = site.stage.repository.path / "platform"
    shutil.copytree(Path(__file__).parents[2] / "examples/gitops/uptime/chart", folder / "chart")
    site.stage.repository.commit()
    site.helm("install", site.name, str(folder / "chart"))
    result = site.adopt_release(repo=str(folder))
    assert result.values["proven"], result.report
    assert site.read(f"platform/{result.values['written'][0]}")["git"] == {"path": "chart"}


def test_what_differs_from_the_release_is_shown_and_then_held_by_the_gate(site: Site) -> None:
    site.install({**SETTINGS, "templates/old.yaml": json.dumps(config_map("old"))}, {"level": "info"})
    site.stage.kubectl.merge("configmap", "settings", {"data": {"level": "debug"}}, site.name)
    site.stage.repository.remove("chart/templates/old.yaml")
    site.stage.repository.commit()

    result = site.adopt_release()

    assert result.values["differences"] == [
        f"ConfigMap {site.name}/settings (update, verified)",
        "ConfigMap old (installed, and not rendered)",
    ]
    assert "is not proven to render what runs" in result.failure
    assert {"-  level: debug", "+  level: info"} <= set(result.report)
    assert site.stage.sync()[site.name].outcome.phase == "Blocked"


def test_a_release_that_ended_half_way_is_taken_as_it_was_deployed(site: Site) -> None:
    for values in ({"level": "info"}, {"level": "info", "later": True}):
        site.install(SETTINGS, values, HELM_DRIVER="configmap")
    for revision, status in ((1, "deployed"), (2, "pending-upgrade")):
        record = f"sh.helm.release.v1.{site.name}.v{revision}"
        site.kubectl("label", "--overwrite", "configmap", record, f"status={status}")

    result = site.adopt_release()

    assert site.read()["values"] == {"level": "info"}
    assert "revision 2 of the Helm release is pending-upgrade" in result.warnings[0]
    assert result.values["letting_go"][0]["commands"][0].startswith("kubectl delete configmaps ")
    with pytest.raises(AddonError, match=r"selects nothing .* is Helm's record"):
        site.adopt(selector=f"name={site.name}", name=f"{site.name}-labelled")


def test_a_forged_record_is_refused_or_pointed_out(site: Site) -> None:
    site.install(SETTINGS, HELM_DRIVER="configmap")
    record = f"sh.helm.release.v1.{site.name}.v1"
    release = json.loads(gzip.decompress(base64.b64decode(site.get("configmap", record)["data"]["release"])))

    def forged(**fields: Any) -> Result:
        packed = base64.b64encode(gzip.compress(json.dumps(release | fields).encode())).decode()
        site.stage.kubectl.merge("configmap", record, {"data": {"release": packed}}, site.name)
        return site.adopt_release()

    for value in ("\ud800", json.loads("[" * 600 + "]" * 600)):
        with pytest.raises(AddonError, match="nested too deeply"):
            forged(config={"level": value})
    with pytest.raises(AddonError, match="can't be read"):
        forged(manifest="{apiVersion: v1, kind: Secret, metadata: {name: [a]}}")
    assert f"is about the release {site.name}/other" in forged(name="other").warnings[0]


def test_what_is_refused_leaves_the_repository_as_it_was(site: Site, tmp_path: Path) -> None:
    site.install(SETTINGS, {"level": "info"})
    site.kubectl("create", objects=labelled(site, config_map("more")))
    repository = site.stage.repository
    repository.write(repository.file_of("other"), [{"name": "twice", "namespace": "x", "git": {"path": "x"}}])
    repository.commit()
    (repository.path / "link").symlink_to(tmp_path / "outside")
    by_labels = {"release": "", "chart_path": "", "selector": f"part-of={site.name}"}
    before = repository.fingerprint()

    for options, why in (
        ({"release": ""}, "either addon_adopt_release or addon_adopt_selector"),
        ({"release": "typo"}, f"has no Helm release typo .it has {site.name}"),
        ({"chart_path": ""}, "runs chart chart 1.0.0, and Helm does not record where"),
        ({"chart_path": "nowhere"}, "has no committed Chart.yaml"),
        ({"name": "other"}, "is never overwritten"),
        ({"name": "twice"}, "defined more than once"),
        ({"name": "../up"}, "name"),
        ({"path": "../up"}, "leads out of addon_repo"),
        ({"repo": "https://git.example.com/gitops"}, "has no working tree"),
        (by_labels | {"folder": "link"}, "through a symbolic link"),
        (by_labels | {"folder": "chart"}, "holds other files"),
        (by_labels | {"selector": "part-of=nothing-at-all"}, "selects nothing"),
        (by_labels | {"selector": "a=(b"}, "addon_adopt_selector: "),
    ):
        with pytest.raises(AddonError, match=why):
            site.adopt_release(**options)
    assert repository.fingerprint() == before


def test_secret_values_get_into_git_only_when_that_is_asked_for(site: Site) -> None:
    login = secret("login") | {"data": {"password": "{{ .Values.login | default (randAlphaNum 24) | b64enc }}"}}
    site.install({**SETTINGS, "templates/login.yaml": json.dumps(login)}, {"level": "info", "login": PASSWORD})
    stored = site.get("secret", "login")["data"]

    with pytest.raises(AddonError, match=r"nothing was written, since this looks secret: login\. "):
        site.adopt_release()

    written = site.adopt_release(secrets="write")
    assert written.values["proven"]
    assert site.read(f"{site.name}/release-values.yaml")["login"] == PASSWORD
    assert PASSWORD not in f"{written} {site.read()}"
    site.stage.repository.git("clean", "--force", "-d")

    # What the chart would make up instead keeps its live value.
    assert site.adopt_release(secrets="omit").values["proven"]
    assert site.read()["values"] == {"level": "info"}
    site.sync()
    assert site.get("secret", "login")["data"] == stored


def test_a_secret_value_that_was_left_out_is_not_in_the_difference(site: Site) -> None:
    template = json.dumps(web([{"name": "LOGIN", "value": "{{ .Values.password }}"}]))
    site.install({"templates/web.yaml": template}, {"password": f"!'{PASSWORD}"})
    result = site.adopt_release(secrets="omit")
    assert "<secret " in "\n".join(result.report)
    assert PASSWORD not in str(result)


def test_a_secret_value_that_a_hook_would_lose_is_a_difference(site: Site) -> None:
    login = secret("login") | {"data": {"password": "{{ .Values.password | default (randAlphaNum 24) | b64enc }}"}}
    login["metadata"]["annotations"] = {"helm.sh/hook": "pre-install,pre-upgrade"}
    site.install({**SETTINGS, "templates/login.yaml": json.dumps(login)}, {"password": PASSWORD, "token": "unused"})
    result = site.adopt_release(secrets="omit")
    assert result.values["differences"] == ["value password (left out, and hooks would run without it)"]


def test_a_checksum_over_a_password_that_is_looked_up_is_explained(site: Site) -> None:
    password = "dig `data` `password` (randAlphaNum 24 | b64enc) (lookup `v1` `Secret` .Release.Namespace `login`)"
    login, workload = secret("login") | {"data": {"password": "{{ " + password + " }}"}}, web(VARIABLES)
    workload["spec"]["template"]["metadata"]["annotations"] = {"checksum/login": "{{ " + password + " | sha256sum }}"}
    site.install({"templates/login.yaml": json.dumps(login), "templates/web.yaml": json.dumps(workload)})
    assert site.adopt_release().warnings[-1].endswith("ignore: /spec/template/metadata/annotations/checksum~1login")


def test_labelled_objects_that_are_secret_or_taken_are_left_out_and_named(site: Site) -> None:
    objects = [secret("login", data={"password": PASSWORD}), web([{"name": "DB_PASSWORD", "value": f"{PASSWORD}-2"}])]
    site.kubectl("apply", objects=labelled(site, *objects, config_map("settings"), config_map("taken")))
    site.kubectl("label", "configmap", "taken", f"{OWNER}=adopt-other")
    site.kubectl("patch", "configmap", "settings", "--patch", '{"data":{"hand":"1"}}')
    site.kubectl("patch", "configmap", "settings", "--patch", '{"data":{"leader":"a"}}', "--field-manager=operator")

    result = site.adopt(selector=f"part-of={site.name}", secrets="omit")

    assert (result.values["proven"], result.values["written"][:-1]) == (True, [f"{site.name}/configmap-settings.yaml"])
    assert {"hand", "leader"} & site.read(result.values["written"][0])["data"].keys() == {"hand"}
    for told in ("/login (data", "env[0].value", "belongs to add-on adopt-other", ".data.leader (operator)"):
        assert told in " ".join(result.warnings)
    assert PASSWORD not in str(result)


def test_what_could_not_be_dry_run_is_taken_over_only_with_leave_and_then_whole(site: Site) -> None:
    """The old schema refuses the source's object, and the new one comes with the same run."""
    group = f"{site.name}.example.com"

    def kind(*fields: str) -> Object:
        made = custom_kind(group, "Dial")
        spec = {"type": "object", "properties": {name: {"type": "integer"} for name in fields}}
        made["spec"]["versions"][0]["schema"] = {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}
        return made

    site.stage.addon(site.name, kind("old"))
    site.sync()
    site.kubectl("create", objects=[custom(group, "Dial", "one", old=1)])
    site.stage.addon(site.name, kind("old", "new"), custom(group, "Dial", "one", new=2), adopt=True)

    held = site.stage.sync()[site.name]
    item = item_of(held, "Dial", "one")
    assert (held.outcome.phase, item.verdict) == ("Blocked", "simulated")
    assert (item.absorbs, item.removes) == (["kubectl-create"], [".spec.old"])
    site.redefine(allowAdoptChanges=True)
    site.sync()
    assert site.get(f"dials.{group}", "one")["spec"] == {"new": 2}


@pytest.mark.parametrize(("upgraded", "killed"), [(False, False), (False, True), (True, True)])
def test_a_chart_is_rendered_as_it_runs_until_it_changes(site: Site, upgraded: bool, killed: bool) -> None:
    data = {"level": "{{ .Values.level }}", "upgrade": "{{ .Release.IsUpgrade }}"}
    first = "{{ if .Release.IsInstall }}" + json.dumps(config_map("first")) + "{{ end }}"
    files = {"templates/settings.yaml": json.dumps(config_map("settings", data=data)), "templates/first.yaml": first}
    for _ in range(1 + upgraded):
        site.install(files, {"level": "info"})
    assert site.adopt_release().values["proven"]
    site.stage.repository.commit()
    if killed:
        site.stage.engine.run_until_applied(site.name)

    site.sync()
    record = site.stage.kubectl.record(site.name)
    site.sync()
    assert site.stage.kubectl.record(site.name) == record
    assert site.get("configmap", "settings")["data"] == {"level": "info", "upgrade": json.dumps(upgraded)}

    for level in ("debug", "info"):
        site.redefine(values={"level": level})
        site.sync()
        assert site.get("configmap", "settings")["data"] == {"level": level, "upgrade": "true"}


def test_no_hook_runs_before_the_first_change_and_the_charts_kinds_are_taken_along(site: Site, audit: Audit) -> None:
    events = {"helm.sh/hook": "pre-install,post-install,pre-upgrade,post-upgrade"}
    hook = config_map("hook", data={"upgrade": "{{ .Release.IsUpgrade }}"}, annotations=events)
    kind = custom_kind(f"{site.name}.example.com", "Dial")
    files = {**SETTINGS, "templates/hook.yaml": json.dumps(hook), "crds/dial.yaml": json.dumps(kind)}
    site.install(files, {"level": "info", "unset": None})
    of_helm = site.get("configmap", "hook")

    assert site.adopt_release().values["proven"]
    assert site.sync().outcome.count("adopt") == 2
    mark = audit.mark()
    site.sync()
    assert not audit.since(mark).writes
    assert site.get("configmap", "hook") == of_helm

    site.redefine(values={"level": "debug"})
    site.sync()
    assert site.get("configmap", "hook")["data"] == {"upgrade": "true"}


def test_a_change_is_an_upgrade_also_when_the_take_over_did_not_get_to_its_end(site: Site) -> None:
    hook = config_map("hook", annotations={"helm.sh/hook": "pre-upgrade"})
    site.install({**SETTINGS, "templates/hook.yaml": json.dumps(hook)}, {"level": "info"})
    site.adopt_release()
    site.stage.repository.commit()
    site.stage.engine.run_until_applied(site.name)
    assert not site.stage.kubectl.find("configmap", "hook", site.name)

    site.redefine(values={"level": "debug"})
    site.sync()
    assert site.stage.kubectl.find("configmap", "hook", site.name)
