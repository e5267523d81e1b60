"""Tests for reading chart files from directories, symlinks and nested archives."""

from __future__ import annotations

import gzip
import io
import random
import tarfile
from collections.abc import Mapping
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import RenderError
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm import archive as archive_module
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.archive import iter_chart_files
from tests.support.ending import assert_terminates

INVALID_ARCHIVE = r"^charts/sub\.tgz: the file is not a valid chart archive$"


def archive(files: Mapping[str, bytes]) -> bytes:
    target = io.BytesIO()
    with tarfile.open(fileobj=target, mode="w:gz") as packed:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            packed.addfile(member, io.BytesIO(content))
    return target.getvalue()


def write_files(path: Path, files: Mapping[str, bytes]) -> Path:
    for name, content in files.items():
        (path / name).parent.mkdir(parents=True, exist_ok=True)
        (path / name).write_bytes(content)
    return path


def test_reads_all_files_of_chart_directory_and_nested_archives(tmp_path: Path) -> None:
    files = {"Chart.yaml": b"name: c", "notes.md": b"{{ a }}", "data.bin": b"\xff", "templates/deep/a.yaml": b"a"}
    inner = archive({"sub/templates/b.yaml": b"b", "sub/README.md": b"{{ b }}"})
    assert dict(iter_chart_files(write_files(tmp_path, {**files, "charts/sub.tgz": inner}))) == {
        "Chart.yaml": "name: c",
        "notes.md": "{{ a }}",
        "data.bin": "\ufffd",
        "templates/deep/a.yaml": "a",
        "sub/templates/b.yaml": "b",
        "sub/README.md": "{{ b }}",
    }


def test_reads_files_of_chart_archive(tmp_path: Path) -> None:
    packed = tmp_path / "c.tgz"
    packed.write_bytes(archive({"c/Chart.yaml": b"name: c", "c/charts/s.tar.gz": archive({"s/a.yaml": b"a"})}))
    assert dict(iter_chart_files(packed)) == {"c/Chart.yaml": "name: c", "s/a.yaml": "a"}


def test_follows_symlinks_but_not_cycles(tmp_path: Path) -> None:
    chart = write_files(tmp_path / "c", {"Chart.yaml": b"name: c", "templates/a.yaml": b"a"})
    write_files(tmp_path / "shared", {"b.yaml": b"b", "deep/c.yaml": b"c"})
    (chart / "templates/shared").symlink_to("../../shared")
    (chart / "templates/d.yaml").symlink_to("../../shared/b.yaml")
    (tmp_path / "shared/deep/up").symlink_to("../../shared")
    (chart / "templates/again").symlink_to("..")
    (chart / "templates/itself").symlink_to("itself")
    (chart / "templates/nothing").symlink_to("nowhere")
    assert dict(iter_chart_files(chart)) == {
        "Chart.yaml": "name: c",
        "templates/a.yaml": "a",
        "templates/d.yaml": "b",
        "templates/shared/b.yaml": "b",
        "templates/shared/deep/c.yaml": "c",
    }


VALID = archive({"c/Chart.yaml": b"name: c\n", "c/data": random.Random(1).randbytes(50_000).hex().encode()})
CORRUPT = {
    "empty": b"",
    "not gzip": b"<html>",
    "truncated": VALID[: len(VALID) // 2],
    "bad start": VALID[:10] + b"\xff" * 20 + VALID[30:],
    "bad block": bytes(byte ^ 0xFF if 20_000 < index < 30_000 else byte for index, byte in enumerate(VALID)),
    "not tar": gzip.compress(b"x" * 2000),
}


@pytest.mark.parametrize("content", CORRUPT.values(), ids=CORRUPT)
def test_rejects_corrupt_archive(tmp_path: Path, content: bytes) -> None:
    chart = write_files(tmp_path, {"charts/sub.tgz": content})
    with pytest.raises(RenderError, match=INVALID_ARCHIVE):
        list(iter_chart_files(chart))


@pytest.fixture
def _small_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    """Scale the limit down from 100 MiB to 1000 KiB. The error message does not change."""
    assert archive_module.MAX_CHART_BYTES == 100 * 1024 * 1024
    monkeypatch.setattr(archive_module, "MAX_CHART_BYTES", 1000 * 1024)


@pytest.mark.usefixtures("_small_limit")
def test_rejects_archive_over_unpacked_size_limit(tmp_path: Path) -> None:
    packed = tmp_path / "c.tgz"
    packed.write_bytes(archive({f"c/{number}": b"\0" * 210 * 1024 for number in range(5)}))
    with pytest.raises(RenderError, match=r"^c\.tgz: .* 100 MiB$"):
        list(iter_chart_files(packed))


@pytest.mark.usefixtures("_small_limit")
def test_nested_archives_share_one_size_limit(tmp_path: Path) -> None:
    zeros = archive({"data": b"\0" * 300 * 1024})
    packed = tmp_path / "c.tgz"
    packed.write_bytes(archive({f"c/charts/{number}.tgz": zeros for number in range(4)}))
    with pytest.raises(RenderError, match=r"^c/charts/3\.tgz: .* 100 MiB$"):
        list(iter_chart_files(packed))


@pytest.mark.parametrize(("depth", "rejected"), [(5, False), (6, True), (50, True)])
def test_limits_archive_nesting_depth(tmp_path: Path, depth: int, rejected: bool) -> None:
    content = archive({"a.yaml": b"a"})
    for _ in range(depth - 1):
        content = archive({"s/charts/s.tgz": content})
    packed = tmp_path / "c.tgz"
    packed.write_bytes(content)
    if not rejected:
        assert dict(iter_chart_files(packed)) == {"a.yaml": "a"}
        return
    with pytest.raises(RenderError, match=r"^s/charts/s\.tgz: .* more than 5 levels"):
        list(iter_chart_files(packed))


def header(name: str = "c/a.yaml", kind: bytes = b"0", size: bytes = b"00000000002\0", prefix: str = "") -> bytes:
    start = name.encode().ljust(100, b"\0") + b"0000644\0" + b"0000000\0" * 2 + size + b"00000000000\0"
    rest = kind + b"\0" * 100 + b"ustar\x0000" + b"\0" * 80 + prefix.encode()
    unsigned = (start + b" " * 8 + rest).ljust(512, b"\0")
    return unsigned[:148] + b"%06o\0 " % sum(unsigned) + unsigned[156:]


def block(content: bytes) -> bytes:
    return content + b"\0" * (-len(content) % 512)


def extended(content: bytes, kind: bytes = b"x") -> bytes:
    return header("pax", kind, b"%011o\0" % len(content)) + block(content)


def pax_record(key: str, value: str) -> bytes:
    rest = f" {key}={value}\n".encode()
    return next(
        b"%d%s" % (size, rest) for size in range(len(rest), len(rest) + 9) if size == len(b"%d%s" % (size, rest))
    )


ENTRY, TEXT = header(), block(b"hi")
UNUSUAL = {
    "negative size": header(size=b"-0000000001\0") + TEXT,
    "negative size in base 256": header(size=b"\xff" * 12) + TEXT,
    "a size in base 256": header(size=b"\x80" + b"\0" * 10 + b"\2") + TEXT,
    "a size in another base": header(size=b"0b10\0".ljust(12, b"\0")) + TEXT,
    "a size in a PAX header": extended(pax_record("size", "2")) + ENTRY + TEXT,
    "a negative size in a PAX header": extended(pax_record("size", "-512")) + ENTRY + TEXT,
    "PAX header with negative size": header("pax", b"x", b"-0000000777\0") + ENTRY + TEXT,
    "truncated PAX header": header("pax", b"x", b"77777777777\0") + ENTRY + TEXT,
    "oversized PAX header": extended(pax_record("comment", "x" * 2**20)) + ENTRY + TEXT,
    "PAX record with zero length": extended(b"0 a=b\n") + ENTRY + TEXT,
    "PAX record with negative length": extended(b"9 path=a\n-9 path=b\n") + ENTRY + TEXT,
    "a PAX record without a length": extended(b"path=a\n") + ENTRY + TEXT,
    "a PAX record that is too long": extended(b"99 path=a\n") + ENTRY + TEXT,
    "a sparse file": extended(pax_record("GNU.sparse.map", "x")) + ENTRY + TEXT,
    "an old sparse file": header(kind=b"S") + TEXT,
    "two names": extended(pax_record("path", "c/a")) + extended(b"c/values.schema.json\0", b"L") + ENTRY + TEXT,
    "a device": header(kind=b"3") + TEXT,
    "directory with content": header("c/values.schema.json/") + TEXT,
    "a wrong checksum": ENTRY.replace(b"c/a", b"c/b") + TEXT,
    "old-style directory with content": extended(pax_record("path", "c/a")) + header("c/", b"\0") + TEXT,
    "invalid second header": ENTRY + TEXT + ENTRY.replace(b"c/a", b"c/b") + TEXT,
    "negative size in second header": ENTRY + TEXT + header(size=b"-0000001000\0") + TEXT,
    "endless PAX headers": extended(b"", b"g") * 5000 + ENTRY + TEXT,
    "PAX header that is slow to parse": extended(b"1" * 2**20) + ENTRY + TEXT,
    "half a header": ENTRY[:150],
    "half a file": ENTRY + b"h",
}


@pytest.mark.parametrize("tar", UNUSUAL.values(), ids=UNUSUAL)
def test_rejects_malformed_or_unusual_tar_entries(tmp_path: Path, tar: bytes) -> None:
    chart = write_files(tmp_path, {"charts/sub.tgz": gzip.compress(tar)})
    with assert_terminates(), pytest.raises(RenderError, match=INVALID_ARCHIVE):
        list(iter_chart_files(chart))


@pytest.mark.parametrize(
    "before",
    [
        extended(pax_record("path", "c/b"), b"g"),
        extended(pax_record("path", "")),
        header("c/link", b"2"),
        header("c/d", b"5"),
    ],
    ids=["global path", "empty path", "link with size", "directory with size"],
)
def test_ignores_same_header_fields_as_helm(tmp_path: Path, before: bytes) -> None:
    chart = write_files(tmp_path, {"charts/sub.tgz": gzip.compress(before + ENTRY + TEXT)})
    assert dict(iter_chart_files(chart)) == {"c/a.yaml": "hi"}


def test_rejects_concatenated_gzip_streams(tmp_path: Path) -> None:
    chart = write_files(tmp_path, {"charts/sub.tgz": gzip.compress(b"") * 2})
    with pytest.raises(RenderError, match=INVALID_ARCHIVE):
        list(iter_chart_files(chart))


def archives_by_format() -> list[tuple[str, bytes]]:
    archives = []
    long = "c/" + "nested/" * 40 + "values.schema.json"
    for tar_format in (tarfile.PAX_FORMAT, tarfile.GNU_FORMAT):
        target = io.BytesIO()
        with tarfile.open(
            fileobj=target, mode="w:gz", format=tar_format, pax_headers={"comment": "a commit"}
        ) as packed:
            for name, kind in ((long, tarfile.REGTYPE), ("c/å", tarfile.REGTYPE), ("c/f", tarfile.DIRTYPE)):
                member = tarfile.TarInfo(name)
                member.type = kind
                member.size = 2 if kind == tarfile.REGTYPE else 0
                packed.addfile(member, io.BytesIO(b"hi"))
            link = tarfile.TarInfo("c/link")
            link.type, link.linkname = tarfile.SYMTYPE, "f"
            packed.addfile(link)
        archives.append((long, target.getvalue()))
    return [*archives, ("p/c/a.yaml", gzip.compress(header(prefix="p") + TEXT + b"\0" * 1024))]


@pytest.mark.parametrize(("name", "content"), archives_by_format(), ids=["pax", "gnu", "ustar"])
def test_reads_file_names_in_pax_gnu_and_ustar_formats(tmp_path: Path, name: str, content: bytes) -> None:
    packed = tmp_path / "c.tgz"
    packed.write_bytes(content)
    others = {} if name.startswith("p") else {"c/å": "hi"}
    assert dict(iter_chart_files(packed)) == {name: "hi", **others}


@pytest.mark.parametrize("name", ["c/./values.schema.json", "c\\values.schema.json", "c/x/../values.schema.json/."])
def test_normalizes_archive_paths_like_helm(tmp_path: Path, name: str) -> None:
    packed = tmp_path / "c.tgz"
    packed.write_bytes(archive({name: b"{}"}))
    assert dict(iter_chart_files(packed)) == {"c/values.schema.json": "{}"}
