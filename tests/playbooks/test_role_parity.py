"""The role and the in-process driver call the same modules in the same order, with the same results."""

from __future__ import annotations

from collections.abc import Callable

from tests.support.ansible_driver import Ansible
from tests.support.engine import Engine
from tests.support.hook_objects import ALL_EVENTS, hook
from tests.support.kube import Kube
from tests.support.objects import config_map, namespace
from tests.support.summary import Step


def prepare_every_branch(engine: Engine, kube: Kube, prefix: str) -> None:
    """Set up one add-on for each branch that the next sync can take in the role."""
    repository, settings = engine.repository, config_map("settings")
    hooks = hook(config_map("hook"), ALL_EVENTS)
    repository.addon(f"{prefix}-removed", settings)
    repository.addon(f"{prefix}-uninstalled", settings, hooks)
    repository.addon(f"{prefix}-needed", settings)
    repository.addon(f"{prefix}-dependent", settings, dependsOn=[f"{prefix}-needed"])
    engine.sync().assert_synced()

    repository.undefine(f"{prefix}-removed")
    for name in (f"{prefix}-uninstalled", f"{prefix}-needed"):
        kube.annotate_addon(name, uninstall=repository.undefine(name))
    repository.addon(f"{prefix}-hooks", settings, hooks)
    repository.addon(f"{prefix}-suspended", settings, suspend=True)
    repository.define(f"{prefix}-unrenderable", git={"path": "nowhere"})
    repository.addon(f"{prefix}-manual", settings, manualSync=True)
    repository.addon(f"{prefix}-rejected", config_map("settings", data={"invalid key": "value"}))
    kube.create(namespace(f"{prefix}-adopted"), config_map("settings", f"{prefix}-adopted", {"key": "other"}))
    repository.addon(f"{prefix}-adopted", settings, adopt=True)


def test_role_and_driver_call_the_same_steps(new_engine: Callable[[], Engine], kube: Kube) -> None:
    engine, ansible = new_engine(), Ansible(new_engine())
    prepare_every_branch(engine, kube, "parity-driver")
    prepare_every_branch(ansible.engine, kube, "parity-role")

    expected, actual = engine.sync(), ansible.run("sync")

    def renamed(name: str) -> str:
        return name.replace("parity-driver", "parity-role")

    assert actual.steps == [Step(step.module, renamed(step.addon), step.detail) for step in expected.steps]
    assert actual.phases == {renamed(name): phase for name, phase in expected.phases.items()}
    assert {name: actual.reason(name) for name in actual.addons} == {
        renamed(name): expected.reason(name) for name in expected.addons
    }
    assert "UnexpectedError" not in map(actual.reason, actual.addons)
    assert actual.changed == expected.changed
    assert actual.error.endswith(renamed(expected.error))
    assert {step.detail for step in actual.steps} >= {
        *(f"end {phase}" for phase in ("Synced", "Suspended", "OutOfSync", "Blocked", "Error")),
        *("remove", "pre-install", "post-install", "pre-delete", "post-delete"),
    }
    assert actual.stats["rescued"]
