"""Write the report files. Errors are returned and not raised, so that one bad path does not affect the other files."""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path

from ...common.files import write_private_file
from .markdown import DEFAULT_PREVIEW_BYTES, MIN_PREVIEW_BYTES, render_markdown_preview
from .model import RunReport
from .plan_json import build_plan_json


@dataclass(frozen=True, slots=True)
class ReportFiles:
    """The files to write. An empty path disables a file, and a size of 0 disables the limit."""

    preview_path: str = ""
    preview_max_bytes: int = DEFAULT_PREVIEW_BYTES
    plan_path: str = ""

    @property
    def is_requested(self) -> bool:
        """True if at least one path is set."""
        return bool(self.preview_path or self.plan_path)


def write_reports(report: RunReport, files: ReportFiles) -> list[str]:
    """Write the plan JSON and the Markdown preview, and return the error messages."""
    errors = []
    if files.plan_path:
        errors += try_write_file(files.plan_path, json.dumps(build_plan_json(report), separators=(",", ":")))
    if files.preview_path and 0 < files.preview_max_bytes < MIN_PREVIEW_BYTES:
        errors.append(
            f"cannot write {files.preview_path}: the preview size must be at least {MIN_PREVIEW_BYTES} bytes, "
            "or 0 for no limit"
        )
    elif files.preview_path:
        errors += try_write_file(files.preview_path, render_markdown_preview(report, files.preview_max_bytes))
    return errors


def try_write_file(path: str, content: str) -> list[str]:
    """Write a file with mode 0600, and return the error messages."""
    try:
        write_private_file(Path(path), content.removesuffix("\n").encode() + b"\n")
    except OSError as error:
        return [f"cannot write {path}: {error.strerror}"]
    return []
