"""Learn secret values during a step, and redact nested output."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import ObjectReason
from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import STATE_SECRET_TYPE
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.fieldpath import FieldRule
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import Manifest, ObjectKey
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.output import OutputRedactor
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.redactor import (
    PlaceholderGenerator,
    Redactor,
)

PASSWORD = "correct-horse-battery"
REDACTOR = Redactor(PlaceholderGenerator(b"key"))
PLACEHOLDER = REDACTOR.placeholders.generate(PASSWORD)
KEY = ObjectKey("", "ConfigMap", "web", PASSWORD)
CONFIG_MAP = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"token": PASSWORD}}


def make_secret(value: str = PASSWORD, **fields: Any) -> Manifest:
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}, "stringData": {"key": value}, **fields}


@pytest.mark.parametrize(
    ("body", "rules", "learned"),
    [
        (make_secret(), [], True),
        ({"apiVersion": "v1", "kind": "SecretList", "items": [{"stringData": {"key": PASSWORD}}]}, [], True),
        (make_secret(type=STATE_SECRET_TYPE), [], False),
        (CONFIG_MAP, [], False),
        (CONFIG_MAP, [{"kind": "ConfigMap", "pointers": ["/data/token"]}], True),
        (PASSWORD, [], False),
        (None, [], False),
    ],
)
def test_learns_only_from_bodies_with_secret_values(body: object, rules: list[Any], learned: bool) -> None:
    redactor = OutputRedactor(replace(REDACTOR, rules=[FieldRule.from_entry(rule) for rule in rules]))
    redactor.observe(body)
    assert redactor.redact_text(PASSWORD) == (PLACEHOLDER if learned else PASSWORD)


@pytest.mark.parametrize(
    ("value", "redacted"),
    [
        (f"got {PASSWORD}", f"got {PLACEHOLDER}"),
        ({PASSWORD: [PASSWORD, 1, None]}, {PASSWORD: [PLACEHOLDER, 1, None]}),
        ([{"digest": PASSWORD, "message": PASSWORD}], [{"digest": PASSWORD, "message": PLACEHOLDER}]),
        ({"reason": PASSWORD}, {"reason": PASSWORD}),
        (
            ObjectReason(KEY, Reason(Code.REJECTED, error=PASSWORD)),
            ObjectReason(KEY, Reason(Code.REJECTED, error=PLACEHOLDER)),
        ),
    ],
)
def test_redacts_nested_strings_except_keys_and_kept_fields(value: Any, redacted: Any) -> None:
    redactor = OutputRedactor(REDACTOR, lambda: [make_secret()])
    assert redactor.redact(value, keep={"digest", "reason"}) == redacted


def test_code_is_kept_even_if_it_equals_a_secret() -> None:
    redactor = OutputRedactor(REDACTOR, lambda: [make_secret("NamespaceNotFound")])
    assert redactor.redact(Code.NAMESPACE_NOT_FOUND) is Code.NAMESPACE_NOT_FOUND


@pytest.mark.parametrize("other_secret", ["secret", PLACEHOLDER[8:-1]])
def test_existing_placeholders_are_not_redacted_again(other_secret: str) -> None:
    redactor = OutputRedactor(REDACTOR, lambda: [make_secret(), make_secret(other_secret)])
    assert redactor.redact_text(f"{PLACEHOLDER} {PASSWORD}") == f"{PLACEHOLDER} {PLACEHOLDER}"


def test_loads_manifests_once_on_first_use_and_keeps_learning() -> None:
    loads = []

    def load() -> list[Manifest]:
        loads.append(True)
        return [make_secret()]

    redactor = OutputRedactor(REDACTOR, load)
    assert (redactor.redact(["", 1]), loads) == (["", 1], [])
    assert redactor.redact_text(PASSWORD) == PLACEHOLDER
    redactor.learn([None, make_secret("another-password")])
    assert redactor.redact_text("another-password") != "another-password"
    assert (redactor.redact_text(PASSWORD), loads) == (PLACEHOLDER, [True])


@pytest.mark.parametrize(
    "text",
    [
        """the issuer isn't ready, invalid pin "48213", the issuer isn't ready""",
        f'Invalid value: "{PLACEHOLDER}", pin: Invalid value: "48213"',
    ],
)
def test_short_quoted_value_is_redacted_between_unpaired_quotes(text: str) -> None:
    assert "48213" not in OutputRedactor(REDACTOR, lambda: [make_secret("48213")]).redact_text(text)
