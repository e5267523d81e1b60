"""Tests of the order in which a storm starts workloads."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.commands.storm.order import (
    group_into_stages,
    rank_workloads,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.storm.state import Workload
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.storm.switch import Switch
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey

KINDS = {"cron": ("batch", "CronJob"), "db": ("apps", "StatefulSet"), "cr": ("example.com", "Database")}


def key(name: str) -> ObjectKey:
    """Return the key for `ADDON/NAME`. The name selects the kind."""
    return ObjectKey(*KINDS.get(name.partition("/")[2], ("apps", "Deployment")), "", name)


def rank(names: str, depends_on: dict[str, str], operators: dict[str, str], infrastructure: str = "") -> list[Workload]:
    addons = {name: name.partition("/")[0] for name in sorted(names.split())}
    workloads = [
        Workload(
            key=key(name),
            version="",
            api_path="",
            uid="",
            addon=addon,
            switch=Switch((), 0),
            previous=1,
            is_infrastructure=name == infrastructure,
        )
        for name, addon in addons.items()
    ]
    return rank_workloads(
        workloads,
        {addon: depends_on.get(addon, "").split() for addon in addons.values() if addon},
        {key(operator): [key(managed)] for operator, managed in operators.items()},
    )


@pytest.mark.parametrize(
    ("expected", "depends_on", "operators", "infrastructure"),
    [
        pytest.param("a/db b/db < a/web < b/cron", {}, {}, "", id="by kind"),
        pytest.param("b/cron < a/db < /web", {"a": "b gone"}, {}, "", id="dependencies first, listed workloads last"),
        pytest.param("b/web < c/op < a/cr", {"c": "b"}, {"c/op": "a/cr"}, "", id="operator without dependsOn"),
        pytest.param("a/op < a/cr < a/web", {}, {"a/op": "a/cr"}, "", id="operator in the same add-on"),
        pytest.param("b/op < a/cr", {"b": "a"}, {"b/op": "a/cr"}, "", id="operator against dependsOn"),
        pytest.param("b/web < a/web", {"a": "b", "b": "a"}, {}, "", id="cycle"),
        pytest.param("b/web < a/db", {"b": "a"}, {}, "b/web", id="infrastructure"),
    ],
)
def test_order(expected: str, depends_on: dict[str, str], operators: dict[str, str], infrastructure: str) -> None:
    stages = group_into_stages(rank(expected.replace("<", ""), depends_on, operators, infrastructure))
    assert " < ".join(" ".join(workload.key.name for workload in stage) for stage in stages) == expected


def test_only_operators_and_infrastructure_must_wait() -> None:
    workloads = rank("a/cr a/web b/op c/disks", {"a": "b"}, {"b/op": "a/cr"}, "c/disks")
    assert {workload.key.name: sorted(key.name for key in workload.stops_after) for workload in workloads} == {
        "a/cr": [],
        "a/web": [],
        "b/op": ["a/cr"],
        "c/disks": ["a/cr", "a/web", "b/op"],
    }
