"""A sync reverts manual changes to the fields in the source and keeps the fields that other managers added."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import pytest

from tests.integration.ownership.managed_fields import assert_nothing_pending, main_container, scale
from tests.support.engine import Engine, Run
from tests.support.kube import Kube
from tests.support.objects import config_map, deployment

ADDON = "drift-reverted"


@dataclass(frozen=True)
class Drift:
    """The preview and the sync after the manual changes, and the state from before them."""

    engine: Engine
    uid: str
    checkout: dict[str, str]
    preview: Run
    sync: Run


@pytest.fixture(scope="module")
def drift(new_engine: Callable[[], Engine], kube: Kube) -> Drift:
    engine = new_engine()
    config_maps = [config_map(name) for name in ("edited", "applied", "deleted", "same")]
    engine.repository.addon(ADDON, deployment("app", replicas=2), *config_maps, wait=0)
    engine.sync().assert_synced()
    uid = kube.get("deployment", "app", ADDON)["metadata"]["uid"]

    scale(kube, "app", ADDON, 1)
    kube.patch("configmap", "edited", {"data": {"key": "edited", "extra": "not ours"}}, ADDON)
    kube.apply(config_map("applied", ADDON, {"key": "other"}), manager="lambda", force=True)
    kube.delete("configmap", "deleted", ADDON)
    engine.repository.write(f"{ADDON}/objects.yaml", "not: committed\n")
    checkout = engine.repository.fingerprint()
    preview = engine.preview(commit=False).assert_succeeded()
    return Drift(engine, uid, checkout, preview, engine.sync(commit=False).assert_synced())


def test_preview_shows_drift(drift: Drift) -> None:
    for header in (
        f"Deployment {ADDON}/app (update, verified)",
        f"ConfigMap {ADDON}/edited (update, verified)",
        f"ConfigMap {ADDON}/deleted (create, verified)",
    ):
        assert f"+++ after: {header}" in drift.preview.output
    assert f"{ADDON}/same" not in drift.preview.output
    assert "-  key: edited\n+  key: value\n" in drift.preview.output


def test_sync_reverts_drift_in_place(drift: Drift, kube: Kube) -> None:
    app = kube.get("deployment", "app", ADDON)

    assert drift.sync.counts(ADDON) == drift.preview.counts(ADDON) == {"created": 1, "updated": 3, "unchanged": 2}
    assert (app["spec"]["replicas"], app["metadata"]["uid"]) == (2, drift.uid)
    assert kube.find("configmap", "deleted", ADDON)


@pytest.mark.usefixtures("drift")
def test_sync_keeps_fields_added_by_other_managers(kube: Kube) -> None:
    assert kube.get("configmap", "edited", ADDON)["data"] == {"key": "value", "extra": "not ours"}


@pytest.mark.case("B28")
def test_takes_field_back_from_other_manager_and_names_it(drift: Drift, kube: Kube) -> None:
    assert "takes over .data.key from lambda" in drift.preview.output
    assert kube.get("configmap", "applied", ADDON)["data"] == {"key": "value"}


def test_run_ignores_uncommitted_changes_and_leaves_checkout_untouched(drift: Drift) -> None:
    assert drift.engine.repository.fingerprint() == drift.checkout
    assert f"ignoring uncommitted changes: {ADDON}/objects.yaml" in drift.preview.output


def test_reverts_manual_edit_that_is_mutually_exclusive_with_source(engine: Engine, kube: Kube) -> None:
    addon, app = "drift-exclusive", deployment("app", replicas=0)
    main_container(app)["env"] = [{"name": "NAME", "value": "x"}]
    engine.repository.addon(addon, app, wait=0)
    engine.sync().assert_synced()
    reference = {"name": "NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}
    edit = [
        {"op": "replace", "path": "/spec/template/spec/containers/0/env/0", "value": reference},
        {"op": "add", "path": "/metadata/labels/note", "value": "manual"},
    ]
    kube.patch("deployment", "app", edit, addon, type="json", manager="kubectl-edit")

    item = engine.preview()[addon].item(f"Deployment {addon}/app")
    engine.sync().assert_synced()

    assert (item.action, item.verdict, item.ownership.migrated_managers) == ("update", "verified", ["kubectl-edit"])
    assert {"-    note: manual", "-          valueFrom:"} <= set(item.format_diff().splitlines())
    live = kube.get("deployment", "app", addon)
    assert main_container(live)["env"] == main_container(app)["env"]
    assert "note" not in live["metadata"]["labels"]
    assert_nothing_pending(engine)
