"""The molecule scenario: the role syncs the example repository and is idempotent."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.ansible_driver import ROOT
from tests.support.clusters import record_cluster_state

pytestmark = pytest.mark.long


def test_molecule_scenario_passes(tmp_path: Path, tmp_path_factory: pytest.TempPathFactory) -> None:
    bin_directory = Path(sys.executable).parent
    excluded = ("ANSIBLE_", "MOLECULE_", "K8S_AUTH_", "KUBECONFIG", "PYTHONPATH", "COVERAGE_")
    environment = {name: value for name, value in os.environ.items() if not name.startswith(excluded)} | {
        "ANSIBLE_COLLECTIONS_PATH": str(ROOT / "collections"),
        "MOLECULE_EPHEMERAL_DIRECTORY": str(tmp_path),
        "NO_COLOR": "1",
        "PATH": f"{bin_directory}{os.pathsep}{os.environ['PATH']}",
    }
    # Molecule empties its own directory.
    output_directory = tmp_path_factory.mktemp("molecule")
    output = output_directory / "output.txt"
    with record_cluster_state(tmp_path / "cluster", output_directory), output.open("wb") as file:
        scenario = subprocess.run(
            [bin_directory / "molecule", "test"],
            cwd=ROOT / "extensions",
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=file,
            stderr=subprocess.STDOUT,
            check=False,
        )
    assert scenario.returncode == 0, output.read_text()
