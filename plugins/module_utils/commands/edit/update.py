"""Change the fields of an existing definition file."""

from __future__ import annotations

from ...common.errors import OptionError
from ...common.executable import parse_version
from .change import Change, Definitions
from .fields import FieldEdits, Fields, list_changed_fields
from .yaml_text import update_yaml

_MAX_SUBJECT_LENGTH = 72


def plan_update(name: str, version: str, edits: FieldEdits, definitions: Definitions) -> Change | None:
    """Return the changed file, or None if it already has these fields. The old file may be an invalid definition.

    Raises:
        AddonError: The add-on is unknown, or the edits cannot be applied.
    """
    entry = definitions.find(name)
    if entry is None:
        raise definitions.build_unknown_addon_error(name)
    old, text = definitions.read_fields(entry), definitions.get_text(entry)
    new = set_version(edits.apply(old), version)
    changed = list_changed_fields(old, new)
    if not changed:
        return None
    if new.get("name") != name:
        hint = "install an add-on with the new name, and remove this one"
        raise OptionError("an add-on cannot be renamed", addon=name, hint=hint)
    subject = _build_subject(name, old, new, changed)
    return Change(entry, text, update_yaml(text, new, entry.path), subject, tuple(changed))


def set_version(fields: Fields, version: str) -> Fields:
    """Set the version of the chart, or the revision of the git source. An empty version changes nothing.

    Raises:
        OptionError: The source is a directory that follows the commit of the definition.
    """
    if not version:
        return fields
    git = fields.get("git")
    if isinstance(git, dict) and not git.keys() & {"repo", "revision"}:
        hint = "to pin the directory to a branch, tag or commit, set the field git.revision"
        raise OptionError("a directory in the GitOps repository has no version", subject="addon_version", hint=hint)
    return FieldEdits(assignments=[(("git", "revision") if git else ("helm", "version"), version)]).apply(fields)


def _build_subject(name: str, old: Fields, new: Fields, changed: list[str]) -> str:
    if changed == ["suspend"]:
        return f"{'Suspend' if new.get('suspend') else 'Unsuspend'} {name}"
    before, after = _get_version(old), _get_version(new)
    if before and after and before != after:
        if "helm.version" not in changed:
            return f"Update {name} from {before} to {after}"
        verb = "Downgrade" if parse_version(after) < parse_version(before) else "Upgrade"
        return f"{verb} {name} from {before} to {after}"
    detailed = f"Edit {name}: {', '.join(changed)}"
    return detailed if len(detailed) <= _MAX_SUBJECT_LENGTH and detailed.isprintable() else f"Edit {name}"


def _get_version(fields: Fields) -> str:
    match fields:
        case {"helm": {"version": str(version)}} | {"git": {"revision": str(version)}}:
            return version
    return ""
