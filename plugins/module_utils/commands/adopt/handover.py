"""How the tools that have some objects let go of them without deleting them, told by the marks on those objects.

People paste these commands, and whoever may write an object chooses its marks: what is no name gets into no command.
Quoting it would not do, since a long line is cut where it is shown, and loses its closing quote.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from shlex import quote

from ...k8s.manifest.objects import Manifest, mapping_of
from ...k8s.manifest.owners import helm_release_of
from ...k8s.ssa.managers import absorbable

_FLUX_KINDS = {"kustomize": "Kustomization", "helm": "HelmRelease"}
_NAME = re.compile(r"[a-z0-9][-a-z0-9.]{0,252}")
_PARENT = "If something else applies it from git, suspend that first and take it out of there"


@dataclass(frozen=True, slots=True)
class LettingGo:
    """What to do about one tool; ``when`` is ``before`` or ``after`` the first sync."""

    tool: str
    when: str
    advice: str
    commands: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class ReleaseStorage:
    """Where Helm keeps the records of a release; ``resource`` is ``secrets`` or ``configmaps``."""

    namespace: str
    release: str
    resource: str = "secrets"


def letting_go(objects: Iterable[Manifest], storage: ReleaseStorage | None = None) -> list[LettingGo]:
    """Each step once, those before the first sync first.

    :param storage: of the release that they are part of, where that is known.
    """
    steps = [_of_helm(storage)] if storage else []
    for live in objects:
        release = helm_release_of(live["metadata"])
        if release and not storage:
            steps.append(_of_helm(ReleaseStorage(*release)))
        steps += [*_of_flux(live), *_of_argo(live)] or _of_others(live)
    return sorted(set(steps), key=lambda step: (step.when != "before", step.tool))


def _of_helm(storage: ReleaseStorage) -> LettingGo:
    if not _are_names(storage.namespace, storage.release):
        return _unnamed("Helm")
    selector = f"owner=helm,name={storage.release}"
    return LettingGo(
        f"Helm release {storage.namespace}/{storage.release}",
        "after",
        "Delete its records. Never run helm uninstall, which runs delete hooks and deletes objects",
        (f"kubectl delete {storage.resource} --namespace {storage.namespace} --selector {selector}",),
    )


def _of_flux(live: Manifest) -> Iterator[LettingGo]:
    labels = mapping_of(live["metadata"].get("labels"))
    for controller, kind in _FLUX_KINDS.items():
        group = f"{controller}.toolkit.fluxcd.io"
        if name := labels.get(f"{group}/name"):
            namespace = labels.get(f"{group}/namespace", "flux-system")
            if not _are_names(namespace, name):
                yield _unnamed("Flux")
                continue
            target = _target(f"{kind.lower()}s.{group}", namespace, name)
            yield LettingGo(
                f"Flux {kind} {namespace}/{name}",
                "before",
                f"Delete it while it is suspended: then all that it applied stays, without Flux. {_PARENT}",
                (_patch(target, '{"spec":{"suspend":true}}'), f"kubectl delete {target}"),
            )


def _of_argo(live: Manifest) -> Iterator[LettingGo]:
    labels, annotations = (mapping_of(live["metadata"].get(part)) for part in ("labels", "annotations"))
    application = annotations.get("argocd.argoproj.io/tracking-id", "").partition(":")[0]
    application = application or labels.get("argocd.argoproj.io/instance")
    if not application and any(entry.manager.startswith("argocd") for entry in absorbable(live)):
        application = labels.get("app.kubernetes.io/instance")
    if application:
        # Only an Application outside of Argo CD's own namespace is named with its namespace.
        namespace, _, name = application.rpartition("_")
        namespace = namespace or "argocd"
        if not _are_names(namespace, name):
            yield _unnamed("Argo CD")
            return
        target = _target("applications.argoproj.io", namespace, name)
        yield LettingGo(
            f"Argo CD Application {application}",
            "before",
            f"Delete it without its finalizers: then all that it applied stays, without Argo CD. {_PARENT}",
            (_patch(target, '{"metadata":{"finalizers":null}}'), f"kubectl delete {target}"),
        )


def _of_others(live: Manifest) -> Iterator[LettingGo]:
    for entry in absorbable(live):
        if entry.manager.startswith("kubectl"):
            advice = "Stop what applies the old files. Never run kubectl delete -f or kubectl apply --prune with them"
            yield LettingGo("kubectl", "before", advice)
        elif entry.manager != "helm":
            yield _unnamed(entry.manager)


def _unnamed(tool: str) -> LettingGo:
    """For a tool of which it is not known what it keeps the objects in."""
    return LettingGo(tool, "before", "Stop it, and have it forget the objects without deleting them")


def _are_names(*texts: str) -> bool:
    return all(map(_NAME.fullmatch, texts))


def _target(resource: str, namespace: str, name: str) -> str:
    return f"{resource}/{name} --namespace {namespace}"


def _patch(target: str, patch: str) -> str:
    return f"kubectl patch {target} --type merge --patch {quote(patch)}"
