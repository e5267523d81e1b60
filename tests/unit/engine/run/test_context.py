"""Tests for saving the failure of a step as the outcome of its add-on."""

from __future__ import annotations

import re

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError, RenderError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.context import failure_kept
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from tests.support.fake_run import FakeRun


def test_addon_error_is_saved_and_reraised(run: FakeRun) -> None:
    error = RenderError("is broken", subject="a.yaml")
    with pytest.raises(RenderError) as caught, failure_kept(run.add("web").session, "web"):
        raise error
    assert caught.value is error
    outcome = run.directory.outcome("web")
    assert (outcome.phase, outcome.error) == ("Error", "add-on web: a.yaml: is broken")


def test_unexpected_exception_becomes_addon_error_without_its_message(run: FakeRun) -> None:
    with pytest.raises(AddonError) as caught, failure_kept(run.add("web").session, "web"):
        ObjectKey.from_json(["s3cret"])
    assert isinstance(caught.value.__cause__, ValueError)
    message = str(caught.value)
    assert re.fullmatch(
        r"add-on web: failed unexpectedly \(ValueError in k8s/manifest/objects.py:[0-9]+\)\. "
        r"Report it as a fault of rendimiento.addons\.",
        message,
    )
    outcome = run.directory.outcome("web")
    assert (outcome.phase, outcome.error) == ("Error", message)


@pytest.mark.parametrize("ending", [KeyboardInterrupt, SystemExit])
def test_interrupt_and_exit_are_not_saved_as_failures(run: FakeRun, ending: type[BaseException]) -> None:
    with pytest.raises(ending), failure_kept(run.add("web").session, "web"):
        raise ending
    assert run.directory.outcome("web").error == ""
