"""`addon_pause` and its playbooks change only the annotations of the selected Addon resources."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.resource import AddonResource
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.session import Session
from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import STORM_ANNOTATION
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_pause
from tests.support.ansible_driver import Ansible
from tests.support.audit import Audit
from tests.support.engine import Engine
from tests.support.kube import Kube

FIRST, SECOND = NAMES = ["pause-first", "pause-second"]


@pytest.fixture(autouse=True)
def addon_resources(kube: Kube) -> Iterator[None]:
    for name in NAMES:
        spec = {"namespace": name, "git": {"path": name}, "suspend": name == SECOND}
        kube.create(
            {"apiVersion": "rendimiento.ai/v1alpha1", "kind": "Addon", "metadata": {"name": name}, "spec": spec}
        )
    yield
    for name in NAMES:
        kube.delete("radd", name)


def get_annotations(kube: Kube, name: str) -> dict[str, str]:
    return dict(kube.addon(name)["metadata"].get("annotations", {}))


def test_pauses_and_resumes_once(engine: Engine, kube: Kube) -> None:
    paused = engine.call(addon_pause, name=f"{FIRST}, {SECOND}", reason="disk", end_time="2h")

    details = paused["addons"][FIRST]
    user = kube.kubectl("auth", "whoami", "-o", "jsonpath={.status.userInfo.username}")
    assert (paused["changed"], details["paused"], details["user"]) == (True, True, user)
    assert get_annotations(kube, FIRST) == {
        "rendimiento.ai/paused": "true",
        "rendimiento.ai/paused-reason": "disk",
        "rendimiento.ai/paused-by": user,
        "rendimiento.ai/paused-at": details["since"],
        "rendimiento.ai/paused-until": details["until"],
    }
    assert not engine.call(addon_pause, name=NAMES, reason="disk", end_time="2h", started_by="job 2")["changed"]

    # `kubectl annotate` removes the pause but leaves its details.
    kube.annotate_addon(FIRST, paused=None)
    resumed = engine.call(addon_pause, name=NAMES, state="absent")

    assert resumed["changed"]
    assert ["suspend: true" in line for line in resumed["report"]] == [False, True]
    assert get_annotations(kube, FIRST) == get_annotations(kube, SECOND) == {}
    assert not engine.call(addon_pause, name=NAMES, state="absent")["changed"]


def test_check_mode_shows_diff_and_writes_nothing(engine: Engine, audit: Audit) -> None:
    mark = audit.mark()
    result = engine.call(addon_pause, check=True, diff=True, all=True, started_by="job 1")

    diffs = {diff["after_header"]: diff["after"] for diff in result["diff"]}
    assert result["changed"]
    assert all("paused-by: job 1" in diffs[f"Addon {name}"] for name in NAMES)
    assert not audit.since(mark).writes


@pytest.mark.parametrize(
    ("options", "code", "detail"),
    [
        ({"name": [FIRST, "pause-secnod"]}, Code.UNKNOWN_ADDON, SECOND),
        ({"name": [""]}, Code.INVALID_OPTION, "addon_name"),
        ({"name": [FIRST], "all": True}, Code.INVALID_OPTION, "addon_all"),
        ({"name": [FIRST], "end_time": "soon"}, Code.INVALID_OPTION, "soon"),
        ({"name": [FIRST], "end_time": "2001-01-01T00:00:00Z"}, Code.INVALID_OPTION, "2001"),
    ],
)
def test_invalid_input_changes_nothing(
    engine: Engine, kube: Kube, options: dict[str, Any], code: Code, detail: str
) -> None:
    result = engine.call(addon_pause, **options)
    assert (result["reason"], detail in result["msg"]) == (code, True)
    assert get_annotations(kube, FIRST) == {}


def test_does_not_resume_addon_in_storm(engine: Engine, kube: Kube) -> None:
    kube.annotate_addon(FIRST, paused="true")
    kube.annotate_addon(SECOND, paused="true", storm="resume")

    named = engine.call(addon_pause, name=NAMES, state="absent")
    everything = engine.call(addon_pause, check=True, all=True, state="absent")

    assert named["reason"] == Code.HELD_BY_STORM
    assert get_annotations(kube, FIRST) == {"rendimiento.ai/paused": "true"}
    assert [everything["addons"][name]["paused"] for name in NAMES] == [False, True]
    assert SECOND in everything["warnings"][0]


@pytest.mark.parametrize(("state", "role"), [("present", "keep-paused"), ("absent", "resume")])
def test_notices_storm_that_starts_before_write(
    engine: Engine, kube: Kube, monkeypatch: pytest.MonkeyPatch, state: str, role: str
) -> None:
    list_addons = Session.list_addons

    def list_then_start_storm(session: Session) -> dict[str, AddonResource]:
        resources = list_addons(session)
        kube.annotate_addon(FIRST, paused="true", storm="resume")
        return resources

    kube.annotate_addon(FIRST, **{"paused-reason": "left behind"})
    monkeypatch.setattr(Session, "list_addons", list_then_start_storm)
    engine.call(addon_pause, name=[FIRST], state=state)

    annotations = get_annotations(kube, FIRST)
    assert (annotations["rendimiento.ai/paused"], annotations[STORM_ANNOTATION]) == ("true", role)


@pytest.mark.long
def test_playbooks_accept_strings_and_unanswered_survey_questions(ansible: Ansible, kube: Kube) -> None:
    variables: dict[str, Any] = {"name": ",".join(NAMES), "all": "", "until": "", "reason": "disk"}

    assert ansible.run("pause", **variables).assert_succeeded().changed == 1
    assert get_annotations(kube, SECOND)["rendimiento.ai/paused-reason"] == "disk"

    assert ansible.run("resume", **variables).assert_succeeded().changed == 1
    assert get_annotations(kube, SECOND) == {}
