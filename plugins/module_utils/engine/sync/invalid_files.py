"""Record the invalid definition files in a ConfigMap, because a new or unnamed file has no Addon resource.

Each definitions directory has its own key, so the syncs of several repositories never overwrite each other. A value
contains no commit or time, so it changes only when the errors do.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import PurePosixPath

from ...common.codec import decode, encode
from ...common.names import FIELD_MANAGER, INVALID_FILES_CONFIG_MAP
from ...common.text import sanitize_line, truncate
from ...k8s.api.client import MERGE_PATCH, Client
from ...k8s.api.errors import ApiError
from ..run.store import BOOTSTRAP_HINT
from ..run.workspace import Intent, InvalidDefinition, RunInfo

MAX_FILES = 25
_MAX_TEXT_LENGTH = 500


@dataclass(frozen=True, slots=True, order=True)
class InvalidFile:
    """A definition file that a sync rejected.

    Attributes:
        name: The name of the add-on, or empty if it cannot be determined.
        message: The error, which names the file.
        denied: True if the file passed validation, but the API server rejected its Addon resource.
    """

    file: str
    name: str
    message: str
    denied: bool = False


@dataclass(frozen=True, slots=True)
class InvalidFiles:
    """The invalid files of one definitions directory. `omitted` counts the files beyond `MAX_FILES`."""

    directory: str
    files: list[InvalidFile] = field(default_factory=list)
    omitted: int = 0


def read_invalid_files(client: Client, namespace: str) -> list[InvalidFiles]:
    """Return the invalid files of all directories. Raise `ApiError` if the ConfigMap cannot be read."""
    data = (client.get_or_none(_get_path(namespace)) or {}).get("data") or {}
    return sorted(filter(None, map(_parse, data.values())), key=lambda entry: entry.directory)


def record_invalid_files(client: Client, info: RunInfo, invalid: Sequence[InvalidDefinition]) -> list[str]:
    """Update the entry of the run's directory if it changed, and return any warnings.

    `invalid` lists all files that failed validation, including the files that `addon_only` does not select.
    """
    directory, path = str(PurePosixPath(info.path)), _get_path(info.options.state_namespace)
    # A ConfigMap key cannot contain a slash.
    key = hashlib.sha256(directory.encode(errors="replace")).hexdigest()[:16]
    try:
        live = client.get_or_none(path)
        stored = ((live or {}).get("data") or {}).get(key)
        files = _list_files(info, invalid, _parse(stored or "") or InvalidFiles(directory))
        entry = InvalidFiles(directory, files[:MAX_FILES], len(files[MAX_FILES:]))
        value = json.dumps(encode(entry)) if files else None
        if value == stored:
            return []
        if live is None:
            # RBAC can restrict an apply to one name, but not a POST.
            client.apply(
                path, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": INVALID_FILES_CONFIG_MAP}}
            )
        client.patch(path, {"data": {key: value}}, query={"fieldManager": FIELD_MANAGER}, content_type=MERGE_PATCH)
    except ApiError as error:
        return [f"cannot record invalid definition files for the status playbook: {describe_access_error(error)}"]
    return []


def describe_access_error(error: ApiError) -> str:
    """Describe a failed request for the ConfigMap. Roles from an earlier version do not allow the request."""
    return f"{error.message}. To update the roles, {BOOTSTRAP_HINT}" if error.is_forbidden else str(error)


def _list_files(info: RunInfo, invalid: Sequence[InvalidDefinition], previous: InvalidFiles) -> list[InvalidFile]:
    denied = [entry for entry in info.invalid if entry.file and entry not in invalid]
    files = [
        InvalidFile(_shorten(entry.file), entry.name, _shorten(entry.message), denied=entry in denied)
        for entry in (*invalid, *denied)
    ]
    # This run did not send the Addon resources that it excludes, so their earlier rejections still count.
    files += [entry for entry in previous.files if entry.denied and info.intents.get(entry.name) is Intent.EXCLUDE]
    return sorted(files)


def _shorten(text: str) -> str:
    return truncate(sanitize_line(text), _MAX_TEXT_LENGTH)


def _parse(value: str) -> InvalidFiles | None:
    """Parse a value of the ConfigMap. Return None if it is malformed, so that the next sync replaces it."""
    try:
        entry: InvalidFiles | None = decode(InvalidFiles, json.loads(value))
    except (TypeError, ValueError):
        return None
    return entry


def _get_path(namespace: str) -> str:
    return f"/api/v1/namespaces/{namespace}/configmaps/{INVALID_FILES_CONFIG_MAP}"
