"""Detect generated values, such as passwords and certificates, by comparing two renders of the same input.

A field that differs between the renders keeps its live value. All other fields are applied as rendered. So is any
value whose generated part cannot be isolated, because keeping all of it would hide drift. RBAC rules, subjects and
containers are never kept as a whole.
"""

from __future__ import annotations

import base64
import binascii
from collections import Counter, defaultdict
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, TypeVar

from ...addon.bundle import BundleObject
from ...common.codec import canonical_json
from ...k8s.manifest.fieldpath import MISSING, find_key_fields, format_list_item_key, get_list_item_key
from ...k8s.manifest.objects import Manifest
from .generated_text import (
    GENERATED_PLACEHOLDER,
    preserve_generated_lines,
    replace_generated_lines,
    split_logical_lines,
)

T = TypeVar("T")

_Path = tuple[str, ...]
"""The segments of a field path, such as `.data`, `[0]` or `[name="web"]`."""

_NEVER_WHOLE = frozenset(
    {".rules", ".subjects", ".roleRef", ".containers", ".initContainers", ".ephemeralContainers", ".webhooks"}
)
"""Fields that grant permissions or run code. Only scalars inside them can keep their live value."""


def replace_generated_values(manifest: Manifest, second_render: Manifest | None) -> Manifest:
    """Replace generated values with a placeholder, so that all renders of the same input are equal."""
    if second_render is None:
        return manifest
    result: Manifest = _replace_differences((), manifest, second_render, _is_secret(manifest))
    return result


def preserve_generated_values(
    manifest: Manifest, second_render: Manifest | None, live: Manifest
) -> tuple[Manifest, list[str]]:
    """Return the object with live values in its generated fields, and the paths of the fields that this changed."""
    if second_render is None:
        return manifest, []
    merge = _LiveMerge(_is_secret(manifest))
    desired: Manifest = merge.value((), manifest, second_render, live)
    return desired, merge.kept


def _is_secret(manifest: Manifest) -> bool:
    return (manifest.get("apiVersion"), manifest.get("kind")) == ("v1", "Secret")


def _replace_differences(path: _Path, first: Any, second: Any, secret: bool) -> Any:
    if _same(first, second):
        return first
    match first, second:
        case dict(), dict():
            result = {
                key: _replace_differences((*path, f".{key}"), first[key], second[key], secret)
                for key in first
                if key in second
            }
            # A key that only one render has may be generated.
            return result if first.keys() == second.keys() else {**result, GENERATED_PLACEHOLDER: GENERATED_PLACEHOLDER}
        case list(), list():
            if _all_strings(first, second):
                return replace_generated_lines(first, second)
            if len(first) == len(second):
                pairs = enumerate(zip(first, second, strict=True))
                return [_replace_differences((*path, f"[{number}]"), *both, secret) for number, both in pairs]
        case str(), str():
            if secret and _is_value(path):
                first, second = _decoded(first) or first, _decoded(second) or second
            if _has_lines(first, second):
                return "\n".join(replace_generated_lines(split_logical_lines(first), split_logical_lines(second)))
    return GENERATED_PLACEHOLDER


@dataclass(slots=True)
class _LiveMerge:
    """A merge of two renders with the live object. `kept` lists the fields that keep their live value."""

    secret: bool
    kept: list[str] = field(default_factory=list)

    def value(self, path: _Path, first: Any, second: Any, live: Any) -> Any:
        if _same(first, second) or live is MISSING:
            return first
        match first, second, live:
            case dict(), dict(), dict():
                return self._map(path, first, second, live)
            case list(), list(), list():
                return self._list(path, first, second, live)
            case str(), str(), str():
                return self._text(path, first, second, live)
        if _kind(live) in (_kind(first), _kind(second)):
            return self._whole(path, first, live)
        return first

    def _whole(self, path: _Path, first: Any, live: Any) -> Any:
        """Return the whole live value, or the rendered one if the live value could hide a security-relevant change."""
        if isinstance(live, (dict, list)) and (not _NEVER_WHOLE.isdisjoint(path) or _holds_never_whole(live)):
            return first
        return self._kept(path, first, live)

    def _kept(self, path: _Path, first: Any, live: T) -> T:
        if not _same(first, live):
            self.kept.append("".join(path))
        return live

    def _map(self, path: _Path, first: dict[str, Any], second: dict[str, Any], live: dict[str, Any]) -> Any:
        only_first = [key for key in first if key not in second]
        only_second = [key for key in second if key not in first]
        generated_keys = _find_generated_keys(only_first, only_second, first.keys() | second.keys(), live)
        result = {}
        for key in first | second:
            step = (*path, f".{key}")
            if key in first and key in second:
                result[key] = self.value(step, first[key], second[key], live.get(key, MISSING))
            elif not generated_keys and key in live:
                result[key] = self._whole(step, first.get(key, MISSING), live[key])
            elif not generated_keys and key in first and only_second:
                # Keep the generated key, because no later render would add it.
                result[key] = first[key]
        if generated_keys:
            partners = zip(
                _by_value(first, only_first),
                _by_value(second, only_second),
                _by_value(live, generated_keys),
                strict=True,
            )
            for key, other, live_key in partners:
                step, before = (*path, f".{live_key}"), len(self.kept)
                result[live_key] = self.value(step, first[key], second[other], live[live_key])
                if "".join(step) not in self.kept[before:]:
                    self._kept(step, MISSING, result[live_key])
        return {key: value for key, value in result.items() if value is not MISSING}

    def _list(self, path: _Path, first: list[Any], second: list[Any], live: list[Any]) -> Any:
        if _all_strings(first, second, live):
            lines, kept = preserve_generated_lines(first, second, live)
            # In an RBAC rule, only resourceNames can be generated.
            can_keep = ".rules" not in path or path[-1] == ".resourceNames"
            return (self._kept(path, first, lines) if can_keep else first) if kept else lines
        fields = find_key_fields(first, second, live)
        if fields:
            partners = _by_key(fields, first, second, live)
            steps = [format_list_item_key(fields, element) for element in first]
        else:
            # Items beyond the end of the other render stay as rendered.
            partners = [
                (
                    second[position] if position < len(second) else element,
                    live[position] if position < len(live) else MISSING,
                )
                for position, element in enumerate(first)
            ]
            steps = [f"[{number}]" for number in range(len(first))]
        each = zip(steps, first, partners, strict=True)
        return [self.value((*path, step), element, *others) for step, element, others in each]

    def _text(self, path: _Path, first: str, second: str, live: str) -> str:
        if self.secret and _is_value(path):
            decoded = [_decoded(text) for text in (first, second, live)]
            contents = [text for text in decoded if text is not None]
            if len(contents) == len(decoded):
                content = self._content(path, *contents)
                return live if content == contents[-1] else base64.b64encode(content.encode()).decode()
        return self._content(path, first, second, live)

    def _content(self, path: _Path, first: str, second: str, live: str) -> str:
        if not _has_lines(first, second, live):
            return self._kept(path, first, live)
        lines, kept = preserve_generated_lines(
            split_logical_lines(first), split_logical_lines(second), split_logical_lines(live)
        )
        text = "\n".join(lines)
        return self._kept(path, first, text) if kept else text


def _same(first: Any, second: Any) -> bool:
    return _kind(first) == _kind(second) and first == second


def _kind(value: Any) -> str:
    return "number" if type(value) in (int, float) else type(value).__name__


def _has_lines(*texts: str) -> bool:
    """Return True if any string has multiple lines, ignoring trailing newlines."""
    return any("\n" in text.rstrip("\n") for text in texts)


def _all_strings(*lists: list[Any]) -> bool:
    return all(isinstance(element, str) for items in lists for element in items)


def _is_value(path: _Path) -> bool:
    """Return True for the path of a base64-encoded Secret value."""
    return len(path) == 2 and path[0] == ".data"


def _decoded(text: str) -> str | None:
    try:
        return base64.b64decode("".join(text.split()), validate=True).decode()
    except (binascii.Error, ValueError):
        return None


def _holds_never_whole(value: Any) -> bool:
    match value:
        case dict():
            named = (
                (f".{key}" in _NEVER_WHOLE and isinstance(item, (dict, list)), item) for key, item in value.items()
            )
            return any(never or _holds_never_whole(item) for never, item in named)
        case list():
            return any(_holds_never_whole(item) for item in value)
    return False


def _find_generated_keys(
    only_first: list[str], only_second: list[str], known: Collection[str], live: dict[str, Any]
) -> list[str]:
    """Return the live keys that correspond to generated keys, or an empty list if the match is ambiguous."""
    others = [key for key in live if key not in known]
    same_count = len(only_first) == len(only_second) == len(others)
    return others if same_count and live.keys().isdisjoint({*only_first, *only_second}) else []


def _by_value(values: dict[str, Any], keys: list[str]) -> list[str]:
    """Sort keys by their values, so that entries with equal values line up."""
    return sorted(keys, key=lambda key: canonical_json(values[key]))


def _by_key(
    fields: tuple[str, ...], first: list[dict[str, Any]], second: list[dict[str, Any]], live: list[dict[str, Any]]
) -> list[tuple[Any, Any]]:
    """Return the matching items of the second render and of the live list for each item of the first render."""
    keys = [get_list_item_key(fields, element) for element in first]
    others = {get_list_item_key(fields, element): element for element in second}
    known = {get_list_item_key(fields, element): element for element in live}
    only_first = [key for key in keys if key not in others]
    only_second = [element for key, element in others.items() if key not in set(keys)]
    unmatched = [element for key, element in known.items() if key not in set(keys) & others.keys()]
    partners = iter(
        zip(only_second, unmatched, strict=True) if len(only_first) == len(only_second) == len(unmatched) else []
    )
    return [
        (others[key], known.get(key, MISSING)) if key in others else next(partners, (element, MISSING))
        for key, element in zip(keys, first, strict=True)
    ]


def pair_objects(objects: Sequence[BundleObject], second_render: Sequence[BundleObject]) -> list[BundleObject]:
    """Set `second_render` on each object that differs between the two renders."""
    others = {item.key: item.manifest for item in second_render}
    return [
        item if others.get(item.key, item.manifest) == item.manifest else replace(item, second_render=others[item.key])
        for item in objects
    ]


def find_generated_name_objects(
    objects: Sequence[BundleObject], second_render: Sequence[BundleObject]
) -> list[BundleObject]:
    """Return the objects whose key is not in the second render."""
    known = {item.key for item in second_render}
    return [item for item in objects if item.key not in known]


def pair_hooks(hooks: Sequence[BundleObject], second_render: Sequence[BundleObject]) -> list[BundleObject]:
    """Set `second_render` on each hook that differs. Match by position, because hook names are often generated."""
    others = _index_by_position(second_render)
    paired = []
    for position, hook in _index_by_position(hooks).items():
        second = others.get(position, hook).manifest
        paired.append(hook if second == hook.manifest else replace(hook, second_render=second))
    return paired


def _index_by_position(hooks: Sequence[BundleObject]) -> dict[tuple[str, str, int], BundleObject]:
    seen: Counter[tuple[str, str]] = Counter()
    positions = {}
    for hook in hooks:
        seen[hook.key.kind, hook.source] += 1
        positions[hook.key.kind, hook.source, seen[hook.key.kind, hook.source]] = hook
    return positions


def build_stable_manifests(objects: Sequence[BundleObject], second_render: Sequence[BundleObject]) -> list[Manifest]:
    """Return the manifests with placeholders for all generated values, including generated names."""
    others = {item.key: item.manifest for item in second_render}
    unmatched: dict[tuple[str, str, str], list[Manifest]] = defaultdict(list)
    for other in find_generated_name_objects(second_render, objects):
        unmatched[other.key.group, other.key.kind, other.key.namespace].append(other.manifest)
    manifests = []
    for item in objects:
        second = others.get(item.key)
        candidates = unmatched[item.key.group, item.key.kind, item.key.namespace]
        if second is None and candidates:
            second = candidates.pop(0)
        manifests.append(replace_generated_values(item.manifest, second))
    return manifests
