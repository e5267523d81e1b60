"""Adoption shares equal fields with other managers. It changes their values only on explicit request."""

from __future__ import annotations

import base64

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import ADOPT_ANNOTATION
from tests.integration.ownership.managed_fields import assert_nothing_pending, main_container, with_adopt_annotation
from tests.support.engine import Engine
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, deployment, namespace, secret

pytestmark = pytest.mark.case("B28")

THEIRS = {"mapRoles": "A", "other": "x"}
TAKEN = ["takes .data.mapRoles from lambda"]


def create_with_other_manager(kube: Kube, addon: str, *objects: Object) -> None:
    kube.create(namespace(addon))
    kube.apply(*objects, namespace=addon, manager="lambda")


def create_conflicts(kube: Kube, addon: str) -> list[Object]:
    """Create live objects and return a ConfigMap and a Secret that conflict with them."""
    login = secret("login", data={"password": "swordfish-theirs"})
    create_with_other_manager(kube, addon, config_map("roles", data=THEIRS), login, config_map("equal"))
    return [config_map("roles", data={"mapRoles": "B"}), secret("login", data={"password": "swordfish-ours"})]


def test_adoption_shares_equal_field_and_later_sync_takes_it_back(engine: Engine, kube: Kube) -> None:
    addon = "conflict-shared"
    title = f"ConfigMap {addon}/roles"
    create_with_other_manager(kube, addon, config_map("roles", data=THEIRS))
    engine.repository.addon(addon, config_map("roles", data={"mapRoles": "A"}), adopt=True)

    for run in (engine.preview(), engine.sync().synced()):
        assert run[addon].actions[title] == "adopt"
        assert run[addon].ownership(title) == ["shares .data.mapRoles with lambda"]
    assert kube.get("configmap", "roles", addon)["data"] == THEIRS

    kube.apply(config_map("roles", addon, {**THEIRS, "mapRoles": "C"}), manager="lambda", force=True)
    assert engine.sync().synced()[addon].ownership(title) == TAKEN
    assert_nothing_pending(engine)


def test_conflict_blocks_adoption_even_with_allow_adopt_changes(engine: Engine, kube: Kube) -> None:
    addon = "conflict-blocked"
    objects = *create_conflicts(kube, addon), config_map("equal"), config_map("new")
    engine.repository.addon(addon, *objects, adopt=True, allowAdoptChanges=True)

    preview, sync = engine.preview(), engine.sync()

    for run in (preview[addon], sync[addon]):
        item = run.item(f"ConfigMap {addon}/roles")
        assert (item.action, item.verdict) == ("update", "verified")
        assert {"-  mapRoles: A", "+  mapRoles: B"} <= set(item.unified().splitlines())
        assert run.ownership(f"ConfigMap {addon}/roles") == TAKEN
        gate, reason = run.gate
        assert gate == "adoption"
        assert f"ConfigMap {addon}/roles (.data.mapRoles from lambda)" in reason
        assert f"Secret {addon}/login (.data.password from lambda)" in reason
        assert f'{ADOPT_ANNOTATION}: "true"' in reason
        diff = run.item(f"Secret {addon}/login").unified()
        assert diff.count("password: <secret ") == 2
        assert "swordfish" not in diff
    assert sync.phases == {addon: "Blocked"}
    assert not sync.requests.writes.on_objects


def test_adopt_annotation_resolves_conflict_but_new_object_needs_allow_adopt_changes(
    engine: Engine, kube: Kube
) -> None:
    addon = "conflict-requested"
    objects = *map(with_adopt_annotation, create_conflicts(kube, addon)), config_map("equal"), config_map("new")
    engine.repository.addon(addon, *objects, adopt=True)

    blocked = engine.sync()

    gate, reason = blocked[addon].gate
    assert gate == "adoption"
    assert [name for name in ("roles", "login", "new") if f"{addon}/{name}" in reason] == ["new"]
    assert not blocked.requests.writes.on_objects

    engine.repository.addon(addon, *objects, adopt=True, allowAdoptChanges=True)
    run = engine.sync().synced()

    assert run[addon].ownership(f"ConfigMap {addon}/roles") == TAKEN
    assert kube.get("configmap", "roles", addon)["data"] == {"mapRoles": "B", "other": "x"}
    assert base64.b64decode(kube.get("secret", "login", addon)["data"]["password"]) == b"swordfish-ours"
    assert kube.find("configmap", "new", addon)
    assert_nothing_pending(engine)


def test_allow_adopt_changes_suffices_to_overwrite_manual_edit(engine: Engine, kube: Kube) -> None:
    addon = "conflict-manual-edit"
    create_with_other_manager(kube, addon, config_map("roles", data=THEIRS))
    kube.patch("configmap", "roles", {"data": {"manual": "1"}}, addon, manager="kubectl-edit")
    engine.repository.addon(addon, config_map("roles", data={"manual": "2"}), adopt=True, allowAdoptChanges=True)

    run = engine.sync().synced()

    assert run[addon].ownership(f"ConfigMap {addon}/roles") == ["takes .data.manual from kubectl-edit"]
    assert kube.get("configmap", "roles", addon)["data"] == {"manual": "2", **THEIRS}


def test_forces_only_objects_with_adopt_annotation(engine: Engine, kube: Kube) -> None:
    addon, names = "conflict-forced", ("annotated", "plain")
    create_with_other_manager(kube, addon, *(config_map(name, data=THEIRS) for name in names))
    annotated, plain = (config_map(name, data={"mapRoles": "B"}) for name in names)
    engine.repository.addon(addon, with_adopt_annotation(annotated), plain)

    gate, reason = engine.sync()[addon].gate

    assert gate == "adoption"
    assert [name for name in names if f"{addon}/{name}" in reason] == ["plain"]

    # An annotated object needs neither `adopt` nor `allowAdoptChanges`.
    engine.repository.addon(addon, with_adopt_annotation(annotated))
    run = engine.sync().synced()

    assert run[addon].ownership(f"ConfigMap {addon}/annotated") == TAKEN
    assert kube.get("configmap", "annotated", addon)["data"] == {"mapRoles": "B", "other": "x"}
    assert kube.get("configmap", "plain", addon)["data"] == THEIRS
    assert_nothing_pending(engine)


def test_conflict_over_defaulted_value_does_not_block_adoption(engine: Engine, kube: Kube) -> None:
    addon, app = "conflict-defaulted", deployment("app", replicas=0)
    # The API server adds `apiVersion: v1` to the fieldRef, which is atomic.
    main_container(app)["env"] = [{"name": "NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}]
    create_with_other_manager(kube, addon, app)
    engine.repository.addon(addon, app, adopt=True, wait=0)

    run = engine.sync().synced()[addon]

    field = '.spec.template.spec.containers[name="main"].env[name="NAME"].valueFrom.fieldRef'
    assert f"takes {field} from lambda" in run.ownership(f"Deployment {addon}/app")
    assert run.actions[f"Deployment {addon}/app"] == "adopt"
