"""Download a chart from a Helm repository."""

from __future__ import annotations

import hashlib
from pathlib import Path

from ...addon.definition import ChartSource
from ...common.errors import DocumentError, RenderError
from ...common.executable import CommandTimeoutError
from ...tools.helm.cli import Helm
from ...tools.helm.repository import ChartDownloadError
from .base import Chart, RenderTools


def download_chart(source: ChartSource, helm: Helm, tools: RenderTools) -> Chart:
    """Return a chart from the cache or the repository. Errors name the field of the definition to fix."""
    if source.repo in tools.timed_out_repositories:
        message = "the repository timed out earlier in this run"
        raise RenderError(message, subject=source.repo, hint="try again later", field="helm.repo")
    try:
        archive = helm.pull_chart(source.repo, source.chart, source.version, tools.on_progress)
    except ChartDownloadError as error:
        error.with_context(field=f"helm.{error.invalid_field}")
        raise
    except (CommandTimeoutError, DocumentError) as error:
        if isinstance(error, CommandTimeoutError):
            tools.timed_out_repositories.add(source.repo)
        error.with_context(field="helm.repo")
        raise
    revision = f"{source.chart}-{source.version}"

    def write_to(directory: Path) -> Path:
        path = directory / f"{revision}.tgz"
        path.write_bytes(archive)
        return path

    return Chart(hashlib.sha256(archive).hexdigest(), revision, write_to)
