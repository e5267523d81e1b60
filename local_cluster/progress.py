"""Progress reporting for slow operations."""

from __future__ import annotations

from collections.abc import Callable

# Called with one short line at a time.
ProgressCallback = Callable[[str], None]

# The interval between progress messages during a long wait.
PROGRESS_INTERVAL_SECONDS = 15.0


def ignore_progress(line: str) -> None:
    """Discard a progress message."""
