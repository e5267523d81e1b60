"""Tests of workload references."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.commands.storm.selection import parse_reference
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import OptionError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import ApiResource, Discovery

DISCOVERY = Discovery(
    "v1.34.0",
    [
        ApiResource("apps", "v1", "DaemonSet", "daemonsets", True, (), ()),
        ApiResource("apps", "v1", "StatefulSet", "statefulsets", True, (), ("scale",)),
        ApiResource("postgresql.cnpg.io", "v1", "Cluster", "clusters", True, (), ()),
        ApiResource("example.com", "v2", "Cluster", "clusters", False, (), ("scale",)),
        ApiResource("example.com", "v1", "Cluster", "clusters", False, (), ("scale",)),
    ],
)


@pytest.mark.parametrize(
    ("reference", "expected"),
    [
        ("StatefulSet/shop/db", ("apps/v1", "StatefulSet shop/db")),
        ("statefulsets.apps/shop/db", ("apps/v1", "StatefulSet shop/db")),
        ("cluster.postgresql.cnpg.io/shop/db", ("postgresql.cnpg.io/v1", "Cluster shop/db")),
        ("Cluster.example.com/big", ("example.com/v2", "Cluster big")),
    ],
)
def test_parses_reference(reference: str, expected: tuple[str, str]) -> None:
    resource, key = parse_reference(reference, DISCOVERY)
    assert (resource.api_version, str(key)) == expected


@pytest.mark.parametrize(
    "reference", ["db", "shop/db", "statefulset/db", "statefulset//db", "cluster/shop/db", "daemonset/shop/agent"]
)
def test_rejects_reference(reference: str) -> None:
    with pytest.raises(OptionError) as raised:
        parse_reference(reference, DISCOVERY)
    assert raised.value.code is Code.UNKNOWN_WORKLOAD
