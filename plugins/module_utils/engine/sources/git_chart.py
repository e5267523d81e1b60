"""Read a chart from a directory in git, and add the dependencies that are missing from `charts/`."""

from __future__ import annotations

import os
import posixpath
import re
from collections.abc import Callable, Collection
from dataclasses import dataclass
from pathlib import Path

from ...common.errors import RenderError, RepositoryError
from ...tools.git.export import export_tree, find_common_directory
from ...tools.git.repository import SYMLINK_MODE, Checkout
from ...tools.helm.chart import DEPENDENCY_FILES, ChartDependencies, ChartDependency
from ...tools.helm.cli import Helm
from .base import Chart
from .git import list_directory_files, list_source_files

_SAFE_FILE_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._+-]*")


def read_git_chart(checkout: Checkout, path: str, helm: Helm, on_progress: Callable[[str], None]) -> Chart:
    """Return the chart in a directory. Its dependencies are downloaded only when the chart is written."""
    path = posixpath.normpath(path)
    entries = list_source_files(checkout, path)
    files = {posixpath.relpath(entry.path, path): entry for entry in entries}
    contents = checkout.iter_files(files[name] for name in DEPENDENCY_FILES if name in files)
    dependencies = ChartDependencies.parse({posixpath.basename(entry.path): text for entry, text in contents}, path)
    missing = [dependency for dependency in dependencies.declared if not _is_vendored(dependency.name, files)]
    local_paths = {entry.name: entry.resolve_local_path(path) for entry in missing if entry.is_local}
    for name, local_path in local_paths.items():
        try:
            entries += list_directory_files(checkout, local_path)
        except RepositoryError as error:
            raise RenderError(
                f"cannot read dependency {name} from {local_path}: {error.message}",
                subject=posixpath.normpath(f"{path}/Chart.yaml"),
                hint="correct the repository of the dependency, or commit the directory",
            ) from error
    has_symlinks = any(entry.mode == SYMLINK_MODE for entry in entries)
    root = "." if has_symlinks else find_common_directory([path, *local_paths.values()])
    writer = _ChartWriter(checkout, path, root, dependencies, missing, local_paths, helm, on_progress)
    return Chart([checkout.find_object_id(root), posixpath.relpath(path, root)], checkout.commit[:12], writer.write_to)


@dataclass(frozen=True, slots=True)
class _ChartWriter:
    """An exporter for one chart directory.

    Attributes:
        root: The smallest directory that contains every file that the chart can use.
        missing: The dependencies that are not in `charts/`.
        local_paths: The directory of each missing `file://` dependency, by name.
    """

    checkout: Checkout
    path: str
    root: str
    dependencies: ChartDependencies
    missing: list[ChartDependency]
    local_paths: dict[str, str]
    helm: Helm
    on_progress: Callable[[str], None]

    def write_to(self, directory: Path) -> Path:
        for link, target in export_tree(self.checkout, self.root, directory):
            if any(link.startswith(f"{path}/") or path == "." for path in (self.path, *self.local_paths.values())):
                raise RenderError(
                    f"the symlink target {target} is not in the repository",
                    subject=link,
                    hint="correct the symlink, or replace it with the file",
                )
        chart_dir = directory / self.path
        if self.missing:
            try:
                self._add_missing_dependencies(chart_dir, directory)
            except OSError as error:
                message = f"cannot write a dependency: {error.strerror}"
                raise RenderError(message, subject=posixpath.normpath(f"{self.path}/charts")) from error
        if self.dependencies.declared:
            self.helm.check_dependencies(chart_dir, [dependency.name for dependency in self.dependencies.declared])
        return chart_dir

    def _add_missing_dependencies(self, chart_dir: Path, export_dir: Path) -> None:
        downloads = self.dependencies.resolve_downloads(self.missing)
        # If charts/ is a symlink, export_tree has checked that it stays inside the export.
        charts_dir = (chart_dir / "charts").resolve()
        charts_dir.mkdir(exist_ok=True)
        for name, path in self.local_paths.items():
            self._join(charts_dir, name).symlink_to(os.path.relpath((export_dir / path).resolve(), charts_dir))
        for download in dict.fromkeys(downloads):
            archive = self.helm.pull_chart(download.repository, download.name, download.version, self.on_progress)
            # Mode "x" neither overwrites a file nor follows a symlink.
            with self._join(charts_dir, f"{download.name}-{download.version}.tgz").open("xb") as file:
                file.write(archive)

    def _join(self, charts_dir: Path, file_name: str) -> Path:
        if not _SAFE_FILE_NAME.fullmatch(file_name):
            raise RenderError("a dependency has an invalid name or version", subject=f"{self.path}/Chart.yaml")
        return charts_dir / file_name


def _is_vendored(name: str, files: Collection[str]) -> bool:
    """Return True if `charts/` contains any version of a dependency as a symlink, directory or archive."""
    path = f"charts/{name}"
    # Match a version, so that redis-cluster-1.0.0.tgz does not count as redis.
    archive = re.compile(rf"{re.escape(path)}-v?\d+\.\d+(\.\d+)?([-+][^/]*)?\.tgz")
    return path in files or f"{path}/Chart.yaml" in files or any(archive.fullmatch(file) for file in files)
