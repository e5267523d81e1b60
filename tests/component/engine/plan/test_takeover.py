"""Tests for migrating and repairing field ownership before an apply."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import ClusterError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.takeover import (
    absorbed_at_adoption,
    contested_fields,
    kept_by_former_tools,
    put_in_order,
    removed_versions,
    repairs_of,
    shared_fields,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.context import Session
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import Resource
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.managed_fields import Entry
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import Repair, SharedField, Takeover
from tests.support.fake_run import FakeRun, item, key
from tests.support.small_server import SmallServer

WIDGETS = [
    Resource("x.io", version, "Widget", "widgets", True, ("get", "list"), ("status",)) for version in ("v1", "v2")
]
PATH = "/apis/x.io/v2/namespaces/web/widgets/a"
OLD_PATH = "/apis/x.io/v1/namespaces/web/widgets/a"
WIDGET = key("a", "Widget", "x.io")
SIZE: dict[str, Any] = {"f:spec": {"f:size": {}}}
COLOR: dict[str, Any] = {"f:spec": {"f:color": {}}}
UNKNOWN = "before-first-apply"


def entry(
    manager: str, fields: dict[str, Any] = SIZE, version: str = "v2", operation: str = "Update"
) -> dict[str, Any]:
    return {"manager": manager, "operation": operation, "apiVersion": f"x.io/{version}", "fieldsV1": fields}


OURS = entry("rendimiento-addons", operation="Apply")


def widget(*entries: dict[str, Any], **spec: Any) -> dict[str, Any]:
    metadata = {"name": "a", "namespace": "web", "resourceVersion": "7", "managedFields": list(entries)}
    return {"apiVersion": "x.io/v2", "kind": "Widget", "metadata": metadata, "spec": spec or {"size": 1}}


@pytest.fixture
def session(run: FakeRun, server: SmallServer) -> Session:
    run.credential = Credential(server.url)
    return run.serves(*WIDGETS).add("app").session


@pytest.mark.parametrize(
    ("live", "body", "removed", "repairs"),
    [
        (widget(OURS), widget(), set[str](), []),
        (widget(), widget(), set[str](), [Repair(UNKNOWN)]),
        (widget(OURS, entry(UNKNOWN)), widget(), set[str](), [Repair(UNKNOWN)]),
        # The entry owns no field that is in the source.
        (widget(OURS, entry(UNKNOWN, COLOR), size=1, color="x"), widget(), set[str](), []),
        # An Apply entry with this name belongs to a real field manager.
        (widget(OURS, entry(UNKNOWN, operation="Apply")), widget(), set[str](), []),
        (
            widget(OURS, entry("helm", version="v0"), entry("helm", COLOR, "v0"), entry("kubectl", version="v1")),
            widget(),
            {"x.io/v0"},
            [Repair("helm", "x.io/v0")],
        ),
    ],
)
def test_repairs_unknown_owner_and_removed_api_version_entries(
    live: dict[str, Any], body: dict[str, Any], removed: set[str], repairs: list[Repair]
) -> None:
    assert repairs_of(live, body, removed) == repairs


def test_finds_api_versions_that_are_no_longer_served(session: Session) -> None:
    live = widget(entry("helm", version="v0"), entry("kubectl", version="v1"), OURS)
    assert removed_versions(session, WIDGET, live, "x.io/v0beta1") == {"x.io/v0", "x.io/v0beta1"}


@pytest.mark.parametrize(
    ("there", "absorbed"),
    [
        (widget(), True),
        (widget(size=2), False),
        (widget(color="x"), False),
        # Ownership is not migrated if the object cannot be read for comparison.
        (404, False),
        (403, False),
    ],
)
def test_migrates_ownership_from_other_api_version_only_if_values_match(
    session: Session, server: SmallServer, there: Any, absorbed: bool
) -> None:
    server.answers = {OLD_PATH: there}
    # v9 is not served.
    live = widget(entry("helm", version="v1"), entry("helm", version="v9"))
    found = absorbed_at_adoption(session, WIDGET, live, "x.io/v2")
    assert [one.api_version for one in found] == (["x.io/v1"] if absorbed else [])
    assert kept_by_former_tools(live, found, "x.io/v2") == [
        f"what helm set in x.io/{version} stays its own: it can't be told what it is in x.io/v2"
        for version in (["v9"] if absorbed else ["v1", "v9"])
    ]


def test_does_not_migrate_ownership_after_first_apply(session: Session) -> None:
    live = widget(OURS, entry("helm"))
    assert absorbed_at_adoption(session, WIDGET, live, "x.io/v2") == []
    assert kept_by_former_tools(live, [], "x.io/v2") == []


def test_shared_fields_exclude_migrated_managers() -> None:
    body = widget(size=1, color="x")
    predicted = widget(OURS, entry("lambda", operation="Apply"), entry("helm"), entry(UNKNOWN, COLOR), size=1)
    assert shared_fields(predicted, body, [Entry.of(entry("helm"))]) == [SharedField("lambda", ".spec.size")]


@pytest.mark.parametrize(
    ("manager", "after", "contested"),
    [
        ("lambda", 2, True),
        ("lambda", 1, False),
        ("kubectl-edit", 2, False),
        ("helm", 2, False),
        (UNKNOWN, 2, False),
    ],
)
def test_field_is_contested_only_if_taken_from_active_manager_and_changed(
    manager: str, after: int, contested: bool
) -> None:
    taken = Takeover(manager, ".spec.size")
    absorbed = [Entry.of(entry("helm"))]
    found = contested_fields(widget(entry(manager)), widget(OURS, size=after), [taken], absorbed)
    assert found == ([taken] if contested else [])


def test_merges_managed_fields_entries_that_differ_only_in_version(session: Session, server: SmallServer) -> None:
    live = widget(entry("other", version="v0"), entry("other", COLOR), OURS, size=1, color="x")
    united: dict[str, Any] = {"f:spec": {"f:size": {}, "f:color": {}}}
    server.answers = {PATH: widget(entry("other", united), OURS)}
    made = item("a", "adopt", key=WIDGET, repairs=[Repair("other", "x.io/v0")])
    assert put_in_order(session, PATH, live, widget(), made) == server.answers[PATH]


@pytest.mark.parametrize(
    ("live", "fields"),
    [
        (widget(entry("helm")), {"absorbs": ["helm"]}),
        (widget(OURS, entry(UNKNOWN)), {"repairs": [Repair(UNKNOWN)]}),
        (widget(OURS, entry("other", version="v0")), {"repairs": [Repair("other", "x.io/v0")]}),
    ],
)
def test_fails_when_api_server_ignores_ownership_update(
    session: Session, server: SmallServer, live: dict[str, Any], fields: dict[str, Any]
) -> None:
    # Observed: the API server accepts entries that it cannot decode and keeps the old ones.
    server.answers = {PATH: live}
    with pytest.raises(ClusterError, match=r"did not let the ownership of (helm|other|before-first-apply) be put in"):
        put_in_order(session, PATH, live, widget(), item("a", "adopt", key=WIDGET, **fields))
