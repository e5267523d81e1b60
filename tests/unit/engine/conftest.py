"""Fixtures for unit tests of the engine."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.fake_run import FakeRun


@pytest.fixture
def run(tmp_path: Path) -> FakeRun:
    return FakeRun(tmp_path / "run")
