"""Tombstones: what is kept of a record that is dropped, so that a definition that returns resumes where it stopped."""

from __future__ import annotations

from typing import Any

from ..cluster.client import Client
from ..model.errors import DocumentError
from ..model.record import Record
from .state_secrets import StateSecret

# What a returning add-on needs: its inventory and what was applied. Phase and message belong to the past.
# So do sync requests: the counter of a new record begins at 0.
_KEPT = (
    "cluster",
    "objects",
    "appliedHash",
    "renderKey",
    "adopted",
    "installKey",
    "history",
    "hookRuns",
    "operation",
    "sourceKey",
    "world",
    "revision",
    "deleteHooks",
    "uninstall",
)


def bury(client: Client, namespace: str, record: Record) -> None:
    """Write the tombstone of a record, over an older one."""
    kept = {field: record.status[field] for field in _KEPT if field in record.status}
    _tombstone(client, namespace, record.name).write(kept)


def read_tombstone(client: Client, namespace: str, name: str) -> dict[str, Any] | None:
    """The kept part of the status, ``None`` when there is no tombstone.

    :raises DocumentError: when it is not what ``bury`` wrote.
    """
    tombstone = _tombstone(client, namespace, name)
    try:
        return tombstone.read()
    except ValueError as error:
        raise DocumentError(
            "this tombstone can't be read",
            addon=name,
            subject=str(tombstone),
            hint="delete it to start without it: what it remembered is then an adoption",
        ) from error


def clear_tombstone(client: Client, namespace: str, name: str) -> None:
    _tombstone(client, namespace, name).delete()


def _tombstone(client: Client, namespace: str, name: str) -> StateSecret:
    return StateSecret(client, namespace, name, "tombstone", "status")
