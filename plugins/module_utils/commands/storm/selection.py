"""Find the add-ons and the live workloads that the user selected for a shutdown."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass

from ...addon.resource import AddonResource
from ...common.errors import AddonError, OptionError
from ...common.names import OWNER_LABEL
from ...common.reasons import Code, Reason
from ...common.text import format_list
from ...k8s.api.cluster import Cluster
from ...k8s.api.discovery import ApiResource, Discovery, build_api_path
from ...k8s.manifest.objects import Manifest, ObjectKey, as_dict
from ..session import build_unknown_addon_error
from .pods import Pod
from .report import Item, Outcome, State
from .switch import has_switch

_INFRASTRUCTURE_CATEGORIES = frozenset({"storage", "network", "networking", "dns"})


@dataclass(frozen=True, slots=True)
class Selection:
    """The user's choice.

    Attributes:
        names: The add-ons to stop, whatever their category.
        select_all: Also stop all other add-ons, except infrastructure and `keep`.
        workloads: Other workloads to stop, as `KIND/NAMESPACE/NAME`.
    """

    names: tuple[str, ...] = ()
    select_all: bool = False
    keep: tuple[str, ...] = ()
    workloads: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Candidate:
    """A selected workload. `is_listed` is True if the user named the workload itself."""

    key: ObjectKey
    resource: ApiResource
    live: Manifest
    addon: str
    is_listed: bool = False


@dataclass(frozen=True, slots=True)
class Scope:
    """All Addon resources by name, and the names of the add-ons to stop."""

    addons: Mapping[str, AddonResource]
    stopped: Collection[str]

    @property
    def selected(self) -> list[AddonResource]:
        """The add-ons to stop."""
        return [addon for name, addon in self.addons.items() if name in self.stopped]

    def is_infrastructure(self, name: str) -> bool:
        """Return True if the name is that of a storage, network or DNS add-on."""
        return name in self.addons and _is_infrastructure(self.addons[name])

    def list_other_workloads(self, discovery: Discovery) -> set[ObjectKey]:
        """List the workloads in the inventories of the add-ons that keep running."""
        others = (addon for name, addon in self.addons.items() if name not in self.stopped)
        keys = (key for addon in others for key in addon.inventory.entries)
        return {key for key in keys if (resource := discovery.find_preferred(*key.group_kind)) and has_switch(resource)}

    def find_pvc_users(self, pods: Iterable[Pod], listed: Collection[ObjectKey] = ()) -> dict[ObjectKey, str]:
        """Map the owner of each selected pod that uses a PVC to its add-on.

        A pod is selected if an add-on to stop or a `listed` workload owns it. Some operators set no ownerReferences, so
        a pod of no add-on also counts if it is in the namespace of an add-on to stop.
        """
        owners = dict.fromkeys(listed, "") | {
            key: name for name, addon in self.addons.items() for key in addon.inventory.entries
        }
        namespaces = {addon.spec.get("namespace"): addon.name for addon in self.selected}
        users = {}
        for pod in (pod for pod in pods if pod.claims):
            key = next((key for key in pod.lineage if key in owners), pod.lineage[-1])
            addon = owners.get(key, namespaces.get(key.namespace, ""))
            if addon in self.stopped or key in listed:
                users[key] = addon
        return users


def select_addons(selection: Selection, addons: Mapping[str, AddonResource]) -> tuple[list[str], list[Item]]:
    """Return the add-ons to stop, and an item for each add-on that is unknown or keeps running.

    An unknown name does not stop the shutdown, because a storm script with one outdated name must still protect the
    other add-ons.

    Raises:
        OptionError: Nothing is selected, or `keep` is invalid. A mistake there would stop an add-on that is needed.
    """
    if not (selection.names or selection.select_all or selection.workloads):
        raise OptionError("nothing is selected", hint="set addon_name or addon_storm_workloads, or set addon_all=true")
    for name in selection.keep:
        if name not in addons:
            error = build_unknown_addon_error(name, addons)
            error.message += ", so nothing was stopped"
            raise error.with_context(subject="addon_storm_keep")
        if name in selection.names:
            raise OptionError("it is in both addon_name and addon_storm_keep", addon=name, hint="remove it from one")
    unknown = [name for name in selection.names if name not in addons]
    items = [Item(name, "", Outcome.from_error(build_unknown_addon_error(name, addons))) for name in unknown]
    stopped = {*selection.names} & addons.keys()
    for name in sorted(addons.keys() - stopped) if selection.select_all else []:
        if name in selection.keep:
            items.append(Item(name, "", Outcome(State.SKIPPED, Reason(Code.EXCLUDED))))
        elif _is_infrastructure(addons[name]):
            reason = Reason(Code.INFRASTRUCTURE, category=addons[name].spec["category"])
            items.append(Item(name, "", Outcome(State.SKIPPED, reason)))
        else:
            stopped.add(name)
    return sorted(stopped), items


def read_addon_workloads(cluster: Cluster, addons: list[AddonResource]) -> tuple[list[Candidate], list[Item]]:
    """Return the workloads in the inventories of add-ons, and an item for each workload that cannot be read."""

    def read(target: tuple[str, ObjectKey, ApiResource]) -> Candidate | Item | None:
        addon, key, resource = target
        try:
            live = cluster.client.get_or_none(build_api_path(resource, key.namespace, key.name))
        except AddonError as error:
            return Item(addon, str(key), Outcome.from_error(error))
        # An inventory can still list an object that another add-on has taken over.
        return Candidate(key, resource, live, addon) if live and _get_addon_label(live) in ("", addon) else None

    targets = [
        (addon.name, key, resource)
        for addon in addons
        for key, entry in addon.inventory.entries.items()
        if (resource := cluster.discovery.find_or_preferred(key.group, entry.version, key.kind))
        and has_switch(resource)
    ]
    return _partition(cluster.map_parallel(read, targets))


def read_listed_workloads(cluster: Cluster, references: tuple[str, ...]) -> tuple[list[Candidate], list[Item]]:
    """Return the workloads that the user listed, and an item for each reference that is not a live workload."""

    def read(reference: str) -> Candidate | Item:
        try:
            resource, key = parse_reference(reference, cluster.discovery)
            if not (live := cluster.client.get_or_none(build_api_path(resource, key.namespace, key.name))):
                raise _build_reference_error("the workload does not exist", "correct addon_storm_workloads")
        except AddonError as error:
            return Item("", reference, Outcome.from_error(error))
        return Candidate(key, resource, live, _get_addon_label(live), is_listed=True)

    return _partition(cluster.map_parallel(read, references))


def format_reference(key: ObjectKey) -> str:
    """Return the reference that `parse_reference` parses to this key."""
    return "/".join(filter(None, [f"{key.kind}.{key.group}", key.namespace, key.name]))


def parse_reference(reference: str, discovery: Discovery) -> tuple[ApiResource, ObjectKey]:
    """Parse `KIND/NAMESPACE/NAME`, or `KIND/NAME` for a cluster-scoped kind.

    As in kubectl, the kind can be in any case, in the plural, and followed by its API group.

    Raises:
        OptionError: The reference is malformed, or its kind is unknown, ambiguous or not a workload.
    """
    kind, *names = reference.split("/")
    name, _, group = kind.lower().partition(".")
    matches = {
        f"{resource.kind}.{resource.group}".rstrip("."): resource
        for resource in reversed(discovery.resources)
        if name in (resource.kind.lower(), resource.plural) and group in ("", resource.group)
    }
    usable = {title: resource for title, resource in matches.items() if has_switch(resource)}
    format_hint = "use the format KIND/NAMESPACE/NAME, such as StatefulSet/shop/database"
    if not matches:
        raise _build_reference_error(f'the cluster does not serve the kind "{kind}"', format_hint)
    if not usable:
        raise _build_reference_error("this kind has no scale subresource", "stop the workload manually")
    if len(usable) > 1:
        raise _build_reference_error("the kind is ambiguous", f"use one of {format_list(sorted(usable), 5)}")
    [resource] = usable.values()
    if len(names) != 1 + resource.namespaced or not all(names):
        raise _build_reference_error("invalid workload reference", format_hint)
    return resource, ObjectKey(resource.group, resource.kind, names[0] if resource.namespaced else "", names[-1])


def _is_infrastructure(addon: AddonResource) -> bool:
    return str(addon.spec.get("category", "")).lower() in _INFRASTRUCTURE_CATEGORIES


def _build_reference_error(message: str, hint: str) -> OptionError:
    return OptionError(message, hint=hint, code=Code.UNKNOWN_WORKLOAD)


def _get_addon_label(manifest: Manifest) -> str:
    return str(as_dict(manifest["metadata"].get("labels")).get(OWNER_LABEL, ""))


def _partition(results: list[Candidate | Item] | list[Candidate | Item | None]) -> tuple[list[Candidate], list[Item]]:
    candidates = [result for result in results if isinstance(result, Candidate)]
    return candidates, [result for result in results if isinstance(result, Item)]
