"""Suggest commands that stop the previous tool from managing the adopted objects. The objects are not deleted.

The commands contain names from untrusted labels and annotations, and users paste the commands into a shell. A command
is therefore suggested only if its names are valid. Shell quoting is not enough, because a long line is truncated for
display and would lose its closing quote.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from shlex import quote
from typing import Literal

from ...k8s.manifest.objects import Manifest, as_dict
from ...k8s.manifest.owners import get_owning_helm_release
from ...k8s.ssa.previous_managers import find_migratable_entries

_FLUX_KINDS = {"kustomize": "Kustomization", "helm": "HelmRelease"}
_VALID_NAME = re.compile(r"[a-z0-9][-a-z0-9.]{0,252}")
_PARENT_ADVICE = "If a parent resource applies it from git, first suspend the parent and remove the child from git"


@dataclass(frozen=True, slots=True)
class HandoverStep:
    """The instructions for one tool, to follow before or after the first sync."""

    tool: str
    when: Literal["before", "after"]
    advice: str
    commands: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class ReleaseStorage:
    """The location of a Helm release's data. `resource` is `secrets` or `configmaps`."""

    namespace: str
    release: str
    resource: str = "secrets"


def build_handover_steps(objects: Iterable[Manifest], storage: ReleaseStorage | None = None) -> list[HandoverStep]:
    """Return the distinct steps in order. Pass `storage` if the objects belong to a known Helm release."""
    steps = [_build_helm_step(storage)] if storage else []
    for live in objects:
        if not storage and (release := get_owning_helm_release(live["metadata"])):
            steps.append(_build_helm_step(ReleaseStorage(*release)))
        steps += [*_build_flux_steps(live), *_build_argo_steps(live)] or _build_other_steps(live)
    return sorted(set(steps), key=lambda step: (step.when != "before", step.tool))


def _build_helm_step(storage: ReleaseStorage) -> HandoverStep:
    if not _are_valid_names(storage.namespace, storage.release):
        return _build_generic_step("Helm")
    selector = f"owner=helm,name={storage.release}"
    return HandoverStep(
        f"Helm release {storage.namespace}/{storage.release}",
        "after",
        "Delete the release history. Do not run helm uninstall, which runs delete hooks and deletes the objects",
        (f"kubectl delete {storage.resource} --namespace {storage.namespace} --selector {selector}",),
    )


def _build_flux_steps(live: Manifest) -> Iterator[HandoverStep]:
    labels = as_dict(live["metadata"].get("labels"))
    for controller, kind in _FLUX_KINDS.items():
        group = f"{controller}.toolkit.fluxcd.io"
        if name := labels.get(f"{group}/name"):
            namespace = labels.get(f"{group}/namespace", "flux-system")
            if not _are_valid_names(namespace, name):
                yield _build_generic_step("Flux")
                continue
            yield HandoverStep(
                f"Flux {kind} {namespace}/{name}",
                "before",
                f"Suspend this resource before you delete it, so that Flux keeps the objects. {_PARENT_ADVICE}",
                _patch_and_delete(f"{kind.lower()}s.{group}/{name}", namespace, '{"spec":{"suspend":true}}'),
            )


def _build_argo_steps(live: Manifest) -> Iterator[HandoverStep]:
    labels, annotations = (as_dict(live["metadata"].get(part)) for part in ("labels", "annotations"))
    application = annotations.get("argocd.argoproj.io/tracking-id", "").partition(":")[0]
    application = application or labels.get("argocd.argoproj.io/instance")
    if not application and any(entry.manager.startswith("argocd") for entry in find_migratable_entries(live)):
        application = labels.get("app.kubernetes.io/instance")
    if application:
        # The name has a namespace prefix only if the Application is outside Argo CD's own namespace.
        namespace, _, name = application.rpartition("_")
        namespace = namespace or "argocd"
        if not _are_valid_names(namespace, name):
            yield _build_generic_step("Argo CD")
            return
        yield HandoverStep(
            f"Argo CD Application {application}",
            "before",
            f"Remove the finalizers before deleting the resource, so that Argo CD keeps the objects. {_PARENT_ADVICE}",
            _patch_and_delete(f"applications.argoproj.io/{name}", namespace, '{"metadata":{"finalizers":null}}'),
        )


def _build_other_steps(live: Manifest) -> Iterator[HandoverStep]:
    for entry in find_migratable_entries(live):
        if entry.manager.startswith("kubectl"):
            advice = "Stop applying the old manifests. Do not use them with kubectl delete -f or kubectl apply --prune"
            yield HandoverStep("kubectl", "before", advice)
        elif entry.manager != "helm":
            yield _build_generic_step(entry.manager)


def _build_generic_step(tool: str) -> HandoverStep:
    return HandoverStep(tool, "before", "Configure the tool to stop managing the objects without deleting them")


def _are_valid_names(*names: str) -> bool:
    return all(map(_VALID_NAME.fullmatch, names))


def _patch_and_delete(resource: str, namespace: str, patch: str) -> tuple[str, str]:
    target = f"{resource} --namespace {namespace}"
    return f"kubectl patch {target} --type merge --patch {quote(patch)}", f"kubectl delete {target}"
