"""The sync playbook under Ansible: check and diff mode, idempotence, failure conditions, and no templating."""

from __future__ import annotations

import re

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.ansible_driver import Ansible
from tests.support.audit import Audit
from tests.support.kube import Kube
from tests.support.objects import config_map

JINJA = "{{ 6 * 7 }} {% if undefined_variable %}"


@pytest.mark.smoke
def test_preview_writes_nothing_sync_applies_and_second_sync_changes_nothing(
    ansible: Ansible, kube: Kube, audit: Audit
) -> None:
    name = "playbook-sync"
    ansible.repository.addon(name, config_map("settings", data={"template": JINJA}))

    mark = audit.mark()
    preview = ansible.run("sync", "--check", "--diff").assert_succeeded()
    assert not audit.since(mark).writes
    assert preview.changed
    assert f"+++ after: ConfigMap {name}/settings" in preview.output
    assert JINJA in preview.output

    first = ansible.run("sync").assert_succeeded().assert_synced()
    assert first.counts(name) == preview.counts(name) == {"created": 2}
    assert kube.get("configmap", "settings", name)["data"] == {"template": JINJA}

    second = ansible.run("sync").assert_succeeded().assert_synced()
    assert second.changed == 0
    for run in (preview, first, second):
        assert not re.search(r"\[(DEPRECATION )?WARNING\]|Warning:", run.output), run.output
    assert ansible.list_leftover_files() == []


def test_rescue_records_an_error_without_templating_its_message(ansible: Ansible, kube: Kube) -> None:
    name = "playbook-rescue"
    ansible.repository.addon(name, config_map("settings", data={"{{ 6 * 7 }}": "invalid key"}), namespace="default")

    run = ansible.run("sync").assert_failed()

    assert (run.returncode, run.stats["rescued"], run.phases) == (2, 1, {name: "Error"})
    assert run.reason(name) == Code.PREFLIGHT_FAILED
    assert "{{ 6 * 7 }}" in kube.addon(name)["status"]["message"]
    assert kube.find("lease", f"addon-{name}", "rendimiento-system") is None
    assert ansible.list_leftover_files() == []


@pytest.mark.case("B64", "B66")
def test_templated_fail_on_fails_a_preview_with_pending_changes(ansible: Ansible) -> None:
    for name in ("playbook-fail-on", "playbook-not-selected"):
        ansible.repository.addon(name, config_map("settings"))

    run = ansible.run(
        "sync",
        "--check",
        fail_on="{{ ['Err' ~ 'or', 'changes'] }}",
        only="{{ ['playbook-' ~ 'fail-on'] }}",
        revision="{{ ['main'][0] }}",
        keep_run="{{ false }}",
        preview_size="{{ true }}",
        command_timeout="{{ '6' ~ '0' }}",
        workers="{{ 4 | int }}",
    ).assert_failed()

    assert "1 add-on with pending changes: playbook-fail-on" in run.error
    assert (run.returncode, list(run.phases)) == (2, ["playbook-fail-on"])
    assert ansible.list_leftover_files() == []
