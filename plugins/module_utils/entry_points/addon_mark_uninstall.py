"""``addon_mark_uninstall``: sets the mark by which a removed definition is uninstalled, or takes it back."""

from __future__ import annotations

from ..common.text import printable
from ..engine.uninstall.request import set_marks
from .base import Invocation, Parameters, Result
from .options import ACCESS_SPEC, access_options

ARGUMENT_SPEC = {
    **ACCESS_SPEC,
    "name": {"type": "list", "elements": "str", "required": True},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}

RETURNS = ("marked", "files")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    access, present = access_options(parameters, invocation), parameters["state"] == "present"
    names = [name for name in parameters["name"] if name]
    files, changed = set_marks(access, names, present=present, check=invocation.check, timeouts=invocation.timeouts)
    marked = "would be marked" if invocation.check else "marked"
    lines = [f"{name}: {marked}; the first sync after {file} left git uninstalls it" for name, file in files.items()]
    return Result(
        changed=changed,
        values={"marked": list(files), "files": list(files.values())},
        report=[printable(line) for line in lines],
    )
