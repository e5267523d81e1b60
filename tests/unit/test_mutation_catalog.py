"""The mutation catalog stays in step with the code and the tests."""

from __future__ import annotations

import pytest

from tests.mutations.catalog import MUTATIONS, ROOT, Mutation


@pytest.mark.parametrize("mutation", MUTATIONS, ids=lambda mutation: mutation.name)
def test_mutation_applies_in_one_place_and_names_existing_tests(mutation: Mutation) -> None:
    assert (ROOT / mutation.path).read_text().count(mutation.original) == 1
    path, _, name = mutation.tests.partition("::")
    tests = ROOT / "tests" / path
    assert f"def {name}(" in tests.read_text() if name else tests.exists()
