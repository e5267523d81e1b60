"""Hooks for tests, and what the audit log says was done with them."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.cluster.hook_watch import Ending, HookWatch
from tests.integration.audit import Requests
from tests.integration.objects import Object, job

BEFORE, SUCCEEDED, FAILED = "before-hook-creation", "hook-succeeded", "hook-failed"
EVERY_EVENT = "pre-install,post-install,pre-upgrade,post-upgrade,pre-delete,post-delete"


def hook(made: Object, events: str, *policies: str, weight: int | str | None = None) -> Object:
    """The object as a hook; without policies it has the default one."""
    annotations = {"helm.sh/hook": events, **made["metadata"].get("annotations", {})}
    if policies:
        annotations["helm.sh/hook-delete-policy"] = ",".join(policies)
    if weight is not None:
        annotations["helm.sh/hook-weight"] = str(weight)
    return {**made, "metadata": {**made["metadata"], "annotations": annotations}}


def work(name: str, outcome: str = "", *, pod: dict[str, Any] | None = None, **spec: Any) -> Object:
    """A Job with one try.

    :param outcome: of its pods: fail or hang, empty for success. :param pod: more of their spec.
    """
    made = job(name)
    made["spec"] |= {"backoffLimit": 0, **spec}
    made["spec"]["template"]["spec"] |= pod or {}
    if outcome:
        made["spec"]["template"]["metadata"] = {"labels": {"test.io/outcome": outcome}}
    return made


def failing_hook(name: str, event: str) -> Object:
    return hook(work(name, "fail"), event)


def bare_pod(name: str, outcome: str = "", **spec: Any) -> Object:
    """The same without a Job, which takes a second less."""
    template = work(name, outcome, pod=spec)["spec"]["template"]
    return {"apiVersion": "v1", "kind": "Pod", **template, "metadata": {"name": name, **template.get("metadata", {})}}


def account(name: str) -> Object:
    return {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}}


def at_work(monkeypatch: pytest.MonkeyPatch, deed: Callable[[], object]) -> None:
    """Have this happen while the next Job or Pod of a hook runs: pods of the local cluster run no programs."""

    def wait(watch: HookWatch) -> Ending:
        monkeypatch.setattr(HookWatch, "wait", usual)
        deed()
        return usual(watch)

    usual = HookWatch.wait
    monkeypatch.setattr(HookWatch, "wait", wait)


def deeds(requests: Requests, place: str) -> list[str]:
    """What came to be and what went, as ``+jobs/name`` and ``-jobs/name``.

    :param place: a namespace, and a part of the names of cluster-scoped objects, which is told as ``*``.
    """
    told = []
    for one in requests.writes.on_objects:
        here = one.namespace == place or (not one.namespace and f".{place}." in one.name)
        if not here or one.resource == "namespaces" or one.name.startswith("sh.helm.release"):
            continue
        if one.code == 201 or (one.verb == "delete" and one.code < 300):
            told.append(f"{'+' if one.code == 201 else '-'}{one.resource}/{one.name.replace(place, '*')}")
    return told
