"""Wrap helm and kustomize in scripts that log each call and save the rendered output.

The output is saved because charts generate passwords that must not leak, even if they never reach a cluster.
"""

from __future__ import annotations

import shlex
import shutil
from collections.abc import Mapping
from pathlib import Path

from tests.support.secrecy import SECRET_VALUES_DIR

_SCRIPT = """#!/bin/sh
echo "{name} $1" >> {log}
case $1 in template | build) ;; *) exec {binary} "$@" ;; esac
{binary} "$@" > {output}-$$.yaml
status=$?
{cat} {output}-$$.yaml
exit $status
"""


def install_logging_wrappers(directory: Path, binaries: Mapping[str, Path]) -> dict[str, Path]:
    """Write the wrappers below an engine's directory and return their paths by name."""
    root = directory / "binaries"
    (root / SECRET_VALUES_DIR).mkdir(parents=True)
    (root / "calls").touch()
    wrappers = {name: root / name for name in ("helm", "kustomize")}
    for name, wrapper in wrappers.items():
        # cat needs its full path, because kustomize runs with an empty PATH.
        paths = {"log": root / "calls", "binary": binaries[name], "output": root / SECRET_VALUES_DIR / name}
        quoted = {key: shlex.quote(str(path)) for key, path in paths.items()}
        wrapper.write_text(_SCRIPT.format(name=name, cat=shutil.which("cat"), **quoted))
        wrapper.chmod(0o755)
    return wrappers


def pop_logged_calls(directory: Path) -> list[str]:
    """Return and clear the logged calls of an engine, such as `helm template`. Version checks are omitted."""
    log = directory / "binaries" / "calls"
    calls = log.read_text().splitlines()
    log.write_text("")
    return [call for call in calls if not call.endswith(" version")]
