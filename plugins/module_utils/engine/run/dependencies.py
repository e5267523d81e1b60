"""Queries about the `dependsOn` relation between the add-ons of a run."""

from __future__ import annotations

from collections.abc import Collection

from ...addon.bundle import Bundle
from ...common.dag import find_reachable
from ...common.reasons import Code, Reason
from .context import AddonContext
from .workspace import Intent


def list_dependencies(addon: AddonContext) -> list[str]:
    """List the direct and indirect dependencies, nearest first. Add-ons with invalid definitions are included."""
    defined = {name for name, intent in addon.info.intents.items() if intent in (Intent.SYNC, Intent.EXCLUDE)}
    return list(find_reachable([addon.name], lambda name: _get_depends_on(addon, name) if name in defined else ()))[1:]


def list_dependents(addon: AddonContext) -> list[str]:
    """List the add-ons that have an Addon resource and depend directly on this one."""

    def get_depends_on(name: str) -> Collection[str]:
        if addon.info.intents.get(name) is Intent.SYNC:
            return _get_depends_on(addon, name)
        return addon.store.get(name).spec.get("dependsOn") or ()

    dependents = (name for name in sorted(addon.store.resources) if addon.name in get_depends_on(name))
    return [name for name in dependents if not addon.directory.load_result(name).resource_deleted]


def load_dependency_bundles(addon: AddonContext) -> list[Bundle]:
    """Load the bundles of all dependencies that were rendered."""
    return list(filter(None, map(addon.directory.load_bundle, list_dependencies(addon))))


def has_changed_dependency(addon: AddonContext) -> bool:
    """Return True if this run has changed a dependency."""
    return any(addon.directory.load_result(name).changed for name in list_dependencies(addon))


def find_failed_dependency(addon: AddonContext) -> Reason | None:
    """Return the reason to skip the add-on, if a direct dependency failed or was skipped in this run."""
    for name in addon.definition.depends_on:
        if addon.info.intents.get(name) is Intent.REJECT:
            return Reason(Code.DEPENDENCY_INVALID, addon=name)
        result = addon.directory.load_result(name)
        if result.phase == "Error":
            return Reason(Code.DEPENDENCY_FAILED, addon=name)
        if result.skip_reason:
            return Reason(Code.DEPENDENCY_SKIPPED, addon=name, detail=result.skip_reason)
    return None


def _get_depends_on(addon: AddonContext, name: str) -> Collection[str]:
    return addon.directory.load_definition(name).definition.depends_on
