"""Only .yaml and .yml files are definitions. Other files are listed, and never cause a deletion."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.engine import Engine
from tests.support.gitops import Repository
from tests.support.kube import Kube
from tests.support.objects import config_map

pytestmark = pytest.mark.case("B54")

IGNORED = "ignored in"


def rename_definition(repository: Repository, addon: str, file: str) -> None:
    repository.write(
        f"{repository.addon_path}/{file}", (repository.path / repository.definition_path(addon)).read_text()
    )
    repository.remove(repository.definition_path(addon))


def test_both_yaml_extensions_are_read_in_any_letter_case(engine: Engine) -> None:
    files = {"files-short": "files-short.yml", "files-upper": "FILES-UPPER.YAML"}
    for addon, file in files.items():
        engine.repository.addon(addon, config_map("settings"))
        rename_definition(engine.repository, addon, file)

    run = engine.preview().assert_succeeded()

    assert {addon: run.counts(addon) for addon in run.addons} == {addon: {"created": 2} for addon in files}
    assert IGNORED not in run.output


def test_ignored_files_are_listed_once_and_delete_nothing(engine: Engine, kube: Kube) -> None:
    """A definition that is renamed to an ignored file counts as removed, so its objects are orphaned."""
    addon, repository = "files-ignored", engine.repository
    repository.addon(addon, config_map("settings"))
    engine.sync().assert_synced()
    rename_definition(repository, addon, "backup.yaml~")
    for file in (".hidden.yaml", "data.json", "README.md"):
        repository.write(f"{repository.addon_path}/{file}", f"name: {addon}\n")
    repository.addon("files-other", config_map("settings"), suspend=True)

    preview, sync = engine.preview(), engine.sync()

    names = ".hidden.yaml, README.md, backup.yaml~, data.json"
    expected = f"{IGNORED} {repository.addon_path}: {names} (only top-level .yaml and .yml files are definitions)"
    for run in (preview, sync):
        assert [line for line in run.output.splitlines() if "README.md" in line] == [expected]
    assert sync.reason(addon) == Code.ORPHANED
    assert "2 objects" in sync.message(addon)
    assert not sync.requests.writes.on_objects
    assert kube.find("configmap", "settings", addon)
