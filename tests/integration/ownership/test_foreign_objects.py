"""An object of another Helm release, add-on or controller is adopted only on explicit request, if at all."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import ADOPT_ANNOTATION, OWNER_LABEL
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from tests.integration.ownership.managed_fields import with_adopt_annotation
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, deployment, namespace

pytestmark = pytest.mark.case("B27")

NAMESPACE, ADOPTER, PREVIOUS = "foreign-objects", "foreign-adopter", "foreign-previous"
IN_OTHER_RELEASE = ("other-release", "other-namespace")
HANDED_OVER = ("labeled", "unlabeled")
REASONS = {
    "other-release": Reason(Code.OWNED_BY_HELM_RELEASE, release="old", namespace=NAMESPACE),
    "other-namespace": Reason(Code.OWNED_BY_HELM_RELEASE, release=ADOPTER, namespace="elsewhere"),
    "controlled": Reason(Code.OWNED_BY_CONTROLLER, controller="Deployment owner"),
    **dict.fromkeys(HANDED_OVER, Reason(Code.OWNED_BY_ADDON, addon=PREVIOUS, state="is not part of this run")),
}


def config_map_title(name: str) -> str:
    return f"ConfigMap {NAMESPACE}/{name}"


def helm_config_map(name: str, release: str, release_namespace: str) -> Object:
    annotations = {"meta.helm.sh/release-name": release, "meta.helm.sh/release-namespace": release_namespace}
    return config_map(name, NAMESPACE, annotations=annotations, labels={"app.kubernetes.io/managed-by": "Helm"})


def create_owner(kube: Kube, namespace: str) -> Object:
    """Create a Deployment and return an ownerReference to it."""
    kube.create(deployment("owner", namespace, replicas=0))
    uid = kube.get("deployment", "owner", namespace)["metadata"]["uid"]
    return {"apiVersion": "apps/v1", "kind": "Deployment", "name": "owner", "uid": uid}


@dataclass(frozen=True)
class Runs:
    """A preview and a sync without the adopt annotation, a sync with it, and the syncs after the handover.

    `before` and `adopted` hold the ConfigMaps by name, before the first run and after the sync with the annotation.
    """

    before: dict[str, Object]
    preview: Run
    blocked: Run
    requested: Run
    adopted: dict[str, Object]
    previous_alone: Run
    both: Run


@pytest.fixture(scope="module")
def runs(new_engine: Callable[[], Engine], kube: Kube) -> Runs:
    engine = new_engine()
    repository, names = engine.repository, (*REASONS, "own-release")

    def config_maps() -> dict[str, Object]:
        return {name: kube.get("configmap", name, NAMESPACE) for name in names}

    kube.create(namespace(NAMESPACE))
    repository.addon(PREVIOUS, *map(config_map, HANDED_OVER), namespace=NAMESPACE)
    engine.sync().assert_synced()
    kube.label("configmap", "unlabeled", {OWNER_LABEL: None}, NAMESPACE)
    controller = {**create_owner(kube, NAMESPACE), "controller": True}
    kube.create(config_map("controlled", NAMESPACE, ownerReferences=[controller]))
    # Only the fields of the manager `helm` are migrated, so cover both cases.
    kube.create(helm_config_map("other-namespace", ADOPTER, "elsewhere"))
    kube.create(
        helm_config_map("other-release", "old", NAMESPACE),
        helm_config_map("own-release", ADOPTER, NAMESPACE),
        manager="helm",
    )
    before = config_maps()

    repository.addon(ADOPTER, *map(config_map, names), namespace=NAMESPACE, adopt=True, allowAdoptChanges=True)
    preview, blocked = engine.preview(only=[ADOPTER]), engine.sync(only=[ADOPTER])

    annotated = [with_adopt_annotation(config_map(name)) for name in ("other-namespace", "own-release", *HANDED_OVER)]
    # A patch in the definition can add the annotation to a third-party source.
    patched = config_map("other-release", NAMESPACE)
    patch = {"patch": json.dumps(with_adopt_annotation(patched)), "target": {"name": "other-release"}}
    repository.addon(ADOPTER, patched, *annotated, namespace=NAMESPACE, adopt=True, patches=[patch])
    requested = engine.sync(only=[ADOPTER])
    adopted = config_maps()

    repository.addon(PREVIOUS, config_map("stays"), namespace=NAMESPACE)
    return Runs(before, preview, blocked, requested, adopted, engine.sync(only=[PREVIOUS]), engine.sync())


@pytest.mark.parametrize("name", REASONS)
def test_blocks_equal_object_of_other_owner_and_names_owner(runs: Runs, name: str) -> None:
    for run in (runs.preview, runs.blocked):
        item = run[ADOPTER].item(config_map_title(name))
        assert (item.action, item.verdict, item.reason) == ("blocked", "verified", REASONS[name])


def test_foreign_object_fails_addon_before_any_write(runs: Runs) -> None:
    assert (runs.blocked.phases[ADOPTER], runs.blocked.reason(ADOPTER)) == ("Error", Code.PREFLIGHT_FAILED)
    assert not runs.blocked.requests.writes.on_objects


def test_adopts_object_of_helm_release_with_addon_name_and_namespace(runs: Runs) -> None:
    for run in (runs.preview, runs.blocked):
        assert run[ADOPTER].actions[config_map_title("own-release")] == "adopt"


@pytest.mark.parametrize("name", [*IN_OTHER_RELEASE, *HANDED_OVER])
def test_adopt_annotation_takes_object_from_other_owner(runs: Runs, kube: Kube, name: str) -> None:
    metadata = runs.adopted[name]["metadata"]

    runs.requested.assert_synced(ADOPTER)
    assert (metadata["labels"][OWNER_LABEL], metadata["uid"]) == (ADOPTER, runs.before[name]["metadata"]["uid"])
    assert config_map_title(name) in kube.inventory(ADOPTER)


@pytest.mark.parametrize("name", IN_OTHER_RELEASE)
def test_adoption_shows_and_removes_metadata_of_other_release(runs: Runs, name: str) -> None:
    metadata = runs.adopted[name]["metadata"]
    removed = {f"-    {key}: {value}" for key, value in runs.before[name]["metadata"]["annotations"].items()}

    assert (metadata["annotations"], metadata["labels"]) == ({ADOPT_ANNOTATION: "true"}, {OWNER_LABEL: ADOPTER})
    assert removed <= set(runs.requested[ADOPTER].item(config_map_title(name)).format_diff().splitlines())


def test_previous_addon_stops_managing_adopted_objects_without_pruning(runs: Runs, kube: Kube) -> None:
    for run in (runs.previous_alone, runs.both):
        assert not [title for addon in run.assert_synced().details.values() for title in addon.pruned]
    released = sorted(runs.previous_alone[PREVIOUS].result.released, key=lambda entry: entry.key)
    assert [(str(entry.key), entry.reason) for entry in released] == [
        (config_map_title(name), Reason(Code.OWNER_CHANGED, addon=ADOPTER)) for name in HANDED_OVER
    ]
    assert kube.inventory(PREVIOUS).keys() == {config_map_title("stays")}
    for name in HANDED_OVER:
        assert kube.get("configmap", name, NAMESPACE) == runs.adopted[name]


def test_adopt_annotation_does_not_override_controller_reference(engine: Engine, kube: Kube) -> None:
    addon = "foreign-controller"
    kube.create(namespace(addon))
    owner = create_owner(kube, addon)
    kube.create(
        config_map("controlled", addon, ownerReferences=[{**owner, "controller": True}]),
        config_map("owned", addon, ownerReferences=[owner]),
    )
    engine.repository.addon(addon, *(with_adopt_annotation(config_map(name)) for name in ("controlled", "owned")))

    run = engine.sync()

    assert run.phases == {addon: "Error"}
    assert run[addon].actions[f"ConfigMap {addon}/controlled"] == "blocked"
    assert run[addon].codes[f"ConfigMap {addon}/controlled"] == Code.OWNED_BY_CONTROLLER
    assert run[addon].actions[f"ConfigMap {addon}/owned"] == "update"
