"""Redact omitted Helm values in the output of the adoption check."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.commands.adopt.command import _wrap_in_secret
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.output import OutputRedactor
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.redactor import (
    PlaceholderGenerator,
    Redactor,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.diff import compute_diff


@pytest.mark.parametrize(
    ("value", "rendered"),
    [
        ("!'swordfish", "!'swordfish"),
        ("!'swordfish", "password: '!''swordfish'"),
        ("first\nswordfish", "password: |-\n  first\n  swordfish"),
    ],
)
def test_omitted_value_is_redacted_in_diffs_and_messages(value: str, rendered: str) -> None:
    redactor = OutputRedactor(Redactor(PlaceholderGenerator(b"key")))
    redactor.learn([_wrap_in_secret([value])])
    live = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "web"}, "data": {"config": rendered}}

    for output in (compute_diff(live, None, redactor.current).before, redactor.redact_text(rendered)):
        assert "<secret " in output
        assert "swordfish" not in output
