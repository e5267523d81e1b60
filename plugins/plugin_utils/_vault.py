"""Recognize task arguments that Ansible decrypted.

This relies on the data tags of ansible-core, which have no public API. A value keeps its tags in a template such as
`{{ password }}`, but not if it is joined with other text, changed by a filter, or read by a lookup.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from ansible._internal._datatag._tags import Origin
from ansible.parsing.vault import VaultHelper, is_encrypted_file


def contains_vaulted_data(argument: object) -> bool:
    """Return True if any part of an argument is a `!vault` value, or was read from an encrypted file."""
    parts = list(_walk(argument))
    if any(VaultHelper.get_ciphertext(part, with_tags=False) for part in parts):
        return True
    files = {origin.path for origin in map(Origin.get_tag, parts) if origin and origin.path}
    return any(_is_encrypted(Path(file)) for file in files)


def _walk(value: object) -> Iterator[object]:
    yield value
    if isinstance(value, Mapping | list | tuple):
        for item in value.values() if isinstance(value, Mapping) else value:
            yield from _walk(item)


def _is_encrypted(path: Path) -> bool:
    # Variables can also come from a pipe, which must not be opened again.
    if path.is_file():
        with suppress(OSError), path.open("rb") as file:
            return bool(is_encrypted_file(file))
    return False
