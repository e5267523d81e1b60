"""The present as the Kubernetes API writes it: RFC 3339, in UTC."""

from __future__ import annotations

from datetime import UTC, datetime


def timestamp() -> str:
    """Now as ``Time``, in whole seconds."""
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def micro_timestamp() -> str:
    """Now as ``MicroTime``, which wants exactly six decimals."""
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
