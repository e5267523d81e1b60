"""Read and transform the field ownership in `metadata.managedFields`.

`fieldsV1` is a tree. `f:name` selects a field, `k:{...}` a list item by its keys, `v:...` an item by its value, `i:0`
an item by its index, and `.` the node itself. A leaf owns its whole value. See `fieldpath/serialize.go` in
structured-merge-diff.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field, replace
from typing import Any

from ...common.names import FIELD_MANAGER
from ..manifest.fieldpath import MISSING, FieldPath
from ..manifest.objects import Manifest

FieldTree = dict[str, Any]
_TreePath = tuple[str, ...]


@dataclass(frozen=True, slots=True)
class ManagedFieldsEntry:
    """An entry of `managedFields`. `subresource` is empty for the main resource."""

    manager: str
    operation: str
    subresource: str
    api_version: str
    fields: FieldTree

    @classmethod
    def from_dict(cls, value: dict[str, Any]) -> ManagedFieldsEntry:
        """Parse an entry as the API server returns it."""
        return cls(
            value.get("manager") or "",
            value.get("operation") or "",
            value.get("subresource") or "",
            value.get("apiVersion") or "",
            value.get("fieldsV1") or {},
        )

    @property
    def is_ours(self) -> bool:
        """True for our server-side apply entry. Our updates and subresource entries do not count."""
        return (self.manager, self.operation, self.subresource) == (FIELD_MANAGER, "Apply", "")

    def has_same_owner(self, other: ManagedFieldsEntry) -> bool:
        """Return True if both entries have the same manager, operation, subresource and API version."""
        return replace(self, fields={}) == replace(other, fields={})


def get_managed_fields(manifest: Manifest) -> list[ManagedFieldsEntry]:
    """Return the parsed `managedFields` of an object."""
    return [ManagedFieldsEntry.from_dict(value) for value in manifest["metadata"].get("managedFields") or []]


def find_field_owners(manifest: Manifest, path: FieldPath) -> list[ManagedFieldsEntry]:
    """Return the entries that own the field, a part of it, or the whole value that contains it."""
    return [entry for entry in get_managed_fields(manifest) if _owns(entry.fields, manifest, path)]


def get_child_tree(fields: FieldTree, value: Any, step: str) -> FieldTree | None:
    """Return the subtree for one field or list index of the value, or `None` if the tree does not include it."""
    if isinstance(value, list):
        index = int(step)
        return next((subtree for name, subtree in fields.items() if _selects(name, value[index], index)), None)
    return fields.get(f"f:{step}")


def get_subtree(fields: FieldTree, value: Any, path: FieldPath) -> FieldTree | None:
    """Return the subtree at a path, or `None` if the field is not owned or an ancestor is owned as a whole."""
    subtree: FieldTree | None = fields
    for step in path:
        if not subtree:
            return None
        subtree = get_child_tree(subtree, value, step)
        value = value[int(step)] if isinstance(value, list) else value[step]
    return subtree


def get_item_keys(fields: FieldTree, item: Any) -> set[str]:
    """Return the names of the key fields that identify this item in the tree of a list."""
    selectors = (name for name in fields if name.startswith("k:") and _selects(name, item, 0))
    return {key for name in selectors for key in json.loads(name[2:])}


def list_owned_paths(fields: FieldTree) -> set[_TreePath]:
    """Return the paths of all leaves and of all nodes that are marked with `.`."""
    return set(_walk_paths(fields, ()))


def merge_field_trees(trees: Iterable[FieldTree]) -> FieldTree:
    """Return the union of the trees."""
    merged: FieldTree = {}
    for tree in trees:
        _merge_into(merged, tree)
    return merged


def remove_owned_fields(
    manifest: Manifest, migrated: Iterable[FieldTree], retained: Iterable[FieldTree]
) -> tuple[Manifest, list[str]]:
    """Remove the fields that only the `migrated` trees own, as server-side apply does.

    A map or list item stays if a `retained` tree owns part of it. Fields that were already empty also stay. A field
    that becomes empty is removed unless it is owned. See `merge/update.go` in structured-merge-diff.

    Returns:
        The object, which shares unchanged values with the input, and the outermost removed fields, such as
        `.data.key` or `.spec.ports[port=80]`.
    """
    retained_paths = list_owned_paths(merge_field_trees(retained))
    protected = {path[:length] for path in retained_paths for length in range(len(path) + 1)}
    released = {path for path in list_owned_paths(merge_field_trees(migrated)) - protected if not _is_list_key(path)}
    remover = _FieldRemover(protected)
    for path in sorted(released):
        if not any(path[:length] in released for length in range(len(path))):
            manifest = remover.remove(manifest, path)
    return manifest, sorted(remover.removed)


def drop_empty_fields(fields: FieldTree, value: Any) -> FieldTree:
    """Return the tree without the fields that are empty maps or lists in the value.

    Empty fields are stable only while they are unowned. For custom resources, the API server rejects applying an owned
    empty field again. If the manifest omits the field, its removal depends on the kind.
    """
    kept: FieldTree = {}
    for name, subtree in fields.items():
        child = _get_child(value, name)
        if child in ({}, []) and name != ".":
            continue
        remaining = drop_empty_fields(subtree, child)
        # A node that loses all its children would become a leaf and own the whole field.
        if remaining or not subtree:
            kept[name] = remaining
    return kept


def filter_present_fields(fields: FieldTree, value: Any) -> FieldTree:
    """Return the tree without the fields that are missing from the value."""
    kept: FieldTree = {}
    for name, subtree in fields.items():
        child = _get_child(value, name)
        remaining = filter_present_fields(subtree, child)
        if name == "." or (child is not None and (remaining or not subtree)):
            kept[name] = remaining
    return kept


def replace_removed_api_versions(manifest: Manifest, removed_versions: Collection[str], api_version: str) -> Manifest:
    """Return a copy of the object in which `managedFields` entries use `api_version` instead of a removed version."""
    metadata = manifest["metadata"]
    entries = [
        {**entry, "apiVersion": api_version} if entry.get("apiVersion") in removed_versions else entry
        for entry in metadata.get("managedFields") or []
    ]
    return {**manifest, "metadata": {**metadata, "managedFields": entries}}


def list_owned_values(fields: FieldTree, value: Any) -> list[tuple[str, Any]]:
    """Return the name (such as `.data.key`) and value of each leaf, except missing fields, nulls and list keys."""
    return list(_walk_values(fields, value, (), ""))


def pair_owned_values(fields: FieldTree, first: Any, second: Any) -> list[tuple[tuple[str, Any], Any]]:
    """Pair each owned name and value in `first` with the value in `second`, or with `None` if it is missing."""
    second_values = dict(list_owned_values(fields, second))
    return [((name, value), second_values.get(name)) for name, value in list_owned_values(fields, first)]


def find_unrestored_fields(
    removed: list[str], migrated: Iterable[FieldTree], before: Manifest, after: Manifest
) -> list[str]:
    """Return the removed fields, except those that a server default in `after` restores to the same value."""
    pairs = (pair for tree in migrated for pair in pair_owned_values(tree, before, after))
    restored = {name for (name, old), new in pairs if old == new}
    return [name for name in removed if name not in restored]


def extract_exclusively_owned(value: Any, own_fields: FieldTree, other_fields: FieldTree | None) -> Any:
    """Return the part of a live value that only the add-on owns, including list keys, or `MISSING` if there is none.

    Applying exactly this part leaves the value unchanged. Sending less would remove fields, and sending more would
    take ownership of server defaults and of other managers' fields.

    Args:
        value: The live value.
        own_fields: The add-on's tree for the value. An empty tree owns the whole value.
        other_fields: The merged tree of all other managers, or `None` if they own no part of the value.
    """
    if other_fields is None and not own_fields:
        return value
    if not isinstance(value, dict | list) or (not own_fields and not other_fields):
        return value if other_fields is None else MISSING
    owned = (
        _extract_from_map(value, own_fields, other_fields)
        if isinstance(value, dict)
        else _extract_from_list(value, own_fields, other_fields)
    )
    return owned if owned or other_fields is None else MISSING


def _extract_from_map(value: dict[str, Any], own: FieldTree, others: FieldTree | None) -> dict[str, Any]:
    children = {name: _extract_child(value, name, own, others) for name in value}
    return {name: child for name, child in children.items() if child is not MISSING}


def _extract_from_list(value: list[Any], own: FieldTree, others: FieldTree | None) -> list[Any]:
    items = []
    for index, item in enumerate(value):
        owned = _extract_child(value, str(index), own, others)
        if isinstance(owned, dict):
            keys = {name: item[name] for name in sorted(get_item_keys(own, item)) if name in item}
            items.append({**keys, **owned})
        elif owned is not MISSING:
            items.append(owned)
    return items


def _extract_child(value: Any, step: str, own: FieldTree, others: FieldTree | None) -> Any:
    # An empty tree owns every child.
    own_subtree = get_child_tree(own, value, step) if own else {}
    if own_subtree is None:
        return MISSING
    other_subtree = get_child_tree(others, value, step) if others else None
    child = value[int(step)] if isinstance(value, list) else value[step]
    return extract_exclusively_owned(child, own_subtree, other_subtree)


def _owns(fields: FieldTree, value: Any, path: FieldPath) -> bool:
    if not path:
        return True
    step, rest = path[0], path[1:]
    if isinstance(value, dict):
        child = value.get(step)
    elif isinstance(value, list) and step.isdecimal() and int(step) < len(value):
        child = value[int(step)]
    else:
        return False
    subtree = get_child_tree(fields, value, step)
    return subtree is not None and (not subtree or _owns(subtree, child, rest))


def _selects(selector: str, item: Any, index: int) -> bool:
    prefix, _, text = selector.partition(":")
    match prefix:
        case "i":
            return text == str(index)
        case "v":
            return bool(item == json.loads(text))
        case "k":
            return isinstance(item, dict) and all(item.get(key) == value for key, value in json.loads(text).items())
    return False


def _get_child(value: Any, selector: str) -> Any:
    if isinstance(value, dict) and selector.startswith("f:"):
        return value.get(selector[2:])
    if isinstance(value, list):
        return next((item for index, item in enumerate(value) if _selects(selector, item, index)), None)
    return None


def _is_list_key(path: _TreePath) -> bool:
    """Return True if the path is a key field of a list item. A key field stays as long as its item does."""
    return len(path) > 1 and path[-2].startswith("k:") and path[-1].removeprefix("f:") in json.loads(path[-2][2:])


def _format_selector(selector: str) -> str:
    prefix, _, text = selector.partition(":")
    if prefix == "k":
        text = ",".join(f"{key}={value}" for key, value in json.loads(text).items())
    return f".{text}" if prefix == "f" else f"[{text}]"


def _walk_paths(fields: FieldTree, parent: _TreePath) -> Iterator[_TreePath]:
    for name, subtree in fields.items():
        if name == ".":
            yield parent
        elif not subtree:
            yield (*parent, name)
        else:
            yield from _walk_paths(subtree, (*parent, name))


def _walk_values(fields: FieldTree, value: Any, parent: _TreePath, parent_label: str) -> Iterator[tuple[str, Any]]:
    for name, subtree in fields.items():
        path = (*parent, name)
        child = _get_child(value, name)
        if name == "." or child is None or _is_list_key(path):
            continue
        label = parent_label + _format_selector(name)
        if subtree:
            yield from _walk_values(subtree, child, path, label)
        else:
            yield label, child


def _merge_into(target: FieldTree, tree: FieldTree) -> None:
    for name, subtree in tree.items():
        existing = target.get(name)
        if existing is None:
            target[name] = merge_field_trees([subtree])
        elif bool(existing) != bool(subtree) and name != ".":
            # One tree owns the whole field and the other owns a part. The API server records this with `.`.
            _merge_into(existing, {".": {}, **subtree})
        else:
            _merge_into(existing, subtree)


@dataclass
class _FieldRemover:
    """Helper that removes fields and records their names. Maps in `protected` stay even if they become empty."""

    protected: set[_TreePath]
    removed: list[str] = field(default_factory=list)

    def remove(self, value: Any, path: _TreePath, depth: int = 0) -> Any:
        """Return the value without the field at `path[depth:]`, or the value itself if nothing is removed."""
        name, is_last = path[depth], depth == len(path) - 1
        if isinstance(value, dict) and name.startswith("f:") and name[2:] in value:
            key, child = name[2:], value[name[2:]]
            if not is_last:
                updated = self.remove(child, path, depth + 1)
                if updated is child:
                    return value
                # A list is removed with its last item, even if the list is owned.
                if updated or (isinstance(updated, dict) and path[: depth + 1] in self.protected):
                    return {**value, key: updated}
            elif child in ({}, []):
                return value
            else:
                self.removed.append("".join(map(_format_selector, path)))
            return {other: item for other, item in value.items() if other != key}
        if isinstance(value, list):
            for index, item in enumerate(value):
                if _selects(name, item, index):
                    if is_last:
                        self.removed.append("".join(map(_format_selector, path)))
                        return [*value[:index], *value[index + 1 :]]
                    updated = self.remove(item, path, depth + 1)
                    return value if updated is item else [*value[:index], updated, *value[index + 1 :]]
        return value
