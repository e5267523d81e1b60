"""Tests for detecting add-ons whose definition was removed from git."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.resource import AddonResource
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import RepositoryError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import InvalidDefinition
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.loader import (
    check_definitions_directory,
    find_removed_addons,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import Checkout
from tests.component.gitops import Repository

HEAD = "HEAD"
"""A placeholder for the commit that the test creates."""


def make_resource(name: str, source: str | None = None, *, from_git: bool = True) -> AddonResource:
    labels = {"rendimiento.ai/gitops": "true"} if from_git else {}
    annotations = {"rendimiento.ai/source": f"addons/{name}.yaml@{HEAD}" if source is None else source}
    return AddonResource(name, "u", "1", 1, labels, annotations)


def find_removed(
    repository: Repository,
    resources: list[AddonResource],
    *,
    defined: tuple[str, ...] = (),
    invalid: tuple[tuple[str, str], ...] = (),
    only: tuple[str, ...] = (),
) -> tuple[list[str], list[str]]:
    """Return the removed add-ons and the warnings. Each ``defined`` add-on also gets an Addon resource."""
    commit = repository.commit({"x": "y"})
    known = {}
    for resource in (*map(make_resource, defined), *resources):
        annotations = {key: value.replace(HEAD, commit) for key, value in resource.annotations.items()}
        known[resource.name] = replace(resource, annotations=annotations)
    files = [InvalidDefinition(file, name, "broken") for file, name in invalid]
    checkout = Checkout.open(str(repository.path))
    protected = {*defined, *(name for _, name in invalid if name)}
    return find_removed_addons(checkout, "addons/", known, protected, files, only, checkout.has_commit)


@pytest.mark.parametrize(
    ("resources", "invalid", "removed", "warning_parts"),
    [
        ([make_resource("b")], (), ["b"], []),
        # A moved or invalid definition is not a removal.
        ([make_resource("a", f"addons/other.yaml@{HEAD}")], (), [], []),
        ([make_resource("b")], (("addons/b.yaml", "b"),), [], []),
        ([make_resource("b")], (("addons/b.yaml", ""),), [], []),
        # Addon resources created by hand, from another directory or from another repository are ignored.
        ([make_resource("b", from_git=False)], (), [], []),
        ([make_resource("b", f"dev/b.yaml@{HEAD}"), make_resource("c", f"dev/c.yaml@{HEAD}")], (), [],
         ["from dev instead of addons/: b, c"]),
        ([make_resource("b", "")], (), [], ["from . instead of addons/: b"]),
        ([make_resource("b", f"addons/b.yaml@{'1' * 40}")], (), [],
         ["add-on b: it was synced from commit 111111111111,"]),
        # An unreadable file could be the renamed definition of any add-on, so none is removed.
        ([make_resource("b"), make_resource("c")], (("addons/renamed.yaml", ""),), [],
         ["add-on b: it may be defined in addons/renamed.yaml", "add-on c"]),
    ],
)  # fmt: skip
def test_removes_only_addons_whose_definition_is_provably_gone(
    repository: Repository,
    resources: list[AddonResource],
    invalid: tuple[tuple[str, str], ...],
    removed: list[str],
    warning_parts: list[str],
) -> None:
    names, warnings = find_removed(repository, resources, defined=("a",), invalid=invalid)
    assert names == removed
    for warning, part in zip(warnings, warning_parts, strict=True):
        assert part in warning


@pytest.mark.parametrize(
    ("defined", "missing", "is_rejected"),
    [((), 1, False), (("x",), 1, False), (("x", "y"), 2, False), (("x",), 2, True), ((), 2, True)],
)
def test_rejects_removal_of_most_addons_at_once(
    repository: Repository, defined: tuple[str, ...], missing: int, is_rejected: bool
) -> None:
    resources = [make_resource(f"missing-{number}") for number in range(missing)]
    if is_rejected:
        with pytest.raises(RepositoryError, match=f"{missing} of {missing + len(defined)} add-ons"):
            find_removed(repository, resources, defined=defined)
    else:
        assert len(find_removed(repository, resources, defined=defined)[0]) == missing


def test_explicitly_named_addons_bypass_removal_checks(repository: Repository) -> None:
    resources = [make_resource("b"), make_resource("c", f"addons/c.yaml@{'1' * 40}")]
    assert find_removed(repository, resources, only=("b", "c")) == (["b", "c"], [])


@pytest.mark.parametrize(
    ("source", "is_rejected"),
    [
        ("dev/b.yaml@1", True),
        # The directory was moved, or the Addon resource did not come from git.
        ("old/b.yaml@1", False),
        ("addons/b.yaml@1", False),
        ("", False),
    ],
)
def test_rejects_addon_path_when_recorded_definition_exists_elsewhere(
    repository: Repository, source: str, is_rejected: bool
) -> None:
    repository.commit({"dev/b.yaml": "", "addons/b.yaml": ""})
    checkout, known = (
        Checkout.open(str(repository.path)),
        {"b": make_resource("b", source), "c": make_resource("c", "dev/b.yaml@1")},
    )
    if is_rejected:
        with pytest.raises(RepositoryError, match="dev/b"):
            check_definitions_directory(checkout, "addons", known, {"a", "b"})
    else:
        check_definitions_directory(checkout, "addons", known, {"a", "b"})
