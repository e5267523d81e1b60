"""Load the definition files of a commit, and find the add-ons whose file was removed."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field
from pathlib import PurePosixPath

from ...addon.definition import AddonDefinition, extract_addon_name, parse_definition, sort_by_dependencies
from ...addon.resource import AddonResource
from ...common.errors import AddonError, DefinitionError, RepositoryError
from ...common.names import SOURCE_ANNOTATION
from ...common.text import format_list
from ...tools.git.repository import SYMLINK_MODE, Checkout, TreeEntry
from ..run.workspace import DefinitionFile, InvalidDefinition


@dataclass(slots=True)
class DefinitionFiles:
    """The contents of the definitions directory.

    Attributes:
        valid: The valid files by add-on name.
        ignored: The entries that are not definition files. Directory names end with a slash.
    """

    valid: dict[str, DefinitionFile] = field(default_factory=dict)
    invalid: list[InvalidDefinition] = field(default_factory=list)
    ignored: list[str] = field(default_factory=list)

    @property
    def names(self) -> set[str]:
        """The names of all add-ons that have a file, valid or not."""
        return self.valid.keys() | {invalid.name for invalid in self.invalid if invalid.name}

    def reject(self, name: str, message: str) -> None:
        """Move an add-on's file from `valid` to `invalid`."""
        self.invalid.append(InvalidDefinition(self.valid.pop(name).file, name, message))

    def resolve_dependencies(self) -> list[str]:
        """Reject unknown and circular dependencies, and return the valid add-ons in dependency order."""
        names = self.names
        for name, source in list(self.valid.items()):
            if unknown := [other for other in source.definition.depends_on if other not in names]:
                self.reject(name, f"{source.file}: dependsOn: no definition file for {', '.join(unknown)}")
        order, cycles = sort_by_dependencies({name: source.definition for name, source in self.valid.items()})
        for name, error in cycles.items():
            self.reject(name, f"{self.valid[name].file}: {error.message}")
        return [name for name in order if name in self.valid]


def load_definition_files(checkout: Checkout, path: str) -> DefinitionFiles:
    """Parse the YAML files in a directory of the checkout. Raise `RepositoryError` if it cannot be read."""
    entries = list_definitions_directory(checkout, path)
    files = parse_definition_files(read_definition_files(checkout, entries))
    files.ignored = _list_ignored_entries(entries)
    return files


def list_definitions_directory(checkout: Checkout, path: str, *, missing_ok: bool = False) -> list[TreeEntry]:
    """Return all entries of the definitions directory. Raise `RepositoryError` if it cannot be read."""
    if path.startswith("/") or ".." in PurePosixPath(path).parts:
        raise RepositoryError("addon_path must be a relative path inside addon_repo", subject=path)
    if missing_ok and checkout.find_object_id(path) is None:
        return []
    try:
        return checkout.list_tree(path, recursive=False)
    except RepositoryError as error:
        error.hint = error.hint or "set addon_path to the directory with the definition files. No add-on was removed"
        raise


def read_definition_files(checkout: Checkout, entries: list[TreeEntry]) -> dict[TreeEntry, bytes]:
    """Return the content of the entries that are definition files. A symbolic link has no content."""
    yaml_entries = [entry for entry in entries if _is_definition_file(entry)]
    contents = checkout.read_files(entry for entry in yaml_entries if entry.mode != SYMLINK_MODE)
    return {entry: contents.get(entry.path, b"") for entry in yaml_entries}


def parse_definition_files(contents: Mapping[TreeEntry, bytes]) -> DefinitionFiles:
    """Parse and validate the definition files of one directory."""
    files = DefinitionFiles()
    paths_by_name: dict[str, list[str]] = defaultdict(list)
    for entry, content in contents.items():
        try:
            definition = _parse_file(entry, content)
        except AddonError as error:
            name = extract_addon_name(content.decode("utf-8", "replace"), entry.path) or ""
            files.invalid.append(InvalidDefinition(entry.path, name, str(error), error.code))
        else:
            name = definition.name
            files.valid.setdefault(name, DefinitionFile(entry.path, entry.object_id, definition))
        paths_by_name[name].append(entry.path)
    for name, paths in paths_by_name.items():
        if name in files.valid and len(paths) > 1:
            files.reject(name, f'{", ".join(sorted(paths))}: duplicate add-on name "{name}"')
    return files


def find_removed_addons(
    checkout: Checkout,
    path: str,
    resources: Mapping[str, AddonResource],
    defined_names: Collection[str],
    invalid: list[InvalidDefinition],
    only: Collection[str],
    has_commit: Callable[[str], bool],
) -> tuple[list[str], list[str]]:
    """Find the add-ons whose definition file was removed from `path`.

    A wrong directory, repository or revision must not look like a removal, and neither must an unparsable file. Naming
    an add-on in `only` skips the repository and revision checks. `defined_names` is `DefinitionFiles.names`.

    Returns:
        The names of the removed add-ons, and warnings about the add-ons whose removal cannot be confirmed.

    Raises:
        RepositoryError: More than one add-on, and more than half of the directory's add-ons, would be removed.
    """
    unparsable = [entry.file for entry in invalid if not entry.name]
    invalid_files = {entry.file for entry in invalid}
    removed, warnings = [], []
    by_other_directory: dict[PurePosixPath, list[str]] = defaultdict(list)
    for name, resource in sorted(resources.items()):
        if not resource.is_from_git or name in defined_names or resource.source_file in invalid_files:
            continue
        if not _is_from_directory(resource, path):
            by_other_directory[PurePosixPath(resource.source_file).parent].append(name)
        elif unparsable:
            warnings.append(f"ignoring add-on {name}: it may be defined in {unparsable[0]}, which cannot be parsed")
        elif name not in only and not has_commit(resource.source_commit):
            warnings.append(
                f"ignoring add-on {name}: it was synced from commit {resource.source_commit[:12]}, which is not in "
                "this repository. To remove the add-on, list it in addon_only"
            )
        else:
            removed.append(name)
    for directory, names in by_other_directory.items():
        warnings.append(f"ignoring add-ons that were synced from {directory} instead of {path}: {', '.join(names)}")
    unexpected = [name for name in removed if not _has_uninstall_request(resources[name])]
    total = sum(_is_from_directory(resource, path) for resource in resources.values())
    if not only and len(unexpected) > max(1, total / 2):
        raise RepositoryError(
            f"{len(unexpected)} of {total} add-ons have no definition file at commit {checkout.commit[:12]}: "
            f"{format_list(unexpected, 5)}",
            subject=path,
            hint="check addon_repo, addon_revision and addon_path. To remove these add-ons, list them in addon_only",
        )
    return removed, warnings


def check_definitions_directory(
    checkout: Checkout, path: str, resources: Mapping[str, AddonResource], defined_names: Collection[str]
) -> None:
    """Stop a run whose `path` is meant for another cluster, because the run would change or prune the wrong objects.

    Raises:
        RepositoryError: An add-on was synced from a file in another directory, and that file still exists.
    """
    conflicts = {
        name: file
        for name in sorted(resources.keys() & set(defined_names))
        if (file := resources[name].source_file)
        and not _is_from_directory(resources[name], path)
        and checkout.find_object_id_at(checkout.commit, file)
    }
    if conflicts:
        raise RepositoryError(
            "add-ons with the same names were previously synced to this cluster from files in another directory: "
            f"{format_list(list(conflicts.values()), 3)}",
            subject=path,
            hint="check addon_path and the kubeconfig context. To move the add-ons to this directory, delete the "
            "listed files from the repository, or run: "
            f"kubectl annotate radd {' '.join(conflicts)} {SOURCE_ANNOTATION}-",
        )


def _is_definition_file(entry: TreeEntry) -> bool:
    name = PurePosixPath(entry.path).name
    return entry.object_type == "blob" and name.lower().endswith((".yaml", ".yml")) and not name.startswith(".")


def _list_ignored_entries(entries: list[TreeEntry]) -> list[str]:
    others = (entry for entry in entries if not _is_definition_file(entry))
    names = [PurePosixPath(entry.path).name + ("/" if entry.object_type == "tree" else "") for entry in others]
    return [name for name in names if not name.startswith(".git")]


def _parse_file(entry: TreeEntry, content: bytes) -> AddonDefinition:
    if entry.mode == SYMLINK_MODE:
        raise DefinitionError("symbolic links are not supported", subject=entry.path, hint="use a regular file")
    try:
        text = content.decode()
    except UnicodeDecodeError:
        raise DefinitionError("invalid UTF-8", subject=entry.path, hint="save the file as UTF-8") from None
    return parse_definition(text, entry.path)


def _has_uninstall_request(resource: AddonResource) -> bool:
    """Return True if an uninstall was requested for the last synced version of the definition file."""
    return bool(resource.uninstall_request) and resource.uninstall_request == resource.source_blob


def _is_from_directory(resource: AddonResource, path: str) -> bool:
    return resource.is_from_git and PurePosixPath(resource.source_file).parent == PurePosixPath(path)
