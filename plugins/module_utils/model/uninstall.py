"""What an uninstall goes by in the place of a source, and what it tells besides what is deleted and what is kept."""

from __future__ import annotations

from dataclasses import dataclass, field

from .objects import Manifest, ObjectKey


@dataclass(frozen=True, slots=True)
class InstalledObject:
    """An object of the applied version; ``blockers`` are those that it was applied after, and is deleted before."""

    key: ObjectKey
    version: str
    blockers: list[ObjectKey] = field(default_factory=list)


@dataclass(slots=True)
class Footprint:
    """What a version of an add-on put into the cluster.

    ``hooks`` are those of all events: they tell where to look for what hooks left. ``confidential`` are objects with
    secret values, which the log of a delete hook may repeat when the objects themselves are gone. ``unsaved`` are
    those for which there was no room: then nothing is shown of what a hook holds or says.
    """

    objects: list[InstalledObject] = field(default_factory=list)
    hooks: list[ObjectKey] = field(default_factory=list)
    confidential: list[Manifest] = field(default_factory=list)
    unsaved: list[ObjectKey] = field(default_factory=list)

    @property
    def unmaskable(self) -> str:
        """Why not all secret values are known, empty when they are."""
        return f"{self.unsaved[0]} was too large to be saved for masking" if self.unsaved else ""


@dataclass(slots=True)
class UninstallReport:
    """What whoever uninstalls has to know.

    ``dependents`` are the add-ons that still depend on this one. ``finalizers`` say which objects are waited for, and
    which will hang. ``leftovers`` are the objects that hooks left, which stay.
    """

    dependents: list[str] = field(default_factory=list)
    finalizers: list[str] = field(default_factory=list)
    leftovers: list[str] = field(default_factory=list)

    def lines(self) -> list[str]:
        return [
            *(f"still depended on by add-on {name}" for name in self.dependents),
            *self.finalizers,
            *(f"stays: {title} (left by a hook)" for title in self.leftovers),
        ]
