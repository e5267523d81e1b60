"""Helpers for uninstall tests. The ConfigMap `app` represents the add-on's software."""

from __future__ import annotations

from typing import Any

from tests.integration.prune.deletion import FINALIZER, is_intact
from tests.support.engine import Engine, Run
from tests.support.hook_objects import hook
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, custom_resource

STATE_NAMESPACE = "rendimiento-system"


def install(engine: Engine, name: str, *objects: Object, **fields: Any) -> None:
    engine.repository.addon(name, config_map("app"), *objects, **fields)
    engine.sync().assert_synced()


def is_running(kube: Kube, name: str) -> bool:
    return is_intact(kube, "configmap", "app", name)


def request_uninstall(engine: Engine, kube: Kube, name: str) -> None:
    """Annotate the Addon resource and remove the definition file, so that the next sync uninstalls the add-on."""
    kube.annotate_addon(name, uninstall=engine.repository.undefine(name))


def skip_hooks(kube: Kube, name: str) -> None:
    kube.patch("radd", name, {"spec": {"skipHooks": True}})


def instant_hook(name: str, event: str) -> Object:
    """Return a hook that needs no pod."""
    return hook(config_map(name), event)


def database(group: str, name: str, namespace: str | None = None) -> Object:
    """Return a custom resource with a finalizer."""
    manifest = custom_resource(group, "Database", name, namespace, size=1)
    manifest["metadata"]["finalizers"] = [FINALIZER]
    return manifest


def operations(run: Run) -> list[str]:
    """Return the hooks that the run created and the objects that it deleted, in order."""
    writes = run.requests.writes.on_objects
    return [f"{write.verb} {write.name}" for write in writes if write.verb in ("create", "delete") and write.code < 300]
