"""Collect the files that a kustomization reads from a commit, using only git.

References that leave the repository are rejected: absolute paths, `..`, symlinks and, unless allowed, remote bases.
The error for a missing file names the field that references the file, which kustomize's own error does not.
"""

from __future__ import annotations

import functools
import posixpath
from dataclasses import dataclass, field

from ...common.errors import RenderError, RepositoryError
from ..git.repository import SUBMODULE_MODE, SYMLINK_MODE, Checkout, TreeEntry
from ..git.symlinks import MAX_PATH_LENGTH, resolve_path
from .kustomization import (
    KUSTOMIZATION_FILE_NAMES,
    Reference,
    ReferenceType,
    parse_kustomization_references,
    parse_plugin_references,
)

_MAX_STEPS = 1_000_000  # Path segments that one kustomization may resolve in total.
_MAX_DEPTH = 50


@dataclass(frozen=True, slots=True)
class KustomizationInputs:
    """The files and features that a kustomization needs.

    Attributes:
        path: The directory of the kustomization.
        files: Every referenced file.
        symlinks: The final target of each symlink that was followed.
        directories: The directories that contain the files and symlinks, or that charts and plugins may read.
        required_features: A subset of `remote`, `helm` and `plugins`.
    """

    path: str
    files: tuple[TreeEntry, ...]
    symlinks: dict[str, str]
    directories: frozenset[str]
    required_features: frozenset[str]


def find_kustomization_files(checkout: Checkout, path: str) -> list[str]:
    """Return the names of the kustomization files in a directory."""
    try:
        entries = checkout.list_tree(path, recursive=False)
    except RepositoryError:
        return []
    blobs = {posixpath.basename(entry.path) for entry in entries if entry.object_type == "blob"}
    return [name for name in KUSTOMIZATION_FILE_NAMES if name in blobs]


def collect_kustomization_inputs(
    checkout: Checkout, path: str, allowed_features: frozenset[str]
) -> KustomizationInputs:
    """Follow all references of the kustomization in a directory.

    Raises:
        AddonError: A reference is missing, leaves the repository, or needs a feature that is not allowed.
    """
    walk = _Walk(checkout, allowed_features)
    path = posixpath.normpath(path)
    walk.visit(path, [])
    links = {link: walk.tree.follow(link) or "" for link in sorted(walk.tree.targets)}
    parents = {posixpath.dirname(name) or "." for name in (*walk.files, *links)}
    return KustomizationInputs(
        path,
        tuple(walk.tree.entries[name] for name in sorted(walk.files)),
        links,
        frozenset(walk.directories | parents),
        frozenset(walk.required_features),
    )


@functools.lru_cache(maxsize=4)
def _list_commit(checkout: Checkout) -> tuple[dict[str, TreeEntry], set[str]]:
    """Return the files of a commit by path, and its directories. Add-ons of one repository share the result."""
    tree = checkout.list_tree(".", recursive=True)
    entries = {entry.path: entry for entry in tree if len(entry.path) <= MAX_PATH_LENGTH}
    directories = {"."}
    for path in entries:
        while (path := posixpath.dirname(path)) and path not in directories:
            directories.add(path)
    return entries, directories


class _Tree:
    """The files of a commit, with symlinks resolved as in a file system."""

    def __init__(self, checkout: Checkout) -> None:
        self._checkout = checkout
        self.entries, self.directories = _list_commit(checkout)
        self.targets: dict[str, str] = {}  # The unresolved target of each symlink that was followed.
        self._steps = 0

    def follow(self, path: str) -> str | None:
        """Resolve the symlinks in a path. Return None if the path leaves the repository.

        Raises:
            RenderError: All calls together exceeded the limit on path segments.
        """
        return resolve_path(path, self._read_link, self._count_step)

    def _read_link(self, path: str) -> str | None:
        entry = self.entries.get(path)
        if entry and entry.mode == SYMLINK_MODE and path not in self.targets:
            self.targets[path] = self.read(entry).decode("utf-8", "replace")
        return self.targets.get(path)

    def _count_step(self, _directory: str) -> bool:
        self._steps += 1
        if self._steps > _MAX_STEPS:
            raise RenderError("the kustomization references too many paths and symlinks", hint="use fewer files")
        return True

    def read(self, entry: TreeEntry) -> bytes:
        return self._checkout.read_files([entry])[entry.path]


@dataclass
class _Scope:
    """The kustomization that a reference belongs to.

    Attributes:
        file: The file that contains the reference.
        plugin_base: The directory that paths in plugin configurations are relative to. It is empty if the
            kustomization builds objects instead of plugin configurations.
    """

    path: str
    file: str
    plugin_base: str


@dataclass
class _Walk:
    checkout: Checkout
    allowed_features: frozenset[str]
    files: set[str] = field(default_factory=set)
    directories: set[str] = field(default_factory=set)
    required_features: set[str] = field(default_factory=set)
    visited: set[tuple[str, str]] = field(default_factory=set)

    def __post_init__(self) -> None:
        self.tree = _Tree(self.checkout)

    def visit(self, path: str, ancestors: list[str], plugin_base: str = "") -> None:
        """Follow the references of the kustomization in `path`, which was reached through `ancestors`."""
        if (path, plugin_base) in self.visited:
            return
        self.visited.add((path, plugin_base))
        names = [name for name in KUSTOMIZATION_FILE_NAMES if posixpath.normpath(f"{path}/{name}") in self.tree.entries]
        if len(names) > 1:
            raise RenderError(
                f"found multiple kustomization files: {', '.join(names)}", subject=path, hint="keep only one"
            )
        file = posixpath.normpath(f"{path}/{names[0]}")
        scope = _Scope(path, file, plugin_base)
        entry = self._add_file(Reference("", names[0], ReferenceType.FILE), scope, path)
        for reference in parse_kustomization_references(
            self.tree.read(entry), file, is_plugin_config=bool(plugin_base)
        ):
            self._follow(reference, scope, path, [*ancestors, path])

    def _follow(self, reference: Reference, scope: _Scope, start: str, ancestors: list[str]) -> None:
        if reference.target_type is ReferenceType.PLUGIN:
            message = (
                f"plugin {reference.path} is not allowed" if reference.path else "modifying plugins is not allowed"
            )
            self._require_feature("plugins", reference, scope, message)
            # A plugin can read any file.
            self.directories.add(".")
        elif reference.target_type is ReferenceType.CHART:
            self._require_feature("helm", reference, scope, "Helm charts are not allowed")
            self._add_chart(reference, scope, start)
        elif reference.is_remote:
            self._require_feature("remote", reference, scope, "remote references are not allowed")
            if reference.is_unpinned:
                raise _error(reference, scope, "the remote base is not pinned", "add ?ref= with a full commit SHA")
        elif reference.target_type is ReferenceType.DIRECTORY or (
            reference.target_type is ReferenceType.FILE_OR_DIRECTORY
            and self._resolve(reference, scope, start) in self.tree.directories
        ):
            self._follow_base(reference, scope, start, ancestors)
        else:
            entry = self._add_file(reference, scope, start)
            plugin_base = scope.plugin_base or scope.path
            if reference.is_plugin_config and (entry.path, plugin_base) not in self.visited:
                self.visited.add((entry.path, plugin_base))
                for plugin_reference in parse_plugin_references(self.tree.read(entry), entry.path):
                    self._follow(plugin_reference, _Scope(scope.path, entry.path, ""), plugin_base, ancestors)

    def _require_feature(self, feature: str, reference: Reference, scope: _Scope, message: str) -> None:
        if feature not in self.allowed_features:
            if feature == "remote":
                hint = 'copy the files into the repository, prefix a local directory with ./, or add "remote" to'
            else:
                hint = f'remove the reference, or add "{feature}" to'
            raise _error(reference, scope, message, f"{hint} addon_kustomize_allow")
        self.required_features.add(feature)

    def _follow_base(self, reference: Reference, scope: _Scope, start: str, ancestors: list[str]) -> None:
        path = self._resolve(reference, scope, start)
        if path not in self.tree.directories:
            raise self._missing_error(reference, scope, path, "a directory")
        if not any(posixpath.normpath(f"{path}/{name}") in self.tree.entries for name in KUSTOMIZATION_FILE_NAMES):
            raise _error(
                reference,
                scope,
                f"directory {reference.path} has no kustomization file",
                'add a kustomization.yaml that lists the files in the "resources" field',
            )
        if any(path == "." or ancestor == path or ancestor.startswith(f"{path}/") for ancestor in ancestors):
            raise _error(reference, scope, f"{reference.path} creates a cycle", "remove the reference")
        if len(ancestors) > _MAX_DEPTH:
            raise _error(
                reference, scope, f"kustomizations are nested more than {_MAX_DEPTH} levels deep", "use fewer levels"
            )
        self.visit(path, ancestors, (scope.plugin_base or scope.path) if reference.is_plugin_config else "")

    def _add_file(self, reference: Reference, scope: _Scope, start: str) -> TreeEntry:
        path = self._resolve(reference, scope, start)
        entry = self.tree.entries.get(path)
        if entry is None or entry.mode == SUBMODULE_MODE:
            raise self._missing_error(reference, scope, path, "a file")
        self.files.add(path)
        return entry

    def _add_chart(self, reference: Reference, scope: _Scope, start: str) -> None:
        path = self._resolve(reference, scope, start)
        if path in self.tree.directories and path not in self.directories:
            chart_entries = [entry for entry in self.tree.entries.values() if entry.path.startswith(f"{path}/")]
            has_symlinks = any(entry.mode == SYMLINK_MODE for entry in chart_entries)
            self.directories.add("." if has_symlinks else path)

    def _resolve(self, reference: Reference, scope: _Scope, start: str) -> str:
        """Resolve a reference. Like kustomize, normalize the path before following symlinks."""
        if len(reference.path) > MAX_PATH_LENGTH:
            raise _error(reference, scope, f"the path is longer than {MAX_PATH_LENGTH} characters", "correct the path")
        normalized = posixpath.normpath(posixpath.join(start, reference.path))
        path = None if normalized.startswith(("/", "../")) or normalized == ".." else self.tree.follow(normalized)
        if path is None:
            raise _error(reference, scope, f"{reference.path} is outside the repository", "copy it into the repository")
        return path

    def _missing_error(self, reference: Reference, scope: _Scope, path: str, expected: str) -> RenderError:
        entry = self.tree.entries.get(path)
        if any(parent.mode == SUBMODULE_MODE for parent in (*self._get_parents(path), *([entry] if entry else []))):
            return _error(
                reference,
                scope,
                f"{reference.path} is in a git submodule, which is not fetched",
                "copy it into the repository",
            )
        if entry or path in self.tree.directories:
            return _error(reference, scope, f"{reference.path} is not {expected}", "correct the path")
        commit = self.checkout.commit[:12]
        return _error(
            reference, scope, f"{reference.path} not found in commit {commit}", "correct the path, or commit the file"
        )

    def _get_parents(self, path: str) -> list[TreeEntry]:
        parts = path.split("/")
        names = ["/".join(parts[:end]) for end in range(1, len(parts))]
        return [self.tree.entries[name] for name in names if name in self.tree.entries]


def _error(reference: Reference, scope: _Scope, message: str, hint: str) -> RenderError:
    return RenderError(f"{reference.field}: {message}" if reference.field else message, subject=scope.file, hint=hint)
