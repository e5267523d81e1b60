"""Remove a definition file, so that the next sync stops managing the add-on or uninstalls it.

The uninstall request is written before the push. In the opposite order, a sync between the two steps would delete the
Addon resource and leave the software running. A killed run leaves a request that every sync reports in a warning.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import partial

from ...addon.definition_schema import DNS_LABEL
from ...addon.resource import AddonResource
from ...common.errors import AddonError, DefinitionError
from ...common.names import UNINSTALL_ANNOTATION
from ...common.reasons import Code
from ...engine.run.store import annotate_addon_resource
from ...tools.git.branch import Branch
from ...tools.git.push import PushUnconfirmedError
from ..session import Session, SessionOptions, open_session
from .change import Change, Definitions
from .commit import CommitOptions, Outcome, commit_edit


def stop_managing(name: str, branch: Branch, options: CommitOptions, cluster: SessionOptions) -> Outcome:
    """Remove the definition and leave the software running. The cluster is only read, and it may be unavailable.

    Raises:
        AddonError: The add-on has an uninstall request, or `commit_edit` failed.
    """
    resource, cluster_error = None, None
    try:
        with open_session(cluster) as session:
            resource = session.list_addons().get(name)
    except AddonError as error:
        cluster_error = error
    if resource and resource.uninstall_request:
        hint = f"set addon_uninstall=true, or withdraw the request: {_format_withdraw_command(name)}"
        raise _build_blocked_error(name, "has an uninstall request, so the removal would uninstall it", hint)
    outcome = commit_edit(branch, options, partial(_plan_removal, name, f"Stop managing {name}", branch))
    if not cluster_error:
        outcome.effect = "stops managing the add-on and leaves it running"
    elif outcome.file:
        outcome.effect = "uninstalls the add-on if it has an uninstall request, and otherwise stops managing it"
        outcome.warnings.append(
            f"cannot check if {name} has an uninstall request. To withdraw one before the next sync, run: "
            f"{_format_withdraw_command(name)}. The check failed with: {cluster_error}"
        )
    return outcome


def uninstall(name: str, branch: Branch, options: CommitOptions, cluster: SessionOptions) -> Outcome:
    """Request the uninstall and remove the definition. If the push fails, restore the previous request.

    Raises:
        AddonError: The next sync could not uninstall the add-on, the cluster is unavailable, or `commit_edit` failed.
    """
    with open_session(cluster) as session:
        resource = session.list_addons().get(name) or AddonResource(name)
        request = _Request(session, resource)

        def plan(definitions: Definitions) -> Change | None:
            change = _plan_removal(name, f"Uninstall {name}", branch, definitions)
            if change:
                _check_uninstall(resource, change)
            elif resource.exists and not (resource.uninstall_request or request.is_written):
                hint = "run the rendimiento.addons.mark_uninstall playbook before the next sync"
                raise _build_blocked_error(name, "the definition was removed without an uninstall request", hint)
            return change

        try:
            outcome = commit_edit(branch, options, plan, request.write)
        except PushUnconfirmedError as error:
            error.hint += ". The uninstall request was kept"
            raise
        except AddonError as error:
            request.restore(error)
            raise
    if resource.paused:
        outcome.warnings.append(f"{name} is paused, so a sync does not uninstall it until you resume it")
    outcome.effect = "uninstalls the add-on"
    # If the cluster does not sync this branch, the request remains and applies to any later removal.
    if request.is_written:
        outcome.notes.append(
            f"Requested the uninstall in the cluster. To withdraw the request, run: {_format_withdraw_command(name)}"
        )
    return outcome


@dataclass(slots=True)
class _Request:
    """The uninstall request of an add-on. `resource` has the request from before this run."""

    session: Session
    resource: AddonResource
    is_written: bool = False

    def write(self, change: Change) -> None:
        # Set the flag first, because a request can take effect even if its response is lost.
        self.is_written = True
        self._annotate(change.entry.object_id)

    def restore(self, cause: AddonError) -> None:
        """Undo `write`. If that fails, tell the user in the hint of the error that stopped the run."""
        try:
            if self.is_written:
                self._annotate(self.resource.uninstall_request)
        except AddonError:
            advice = (
                f"The uninstall request may remain. To withdraw it, run: {_format_withdraw_command(self.resource.name)}"
            )
            cause.hint = ". ".join(filter(None, [cause.hint, advice]))

    def _annotate(self, blob: str) -> None:
        annotate_addon_resource(self.session.caller, self.resource.name, {UNINSTALL_ANNOTATION: blob or None})


def _plan_removal(name: str, subject: str, branch: Branch, definitions: Definitions) -> Change | None:
    if entry := definitions.find(name):
        return Change(entry, definitions.get_text(entry), None, subject)
    if not _was_defined(name, branch, definitions.path):
        raise definitions.build_unknown_addon_error(name)
    return None


def _was_defined(name: str, branch: Branch, path: str) -> bool:
    """Distinguish a repeated removal from a misspelled name. A shallow checkout cannot rule out the former."""
    if not re.fullmatch(DNS_LABEL, name):
        return False
    history = branch.read_history()
    return (
        history.has_changed_line(path, f"""^(name|[ {{]*"name") *: *["']?{name}([^-a-z0-9]|$)""") or history.is_shallow
    )


def _check_uninstall(resource: AddonResource, change: Change) -> None:
    """Raise `DefinitionError` if the next sync would not uninstall the add-on after this removal."""
    if not resource.exists:
        hint = "check the kubeconfig context. If the add-on was never synced, remove it without addon_uninstall"
        raise _build_blocked_error(resource.name, "the Addon resource does not exist", hint)
    # A sync uninstalls the last synced definition. In a shallow clone, it also compares the request with that version.
    if (resource.source_file, resource.source_blob) != (change.entry.path, change.entry.object_id):
        message = f"the cluster was not synced from the current version of {change.entry.path}"
        raise _build_blocked_error(resource.name, message, "sync the add-on first")
    if resource.spec.get("suspend"):
        raise _build_blocked_error(
            resource.name, "a suspended add-on is not uninstalled", "unsuspend and sync it first"
        )


def _build_blocked_error(name: str, message: str, hint: str) -> DefinitionError:
    return DefinitionError(message, addon=name, hint=hint, code=Code.EDIT_BLOCKED)


def _format_withdraw_command(name: str) -> str:
    return f"ansible-playbook rendimiento.addons.mark_uninstall -e addon_name={name} -e addon_mark_state=absent"
