"""An invalid definition fails its own add-on and its dependents with one error, and removes nothing."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import pytest

from tests.support.engine import Engine, Run
from tests.support.gitops import Repository
from tests.support.kube import Kube, Object, inventory
from tests.support.objects import config_map, namespace

NAMESPACE = "invalid-definitions"
CYCLE = "dependsOn: a cycle: invalid-cycle-a -> invalid-cycle-b -> invalid-cycle-a"
ERRORS = {
    "invalid-field": ["invalid-field.yaml: dependOn: unknown field", "id you mean dependsOn?"],
    "invalid-type": ["invalid-type.yaml: prune: expected true or false, got text"],
    "invalid-sources": ["invalid-sources.yaml: helm, git: give exactly one source"],
    "invalid-path": ["invalid-path.yaml: git.path: may not lead out of the repository"],
    "invalid-namespace": ["invalid-namespace.yaml: namespace: missing"],
    "invalid-cycle-a": ["invalid-cycle-a.yaml: ", CYCLE],
    "invalid-cycle-b": ["invalid-cycle-b.yaml: ", CYCLE],
    "invalid-dependency": ["invalid-dependency.yaml: dependsOn", "undefined"],
    "invalid-twice": ["/copy.yml, ", "/invalid-twice.yaml: name: invalid-twice is defined more than once"],
    "invalid-yaml": ["invalid-yaml.yaml", "line"],
    "invalid-directory": ["invalid-directory.yaml: git.path: no/such/folder: ", "no such folder"],
}
INSTALLED = ("invalid-field", "invalid-cycle-a", "invalid-dependency", "invalid-twice", "invalid-yaml")
"""One add-on for each stage of validation is installed before its definition breaks."""
FIRST, LAST = "definitions-valid", "valid-definitions"
"""Valid add-ons whose names sort before and after the invalid ones."""
DEPENDENT = "invalid-dependent"


def break_definitions(repository: Repository) -> None:
    def define(name: str, **fields: object) -> None:
        repository.define(name, **{"namespace": NAMESPACE, **fields})

    define("invalid-field", dependOn=[FIRST])
    define("invalid-type", prune="yes please")
    define("invalid-sources", helm={"repo": "https://charts.example.com", "chart": "x", "version": "1.0.0"})
    define("invalid-path", git={"path": "../elsewhere"})
    define("invalid-namespace", namespace=None)
    define("invalid-cycle-a", dependsOn=["invalid-cycle-b"])
    define("invalid-cycle-b", dependsOn=["invalid-cycle-a"])
    define("invalid-dependency", dependsOn=["undefined"])
    define("invalid-directory", git={"path": "no/such/folder"})
    original = repository.path / repository.file_of("invalid-twice")
    repository.write(f"{repository.folder}/copy.yml", original.read_text())
    repository.write(repository.file_of("invalid-yaml"), "name: invalid-yaml\nnamespace: [unclosed\nprune: true\n")


@dataclass(frozen=True)
class Runs:
    """A preview and a sync of the broken definitions. `before` holds the installed Addon resources."""

    before: dict[str, Object]
    preview: Run
    sync: Run


@pytest.fixture(scope="module")
def runs(new_engine: Callable[[], Engine], kube: Kube) -> Runs:
    engine = new_engine()
    repository = engine.repository
    kube.create(namespace(NAMESPACE))
    for addon in INSTALLED:
        repository.addon(addon, config_map(addon), namespace=NAMESPACE)
    engine.sync().synced()
    before = {addon: kube.addon(addon) for addon in INSTALLED}

    break_definitions(repository)
    for addon in INSTALLED:
        repository.write(f"{addon}/objects.yaml", [config_map(f"{addon}-renamed")])
    for addon in (FIRST, LAST):
        repository.addon(addon, config_map(addon), namespace=NAMESPACE)
    repository.addon(DEPENDENT, config_map(DEPENDENT), namespace=NAMESPACE, dependsOn=["invalid-field"])
    return Runs(before, engine.preview().failed(), engine.sync().failed())


@pytest.mark.case("B54", "B55")
@pytest.mark.parametrize("addon", ERRORS)
def test_invalid_definition_is_reported_with_its_file_and_field(runs: Runs, kube: Kube, addon: str) -> None:
    messages = []
    for run in (runs.preview, runs.sync):
        assert run.phases[addon] == "Error"
        messages.append(run.why(addon))
    if addon in INSTALLED:
        assert kube.phase(addon) == "Error"
        messages.append(kube.addon(addon)["status"]["message"])

    for message in messages:
        assert [part for part in ERRORS[addon] if part not in message] == [], message
        assert "\n" not in message


@pytest.mark.case("B55")
def test_play_error_lists_every_invalid_addon_and_no_valid_one(runs: Runs) -> None:
    for run in (runs.preview, runs.sync):
        assert [addon for addon in ERRORS if f"{addon} is Error" not in run.error] == []
        assert [addon for addon in (FIRST, LAST) if f"{addon} is" in run.error] == []


@pytest.mark.case("B55")
def test_valid_addons_are_synced_despite_invalid_definitions(runs: Runs, kube: Kube) -> None:
    runs.sync.synced(FIRST, LAST)
    for addon in (FIRST, LAST):
        assert runs.preview[addon].actions == {f"ConfigMap {NAMESPACE}/{addon}": "create"}
        assert kube.find("configmap", addon, NAMESPACE)


def test_dependent_of_an_invalid_definition_is_skipped(runs: Runs) -> None:
    assert runs.sync.why(DEPENDENT) == "skipped: depends on invalid-field, whose definition is invalid"


@pytest.mark.case("B54", "B55")
def test_invalid_definition_keeps_objects_inventory_and_spec(runs: Runs, kube: Kube) -> None:
    writes = runs.sync.requests.writes

    assert {request.name for request in writes.on_objects} == {FIRST, LAST}
    assert not [request for request in writes if request.verb == "delete" and not request.on_lock]
    for addon, before in runs.before.items():
        assert kube.find("configmap", addon, NAMESPACE)
        assert kube.inventory(addon) == inventory(before)
        assert kube.addon(addon)["spec"] == before["spec"]
