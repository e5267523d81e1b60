"""Parse Addon resources, including hand-written ones."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import Inventory
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.resource import (
    AddonResource,
    build_addon_resource_manifest,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.status import AddonStatus
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import DocumentError


def test_minimal_addon_resource_has_defaults() -> None:
    resource = AddonResource.from_manifest({"metadata": {"name": "web"}})
    assert resource == AddonResource("web")
    assert (resource.exists, resource.is_from_git, resource.phase, resource.paused) == (False, False, "Pending", False)
    assert (resource.source_file, resource.source_commit, resource.uninstall_request) == ("", "", "")
    assert (resource.sync_request, resource.status.applied_sync_request, resource.was_applied) == (0, 0, False)
    assert (resource.inventory, resource.operation) == (Inventory(), None)


def test_null_fields_of_addon_resource_count_as_absent() -> None:
    manifest = {"metadata": {"name": "web", "labels": None, "annotations": None}, "spec": None, "status": None}
    assert AddonResource.from_manifest(manifest) == AddonResource("web")
    empty = {"phase": None, "objects": None, "conditions": None, "appliedSyncRequest": None, "appliedHash": None}
    resource = AddonResource.from_manifest(manifest | {"status": empty, "spec": {"syncRequest": None}})
    assert (resource.phase, resource.status, resource.sync_request) == ("Pending", AddonStatus(), 0)


@pytest.mark.parametrize(
    ("annotation", "file", "commit"),
    [
        ("addons/web.yaml@abc", "addons/web.yaml", "abc"),
        ("addons/a@b.yaml@abc", "addons/a@b.yaml", "abc"),
        ("addons/web.yaml", "", "addons/web.yaml"),
        ("", "", ""),
    ],
)
def test_source_annotation_is_split_into_file_and_commit(annotation: str, file: str, commit: str) -> None:
    resource = AddonResource("web", annotations={"rendimiento.ai/source": annotation})
    assert (resource.source_file, resource.source_commit) == (file, commit)


@pytest.mark.parametrize(
    ("annotations", "paused", "reason"),
    [
        ({"rendimiento.ai/paused": "true", "rendimiento.ai/paused-reason": "storm"}, True, "storm"),
        ({"rendimiento.ai/paused": "false"}, False, ""),
        ({"rendimiento.ai/paused": ""}, False, ""),
    ],
)
def test_reads_pause_annotations(annotations: dict[str, str], paused: bool, reason: str) -> None:
    resource = AddonResource("web", annotations=annotations)
    assert (resource.paused, resource.pause.reason if resource.pause else "") == (paused, reason)


def test_malformed_operation_is_an_error() -> None:
    with pytest.raises(DocumentError):
        _ = AddonResource("web", status=AddonStatus(operation={"kind": "unknown"})).operation


def test_addon_resource_manifest_has_spec_and_git_source() -> None:
    manifest = build_addon_resource_manifest("web", {"namespace": "web"}, "addons/web.yaml@abc", "b10b")
    assert manifest["spec"] == {"namespace": "web"}
    assert "status" not in manifest
    resource = AddonResource.from_manifest(manifest)
    assert (resource.name, resource.is_from_git, resource.source_file) == ("web", True, "addons/web.yaml")
    assert resource.source_blob == "b10b"
