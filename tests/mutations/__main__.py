"""Apply each mutation to a copy of the checkout and check that its tests fail: `make mutations [ONLY="name ..."]`.

A mutation is caught only if the file compiles, a test fails, and that test passes without the mutation. An error during
collection or in a fixture does not count.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Literal

import pytest

from tests.mutations.catalog import MUTATIONS, ROOT, Mutation

Outcome = Literal["caught", "SURVIVED", "INVALID"]

_NOT_COPIED = shutil.ignore_patterns(".git", ".venv", ".local", ".*_cache")


def check_mutation(mutation: Mutation, checkout: Path) -> tuple[Outcome, str]:
    """Test one mutation in a copy of the checkout, and return the outcome with an explanation."""
    file = checkout / mutation.path
    source = file.read_text()
    try:
        _write_module(file, mutation.apply(source))
    except (SyntaxError, ValueError) as error:
        return "INVALID", str(error)
    exit_code, summary = _run_pytest(checkout, mutation.tests)
    if exit_code == pytest.ExitCode.OK:
        return "SURVIVED", mutation.tests
    if exit_code != pytest.ExitCode.TESTS_FAILED or not summary.startswith("FAILED "):
        return "INVALID", f"no test failed: {summary}"
    _write_module(file, source)
    exit_code, baseline = _run_pytest(checkout, mutation.tests, "--last-failed")
    if exit_code != pytest.ExitCode.OK:
        return "INVALID", f"the test also fails without the mutation: {baseline}"
    return "caught", summary.removeprefix("FAILED ")


def is_caught(mutation: Mutation) -> bool:
    """Test one mutation and print the outcome."""
    with tempfile.TemporaryDirectory() as directory:
        checkout = shutil.copytree(ROOT, Path(directory) / "checkout", symlinks=True, ignore=_NOT_COPIED)
        outcome, detail = check_mutation(mutation, checkout)
    print(f"{outcome:<9} {mutation.name}: {detail}", flush=True)
    return outcome == "caught"


def main(names: list[str]) -> int:
    """Check the named mutations, or all, and return the exit code."""
    if unknown := set(names) - {mutation.name for mutation in MUTATIONS}:
        print(f"unknown mutations: {', '.join(sorted(unknown))}", file=sys.stderr)
        return 2
    chosen = [mutation for mutation in MUTATIONS if not names or mutation.name in names]
    with ThreadPoolExecutor(2) as pool:
        caught = sum(pool.map(is_caught, chosen))
    print(f"{caught} of {len(chosen)} mutations were caught")
    return 0 if caught == len(chosen) else 1


def _write_module(file: Path, source: str) -> None:
    file.write_text(source)
    # Python reuses the bytecode if the file has the same size and was modified in the same second.
    for bytecode in file.parent.glob(f"__pycache__/{file.stem}.*"):
        bytecode.unlink()


def _run_pytest(checkout: Path, tests: str, *options: str) -> tuple[int, str]:
    """Return the exit code and the summary line of the failure, or else of the error."""
    command = [sys.executable, "-m", "pytest", "-x", "-q", f"--basetemp={checkout}-tmp", *options, f"tests/{tests}"]
    # pytest truncates summary lines to the terminal width.
    environment = {**os.environ, "COLUMNS": "240"}
    result = subprocess.run(command, cwd=checkout, env=environment, capture_output=True, text=True, check=False)
    # pytest lists errors first. A leak causes both a failure and an error in the final search for secret values.
    lines = re.findall(r"^(?:FAILED|ERROR) tests/.*", result.stdout, re.MULTILINE)
    return result.returncode, lines[-1] if lines else f"pytest exited with {result.returncode}"


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
