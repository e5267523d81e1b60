"""Evaluate the single-field subset of JSONPath that `kubectl wait` accepts."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.jsonpath import JsonPath, format_scalar

LIVE = {
    "metadata": {"annotations": {"example.com/a": "x", "b.c": "y"}, "labels": {}},
    "status": {
        "phase": "Running",
        "count": 3,
        "off": False,
        "nothing": None,
        "loadBalancer": {"ingress": [{"ip": "10.0.0.1"}, {"ip": "10.0.0.2"}]},
        "conditions": [{"type": "Ready", "status": "True"}, {"type": "Synced", "status": "False", "n": 2}],
        "matrix": [[1, 2], [3]],
    },
}


@pytest.mark.parametrize(
    ("path", "values"),
    [
        ("{.status.phase}", ["Running"]),
        (".status.phase", ["Running"]),
        ("status.phase", ["Running"]),
        ("{$.status.phase}", ["Running"]),
        ("{ .status.phase }", ["Running"]),
        ("{.status['phase']}", ["Running"]),
        ("{['status'].phase}", ["Running"]),
        ("{.status.count}", [3]),
        ("{.status.off}", [False]),
        ("{.status.nothing}", []),
        ("{.status.missing.more}", []),
        ("{.status.phase.more}", []),
        ("{.status.loadBalancer.ingress[0].ip}", ["10.0.0.1"]),
        ("{.status.loadBalancer.ingress[-1].ip}", ["10.0.0.2"]),
        ("{.status.loadBalancer.ingress[2].ip}", []),
        ("{.status.loadBalancer.ingress[-3].ip}", []),
        ("{.status.loadBalancer.ingress.ip}", []),
        ("{.status.phase[0]}", []),
        ("{.status.matrix[0][1]}", [2]),
        (r"{.metadata.annotations.example\.com/a}", ["x"]),
        ("{.metadata.annotations['example.com/a']}", ["x"]),
        ('{.metadata.annotations["b.c"]}', ["y"]),
        ('{.status.conditions[?(@.type=="Ready")].status}', ["True"]),
        ("{.status.conditions[?(@.type == 'Synced')].status}", ["False"]),
        ("{.status.conditions[?(@.n==2)].status}", ["False"]),
        ("{.status.conditions[?(@.type!='Ready')].status}", ["False"]),
        ("{.status.conditions[?(@.type!='x')].status}", ["True", "False"]),
        ("{.status.conditions[?(@.type=='x')].status}", []),
        ("{.status.phase[?(@.type=='x')]}", []),
    ],
)
def test_json_path_selects_values(path: str, values: list[Any]) -> None:
    assert JsonPath.parse(path).find_values(LIVE) == values


@pytest.mark.parametrize(
    ("path", "message"),
    [
        ("", "empty expression"),
        ("{}", "empty expression"),
        ("{.a", "unbalanced braces"),
        (".a}", "unbalanced braces"),
        ("{..a}", 'unsupported syntax at "..a"'),
        ("{.*}", 'unsupported syntax at ".*"'),
        ("{.a[*]}", 'unsupported syntax at "[*]"'),
        ("{.a[0:2]}", 'unsupported syntax at "[0:2]"'),
        ("{.a[0,1]}", 'unsupported syntax at "[0,1]"'),
        ("{.a['b','c']}", "unsupported syntax at \"['b','c']\""),
        ("{.a}{.b}", 'unsupported syntax at "}{.b"'),
        ("{range .a[*]}", 'unsupported syntax at " .a[*]"'),
        ("{.a.}", 'unsupported syntax at "."'),
        ("{.a[?(@.b>1)]}", 'unsupported syntax at "[?(@.b>1)]"'),
        ("{.a[?(@.b)]}", 'unsupported syntax at "[?(@.b)]"'),
        ("{.a b}", 'unsupported syntax at " b"'),
        ("{.a=b}", 'unsupported syntax at "=b"'),
    ],
)
def test_rejects_unsupported_json_path(path: str, message: str) -> None:
    with pytest.raises(ValueError) as caught:
        JsonPath.parse(path)
    assert str(caught.value) == message


@pytest.mark.parametrize(
    ("value", "text"), [("a", "a"), (True, "true"), (False, "false"), (3, "3"), (1.5, "1.5"), ([], None), ({}, None)]
)
def test_formats_only_scalars_as_strings(value: Any, text: str | None) -> None:
    assert format_scalar(value) == text
