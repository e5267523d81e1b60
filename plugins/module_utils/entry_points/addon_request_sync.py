"""``addon_request_sync``: lets the reviewed changes of add-ons with ``manualSync`` through."""

from __future__ import annotations

from ..addon.reviewed_plan import read_expectation
from ..common.text import printable
from ..engine.gates.sync_request import request_sync
from .base import Invocation, Parameters, Result
from .options import ACCESS_SPEC, EXPECTATION_SPEC, access_options

ARGUMENT_SPEC = {**ACCESS_SPEC, **EXPECTATION_SPEC, "name": {"type": "str", "default": ""}}

RETURNS = ("requests",)


def call(parameters: Parameters, invocation: Invocation) -> Result:
    reviewed = read_expectation(parameters["expect_plan"], parameters["expect_digest"])
    made = request_sync(
        access_options(parameters, invocation),
        parameters["name"],
        reviewed,
        check=invocation.check,
        timeouts=invocation.timeouts,
    )
    return Result(
        changed=any(one.changed for one in made),
        values={"requests": {one.name: {"number": one.number, "digest": one.digest} for one in made if one.digest}},
        report=[printable(f"{one.name}: {one.message}") for one in made] or ["no reviewed add-on waits for a request"],
    )
