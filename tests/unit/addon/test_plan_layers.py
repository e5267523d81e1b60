"""Summarize the apply order of a plan in a few lines."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import (
    PlanItem,
    format_layers,
    group_by_layer,
)
from tests.support.fake_run import make_item


def make_items(*layers: int) -> list[PlanItem]:
    return [make_item(f"o{number}", "create", layer=layer) for number, layer in enumerate(layers)]


@pytest.mark.parametrize(
    ("layers", "lines"),
    [
        ([], []),
        ([0, 0], []),
        ([2, 0, 1], ["layer 1: ConfigMap web/o2", "layer 2: ConfigMap web/o0"]),
        ([1] * 6, ["layer 1: ConfigMap web/o0, ConfigMap web/o1, ConfigMap web/o2, ConfigMap web/o3 and 2 more"]),
        (list(range(1, 11)), [f"layer {number}: ConfigMap web/o{number - 1}" for number in range(1, 11)]),
        (
            [*range(1, 13), 12],
            [
                *(f"layer {number}: ConfigMap web/o{number - 1}" for number in range(1, 10)),
                "then 3 more layers with 4 objects",
            ],
        ),
    ],
)
def test_apply_order_has_one_line_per_layer_up_to_limit(layers: list[int], lines: list[str]) -> None:
    assert format_layers(make_items(*layers)) == lines


def test_objects_within_layer_are_sorted() -> None:
    grouped = group_by_layer(reversed(make_items(1, 2, 1)))
    assert {layer: [key.name for key in keys] for layer, keys in grouped.items()} == {1: ["o0", "o2"], 2: ["o1"]}
