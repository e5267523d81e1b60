"""Tests for detecting add-ons whose definition was removed from git."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.resource import Record
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import RepositoryError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import InvalidDefinition
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.loader import (
    refuse_other_folder,
    removed_addons,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import Checkout
from tests.component.gitops import Repository

HERE = "the commit of the repository"


def record(name: str, source: str | None = None, *, from_git: bool = True) -> Record:
    labels = {"rendimiento.ai/gitops": "true"} if from_git else {}
    annotations = {"rendimiento.ai/source": f"addons/{name}.yaml@{HERE}" if source is None else source}
    return Record(name, "u", "1", 1, labels, annotations)


def judged(
    repository: Repository,
    records: list[Record],
    *,
    defined: tuple[str, ...] = (),
    invalid: tuple[tuple[str, str], ...] = (),
    only: tuple[str, ...] = (),
) -> tuple[list[str], list[str]]:
    """Return the removed add-ons and the warnings. Each ``defined`` add-on also gets an Addon resource."""
    commit = repository.commit({"x": "y"})
    known = {one.name: one for one in [*(record(name) for name in defined), *records]}
    for one in known.values():
        source = one.annotations["rendimiento.ai/source"]
        one.annotations["rendimiento.ai/source"] = source.replace(HERE, commit)
    files = [InvalidDefinition(file, name, "broken") for file, name in invalid]
    checkout = Checkout.open(str(repository.path))
    protected = {*defined, *(name for _, name in invalid if name)}
    return removed_addons(checkout, "addons/", known, protected, files, only, checkout.has_commit)


@pytest.mark.parametrize(
    ("records", "invalid", "removed", "left_alone"),
    [
        ([record("b")], (), ["b"], []),
        # A moved or invalid definition is not a removal.
        ([record("a", f"addons/other.yaml@{HERE}")], (), [], []),
        ([record("b")], (("addons/b.yaml", "b"),), [], []),
        ([record("b")], (("addons/b.yaml", ""),), [], []),
        # Addon resources created by hand, from another directory or from another repository are ignored.
        ([record("b", from_git=False)], (), [], []),
        ([record("b", f"dev/b.yaml@{HERE}"), record("c", f"dev/c.yaml@{HERE}")], (), [],
         ["left alone, since they come from the folder dev, not from addons/: b, c"]),
        ([record("b", "")], (), [], ["left alone, since they come from the folder ., not from addons/: b"]),
        ([record("b", f"addons/b.yaml@{'1' * 40}")], (), [],
         ["add-on b was recorded at commit 111111111111, which this repository does not have: left alone"]),
        # An unreadable file could be the renamed definition of any add-on, so none is removed.
        ([record("b"), record("c")], (("addons/renamed.yaml", ""),), [],
         ["add-on b may be the one that addons/renamed.yaml is about", "add-on c may be the one"]),
    ],
)  # fmt: skip
def test_removes_only_addons_whose_definition_is_provably_gone(
    repository: Repository,
    records: list[Record],
    invalid: tuple[tuple[str, str], ...],
    removed: list[str],
    left_alone: list[str],
) -> None:
    names, warnings = judged(repository, records, defined=("a",), invalid=invalid)
    assert names == removed
    assert [warning[: len(start)] for warning, start in zip(warnings, left_alone, strict=True)] == left_alone


@pytest.mark.parametrize(
    ("defined", "gone", "refused"),
    [((), 1, False), (("x",), 1, False), (("x", "y"), 2, False), (("x",), 2, True), ((), 2, True)],
)
def test_rejects_removal_of_most_addons_at_once(
    repository: Repository, defined: tuple[str, ...], gone: int, refused: bool
) -> None:
    records = [record(f"gone-{number}") for number in range(gone)]
    if refused:
        with pytest.raises(RepositoryError, match=f"{gone} of the {gone + len(defined)} add-ons recorded from it"):
            judged(repository, records, defined=defined)
    else:
        assert len(judged(repository, records, defined=defined)[0]) == gone


def test_explicitly_named_addons_bypass_removal_checks(repository: Repository) -> None:
    records = [record("b"), record("c", f"addons/c.yaml@{'1' * 40}")]
    assert judged(repository, records, only=("b", "c")) == (["b", "c"], [])


@pytest.mark.parametrize(
    ("source", "refused"),
    [
        ("dev/b.yaml@1", True),
        # The directory was moved, or the Addon resource did not come from git.
        ("old/b.yaml@1", False),
        ("addons/b.yaml@1", False),
        ("", False),
    ],
)
def test_rejects_addon_path_when_recorded_definition_exists_elsewhere(
    repository: Repository, source: str, refused: bool
) -> None:
    repository.commit({"dev/b.yaml": "", "addons/b.yaml": ""})
    checkout, known = Checkout.open(str(repository.path)), {"b": record("b", source), "c": record("c", "dev/b.yaml@1")}
    if refused:
        with pytest.raises(RepositoryError, match="has from other files: dev/b"):
            refuse_other_folder(checkout, "addons", known, {"a", "b"})
    else:
        refuse_other_folder(checkout, "addons", known, {"a", "b"})
