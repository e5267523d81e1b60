"""The whole life of an add-on through playbooks, against a git server, with the permissions of a platform user."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret

from local_cluster import Cluster
from tests.support.ansible_driver import Ansible
from tests.support.audit import Audit
from tests.support.chart_repository import ChartRepository
from tests.support.engine import Engine
from tests.support.hosted_repository import AUTHOR, HostedRepository
from tests.support.identities import IMPERSONATED_USER
from tests.support.kube import Kube
from tests.support.objects import config_map

NAME = "edits-greeter"
TEMPLATE = """\
apiVersion: v1
kind: ConfigMap
metadata:
  name: greeter
data:
  version: "{{ .Chart.Version }}"
  copies: "{{ .Values.copies }}"
  greeting: "{{ tpl .Values.greeting . }}"
"""
ENTRY = """\
id: {name}
title: Greeter
category: demo
description: Greets.
namespace: {name}
helm: {{repo: "{url}", chart: greeter, version: 1.9.0}}
fields:
  - {{path: copies, label: Copies, type: number, default: 1}}
notes: Say {{{{ hello }}}} first.
"""


@pytest.mark.long
def test_git_log_tells_story_of_addon(
    engine: Engine, cluster: Cluster, kube: Kube, audit: Audit, charts: ChartRepository, tmp_path: Path
) -> None:
    for version in ("1.9.0", "1.10.0"):
        charts.add("greeter", version, {"templates/greeter.yaml": TEMPLATE})
    catalog, values = tmp_path / "catalog", tmp_path / "values.yaml"
    catalog.mkdir()
    (catalog / "greeter.yaml").write_text(ENTRY.format(name=NAME, url=charts.url))
    values.write_text("greeting: Hello from {{ .Release.Name }}\n")
    ansible = Ansible(
        engine.using(kubeconfig=cluster.get_kubeconfig("platform"), impersonate=IMPERSONATED_USER, **AUTHOR)
    )

    def run(playbook: str, *arguments: str, **variables: Any) -> str:
        result = ansible.run(playbook, *arguments, **variables).assert_succeeded()
        assert result.changed
        return result.output

    def read_data() -> Any:
        return kube.get("configmap", "greeter", NAME)["data"]

    with HostedRepository(engine.repository) as origin:
        mark = audit.mark()

        output = run(
            "install", "-e", "addon_fields=copies=2", entry=NAME, catalog_dirs=[str(catalog)], chart_values_file=values
        )
        assert f"+name: {NAME}" in output
        assert "Say {{ hello }} first." in output
        run("sync")
        assert read_data() == {"version": "1.9.0", "copies": "2", "greeting": f"Hello from {NAME}"}

        # An AWX survey passes a URL, and empty strings for unanswered questions.
        unanswered = dict.fromkeys(("branch", "push", "unset", "chart_values"), "")
        run("edit", "-e", "addon_set=values.copies=3", name=NAME, version="1.10.0", repo=origin.clone_url, **unanswered)
        run("sync", repo=origin.clone_url)
        assert read_data() == {"version": "1.10.0", "copies": "3", "greeting": f"Hello from {NAME}"}

        run("suspend", name=NAME)
        assert engine.preview().reason(NAME) == "Suspended"
        run("unsuspend", name=NAME)
        run("remove", "-e", "addon_uninstall=true", name=NAME)
        run("sync")

        writes = audit.since(mark).writes
        assert origin.log() == [
            f"Install {NAME} 1.9.0",
            f"Upgrade {NAME} from 1.9.0 to 1.10.0",
            f"Suspend {NAME}",
            f"Unsuspend {NAME}",
            f"Uninstall {NAME}",
        ]
    assert kube.find("configmap", "greeter", NAME) is None
    assert kube.find("radd", NAME) is None
    assert writes.for_object("configmaps", "greeter").users() == {IMPERSONATED_USER}
    assert {write.caller for write in writes} == {"platform"}
    assert ansible.list_leftover_files() == []


@pytest.mark.long
def test_rejects_vaulted_values_but_accepts_vaulted_repository(engine: Engine, tmp_path: Path) -> None:
    def encrypt(text: str) -> str:
        return str(VaultLib().encrypt(text, VaultSecret(b"password")).decode())

    password, inline, encrypted = (tmp_path / name for name in ("password", "inline.yml", "encrypted.yml"))
    password.write_text("password")
    inline.write_text(f"inline: !vault {json.dumps(encrypt('hunter1'))}\nnested: {{a: ['{{{{ inline }}}}']}}\n")
    encrypted.write_text(encrypt(f"word: hunter2\nmap: {{a: hunter3}}\npin: 1234\nrepo: {engine.repository.path}\n"))
    engine.repository.addon(NAME, config_map("app"))
    target = {"repo": "{{ repo }}", "path": engine.repository.addon_path, "name": NAME, **AUTHOR}
    rejected: list[dict[str, Any]] = [
        {"values": {"a": "{{ inline }}"}},
        {"values": "{{ nested }}"},
        {"values": "{{ map }}"},
        {"values": {"a": "{{ pin }}"}},
        {"set": {"values.a": "{{ word }}"}},
    ]
    tasks = [
        {"rendimiento.addons.addon_edit": target | options, "ignore_errors": True}
        for options in (*rejected, {"set": "suspend=true", "push": ""})
    ]

    run = Ansible(engine).play(
        tasks, f"--vault-password-file={password}", f"-e@{inline}", keywords={"vars_files": [str(encrypted)]}
    )

    assert [result.get("reason") for _, result in run.results] == ["SecretInDefinition"] * len(rejected) + [None]
    assert run.changed == 1
    assert "hunter" not in run.output
