"""What a render of one add-on yields: its objects, its hooks apart, and the digests that identify them."""

from __future__ import annotations

from dataclasses import dataclass, field

from ..k8s.manifest.objects import Manifest, ObjectKey, key_of, split_api_version

# What an uninstall goes by in the place of a source, and what it tells besides what is deleted and what is kept.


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


@dataclass(frozen=True, slots=True)
class BundleObject:
    """One object as it will be sent, unless the plan has another body for it.

    ``source`` is where it was read, for messages (``web/app.yaml, document 2``). ``generated`` marks the Namespace
    of ``createNamespace``: it is made when it is missing and left alone when somebody else made it. ``second`` is the
    same object as a second render of the same input made it, where that differs: those fields were made up.
    """

    manifest: Manifest
    source: str
    generated: bool = False
    second: Manifest | None = None

    @property
    def key(self) -> ObjectKey:
        return key_of(self.manifest)

    @property
    def version(self) -> str:
        return split_api_version(self.manifest["apiVersion"])[1]


@dataclass(slots=True)
class Bundle:
    """A rendered add-on.

    ``commit`` is the commit its source was read at, ``revision`` what people call it: a chart's name and version, or a
    short commit. ``digest`` is a keyed hash over objects and hooks; ``render_key`` one over everything that went into
    the render. ``started`` names the calls of helm and kustomize that it took. ``connected`` tells that the chart could
    ask the cluster, so that another cluster, or another time, may render something else. ``record_version`` is that of
    the add-on's record, ``None`` when no other record would make another render. ``incomplete`` says why the chart had
    to be rendered without the cluster that it asks, empty when it was not: what is not in such a bundle may still be in
    the source. ``tests`` are the hooks that have no other event than that, and no part of the digest.

    ``source_key`` is set for a chart that renders something else once it is installed, since it looks at the cluster or
    at ``.Release.IsInstall``: a keyed hash over all else that went into the render.

    ``install_key`` is set for a chart that looks at ``.Release.IsInstall``: a keyed hash over chart and values. With
    ``stays_install`` it was taken over as an installation, and is rendered as one while that key stays.

    That of an uninstall has no objects, the delete hooks of the applied version, and its ``footprint``; it is
    ``incomplete`` when these hooks are not known.
    """

    name: str
    source_kind: str
    commit: str
    revision: str
    digest: str
    render_key: str
    objects: list[BundleObject] = field(default_factory=list)
    hooks: list[BundleObject] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    from_cache: bool = False
    started: list[str] = field(default_factory=list)
    connected: bool = False
    record_version: str | None = None
    incomplete: str = ""
    tests: list[BundleObject] = field(default_factory=list)
    source_key: str = ""
    install_key: str = ""
    stays_install: bool = False
    footprint: Footprint = field(default_factory=Footprint)

    def manifests(self) -> list[Manifest]:
        """All that was rendered, hooks too."""
        return [item.manifest for item in [*self.objects, *self.hooks, *self.tests]] + self.footprint.confidential

    def is_render_of(self, digest: str, source_key: str) -> bool:
        """Whether this is the same version of the add-on as the bundle that had these."""
        return digest == self.digest or (bool(source_key) and source_key == self.source_key)

    def keys(self) -> set[ObjectKey]:
        return {item.key for item in self.objects}
