"""The mark for uninstall: setting it, and whether it counts, which it does for the very file that it was set for."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from ...addon.definition import Definition, dependency_order
from ...addon.resource import Record
from ...common.errors import DefinitionError
from ...common.files import private_folder
from ...common.names import UNINSTALL_ANNOTATION
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts
from ...k8s.api.auth import AccessOptions, resolve
from ...k8s.api.client import Client
from ...tools.git.repository import Checkout
from ..run.store import annotate_record, list_records
from ..run.workspace import InvalidDefinition, RunInfo, SourcedDefinition

_UNBOUND = "true"
"""The mark that counts whatever the file was."""


def set_marks(
    access: AccessOptions, names: list[str], *, present: bool, check: bool, timeouts: Timeouts = DEFAULT_TIMEOUTS
) -> tuple[dict[str, str], bool]:
    """Mark add-ons, or take that back; returns the files of those that are marked by name, and whether that is news.

    :raises DefinitionError: before any write, when one of them can't be marked. :raises ClusterError: it refuses.
    """
    if not names:
        raise DefinitionError("no add-on is named", hint="give addon_name")
    with private_folder() as folder:
        client = Client(resolve(access), files=folder, timeouts=timeouts)
        records = list_records(client) or {}
        for name in names:
            if name not in records:
                hint = "correct the name; if its file left git without a mark, bring it back and sync first"
                raise DefinitionError("has no record", addon=name, hint=hint)
            if present and not records[name].source_blob:
                raise DefinitionError("its record does not tell its file's blob yet", addon=name, hint="sync it first")
        marks = {name: records[name].source_blob if present else "" for name in names}
        due = [name for name, mark in marks.items() if records[name].uninstall_mark != mark]
        for name in [] if check else due:
            annotate_record(client, name, {UNINSTALL_ANNOTATION: marks[name] or None})
    return {name: records[name].source_file for name in names if present}, bool(due)


def settle_uninstalls(
    checkout: Checkout,
    info: RunInfo,
    records: Mapping[str, Record],
    defined: Mapping[str, SourcedDefinition],
    rehearsed: Collection[str],
) -> list[SourcedDefinition]:
    """Note in ``info`` who is uninstalled, dependents first, and what is wrong with marks; returns their definitions.

    :param rehearsed: add-ons that count as marked and removed, whatever is so.
    :raises DefinitionError: one of these is not part of the run.
    """
    if unknown := sorted({*rehearsed} - {*info.order, *info.removed, *info.protected}):
        raise DefinitionError("is no add-on of this run", addon=unknown[0], hint="correct addon_rehearse_uninstall")
    found: dict[str, SourcedDefinition] = {}
    for name in list(info.order):
        if name in rehearsed:
            found[name] = defined[name]
            info.order.remove(name)
            info.removed.append(name)
        elif name in records and records[name].uninstall_mark:
            info.warnings.append(_still_in_git(records[name], defined[name]))
    for name in [name for name in info.removed if name not in found]:
        record = records[name]
        try:
            if name in rehearsed or _counts(checkout, record, info):
                definition = Definition.from_spec(name, record.spec)
                found[name] = SourcedDefinition(record.source_file, record.source_blob, definition)
        except DefinitionError as error:
            info.removed.remove(name)
            info.invalid.append(InvalidDefinition("", name, str(error)))
    order, cycles = dependency_order({name: sourced.definition for name, sourced in found.items()})
    info.uninstalls = [*reversed(order), *cycles]
    return list(found.values())


def _counts(checkout: Checkout, record: Record, info: RunInfo) -> bool:
    """Whether a record whose file is gone has a mark for that file. :raises DefinitionError: nobody can tell."""
    name, mark = record.name, record.uninstall_mark
    if not mark:
        return False
    blob = _last_blob(checkout, record, asked=name in info.options.only)
    if mark == _UNBOUND:
        info.warnings.append(
            f'add-on {name} is marked with {UNINSTALL_ANNOTATION}: "true", which is bound to no version of its file, '
            "so that any removal uninstalls it; prefer the playbook rendimiento.addons.mark_uninstall"
        )
        return True
    if not blob:
        raise DefinitionError(
            f"is marked for uninstall, but this clone does not tell what {record.source_file} was",
            addon=name,
            hint="run with a clone that has the history",
        )
    if mark != blob:
        info.warnings.append(
            f"add-on {name} is not uninstalled and keeps running: it was marked for another version of "
            f"{record.source_file} ({mark[:12]}, not {blob[:12]}). Bring the file back, sync, and mark it again"
        )
    return mark == blob


def _last_blob(checkout: Checkout, record: Record, *, asked: bool) -> str:
    """What the file was when it last was the add-on's: by the history, or else as the last sync saw it.

    :param asked: whether the run was told to work on this add-on.
    :raises DefinitionError: the history shows that this commit does not come after a removal of the file.
    """
    file, since = record.source_file, record.source_commit
    if blob := checkout.tree_id(file) or checkout.removed_blob(file, since):
        return blob
    if not (asked or checkout.shallow):
        raise DefinitionError(
            f"is marked for uninstall, but no commit between {since[:12]} and {checkout.commit[:12]} removes {file}",
            addon=record.name,
            hint="check addon_revision; to uninstall it all the same, name it in addon_only",
        )
    return record.source_blob or checkout.object_id(since, file) or ""


def _still_in_git(record: Record, sourced: SourcedDefinition) -> str:
    if record.uninstall_stage:
        return f"add-on {record.name} is back in git: a sync calls its uninstall off and removes the mark"
    undo = f"kubectl annotate radd {record.name} {UNINSTALL_ANNOTATION}-"
    if record.uninstall_mark in (_UNBOUND, sourced.blob):
        return f"add-on {record.name} is uninstalled once {sourced.file} leaves git. If that is not meant: {undo}"
    return (
        f"add-on {record.name} was marked for uninstall for another version of {sourced.file}, which does not count. "
        f"Mark it again, or: {undo}"
    )
