"""A sync records the invalid definition files in the cluster, and `addon_info` reports them."""

from __future__ import annotations

from collections.abc import Callable
from itertools import count
from pathlib import Path, PurePosixPath

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import (
    DEFAULT_STATE_NAMESPACE,
    INVALID_FILES_CONFIG_MAP,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.invalid_files import MAX_FILES
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_info
from local_cluster import Cluster
from tests.support.engine import Engine, Run
from tests.support.identities import (
    IMPERSONATED_USER,
    create_service_account_kubeconfig,
    grant,
    rule,
    service_account_user,
)
from tests.support.kube import Kube, wait_until
from tests.support.objects import config_map


def write_unnamed_file(engine: Engine, file: str) -> None:
    engine.repository.write(f"{engine.repository.addon_path}/{file}", "values: {password: [unnamed-file-password\n")


def list_reported_files(engine: Engine, **options: object) -> list[str]:
    """Return the names of the invalid files in the engine's own definitions directory."""
    result = engine.using(**options).call(addon_info)
    assert "unnamed-file-password" not in str(result)
    paths = [PurePosixPath(entry["file"]) for entry in result["invalid_files"]]
    return [path.name for path in paths if str(path.parent) == engine.repository.addon_path]


def list_verbs(run: Run) -> list[str]:
    return [request.verb for request in run.requests.for_object("configmaps", INVALID_FILES_CONFIG_MAP)]


def test_sync_writes_only_when_invalid_files_change(engine: Engine, cluster: Cluster, kube: Kube) -> None:
    if kube.find("configmap", INVALID_FILES_CONFIG_MAP, DEFAULT_STATE_NAMESPACE):
        kube.delete("configmap", INVALID_FILES_CONFIG_MAP, DEFAULT_STATE_NAMESPACE)
    engine = engine.using(kubeconfig=cluster.get_kubeconfig("platform"), impersonate=IMPERSONATED_USER)
    engine.repository.write(f"{engine.repository.addon_path}/README.md", "No definitions yet.")
    assert list_verbs(engine.sync()) == ["get"]

    write_unnamed_file(engine, "unnamed.yaml")
    assert list_verbs(engine.preview()) == []
    engine.sync()
    assert list_reported_files(engine, kubeconfig=cluster.get_kubeconfig("viewer"), impersonate="") == ["unnamed.yaml"]

    engine.repository.write("README.md", "Another commit.")
    assert list_verbs(engine.sync()) == ["get"]

    engine.repository.remove(f"{engine.repository.addon_path}/unnamed.yaml")
    engine.sync().assert_succeeded()
    assert list_reported_files(engine) == []


def test_addon_only_and_other_directories_do_not_hide_files(new_engine: Callable[[], Engine]) -> None:
    engine, other = new_engine(), new_engine()
    for name in ("listed-one", "listed-two"):
        engine.repository.define(name, prune="maybe")
    for number in range(MAX_FILES + 2):
        write_unnamed_file(other, f"{number}.yaml")

    engine.sync(only=["listed-one"])
    other.sync()

    assert list_reported_files(engine) == ["listed-one.yaml", "listed-two.yaml"]
    assert len(list_reported_files(other)) == MAX_FILES
    selected = engine.call(addon_info, name=["listed-two"])
    assert (selected["addons"], [entry["name"] for entry in selected["invalid_files"]]) == ({}, ["listed-two"])
    assert "2 more" in engine.call(addon_info)["warnings"][-1]


def test_outdated_roles_cause_a_warning(engine: Engine, cluster: Cluster, kube: Kube, tmp_path: Path) -> None:
    kubeconfig = create_service_account_kubeconfig(cluster, kube, "default", "outdated", tmp_path)
    rules = [rule("rendimiento.ai", "addons", "list"), rule("", "secrets namespaces", "get")]
    grant(kube, "outdated", service_account_user("default", "outdated"), rules)
    wait_until(lambda: Kube(kubeconfig, cluster.binaries["kubectl"]).can_i("get", "secrets", "default"), "it is bound")
    engine = engine.using(kubeconfig=kubeconfig)
    engine.repository.write(f"{engine.repository.addon_path}/README.md", "No definitions yet.")

    sync, status = engine.sync(), engine.call(addon_info)

    assert "rendimiento.addons.bootstrap" in sync.assert_succeeded().output
    assert "rendimiento.addons.bootstrap" in status["warnings"][-1]
    assert status["invalid_files"] is None


@pytest.mark.long
def test_denied_file_is_listed_until_a_sync_accepts_it(engine: Engine, kube: Kube) -> None:
    addons = {"apiGroups": ["rendimiento.ai"], "apiVersions": ["*"], "resources": ["addons"], "operations": ["*"]}
    policy = {
        "matchConstraints": {"resourceRules": [addons]},
        "validations": [{"expression": "request.name != 'listed-denied'"}],
    }
    binding = {"policyName": "listed", "validationActions": ["Deny"]}
    header = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": "listed"}}
    kube.create(
        {**header, "kind": "ValidatingAdmissionPolicy", "spec": policy},
        {**header, "kind": "ValidatingAdmissionPolicyBinding", "spec": binding},
    )
    engine.repository.addon("listed-allowed", config_map("settings"))
    engine.repository.addon("listed-denied", config_map("settings"))
    titles = map(str, count())

    def is_denied() -> bool:
        engine.repository.define("listed-denied", title=next(titles))
        return bool(engine.sync(only=["listed-denied"]).error)

    wait_until(is_denied, "the policy is active")
    kube.delete("validatingadmissionpolicybinding", "listed")
    kube.delete("validatingadmissionpolicy", "listed")

    engine.sync(only=["listed-allowed"])
    assert list_reported_files(engine) == ["listed-denied.yaml"]

    wait_until(lambda: not is_denied(), "the policy is gone")
    assert list_reported_files(engine) == []
