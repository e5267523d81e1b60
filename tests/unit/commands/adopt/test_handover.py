"""Suggest handover commands from the labels and annotations of other tools."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.commands.adopt.handover import build_handover_steps

SUSPEND, FINALIZERS = '{"spec":{"suspend":true}}', '{"metadata":{"finalizers":null}}'
INSTANCE = {"labels": {"app.kubernetes.io/instance": "web"}}
BY_ARGO = {"managedFields": [{"manager": "argocd-controller", "fieldsV1": {"f:data": {}}}]}


def flux(controller: str) -> dict[str, Any]:
    return {"labels": {f"{controller}.toolkit.fluxcd.io/name": "web", f"{controller}.toolkit.fluxcd.io/namespace": "x"}}


def tracked(application: str) -> dict[str, Any]:
    return {"annotations": {"argocd.argoproj.io/tracking-id": f"{application}:/ConfigMap:a/b"}}


def patch_and_delete(target: str, patch: str) -> list[str]:
    return [f"kubectl patch {target} --type merge --patch '{patch}'", f"kubectl delete {target}"]


@pytest.mark.parametrize(
    ("metadata", "commands"),
    [
        (INSTANCE, []),
        (INSTANCE | BY_ARGO, patch_and_delete("applications.argoproj.io/web --namespace argocd", FINALIZERS)),
        (tracked("team_web"), patch_and_delete("applications.argoproj.io/web --namespace team", FINALIZERS)),
        (tracked("--all; id"), []),
        (tracked("a" * 2000), []),
        (tracked("$(id)_web"), []),
        ({"namespace": "a", "annotations": {"meta.helm.sh/release-name": "web; id"}}, []),
        (flux("kustomize"), patch_and_delete("kustomizations.kustomize.toolkit.fluxcd.io/web --namespace x", SUSPEND)),
        (
            flux("helm") | {"namespace": "a", "annotations": {"meta.helm.sh/release-name": "web"}},
            [
                *patch_and_delete("helmreleases.helm.toolkit.fluxcd.io/web --namespace x", SUSPEND),
                "kubectl delete secrets --namespace a --selector owner=helm,name=web",
            ],
        ),
    ],
)
def test_handover_commands_are_ordered_and_deduplicated(metadata: dict[str, Any], commands: list[str]) -> None:
    live = {"metadata": metadata, "data": {"a": "b"}}
    assert [command for step in build_handover_steps([live, live]) for command in step.commands] == commands
