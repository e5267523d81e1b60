"""A rollback is a git revert, and the Addon resource records the history of syncs."""

from __future__ import annotations

import pytest

from tests.integration.gates.reviewed import Reviewed, assert_idle, assert_synced, hook_outcomes, versioned_hook
from tests.support.objects import deployment


@pytest.mark.long
def test_revert_is_an_upgrade_with_the_hooks_of_the_old_version(app: Reviewed) -> None:
    events = [f"{phase}-{action}" for phase in ("pre", "post") for action in ("install", "upgrade", "rollback")]
    for version in ("1", "2"):
        app.write(version, *(versioned_hook(event, version) for event in events))
        assert_synced(app.sync(app.review()))

    app.engine.repository.git("revert", "--no-edit", "HEAD")

    assert hook_outcomes(app.sync()) == ["pre-upgrade Succeeded", "post-upgrade Succeeded"]
    assert app.version == app.kube.get("configmap", "pre-upgrade", app.name)["data"]["version"] == "1"
    assert app.status["history"][0]["changes"] == {"update": 1, "hook": 2}


def test_history_records_a_repeated_failure_once_and_then_the_revert(app: Reviewed) -> None:
    repository = app.engine.repository
    app.write("1")
    good = repository.commit()
    assert_synced(app.sync())
    app.write("2", deployment("web", outcome="unready"), wait=1)
    bad = repository.commit()
    assert [app.sync().result.phase for _ in range(2)] == ["Error", "Error"]
    repository.git("revert", "--no-edit", "HEAD")
    assert_synced(app.sync())
    assert_idle(app.sync())

    reverted, failed, first = app.status["history"]

    assert [(entry["outcome"], entry["commit"], entry["changes"]) for entry in (reverted, failed, first)] == [
        ("Synced", repository.git("rev-parse", "HEAD"), {"update": 1, "prune": 1}),
        ("Error", bad, {"update": 1, "create": 1}),
        ("Synced", good, {"create": 2}),
    ]
    assert reverted["digest"] == first["digest"] != failed["digest"]
    assert f"Deployment {app.name}/web" in failed["message"]
    assert first["time"] <= failed["time"] <= reverted["time"]
    assert len({reverted["run"], failed["run"], first["run"]}) == 3
    assert app.version == "1"
