"""Changes to existing PVCs: a PVC may grow, and it is never recreated."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from tests.integration.apply.manifests import (
    annotated,
    live_objects,
    pvc_spec,
    replaceable,
    storage_class,
    uid,
    with_spec,
)
from tests.integration.apply.webhooks import removed_afterwards
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object, wait_until
from tests.support.objects import config_map, namespace, persistent_volume

pytestmark = pytest.mark.case("B29")

NAME, UNCHANGED = "apply-pvc", "apply-pvc-unchanged"
DEFAULT_CLASS, EXPANDABLE_CLASS = "apply-pvc-default", "apply-pvc-expandable"
IS_DEFAULT = "storageclass.kubernetes.io/is-default-class"
BOUND = ("same", "smaller", "larger", "class", "expandable")


def pvc(name: str, storage: str, **spec: Any) -> Object:
    head = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name}}
    return {**head, "spec": pvc_spec(storage, **spec)}


def create_pvcs(kube: Kube) -> None:
    """Create PVCs with fields that no source has: a defaulted storage class and the name of a bound volume."""
    default = annotated(storage_class(DEFAULT_CLASS), {IS_DEFAULT: "true"})
    kube.create(default, storage_class(EXPANDABLE_CLASS, allowVolumeExpansion=True), namespace(NAME))
    pvcs = [pvc(name, "10Gi") for name in ("same", "smaller", "larger", "class", "unbound")]
    items = [*pvcs, pvc("expandable", "10Gi", storageClassName=EXPANDABLE_CLASS), config_map("other")]
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": items})
    kube.kubectl("apply", "--validate=false", f"--namespace={NAME}", "--filename=-", text=text)
    wait_until(
        lambda: all("storageClassName" in live["spec"] for live in kube.list("pvc", namespace=NAME)),
        "the default class is assigned",
    )
    kube.annotate("storageclass", DEFAULT_CLASS, {IS_DEFAULT: None})
    for name in BOUND:
        class_name = EXPANDABLE_CLASS if name == "expandable" else DEFAULT_CLASS
        spec = {"capacity": {"storage": "10Gi"}, "claimRef": {"namespace": NAME, "name": name}}
        kube.create(with_spec(persistent_volume(f"{NAME}-{name}"), storageClassName=class_name, **spec))
    wait_until(
        lambda: all(kube.get("pvc", name, NAME)["status"]["phase"] == "Bound" for name in BOUND), "the PVCs are bound"
    )


@dataclass(frozen=True)
class Adoption:
    before: dict[str, Object]
    preview: Run
    sync: Run
    after: dict[str, Object]


@pytest.fixture(scope="module")
def adoption(new_engine: Callable[[], Engine], kube: Kube) -> Adoption:
    engine = new_engine()
    engine.repository.addon(UNCHANGED, pvc("same", "10Gi"), namespace=NAME, adopt=True)
    changes = [
        pvc("smaller", "8Gi"),
        pvc("larger", "12Gi"),
        pvc("class", "10Gi", storageClassName=""),
        replaceable(pvc("unbound", "12Gi")),
        pvc("expandable", "12Gi", storageClassName=EXPANDABLE_CLASS),
        config_map("other", data={"key": "new"}),
    ]
    engine.repository.addon(NAME, *changes, namespace=NAME, adopt=True, allowAdoptChanges=True, wait=0)
    with removed_afterwards(kube, "storageclass", DEFAULT_CLASS):
        create_pvcs(kube)
        before = live_objects(kube, NAME, "pvc")
        return Adoption(before, engine.preview(), engine.sync(), live_objects(kube, NAME, "pvc", "configmaps"))


def test_bound_pvc_has_no_diff_against_its_source(adoption: Adoption) -> None:
    item = adoption.preview[UNCHANGED].item(f"PersistentVolumeClaim {NAME}/same")

    assert (item.action, item.verdict, item.diff.patch) == ("adopt", "verified", [])
    adoption.sync.assert_synced(UNCHANGED)


@pytest.mark.parametrize(
    ("name", "field", "message"),
    [
        ("smaller", "spec.resources.requests.storage", "field can not be less than status.capacity"),
        ("larger", "spec.resources.requests.storage", "only dynamically provisioned pvc can be resized"),
        ("class", "spec", "spec is immutable after creation"),
        ("unbound", "spec", "except resources.requests"),
    ],
)
def test_rejected_pvc_change_shows_api_server_message(adoption: Adoption, name: str, field: str, message: str) -> None:
    for run in (adoption.preview, adoption.sync):
        item = run[NAME].item(f"PersistentVolumeClaim {NAME}/{name}")
        assert (item.action, item.verdict, item.blockers.immutable_fields) == ("blocked", "verified", [field])
        assert message in item.message
        assert "\n" not in item.message
        assert item.code == Code.REPLACE_BLOCKED
        assert str(Reason(Code.PROTECTED_KIND)) in item.message
        assert run.phases[NAME] == "Error"


def test_pvc_of_expandable_class_grows(adoption: Adoption) -> None:
    item = adoption.sync[NAME].item(f"PersistentVolumeClaim {NAME}/expandable")

    assert (item.action, item.verdict) == ("update", "verified")
    assert adoption.after[str(item.key)]["spec"]["resources"]["requests"]["storage"] == "12Gi"


def test_pvcs_are_never_recreated_and_other_objects_are_applied(adoption: Adoption) -> None:
    for title, before in adoption.before.items():
        assert uid(adoption.after[title]) == uid(before)
        assert "deletionTimestamp" not in adoption.after[title]["metadata"]
    assert adoption.after[f"ConfigMap {NAME}/other"]["data"] == {"key": "new"}
