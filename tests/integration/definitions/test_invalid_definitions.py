"""An invalid definition fails its own add-on and its dependents with one error, and removes nothing."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.engine import Engine, Run
from tests.support.gitops import Repository
from tests.support.kube import Kube, Object, inventory
from tests.support.objects import config_map, namespace

NAMESPACE = "invalid-definitions"
CYCLE = "dependsOn: dependency cycle: invalid-cycle-a -> invalid-cycle-b -> invalid-cycle-a"
ERRORS = {
    "invalid-field": ["invalid-field.yaml: dependOn: unknown field", "id you mean dependsOn?"],
    "invalid-type": ["invalid-type.yaml: prune: expected true or false, got a string"],
    "invalid-sources": ["invalid-sources.yaml: helm, git: specify exactly one source"],
    "invalid-path": ["invalid-path.yaml: git.path: must not contain a .. segment"],
    "invalid-namespace": ["invalid-namespace.yaml: namespace: required field is missing"],
    "invalid-cycle-a": ["invalid-cycle-a.yaml: ", CYCLE],
    "invalid-cycle-b": ["invalid-cycle-b.yaml: ", CYCLE],
    "invalid-dependency": ["invalid-dependency.yaml: dependsOn", "undefined"],
    "invalid-twice": ["/copy.yml, ", '/invalid-twice.yaml: duplicate add-on name "invalid-twice"'],
    "invalid-yaml": ["invalid-yaml.yaml:3: invalid YAML", "line 2"],
    "invalid-directory": ["invalid-directory.yaml: git.path: no/such/path: ", "directory not found"],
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
    define("invalid-directory", git={"path": "no/such/path"})
    original = repository.path / repository.definition_path("invalid-twice")
    repository.write(f"{repository.addon_path}/copy.yml", original.read_text())
    repository.write(
        repository.definition_path("invalid-yaml"), "name: invalid-yaml\nnamespace: [unclosed\nprune: true\n"
    )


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
    engine.sync().assert_synced()
    before = {addon: kube.addon(addon) for addon in INSTALLED}

    break_definitions(repository)
    for addon in INSTALLED:
        repository.write(f"{addon}/objects.yaml", [config_map(f"{addon}-renamed")])
    for addon in (FIRST, LAST):
        repository.addon(addon, config_map(addon), namespace=NAMESPACE)
    repository.addon(DEPENDENT, config_map(DEPENDENT), namespace=NAMESPACE, dependsOn=["invalid-field"])
    return Runs(before, engine.preview().assert_failed(), engine.sync().assert_failed())


@pytest.mark.case("B54", "B55")
@pytest.mark.parametrize("addon", ERRORS)
def test_invalid_definition_is_reported_with_its_file_and_field(runs: Runs, kube: Kube, addon: str) -> None:
    messages = []
    for run in (runs.preview, runs.sync):
        assert run.phases[addon] == "Error"
        assert run.reason(addon) == (Code.RENDER_FAILED if addon == "invalid-directory" else Code.INVALID_DEFINITION)
        messages.append(run.message(addon))
    if addon in INSTALLED:
        assert kube.phase(addon) == "Error"
        messages.append(kube.addon(addon)["status"]["message"])

    for message in messages:
        assert [fragment for fragment in ERRORS[addon] if fragment not in message] == [], message
        assert "\n" not in message


@pytest.mark.case("B55")
def test_play_error_lists_every_invalid_addon_and_no_valid_one(runs: Runs) -> None:
    for run in (runs.preview, runs.sync):
        count, _, names = run.error.partition(" add-ons failed: ")
        assert (count, sorted(names.split(", "))) == (str(len(ERRORS)), sorted(ERRORS))


@pytest.mark.case("B55")
def test_valid_addons_are_synced_despite_invalid_definitions(runs: Runs, kube: Kube) -> None:
    runs.sync.assert_synced(FIRST, LAST)
    for addon in (FIRST, LAST):
        assert runs.preview[addon].actions == {f"ConfigMap {NAMESPACE}/{addon}": "create"}
        assert kube.find("configmap", addon, NAMESPACE)


def test_dependent_of_an_invalid_definition_is_skipped(runs: Runs) -> None:
    assert runs.sync.reason(DEPENDENT) == Code.DEPENDENCY_INVALID
    assert runs.sync.message(DEPENDENT).startswith("skipped: dependency invalid-field ")


@pytest.mark.case("B54", "B55")
def test_invalid_definition_keeps_objects_inventory_and_spec(runs: Runs, kube: Kube) -> None:
    writes = runs.sync.requests.writes

    assert {request.name for request in writes.on_objects} == {FIRST, LAST}
    assert not [request for request in writes if request.verb == "delete" and not request.is_for_lock]
    for addon, before in runs.before.items():
        assert kube.find("configmap", addon, NAMESPACE)
        assert kube.inventory(addon) == inventory(before)
        assert kube.addon(addon)["spec"] == before["spec"]
