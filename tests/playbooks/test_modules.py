"""Modules behave the same in the controller process and when Ansible ships them, and never show credentials."""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from local_cluster import Cluster
from tests.support import sampling
from tests.support.ansible_driver import REMOTE_CONNECTION, ROOT, Ansible, PlaybookRun
from tests.support.audit import Audit
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import config_map, secret
from tests.support.secrecy import register_secret

CONNECTIONS = ["local", pytest.param(REMOTE_CONNECTION, marks=pytest.mark.long)]
VAULT_PASSWORD = "swordfish-of-the-vault"
UNREACHABLE = "https://127.0.0.1:9"


def task(module: str, connection: str = "local", /, **arguments: Any) -> dict[str, Any]:
    """Build a check-mode task whose failure does not end the play."""
    return {
        f"rendimiento.addons.{module}": arguments,
        "check_mode": True,
        "ignore_errors": True,
        "vars": {"ansible_connection": connection},
    }


def messages(run: PlaybookRun) -> list[str]:
    """Return the error of each module call, or an empty string if it succeeded."""
    return [result.get("msg", "") for _, result in run.assert_succeeded().results]


@pytest.fixture(scope="module")
def token(kube: Kube, tmp_path_factory: pytest.TempPathFactory) -> str:
    path = "/api/v1/namespaces/rendimiento-system/serviceaccounts/rendimiento-addons/token"
    value = str(kube.request("POST", path, {"spec": {}})["status"]["token"])
    register_secret(tmp_path_factory.mktemp("token"), value)
    return value


@pytest.fixture
def kubeconfig(token: str, cluster: Cluster) -> dict[str, Any]:
    """Return the content of a kubeconfig with the token."""
    content: dict[str, Any] = yaml.safe_load(cluster.kubeconfig.read_text())
    return content | {"users": [{"name": "admin", "user": {"token": token}}]}


def test_shipped_module_honors_check_mode_and_the_task_environment(
    ansible: Ansible, cluster: Cluster, audit: Audit
) -> None:
    tasks = [
        task("addon_bootstrap", connection, state_namespace="elsewhere") for connection in ("local", REMOTE_CONNECTION)
    ]
    environment = {"K8S_AUTH_KUBECONFIG": str(cluster.kubeconfig)}
    mark = audit.mark()

    run = ansible.play(tasks, "-vvv", keywords={"environment": environment})

    assert not audit.since(mark).writes
    assert messages(run) == ["", ""]
    (_, local), (_, shipped) = run.results
    assert local["created"] == shipped["created"] != []
    assert len(re.findall(r"PUT \S+ TO \S+AnsiballZ_addon_bootstrap.py", run.output)) == 1


@pytest.mark.long
def test_whole_sync_with_shipped_modules_equals_the_in_process_one(new_engine: Callable[[], Engine]) -> None:
    engine, ansible = new_engine(), Ansible(new_engine())
    for repository, name in ((engine.repository, "modules-local"), (ansible.repository, "modules-shipped")):
        repository.write(f"{name}/Chart.yaml", "{apiVersion: v2, name: chart, version: 0.1.0}")
        repository.write(
            f"{name}/templates/all.yaml", [config_map("settings"), secret("credentials", data={"key": "swordfish"})]
        )
        repository.define(name, patches=[{"patch": yaml.safe_dump(config_map("settings", data={"key": "patched"}))}])

    expected = engine.sync()
    shipped = ansible.run(
        "sync",
        "--diff",
        "-vvv",
        "-e",
        f"ansible_connection={REMOTE_CONNECTION}",
        repo=f"file://{ansible.repository.path}",
    )

    assert shipped.assert_synced("modules-shipped").addons["modules-shipped"] == expected.addons["modules-local"]
    assert list(shipped.phases.values()) == list(expected.phases.values())
    assert shipped.changed == expected.changed
    assert re.search(r"^modules-shipped +Synced +3 ", shipped.output, re.MULTILINE)
    assert '"report"' not in shipped.output
    assert "swordfish" not in shipped.output
    assert ansible.list_leftover_files() == []


@pytest.mark.long
def test_shipped_modules_report_a_missing_library(ansible: Ansible, tmp_path: Path) -> None:
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", tmp_path / "bare"], check=True)
    python = str(tmp_path / "bare/bin/python")
    arguments: dict[str, dict[str, Any]] = {
        "addon_adopt": {"repo": str(ROOT), "namespace": "x"},
        "addon_bootstrap": {},
        "addon_catalog": {},
        "addon_definitions": {"repo": str(ROOT)},
        "addon_edit": {"repo": "/nowhere", "name": "x"},
        "addon_hooks": {"run": "/nowhere", "name": "x", "event": "test"},
        "addon_info": {},
        "addon_install": {"repo": "/nowhere"},
        "addon_mark_uninstall": {"name": "x"},
        "addon_pause": {},
        "addon_remove": {"repo": "/nowhere", "name": "x"},
        "addon_request_sync": {},
        "addon_status": {"run": "/nowhere", "state": "queue"},
        "addon_storm": {"state": "started"},
    }
    modules = sampling.choose(sorted(path.stem for path in (ROOT / "plugins/modules").glob("addon_*.py")), sample=4)
    tasks = [
        task(module, REMOTE_CONNECTION, **arguments.get(module, {"run": "/nowhere", "name": "x"})) for module in modules
    ]

    errors = messages(ansible.play(tasks, "-e", f"ansible_python_interpreter={python}"))

    assert len(errors) == len(modules)
    assert all("required Python library (kubernetes)" in error and python in error for error in errors), errors


@pytest.mark.long
def test_invalid_options_get_the_same_error_in_process_and_shipped(ansible: Ansible) -> None:
    calls: list[tuple[str, dict[str, Any]]] = [
        ("addon_bootstrap", {"nonsense": 1}),
        ("addon_render", {"name": "x"}),
        ("addon_render", {"run": "/nowhere", "name": "x"}),
        ("addon_status", {"run": "/nowhere", "state": "begin"}),
        ("addon_status", {"run": "/nowhere", "state": "elsewhere"}),
        ("addon_definitions", {"repo": "/nowhere", "workers": "many"}),
    ]
    tasks = [
        task(module, connection, **arguments)
        for module, arguments in calls
        for connection in ("local", REMOTE_CONNECTION)
    ]

    run = ansible.play(tasks)

    errors = [(result["reason"], result["msg"]) for _, result in run.assert_succeeded().results]
    assert all(message for _, message in errors)
    assert errors[::2] == errors[1::2]


@pytest.mark.case("B66")
def test_templated_options_of_the_wrong_type_are_rejected_instead_of_converted(ansible: Ansible) -> None:
    subjects = "{{ [{'kind': 'User', 'name': 'ann'}, {'kind': 'Group', 'name': 83}] }}"
    tasks = [
        task("addon_bootstrap", state_namespace="{{ 1.10 }}", purge="{{ true }}", viewer_subjects=subjects),
        task("addon_definitions", repo="x", revision=["main"], only="{{ ['a', false] }}", workers="{{ true }}"),
        task("addon_definitions", repo="x", path="{{ {'addons': 1} }}", kustomize_allow="{{ 5 }}"),
        task("addon_definitions", repo="x", workers="{{ 'four' }}"),
        task("addon_status", run="/nowhere", state="begin"),
        task("addon_status", run="/nowhere", state="queue", nonsense=1),
    ]

    run = ansible.play(tasks)

    *types, not_an_integer, incomplete, unsupported = messages(run)
    assert {result["reason"] for _, result in run.results} == {Code.INVALID_OPTION}
    assert [re.findall(r"(\S+): expected", error) for error in types] == [
        ["state_namespace", "viewer_subjects[1].name"],
        ["revision", "only[1]", "workers"],
        ["path", "kustomize_allow"],
    ]
    assert "'four'" in not_an_integer
    assert "missing: name" in incomplete
    assert "Unsupported parameters" in unsupported


@pytest.mark.smoke
@pytest.mark.parametrize("connection", CONNECTIONS)
def test_api_key_is_used_and_never_shown(
    ansible: Ansible, kubeconfig: dict[str, Any], token: str, connection: str
) -> None:
    host = kubeconfig["clusters"][0]["cluster"]["server"]
    tasks = [
        task("addon_bootstrap", connection, host=host, api_key="{{ token }}", validate_certs=False),
        task("addon_bootstrap", connection, host=host, api_key="x{{ token }}", validate_certs=False),
        task("addon_bootstrap", connection, host=host, api_key="{{ token }}", validate_certs="{{ token }}"),
        task("addon_bootstrap", connection, host=host, api_key="{{ token }}", ca_cert="/nowhere/{{ token }}"),
    ]

    run = ansible.play(tasks, "-vvv", keywords={"vars": {"token": token}})

    assert [bool(error) for error in messages(run)] == [False, True, True, True]
    assert run.results[1][1]["reason"] == Code.INVALID_CREDENTIALS
    assert token not in run.output


@pytest.mark.case("B61")
def test_kubeconfig_content_in_place_of_a_path_is_rejected_and_never_shown(
    ansible: Ansible, kubeconfig: dict[str, Any], token: str
) -> None:
    tasks = [
        task("addon_bootstrap", kubeconfig="{{ content }}"),
        task("addon_bootstrap", kubeconfig="{{ content | to_yaml }}"),
        task("addon_bootstrap", REMOTE_CONNECTION, kubeconfig="{{ content | to_json }}"),
        task("addon_bootstrap", kubeconfig="{{ item }}") | {"loop": ["{{ content }}", "{{ content | to_yaml }}"]},
        {"ansible.builtin.include_role": {"name": "rendimiento.addons.addon"}},
    ]
    variables = {"content": kubeconfig, "addon_kubeconfig": kubeconfig}

    run = ansible.play(tasks, "-vvv", keywords={"vars": variables}, kubeconfig=None).assert_failed()

    rejection = "kubeconfig: expected a file path"
    assert all(result["msg"].startswith(rejection) for _, result in run.results[:3])
    # The items of a loop are hidden with their results, so the error is printed separately.
    assert f"[ERROR]: {rejection}" in run.output
    assert rejection in run.error
    assert token not in run.output
    assert ansible.list_leftover_files() == []


@pytest.mark.case("B61")
def test_vault_encrypted_credentials_are_used_and_never_shown(
    ansible: Ansible, kubeconfig: dict[str, Any], token: str
) -> None:
    directory = ansible.directory / "cache"
    directory.mkdir()
    (directory / "password").write_text(VAULT_PASSWORD)

    def encrypt(name: str, text: str, password: str = VAULT_PASSWORD) -> str:
        (directory / name).write_bytes(VaultLib().encrypt(text, VaultSecret(password.encode())))
        return str(directory / name)

    host, text = kubeconfig["clusters"][0]["cluster"]["server"], yaml.safe_dump(kubeconfig)
    path, other_password = encrypt("kubeconfig", text), encrypt("other", text, "other")
    inline = "".join(f"  {line}\n" for line in Path(encrypt("token", token)).read_text().splitlines())
    (directory / "inline.yml").write_text(f"inline: !vault |\n{inline}")
    files = [encrypt("variables.yml", f"from_file: {token}"), str(directory / "inline.yml")]
    tasks = [
        task("addon_bootstrap", kubeconfig="{{ item }}") | {"loop": [path, path]},
        task("addon_bootstrap") | {"environment": {"K8S_AUTH_KUBECONFIG": path}},
        task("addon_bootstrap", host=host, validate_certs=False, api_key="{{ from_file }}"),
        task("addon_bootstrap", host=host, validate_certs=False, api_key="{{ inline }}"),
        task("addon_bootstrap", kubeconfig=encrypt("unreachable", text.replace(host, UNREACHABLE))),
        task("addon_bootstrap", kubeconfig=other_password),
        task("addon_bootstrap", REMOTE_CONNECTION, kubeconfig=path),
    ]

    run = ansible.play(tasks, "-vvv", f"--vault-password-file={directory}/password", keywords={"vars_files": files})

    *usable, unreachable, wrong_password, shipped = messages(run)
    assert usable == [""] * 5
    assert f"cannot reach {UNREACHABLE}" in unreachable
    assert wrong_password.startswith(f"{other_password}: cannot decrypt the file")
    assert shipped.startswith(f"{path}: the file is encrypted with ansible-vault")
    assert token not in run.output
    assert ansible.list_leftover_files() == []
