"""The entry point of `addon_request_sync`."""

from __future__ import annotations

from ...addon.reviewed_plan import load_expected_plan
from ...common.text import sanitize_line
from ...engine.gates.sync_request import request_sync
from ..base import Invocation, Parameters, Result
from ..options import ACCESS_SPEC, REVIEWED_PLAN_SPEC, parse_access_options

ARGUMENT_SPEC = {**ACCESS_SPEC, **REVIEWED_PLAN_SPEC, "name": {"type": "str", "default": ""}}

RETURNS = ("requests",)


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Approve the pending changes of add-ons that have `manualSync`."""
    reviewed_plan = load_expected_plan(parameters["expect_plan"], parameters["expect_digest"])
    requests = request_sync(
        parse_access_options(parameters, invocation),
        parameters["name"],
        reviewed_plan,
        check_mode=invocation.check_mode,
        timeouts=invocation.timeouts,
    )
    approved = [request for request in requests if request.digest]
    lines = [sanitize_line(f"{request.name}: {request.message}") for request in requests]
    return Result(
        changed=any(request.changed for request in requests),
        values={"requests": {entry.name: {"number": entry.number, "digest": entry.digest} for entry in approved}},
        report=lines or ["No add-on in the reviewed plan is waiting for approval."],
    )
