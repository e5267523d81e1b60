"""Apply each mutation to a copy of the checkout and check that its tests fail: `make mutations [ONLY="name ..."]`."""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.mutations.catalog import MUTATIONS, ROOT, Mutation

_NOT_COPIED = shutil.ignore_patterns(".git", ".venv", ".local", ".*_cache")


def is_caught(mutation: Mutation) -> bool:
    """Run the tests of one mutation and print the result."""
    with tempfile.TemporaryDirectory() as directory:
        copy = shutil.copytree(ROOT, Path(directory) / "checkout", symlinks=True, ignore=_NOT_COPIED)
        file = copy / mutation.path
        file.write_text(file.read_text().replace(mutation.original, mutation.replacement))
        command = [sys.executable, "-m", "pytest", "-x", "-q", f"--basetemp={directory}/tmp", f"tests/{mutation.tests}"]
        result = subprocess.run(command, cwd=copy, capture_output=True, text=True, check=False)
    failure = re.search(r"^(?:FAILED|ERROR) (\S+)", result.stdout, re.MULTILINE)
    if result.returncode == pytest.ExitCode.TESTS_FAILED and failure:
        print(f"caught    {mutation.name}: {failure[1]}", flush=True)
        return True
    print(f"SURVIVED  {mutation.name}: pytest exited with {result.returncode} for {mutation.tests}", flush=True)
    return False


def main(names: list[str]) -> int:
    """Check the named mutations, or all, and return the exit code."""
    chosen = [mutation for mutation in MUTATIONS if not names or mutation.name in names]
    with ThreadPoolExecutor(2) as pool:
        caught = sum(pool.map(is_caught, chosen))
    print(f"{caught} of {len(chosen)} mutations were caught")
    return 0 if chosen and caught == len(chosen) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
