"""Preserve the generated parts of a multi-line string or a list of strings.

Keeping the whole live value would block every change to a configuration file that has one generated line. Instead,
lines that are equal in both renders are applied, and each gap between them is filled from the live value. A gap is
located by the fixed part of its line, or else by the surrounding lines. A PEM block counts as one line, because two
certificates can share lines that a third one does not have.
"""

from __future__ import annotations

import difflib
import re
from collections import Counter
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass

GENERATED_PLACEHOLDER = "rendimiento.ai/generated"
"""The placeholder for a generated value. It is part of bundle digests and is never applied."""

_MAX_COMPARISONS = 20_000_000
"""The limit on line comparisons. Above it, only the common first and last lines are matched."""

_MAX_GAPS = 200
"""A string with more gaps than this counts as a single gap."""

_RANDOM = r"\w+/.~$%-"
"""The characters of a random word."""
_BEGINS_RANDOM = re.compile(rf"^[{_RANDOM}]*")
_ENDS_RANDOM = re.compile(rf"[{_RANDOM}]*$")
_BEGINS_PEM = re.compile(r"-----BEGIN ([^-\n]{1,60})-----\s")
_MAX_PEM_LENGTH = 65_536
_LAST_WORD = re.compile(r"[\w.-]*[^\w.-]+$")


@dataclass(frozen=True, slots=True)
class _Gap:
    """Lines that differ between the renders. A single line also has a common prefix and suffix."""

    first: tuple[str, ...]
    second: tuple[str, ...]
    prefix: str = ""
    suffix: str = ""

    @property
    def named(self) -> bool:
        return bool(re.search(r"\w", self.prefix + self.suffix))

    def is_in(self, line: str) -> bool:
        inside = len(line) > len(self.prefix) + len(self.suffix)
        return inside and line.startswith(self.prefix) and line.endswith(self.suffix)

    def taken_from(self, line: str) -> str | None:
        """Return the rendered line with the generated part of a changed live line, or None if they do not match."""
        before = None if "\n" in self.first[0] else _LAST_WORD.search(self.prefix)
        if not before or not re.search(r"\w", before[0]) or line.count(before[0]) != 1:
            return None
        start = line.index(before[0]) + len(before[0])
        end = line.find(self.suffix[0], start) if self.suffix else -1
        part = line[start:end] if end >= 0 else line[start:]
        return f"{self.prefix}{part}{self.suffix}" if part else None


def split_logical_lines(text: str) -> list[str]:
    """Split a string into lines, and keep each PEM block in one piece."""
    lines: list[str] = [""]
    position = 0

    def split(end: int | None) -> None:
        first, *others = text[position:end].split("\n")
        lines[-1] += first
        lines.extend(others)

    for begin in _BEGINS_PEM.finditer(text):
        ending = f"-----END {begin[1]}-----"
        end = text.find(ending, begin.end(), begin.end() + _MAX_PEM_LENGTH)
        if end >= 0 and begin.start() >= position:
            split(begin.start())
            position = end + len(ending)
            lines[-1] += text[begin.start() : position]
    split(None)
    return lines


def replace_generated_lines(first: list[str], second: list[str]) -> list[str]:
    """Replace each gap with a placeholder. The result does not depend on the order of the arguments."""
    # Sort the renders, because the matching of repeated lines depends on their order.
    template = _template(*sorted((first, second)))
    return [
        item if isinstance(item, str) else f"{item.prefix}{GENERATED_PLACEHOLDER}{item.suffix}" for item in template
    ]


def preserve_generated_lines(
    first: Sequence[str], second: Sequence[str], live: Sequence[str]
) -> tuple[list[str], bool]:
    """Return the first render with its gaps filled from `live`, and True if any gap was filled."""
    template = _template(first, second)
    filler = _Filler(template, live)
    lines: list[str] = []
    for number, item in enumerate(template):
        if isinstance(item, str):
            lines.append(item)
        else:
            lines += filler.found.get(number, item.first)
    return lines, bool(filler.found)


class _Filler:
    """A search for the gaps of a template in the live lines. `found` maps template indexes to live lines."""

    def __init__(self, template: Sequence[str | _Gap], live: Sequence[str]) -> None:
        self._template = template
        self._live = live
        self.found: dict[int, list[str]] = {}
        places = _pairs(template, live)
        self._free = set(range(len(live))) - {place for _number, place in places}
        regions = list(self._regions(places))
        for numbers, window in regions:
            self._by_name(numbers, window)
        for numbers, window in regions:
            self._by_name_elsewhere(numbers, window)
        for numbers, window in regions:
            self._by_position(numbers, window)

    def _regions(self, places: list[tuple[int, int]]) -> Iterator[tuple[list[int], range]]:
        """Yield the template indexes and the live range between each two matching lines."""
        number = place = -1
        for next_number, next_place in [*places, (len(self._template), len(self._live))]:
            numbers = list(range(number + 1, next_number))
            if any(isinstance(self._template[index], _Gap) for index in numbers):
                yield numbers, range(place + 1, next_place)
            number, place = next_number, next_place

    def _missing(self, numbers: list[int]) -> Iterator[tuple[int, _Gap]]:
        for number in numbers:
            item = self._template[number]
            if isinstance(item, _Gap) and number not in self.found:
                yield number, item

    def _take(self, number: int, places: Sequence[int], lines: list[str] | None = None) -> None:
        self.found[number] = [self._live[place] for place in places] if lines is None else lines
        self._free -= set(places)

    def _by_name(self, numbers: list[int], window: range) -> None:
        """Match gaps by prefix and suffix, in order, because several gaps can look alike."""
        start = window.start
        for number, gap in list(self._missing(numbers)):
            if gap.named:
                found = (place for place in range(start, window.stop) if gap.is_in(self._live[place]))
                place = next(found, None)
                if place is not None:
                    self._take(number, [place])
                    start = place + 1

    def _by_name_elsewhere(self, numbers: list[int], window: range) -> None:
        """Match gaps whose line was moved or edited, if there is exactly one candidate."""
        for number, gap in list(self._missing(numbers)):
            if not gap.named:
                continue
            moved = [place for place in sorted(self._free) if gap.is_in(self._live[place])]
            if len(moved) == 1:
                self._take(number, moved)
                continue
            near = {place: gap.taken_from(self._live[place]) for place in window if place in self._free}
            changed = [(place, line) for place, line in near.items() if line is not None]
            if len(changed) == 1:
                self._take(number, [changed[0][0]], [changed[0][1]])

    def _by_position(self, numbers: list[int], window: range) -> None:
        missing = list(self._missing(numbers))
        left = [place for place in window if place in self._free]
        pending = [number for number in numbers if number not in self.found]
        if len(pending) == len(missing) == 1:
            number, gap = missing[0]
            if left or not (gap.first and gap.second):
                self._take(number, left)
            return
        # Either the other lines between were changed, or they are new.
        for taking in (pending, [number for number, _gap in missing]):
            sizes = [self._size(number) for number in taking]
            if sum(sizes) == len(left):
                for number, size in zip(taking, sizes, strict=True):
                    if isinstance(self._template[number], _Gap):
                        self._take(number, left[:size])
                    left = left[size:]
                return

    def _size(self, number: int) -> int:
        item = self._template[number]
        return len(item.first) if isinstance(item, _Gap) else 1


def _template(first: Sequence[str], second: Sequence[str]) -> list[str | _Gap]:
    items: list[str | _Gap] = []
    start, other = 0, 0
    for place, other_place in [*_pairs(first, second), (len(first), len(second))]:
        items += _gaps(first[start:place], second[other:other_place])
        items += first[place : place + 1]
        start, other = place + 1, other_place + 1
    if sum(isinstance(item, _Gap) for item in items) > _MAX_GAPS:
        return [_Gap(tuple(first), tuple(second))]
    return items


def _gaps(first: Sequence[str], second: Sequence[str]) -> list[_Gap]:
    """Return one gap per line if every line has a label such as `password:`, or else a single gap."""
    if not first and not second:
        return []
    if len(first) == len(second):
        single = [_single(*lines) for lines in zip(first, second, strict=True)]
        if all(gap.named for gap in single):
            return single
    return [_Gap(tuple(first), tuple(second))]


def _single(first: str, second: str) -> _Gap:
    """Build the gap for one line, ignoring characters that two random words share by coincidence."""
    if "\n" in first and "\n" in second:
        begin, end = (first.split("\n")[place] for place in (0, -1))
        same = second.startswith(f"{begin}\n") and second.endswith(f"\n{end}")
        return _Gap((first,), (second,), f"{begin}\n" if same else "", f"\n{end}" if same else "")
    prefix = _ENDS_RANDOM.sub("", _common_start(first, second))
    ends = (line[len(prefix) :][::-1] for line in (first, second))
    suffix = _BEGINS_RANDOM.sub("", _common_start(*ends)[::-1])
    return _Gap((first,), (second,), prefix, suffix)


def _common_start(first: str, second: str) -> str:
    pairs = enumerate(zip(first, second, strict=False))
    return first[: next((place for place, (char, other) in pairs if char != other), min(len(first), len(second)))]


def _pairs(first: Sequence[Hashable], second: Sequence[Hashable]) -> list[tuple[int, int]]:
    """Return the index pairs of equal lines, in order."""
    head, limit = 0, min(len(first), len(second))
    while head < limit and first[head] == second[head]:
        head += 1
    tail = 0
    while tail < limit - head and first[-1 - tail] == second[-1 - tail]:
        tail += 1
    inside, other = first[head : len(first) - tail], second[head : len(second) - tail]
    found = [(place, place) for place in range(head)]
    counted = Counter(other)
    if sum(counted[line] for line in inside) * min(len(inside), len(other)) <= _MAX_COMPARISONS:
        for block in difflib.SequenceMatcher(None, inside, other, autojunk=False).get_matching_blocks():
            found += [(head + block.a + step, head + block.b + step) for step in range(block.size)]
    return found + [(len(first) - step, len(second) - step) for step in range(tail, 0, -1)]
