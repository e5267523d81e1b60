"""Tests for migrating and repairing field ownership before an apply."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import OwnershipChanges
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import ClusterError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.takeover import (
    find_conflicting_fields,
    find_entries_to_migrate,
    find_ownership_repairs,
    find_removed_api_versions,
    find_shared_fields,
    list_unmigrated_warnings,
    migrate_field_ownership,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.cluster import Cluster
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import ApiResource
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.managed_fields import ManagedFieldsEntry
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import (
    FieldTakeover,
    ManagedFieldsRepair,
    SharedField,
)
from tests.support.fake_run import FakeRun, make_item, make_key
from tests.support.small_server import StubApiServer

WIDGETS = [
    ApiResource("x.io", version, "Widget", "widgets", True, ("get", "list"), ("status",)) for version in ("v1", "v2")
]
PATH = "/apis/x.io/v2/namespaces/web/widgets/a"
OLD_PATH = "/apis/x.io/v1/namespaces/web/widgets/a"
WIDGET = make_key("a", "Widget", "x.io")
SIZE: dict[str, Any] = {"f:spec": {"f:size": {}}}
COLOR: dict[str, Any] = {"f:spec": {"f:color": {}}}
UNTRACKED = "before-first-apply"


def entry(
    manager: str, fields: dict[str, Any] = SIZE, version: str = "v2", operation: str = "Update"
) -> dict[str, Any]:
    return {"manager": manager, "operation": operation, "apiVersion": f"x.io/{version}", "fieldsV1": fields}


OURS = entry("rendimiento-addons", operation="Apply")


def widget(*entries: dict[str, Any], **spec: Any) -> dict[str, Any]:
    metadata = {"name": "a", "namespace": "web", "resourceVersion": "7", "managedFields": list(entries)}
    return {"apiVersion": "x.io/v2", "kind": "Widget", "metadata": metadata, "spec": spec or {"size": 1}}


@pytest.fixture
def cluster(run: FakeRun, server: StubApiServer) -> Cluster:
    run.credentials = Credential(server.url)
    return run.set_discovery(*WIDGETS).run.cluster


@pytest.mark.parametrize(
    ("live", "desired", "removed", "repairs"),
    [
        (widget(OURS), widget(), set[str](), []),
        (widget(), widget(), set[str](), [ManagedFieldsRepair(UNTRACKED)]),
        (widget(OURS, entry(UNTRACKED)), widget(), set[str](), [ManagedFieldsRepair(UNTRACKED)]),
        # The entry owns no field that is in the source.
        (widget(OURS, entry(UNTRACKED, COLOR), size=1, color="x"), widget(), set[str](), []),
        # An Apply entry with this name belongs to a real field manager.
        (widget(OURS, entry(UNTRACKED, operation="Apply")), widget(), set[str](), []),
        (
            widget(OURS, entry("helm", version="v0"), entry("helm", COLOR, "v0"), entry("kubectl", version="v1")),
            widget(),
            {"x.io/v0"},
            [ManagedFieldsRepair("helm", "x.io/v0")],
        ),
    ],
)
def test_repairs_unknown_owner_and_removed_api_version_entries(
    live: dict[str, Any], desired: dict[str, Any], removed: set[str], repairs: list[ManagedFieldsRepair]
) -> None:
    assert find_ownership_repairs(live, desired, removed) == repairs


def test_finds_api_versions_that_are_no_longer_served(cluster: Cluster) -> None:
    live = widget(entry("helm", version="v0"), entry("kubectl", version="v1"), OURS)
    assert find_removed_api_versions(cluster, WIDGET, live, "x.io/v0beta1") == {"x.io/v0", "x.io/v0beta1"}


@pytest.mark.parametrize(
    ("old_version", "migrated"),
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
    cluster: Cluster, server: StubApiServer, old_version: Any, migrated: bool
) -> None:
    server.responses = {OLD_PATH: old_version}
    # v9 is not served.
    live = widget(entry("helm", version="v1"), entry("helm", version="v9"))
    entries = find_entries_to_migrate(cluster, WIDGET, live, "x.io/v2")
    assert [entry.api_version for entry in entries] == (["x.io/v1"] if migrated else [])
    assert list_unmigrated_warnings(live, entries, "x.io/v2") == [
        f"helm keeps the fields that it set in x.io/{version}: cannot map them to x.io/v2"
        for version in (["v9"] if migrated else ["v1", "v9"])
    ]


def test_does_not_migrate_ownership_after_first_apply(cluster: Cluster) -> None:
    live = widget(OURS, entry("helm"))
    assert find_entries_to_migrate(cluster, WIDGET, live, "x.io/v2") == []
    assert list_unmigrated_warnings(live, [], "x.io/v2") == []


def test_shared_fields_exclude_migrated_managers() -> None:
    desired = widget(size=1, color="x")
    predicted = widget(OURS, entry("lambda", operation="Apply"), entry("helm"), entry(UNTRACKED, COLOR), size=1)
    assert find_shared_fields(predicted, desired, [ManagedFieldsEntry.from_dict(entry("helm"))]) == [
        SharedField("lambda", ".spec.size")
    ]


@pytest.mark.parametrize(
    ("manager", "after", "contested"),
    [
        ("lambda", 2, True),
        ("lambda", 1, False),
        ("kubectl-edit", 2, False),
        ("helm", 2, False),
        (UNTRACKED, 2, False),
    ],
)
def test_field_is_contested_only_if_taken_from_active_manager_and_changed(
    manager: str, after: int, contested: bool
) -> None:
    takeover = FieldTakeover(manager, ".spec.size")
    migrated = [ManagedFieldsEntry.from_dict(entry("helm"))]
    conflicts = find_conflicting_fields(widget(entry(manager)), widget(OURS, size=after), [takeover], migrated)
    assert conflicts == ([takeover] if contested else [])


def test_merges_managed_fields_entries_that_differ_only_in_version(cluster: Cluster, server: StubApiServer) -> None:
    live = widget(entry("other", version="v0"), entry("other", COLOR), OURS, size=1, color="x")
    merged: dict[str, Any] = {"f:spec": {"f:size": {}, "f:color": {}}}
    server.responses = {PATH: widget(entry("other", merged), OURS)}
    item = make_item(
        "a", "adopt", key=WIDGET, ownership=OwnershipChanges(repairs=[ManagedFieldsRepair("other", "x.io/v0")])
    )
    assert migrate_field_ownership(cluster, PATH, live, widget(), item) == server.responses[PATH]


@pytest.mark.parametrize(
    ("live", "fields"),
    [
        (widget(entry("helm")), {"migrated_managers": ["helm"]}),
        (widget(OURS, entry(UNTRACKED)), {"repairs": [ManagedFieldsRepair(UNTRACKED)]}),
        (widget(OURS, entry("other", version="v0")), {"repairs": [ManagedFieldsRepair("other", "x.io/v0")]}),
    ],
)
def test_fails_when_api_server_ignores_ownership_update(
    cluster: Cluster, server: StubApiServer, live: dict[str, Any], fields: dict[str, Any]
) -> None:
    # Observed: the API server accepts entries that it cannot decode and keeps the old ones.
    server.responses = {PATH: live}
    item = make_item("a", "adopt", key=WIDGET, ownership=OwnershipChanges(**fields))
    with pytest.raises(ClusterError, match=r"managedFields entries of (helm|other|before-first-apply)") as error:
        migrate_field_ownership(cluster, PATH, live, widget(), item)
    assert error.value.code is Code.APPLY_FAILED
