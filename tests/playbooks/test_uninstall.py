"""The mark_uninstall playbook."""

from __future__ import annotations

from pathlib import Path

from tests.integration.uninstall.addons import install, is_running
from tests.support.ansible_driver import Ansible
from tests.support.audit import Audit
from tests.support.kube import Kube
from tests.support.objects import config_map


def test_mark_uninstall_previews_in_check_mode_and_otherwise_only_annotates(
    ansible: Ansible, kube: Kube, audit: Audit, tmp_path: Path
) -> None:
    name, plan_file = "uninstall-playbook", tmp_path / "plan.json"
    engine, repository = ansible.engine, ansible.repository
    install(engine, name)
    repository.addon("uninstall-playbook-other", config_map("app"))
    mark = audit.mark()

    preview = ansible.run("mark_uninstall", "--check", name=name, plan_file=plan_file).assert_succeeded()

    assert list(preview.addons) == [name]
    assert f"delete: ConfigMap {name}/app" in preview.output
    assert f"keep: Namespace {name} (protected kind" in preview.output
    assert not audit.since(mark).writes

    request = ansible.run("mark_uninstall", name=name).assert_succeeded()

    assert request.changed == 1
    assert [write.is_for_addon_resource for write in audit.since(mark).writes] == [True]
    assert kube.addon(name)["metadata"]["annotations"]["rendimiento.ai/uninstall"] == repository.undefine(name)

    assert engine.sync(only=[name], expect_plan=plan_file)[name].result.resource_deleted
    assert not is_running(kube, name)
