"""Tests for looking up charts in a repository index."""

from __future__ import annotations

import gzip
import hashlib
import json
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import DocumentError, RenderError
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.repository import ChartIndex

URL = "https://charts.example.com/stable"
ARCHIVE = gzip.compress(b"chart")
DIGEST = hashlib.sha256(ARCHIVE).hexdigest()


def build_index(*versions: dict[str, Any]) -> ChartIndex:
    return ChartIndex.parse(json.dumps({"apiVersion": "v1", "entries": {"web": versions}}).encode(), URL)


def test_finds_index_entry_by_exact_version() -> None:
    text = f"""
        apiVersion: v1
        entries:
          web:
          - {{version: 1.2.3+b.1, urls: [web-1.2.3%2Bb.1.tgz, other], digest: "sha256:{DIGEST.upper()}"}}
          - {{version: 1.2.3, urls: [other]}}
        """
    entry = ChartIndex.parse(text.encode(), URL).get_entry("web", "1.2.3+b.1")
    assert (entry.archive_url, entry.digest) == ("web-1.2.3%2Bb.1.tgz", DIGEST)
    entry.verify_archive(ARCHIVE)


@pytest.mark.parametrize(
    ("version", "nearest"),
    [
        ("1.2", "1.1.0, 1.2.0-rc.1, 1.2.0, 1.10.0"),
        ("1.2.1", "1.2.0-rc.1, 1.2.0, 1.10.0, 2.0.0"),
        ("9.0.0", "1.2.0-rc.1, 1.2.0, 1.10.0, 2.0.0"),
        ("0.1.0", "1.1.0, 1.2.0-rc.1, 1.2.0, 1.10.0"),
        ("v1.10.0", "1.2.0-rc.1, 1.2.0, 1.10.0, 2.0.0"),
        ("^1.2.0", "1.1.0, 1.2.0-rc.1, 1.2.0, 1.10.0"),
    ],
)
def test_missing_version_error_lists_nearest_versions(version: str, nearest: str) -> None:
    index = build_index(*({"version": known} for known in ("2.0.0", "1.10.0", "1.2.0", "1.2.0-rc.1", "1.1.0")))
    with pytest.raises(RenderError) as caught:
        index.get_entry("web", version)
    assert (caught.value.subject, caught.value.message) == (URL, f"version {version} of chart web not found")
    assert caught.value.hint.endswith(f" as {nearest}")


@pytest.mark.parametrize(
    ("chart", "hint"), [("wbe", "Did you mean web?"), ("nix", "Check the chart name and the repository URL.")]
)
def test_missing_chart_error_suggests_similar_name(chart: str, hint: str) -> None:
    with pytest.raises(RenderError) as caught:
        build_index({"version": "1.0.0"}).get_entry(chart, "1.0.0")
    assert str(caught.value) == f"{URL}: chart {chart} not found. {hint}"


@pytest.mark.parametrize(
    ("address", "allowed"),
    [
        ("web-1.0.0.tgz", True),
        ("../web-1.0.0.tgz?token=x", True),
        ("https://elsewhere.example.com/web-1.0.0.tgz", True),
        ("http://127.0.0.1:8080/web-1.0.0.tgz", False),
        ("http://localhost/web-1.0.0.tgz", False),
        ("http://elsewhere.example.com/web-1.0.0.tgz", False),
        ("oci://elsewhere.example.com/web:1.0.0", False),
        ("file:///etc/web-1.0.0.tgz", False),
        ("https://user:word@elsewhere.example.com/web-1.0.0.tgz", False),
        ("http://[::1", False),
    ],
)
def test_archive_url_must_be_relative_or_https_without_credentials(address: str, allowed: bool) -> None:
    index = build_index({"version": "1.0.0", "urls": [address]})
    if allowed:
        assert index.get_entry("web", "1.0.0").archive_url == address
        return
    with pytest.raises(RenderError) as caught:
        index.get_entry("web", "1.0.0")
    assert str(caught.value).startswith(f"{URL}: the index has no valid https:// URL for chart web 1.0.0")


def test_loopback_repository_may_use_http_archive_urls() -> None:
    address = "http://localhost:8080/web-1.0.0.tgz"
    index = build_index({"version": "1.0.0", "urls": [address]})
    assert ChartIndex("http://127.0.0.1:8080", index.entries).get_entry("web", "1.0.0").archive_url == address


@pytest.mark.parametrize("digests", [(DIGEST, "ab" * 32), (DIGEST, None), (None, DIGEST), (DIGEST, "ab" * 32, DIGEST)])
def test_rejects_version_listed_with_conflicting_digests(digests: tuple[str | None, ...]) -> None:
    entries = [{"version": "1.0.0", "urls": ["web.tgz"]} | ({"digest": digest} if digest else {}) for digest in digests]
    with pytest.raises(RenderError) as caught:
        build_index(*entries, {"version": "1.1.0"}).get_entry("web", "1.0.0")
    assert str(caught.value).startswith(f"{URL}: the index lists conflicting digests for chart web 1.0.0")
    others = build_index(*entries, {"version": "1.1.0", "urls": ["other.tgz"], "digest": DIGEST})
    assert others.get_entry("web", "1.1.0").digest == DIGEST


def test_accepts_version_listed_twice_with_same_digest() -> None:
    entry = {"version": "1.0.0", "urls": ["web.tgz"], "digest": DIGEST}
    assert build_index(entry, entry).get_entry("web", "1.0.0").digest == DIGEST


@pytest.mark.parametrize("urls", [None, [], [5], "x"])
def test_rejects_index_entry_without_archive_url(urls: Any) -> None:
    with pytest.raises(RenderError, match="no valid https:// URL"):
        build_index({"version": "1.0.0", "urls": urls}).get_entry("web", "1.0.0")


def test_rejects_wrong_or_malformed_archive_digest() -> None:
    entry = build_index({"version": "1.0.0", "urls": ["web.tgz"], "digest": DIGEST}).get_entry("web", "1.0.0")
    with pytest.raises(RenderError, match=r"web 1\.0\.0 does not match the index"):
        entry.verify_archive(ARCHIVE + b"x")
    with pytest.raises(RenderError, match="is not a valid SHA-256"):
        build_index({"version": "1.0.0", "urls": ["web.tgz"], "digest": "md5"}).get_entry("web", "1.0.0")


def test_archive_without_digest_must_be_valid_gzip() -> None:
    entry = build_index({"version": "1.0.0", "urls": ["web.tgz"]}).get_entry("web", "1.0.0")
    entry.verify_archive(ARCHIVE)
    for broken in (ARCHIVE[:-4], b"<html>", b"", ARCHIVE[:12] + b"x" + ARCHIVE[13:]):
        with pytest.raises(RenderError, match=r"web 1\.0\.0 is corrupt"):
            entry.verify_archive(broken)


@pytest.mark.parametrize("text", ["entries: []", "- a", "apiVersion: v1"])
def test_empty_index_reports_missing_chart(text: str) -> None:
    with pytest.raises(RenderError, match="chart web not found"):
        ChartIndex.parse(text.encode(), URL).get_entry("web", "1.0.0")


def test_invalid_index_error_names_file_and_line() -> None:
    with pytest.raises(DocumentError) as caught:
        ChartIndex.parse(b"entries: {}\nentries: {}\n", URL)
    assert caught.value.subject == f"{URL}/index.yaml:2"
