"""The uninstall request of addon_remove always matches what happened in git."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_edit, addon_remove
from tests.integration.uninstall.addons import is_running
from tests.support.engine import Engine, Result
from tests.support.hosted_repository import AUTHOR, HostedRepository, drop_connection
from tests.support.kube import Kube
from tests.support.objects import config_map


@dataclass
class Site:
    """A synced add-on whose repository is on a git server."""

    name: str
    engine: Engine
    origin: HostedRepository
    kube: Kube

    @property
    def request(self) -> str | None:
        annotations: dict[str, str] = self.kube.addon(self.name)["metadata"]["annotations"]
        return annotations.get("rendimiento.ai/uninstall")

    def remove(self, **options: Any) -> Result:
        return self.engine.using(**AUTHOR).call(addon_remove, name=self.name, **options)

    def uninstall(self, **options: Any) -> Result:
        return self.remove(uninstall=True, **options)

    def edit(self, assignment: str) -> None:
        engine = self.engine.using(repo=self.origin.path, **AUTHOR)
        assert engine.call(addon_edit, name=self.name, set=assignment)["changed"]


@pytest.fixture
def site(engine: Engine, kube: Kube) -> Iterator[Site]:
    name = f"remove-{engine.directory.name}"
    engine.repository.addon(name, config_map("app"))
    with HostedRepository(engine.repository) as origin:
        engine = engine.using(repo=origin.clone_url)
        engine.sync().assert_synced()
        yield Site(name, engine, origin, kube)


@pytest.mark.long
def test_requests_uninstall_before_push_and_is_idempotent(site: Site) -> None:
    blob = site.origin.git("rev-parse", f"main:{site.engine.repository.definition_path(site.name)}")
    requests_at_push = []
    site.origin.before_push = lambda: requests_at_push.append(site.request)

    assert site.uninstall(check=True)["changed"]
    assert site.request is None
    assert "mark_uninstall" in site.uninstall()["report"][-1]
    assert requests_at_push == [blob]

    site.engine.sync().assert_succeeded()

    assert not is_running(site.kube, site.name)
    assert site.uninstall()["commit"] == ""


def test_restores_previous_request_if_push_is_rejected(site: Site) -> None:
    site.origin.protect("main")

    for previous in (None, "0" * 40):
        site.kube.annotate_addon(site.name, uninstall=previous)
        assert (site.uninstall()["reason"], site.request) == ("PushRejected", previous)


@pytest.mark.long
def test_withdraws_request_if_file_changes_before_push(site: Site) -> None:
    site.origin.before_push = lambda: site.edit("suspend=true")

    assert (site.uninstall()["reason"], site.request) == ("EditBlocked", None)

    site.engine.sync().assert_succeeded()

    assert "suspended" in site.uninstall()["msg"]


@pytest.mark.long
def test_keeps_request_if_outcome_is_unknown_and_rerun_completes(site: Site) -> None:
    def become_unreachable() -> None:
        site.origin.credentials = "another:user"
        drop_connection()

    site.origin.after_push = become_unreachable

    assert site.uninstall()["reason"] == "PushUnconfirmed"

    site.origin.credentials = ""
    assert site.uninstall()["commit"] == ""
    site.engine.sync().assert_succeeded()
    assert not is_running(site.kube, site.name)


@pytest.mark.long
def test_request_of_proposal_blocks_plain_removal_and_applies_after_merge(site: Site) -> None:
    assert "mark_uninstall" in site.uninstall(branch="proposal")["report"][-1]
    assert site.remove()["reason"] == "EditBlocked"
    site.engine.sync().assert_succeeded()
    assert is_running(site.kube, site.name)

    site.origin.git("update-ref", "refs/heads/main", "proposal")
    site.engine.sync().assert_succeeded()

    assert not is_running(site.kube, site.name)


@pytest.mark.long
def test_plain_removal_leaves_software_running(site: Site) -> None:
    assert "warnings" not in site.remove()
    assert site.uninstall()["reason"] == "EditBlocked"

    site.engine.sync().assert_succeeded()

    assert site.kube.find("radd", site.name) is None
    assert is_running(site.kube, site.name)
