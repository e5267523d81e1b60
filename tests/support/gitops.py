"""A gitops repository for a test: add-ons are given as objects and committed as YAML files."""

from __future__ import annotations

import hashlib
import os
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import yaml

from tests.support.secrecy import SECRET_VALUES_DIR

Object = dict[str, Any]

_ISOLATED = {"GIT_CONFIG_GLOBAL": os.devnull, "GIT_CONFIG_NOSYSTEM": "1", "GIT_TERMINAL_PROMPT": "0"}
_IDENTITY = ("-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "init.defaultBranch=main")
_FAST = ("-c", "maintenance.auto=false", "-c", "core.fsync=none")


class Repository:
    """A git repository. `addon_path` is the directory of its definition files.

    Each test needs its own `addon_path`, because a run treats other add-ons from the same path as removed.
    """

    def __init__(self, path: Path, addon_path: str = "addons") -> None:
        self.path = path
        self.addon_path = addon_path
        self.path.mkdir(parents=True)
        self._dirty = False
        self.git("init", "--quiet", "--template=")
        (self.path / addon_path).mkdir(parents=True)

    def git(self, *arguments: str) -> str:
        environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
        result = subprocess.run(
            ["git", *_IDENTITY, *_FAST, "-C", str(self.path), *arguments],
            env=environment | _ISOLATED,
            capture_output=True,
            text=True,
            check=False,
        )
        assert result.returncode == 0, f"git {' '.join(arguments)}: {result.stderr}"
        return result.stdout.strip()

    def write(self, path: str, content: str | Sequence[Object]) -> None:
        """Write a string unchanged, or objects as YAML documents."""
        file = self.path / path
        file.parent.mkdir(parents=True, exist_ok=True)
        text = content if isinstance(content, str) else yaml.dump_all(content, Dumper=yaml.CSafeDumper, sort_keys=False)
        file.write_text(text)
        self._dirty = True
        if "Secret" in text:
            self._save_for_leak_scan(text)

    def remove(self, path: str) -> None:
        """Remove a file or a directory."""
        target = self.path / path
        self._dirty = True
        if target.is_dir():
            shutil.rmtree(target)
        else:
            target.unlink()

    def addon(self, name: str, *objects: Object, **fields: Any) -> None:
        """Write an add-on's definition (see `define`) and replace its objects."""
        self.define(name, **fields)
        self.write(f"{name}/objects.yaml", objects)

    def define(self, name: str, **fields: Any) -> None:
        """Write a definition file. A field given as None is omitted.

        Pruning is on by default. Unless `namespace` is given, the add-on creates a namespace of its own name.
        """
        defaults = {} if "namespace" in fields else {"namespace": name, "createNamespace": True}
        definition = {"name": name, **defaults, "git": {"path": name}, "prune": True, **fields}
        present = {field: value for field, value in definition.items() if value is not None}
        self.write(self.definition_path(name), [present])

    def undefine(self, name: str) -> str:
        """Remove a committed definition file and return its blob ID, which is the value of an uninstall request."""
        self.write(f"{self.addon_path}/.gitkeep", "")
        self.remove(self.definition_path(name))
        return self.git("rev-parse", f"HEAD:{self.definition_path(name)}")

    def definition_path(self, name: str) -> str:
        return f"{self.addon_path}/{name}.yaml"

    def commit(self, message: str = "change") -> str:
        """Commit everything and return the commit ID."""
        self._dirty = True
        self.commit_changes(message)
        return self.git("rev-parse", "HEAD")

    def commit_changes(self, message: str = "change") -> None:
        """Commit everything if a file was written or removed through this object since the last commit."""
        if self._dirty:
            self.git("add", "--all")
            self.git("commit", "--quiet", "--allow-empty", "--message", message)
            self._dirty = False

    def _save_for_leak_scan(self, text: str) -> None:
        """Save the text for the search for secret values, because the file may be overwritten."""
        directory = self.path.with_name(SECRET_VALUES_DIR)
        directory.mkdir(exist_ok=True)
        with (directory / f"{self.path.name}.yaml").open("a") as file:
            file.write(f"\n---\n{text}\n")

    def fingerprint(self) -> dict[str, str]:
        """Return the fingerprint of the checkout, including `.git`."""
        return fingerprint(self.path)


def fingerprint(directory: Path) -> dict[str, str]:
    """Return the modification time and checksum of everything in a directory."""
    return {str(path.relative_to(directory)): _fingerprint_file(path) for path in sorted(directory.rglob("*"))}


def _fingerprint_file(path: Path) -> str:
    if not path.is_file():
        return "not a file"
    return f"{path.stat().st_mtime_ns} {hashlib.sha256(path.read_bytes()).hexdigest()}"
