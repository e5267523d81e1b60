"""Switching away from RollingUpdate cleared `rollingUpdate`, which the API server defaults and then rejects."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from tests.integration.apply.manifests import container_of, daemon_set, stateful_set, uid, with_spec
from tests.integration.apply.upgrade import Upgrade, run_upgrade
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import deployment

pytestmark = pytest.mark.case("trap-22")

NAME = "apply-strategy"
KINDS = ("deployments", "statefulsets", "daemonsets")
RECREATE, ON_DELETE = {"type": "Recreate"}, {"type": "OnDelete"}


@pytest.fixture(scope="module")
def upgrade(new_engine: Callable[[], Engine], kube: Kube) -> Upgrade:
    engine = new_engine()
    adopter = f"{NAME}-adopter"
    plain, null, edited, scaled = (deployment(name, replicas=0) for name in ("plain", "nulled", "edited", "scaled"))
    engine.repository.addon(NAME, plain, null, edited, scaled, stateful_set("db"), daemon_set("agent"))
    engine.sync().assert_synced()
    adopted = deployment("adopted", NAME, replicas=0)
    kube.create(adopted)
    edit = {"spec": {"strategy": {"rollingUpdate": {"maxSurge": 3}}}}
    kube.patch("deployment", "edited", edit, NAME, type="strategic", manager="kubectl-edit")

    engine.repository.addon(
        NAME,
        with_spec(plain, strategy=RECREATE),
        with_spec(null, strategy={**RECREATE, "rollingUpdate": None}),
        with_spec(edited, strategy=RECREATE),
        with_spec(deployment("scaled", image="other"), strategy=RECREATE),
        with_spec(stateful_set("db"), updateStrategy=ON_DELETE),
        with_spec(daemon_set("agent"), updateStrategy=ON_DELETE),
    )
    engine.repository.addon(
        adopter, with_spec(adopted, strategy=RECREATE), namespace=NAME, adopt=True, allowAdoptChanges=True
    )
    return run_upgrade(engine, kube, NAME, *KINDS)


@pytest.mark.parametrize("name", ["plain", "nulled", "edited", "scaled", "adopted"])
def test_deployment_switches_from_rolling_update_to_recreate(upgrade: Upgrade, name: str) -> None:
    addon, title = f"{NAME}-adopter" if name == "adopted" else NAME, f"Deployment {NAME}/{name}"
    # Migrating kubectl's field ownership removes the field. In the other cases, the sync must take it over first.
    cleared = [] if name == "adopted" else [("spec", "strategy", "rollingUpdate")]

    for run in (upgrade.preview, upgrade.sync):
        item = run[addon].item(title)
        assert (item.action, item.verdict, item.request.cleared_fields) == ("update", "verified", cleared)
    assert {"-rollingUpdate:", "+type: Recreate"} <= upgrade.diff_lines(addon, title)
    live = upgrade.after[title]
    assert live["spec"]["strategy"] == RECREATE
    assert uid(live) == uid(upgrade.before[title])
    assert upgrade.next_preview[addon].actions[title] == "unchanged"
    owners = {
        (entry["manager"], entry["operation"])
        for entry in live["metadata"]["managedFields"]
        if "f:strategy" in entry["fieldsV1"].get("f:spec", {})
    }
    assert owners == {("rendimiento-addons", "Apply")}


def test_other_changes_are_applied_together_with_the_new_strategy(upgrade: Upgrade) -> None:
    title = f"Deployment {NAME}/scaled"
    live = upgrade.after[title]

    paths = {operation["path"] for operation in upgrade.preview[NAME].item(title).diff.patch}
    assert {"/spec/replicas", "/spec/template/spec/containers/0/image"} <= paths
    assert (live["spec"]["replicas"], container_of(live)["image"]) == (1, "other")
    assert live["metadata"]["generation"] == 2, "a separate change would roll out with the old strategy"


def test_preview_reports_takeover_of_edited_rolling_update(upgrade: Upgrade) -> None:
    [takeover] = upgrade.preview[NAME].item(f"Deployment {NAME}/edited").ownership.takeovers

    assert (takeover.field, takeover.manager) == (".spec.strategy.rollingUpdate", "kubectl-edit")


def test_stateful_set_and_daemon_set_switch_to_on_delete(upgrade: Upgrade) -> None:
    database, agent = f"StatefulSet {NAME}/db", f"DaemonSet {NAME}/agent"

    assert upgrade.sync[NAME].item(database).request.cleared_fields == [("spec", "updateStrategy", "rollingUpdate")]
    assert upgrade.after[database]["spec"]["updateStrategy"] == ON_DELETE
    # The API server accepts a DaemonSet with both fields.
    assert upgrade.sync[NAME].item(agent).request.cleared_fields == []
    for title in (database, agent):
        assert upgrade.after[title]["spec"]["updateStrategy"]["type"] == "OnDelete"
        assert uid(upgrade.after[title]) == uid(upgrade.before[title])
        assert upgrade.next_preview[NAME].actions[title] == "unchanged"
