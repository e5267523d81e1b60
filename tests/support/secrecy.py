"""Search all outputs, files, Addon resources and logs of a test run for leaked secret values.

The values are collected during the tests, in directories named `secret-values`. They come from every version of every
Secret in a test cluster (clusters.py), committed Secrets (gitops.py), the output of helm and kustomize
(logged_binaries.py), and `register_secret`. A value that cannot be collected must contain one of `CANARY_VALUES`.
"""

from __future__ import annotations

import base64
import json
import os
import re
import subprocess
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Any
from urllib.parse import quote

import yaml

CANARY_VALUES = ("swordfish", "not-to-be-shown", "7391846205")

SECRET_VALUES_DIR = "secret-values"
"""These directories contain objects in `.jsonl` and `.yaml` files, and single values in `.txt` files."""

ALLOWED_VALUES = {
    "quoted-by-the-webhook": "the API server logs it; redaction/test_server_messages.py does its own search",
    "admin": "a user name in the example, and part of its key names",
    "placeholder": "an identifier in the example, and a word in one of its ConfigMaps",
    "registry": "a user name and an add-on name in the example",
}
"""The Secret values that may appear in output, each with the reason."""

_PUBLIC_TOKEN_KEYS = ("ca.crt", "namespace")
"""The keys of a service account token Secret that are not confidential."""

# These directories contain test input, etcd data, the collection's private files or its installed source, not output.
_MAY_HOLD_SECRETS = (
    "gitops",
    "etcd",
    "cache",
    "render_results",
    "runtime",
    "temporary",
    "ansible_collections",
    SECRET_VALUES_DIR,
)
_PLAYBOOK_FILE = "play.yml"

_MIN_LENGTH, _MIN_LINE_LENGTH, _MIN_WORD_LENGTH = 4, 16, 16
_MIN_BASE64_LENGTH = 8
# Shorter values match only as whole words, because a random identifier can contain any four digits.
_MIN_SUBSTRING_LENGTH = 8
# A prefix of this length is enough to detect a longer value.
_MAX_LENGTH = 120
_WORD = re.compile(r"[A-Za-z0-9+/=_-]+")
_DOCUMENTS = re.compile(r"^---.*$", re.MULTILINE)


def register_secret(directory: Path, value: str) -> None:
    """Add a value that is not in any Secret to the search. `directory` must be a temporary directory of the test."""
    values = directory / SECRET_VALUES_DIR
    values.mkdir(exist_ok=True)
    (values / f"registered-{len(list(values.iterdir()))}.txt").write_text(value)


def find_leaks(directory: Path) -> Iterator[str]:
    """Yield the file and context of each secret value below a directory."""
    fragments = {fragment for value in collect_secret_values(directory) for fragment in _list_fragments(value)}
    forms = {
        form
        for fragment in (*fragments, *(canary.encode() for canary in CANARY_VALUES))
        for form in _list_encodings(fragment)
    }
    # Only grep is fast enough to search hundreds of megabytes for thousands of strings.
    command = ["grep", "--recursive", "--text", "--fixed-strings", "--file=-", "--only-matching", "--byte-offset"]
    command += ["--with-filename", "--null", f"--exclude={_PLAYBOOK_FILE}"]
    command += [f"--exclude-dir={name}" for name in _MAY_HOLD_SECRETS]
    grep = subprocess.run(
        [*command, "."],
        cwd=directory,
        env={**os.environ, "LC_ALL": "C"},
        input=b"\n".join(sorted(forms)),
        capture_output=True,
        check=False,
    )
    assert grep.returncode in (0, 1), grep.stderr.decode(errors="replace")
    reported = set()
    for path, offset, form in re.findall(rb"^([^\0\n]+)\0(\d+):(.*)$", grep.stdout, re.MULTILINE):
        name = path.decode().removeprefix("./")
        before, after = _read_context(directory / name, int(offset), len(form))
        if _is_kubeconfig(directory / name):
            continue
        is_coincidence = len(form) < _MIN_SUBSTRING_LENGTH and (before[-1:].isalnum() or after[:1].isalnum())
        if not is_coincidence and (name, form) not in reported:
            reported.add((name, form))
            yield f"{name}: {form!r} in …{before + form + after!r}…"


@cache
def _is_kubeconfig(path: Path) -> bool:
    """Return True for a kubeconfig that a test wrote. Those that the collection writes are JSON and do not match."""
    content = b"\n" + path.read_bytes()
    return b"\nusers:" in content and b"\n  user:" in content


def collect_secret_values(directory: Path) -> set[bytes]:
    """Return the values in all `secret-values` directories, except for `ALLOWED_VALUES`."""
    secrets: set[bytes] = set()
    for values in directory.rglob(SECRET_VALUES_DIR):
        for path in values.iterdir():
            if path.suffix == ".txt":
                secrets.add(path.read_bytes())
            else:
                for manifest in _load_documents(path):
                    secrets.update(_find_secret_values(manifest))
    return {value for value in secrets if value.decode(errors="replace") not in ALLOWED_VALUES}


def _load_documents(path: Path) -> Iterator[Any]:
    """Yield the documents of a JSON Lines or YAML file, and skip invalid ones."""
    text = path.read_text(errors="replace")
    if path.suffix == ".jsonl":
        for line in text.splitlines():
            # The last line of a watch may be incomplete.
            with suppress(ValueError):
                yield json.loads(line)
    else:
        for document in _DOCUMENTS.split(text):
            if "Secret" in document:
                with suppress(yaml.YAMLError, ValueError):
                    yield yaml.load(document, Loader=yaml.CSafeLoader)


def _find_secret_values(manifest: Any) -> Iterator[bytes]:
    """Yield the values of all Secrets in an object or list of objects."""
    if isinstance(manifest, list):
        for item in manifest:
            yield from _find_secret_values(item)
    elif isinstance(manifest, dict) and manifest.get("kind") == "SecretList":
        # The items of a list response have no `kind`.
        for item in manifest.get("items") or []:
            yield from _decode_secret(item)
    elif isinstance(manifest, dict) and manifest.get("kind") == "Secret":
        yield from _decode_secret(manifest)
    elif isinstance(manifest, dict):
        for item in manifest.values():
            yield from _find_secret_values(item)


def _decode_secret(secret: dict[str, Any]) -> Iterator[bytes]:
    public = _PUBLIC_TOKEN_KEYS if secret.get("type") == "kubernetes.io/service-account-token" else ()
    for field in ("data", "stringData"):
        values = secret.get(field)
        for name, value in values.items() if isinstance(values, dict) else ():
            # The value of a template is unknown until it is rendered.
            if name not in public and isinstance(value, str | int | float) and "{{" not in str(value):
                with suppress(ValueError):
                    yield base64.b64decode(str(value), validate=True) if field == "data" else str(value).encode()


def _list_fragments(value: bytes) -> Iterator[bytes]:
    """Yield a value and its parts that are secret on their own: long lines, and long words with letters and digits."""
    try:
        text = value.decode()
    except UnicodeDecodeError:
        yield value[:_MAX_LENGTH]
        return
    lines = [line.strip() for line in text.splitlines()]
    whole = text.strip()
    candidates = [whole] if len(lines) <= 1 else [line for line in lines if len(line) >= _MIN_LINE_LENGTH]
    words = (word for line in candidates for word in _WORD.findall(line) if len(word) >= _MIN_WORD_LENGTH)
    candidates += [word for word in words if re.search("[0-9]", word) and re.search("[A-Za-z]", word)]
    for candidate in candidates:
        if len(candidate) >= _MIN_LENGTH and not candidate.startswith("-----"):
            yield candidate[:_MAX_LENGTH].encode()
    if len(lines) > 1:
        yield text[:_MAX_LENGTH].encode()


def _list_encodings(fragment: bytes) -> Iterator[bytes]:
    """Yield a value as plain text, JSON-escaped, URL-encoded, and base64-encoded at each of the three offsets."""
    try:
        text = fragment.decode()
    except UnicodeDecodeError:
        # Binary values are printed only in encoded form.
        pass
    else:
        plain = {text, json.dumps(text)[1:-1], quote(text, safe=""), quote(text)}
        yield from (form.encode() for form in plain if "\n" not in form)
    yield base64.b64encode(fragment)
    for offset in range(3):
        encoded = base64.b64encode(b"\0" * offset + fragment)
        # The first and last characters depend on the surrounding bytes.
        middle = encoded[(0, 2, 3)[offset] : len(encoded) - (0, 3, 2)[(offset + len(fragment)) % 3]]
        if len(middle) >= _MIN_BASE64_LENGTH:
            yield middle


def _read_context(path: Path, offset: int, length: int) -> tuple[bytes, bytes]:
    with path.open("rb") as file:
        start = max(0, offset - 80)
        file.seek(start)
        before = file.read(offset - start)
        file.seek(offset + length)
        return before, file.read(40)
