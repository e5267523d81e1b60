"""The pause annotation and `suspend: true` stop the syncs of one add-on."""

from __future__ import annotations

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import config_map

PAUSED, SUSPENDED, RUNNING = (f"suspension-{name}" for name in ("paused", "suspended", "running"))


def test_paused_or_suspended_addon_is_not_changed_until_it_resumes(engine: Engine, kube: Kube) -> None:
    def write(name: str, version: str, *, suspend: bool = False) -> None:
        engine.repository.addon(name, config_map("settings", data={"version": version}), suspend=suspend)

    def state(name: str) -> tuple[str, str]:
        return kube.phase(name), kube.get("configmap", "settings", name)["data"]["version"]

    write(PAUSED, "1")
    write(SUSPENDED, "1")
    engine.sync().assert_synced()
    kube.annotate_addon(PAUSED, **{"paused": "true", "paused-reason": "storm"})
    write(PAUSED, "2")
    write(SUSPENDED, "2", suspend=True)
    write(RUNNING, "2")

    run = engine.sync().assert_succeeded()

    assert run.phases == {PAUSED: "Suspended", SUSPENDED: "Suspended", RUNNING: "Synced"}
    assert (run.reason(PAUSED), run.reason(SUSPENDED)) == (Code.PAUSED, Code.SUSPENDED)
    assert "storm" in run.message(PAUSED)
    assert {write.namespace or write.name for write in run.requests.on_objects.writes} == {RUNNING}
    assert (state(PAUSED), state(SUSPENDED), state(RUNNING)) == (
        ("Suspended", "1"),
        ("Suspended", "1"),
        ("Synced", "2"),
    )
    repeated = engine.sync()
    assert (repeated.changed, repeated.requests.writes) == (0, [])

    kube.annotate_addon(PAUSED, **{"paused": None, "paused-reason": None})
    write(PAUSED, "3")
    write(SUSPENDED, "3")
    engine.sync().assert_synced()

    assert state(PAUSED) == state(SUSPENDED) == ("Synced", "3")
