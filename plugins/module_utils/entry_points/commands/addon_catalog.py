"""The entry point of `addon_catalog`."""

from __future__ import annotations

from ...commands.catalog.loader import load_catalog
from ...commands.catalog.report import format_entries, format_entry, serialize_entry
from ...common.text import escape_invisible
from ..base import Invocation, Parameters, Result

ARGUMENT_SPEC = {
    "entry": {"type": "str"},
    "catalog_dirs": {"type": "list", "elements": "path", "default": []},
}

RETURNS = ("entries",)


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """List the catalog, or show one entry."""
    directories = [directory for directory in parameters["catalog_dirs"] or () if directory]
    catalog = load_catalog(directories)
    if parameters["entry"]:
        entries = [catalog.get(parameters["entry"])]
        report = format_entry(entries[0], directories)
    else:
        entries = list(catalog.entries.values())
        report = format_entries(entries)
    return Result(
        values={"entries": [serialize_entry(entry) for entry in entries]},
        report=[escape_invisible(line) for line in report],
    )
