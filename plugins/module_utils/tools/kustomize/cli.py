"""Run kustomize in isolation from the host.

Unless a feature is allowed, a build cannot run commands (empty `PATH`, no plugin or helm flags) or reach other hosts
(invalid proxy). Before the build, the input files are also scanned for references to URLs and external directories.
"""

from __future__ import annotations

import os
import posixpath
import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ...common.cache import CacheDirectory
from ...common.errors import RenderError
from ...common.executable import GIT_REPOSITORY_ENV_VARS, CommandError, CommandOutput, Executable, parse_version
from ..helm.analysis import Capabilities
from .errors import parse_build_error
from .kustomization import KUSTOMIZATION_FILE_NAMES

try:
    import yaml
except ImportError:  # pragma: no cover  (the entry point reports the missing library)
    yaml = None  # type: ignore[assignment]

_MINIMUM_VERSION = (5, 0)
_INVALID_PROXY = "http://127.0.0.1:0"
_NETWORK_VARIABLES = frozenset({"http_proxy", "https_proxy", "no_proxy", "ssl_cert_file", "ssl_cert_dir"})
_HTTP_URL = re.compile(r"https?:", re.IGNORECASE)
_BUILTIN = b"builtin"
# The values of these fields are data, even if they look like a path or URL.
_DATA_FIELDS = frozenset({"commonannotations", "commonlabels", "labels", "literals", "metadata"})
_PATH_FIELDS = frozenset({"path", "env", "targetfilepath", "valuesfile"})
_MAX_INLINE_DEPTH = 3  # Levels of YAML inside strings to scan. kustomize itself reads one level.


@dataclass(frozen=True, slots=True)
class Kustomize:
    """A kustomize binary and its cache."""

    binary: Executable
    cache: CacheDirectory

    def get_version(self) -> str:
        """Return the version, such as `v5.8.1`. Call this before any other method.

        Raises:
            RenderError: The binary is not kustomize, or is too old.
        """
        version = self.binary.get_version(
            self.cache, "version", environment=_build_isolated_environment(Path("/")), cwd=Path("/")
        )
        self.binary.require_version(version, _MINIMUM_VERSION)
        return version

    def require_helm_support(self, version: str, helm_version: str) -> None:
        """Raise `RenderError` if this kustomize version cannot render `helmCharts` with this helm version."""
        if parse_version(helm_version) >= (4,):
            # Older versions run `helm version -c`, and Helm 4 removed that flag.
            self.binary.require_version(version, (5, 8, 1), "helmCharts with Helm 4")
        # 5.3 added --helm-kube-version and --helm-api-versions.
        self.binary.require_version(version, (5, 3), "helmCharts")

    def build(
        self,
        root: Path,
        path: str,
        *,
        work_dir: Path,
        features: Collection[str],
        helm_path: Path | None,
        capabilities: Capabilities,
    ) -> CommandOutput:
        """Build a kustomization and return its objects as YAML.

        Args:
            root: A private directory with the only files that the build may read.
            path: The directory of the kustomization, relative to `root`.
            work_dir: The directory for temporary files of kustomize and its subprocesses.
            features: The allowed features that the build needs: `remote`, `helm` or `plugins`.
            helm_path: The helm binary for `helmCharts`.
            capabilities: The cluster that `helmCharts` are rendered for.

        Raises:
            RenderError: The build failed, or a file references something outside `root`.
        """
        root = root.resolve()
        if not features:
            _reject_external_references(root)
        options = ["--enable-alpha-plugins", "--enable-exec"] if "plugins" in features else []
        if "helm" in features:
            options += [
                "--enable-helm",
                "--helm-command",
                str(helm_path),
                "--helm-kube-version",
                capabilities.kube_version,
            ]
            for name in sorted(capabilities.api_versions):
                options += ["--helm-api-versions", name]
        try:
            return self.binary.run(
                "build", *options, ".", environment=_build_environment(work_dir, features), cwd=root / path
            )
        except CommandError as error:
            # kustomize clones remote bases and writes Helm values to randomly named directories.
            stderr = re.sub(rf"{re.escape(str(work_dir))}/kustomize-[\w-]+", "<temporary>", error.stderr)
            raise parse_build_error(stderr, root, path) from error

    def build_trusted(self, directory: Path, *, work_dir: Path) -> CommandOutput:
        """Build a kustomization that this collection generated and that references only its own directory.

        Raises:
            CommandError: The build failed.
            RenderError: kustomize cannot be started or timed out.
        """
        return self.binary.run("build", ".", environment=_build_isolated_environment(work_dir), cwd=directory)


def _build_environment(work_dir: Path, features: Collection[str]) -> dict[str, str]:
    if {"remote", "plugins"} & set(features):
        # git and plugins need the user's configuration and credentials.
        inherited = {name: value for name, value in os.environ.items() if name not in GIT_REPOSITORY_ENV_VARS}
        return inherited | {"GIT_TERMINAL_PROMPT": "0", "TMPDIR": str(work_dir)}
    if "helm" in features:
        # helm may need to download the chart.
        network = {name: value for name, value in os.environ.items() if name.lower() in _NETWORK_VARIABLES}
        return {"PATH": "", "TMPDIR": str(work_dir)} | network
    return _build_isolated_environment(work_dir)


def _build_isolated_environment(work_dir: Path) -> dict[str, str]:
    return {"PATH": "", "TMPDIR": str(work_dir), "HTTP_PROXY": _INVALID_PROXY, "HTTPS_PROXY": _INVALID_PROXY}


def _reject_external_references(root: Path) -> None:
    """Raise `RenderError` if a kustomization or plugin configuration references a URL or a directory outside `root`.

    This is a second check after `collect_kustomization_inputs`. That function checks only known fields, whereas this
    function checks every string that could be a path. The isolated environment is not enough, because kustomize
    bypasses the proxy for loopback addresses and follows `..` to any directory.
    """
    for file in root.rglob("*"):
        if file.is_symlink() or not file.is_file():
            continue
        content = file.read_bytes()
        is_kustomization = file.name in KUSTOMIZATION_FILE_NAMES
        if is_kustomization or _BUILTIN in content:
            for text in _iter_possible_paths(content, is_kustomization):
                if _HTTP_URL.match(text) or _is_external_directory(root, file.parent, text):
                    raise RenderError(
                        "the file references a URL or a directory outside the repository",
                        subject=str(file.relative_to(root)),
                        hint='remove the reference, or add "remote" to addon_kustomize_allow',
                    )


def _iter_possible_paths(content: bytes | str, is_kustomization: bool, depth: int = _MAX_INLINE_DEPTH) -> Iterator[str]:
    """Yield the strings that could be paths in a kustomization, or in the built-in plugin configurations of a file."""
    try:
        for document in yaml.compose_all(content, Loader=getattr(yaml, "CSafeLoader", yaml.SafeLoader)):
            if is_kustomization or _is_builtin_plugin_config(document):
                yield from _iter_path_scalars(document, depth)
    except (yaml.YAMLError, RecursionError):
        # kustomize reports the syntax error if it uses the file.
        return


def _is_builtin_plugin_config(document: Any) -> bool:
    return isinstance(document, yaml.MappingNode) and any(
        (key.value, value.value) == ("apiVersion", _BUILTIN.decode()) for key, value in document.value
    )


def _iter_path_scalars(document: Any, depth: int) -> Iterator[str]:
    """Yield the scalars that could be paths. Visit each node once, because aliases can expand exponentially."""
    pending, visited = [(document, True)], set()
    while pending:
        node, may_be_path = pending.pop()
        if (id(node), may_be_path) in visited:
            continue
        visited.add((id(node), may_be_path))
        match node:
            case yaml.SequenceNode():
                pending += [(item, True) for item in node.value]
            case yaml.MappingNode():
                # Do not convert a non-scalar key to a string: its aliases can expand exponentially.
                fields = [(key.value if isinstance(key, yaml.ScalarNode) else "", value) for key, value in node.value]
                folded = [(name.casefold(), value) for name, value in fields]
                pending += [(value, name in _PATH_FIELDS) for name, value in folded if name not in _DATA_FIELDS]
            case yaml.ScalarNode(value=text) if "\n" in text or text.startswith("{"):
                if depth:
                    yield from _iter_possible_paths(text, False, depth - 1)
            case yaml.ScalarNode(value=text) if may_be_path:
                # Generator files can have the form key=path.
                yield text
                yield text.partition("=")[2]


def _is_external_directory(root: Path, directory: Path, text: str) -> bool:
    """Return True for a relative path to an existing directory outside `root`. kustomize rejects absolute paths."""
    if ".." not in text or text.startswith("/") or "\0" in text:
        return False
    target = Path(posixpath.normpath(directory / text))
    try:
        return not target.is_relative_to(root) and target.is_dir()
    except OSError:
        # The path is too long to exist.
        return False
