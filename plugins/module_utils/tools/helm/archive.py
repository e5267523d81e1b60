"""Read the files of a chart directory or archive, including the archives of its subcharts.

Archives are untrusted. They are read in memory and never extracted, and links in them are ignored. Tar features that
Python and Go interpret differently are rejected, so that an archive cannot contain a file that only Helm sees.
"""

from __future__ import annotations

import io
import os
import posixpath
import re
import tarfile
import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ...common.errors import RenderError

MAX_CHART_BYTES = 100 * 1024 * 1024
"""Helm's limit for a decompressed archive. Here it applies to all archives of a chart together."""

_MAX_DEPTH = 5
_MAX_EXTENSION_BYTES = 1024 * 1024  # Go's limit for a long name or a PAX header.
_PAX_TYPES = (tarfile.XHDTYPE, tarfile.XGLTYPE)
_EXTENSION_TYPES = (*_PAX_TYPES, tarfile.GNUTYPE_LONGNAME)
_MEMBER_TYPES = (tarfile.REGTYPE, tarfile.AREGTYPE, tarfile.DIRTYPE, tarfile.LNKTYPE, tarfile.SYMTYPE)


def iter_chart_files(chart_path: Path) -> Iterator[tuple[str, str]]:
    """Yield the name and content of every file, because `tpl` can use any file as a template.

    Invalid UTF-8 is decoded to replacement characters.

    Raises:
        RenderError: An archive is corrupt, too large or nested too deeply.
    """
    reader = _ChartReader()
    if chart_path.is_file():
        yield from reader.read_archive(chart_path.name, chart_path.read_bytes(), 1)
        return
    visited = set()
    # Helm follows symlinks to directories.
    for directory, subdirectories, files in os.walk(chart_path, followlinks=True):
        real_path = Path(directory).resolve()
        if real_path in visited:
            subdirectories.clear()
            continue
        visited.add(real_path)
        subdirectories.sort()
        for path in (Path(directory, name) for name in sorted(files)):
            if path.is_file():
                yield from reader.read_file(str(path.relative_to(chart_path)), path.read_bytes(), 0)


def decompress_gzip(content: bytes, max_bytes: int) -> bytes:
    """Decompress a single gzip stream.

    Raises:
        EOFError: The stream is truncated or followed by more data.
        zlib.error: The stream is corrupt.
        RenderError: The result is larger than `max_bytes`.
    """
    stream = zlib.decompressobj(wbits=zlib.MAX_WBITS | 16)
    data = stream.decompress(content, max_bytes + 1)
    if len(data) > max_bytes:
        raise RenderError("the decompressed chart is larger than 100 MiB")
    if not stream.eof or stream.unused_data:
        raise EOFError
    return data


class _ChartReader:
    """A reader that enforces one size limit across nested archives."""

    def __init__(self) -> None:
        self._remaining_bytes = MAX_CHART_BYTES

    def read_file(self, name: str, content: bytes, depth: int) -> Iterator[tuple[str, str]]:
        if name.endswith((".tgz", ".tar.gz")):
            yield from self.read_archive(name, content, depth + 1)
        else:
            yield name, content.decode("utf-8", "replace")

    def read_archive(self, name: str, content: bytes, depth: int) -> Iterator[tuple[str, str]]:
        if depth > _MAX_DEPTH:
            raise RenderError(f"chart archives are nested more than {_MAX_DEPTH} levels deep", subject=name)
        try:
            data = decompress_gzip(content, self._remaining_bytes)
            self._remaining_bytes -= len(data)
            files = list(_read_tar(data))
        except (zlib.error, tarfile.TarError, EOFError, ValueError, RecursionError) as error:
            raise RenderError("the file is not a valid chart archive", subject=name) from error
        except RenderError as error:
            raise error.with_context(subject=name) from None
        for file_name, file_content in files:
            yield from self.read_file(file_name, file_content, depth)


def _read_tar(data: bytes) -> Iterator[tuple[str, bytes]]:
    with tarfile.TarFile(fileobj=io.BytesIO(data), tarinfo=_StrictTarInfo, encoding="utf-8", errors="replace") as tar:
        for member in filter(tarfile.TarInfo.isreg, tar):
            if not member.name.endswith("/"):
                content = data[member.offset_data : member.offset_data + member.size]
                yield posixpath.normpath(member.name.replace("\\", "/")), content
            elif member.size:
                raise ValueError("directory with content")
        # tarfile treats an invalid header as the end of the archive.
        if any(data[tar.offset : tar.offset + tarfile.BLOCKSIZE]):
            raise ValueError("invalid header")


class _StrictTarInfo(tarfile.TarInfo):
    """A tar member that is validated before tarfile acts on its header."""

    def _proc_member(self, tar: Any) -> tarfile.TarInfo:
        """Override the hook that tarfile provides for subclasses."""
        data, start = tar.fileobj.getvalue(), self.offset + tarfile.BLOCKSIZE
        header = data[self.offset : start]
        if (
            self.type not in _MEMBER_TYPES + _EXTENSION_TYPES
            # A negative size makes tarfile loop forever.
            or not re.fullmatch(rb"[0-7]*", header[124:136].strip(b" \0"))
            # Unlike Go, tarfile applies the name prefix in every format, and detects directories by the short name.
            or (header[345] and header[257:263] != b"ustar\0")
            or (self.size and header[156:157] != self.type)
            or (self.type in _EXTENSION_TYPES and self.size > _MAX_EXTENSION_BYTES)
        ):
            raise ValueError("unsupported header")
        end = start + self.size + -self.size % tarfile.BLOCKSIZE
        path = _parse_pax_path(data[start : start + self.size]) if self.type in _PAX_TYPES else ""
        if (path or self.type == tarfile.GNUTYPE_LONGNAME) and data[end + 156 : end + 157] in _EXTENSION_TYPES:
            raise ValueError("member with two names")
        if self.type not in _PAX_TYPES:
            return super()._proc_member(tar)  # type: ignore[misc, no-any-return]
        tar.fileobj.seek(end)
        member = self.fromtarfile(tar)
        if path and self.type == tarfile.XHDTYPE:
            member.name = path
        return member


def _parse_pax_path(records: bytes) -> str:
    """Return the path in a PAX header. tarfile's parser takes quadratic time before Python 3.11.10 (CVE-2024-6232)."""
    position, path = 0, b""
    while position < len(records):
        end = position + int(records[position : records.index(b" ", position)])
        key, _, value = records[position : max(position, end)].partition(b" ")[2].partition(b"=")
        if end > len(records) or not value.endswith(b"\n") or key == b"size" or key.startswith(b"GNU.sparse."):
            raise ValueError("unsupported PAX record")
        position, path = end, value[:-1] if key == b"path" else path
    return path.decode("utf-8", "replace")
