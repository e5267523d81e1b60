"""Mask the values of no_log options in a task result.

This replaces Ansible's ``remove_values()``, which is deprecated since ansible-core 2.22. Its successor does not exist
in 2.19, and masks only what Ansible prints.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Any


def mask_no_log_values(value: Any, secrets: Collection[str]) -> Any:
    """Return a copy of a JSON-like value with Ansible's placeholders instead of the secrets. Map keys are unchanged."""
    match value:
        case dict():
            return {key: mask_no_log_values(item, secrets) for key, item in value.items()}
        case list() | tuple():
            return [mask_no_log_values(item, secrets) for item in value]
        case str() if value:
            if value in secrets:
                return "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER"
            # Longest first, because one secret may contain another.
            for secret in sorted(filter(None, secrets), key=len, reverse=True):
                value = value.replace(secret, "********")
    return value
