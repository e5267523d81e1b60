"""Chart metadata: dependencies, lock files and the values schema."""

from __future__ import annotations

import hashlib
import json
import posixpath
import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any

from ...common.errors import RenderError
from ...k8s.manifest.objects import as_dict, as_dict_list
from ...k8s.manifest.yaml import parse_documents

_CHART, _REQUIREMENTS = "Chart.yaml", "requirements.yaml"
# If both exist, Helm uses the first one, regardless of the chart's apiVersion.
_LOCK_FILES = ("requirements.lock", "Chart.lock")

DEPENDENCY_FILES = (_CHART, _REQUIREMENTS, *_LOCK_FILES)
_UPDATE_HINT = "run helm dependency update, and commit Chart.lock"

# The fields of Helm's Dependency struct, in order. Go omits empty fields, except the required ones.
_FIELDS = ("name", "version", "repository", "condition", "tags", "enabled", "import-values", "alias")
_REQUIRED_FIELDS = frozenset({"name", "repository"})
_ESCAPED_BY_GO = {ord(character): f"\\u{ord(character):04x}" for character in "<>&\u2028\u2029"}

_REFERENCE_KEYS = frozenset({"$ref", "$dynamicRef", "$recursiveRef"})
# Helm has the meta-schemas built in and does not download them.
_META_SCHEMA = re.compile(r"https?://json-schema\.org/[A-Za-z0-9/.#_-]*")


@dataclass(frozen=True, slots=True)
class ChartDependency:
    """An entry of `dependencies` in `Chart.yaml` or in a lock file.

    Attributes:
        version: A version range, or an exact version in a lock file.
        repository: A URL, or an empty string for a vendored chart.
    """

    name: str
    version: str
    repository: str

    @property
    def is_local(self) -> bool:
        """True for a `file://` dependency."""
        return self.repository.startswith("file://")

    @property
    def is_remote(self) -> bool:
        """True for a dependency from a chart repository."""
        return bool(self.repository) and not self.is_local

    def resolve_local_path(self, chart_dir: str) -> str:
        """Return the directory of a `file://` dependency. The result and `chart_dir` are relative to the git root.

        Raises:
            RenderError: The directory is outside the repository, or contains the chart.
        """
        directory = posixpath.normpath(posixpath.join(chart_dir, self.repository.removeprefix("file://")))
        subject = posixpath.normpath(f"{chart_dir}/{_CHART}")
        if directory == ".." or directory.startswith(("../", "/")):
            raise RenderError(
                f"dependency {self.name} is outside the repository", subject=subject, hint="move it into the repository"
            )
        if directory == "." or f"{posixpath.normpath(chart_dir)}/".startswith(f"{directory}/"):
            raise RenderError(f"dependency {self.name} points to the chart or a parent directory", subject=subject)
        return directory


@dataclass(frozen=True, slots=True)
class ChartDependencies:
    """The declared and locked dependencies of a chart directory.

    Attributes:
        locked: The entries of the lock file, or None if the chart has no lock file.
        lock_in_sync: True if the digest in the lock file matches the declared dependencies.
    """

    chart_dir: str
    declared: list[ChartDependency]
    locked: list[ChartDependency] | None
    lock_in_sync: bool

    @classmethod
    def parse(cls, files: Mapping[str, bytes], chart_dir: str) -> ChartDependencies:
        """Parse the contents of the `DEPENDENCY_FILES` that exist, keyed by file name.

        Raises:
            DocumentError: A file is not valid YAML.
        """
        values = {
            name: _parse_map(content, posixpath.normpath(f"{chart_dir}/{name}")) for name, content in files.items()
        }
        metadata, requirements = values.get(_CHART, {}), values.get(_REQUIREMENTS, {})
        declared = _get_entries(requirements if "dependencies" in requirements else metadata)
        lock = next((values[name] for name in _LOCK_FILES if name in values), None)
        if lock is None:
            return cls(chart_dir, _to_dependencies(declared), None, False)
        locked = _get_entries(lock)
        digests = {_digest([_to_go_structs(declared), _to_go_structs(locked)])}
        if metadata.get("apiVersion") in (None, "", "v1"):
            # Helm still accepts the Helm 2 digest for v1 charts.
            digests.add(_digest({"dependencies": _to_go_structs(declared)}))
        same_names = [entry.get("name") for entry in declared] == [entry.get("name") for entry in locked]
        return cls(
            chart_dir,
            _to_dependencies(declared),
            _to_dependencies(locked),
            same_names and lock.get("digest") in digests,
        )

    def resolve_downloads(self, missing: Collection[ChartDependency]) -> list[ChartDependency]:
        """Return the locked versions of the missing dependencies that come from a chart repository.

        Raises:
            RenderError: The lock file is missing or out of date.
        """
        indexes = [
            index for index, dependency in enumerate(self.declared) if dependency in missing and dependency.is_remote
        ]
        if not indexes:
            return []
        if self.locked is None:
            raise self._error(
                f"Chart.lock is required to download dependency {self.declared[indexes[0]].name}",
                f"{_UPDATE_HINT} or charts/",
            )
        if not self.lock_in_sync:
            raise self._error("Chart.lock is out of sync with the dependencies in Chart.yaml", _UPDATE_HINT)
        return [self.locked[index] for index in indexes]

    def _error(self, message: str, hint: str) -> RenderError:
        return RenderError(message, subject=posixpath.normpath(f"{self.chart_dir}/{_CHART}"), hint=hint)


def is_values_schema(path: str) -> bool:
    """Return True if the path is the values schema of a chart or subchart."""
    return posixpath.basename(path) == "values.schema.json"


def has_external_refs(schema_json: str) -> bool:
    """Return True if a values schema references another file or URL, or cannot be parsed.

    Helm follows such references to any local file or network address, so the schema must not be used.
    """
    external: list[str] = []

    def collect_references(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        # Check duplicate keys too, because Helm may use either value.
        for key, value in pairs:
            if (key == "$schema" or key in _REFERENCE_KEYS) and isinstance(value, str):
                is_fragment = value.startswith("#") and key != "$schema"
                if not is_fragment and not _META_SCHEMA.fullmatch(value):
                    external.append(value)
        return dict(pairs)

    try:
        json.loads(schema_json.removeprefix("\ufeff"), object_pairs_hook=collect_references)
    except (ValueError, RecursionError):
        return True
    return bool(external)


def _parse_map(content: bytes, source: str) -> dict[str, Any]:
    documents = parse_documents(content, source)
    return as_dict(documents[0].value) if documents else {}


def _get_entries(value: dict[str, Any]) -> list[dict[str, Any]]:
    return as_dict_list(value.get("dependencies"))


def _to_dependencies(entries: list[dict[str, Any]]) -> list[ChartDependency]:
    return [
        ChartDependency(str(entry.get("name")), str(entry.get("version")), str(entry.get("repository") or ""))
        for entry in entries
    ]


def _to_go_structs(entries: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Return the entries as Go serializes Helm's `Dependency` struct, with the keys of `import-values` sorted."""
    return [
        {
            field: json.loads(json.dumps(entry.get(field) or "", sort_keys=True))
            for field in _FIELDS
            if field in _REQUIRED_FIELDS or entry.get(field)
        }
        for entry in entries
    ]


def _digest(value: Any) -> str:
    text = json.dumps(value, ensure_ascii=False, separators=(",", ":")).translate(_ESCAPED_BY_GO)
    return f"sha256:{hashlib.sha256(text.encode()).hexdigest()}"
