"""The example repository previews and syncs to the same objects that helm and kustomize print for it."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.ansible_driver import ROOT
from tests.support.chart_repository import ChartRepository
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object, conditions
from tests.support.logged_binaries import pop_logged_calls

pytestmark = pytest.mark.long

EXAMPLE = ROOT / "examples" / "gitops"
CHART = ROOT / "examples" / "charts" / "certificates"
ADDONS = sorted(file.stem for file in (EXAMPLE / "addons").glob("*.yaml"))
MANUAL = "certificates"
"""The add-on with `manualSync`."""
BUILT_IN_CLUSTER_KINDS = {
    "ClusterRole",
    "ClusterRoleBinding",
    "CustomResourceDefinition",
    "Namespace",
    "PersistentVolume",
}
CLUSTER_KINDS = BUILT_IN_CLUSTER_KINDS | {"Issuer"}

Kinds = dict[str, dict[str, str]]
"""The kind of each object, by add-on and title."""


def reference_render(definition: dict[str, Any], binaries: Mapping[str, Path]) -> str:
    """Render an add-on without the collection."""
    directory = EXAMPLE / definition["git"]["path"] if "git" in definition else CHART
    if (directory / "Chart.yaml").exists():
        files = [*(EXAMPLE / file for file in definition.get("git", {}).get("valuesFiles", [])), "-"]
        served = ["policy/v1/PodDisruptionBudget", "databases.example.com/v1/PostgresCluster"]
        command = [binaries["helm"], "template", definition["name"], directory, "--include-crds"]
        command += [f"--namespace={definition['namespace']}", *(f"--values={file}" for file in files)]
        command += [f"--api-versions={name}" for name in served]
    elif (directory / "kustomization.yaml").exists():
        command = [binaries["kustomize"], "build", directory]
    else:
        return "\n---\n".join(file.read_text() for file in sorted(directory.rglob("*.*")))
    values = yaml.safe_dump(definition.get("values", {}))
    return subprocess.run(command, input=values, capture_output=True, text=True, check=True).stdout


def reference_objects(addon: str, binaries: Mapping[str, Path]) -> Iterator[tuple[str, str]]:
    """Yield the title and kind of an add-on's namespace and objects, without hooks."""
    definition = yaml.safe_load((EXAMPLE / "addons" / f"{addon}.yaml").read_text())
    namespace = definition["namespace"]
    yield f"Namespace {namespace}", "Namespace"
    for manifest in yaml.load_all(reference_render(definition, binaries), yaml.CSafeLoader):
        if manifest and "helm.sh/hook" not in manifest["metadata"].get("annotations", {}):
            kind, metadata = manifest["kind"], manifest["metadata"]
            prefix = "" if kind in CLUSTER_KINDS else f"{metadata.get('namespace', namespace)}/"
            yield f"{kind} {prefix}{metadata['name']}", kind


@pytest.fixture(scope="module")
def expected(binary_paths: Mapping[str, Path]) -> Kinds:
    return {addon: dict(reference_objects(addon, binary_paths)) for addon in ADDONS}


@pytest.fixture(scope="module")
def example(new_engine: Callable[[], Engine]) -> Engine:
    engine = new_engine().using(path="addons")
    engine.repository.remove("addons")
    shutil.copytree(EXAMPLE, engine.repository.path, dirs_exist_ok=True)
    return engine


@pytest.fixture(scope="module")
def preview(example: Engine, binary_paths: Mapping[str, Path]) -> Run:
    """Run the first preview. The chart repository stops afterwards, so later runs must use the cache."""
    with ChartRepository(example.directory / "charts", binary_paths["helm"]) as charts:
        charts.helm("package", str(CHART), "--destination", str(charts.directory))
        charts.index()
        definition = (EXAMPLE / "addons" / "certificates.yaml").read_text()
        example.repository.write("addons/certificates.yaml", definition.replace("http://127.0.0.1:8879", charts.url))
        return example.preview().assert_succeeded()


@dataclass(frozen=True)
class Syncs:
    """The first sync, the sync after the manual add-on was approved, and the live Deployments right after that."""

    first: Run
    approved: Run
    deployments: list[Object]


@pytest.fixture(scope="module")
def syncs(example: Engine, preview: Run, kube: Kube) -> Syncs:
    first = example.sync().assert_succeeded()
    kube.patch("radd", MANUAL, {"spec": {"syncRequest": 1}})
    approved = example.sync().assert_synced(*ADDONS)
    return Syncs(first, approved, [*kube.list("deployment", f"rendimiento.ai/addon in ({','.join(ADDONS)})")])


def test_example_preview_shows_every_object_and_writes_nothing(preview: Run, expected: Kinds) -> None:
    marker = "+++ after: "
    shown = [line.removeprefix(marker) for line in preview.output.splitlines() if line.startswith(marker)]

    # The API server cannot verify objects whose namespace or CRD does not exist yet.
    assert sorted(shown) == sorted(
        f"{title} (create, {'verified' if kind in BUILT_IN_CLUSTER_KINDS else 'simulated'})"
        for objects in expected.values()
        for title, kind in objects.items()
    )
    assert {addon: preview.counts(addon) for addon in preview.addons} == {
        addon: {"created": len(objects)} for addon, objects in expected.items()
    }
    assert preview.phases[MANUAL] == "OutOfSync"
    assert any(request.dry_run for request in preview.requests)
    assert not preview.requests.writes


def test_example_sync_counts_match_the_preview(preview: Run, syncs: Syncs) -> None:
    for addon in ADDONS:
        sync = syncs.approved if addon == MANUAL else syncs.first
        assert sync.counts(addon) == preview.counts(addon)
        assert (preview.addons[addon]["pending"], sync.addons[addon]["pending"]) == (True, False)


def test_example_addon_with_manual_sync_waits_for_approval(syncs: Syncs, expected: Kinds) -> None:
    names = {title.replace("/", " ").split()[-1] for title in expected[MANUAL]}

    assert syncs.first.phases == dict.fromkeys(ADDONS, "Synced") | {MANUAL: "OutOfSync"}
    assert syncs.first.reason(MANUAL) == Code.APPROVAL_REQUIRED
    assert syncs.first.counts(MANUAL) == {}
    assert not names & {request.name for request in syncs.first.requests.writes.on_objects}


def test_example_addons_are_ready_when_the_sync_ends(syncs: Syncs, expected: Kinds, kube: Kube) -> None:
    assert len(syncs.deployments) == sum(list(kinds.values()).count("Deployment") for kinds in expected.values())
    for deployment in syncs.deployments:
        assert deployment["status"].get("readyReplicas") == deployment["spec"]["replicas"]
    assert kube.get("job", "migrations", "registry")["status"]["succeeded"] == 1
    assert {conditions(kube.addon(addon))["Ready"] for addon in ADDONS} == {"True"}
    header, *rows = kube.kubectl("get", "radd", *ADDONS).splitlines()
    assert header.split() == ["NAME", "PHASE", "HEALTHY", "NAMESPACE", "REVISION", "AGE"]
    assert [row.split()[:3] for row in rows] == [[addon, "Synced", "True"] for addon in ADDONS]


@pytest.mark.usefixtures("syncs")
def test_example_inventories_list_every_object(expected: Kinds, kube: Kube) -> None:
    for addon in ADDONS:
        assert kube.inventory(addon) == dict.fromkeys(expected[addon], "applied")
        for entry in kube.addon(addon)["status"]["objects"]:
            assert all(entry[field] for field in ("uid", "resourceVersion", "ownershipHash", "desiredHash")), entry


@pytest.mark.usefixtures("syncs")
def test_second_example_sync_renders_and_writes_nothing(example: Engine) -> None:
    pop_logged_calls(example.directory)

    run = example.sync().assert_synced()

    assert pop_logged_calls(example.directory) == []
    assert run.changed == 0
    assert not run.requests.writes
    assert {column for addon in ADDONS for column in run.counts(addon)} == {"unchanged"}


@pytest.mark.usefixtures("syncs")
def test_example_development_definitions_differ_only_by_values_files(engine: Engine) -> None:
    # With the production definitions in the same repository, the run would reject this cluster.
    shutil.copytree(EXAMPLE, engine.repository.path, dirs_exist_ok=True, ignore=shutil.ignore_patterns("addons"))
    engine.repository.commit()

    lines = {line.strip() for line in engine.preview(path="addons-dev").output.splitlines()}

    assert {"-  replicas: 2", "+  replicas: 1", "-    interval: 60s", "+    interval: 10m"} <= lines
