"""The mutation catalog matches the current code and tests."""

from __future__ import annotations

import pytest

from tests.mutations.catalog import MUTATIONS, ROOT, Mutation


@pytest.mark.parametrize("mutation", MUTATIONS, ids=lambda mutation: mutation.name)
def test_mutation_applies_in_one_place_compiles_and_names_existing_tests(mutation: Mutation) -> None:
    source = (ROOT / mutation.path).read_text()
    assert mutation.apply(source) != source
    path, _, name = mutation.tests.partition("::")
    tests = ROOT / "tests" / path
    assert f"def {name}(" in tests.read_text() if name else tests.exists()


def test_names_and_edits_are_unique() -> None:
    names = {mutation.name for mutation in MUTATIONS}
    edits = {(mutation.file, mutation.original, mutation.replacement) for mutation in MUTATIONS}
    assert len(names) == len(edits) == len(MUTATIONS)
