"""The definition files of a commit: which files are some, which hold, and which add-ons a broken one protects."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from pathlib import PurePosixPath

from ...addon.definition import Definition, claimed_name, parse_definition
from ...addon.resource import Record
from ...common.errors import AddonError, DefinitionError, RepositoryError
from ...common.names import SOURCE_ANNOTATION
from ...common.text import listed
from ...tools.git.repository import SYMBOLIC_LINK, Checkout, TreeEntry
from ..run.workspace import InvalidDefinition, SourcedDefinition


@dataclass(slots=True)
class DefinitionFiles:
    """The definition files of a commit, sorted into valid and invalid ones, and the names of what is beside them."""

    valid: dict[str, SourcedDefinition] = field(default_factory=dict)
    invalid: list[InvalidDefinition] = field(default_factory=list)
    ignored: list[str] = field(default_factory=list)

    def refuse(self, name: str, reason: str) -> None:
        self.invalid.append(InvalidDefinition(self.valid.pop(name).file, name, reason))

    @property
    def protected(self) -> set[str]:
        return {item.name for item in self.invalid if item.name}

    def refuse_unknown_dependencies(self) -> None:
        """Refuse definitions that depend on an add-on no file defines, until none is left that does."""
        while True:
            known = self.valid.keys() | self.protected
            for name, sourced in self.valid.items():
                unknown = [other for other in sourced.definition.depends_on if other not in known]
                if unknown:
                    self.refuse(name, f"{sourced.file}: dependsOn: no file defines {', '.join(unknown)}")
                    break
            else:
                return


def read_definition_files(checkout: Checkout, path: str) -> DefinitionFiles:
    """:param path: the folder, relative to the checkout. :raises RepositoryError: it can't be read."""
    if path.startswith("/") or ".." in PurePosixPath(path).parts:
        raise RepositoryError("addon_path is a folder inside addon_repo", subject=path)
    try:
        entries = checkout.entries(path, recursive=False)
    except RepositoryError as error:
        error.hint = error.hint or "give the folder with the definition files as addon_path; nothing was removed"
        raise
    named = [entry for entry in entries if _is_definition_file(entry)]
    files, parsed = DefinitionFiles(ignored=_ignored(entries, named)), defaultdict[str, list[SourcedDefinition]](list)
    contents = checkout.read(entry for entry in named if entry.mode != SYMBOLIC_LINK)
    for entry in named:
        try:
            definition = _read_file(entry, contents)
        except AddonError as error:
            name = claimed_name(_text(contents, entry), entry.path) or ""
            files.invalid.append(InvalidDefinition(entry.path, name, str(error)))
        else:
            parsed[definition.name].append(SourcedDefinition(entry.path, entry.blob, definition))
    for name, sourced in parsed.items():
        files.valid[name] = sourced[0]
        broken = [item.file for item in files.invalid if item.name == name]
        claiming = [*(item.file for item in sourced), *broken]
        if len(claiming) > 1:
            files.refuse(name, f"{', '.join(sorted(claiming))}: name: {name} is defined more than once")
    return files


def _is_definition_file(entry: TreeEntry) -> bool:
    name = PurePosixPath(entry.path).name
    return entry.kind == "blob" and name.lower().endswith((".yaml", ".yml")) and not name.startswith(".")


def _ignored(entries: list[TreeEntry], named: list[TreeEntry]) -> list[str]:
    """Names of all other entries, folders with a slash; files of git itself are nobody's definitions."""
    others = [(PurePosixPath(entry.path).name, entry.kind) for entry in entries if entry not in named]
    return [f"{name}/" if kind == "tree" else name for name, kind in others if not name.startswith(".git")]


def _read_file(entry: TreeEntry, contents: dict[str, bytes]) -> Definition:
    if entry.mode == SYMBOLIC_LINK:
        raise DefinitionError("is a symbolic link", subject=entry.path, hint="give a file")
    text = _text(contents, entry)
    if "\ufffd" in text and text.encode() != contents[entry.path]:
        raise DefinitionError("not UTF-8 text", subject=entry.path, hint="save it as UTF-8")
    return parse_definition(text, entry.path)


def _text(contents: dict[str, bytes], entry: TreeEntry) -> str:
    return contents.get(entry.path, b"").decode("utf-8", "replace")


# Which records have lost their definition file, and whether that can be believed; and whose folder it is.
#
# Git trouble is not deletion: a record of another folder or another repository, a file that can't be read,
# or most files
# gone at once is no reason to let go of an add-on.


def removed_addons(
    checkout: Checkout,
    path: str,
    records: dict[str, Record],
    defined: Collection[str],
    invalid: list[InvalidDefinition],
    only: Collection[str],
    has_commit: Callable[[str], bool],
) -> tuple[list[str], list[str]]:
    """The add-ons whose file is gone from the folder ``path``, and warnings about those that are left alone.

    :param defined: names that a definition file, valid or not, is about.
    :param only: names that were asked for; what is named there is let go of without these doubts.
    :param has_commit: whether the repository has a commit, as far as that can be told.
    :raises RepositoryError: when more than one, and more than half, of the folder's add-ons would be let go of.
    """
    unreadable = [item.file for item in invalid if not item.name]
    invalid_files = {item.file for item in invalid}
    removed: list[str] = []
    warnings: list[str] = []
    elsewhere: dict[str, list[str]] = defaultdict(list)
    for name, record in sorted(records.items()):
        if not record.from_git or name in defined or record.source_file in invalid_files:
            continue
        if not _is_from(record, path):
            elsewhere[str(PurePosixPath(record.source_file).parent)].append(name)
        elif unreadable:
            warnings.append(
                f"add-on {name} may be the one that {unreadable[0]} is about, which can't be read: left alone"
            )
        elif name not in only and not has_commit(record.source_commit):
            doubt = f"was recorded at commit {record.source_commit[:12]}, which this repository does not have"
            warnings.append(f"add-on {name} {doubt}: left alone (name it in addon_only to let go of it)")
        else:
            removed.append(name)
    for folder, names in elsewhere.items():
        warnings.append(f"left alone, since they come from the folder {folder}, not from {path}: {', '.join(names)}")
    if not only:
        _refuse_mass_removal(checkout, path, records, [name for name in removed if not _is_marked(records[name])])
    return removed, warnings


def refuse_other_folder(checkout: Checkout, path: str, records: dict[str, Record], defined: Collection[str]) -> None:
    """Stop a run that was given the folder of another cluster: it would change, and prune, what runs in this one.

    :param defined: as in ``removed_addons``.
    :raises RepositoryError: when add-ons are recorded from another folder, which still has their files.
    """
    clashes = {
        name: file
        for name in sorted(records.keys() & set(defined))
        if (file := records[name].source_file)
        and not _is_from(records[name], path)
        and checkout.object_id(checkout.commit, file)
    }
    if clashes:
        raise RepositoryError(
            f"defines add-ons that this cluster has from other files: {listed(list(clashes.values()), 3)}",
            subject=path,
            hint="check addon_path, and which cluster it is; if they are to come from here from now on, remove those "
            f"files, or run: kubectl annotate radd {' '.join(clashes)} {SOURCE_ANNOTATION}-",
        )


def _is_marked(record: Record) -> bool:
    """Whether somebody announced that this very file would go."""
    return bool(record.uninstall_mark) and record.uninstall_mark == record.source_blob


def _is_from(record: Record, path: str) -> bool:
    return record.from_git and PurePosixPath(record.source_file).parent == PurePosixPath(path)


def _refuse_mass_removal(checkout: Checkout, path: str, records: dict[str, Record], removed: list[str]) -> None:
    """A wrong branch or revision looks as if most add-ons had left git."""
    recorded = sum(1 for record in records.values() if _is_from(record, path))
    if len(removed) > 1 and len(removed) * 2 > recorded:
        more = ", …" if len(removed) > 5 else ""
        raise RepositoryError(
            f"{len(removed)} of the {recorded} add-ons recorded from it have no definition file at commit"
            f" {checkout.commit[:12]} ({', '.join(removed[:5])}{more})",
            subject=path,
            hint="check addon_repo, addon_revision, addon_path; to let go of them on purpose, name them in addon_only",
        )
