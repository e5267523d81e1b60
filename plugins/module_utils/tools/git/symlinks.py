"""Symlink resolution in a git tree, without access to the file system."""

from __future__ import annotations

from collections.abc import Callable

# These limits match Linux. git does not limit path lengths or symlink chains.
MAX_PATH_LENGTH = 4096
_MAX_SYMLINKS = 40


def resolve_path(path: str, read_link: Callable[[str], str | None], can_enter: Callable[[str], bool]) -> str | None:
    """Follow the symlinks in a path. All paths are relative to the root of the tree, which is `.`.

    Args:
        path: The path to resolve.
        read_link: Returns the target of a symlink, or None for any other path.
        can_enter: Called with the current directory before each path component. Returns False to reject the path.

    Returns:
        The resolved path, which may not exist, or None if the path is rejected, leaves the tree or exceeds a limit.
    """
    current, links = ".", 0
    pending = path.split("/")[::-1]
    while pending:
        name = pending.pop()
        if not can_enter(current) or (name == ".." and current == "."):
            return None
        if name == "..":
            current = current.rpartition("/")[0] or "."
        elif name not in ("", "."):
            child = name if current == "." else f"{current}/{name}"
            if len(child) > MAX_PATH_LENGTH:
                return None
            if (target := read_link(child)) is None:
                current = child
                continue
            links += 1
            if links > _MAX_SYMLINKS or target.startswith("/") or not 0 < len(target) <= MAX_PATH_LENGTH:
                return None
            pending += reversed(target.split("/"))
    return current
