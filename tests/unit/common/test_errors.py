"""Format error messages."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError, PlanError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason


def test_error_message_is_one_printable_line() -> None:
    error = AddonError("is \x1b[31mred\nand \u202eleft", addon="web", subject="a\x07.yaml", hint="see \n\x1b]0;x")
    assert str(error) == "add-on web: a\ufffd.yaml: is \ufffd[31mred and \ufffdleft. See \ufffd]0;x."


def test_long_error_message_is_truncated() -> None:
    assert len(str(AddonError("word " * 10_000, hint="read it"))) == 2000


@pytest.mark.parametrize(
    ("error", "code"),
    [
        (AddonError("failed"), Code.UNEXPECTED_ERROR),
        (PlanError("failed"), Code.PLAN_FAILED),
        (PlanError("failed", code=Code.APPLY_FAILED), Code.APPLY_FAILED),
        (PlanError(Reason(Code.UNINSTALL_CANCELED)), Code.UNINSTALL_CANCELED),
    ],
)
def test_code_comes_from_argument_reason_or_class(error: AddonError, code: Code) -> None:
    assert error.code is code
