"""Helm and the engine create and delete the same objects in the same order on install, upgrade and uninstall.

A chart lists each intended difference with the row of docs/concepts/hooks.md that explains it.
"""

from __future__ import annotations

import itertools
import subprocess
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

import pytest
import yaml

from local_cluster import Cluster
from tests.support import sampling
from tests.support.ansible_driver import ROOT
from tests.support.audit import Audit
from tests.support.chart_repository import write_chart
from tests.support.engine import Engine
from tests.support.hook_objects import (
    ALL_EVENTS,
    BEFORE_HOOK_CREATION,
    HOOK_FAILED,
    HOOK_SUCCEEDED,
    bare_pod,
    hook,
    hook_job,
    list_creates_and_deletes,
    make_service_account,
)
from tests.support.kube import Kube, Object, wait_until
from tests.support.objects import config_map, custom_resource_definition, namespace, secret, service

pytestmark = pytest.mark.long

ACTIONS = ("install", "upgrade", "uninstall")
POLICIES = [
    policies
    for count in range(4)
    for policies in itertools.combinations((BEFORE_HOOK_CREATION, HOOK_SUCCEEDED, HOOK_FAILED), count)
]
APP = config_map("app-{{ .Values.version }}")
"""The only regular object. It shows when objects are applied relative to the hooks."""


@dataclass(frozen=True)
class Difference:
    """The row of docs/concepts/hooks.md, and the space-separated writes of each tool. A final `!` means failure."""

    docs_row: str
    helm: str
    role: str


@dataclass(frozen=True)
class Chart:
    hooks: list[Object]
    subchart: list[Object] = field(default_factory=list)
    differences: dict[str, Difference] = field(default_factory=dict)
    cases: tuple[str, ...] = ()


def storage_class() -> Object:
    metadata = {"name": "fast.{{ .Release.Namespace }}.example"}
    return {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": metadata, "provisioner": "none"}


def hooks_for_all_policies(events: str) -> list[Object]:
    return [hook(config_map(f"policy-{number}"), events, *policies) for number, policies in enumerate(POLICIES)]


WEIGHTS: dict[str, int | str | None] = {
    "a": 200, "b": 5, "c": -3, "d": -10, "e": "heavy", "f": None, "g": "+1", "h": "1.5", "i": " 7",
}  # fmt: skip
FAILING_POD = bare_pod("fails", "fail")
CHARTS = {
    "weights": Chart(
        [hook(config_map(name), "pre-install,post-upgrade", weight=weight) for name, weight in WEIGHTS.items()]
    ),
    "names": Chart(
        [
            hook(manifest, "post-install")
            for manifest in (make_service_account("z"), service("a10"), secret("a9"), config_map("a"))
        ]
    ),
    "kinds": Chart(
        [
            hook(build("same"), "pre-install", HOOK_SUCCEEDED)
            for build in (hook_job, service, config_map, secret, make_service_account)
        ]
    ),
    "every-event": Chart([hook(config_map("h"), ALL_EVENTS)], cases=("trap-29",)),
    "spelling": Chart(
        [
            hook(config_map("loud"), " Pre-Install , POST-upgrade,test", " Hook-Succeeded "),
            hook(config_map("unknown"), "pre-install,crd-install"),
            hook(config_map("odd-policy"), "pre-install,pre-upgrade", "never"),
        ]
    ),
    "unused-events": Chart(
        [hook(config_map(event), event) for event in ("pre-rollback", "post-rollback", "test")], cases=("trap-31",)
    ),
    "one-name-twice": Chart(
        [
            hook(make_service_account("h"), "pre-install"),
            hook(make_service_account("h"), "pre-delete", BEFORE_HOOK_CREATION, HOOK_SUCCEEDED),
        ]
    ),
    "policies": Chart(hooks_for_all_policies("pre-install,post-upgrade,pre-delete")),
    "policies-before-a-failure": Chart(
        [*hooks_for_all_policies("pre-install,pre-delete"), hook(FAILING_POD, "pre-delete", weight=1)]
    ),
    **{
        f"failure-with-policy-{number}": Chart([hook(FAILING_POD, "post-upgrade", *policies)])
        for number, policies in enumerate(POLICIES)
    },
    "failing-job": Chart(
        [
            hook(manifest, "post-upgrade", HOOK_SUCCEEDED, HOOK_FAILED)
            for manifest in (hook_job("h1"), hook_job("h2", "fail"), hook_job("h3"))
        ],
        cases=("B48",),
    ),
    "delete-events": Chart(
        [hook(hook_job("bye"), "pre-delete"), hook(hook_job("after"), "post-delete")], cases=("B49",)
    ),
    "service-account": Chart(
        [
            hook(manifest, "pre-install", HOOK_SUCCEEDED)
            for manifest in (make_service_account("a"), hook_job("b", pod={"serviceAccountName": "a"}))
        ],
        cases=("trap-28",),
    ),
    "default-policy": Chart([hook(hook_job("h"), "post-install,post-upgrade", weight=200)], cases=("trap-32",)),
    "ttl-0": Chart([hook(hook_job("h", ttlSecondsAfterFinished=0), "post-install")]),
    "pod": Chart([hook(bare_pod("h"), "pre-install,pre-upgrade")]),
    "crd": Chart(
        [
            hook(
                custom_resource_definition("{{ .Release.Namespace }}.example", "Cog"),
                "pre-install,pre-upgrade",
                BEFORE_HOOK_CREATION,
                HOOK_SUCCEEDED,
            )
        ]
    ),
    "subchart": Chart(
        [hook(config_map("b"), ALL_EVENTS, HOOK_SUCCEEDED), hook(config_map("d"), "pre-install", weight=-1)],
        subchart=[hook(config_map("a"), "pre-install"), hook(config_map("c"), "pre-install,post-delete")],
    ),
    "protected": Chart(
        [hook(storage_class(), "post-install", HOOK_SUCCEEDED)],
        differences={
            "install": Difference(
                "A hook has a protected kind",
                helm="+configmaps/app-1 +storageclasses/fast.*.example -storageclasses/fast.*.example",
                role="+configmaps/app-1 +storageclasses/fast.*.example",
            )
        },
    ),
    "leftover": Chart(
        [hook(hook_job("h"), "post-install,post-delete", HOOK_FAILED)],
        differences={"uninstall": Difference("A successful Job still exists", helm="-configmaps/app-2", role="!")},
    ),
    "failed-install": Chart(
        [hook(FAILING_POD, "post-install", HOOK_SUCCEEDED)],
        differences={
            "upgrade": Difference(
                "An install hook failed",
                helm="+configmaps/app-2 -configmaps/app-1",
                role="+configmaps/app-2 -configmaps/app-1 -pods/fails +pods/fails !",
            )
        },
    ),
    "failed-pre-upgrade": Chart(
        [hook(hook_job("h", "fail"), "pre-upgrade")],
        differences={
            "uninstall": Difference("An uninstall follows a failed upgrade", helm="", role="-configmaps/app-1")
        },
    ),
}

SAMPLE = [
    pytest.param(name, marks=[pytest.mark.case(*CHARTS[name].cases)] if CHARTS[name].cases else [])
    for name in sampling.choose(list(CHARTS), sample=4)
]


def templates(objects: list[Object]) -> dict[str, str]:
    return {"templates/all.yaml": yaml.safe_dump_all(objects, width=1000)}


def run_helm(cluster: Cluster, chart: Path, action: str, version: int) -> bool:
    """Return True if helm succeeds."""
    # Helm may miss the end of a Job with a TTL of zero, and then waits for its timeout.
    timeout = "10s" if chart.name == "ttl-0" else "60s"
    command = [
        str(cluster.binaries["helm"]),
        action,
        "release",
        f"--namespace=helm-{chart.name}",
        f"--timeout={timeout}",
    ]
    if action != "uninstall":
        command += [str(chart), f"--set=version={version}"]
    environment = {"KUBECONFIG": str(cluster.kubeconfig), "HOME": str(chart.parent.parent / "helm")}
    return subprocess.run(command, env=environment, capture_output=True, check=False, timeout=300).returncode == 0


@pytest.mark.parametrize("name", SAMPLE)
def test_hooks_are_created_and_deleted_in_the_same_order_as_by_helm(
    engine: Engine, cluster: Cluster, kube: Kube, audit: Audit, name: str
) -> None:
    chart, addon, release = CHARTS[name], f"role-{name}", f"helm-{name}"
    directory = write_chart(engine.repository.path, name, "1.0.0", templates([APP, *chart.hooks]))
    write_chart(directory / "charts", "sub", "1.0.0", templates(chart.subchart))
    # Helm does not wait for the default ServiceAccount, without which a Pod is rejected.
    kube.create(namespace(release))
    wait_until(lambda: kube.find("serviceaccount", "default", release), "the namespace accepts pods")

    for version, action in enumerate(ACTIONS, 1):
        if action == "uninstall":
            kube.annotate_addon(addon, uninstall=engine.repository.undefine(addon))
        else:
            engine.repository.define(addon, git={"path": name}, values={"version": version})
        mark = audit.mark()
        with ThreadPoolExecutor(1) as pool:
            helm_succeeded = pool.submit(run_helm, cluster, directory, action, version)
            run = engine.sync()
        requests = audit.since(mark)
        helm_failed = not helm_succeeded.result() and name != "ttl-0"
        by_helm = " ".join(list_creates_and_deletes(requests, release) + ["!"] * helm_failed)
        by_engine = " ".join(list_creates_and_deletes(requests, addon) + ["!"] * (run.phases[addon] == "Error"))

        if difference := chart.differences.get(action):
            assert (by_helm, by_engine) == (difference.helm, difference.role), action
            assert f"| {difference.docs_row}" in (ROOT / "docs/concepts/hooks.md").read_text()
        else:
            assert by_helm.strip("!"), f"helm {action} did nothing"
            assert by_engine == by_helm, action
