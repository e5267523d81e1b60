"""Load the built-in catalog and the user's catalog directories."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from ...common.errors import CatalogError, OptionError
from ...common.text import suggest_name
from .entry import CatalogEntry, parse_entry

BUILT_IN_DIRECTORY = Path(__file__).parents[4] / "catalog"


@dataclass(frozen=True, slots=True)
class Catalog:
    """The available entries by ID, in alphabetical order."""

    entries: Mapping[str, CatalogEntry]

    def get(self, entry_id: str) -> CatalogEntry:
        """Return an entry.

        Raises:
            OptionError: The entry does not exist.
        """
        if entry_id not in self.entries:
            hint = suggest_name(entry_id, self.entries) or "to list the entries, run rendimiento.addons.catalog"
            raise OptionError(f"catalog entry {entry_id} does not exist", hint=hint)
        return self.entries[entry_id]


def load_catalog(directories: Sequence[str]) -> Catalog:
    """Load the built-in entries and those in `directories`. A later entry replaces an earlier one with the same ID.

    Raises:
        CatalogError: A directory cannot be read, or an entry is invalid.
    """
    if not BUILT_IN_DIRECTORY.is_dir():
        # When Ansible runs a module in a separate process, it sends only the Python files of the collection.
        raise CatalogError(
            "the catalog is available only in the Ansible controller",
            hint="run this task with delegate_to: localhost and become: false",
        )
    entries = _read_directory(BUILT_IN_DIRECTORY)
    for directory in filter(None, directories):
        entries |= _read_directory(Path(directory).expanduser())
    return Catalog(dict(sorted(entries.items())))


def _read_directory(directory: Path) -> dict[str, CatalogEntry]:
    try:
        files = {path: path.read_bytes() for path in sorted(directory.iterdir()) if _is_entry_file(path)}
    except OSError as error:
        path = Path(error.filename or directory).absolute()
        raise CatalogError(f"cannot read the catalog: {error.strerror}", subject=str(path)) from error
    entries: dict[str, CatalogEntry] = {}
    for path, text in files.items():
        entry = parse_entry(text, str(path))
        if entry.id in entries:
            raise CatalogError(f"id: another file in this directory also defines {entry.id}", subject=str(path))
        entries[entry.id] = entry
    return entries


def _is_entry_file(path: Path) -> bool:
    return path.suffix in (".yaml", ".yml") and not path.name.startswith(".")
