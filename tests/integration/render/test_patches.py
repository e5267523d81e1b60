"""The patches of a definition apply to every kind of source, including hooks, and patched renders are cached."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.render.chart_directories import chart_addon
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object, title
from tests.support.logged_binaries import pop_logged_calls
from tests.support.objects import config_map, deployment

PLAIN, KUSTOMIZED, CHART = "patched-plain", "patched-kustomization", "patched-chart"
PREFIXES = {PLAIN: "", KUSTOMIZED: "a-", CHART: ""}
HOOK = "helm.sh/hook"
UNTOUCHED = {"mode": "0644", "text": "a \nb\n"}


def inline(patch: object, **fields: Any) -> dict[str, Any]:
    return {"patch": json.dumps(patch), **fields}


def image_patch(name: str) -> dict[str, Any]:
    spec = {"template": {"spec": {"containers": [{"name": "main", "image": "patched"}]}}}
    return inline({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec})


def set_replicas(count: int) -> list[dict[str, Any]]:
    return [{"op": "replace", "path": "/spec/replicas", "value": count}]


@dataclass(frozen=True)
class State:
    """A run, its helm and kustomize calls, and the live objects after it by title."""

    run: Run
    calls: list[str]
    objects: dict[str, Object]


@pytest.fixture(scope="module")
def states(new_engine: Callable[[], Engine], kube: Kube) -> dict[str, State]:
    """Run a preview, two syncs, and a sync after the shared patch file changed and one target was mistyped."""
    engine = new_engine()
    repository = engine.repository

    def run(*, check: bool = False) -> State:
        result = engine.sync(check=check, diff=check)
        selector = f"rendimiento.ai/addon in ({','.join(PREFIXES)})"
        live = [*kube.list("deployment", selector), *kube.list("configmap", selector)]
        return State(result, pop_logged_calls(engine.directory), {title(manifest): manifest for manifest in live})

    repository.write("shared/replicas.json", json.dumps(set_replicas(2)))
    shared = {"path": "shared/replicas.json", "target": {"kind": "Deployment"}}
    objects = [deployment("app"), config_map("untouched", data=UNTOUCHED)]
    repository.addon(PLAIN, *objects, patches=[image_patch("app"), shared])
    repository.addon(KUSTOMIZED, *objects, patches=[image_patch("a-app"), shared])
    repository.write(f"{KUSTOMIZED}/kustomization.yaml", [{"resources": ["objects.yaml"], "namePrefix": "a-"}])
    hooks = [config_map(name, annotations={HOOK: "post-install"}) for name in ("former-hook", "hook")]
    patches = [
        image_patch("app"),
        shared,
        inline([{"op": "add", "path": "/data/patched", "value": "yes"}], target={"annotationSelector": HOOK}),
        inline([{"op": "remove", "path": "/metadata/annotations/helm.sh~1hook"}], target={"name": "former-hook"}),
    ]
    chart_addon(repository, CHART, {"templates/a.yaml": objects + hooks}, skipHooks=True, patches=patches)
    initial = {"preview": run(check=True), "first": run(), "second": run()}

    mistyped = inline(set_replicas(3), target={"kind": "Deploy"})
    repository.addon(PLAIN, deployment("app"), patches=[image_patch("app"), mistyped])
    repository.write("shared/replicas.json", json.dumps(set_replicas(1)))
    return initial | {"changed": run()}


@pytest.mark.parametrize(("addon", "prefix"), PREFIXES.items(), ids=list(PREFIXES))
def test_merge_and_json_patches_change_only_their_targets(states: dict[str, State], addon: str, prefix: str) -> None:
    first = states["first"]
    first.run.assert_synced(addon)
    spec = first.objects[f"Deployment {addon}/{prefix}app"]["spec"]

    assert (spec["replicas"], spec["template"]["spec"]["containers"][0]["image"]) == (2, "patched")
    assert first.objects[f"ConfigMap {addon}/{prefix}untouched"]["data"] == UNTOUCHED


def test_patch_can_turn_a_hook_into_a_normal_object(states: dict[str, State], kube: Kube) -> None:
    assert states["first"].objects[f"ConfigMap {CHART}/former-hook"]["data"] == {"key": "value", "patched": "yes"}
    assert kube.find("configmap", "hook", CHART) is None


def test_preview_shows_patched_objects(states: dict[str, State]) -> None:
    assert "image: patched" in states["preview"].run.output
    assert not states["preview"].run.requests.writes


def test_patched_render_is_cached(states: dict[str, State]) -> None:
    assert states["preview"].calls.count("helm template") == 1
    assert states["first"].calls == states["second"].calls == []
    assert states["second"].run.changed == 0
    assert not states["second"].run.requests.writes


def test_changed_patch_file_updates_every_addon_that_uses_it(states: dict[str, State]) -> None:
    changed = states["changed"]
    changed.run.assert_synced(KUSTOMIZED, CHART)

    for addon in (KUSTOMIZED, CHART):
        assert changed.objects[f"Deployment {addon}/{PREFIXES[addon]}app"]["spec"]["replicas"] == 1


def test_patch_target_without_a_match_is_an_error_and_changes_nothing(states: dict[str, State], kube: Kube) -> None:
    status, objects = kube.addon(PLAIN)["status"], states["changed"].objects

    assert status["phase"] == "Error"
    assert states["changed"].run.reason(PLAIN) == Code.RENDER_FAILED
    assert status["message"].startswith("addons/")
    assert f"/{PLAIN}.yaml: patches[1]: the target matches no object" in status["message"]
    assert objects[f"Deployment {PLAIN}/app"]["spec"]["replicas"] == 2
    assert f"ConfigMap {PLAIN}/untouched" in objects
