"""Check the scanner that searches test output for leaked secrets."""

from __future__ import annotations

import base64
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote

import pytest
import yaml

from tests.support.secrecy import MARKERS, PUBLIC, SECRET_VALUES, note, traces

VALUE = "correct horse battery"
KEY = "-----BEGIN PRIVATE KEY-----\nMIGHAgEAMBMGByqGSM49\nAwEHBG0wawIBAQQg\n-----END PRIVATE KEY-----\n"
SETTINGS = "level: info\npassword: x8Kd72mQp0Lz9Rt4\nport: 5000\n"


@pytest.fixture
def folder(tmp_path: Path) -> Iterator[Path]:
    """Yield a directory to scan, and remove it so that the final scan of the test run does not see it."""
    made = tmp_path / "run"
    (made / SECRET_VALUES).mkdir(parents=True)
    yield made
    shutil.rmtree(made)


def secret(**values: str) -> dict[str, Any]:
    encoded = {key: base64.b64encode(value.encode()).decode() for key, value in values.items()}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s"}, "data": encoded}


def files_with_traces(folder: Path) -> list[str]:
    return sorted({line.split(":")[0] for line in traces(folder)})


@pytest.mark.parametrize("before", ["", "a", "ab", "abc", "user:"])
@pytest.mark.parametrize("value", [*MARKERS, VALUE])
def test_scanner_finds_plain_and_encoded_secrets(folder: Path, value: str, before: str) -> None:
    (folder / SECRET_VALUES / "secrets.jsonl").write_text(json.dumps(secret(a=VALUE)))
    text = f"{before}{value}-and more"
    forms = [
        text,
        base64.b64encode(text.encode()).decode(),
        quote(text),
        base64.b64encode(text.encode())[:-3].decode(),
    ]
    for number, form in enumerate(forms):
        (folder / f"{number}.log").write_text(f"error: {form}.")
    assert files_with_traces(folder) == [f"{number}.log" for number in range(len(forms))]


def test_scanner_skips_git_sources_and_secret_lists(folder: Path) -> None:
    (folder / "scene/gitops").mkdir(parents=True)
    (folder / "scene/gitops/a.yaml").write_text(MARKERS[0])
    (folder / SECRET_VALUES / "secrets.jsonl").write_text(json.dumps(secret(a=VALUE)))
    assert list(traces(folder)) == []


@pytest.mark.parametrize(
    ("name", "content"),
    [
        pytest.param("a.jsonl", json.dumps({"type": "DELETED", "object": secret(a=VALUE)}), id="watched"),
        pytest.param("a.jsonl", f'\n{json.dumps(secret(a=VALUE))}\n{{"type": "ADD', id="watch that was cut off"),
        pytest.param("a.jsonl", json.dumps({"kind": "SecretList", "items": [{"data": secret(a=VALUE)["data"]}]})),
        pytest.param("a.yaml", yaml.safe_dump({"kind": "List", "items": [secret(a=VALUE)]}), id="list in git"),
        pytest.param("a.yaml", f"kind: ConfigMap\n---\nkind: Secret\nstringData: {{a: {VALUE}}}", id="rendered"),
        pytest.param("a.yaml", f"{{{{ Secret }}}}: [\n---\nkind: Secret\nstringData: {{a: {VALUE}}}", id="unreadable"),
    ],
)
def test_scanner_learns_values_from_secret_objects(folder: Path, name: str, content: str) -> None:
    values = folder / "scene" / SECRET_VALUES
    values.mkdir(parents=True)
    (values / name).write_text(content)
    (folder / "output.txt").write_text(f"it is {VALUE}")
    assert files_with_traces(folder) == ["output.txt"]


def test_scanner_finds_values_registered_by_test(folder: Path) -> None:
    note(folder, VALUE)
    note(folder, "another one")
    (folder / "1.txt").write_text(VALUE)
    (folder / "2.txt").write_text("another one")
    assert files_with_traces(folder) == ["1.txt", "2.txt"]


@pytest.mark.parametrize(
    ("value", "reported"),
    [
        (KEY, "    MIGHAgEAMBMGByqGSM49\n"),
        (KEY, KEY),
        (KEY, json.dumps(KEY)),
        (KEY, base64.b64encode(KEY.encode()).decode()),
        (SETTINGS, "x8Kd72mQp0Lz9Rt4"),
        ('with "quotes"', json.dumps({"a": 'with "quotes"'})),
        ("ß straße", json.dumps({"a": "ß straße"})),
        ("1234", "is 1234."),
        ("1234", "MTIzNA=="),
    ],
)
def test_scanner_finds_parts_of_secret(folder: Path, value: str, reported: str) -> None:
    (folder / SECRET_VALUES / "secrets.jsonl").write_text(json.dumps(secret(a=value)))
    (folder / "output.txt").write_text(reported)
    assert files_with_traces(folder) == ["output.txt"]


@pytest.mark.parametrize(
    ("value", "reported"),
    [
        (KEY, "-----BEGIN PRIVATE KEY-----"),
        (SETTINGS, "port: 5000"),
        ("abc", "abc"),
        ("1234", "91234f"),
        ("change-me", base64.b64encode(b"change it").decode()),
        *((name, name) for name in PUBLIC),
    ],
)
def test_scanner_ignores_public_and_short_values(folder: Path, value: str, reported: str) -> None:
    (folder / SECRET_VALUES / "secrets.jsonl").write_text(json.dumps(secret(a=value)))
    (folder / "output.txt").write_text(reported)
    assert list(traces(folder)) == []


@pytest.mark.long
def test_scanner_finds_secret_leaked_by_other_worker(folder: Path) -> None:
    # tests/conftest.py reads the tier from the second part of the path.
    file = folder / "inner/unit/test_two_workers.py"
    file.parent.mkdir(parents=True)
    file.write_text(
        f"""
from tests.support.secrecy import note

def test_leaks_secret_of_other_worker(tmp_path, worker_id, _no_secret_leaks):
    if worker_id == "gw0":
        note(tmp_path, {VALUE!r})
    else:
        (tmp_path / "output.txt").write_text({VALUE!r})
"""
    )
    root = Path(__file__).parents[2]
    options = ["-p", "tests.conftest", "--numprocesses=2", "--dist=each", f"--basetemp={folder / 'left'}"]
    done = subprocess.run(
        [sys.executable, "-m", "pytest", *options, f"--rootdir={folder}", str(file)],
        cwd=root,
        env=os.environ | {"PYTHONPATH": f"{root / 'collections'}{os.pathsep}{root}"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == pytest.ExitCode.TESTS_FAILED, done.stdout + done.stderr
    assert f"output.txt: b{VALUE!r}" in done.stdout
