"""An approval at work: what a plan that somebody agreed to may do. ``status.approval`` of a record keeps it."""

from __future__ import annotations

from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class Approval:
    """``digest`` is that of the approved plan, ``source`` that of its bundle.

    ``effects`` are keyed hashes of all that the plan does (``effects.py``), none once it was carried out to the end.
    ``request`` is the sync request that it answers, 0 for none.
    """

    digest: str = ""
    source: str = ""
    effects: list[str] = field(default_factory=list)
    request: int = 0
