"""The entry point of `addon_bootstrap`."""

from __future__ import annotations

from typing import Any

from ...commands.bootstrap.install import BootstrapChange, BootstrapState, install_bootstrap
from ...commands.bootstrap.remove import remove_bootstrap
from ...commands.bootstrap.roles import Subject
from ...common.errors import OptionError
from ...common.names import PLATFORM_ROLE, PREVIEWER_ROLE, VIEWER_ROLE
from ..base import Invocation, Parameters, Result
from ..options import ACCESS_SPEC, STATE_NAMESPACE_SPEC, parse_access_options

_SUBJECTS_SPEC: dict[str, Any] = {
    "type": "list",
    "elements": "dict",
    "options": {
        "kind": {"type": "str", "required": True, "choices": ["User", "Group", "ServiceAccount"]},
        "name": {"type": "str", "required": True},
        "namespace": {"type": "str"},
    },
}
_ROLES = {"platform_subjects": PLATFORM_ROLE, "previewer_subjects": PREVIEWER_ROLE, "viewer_subjects": VIEWER_ROLE}

ARGUMENT_SPEC: dict[str, Any] = {
    **ACCESS_SPEC,
    **STATE_NAMESPACE_SPEC,
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    "purge": {"type": "bool", "default": False},
    **dict.fromkeys(_ROLES, _SUBJECTS_SPEC),
}

RETURNS = ("objects", "created", "updated", "removed", "kept", "diff")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Install, upgrade or remove the bootstrap objects."""
    access, namespace = parse_access_options(parameters, invocation), parameters["state_namespace"]
    check_mode, timeouts = invocation.check_mode, invocation.timeouts
    if parameters["state"] == "present":
        subjects = {role: _parse_subjects(option, parameters[option]) for option, role in _ROLES.items()}
        items = install_bootstrap(access, namespace, subjects, check_mode=check_mode, timeouts=timeouts)
    else:
        items = remove_bootstrap(access, namespace, purge=parameters["purge"], check_mode=check_mode, timeouts=timeouts)
    diff = [
        {"before_header": item.title, "after_header": item.title, "before": item.diff.before, "after": item.diff.after}
        for item in items
        if item.changed
    ]
    kept = [
        {"object": item.title, "reason": item.reason.code.value, "message": str(item.reason)}
        for item in items
        if item.reason
    ]
    return Result(
        changed=bool(diff),
        values={
            "objects": [item.title for item in items],
            "created": _list_titles(items, "created"),
            "updated": _list_titles(items, "updated"),
            "removed": _list_titles(items, "removed"),
            "kept": kept,
        },
        diff=diff if invocation.diff_mode else [],
        warnings=[
            f"kept {', '.join(entry['object'] for entry in kept if entry['message'] == message)}: {message}"
            for message in dict.fromkeys(entry["message"] for entry in kept)
        ],
    )


def _parse_subjects(option: str, entries: list[dict[str, Any]] | None) -> list[Subject] | None:
    if entries is None:
        return None
    subjects = [Subject(entry["kind"], entry["name"], entry.get("namespace") or "") for entry in entries]
    for subject in subjects:
        if (subject.kind == "ServiceAccount") != bool(subject.namespace):
            problem = "namespace is allowed only for a ServiceAccount" if subject.namespace else "namespace is required"
            raise OptionError(problem, subject=f"{option}: {subject.kind} {subject.name}")
    return subjects


def _list_titles(items: list[BootstrapChange], state: BootstrapState) -> list[str]:
    return [item.title for item in items if item.state == state]
