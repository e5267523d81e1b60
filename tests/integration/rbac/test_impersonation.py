"""A run checks `addon_impersonate` before it does anything else."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from local_cluster import Cluster
from tests.support.engine import Engine
from tests.support.hook_objects import make_service_account as service_account
from tests.support.identities import (
    IMPERSONATED_USER,
    create_service_account_kubeconfig,
    grant,
    rule,
    service_account_user,
)
from tests.support.kube import Kube
from tests.support.objects import config_map, namespace

ADDON, PEOPLE = "impersonation-never-installed", "impersonation-people"
POWERLESS, ABSENT = service_account_user(PEOPLE, "powerless"), service_account_user(PEOPLE, "absent")

NewUser = Callable[..., Path]


@pytest.fixture(scope="module")
def engine(new_engine: Callable[[], Engine], kube: Kube) -> Engine:
    """Return an engine with one add-on that no test installs."""
    kube.create(namespace(PEOPLE), service_account("powerless"), namespace=PEOPLE)
    engine = new_engine()
    engine.repository.addon(ADDON, config_map("settings"), createNamespace=None)
    return engine


@pytest.fixture
def new_user(cluster: Cluster, kube: Kube, tmp_path: Path) -> NewUser:
    """Create a user who may read Addon resources and has the given rules, and return the kubeconfig."""

    def create(name: str, *rules: dict[str, Any]) -> Path:
        read_addons = rule("rendimiento.ai", "addons", "get list")
        grant(kube, f"impersonation-{name}", service_account_user(PEOPLE, name), [read_addons, *rules])
        return create_service_account_kubeconfig(cluster, kube, PEOPLE, name, tmp_path)

    return create


@pytest.mark.parametrize("check", [True, False], ids=["preview", "sync"])
@pytest.mark.parametrize(
    ("name", "message"),
    [
        (ABSENT, f"service account {PEOPLE}/absent does not exist"),
        (service_account_user("nowhere", "powerless"), "service account nowhere/powerless does not exist"),
        ("system:serviceaccount:powerless", "system:serviceaccount:NAMESPACE:NAME"),
    ],
    ids=["account", "namespace", "malformed"],
)
def test_nonexistent_impersonated_account_fails_the_run_before_any_write(
    engine: Engine, name: str, message: str, check: bool
) -> None:
    run = engine.sync(impersonate=name, check=check)

    assert run.result("definitions")["reason"] == Code.INVALID_OPTION
    assert run.error.startswith("addon_impersonate: ")
    assert message in run.error
    assert not run.requests.with_write_verbs


def test_account_is_looked_up_as_itself_if_the_caller_may_not_read_it(
    engine: Engine, kube: Kube, new_user: NewUser
) -> None:
    may_impersonate = rule("", "serviceaccounts", "impersonate") | {"resourceNames": ["absent", "powerless"]}
    caller = engine.using(kubeconfig=new_user("blind", may_impersonate))
    grant(kube, "impersonation-lookup", ABSENT, [rule("", "serviceaccounts", "get")])

    error = caller.preview(impersonate=ABSENT).error

    assert "addon_impersonate" in error
    assert f"{PEOPLE}/absent does not exist" in error
    # An account that exists but has no permissions is not reported as missing.
    assert caller.preview(impersonate=POWERLESS)[ADDON].plan.count_by_action() == {"blocked": 1, "unknown": 1}


@pytest.mark.parametrize(
    ("user", "rules"),
    [
        ("no-rule", []),
        ("other-account", [rule("", "serviceaccounts", "impersonate") | {"resourceNames": ["other"]}]),
        ("no-verbs", [rule("authentication.k8s.io", "serviceaccounts", "impersonate:serviceaccount")]),
    ],
)
def test_denied_impersonation_fails_the_run_before_any_write(
    engine: Engine, new_user: NewUser, user: str, rules: list[dict[str, Any]]
) -> None:
    """The API server uses different messages for these cases."""
    run = engine.preview(kubeconfig=new_user(user, *rules), impersonate=POWERLESS)

    assert f'user "{service_account_user(PEOPLE, user)}" cannot impersonate {POWERLESS}. ' in run.error
    assert "addon_platform_subjects" in run.error
    assert not run.requests.with_write_verbs


def test_constrained_impersonation_is_sufficient(engine: Engine, kube: Kube, new_user: NewUser) -> None:
    if int(kube.request("GET", "/version")["minor"].rstrip("+")) < 36:
        pytest.skip("constrained impersonation is enabled by default in Kubernetes 1.36 and newer")
    verbs = ("get", "list", "watch", "create", "patch", "delete")
    kubeconfig = new_user(
        "constrained",
        rule("authentication.k8s.io", "serviceaccounts", "impersonate:serviceaccount"),
        rule("*", "*", " ".join(f"impersonate-on:serviceaccount:{verb}" for verb in verbs)),
    )

    run = engine.preview(kubeconfig=kubeconfig, impersonate=IMPERSONATED_USER)

    assert run[ADDON].codes[f"ConfigMap {ADDON}/settings"] == Code.NAMESPACE_NOT_FOUND
