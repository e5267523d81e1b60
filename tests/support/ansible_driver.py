"""The playbook driver: it starts ansible-playbook as a user does. A run costs seconds, so prefer `engine.py`."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from typing import Any

import yaml

from tests.support.engine import Engine
from tests.support.summary import Step, Summary

ROOT = Path(__file__).resolve().parents[2]
PLUGINS = Path(__file__).parent / "ansible_plugins"

REMOTE_CONNECTION = "shipped"
"""A connection to this machine that is not `local`, so that Ansible ships the module as it does to a remote host."""

_VARIABLES_PREFIX = "variables-"


@dataclass(kw_only=True)
class PlaybookRun(Summary):
    """The result of ansible-playbook. `results` holds each module call with its result."""

    returncode: int
    results: list[tuple[Step, dict[str, Any]]]

    @property
    def stats(self) -> dict[str, int]:
        """The play recap of localhost: ok, changed, failed, rescued and so on."""
        return _parse_recap(self.output)


class Ansible:
    """Runs playbooks with the repository and the role variables of an in-process engine."""

    def __init__(self, engine: Engine) -> None:
        self.engine = engine
        self.repository = engine.repository
        self.directory = engine.directory / "ansible"
        self._numbers = count()
        for name in ("runtime", "temporary", "outputs"):
            (self.directory / name).mkdir(mode=0o700, parents=True, exist_ok=True)

    def run(
        self,
        playbook: str | Path,
        *arguments: str,
        environment: Mapping[str, str] | None = None,
        timeout: float = 300,
        **variables: Any,
    ) -> PlaybookRun:
        """Commit pending changes and run a playbook until it exits.

        Args:
            playbook: The short name of one of the collection's playbooks, or the path of a file.
            arguments: Command-line arguments such as `--check`.
            environment: Additional environment variables.
            timeout: The time limit in seconds.
            variables: Role variables without the `addon_` prefix. None removes a variable.
        """
        process, output = self.start(playbook, *arguments, environment=environment, **variables)
        try:
            returncode = process.wait(timeout)
        finally:
            process.kill()
        text = (output / "output.txt").read_text(errors="replace")
        assert "Traceback" not in text, text
        for name, value in variables.items():
            if name.endswith("_file") and value and Path(value).is_file():
                shutil.copyfile(value, output / name)
        summary, calls = output / "summary.json", output / "steps.jsonl"
        lines = calls.read_text().splitlines() if calls.exists() else []
        results = [(Step.from_call(call["action"], call["args"]), call["result"]) for call in map(json.loads, lines)]
        errors = re.findall(r"^\[ERROR\]: Task failed: (.*(?:\n(?!Origin|\n|TASK).+)*)", text, re.MULTILINE)
        return PlaybookRun(
            returncode=returncode,
            output=text,
            summary=json.loads(summary.read_text()) if summary.exists() else {},
            error=(errors or [f"exit code {returncode}"])[-1] if returncode else "",
            changed=_parse_recap(text).get("changed", 0),
            steps=[step for step, _ in results],
            results=results,
        )

    def play(
        self, tasks: Sequence[Mapping[str, Any]], *arguments: str, keywords: Mapping[str, Any] | None = None, **run: Any
    ) -> PlaybookRun:
        """Run tasks on localhost, as `run` does. `keywords` are other play keywords, such as `vars`."""
        play = {"hosts": "localhost", "gather_facts": False, "tasks": list(tasks), **(keywords or {})}
        file = self.directory / "play.yml"
        file.write_text(yaml.safe_dump([play], sort_keys=False))
        return self.run(file, *arguments, **run)

    def start(
        self, playbook: str | Path, *arguments: str, environment: Mapping[str, str] | None = None, **variables: Any
    ) -> tuple[subprocess.Popen[bytes], Path]:
        """Start a playbook in its own process group. Return the process and the directory of its `output.txt`."""
        self.repository.commit_changes()
        number = next(self._numbers)
        output = self.directory / "outputs" / str(number)
        output.mkdir()
        values = self.engine.using(**{"summary_file": output / "summary.json", **variables}).variables
        # Ansible prints its command line, so a secret in a variable must not be on it.
        file = self.directory / "temporary" / f"{_VARIABLES_PREFIX}{number}.json"
        file.write_text(json.dumps({f"addon_{name}": value for name, value in values.items()}))
        name = str(playbook) if isinstance(playbook, Path) else f"rendimiento.addons.{playbook}"
        with (output / "output.txt").open("wb") as log:
            process = subprocess.Popen(
                [Path(sys.executable).with_name("ansible-playbook"), name, "--extra-vars", f"@{file}", *arguments],
                cwd=ROOT,
                env=self.environment() | {"RECORD_STEPS": str(output / "steps.jsonl"), **(environment or {})},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )
        return process, output

    def environment(self) -> dict[str, str]:
        """Return this process's environment without the user's own Ansible settings."""
        inherited = {name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE_", "PYTHON"))}
        return inherited | {
            "ANSIBLE_CONFIG": str(ROOT / "ansible-dev.cfg"),
            "ANSIBLE_CALLBACK_PLUGINS": str(PLUGINS / "callback"),
            "ANSIBLE_CONNECTION_PLUGINS": str(PLUGINS / "connection"),
            "ANSIBLE_NOCOLOR": "true",
            "LC_ALL": "C.UTF-8",
            "TMPDIR": str(self.directory / "temporary"),
            "XDG_CACHE_HOME": str(self.directory / "cache"),
            "XDG_RUNTIME_DIR": str(self.directory / "runtime"),
        }

    def list_leftover_files(self) -> list[Path]:
        """Return the run directories and temporary files that the collection failed to remove."""
        paths = [*(self.directory / "runtime").iterdir(), *(self.directory / "temporary").iterdir()]
        return [path for path in paths if not path.name.startswith((_VARIABLES_PREFIX, "ansible-"))]


def _parse_recap(output: str) -> dict[str, int]:
    line = "".join(re.findall(r"^localhost\s+: (ok=\d+.*)$", output, re.MULTILINE))
    return {name: int(number) for name, number in re.findall(r"(\w+)=(\d+)", line)}
