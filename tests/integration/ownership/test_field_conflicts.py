"""Adoption shares equal fields with other managers. It changes their values only on explicit request."""

from __future__ import annotations

import base64

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import ADOPT_ANNOTATION
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.ownership.managed_fields import assert_nothing_pending, main_container, with_adopt_annotation
from tests.support.engine import Engine
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, deployment, namespace, secret

pytestmark = pytest.mark.case("B28")

LIVE_DATA = {"mapRoles": "A", "other": "x"}
TAKEOVER = ["takes over .data.mapRoles from lambda"]


def create_with_other_manager(kube: Kube, addon: str, *objects: Object) -> None:
    kube.create(namespace(addon))
    kube.apply(*objects, namespace=addon, manager="lambda")


def create_conflicts(kube: Kube, addon: str) -> list[Object]:
    """Create live objects and return a ConfigMap and a Secret that conflict with them."""
    live_secret = secret("login", data={"password": "swordfish-theirs"})
    create_with_other_manager(kube, addon, config_map("roles", data=LIVE_DATA), live_secret, config_map("equal"))
    return [config_map("roles", data={"mapRoles": "B"}), secret("login", data={"password": "swordfish-ours"})]


def test_adoption_shares_equal_field_and_later_sync_takes_it_back(engine: Engine, kube: Kube) -> None:
    addon = "conflict-shared"
    title = f"ConfigMap {addon}/roles"
    create_with_other_manager(kube, addon, config_map("roles", data=LIVE_DATA))
    engine.repository.addon(addon, config_map("roles", data={"mapRoles": "A"}), adopt=True)

    for run in (engine.preview(), engine.sync().assert_synced()):
        assert run[addon].actions[title] == "adopt"
        assert run[addon].ownership(title) == ["shares .data.mapRoles with lambda"]
    assert kube.get("configmap", "roles", addon)["data"] == LIVE_DATA

    kube.apply(config_map("roles", addon, {**LIVE_DATA, "mapRoles": "C"}), manager="lambda", force=True)
    assert engine.sync().assert_synced()[addon].ownership(title) == TAKEOVER
    assert_nothing_pending(engine)


def test_conflict_blocks_adoption_even_with_allow_adopt_changes(engine: Engine, kube: Kube) -> None:
    addon = "conflict-blocked"
    objects = *create_conflicts(kube, addon), config_map("equal"), config_map("new")
    engine.repository.addon(addon, *objects, adopt=True, allowAdoptChanges=True)

    preview, sync = engine.preview(), engine.sync()

    for run in (preview[addon], sync[addon]):
        item = run.item(f"ConfigMap {addon}/roles")
        assert (item.action, item.verdict) == ("update", "verified")
        assert {"-  mapRoles: A", "+  mapRoles: B"} <= set(item.format_diff().splitlines())
        assert run.ownership(f"ConfigMap {addon}/roles") == TAKEOVER
        assert run.gate == ("adoption", Code.ADOPTION_CONFLICT)
        assert f"ConfigMap {addon}/roles (.data.mapRoles from lambda)" in run.gate_message
        assert f"Secret {addon}/login (.data.password from lambda)" in run.gate_message
        assert f'{ADOPT_ANNOTATION}: "true"' in run.gate_message
        diff = run.item(f"Secret {addon}/login").format_diff()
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

    assert blocked[addon].gate == ("adoption", Code.ADOPTION_WOULD_CHANGE)
    assert [name for name in ("roles", "login", "new") if f"{addon}/{name}" in blocked[addon].gate_message] == ["new"]
    assert not blocked.requests.writes.on_objects

    engine.repository.addon(addon, *objects, adopt=True, allowAdoptChanges=True)
    run = engine.sync().assert_synced()

    assert run[addon].ownership(f"ConfigMap {addon}/roles") == TAKEOVER
    assert kube.get("configmap", "roles", addon)["data"] == {"mapRoles": "B", "other": "x"}
    assert base64.b64decode(kube.get("secret", "login", addon)["data"]["password"]) == b"swordfish-ours"
    assert kube.find("configmap", "new", addon)
    assert_nothing_pending(engine)


def test_allow_adopt_changes_suffices_to_overwrite_manual_edit(engine: Engine, kube: Kube) -> None:
    addon = "conflict-manual-edit"
    create_with_other_manager(kube, addon, config_map("roles", data=LIVE_DATA))
    kube.patch("configmap", "roles", {"data": {"manual": "1"}}, addon, manager="kubectl-edit")
    engine.repository.addon(addon, config_map("roles", data={"manual": "2"}), adopt=True, allowAdoptChanges=True)

    run = engine.sync().assert_synced()

    assert run[addon].ownership(f"ConfigMap {addon}/roles") == ["takes over .data.manual from kubectl-edit"]
    assert kube.get("configmap", "roles", addon)["data"] == {"manual": "2", **LIVE_DATA}


def test_forces_only_objects_with_adopt_annotation(engine: Engine, kube: Kube) -> None:
    addon, names = "conflict-forced", ("annotated", "plain")
    create_with_other_manager(kube, addon, *(config_map(name, data=LIVE_DATA) for name in names))
    annotated, plain = (config_map(name, data={"mapRoles": "B"}) for name in names)
    engine.repository.addon(addon, with_adopt_annotation(annotated), plain)

    blocked = engine.sync()[addon]

    assert blocked.gate == ("adoption", Code.ADOPTION_REQUIRED)
    assert [name for name in names if f"{addon}/{name}" in blocked.gate_message] == ["plain"]

    # An annotated object needs neither `adopt` nor `allowAdoptChanges`.
    engine.repository.addon(addon, with_adopt_annotation(annotated))
    run = engine.sync().assert_synced()

    assert run[addon].ownership(f"ConfigMap {addon}/annotated") == TAKEOVER
    assert kube.get("configmap", "annotated", addon)["data"] == {"mapRoles": "B", "other": "x"}
    assert kube.get("configmap", "plain", addon)["data"] == LIVE_DATA
    assert_nothing_pending(engine)


def test_conflict_over_defaulted_value_does_not_block_adoption(engine: Engine, kube: Kube) -> None:
    addon, app = "conflict-defaulted", deployment("app", replicas=0)
    # The API server adds `apiVersion: v1` to the fieldRef, which is atomic.
    main_container(app)["env"] = [{"name": "NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}]
    create_with_other_manager(kube, addon, app)
    engine.repository.addon(addon, app, adopt=True, wait=0)

    run = engine.sync().assert_synced()[addon]

    field = '.spec.template.spec.containers[name="main"].env[name="NAME"].valueFrom.fieldRef'
    assert f"takes over {field} from lambda" in run.ownership(f"Deployment {addon}/app")
    assert run.actions[f"Deployment {addon}/app"] == "adopt"
