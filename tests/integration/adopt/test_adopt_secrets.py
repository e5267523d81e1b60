"""`addon_adopt` writes secret values to the repository only on request, and never prints them."""

from __future__ import annotations

import json

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.adopt.sites import OWNER, SETTINGS, Site, web
from tests.support.objects import config_map, secret

PASSWORD = "swordfish-of-the-release"


def test_secret_values_are_written_to_the_repository_only_on_request(site: Site) -> None:
    credentials = secret("login") | {"data": {"password": "{{ .Values.login | default (randAlphaNum 24) | b64enc }}"}}
    site.install({**SETTINGS, "templates/login.yaml": json.dumps(credentials)}, {"level": "info", "login": PASSWORD})
    stored = site.get("secret", "login")["data"]

    rejected = site.adopt_release()
    assert rejected["reason"] == Code.ADOPTION_FAILED
    assert "no files were written: login. " in rejected["msg"]
    assert PASSWORD not in str(rejected)
    assert not site.engine.repository.git("status", "--porcelain")

    written = site.adopt_release(secrets="write")
    assert written["verified"]
    assert site.read(f"{site.name}/release-values.yaml")["login"] == PASSWORD
    assert PASSWORD not in f"{written} {site.read()}"
    site.engine.repository.git("clean", "--force", "-d")

    # Without the value, the chart generates a password, and the live one is kept.
    assert site.adopt_release(secrets="omit")["verified"]
    assert site.read()["values"] == {"level": "info"}
    site.sync().assert_synced()
    assert site.get("secret", "login")["data"] == stored


def test_omitted_secret_value_is_redacted_in_the_diff(site: Site) -> None:
    env = [{"name": "LOGIN", "value": "{{ .Values.password }}"}, {"name": "DB", "value": "{{ .Values.dbPassword }}"}]
    # The second password is also the name of an object.
    files = {"templates/web.yaml": json.dumps(web(env)), "templates/db.yaml": json.dumps(config_map("postgres"))}
    site.install(files, {"password": f"!'{PASSWORD}", "dbPassword": "postgres"})

    result = site.adopt_release(secrets="omit")

    assert "<secret " in "\n".join(result["report"])
    assert "value: postgres" not in "\n".join(result["report"])
    assert PASSWORD not in str(result)


def test_omitted_secret_value_that_a_hook_uses_is_a_difference(site: Site) -> None:
    credentials = secret("login") | {
        "data": {"password": "{{ .Values.password | default (randAlphaNum 24) | b64enc }}"}
    }
    credentials["metadata"]["annotations"] = {"helm.sh/hook": "pre-install,pre-upgrade"}
    site.install(
        {**SETTINGS, "templates/login.yaml": json.dumps(credentials)}, {"password": PASSWORD, "token": "unused"}
    )

    result = site.adopt_release(secrets="omit")

    assert result["differences"] == ["value password (omitted, but used by a hook)"]


@pytest.mark.long
def test_checksum_of_a_looked_up_password_causes_an_ignore_hint(site: Site) -> None:
    password = "dig `data` `password` (randAlphaNum 24 | b64enc) (lookup `v1` `Secret` .Release.Namespace `login`)"
    credentials, workload = secret("login") | {"data": {"password": "{{ " + password + " }}"}}, web([])
    workload["spec"]["template"]["metadata"]["annotations"] = {"checksum/login": "{{ " + password + " | sha256sum }}"}
    site.install({"templates/login.yaml": json.dumps(credentials), "templates/web.yaml": json.dumps(workload)})

    assert site.adopt_release()["warnings"][-1].endswith(": /spec/template/metadata/annotations/checksum~1login")


def test_selector_skips_and_reports_secrets_and_objects_or_fields_of_other_owners(site: Site) -> None:
    kube, workload = site.kube, web([{"name": "DB_PASSWORD", "value": f"{PASSWORD}-2"}])
    objects = site.labeled(
        secret("login", data={"password": PASSWORD}), workload, config_map("settings"), config_map("taken")
    )
    manifests = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
    kube.kubectl("apply", "--namespace", site.name, "--validate=false", "--filename=-", text=manifests)
    kube.label("configmap", "taken", {OWNER: "adopt-other"}, site.name)
    kube.patch("configmap", "settings", {"data": {"hand": "1"}}, site.name)
    kube.patch("configmap", "settings", {"data": {"leader": "a"}}, site.name, manager="operator")

    result = site.adopt(selector=site.selector, secrets="omit")

    assert (result["verified"], result["written"][:-1]) == (True, [f"{site.name}/configmap-settings.yaml"])
    assert {"hand", "leader"} & site.read(result["written"][0])["data"].keys() == {"hand"}
    for text in ("/login (data", "env[0].value", "belongs to add-on adopt-other", ".data.leader (operator)"):
        assert text in " ".join(result["warnings"])
    assert PASSWORD not in str(result)
