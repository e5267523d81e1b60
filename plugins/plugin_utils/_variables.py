"""Reject misspelled and misplaced `addon_*` variables.

Ansible ignores a variable that no task reads, so `-e addon_contex=staging` would sync the current cluster, and
`-e addon_expect_digets=...` would skip the review. The known names come from the shipped playbooks and role.
"""

from __future__ import annotations

import difflib
import re
from collections.abc import Collection, Mapping
from pathlib import Path

from ..module_utils.common.errors import OptionError

_ROOT = Path(__file__).resolve().parents[2]
_PLAYBOOKS = _ROOT / "playbooks"
_ROLE_TASKS = _ROOT / "roles/addon/tasks"

_PREFIX = "addon_"
# This excludes module names, registered results such as `_addon_run`, and YAML keys.
_REFERENCE = re.compile(r"(?<![\w.])addon_\w+\b(?!:)")
_STATS = frozenset({"addon_plan", "addon_status", "addon_summary"})
"""The stats that playbooks set. AWX passes them to the later jobs of a workflow as extra variables."""

_LONG_NAME = len("addon_context")
_HARMLESS_WITHOUT_NAME = frozenset({"adopt", "install", "status"})
"""The playbooks that need no `addon_name` and change nothing in the cluster."""


def check_variables(task_file: Path, variables: Mapping[str, object], extra_names: Collection[str]) -> None:
    """Check the variables of a task from the collection's playbooks or role. Ignore the user's own tasks.

    Args:
        task_file: The file that contains the task.
        variables: All variables of the task. Their values are never templated, decrypted or printed.
        extra_names: The names of the variables from `--extra-vars`.

    Raises:
        OptionError: A variable is misspelled, or ignoring it would change the wrong add-ons or fields.
    """
    if task_file.resolve().parent not in (_PLAYBOOKS, _ROLE_TASKS):
        return
    if unknown := find_unknown_variables(variables.keys(), extra_names, load_known_variables()):
        raise OptionError(
            "; ".join(
                f"unknown variable {name}" + (f" (did you mean {suggestion}?)" if suggestion else "")
                for name, suggestion in unknown.items()
            ),
            hint="fix the name, or rename your own variable. See docs/reference/playbooks.md",
        )
    if task_file.stem not in _HARMLESS_WITHOUT_NAME:
        _check_selection(_list_references(task_file), variables)
    _check_definition(_list_references(task_file), {name for name in extra_names if _is_set(variables.get(name))})


def load_known_variables() -> set[str]:
    """Return the variables that any playbook or the role reads, because users pass one file to all playbooks."""
    return {name for path in (*_PLAYBOOKS.glob("*.yml"), *_ROLE_TASKS.glob("*.yml")) for name in _list_references(path)}


def find_unknown_variables(
    names: Collection[str], extra_names: Collection[str], known: Collection[str]
) -> dict[str, str]:
    """Return the names to reject, each with the suggested name or an empty string.

    A near miss is always rejected. Any other `addon_*` name is rejected only as an extra variable, because a play that
    includes the role may have its own variables, such as `register: addon_result`.
    """
    # A leading underscore is deliberate. It marks a private variable, such as the role's `_addon_name`.
    public_names = {name for name in names if not name.startswith("_")}
    unknown = {}
    for name in sorted(public_names.difference(known, _STATS)):
        if suggestion := _find_near_miss(name.lower(), known):
            unknown[name] = suggestion
        elif name in extra_names and name.lower().startswith(_PREFIX):
            unknown[name] = _find_similar(name.lower(), known)
    return unknown


def _check_selection(read: Collection[str], variables: Mapping[str, object]) -> None:
    """Reject `addon_name` in place of `addon_only`, and the reverse. The task would act on too many add-ons."""
    if "addon_only" in read:
        ignored, selectors = "addon_name", ["addon_only"]
    elif "addon_name" in read:
        ignored, selectors = "addon_only", ["addon_name", "addon_all", "addon_expect_digest"]
    else:
        return
    has_selection = any(name in read and _is_set(variables.get(name)) for name in selectors)
    if ignored not in read and _is_set(variables.get(ignored)) and not has_selection:
        raise OptionError(
            f"{ignored} does not select add-ons in this playbook (did you mean {selectors[0]}?)",
            hint=f"set {selectors[0]}, or remove {ignored}",
        )


def _check_definition(read: set[str], given: set[str]) -> None:
    """Reject a variable that describes a new definition if the task sets fields but ignores that variable."""
    if "addon_set" not in read:
        return
    # The catalog directories are a setting that users keep in their shared file.
    if ignored := given & _list_references(_PLAYBOOKS / "install.yml") - read - {"addon_catalog_dirs"}:
        raise OptionError(
            f"only the install playbook supports {', '.join(sorted(ignored))}",
            hint="use addon_set, for example addon_set=namespace=web,values.volume.size=10Gi",
        )


def _is_set(value: object) -> bool:
    # An unanswered AWX survey question is an empty string. Testing other types could decrypt a vault value.
    return bool(value) if isinstance(value, str | list) else value is not None


def _list_references(path: Path) -> set[str]:
    return set(_REFERENCE.findall(path.read_text(encoding="utf-8")))


def _find_near_miss(name: str, known: Collection[str]) -> str:
    """Return the known name that differs by the fewest typos, or an empty string.

    Two typos count only in a long name that starts with `addon`. Otherwise, `addon_report` would match `addon_repo`,
    and `admin_context` would match `addon_context`.
    """
    max_typos = 2 if name.startswith("addon") and len(name) >= _LONG_NAME else 1
    matches = (other for typos in range(max_typos + 1) for other in sorted(known) if _is_within(name, other, typos))
    return next(matches, "")


def _is_within(first: str, second: str, typos: int) -> bool:
    """Return whether two strings differ by at most `typos` missing, extra, wrong or swapped characters."""
    if not typos or abs(len(first) - len(second)) > typos:
        return first == second
    while first and first[:1] == second[:1]:
        first, second = first[1:], second[1:]
    rests = [(first, second[1:]), (first[1:], second), (first[1:], second[1:])]
    if first[:2] == second[1::-1]:
        rests.append((first[2:], second[2:]))
    return any(_is_within(*rest, typos - 1) for rest in rests)


def _find_similar(name: str, known: Collection[str]) -> str:
    # With their common prefix, all names would be similar.
    suffixes = [other.removeprefix(_PREFIX) for other in known]
    matches = difflib.get_close_matches(name.removeprefix(_PREFIX), suffixes, n=1)
    return _PREFIX + matches[0] if matches else ""
