"""Helpers that write kubeconfig files and check credential errors."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import (
    ConnectionOptions,
    resolve_credentials,
)

TOKEN = "swordfish-token"


def write_file(path: Path, content: Any) -> Path:
    """Write a string as is, and any other value as YAML."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(content if isinstance(content, str) else yaml.safe_dump(content))
    return path


def make_kubeconfig(user: dict[str, Any] | None = None, /, **cluster: Any) -> dict[str, Any]:
    """Return a kubeconfig with the single context `x`. The default user has the token `TOKEN`."""
    return {
        "current-context": "x",
        "clusters": [{"name": "c", "cluster": {"server": "https://10.0.0.1", **cluster}}],
        "users": [{"name": "u", "user": user or {"token": TOKEN}}],
        "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
    }


def resolve_error(**options: Any) -> AddonError:
    """Return the error that these connection options cause, after checking that it contains no secret."""
    with pytest.raises(AddonError) as caught:
        resolve_credentials(ConnectionOptions(**options))
    assert "swordfish" not in str(caught.value)
    return caught.value
