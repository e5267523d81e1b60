"""Chart repository indexes and credentials.

Helm falls back to a similar version if the requested one is missing, and does not verify the archive digest. This
module requires the exact version and verifies the digest.
"""

from __future__ import annotations

import bisect
import difflib
import hashlib
import os
import re
import sys
import zlib
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal
from urllib.parse import urljoin, urlsplit

from ...common.errors import RenderError
from ...common.urls import find_chart_url_problem
from ...k8s.manifest.yaml import parse_single_document
from .archive import MAX_CHART_BYTES, decompress_gzip

_MAX_SUGGESTIONS = 4
_DIGEST = re.compile(r"(?:sha256:)?([0-9a-f]{64})", re.IGNORECASE)
_CREDENTIAL_FIELDS = (
    "username",
    "password",
    "certFile",
    "keyFile",
    "caFile",
    "insecure_skip_tls_verify",
    "pass_credentials_all",
)


class ChartDownloadError(RenderError):
    """A chart cannot be downloaded.

    Attributes:
        invalid_field: The field of the chart source that the user must correct.
    """

    def __init__(
        self, message: str, *, invalid_field: Literal["repo", "chart", "version"], subject: str = "", hint: str = ""
    ) -> None:
        super().__init__(message, subject=subject, hint=hint)
        self.invalid_field = invalid_field


@dataclass(frozen=True, slots=True)
class IndexEntry:
    """One version of a chart in a repository index.

    Attributes:
        archive_url: An absolute URL, or one relative to the repository.
        digest: The hex SHA-256 of the archive, or an empty string if the index has none.
    """

    repository: str
    chart: str
    version: str
    archive_url: str
    digest: str

    def to_json(self) -> dict[str, Any]:
        """Return the minimal index entry that helm accepts."""
        return {"name": self.chart, "version": self.version, "urls": [self.archive_url], "digest": self.digest}

    def verify_archive(self, archive: bytes) -> None:
        """Raise `ChartDownloadError` if the archive is corrupt or does not match the digest."""
        if self.digest and hashlib.sha256(archive).hexdigest() != self.digest:
            raise ChartDownloadError(
                f"the digest of chart {self.chart} {self.version} does not match the index",
                subject=self.repository,
                invalid_field="version",
                hint="ask the repository maintainer whether the archive was replaced",
            )
        if not self.digest and not _is_valid_gzip(archive):
            raise ChartDownloadError(
                f"the archive of chart {self.chart} {self.version} is corrupt",
                subject=self.repository,
                invalid_field="version",
            )


@dataclass(frozen=True, slots=True)
class ChartIndex:
    """The `index.yaml` of a chart repository."""

    url: str
    entries: dict[str, Any]

    @classmethod
    def parse(cls, content: bytes, url: str) -> ChartIndex:
        """Parse an index.

        Raises:
            DocumentError: The index is not valid YAML. Helm accepts duplicate keys, but this parser does not.
        """
        index = parse_single_document(content, f"{url}/index.yaml")
        entries = index.get("entries") if isinstance(index, dict) else None
        return cls(url, entries if isinstance(entries, dict) else {})

    def get_entry(self, chart: str, version: str) -> IndexEntry:
        """Return the entry for exactly this version.

        Raises:
            ChartDownloadError: The entry is missing, ambiguous or invalid.
        """
        if chart not in self.entries:
            similar = difflib.get_close_matches(chart, sorted(self.entries), n=1)
            raise ChartDownloadError(
                f"chart {chart} not found",
                subject=self.url,
                invalid_field="chart",
                hint=f"did you mean {similar[0]}?" if similar else "check the chart name and the repository URL",
            )
        versions: dict[str, dict[str, Any]] = {}
        for fields in self.entries[chart] or ():
            if isinstance(fields, dict):
                known = versions.setdefault(str(fields.get("version")), fields)
                if str(fields.get("version")) == version and known.get("digest") != fields.get("digest"):
                    raise ChartDownloadError(
                        f"the index lists conflicting digests for chart {chart} {version}",
                        subject=self.url,
                        invalid_field="version",
                        hint="ask the repository maintainer to fix the index",
                    )
        if version not in versions:
            raise ChartDownloadError(
                f"version {version} of chart {chart} not found",
                subject=self.url,
                invalid_field="version",
                hint=f"use an available version, such as {', '.join(_find_nearest_versions(version, versions))}"
                if versions
                else "",
            )
        return self._parse_entry(chart, version, versions[version])

    def _parse_entry(self, chart: str, version: str, fields: dict[str, Any]) -> IndexEntry:
        urls, digest = fields.get("urls"), fields.get("digest")
        archive_url = urls[0] if isinstance(urls, list) and urls and isinstance(urls[0], str) else ""
        # Unlike a repository URL, an archive URL may have a query string, such as a signature.
        if not archive_url or not is_allowed_chart_url(re.split("[?#]", _join_url(self.url, archive_url))[0], self.url):
            raise ChartDownloadError(
                f"the index has no valid https:// URL for chart {chart} {version}",
                subject=self.url,
                invalid_field="repo",
                hint="use a repository that hosts the chart archive",
            )
        match = _DIGEST.fullmatch(str(digest))
        if digest not in (None, "") and not match:
            raise ChartDownloadError(
                f"the digest of chart {chart} {version} is not a valid SHA-256",
                subject=self.url,
                invalid_field="version",
            )
        return IndexEntry(self.url, chart, version, archive_url, match[1].lower() if match else "")


def is_allowed_chart_url(url: str, repository_url: str = "") -> bool:
    """Return True for an `https://` URL, or an `http://` URL on the loopback interface.

    If the URL comes from the index of `repository_url`, it may use `http://` only if the repository does.
    """
    if find_chart_url_problem(url) is not None:
        return False
    scheme = urlsplit(url).scheme
    return scheme == "https" or (scheme == "http" and urlsplit(repository_url or url).scheme == "http")


def load_repository_credentials(repo: str) -> dict[str, Any]:
    """Return the credentials and TLS settings that `helm repo add` stored for this URL, if any.

    Raises:
        AddonError: The user's `repositories.yaml` exists but cannot be read.
    """
    file = _get_repositories_file()
    try:
        content = file.read_bytes().strip()
        repositories = parse_single_document(content, str(file)).get("repositories") if content else None
        for entry in repositories or ():
            if entry["url"].rstrip("/") == repo.rstrip("/"):
                return {name: entry[name] for name in _CREDENTIAL_FIELDS if entry.get(name)}
    except FileNotFoundError:
        pass
    except OSError as error:
        raise RenderError(f"cannot read the file: {error.strerror}", subject=str(file)) from error
    except (TypeError, KeyError, AttributeError):
        message = "the file is not a valid Helm repository configuration"
        raise RenderError(message, subject=str(file), hint="check it with helm repo list") from None
    return {}


def _join_url(url: str, archive_url: str) -> str:
    try:
        return urljoin(f"{url}/", archive_url)
    except ValueError:
        return ""


def _is_valid_gzip(archive: bytes) -> bool:
    try:
        return bool(decompress_gzip(archive, MAX_CHART_BYTES))
    except (RenderError, EOFError, zlib.error):
        return False


def _find_nearest_versions(version: str, known: Iterable[str]) -> list[str]:
    ordered = sorted(known, key=_version_key)
    position = bisect.bisect_left(ordered, _version_key(version), key=_version_key)
    start = max(0, min(position - _MAX_SUGGESTIONS // 2, len(ordered) - _MAX_SUGGESTIONS))
    return ordered[start : start + _MAX_SUGGESTIONS]


def _version_key(version: str) -> tuple[list[int], bool, str]:
    """Return a key that sorts numerically and puts a pre-release before its release."""
    release, _, prerelease = version.partition("+")[0].partition("-")
    return [int(number) for number in re.findall(r"\d+", release)], not prerelease, prerelease


def _get_repositories_file() -> Path:
    """Return the path that `helm env HELM_REPOSITORY_CONFIG` would print."""
    if file := os.environ.get("HELM_REPOSITORY_CONFIG"):
        return Path(file)
    if directory := os.environ.get("HELM_CONFIG_HOME"):
        return Path(directory, "repositories.yaml")
    config_dir = "Library/Preferences" if sys.platform == "darwin" else ".config"
    return Path(os.environ.get("XDG_CONFIG_HOME") or Path.home() / config_dir, "helm", "repositories.yaml")
