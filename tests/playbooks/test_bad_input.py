"""Bad input ends a playbook early with one clear error. The driver fails any run that prints a traceback."""

from __future__ import annotations

import json
from typing import Any

import pytest

from tests.support.ansible_driver import Ansible, PlaybookRun
from tests.support.audit import Audit
from tests.support.objects import config_map


def assert_single_error(run: PlaybookRun, *parts: str) -> None:
    assert [part for part in parts if part not in run.assert_failed().error] == [], run.output
    assert run.output.count("[ERROR]") == 1, run.output
    assert run.changed == 0


@pytest.mark.case("B64")
def test_role_requires_addon_repo(ansible: Ansible) -> None:
    run = ansible.run("sync", repo=None)

    assert_single_error(run, "addon_repo is required")
    assert len(run.steps) == 1


@pytest.mark.long
@pytest.mark.parametrize(
    ("playbook", "arguments", "expected"),
    [
        ("sync", ["--check", "-e", "adon_repo=swordfish"], "did you mean addon_repo?"),
        ("sync", ["-e", "addon_name=swordfish"], "did you mean addon_only?"),
        ("bootstrap", ["-e", "addon_cluster=swordfish"], "unknown variable addon_cluster"),
    ],
)
def test_playbook_rejects_an_ignored_variable_before_any_request(
    ansible: Ansible, audit: Audit, playbook: str, arguments: list[str], expected: str
) -> None:
    mark = audit.mark()

    run = ansible.run(playbook, *arguments, repo=None)

    assert_single_error(run, expected)
    assert "swordfish" not in run.output
    assert not audit.since(mark)


@pytest.mark.long
def test_role_in_a_users_play_rejects_only_near_misses(ansible: Ansible) -> None:
    inventory = ansible.directory / "inventory.ini"
    inventory.write_text("localhost ansible_connection=local addon_contex=staging\n")
    tasks: list[dict[str, Any]] = [
        {"rendimiento.addons.addon_bootstrap": {"kubeconfig": "{{ addon_kubeconfig }}"}, "register": "addon_result"},
        {"include_role": {"name": "rendimiento.addons.addon"}, "vars": {"addon_expect_digets": "{{ undefined }}"}},
    ]

    run = ansible.play(tasks, "--check", "--inventory", str(inventory))

    assert_single_error(run, "did you mean addon_context?", "did you mean addon_expect_digest?")
    assert "addon_result" not in run.error
    assert len(run.steps) == 2


@pytest.mark.case("B64", "B66")
def test_role_accepts_string_variables_and_reports_a_missing_kubeconfig_once(ansible: Ansible) -> None:
    ansible.repository.addon("playbook-bad-input", config_map("settings"))
    strings = "addon_workers=4 addon_command_timeout=60 addon_keep_run=false addon_fail_on=Error"

    run = ansible.run("sync", "--extra-vars", strings, kubeconfig="/no/such/file")

    assert_single_error(run, "/no/such/file: kubeconfig not found", "addon_kubeconfig")
    assert not ansible.list_leftover_files()


def test_verbose_output_omits_credentials_in_the_repository_url(ansible: Ansible) -> None:
    url = "https://user:swordfish@git.example.com/gitops.git"

    run = ansible.run("sync", "-vvv", repo=url)

    assert_single_error(run, "must not contain credentials")
    assert "swordfish" not in run.output + json.dumps(run.results)
