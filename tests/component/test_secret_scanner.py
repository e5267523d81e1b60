"""Tests for the scanner that searches test output for leaked secrets."""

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

from tests.support.secrecy import ALLOWED_VALUES, CANARY_VALUES, SECRET_VALUES_DIR, find_leaks, register_secret

VALUE = "correct horse battery"
KEY = "-----BEGIN PRIVATE KEY-----\nMIGHAgEAMBMGByqGSM49\nAwEHBG0wawIBAQQg\n-----END PRIVATE KEY-----\n"
SETTINGS = "level: info\npassword: x8Kd72mQp0Lz9Rt4\nport: 5000\n"


@pytest.fixture
def directory(tmp_path: Path) -> Iterator[Path]:
    """Yield a directory to scan, and remove it so that the final scan of the test run does not see it."""
    path = tmp_path / "run"
    (path / SECRET_VALUES_DIR).mkdir(parents=True)
    yield path
    shutil.rmtree(path)


def secret(**values: str) -> dict[str, Any]:
    encoded = {key: base64.b64encode(value.encode()).decode() for key, value in values.items()}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s"}, "data": encoded}


def files_with_leaks(directory: Path) -> list[str]:
    return sorted({line.split(":")[0] for line in find_leaks(directory)})


@pytest.mark.parametrize("prefix", ["", "a", "ab", "abc", "user:"])
@pytest.mark.parametrize("value", [*CANARY_VALUES, VALUE])
def test_scanner_finds_plain_and_encoded_secrets(directory: Path, value: str, prefix: str) -> None:
    (directory / SECRET_VALUES_DIR / "secrets.jsonl").write_text(json.dumps(secret(a=VALUE)))
    text = f"{prefix}{value}-and more"
    encodings = [
        text,
        base64.b64encode(text.encode()).decode(),
        quote(text),
        base64.b64encode(text.encode())[:-3].decode(),
    ]
    for number, encoded in enumerate(encodings):
        (directory / f"{number}.log").write_text(f"error: {encoded}.")
    assert files_with_leaks(directory) == [f"{number}.log" for number in range(len(encodings))]


def test_scanner_skips_git_sources_and_secret_lists(directory: Path) -> None:
    (directory / "scene/gitops").mkdir(parents=True)
    (directory / "scene/gitops/a.yaml").write_text(CANARY_VALUES[0])
    (directory / SECRET_VALUES_DIR / "secrets.jsonl").write_text(json.dumps(secret(a=VALUE)))
    assert list(find_leaks(directory)) == []


@pytest.mark.parametrize(
    ("name", "content"),
    [
        pytest.param("a.jsonl", json.dumps({"type": "DELETED", "object": secret(a=VALUE)}), id="watched"),
        pytest.param("a.jsonl", f'\n{json.dumps(secret(a=VALUE))}\n{{"type": "ADD', id="truncated watch"),
        pytest.param("a.jsonl", json.dumps({"kind": "SecretList", "items": [{"data": secret(a=VALUE)["data"]}]})),
        pytest.param("a.yaml", yaml.safe_dump({"kind": "List", "items": [secret(a=VALUE)]}), id="list in git"),
        pytest.param("a.yaml", f"kind: ConfigMap\n---\nkind: Secret\nstringData: {{a: {VALUE}}}", id="rendered"),
        pytest.param("a.yaml", f"{{{{ Secret }}}}: [\n---\nkind: Secret\nstringData: {{a: {VALUE}}}", id="unreadable"),
    ],
)
def test_scanner_learns_values_from_secret_objects(directory: Path, name: str, content: str) -> None:
    values = directory / "scene" / SECRET_VALUES_DIR
    values.mkdir(parents=True)
    (values / name).write_text(content)
    (directory / "output.txt").write_text(f"it is {VALUE}")
    assert files_with_leaks(directory) == ["output.txt"]


def test_scanner_finds_values_registered_by_test(directory: Path) -> None:
    register_secret(directory, VALUE)
    register_secret(directory, "another one")
    (directory / "1.txt").write_text(VALUE)
    (directory / "2.txt").write_text("another one")
    assert files_with_leaks(directory) == ["1.txt", "2.txt"]


@pytest.mark.parametrize(
    ("value", "output"),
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
def test_scanner_finds_parts_of_secret(directory: Path, value: str, output: str) -> None:
    (directory / SECRET_VALUES_DIR / "secrets.jsonl").write_text(json.dumps(secret(a=value)))
    (directory / "output.txt").write_text(output)
    assert files_with_leaks(directory) == ["output.txt"]


@pytest.mark.parametrize(
    ("value", "output"),
    [
        (KEY, "-----BEGIN PRIVATE KEY-----"),
        (SETTINGS, "port: 5000"),
        ("abc", "abc"),
        ("1234", "91234f"),
        ("change-me", base64.b64encode(b"change it").decode()),
        *((name, name) for name in ALLOWED_VALUES),
    ],
)
def test_scanner_ignores_public_and_short_values(directory: Path, value: str, output: str) -> None:
    (directory / SECRET_VALUES_DIR / "secrets.jsonl").write_text(json.dumps(secret(a=value)))
    (directory / "output.txt").write_text(output)
    assert list(find_leaks(directory)) == []


@pytest.mark.long
def test_scanner_finds_secret_leaked_by_other_worker(directory: Path) -> None:
    # tests/conftest.py reads the tier from the second part of the path.
    file = directory / "inner/unit/test_two_workers.py"
    file.parent.mkdir(parents=True)
    file.write_text(
        f"""
from tests.support.secrecy import register_secret

def test_leaks_secret_of_other_worker(tmp_path, worker_id, _no_secret_leaks):
    if worker_id == "gw0":
        register_secret(tmp_path, {VALUE!r})
    else:
        (tmp_path / "output.txt").write_text({VALUE!r})
"""
    )
    root = Path(__file__).parents[2]
    options = ["-p", "tests.conftest", "--numprocesses=2", "--dist=each", f"--basetemp={directory / 'left'}"]
    result = subprocess.run(
        [sys.executable, "-m", "pytest", *options, f"--rootdir={directory}", str(file)],
        cwd=root,
        env=os.environ | {"PYTHONPATH": f"{root / 'collections'}{os.pathsep}{root}"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert result.returncode == pytest.ExitCode.TESTS_FAILED, result.stdout + result.stderr
    assert f"output.txt: b{VALUE!r}" in result.stdout
