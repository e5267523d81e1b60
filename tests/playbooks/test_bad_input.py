"""Bad input ends a playbook early with one clear error. The driver fails any run that prints a traceback."""

from __future__ import annotations

import json

import pytest

from tests.support.ansible_driver import Ansible, PlaybookRun
from tests.support.objects import config_map


def assert_single_error(run: PlaybookRun, *parts: str) -> None:
    assert [part for part in parts if part not in run.assert_failed().error] == [], run.output
    assert run.output.count("[ERROR]") == 1, run.output
    assert run.changed == 0


@pytest.mark.case("B64")
def test_role_requires_addon_repo(ansible: Ansible) -> None:
    run = ansible.run("sync", repo=None)

    assert_single_error(run, "addon_repo")
    assert not run.steps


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
