"""The same charts installed, upgraded and uninstalled by helm and by the role: the audit log tells the same of both.

Where it does not, the chart says what each of them does, and names the row of ``docs/hooks.md`` that explains it.
"""

from __future__ import annotations

import itertools
import subprocess
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

import pytest
import yaml

from local_cluster import Cluster
from tests.chart_repository import write_chart
from tests.integration.audit import Audit
from tests.integration.hook_objects import BEFORE, EVERY_EVENT, FAILED, SUCCEEDED, account, bare_pod, deeds, hook, work
from tests.integration.kubectl import Kubectl, Object, wait_until
from tests.integration.objects import config_map, custom_kind, namespace, secret, service
from tests.integration.playbooks import ROOT
from tests.integration.scene import Scene

pytestmark = pytest.mark.long

ACTS = ("install", "upgrade", "uninstall")
POLICIES = [chosen for count in range(4) for chosen in itertools.combinations((BEFORE, SUCCEEDED, FAILED), count)]
APP = config_map("app-{{ .Values.version }}")
"""The one ordinary object, which shows where the objects come between the events."""


@dataclass(frozen=True)
class Difference:
    """Deeds, separated by blanks; a last ``!`` says that the act failed."""

    documented: str
    helm: str
    role: str


@dataclass(frozen=True)
class Chart:
    hooks: list[Object]
    subchart: list[Object] = field(default_factory=list)
    differences: dict[str, Difference] = field(default_factory=dict)


def storage_class() -> Object:
    metadata = {"name": "fast.{{ .Release.Namespace }}.example"}
    return {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": metadata, "provisioner": "none"}


def of_each_policy(events: str) -> list[Object]:
    return [hook(config_map(f"policy-{number}"), events, *chosen) for number, chosen in enumerate(POLICIES)]


WEIGHTS: dict[str, int | str | None] = {
    "a": 200, "b": 5, "c": -3, "d": -10, "e": "heavy", "f": None, "g": "+1", "h": "1.5", "i": " 7",
}  # fmt: skip
FAILS = bare_pod("fails", "fail")
CHARTS = {
    "weights": Chart([hook(config_map(name), "pre-install,post-upgrade", weight=one) for name, one in WEIGHTS.items()]),
    "names": Chart(
        [hook(one, "post-install") for one in (account("z"), service("a10"), secret("a9"), config_map("a"))]
    ),
    "kinds": Chart(
        [hook(one("same"), "pre-install", SUCCEEDED) for one in (work, service, config_map, secret, account)]
    ),
    "trap-29-every-event": Chart([hook(config_map("h"), EVERY_EVENT)]),
    "spelling": Chart(
        [
            hook(config_map("loud"), " Pre-Install , POST-upgrade,test", " Hook-Succeeded "),
            hook(config_map("unknown"), "pre-install,crd-install"),
            hook(config_map("odd-policy"), "pre-install,pre-upgrade", "never"),
        ]
    ),
    "trap-31-never": Chart([hook(config_map(event), event) for event in ("pre-rollback", "post-rollback", "test")]),
    "one-name-twice": Chart([hook(account("h"), "pre-install"), hook(account("h"), "pre-delete", BEFORE, SUCCEEDED)]),
    "policies": Chart(of_each_policy("pre-install,post-upgrade,pre-delete")),
    "policies-before-a-failure": Chart(
        [*of_each_policy("pre-install,pre-delete"), hook(FAILS, "pre-delete", weight=1)]
    ),
    **{
        f"failure-with-policy-{number}": Chart([hook(FAILS, "post-upgrade", *chosen)])
        for number, chosen in enumerate(POLICIES)
    },
    "b48-failing-job": Chart(
        [hook(one, "post-upgrade", SUCCEEDED, FAILED) for one in (work("h1"), work("h2", "fail"), work("h3"))]
    ),
    "b49-delete": Chart([hook(work("bye"), "pre-delete"), hook(work("after"), "post-delete")]),
    "trap-28-account": Chart(
        [hook(one, "pre-install", SUCCEEDED) for one in (account("a"), work("b", pod={"serviceAccountName": "a"}))]
    ),
    "trap-32-default-policy": Chart([hook(work("h"), "post-install,post-upgrade", weight=200)]),
    "ttl-0": Chart([hook(work("h", ttlSecondsAfterFinished=0), "post-install")]),
    "pod": Chart([hook(bare_pod("h"), "pre-install,pre-upgrade")]),
    "crd": Chart(
        [hook(custom_kind("{{ .Release.Namespace }}.example", "Cog"), "pre-install,pre-upgrade", BEFORE, SUCCEEDED)]
    ),
    "subchart": Chart(
        [hook(config_map("b"), EVERY_EVENT, SUCCEEDED), hook(config_map("d"), "pre-install", weight=-1)],
        subchart=[hook(config_map("a"), "pre-install"), hook(config_map("c"), "pre-install,post-delete")],
    ),
    "protected": Chart(
        [hook(storage_class(), "post-install", SUCCEEDED)],
        differences={
            "install": Difference(
                "A hook of a protected kind",
                helm="+configmaps/app-1 +storageclasses/fast.*.example -storageclasses/fast.*.example",
                role="+configmaps/app-1 +storageclasses/fast.*.example",
            )
        },
    ),
    "leftover": Chart(
        [hook(work("h"), "post-install,post-delete", FAILED)],
        differences={
            "uninstall": Difference("A Job that succeeded earlier is in the way", helm="-configmaps/app-2", role="!")
        },
    ),
    "failed-install": Chart(
        [hook(FAILS, "post-install", SUCCEEDED)],
        differences={
            "upgrade": Difference(
                "An install hook failed",
                helm="+configmaps/app-2 -configmaps/app-1",
                role="+configmaps/app-2 -configmaps/app-1 -pods/fails +pods/fails !",
            )
        },
    ),
    "failed-pre-upgrade": Chart(
        [hook(work("h", "fail"), "pre-upgrade")],
        differences={"uninstall": Difference("Uninstall after a failed upgrade", helm="", role="-configmaps/app-1")},
    ),
}

Seen = dict[tuple[str, str], tuple[str, str]]
"""By chart and act: what helm did, and what the role did."""


@pytest.fixture(scope="module")
def seen(new_scene: Callable[[str], Scene], bootstrapped: Cluster, kubectl: Kubectl, audit: Audit) -> Seen:
    scene = new_scene("against-helm")
    # One run converges all charts.
    scene.playbooks.seconds_at_most = 600
    repository, addons = scene.repository, [f"role-{name}" for name in CHARTS]
    for name, chart in CHARTS.items():
        folder = write_chart(repository.path, name, "1.0.0", _templates([APP, *chart.hooks]))
        write_chart(folder / "charts", "sub", "1.0.0", _templates(chart.subchart))
    # helm does not wait for the default ServiceAccount of a namespace that it makes, and a Pod is refused without it.
    for name in ("pod", "failed-install"):
        kubectl.create(namespace(f"helm-{name}"))
        wait_until(partial(kubectl.find, "serviceaccount", "default", f"helm-{name}"), "it takes pods", 60)
    found: Seen = {}
    for version, act in enumerate(ACTS, 1):
        for name, addon in zip(CHARTS, addons, strict=True):
            if act == "uninstall":
                kubectl.annotate(addon, uninstall=repository.undefine(addon))
            else:
                repository.define(addon, git={"path": name}, createNamespace=True, values={"version": version})
        repository.commit()
        mark = audit.mark()
        with ThreadPoolExecutor(2) as pool:
            by_helm = {name: pool.submit(_helm, bootstrapped, repository.path / name, act, version) for name in CHARTS}
            phases = scene.sync(only=addons).phases
        requests = audit.since(mark)
        for name, addon in zip(CHARTS, addons, strict=True):
            found[name, act] = (
                " ".join(deeds(requests, f"helm-{name}") + ["!"] * by_helm[name].result()),
                " ".join(deeds(requests, addon) + ["!"] * (phases[addon] == "Error")),
            )
    return found


def _templates(objects: list[Object]) -> dict[str, str]:
    return {"templates/all.yaml": yaml.safe_dump_all(objects, width=1000)}


def _helm(cluster: Cluster, chart: Path, act: str, version: int) -> bool:
    """Whether it failed."""
    command = [str(cluster.programs["helm"]), act, "release", f"--namespace=helm-{chart.name}", "--timeout=60s"]
    if act != "uninstall":
        command += [str(chart), f"--set=version={version}", "--create-namespace"]
    environment = {"KUBECONFIG": str(cluster.kubeconfig), "HOME": str(chart.parent.parent / "helm")}
    return subprocess.run(command, env=environment, capture_output=True, check=False, timeout=300).returncode != 0


@pytest.mark.parametrize("act", ACTS)
@pytest.mark.parametrize("name", CHARTS)
def test_the_role_creates_and_deletes_what_helm_does_in_its_order(seen: Seen, name: str, act: str) -> None:
    helm, role = seen[name, act]
    if name == "ttl-0":
        # helm may miss the end of such a Job, and then waits for it until its time is up.
        helm = helm.removesuffix(" !")
    if difference := CHARTS[name].differences.get(act):
        assert (helm, role) == (difference.helm, difference.role)
        assert f"| {difference.documented}" in (ROOT / "docs" / "hooks.md").read_text()
    else:
        assert helm.strip("!"), "helm did nothing"
        assert role == helm
