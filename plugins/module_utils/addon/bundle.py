"""The bundle: the rendered objects and hooks of one add-on, with the digests that identify them."""

from __future__ import annotations

from dataclasses import dataclass, field

from ..k8s.manifest.objects import Manifest, ObjectKey, get_object_key, split_api_version


@dataclass(frozen=True, slots=True)
class InstalledObject:
    """An object of the applied revision. An uninstall deletes the object before its `dependencies`."""

    key: ObjectKey
    version: str
    dependencies: list[ObjectKey] = field(default_factory=list)


@dataclass(slots=True)
class Footprint:
    """The objects that one revision of an add-on created, saved for an uninstall after the source is removed.

    Attributes:
        hooks: The hooks of all events, for finding leftover hook objects.
        secret_objects: The objects with secret values, for redacting the logs of delete hooks.
        unsaved: The objects with secret values that were too large to save. If there are any, hook output is hidden.
    """

    objects: list[InstalledObject] = field(default_factory=list)
    hooks: list[ObjectKey] = field(default_factory=list)
    secret_objects: list[Manifest] = field(default_factory=list)
    unsaved: list[ObjectKey] = field(default_factory=list)

    @property
    def unredactable_reason(self) -> str:
        """An explanation if some secret values are unknown, or else an empty string."""
        return f"{self.unsaved[0]} was too large to save for redaction" if self.unsaved else ""


@dataclass(frozen=True, slots=True)
class UninstallReport:
    """The side effects of an uninstall.

    Attributes:
        dependents: The add-ons that still depend on this one.
        finalizers: A message for each object whose finalizers delay or block its deletion.
        leftovers: The objects that hooks created and that the uninstall keeps.
    """

    dependents: list[str] = field(default_factory=list)
    finalizers: list[str] = field(default_factory=list)
    leftovers: list[str] = field(default_factory=list)

    def format_lines(self) -> list[str]:
        """Return one line per side effect."""
        return [
            *(f"add-on {name} still depends on this add-on" for name in self.dependents),
            *self.finalizers,
            *(f"keep: {title} (created by a hook)" for title in self.leftovers),
        ]


@dataclass(frozen=True, slots=True)
class BundleObject:
    """A rendered object.

    Attributes:
        source: The location in the source, such as `web/app.yaml, document 2`.
        auto_created: True for the Namespace of `createNamespace`, which is left unchanged if it already exists.
        second_render: The object from a second render of the same input, if it differs because of generated values.
    """

    manifest: Manifest
    source: str
    auto_created: bool = False
    second_render: Manifest | None = None

    @property
    def key(self) -> ObjectKey:
        """The object's identity."""
        return get_object_key(self.manifest)

    @property
    def version(self) -> str:
        """The API version without the group."""
        return split_api_version(self.manifest["apiVersion"])[1]


@dataclass(slots=True)
class Bundle:
    """A rendered add-on. The bundle of an uninstall has only delete hooks and a `footprint`.

    Attributes:
        revision: The chart name and version, or the short commit ID.
        digest: A keyed hash of `objects` and `hooks`.
        render_key: A keyed hash of all inputs of the render.
        commands_run: The helm and kustomize commands that the render ran.
        used_cluster: True if the chart could query the cluster, in which case another render may differ.
        addon_resource_version: The resourceVersion of the Addon resource, if the render depends on it.
        incomplete_reason: The reason why objects may be missing, if any. Either a chart that queries the cluster was
            rendered offline, or the delete hooks of an uninstall are unknown.
        test_hooks: The hooks whose only event is `test`.
        source_key: A keyed hash of the render inputs other than the cluster state and `.Release.IsInstall`. Set only
            for a chart that has hooks and uses either of those two inputs.
        install_key: For a chart that uses `.Release.IsInstall`, a keyed hash of the chart and its values.
        render_as_install: True if the chart was adopted as a first install. This lasts until `install_key` changes.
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
    commands_run: list[str] = field(default_factory=list)
    used_cluster: bool = False
    addon_resource_version: str | None = None
    incomplete_reason: str = ""
    test_hooks: list[BundleObject] = field(default_factory=list)
    source_key: str = ""
    install_key: str = ""
    render_as_install: bool = False
    footprint: Footprint = field(default_factory=Footprint)

    def list_manifests(self) -> list[Manifest]:
        """Return the manifests of all objects and hooks, and the `secret_objects` of the footprint."""
        return [
            item.manifest for item in [*self.objects, *self.hooks, *self.test_hooks]
        ] + self.footprint.secret_objects

    def is_same_version(self, digest: str, source_key: str) -> bool:
        """Return True if the digest or the source key identifies this version of the add-on."""
        return digest == self.digest or (bool(source_key) and source_key == self.source_key)

    def get_object_keys(self) -> set[ObjectKey]:
        """Return the keys of the objects, without hooks."""
        return {item.key for item in self.objects}
