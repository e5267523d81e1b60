"""The entry point of `addon_mark_uninstall`."""

from __future__ import annotations

from ...common.text import sanitize_line
from ...engine.uninstall.request import set_uninstall_requests
from ..base import Invocation, Parameters, Result
from ..options import ACCESS_SPEC, parse_access_options

ARGUMENT_SPEC = {
    **ACCESS_SPEC,
    "name": {"type": "list", "elements": "str", "required": True},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}

RETURNS = ("marked", "files")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Set or withdraw the uninstall requests of add-ons."""
    files, changed = set_uninstall_requests(
        parse_access_options(parameters, invocation),
        [name for name in parameters["name"] if name],
        present=parameters["state"] == "present",
        check_mode=invocation.check_mode,
        timeouts=invocation.timeouts,
    )
    status = "would request the uninstall" if invocation.check_mode else "uninstall requested"
    return Result(
        changed=changed,
        values={"marked": list(files), "files": list(files.values())},
        report=[sanitize_line(f"{name}: {status}. Remove {file} from git, then sync.") for name, file in files.items()],
    )
