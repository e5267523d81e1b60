"""The definition files of a commit, and a change to one of them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import PurePosixPath

from ...addon.definition import extract_addon_name
from ...common.errors import DefinitionError, OptionError
from ...common.reasons import Code
from ...common.text import suggest_name
from ...engine.sync.loader import list_definitions_directory, parse_definition_files, read_definition_files
from ...k8s.manifest.yaml import parse_single_document
from ...tools.git.commit import FILE_MODE, NewFile
from ...tools.git.repository import Checkout, TreeEntry
from .fields import Fields


@dataclass(frozen=True, slots=True)
class Change:
    """A new, changed or removed definition file.

    Attributes:
        entry: The file before the change. The object ID of a new file is empty.
        before: The old text, or None if the file is new.
        after: The new text, or None if the file is removed.
        subject: The subject of the commit message.
        fields: The paths of the changed fields, for the body of the commit message.
    """

    entry: TreeEntry
    before: str | None
    after: str | None
    subject: str
    fields: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Definitions:
    """The definitions directory at one commit.

    Attributes:
        location: The directory and the branch, for messages.
        entries: All entries of the directory.
        contents: The content of the entries that are definition files, valid or not.
    """

    path: str
    location: str
    entries: list[TreeEntry]
    contents: Mapping[TreeEntry, bytes]

    @classmethod
    def read(cls, head: Checkout, path: str, branch: str) -> Definitions:
        """Read the directory. A missing directory counts as empty, because the first install creates it."""
        entries = list_definitions_directory(head, path, missing_ok=True)
        return cls(path, f"{path} on {branch}", entries, read_definition_files(head, entries))

    def find(self, name: str) -> TreeEntry | None:
        """Return the file that defines an add-on. Raise `DefinitionError` if there are several."""
        matches = [entry for entry in self.contents if self._get_name(entry) == name]
        if len(matches) > 1:
            files = ", ".join(entry.path for entry in matches)
            raise DefinitionError(f'duplicate add-on name "{name}"', subject=files, hint="remove one of the files")
        return matches[0] if matches else None

    def get_text(self, entry: TreeEntry) -> str:
        """Return the text of a file. `read_fields` reports invalid UTF-8."""
        return self.contents[entry].decode(errors="replace")

    def read_fields(self, entry: TreeEntry) -> Fields:
        """Parse a file without validating it. Raise `AddonError` if it is not a YAML map."""
        fields = parse_single_document(self.contents[entry], entry.path)
        if not isinstance(fields, dict):
            raise DefinitionError("expected a map", subject=entry.path, hint="edit the file manually")
        return fields

    def build_unknown_addon_error(self, name: str) -> OptionError:
        """Build the error for a name that no file defines."""
        hint = suggest_name(name, map(self._get_name, self.contents)) or "check addon_name and addon_path"
        return OptionError(f"no definition file in {self.location}", addon=name, hint=hint, code=Code.UNKNOWN_ADDON)

    def create_entry(self, file_name: str) -> TreeEntry:
        """Return the entry for a new file in the directory."""
        return TreeEntry(str(PurePosixPath(self.path, file_name)), FILE_MODE, "blob", "")

    def list_files(self, change: Change) -> dict[str, NewFile | None]:
        """Return the files to write or remove in the commit of a change."""
        if change.after is not None:
            return {change.entry.path: NewFile(change.after.encode(), change.entry.mode)}
        # git does not store empty directories, and a sync treats a missing directory as an error.
        placeholder = {self.create_entry(".gitkeep").path: NewFile(b"")} if len(self.entries) == 1 else {}
        return {change.entry.path: None, **placeholder}

    def validate(self, change: Change) -> None:
        """Check the directory with the change applied, with the same rules as a sync.

        Raises:
            DefinitionError: The changed file is invalid, or other add-ons depend on the removed one.
        """
        contents = {entry: content for entry, content in self.contents.items() if entry != change.entry}
        if change.after is None:
            name, files = self._get_name(change.entry), parse_definition_files(contents)
            if dependents := [other for other, file in files.valid.items() if name in file.definition.depends_on]:
                message = f"other add-ons depend on it: {', '.join(dependents)}"
                hint = "remove them first, or change their dependsOn"
                raise DefinitionError(message, addon=name, hint=hint, code=Code.HAS_DEPENDENTS)
            return
        files = parse_definition_files({**contents, change.entry: change.after.encode()})
        files.resolve_dependencies()
        for invalid in files.invalid:
            if invalid.file == change.entry.path:
                raise DefinitionError(invalid.message, code=invalid.code)

    def _get_name(self, entry: TreeEntry) -> str:
        return extract_addon_name(self.get_text(entry), entry.path) or PurePosixPath(entry.path).stem
