"""Save the failure of a step as its add-on's result."""

from __future__ import annotations

import re

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError, RenderError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from tests.support.fake_run import FakeRun
from tests.support.objects import secret


def test_addon_error_is_saved_and_reraised(run: FakeRun) -> None:
    error = RenderError("is broken", subject="a.yaml")
    with pytest.raises(RenderError) as caught, run.add("web").addon("web").capture_failure():
        raise error
    assert caught.value is error
    result = run.directory.load_result("web")
    assert (result.phase, result.error) == ("Error", "a.yaml: is broken")
    assert (error.addon, result.code) == ("web", Code.RENDER_FAILED)


def test_unexpected_exception_becomes_addon_error_without_its_message(run: FakeRun) -> None:
    with pytest.raises(AddonError) as caught, run.add("web").addon("web").capture_failure():
        ObjectKey.from_json(["s3cret"])
    message = str(caught.value)
    assert re.fullmatch(
        r"add-on web: unexpected ValueError in k8s/manifest/objects.py:[0-9]+\. "
        r"Report this as a bug in rendimiento.addons\.",
        message,
    )
    result = run.directory.load_result("web")
    assert (result.phase, result.error) == ("Error", message.removeprefix("add-on web: "))


@pytest.mark.parametrize("exception", [KeyboardInterrupt, SystemExit])
def test_interrupt_and_exit_are_not_saved_as_failures(run: FakeRun, exception: type[BaseException]) -> None:
    with pytest.raises(exception), run.add("web").addon("web").capture_failure():
        raise exception
    assert run.directory.load_result("web").error == ""


def test_error_is_redacted_before_it_is_saved_and_reraised(run: FakeRun) -> None:
    addon = run.add("web", objects=[secret("login", "web", {"password": "correct-horse-battery"})]).addon("web")
    with pytest.raises(RenderError) as caught, addon.capture_failure():
        raise RenderError("got correct-horse-battery")
    assert caught.value.message.startswith("got <secret ")
    assert run.directory.load_result("web").error == caught.value.message
