"""`addon_adopt` writes a definition for a Helm release and checks that it renders the live objects."""

from __future__ import annotations

import base64
import gzip
import json
import re
import shutil
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.adopt.sites import NO_VALIDATION, SETTINGS, Site
from tests.support.ansible_driver import ROOT
from tests.support.engine import Result, stop_after_apply
from tests.support.objects import config_map, custom_resource_definition


def test_adopt_writes_only_the_definition_and_nothing_in_check_mode(site: Site) -> None:
    site.install(SETTINGS, {"level": "info"})
    repository = site.engine.repository
    before = repository.fingerprint()

    preview = site.adopt_release(check=True)

    assert (preview["changed"], repository.fingerprint()) == (True, before)
    assert "adopt: true" in preview["diff"][0]["after"]
    assert "Adoption check passed: a sync adopts 1 object " in "\n".join(preview["report"])
    assert f"--selector owner=helm,name={site.name}" in "\n".join(preview["report"])

    assert [site.adopt_release()["changed"] for _ in range(2)] == [True, False]
    assert dict(repository.fingerprint().items() ^ before.items()).keys() == {repository.definition_path(site.name)}


@pytest.mark.long
def test_adopts_example_chart_into_a_subdirectory_of_a_checkout(site: Site) -> None:
    directory = site.engine.repository.path / "platform"
    shutil.copytree(ROOT / "examples/gitops/uptime/chart", directory / "chart")
    site.engine.repository.commit()
    site.helm("install", site.name, str(directory / "chart"), NO_VALIDATION)

    result = site.adopt_release(repo=directory)

    assert result["verified"], result
    assert site.read(f"platform/{result['written'][0]}")["git"] == {"path": "chart"}


def test_differences_from_the_release_are_reported_and_block_the_sync(site: Site) -> None:
    site.install({**SETTINGS, "templates/old.yaml": json.dumps(config_map("old"))}, {"level": "info"})
    site.kube.patch("configmap", "settings", {"data": {"level": "debug"}}, site.name)
    site.engine.repository.remove("chart/templates/old.yaml")
    site.engine.repository.commit_changes()

    result = site.adopt_release()

    assert result["differences"] == [
        f"ConfigMap {site.name}/settings (update, verified)",
        "ConfigMap old (installed, but not rendered)",
    ]
    assert (result["verified"], result["reason"]) == (False, Code.ADOPTION_FAILED)
    assert all(difference in result["msg"] for difference in result["differences"])
    assert {"-  level: debug", "+  level: info"} <= set(result["report"])
    assert site.sync().phases == {site.name: "Blocked"}


@pytest.mark.long
def test_release_with_pending_upgrade_is_adopted_at_its_deployed_revision(site: Site) -> None:
    for values in ({"level": "info"}, {"level": "info", "later": True}):
        site.install(SETTINGS, values, HELM_DRIVER="configmap")
    for revision, status in ((1, "deployed"), (2, "pending-upgrade")):
        site.kube.label("configmap", f"sh.helm.release.v1.{site.name}.v{revision}", {"status": status}, site.name)

    result = site.adopt_release()

    assert site.read()["values"] == {"level": "info"}
    assert "revision 2 of the Helm release is pending-upgrade" in result["warnings"][0]
    assert result["handover"][0]["commands"][0].startswith("kubectl delete configmaps ")
    by_selector = site.adopt(selector=f"name={site.name}", name=f"{site.name}-labeled")
    assert re.search(r"found no objects .* stores a Helm release", by_selector["msg"])


def test_forged_release_data_is_rejected_or_causes_a_warning(site: Site) -> None:
    site.install(SETTINGS, HELM_DRIVER="configmap")
    storage = f"sh.helm.release.v1.{site.name}.v1"
    release = json.loads(gzip.decompress(base64.b64decode(site.get("configmap", storage)["data"]["release"])))

    def adopt_forged(**fields: Any) -> Result:
        packed = base64.b64encode(gzip.compress(json.dumps(release | fields).encode())).decode()
        site.kube.patch("configmap", storage, {"data": {"release": packed}}, site.name)
        return site.adopt_release()

    for value in ("\ud800", json.loads("[" * 600 + "]" * 600)):
        assert "nested too deeply" in adopt_forged(config={"level": value})["msg"]
    invalid = adopt_forged(manifest="{apiVersion: v1, kind: Secret, metadata: {name: [a]}}")
    assert f"ConfigMap {storage}: cannot decode" in invalid["msg"]
    assert f"describes Helm release {site.name}/other" in adopt_forged(name="other")["warnings"][0]


def test_rejected_adoption_leaves_the_repository_unchanged(site: Site, tmp_path: Path) -> None:
    site.install(SETTINGS, {"level": "info"})
    site.kube.create(*site.labeled(config_map("more", site.name)))
    repository = site.engine.repository
    repository.write(repository.definition_path("other"), [{"name": "twice", "namespace": "x", "git": {"path": "x"}}])
    repository.commit_changes()
    (repository.path / "link").symlink_to(tmp_path / "outside")
    by_selector = {"release": "", "chart_path": "", "selector": site.selector}
    before = repository.fingerprint()

    for options, code, fragment in (
        ({"release": ""}, Code.INVALID_OPTION, "either addon_adopt_release or addon_adopt_selector"),
        ({"release": "typo"}, Code.ADOPTION_FAILED, f"(found: {site.name})"),
        ({"chart_path": ""}, Code.ADOPTION_FAILED, "cannot locate chart chart 1.0.0"),
        ({"chart_path": "nowhere"}, Code.ADOPTION_FAILED, "no committed Chart.yaml"),
        ({"name": "other"}, Code.REPOSITORY_ERROR, "other.yaml: the file already exists"),
        ({"name": "twice"}, Code.ADOPTION_FAILED, 'duplicate add-on name "twice"'),
        ({"name": "../up"}, Code.INVALID_DEFINITION, "not a valid DNS label"),
        ({"path": "../up"}, Code.REPOSITORY_ERROR, "outside addon_repo"),
        ({"repo": "https://git.example.com/gitops"}, Code.REPOSITORY_ERROR, "no working tree"),
        (by_selector | {"directory": "link"}, Code.REPOSITORY_ERROR, "symlink"),
        (by_selector | {"directory": "chart"}, Code.ADOPTION_FAILED, "other files: chart/Chart.yaml"),
        (by_selector | {"selector": "part-of=nothing-at-all"}, Code.ADOPTION_FAILED, "found no objects"),
        (by_selector | {"selector": "a=(b"}, Code.ADOPTION_FAILED, "addon_adopt_selector: "),
    ):
        result = site.adopt_release(**options)
        assert result.get("reason") == code, result
        assert fragment in result["msg"]
    assert repository.fingerprint() == before


@pytest.mark.long
@pytest.mark.parametrize(
    ("upgraded", "interrupted"),
    [
        pytest.param(False, False, id="installed"),
        pytest.param(False, True, id="installed-interrupted"),
        pytest.param(True, True, id="upgraded-interrupted"),
    ],
)
def test_adopted_chart_keeps_its_install_or_upgrade_render_until_it_changes(
    site: Site, upgraded: bool, interrupted: bool
) -> None:
    data = {"level": "{{ .Values.level }}", "upgrade": "{{ .Release.IsUpgrade }}"}
    first = "{{ if .Release.IsInstall }}" + json.dumps(config_map("first")) + "{{ end }}"
    files = {"templates/settings.yaml": json.dumps(config_map("settings", data=data)), "templates/first.yaml": first}
    for _ in range(1 + upgraded):
        site.install(files, {"level": "info"})
    assert site.adopt_release()["verified"]
    if interrupted:
        site.sync(on_step=stop_after_apply)

    site.sync().assert_synced()
    assert not site.sync().assert_synced().requests.writes
    assert site.get("configmap", "settings")["data"] == {"level": "info", "upgrade": json.dumps(upgraded)}

    for level in ("debug", "info"):
        site.redefine(values={"level": level})
        site.sync().assert_synced()
        assert site.get("configmap", "settings")["data"] == {"level": level, "upgrade": "true"}


def test_adopted_release_includes_its_crds_and_runs_no_hook_before_the_first_change(site: Site) -> None:
    events = {"helm.sh/hook": "pre-install,post-install,pre-upgrade,post-upgrade"}
    hook = config_map("hook", data={"upgrade": "{{ .Release.IsUpgrade }}"}, annotations=events)
    crd = custom_resource_definition(f"{site.name}.example.com", "Dial")
    files = {**SETTINGS, "templates/hook.yaml": json.dumps(hook), "crds/dial.yaml": json.dumps(crd)}
    site.install(files, {"level": "info", "unset": None})
    created_by_helm = site.get("configmap", "hook")

    assert site.adopt_release()["verified"]
    assert site.sync().assert_synced().counts(site.name)["adopted"] == 2
    assert not site.sync().assert_synced().requests.writes
    assert site.get("configmap", "hook") == created_by_helm

    site.redefine(values={"level": "debug"})
    site.sync().assert_synced()
    assert site.get("configmap", "hook")["data"] == {"upgrade": "true"}


@pytest.mark.long
def test_change_after_interrupted_adoption_runs_upgrade_hooks(site: Site) -> None:
    hook = config_map("hook", annotations={"helm.sh/hook": "pre-upgrade"})
    site.install({**SETTINGS, "templates/hook.yaml": json.dumps(hook)}, {"level": "info"})
    site.adopt_release()
    site.sync(on_step=stop_after_apply)
    assert not site.kube.find("configmap", "hook", site.name)

    site.redefine(values={"level": "debug"})
    site.sync().assert_synced()

    assert site.kube.find("configmap", "hook", site.name)
