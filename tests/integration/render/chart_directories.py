"""Add-ons whose source is a chart directory in the gitops repository."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from tests.support.gitops import Object, Repository


def chart_addon(repository: Repository, name: str, files: Mapping[str, str | Sequence[Object]], **fields: Any) -> None:
    """Write a chart and its add-on definition. `fields` are as for `Repository.define`."""
    repository.define(name, **fields)
    repository.write(f"{name}/Chart.yaml", f"apiVersion: v2\nname: {name}\nversion: 1.0.0\n")
    for path, content in files.items():
        repository.write(f"{name}/{path}", content)
