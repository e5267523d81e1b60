"""Install Python from conda-forge for `make test-versions`.

Usage: python -m tests.support.install_python VERSION DIRECTORY
"""

from __future__ import annotations

import asyncio
import os
import sys
import tempfile
from pathlib import Path

from rattler import Gateway, VirtualPackage, install, solve

from local_cluster.download import CHANNEL


async def install_python(version: str, prefix: Path) -> None:
    """Install this Python version and its libraries into the directory."""
    major, minor, _ = version.split(".")
    prefix.parent.mkdir(parents=True, exist_ok=True)
    # Files are hard-linked from the package cache, so the cache must be on the same file system.
    with tempfile.TemporaryDirectory(dir=prefix.parent) as cache:
        records = await solve(
            [os.environ.get("LOCAL_CLUSTER_CHANNEL") or CHANNEL],
            # The build string excludes the free-threaded build, which ends in "t".
            [f"python =={version} *_cp{major}{minor}"],
            gateway=Gateway(Path(cache, "index")),
            virtual_packages=VirtualPackage.detect(),
        )
        await install(records, prefix, cache_dir=Path(cache, "packages"), show_progress=False)


if __name__ == "__main__":
    try:
        asyncio.run(install_python(sys.argv[1], Path(sys.argv[2]).absolute()))
    except Exception as error:  # rattler's exceptions have no common base class.
        sys.exit(f"error: cannot install Python: {error}. Check your network and free disk space, then try again.")
