"""The first step: opens a run and makes the Addon records match the definition files at a commit.

A file that breaks a rule protects its add-on and stops nobody else. A record is never deleted here: what a removed
file means is decided, and carried out, later in the run.
"""

from __future__ import annotations

import base64
import getpass
import os
import platform
import secrets
import time
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass

from ...addon.definition import Definition, dependency_order
from ...addon.resource import Record, record_manifest
from ...addon.reviewed_plan import Expectation
from ...common.cache import CacheFolder
from ...common.errors import CacheError, CredentialError, DefinitionError, DocumentError, RepositoryError
from ...common.liveness import mark_of
from ...common.names import KEY_FIELD, KEY_SECRET, PREVIEWER_ROLE, RECORD_CRD, SOURCE_ANNOTATION
from ...common.text import listed
from ...k8s.api.auth import AccessOptions, Credential, resolve
from ...k8s.api.client import Client
from ...k8s.api.discovery import Discovery, discover
from ...k8s.api.errors import ApiError
from ...tools.git.remote import fetch, is_url
from ...tools.git.repository import Checkout
from ..gates.approval import expect
from ..rbac.impersonation import check_acting_account
from ..run.context import save_credential
from ..run.state_secrets import read_tombstone
from ..run.store import apply_record, bootstrap_error, list_records
from ..run.workspace import InvalidDefinition, RunDirectory, RunInfo, RunOptions, SourcedDefinition
from ..uninstall.request import settle_uninstalls
from .loader import DefinitionFiles, read_definition_files, refuse_other_folder, removed_addons

# Which cluster a record is about: what was restored from a backup into another cluster must not act there.
#
# Its inventory names objects of the other cluster, and what carries the same names here may be somebody else's by now.


_NAMESPACE = "/api/v1/namespaces/kube-system"


def read_cluster(acting: Client, caller: Client) -> tuple[str, str]:
    """The uid of the namespace that every cluster has and nobody makes anew.

    When neither account may read it, it is empty, and the second text is a warning that says so.

    :param acting: of the acting account, which is asked first.
    :raises ApiError: the server refuses for another reason than a missing right, so that nobody knows.
    """
    warning = ""
    for client in dict.fromkeys((acting, caller)):
        try:
            return str(client.get(_NAMESPACE).body["metadata"]["uid"]), ""
        except ApiError as error:
            if not error.forbidden:
                raise
            warning = (
                "records that were restored from another cluster are not told from this one's, so what their add-ons "
                f"change or delete may be somebody else's: {error.message}. "
                "Grant `get` on namespace kube-system to have them refused"
            )
    return "", warning


def from_elsewhere(records: Mapping[str, Record], cluster: str) -> dict[str, str]:
    """Why add-ons must not be touched, by name: their records are about another cluster than this one."""
    return {
        name: (
            "a sync may overwrite or delete what belongs to others here, since its record is about another cluster "
            f"(uid of namespace kube-system: {record.cluster}, here it is {cluster}): was it restored or copied? "
            f"If this cluster is to take it over, run: kubectl patch radd {name} --subresource status --type merge "
            """-p '{"status":{"cluster":null}}'. """
            "Or delete the record (and its tombstone): then what runs is an adoption"
        )
        for name, record in records.items()
        if cluster and record.cluster and record.cluster != cluster
    }


_READS_ONLY = (
    f"this preview only reads, since its user may not read the Secret {KEY_SECRET}, as whoever may write can: nothing "
    "is dry-run, and what reading does not tell is unknown. For a full preview bind the user to the role "
    f"{PREVIEWER_ROLE} and give addon_impersonate"
)


@dataclass(frozen=True, slots=True)
class DefinitionsRequest:
    """What a run is to work on: repository, folder of definitions, cluster, options.

    ``rehearse_uninstall`` names add-ons that a preview takes for marked and removed.
    """

    repo: str
    revision: str
    path: str
    access: AccessOptions
    options: RunOptions
    check: bool
    process: int
    progress: Callable[[str], None]
    expectation: Expectation | None = None
    rehearse_uninstall: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class DefinitionsResult:
    """The opened run.

    ``written`` names the records that were (in check mode: would be) created or updated, ``ignored`` what is in the
    folder of definition files and is none.
    """

    directory: RunDirectory
    info: RunInfo
    records: dict[str, Record]
    written: list[str]
    ignored: list[str]


def read_definitions(request: DefinitionsRequest) -> DefinitionsResult:
    """Open a run.

    :raises RepositoryError: when the repository, its revision or the folder can't be read.
    :raises ClusterError: when the cluster can't be used. :raises BootstrapError: when it is not prepared.
    """
    if not request.options.impersonate.isprintable():
        raise CredentialError(
            "is no name of an account", subject="addon_impersonate", hint="give system:serviceaccount:…"
        )
    if request.rehearse_uninstall and not request.check:
        raise DefinitionError("is for check mode only", subject="addon_rehearse_uninstall", hint="add --check")
    directory = RunDirectory.create(request.process)
    try:
        warnings: list[str] = []
        cache = _cache(request.options.cache, directory, warnings)
        checkout = _checkout(request, cache)
        files = read_definition_files(checkout, request.path)
        credential = resolve(request.access)
        request.options.cache = str(cache.path)
        try:
            return _open_run(request, checkout, files, credential, directory, warnings)
        except ApiError as error:
            # A refusal says what was refused; the words of a failing server name nothing, not even the server.
            raise error.about(subject="" if error.is_final else credential.host) from error
    except BaseException:
        directory.remove()
        raise


def _cache(wanted: str, directory: RunDirectory, warnings: list[str]) -> CacheFolder:
    """The cache that was asked for, or the user's own; where there is no place for that, one that ends with the run."""
    try:
        return CacheFolder.open(wanted)
    except CacheError as error:
        if wanted:
            raise
        warnings.append(f"nothing is kept for the next run: {error}")
        return CacheFolder.open(str(directory.path / "cache"))


def _checkout(request: DefinitionsRequest, cache: CacheFolder) -> Checkout:
    if is_url(request.repo):
        seconds = request.options.program_seconds
        return fetch(request.repo, request.revision, cache, seconds, request.progress)
    return Checkout.open(os.path.expandvars(request.repo), request.revision)


def _open_run(
    request: DefinitionsRequest,
    checkout: Checkout,
    files: DefinitionFiles,
    credential: Credential,
    directory: RunDirectory,
    warnings: list[str],
) -> DefinitionsResult:
    options = request.options
    login = directory.folder("credential")
    client = Client(credential, workers=options.workers, files=login, timeouts=options.timeouts)
    discovery = discover(client)
    records = list_records(client)
    key, hidden = _read_key(client, options.state_namespace, required=not request.check and records is not None)
    if records is None and not request.check:
        raise bootstrap_error(f"kind {RECORD_CRD}")
    if key is None and not request.check:
        raise bootstrap_error(f"Secret {options.state_namespace}/{KEY_SECRET}")
    acting = client
    if options.impersonate:
        acting = Client(
            credential, impersonate=options.impersonate, files=login, answered=True, timeouts=options.timeouts
        )
        check_acting_account(client, acting, options.state_namespace)
    # Who may not even read the key has no rights to write either; asking for them would be a writing request itself.
    reads_only = request.check and hidden and not options.impersonate
    known = records or {}
    files.refuse_unknown_dependencies()
    order, cycles = dependency_order({name: sourced.definition for name, sourced in files.valid.items()})
    for name, error in cycles.items():
        files.refuse(name, f"{files.valid[name].file}: {error.message}")
    order = [name for name in order if name in files.valid]
    defined = files.valid.keys() | files.protected
    refuse_other_folder(checkout, request.path, known, defined)
    has_commit = _has_commit(request, checkout)
    removed, doubts = removed_addons(checkout, request.path, known, defined, files.invalid, options.only, has_commit)
    chosen = _chosen(options.only, [*order, *files.protected, *removed])
    cluster, unknown_cluster = read_cluster(acting, client)
    info = RunInfo(
        run_id=secrets.token_hex(6),
        host=platform.node(),
        user=_user(),
        pid=request.process,
        started=time.time(),
        repository=str(checkout.root / checkout.prefix),
        remote=request.repo if is_url(request.repo) else "",
        commit=checkout.commit,
        path=request.path,
        server=credential.host,
        context=credential.context,
        server_version=discovery.server_version,
        check=request.check,
        comparable=key is not None,
        record_kind_served=records is not None,
        options=options,
        order=[name for name in order if name in chosen],
        others=[name for name in order if name not in chosen],
        invalid=[item for item in files.invalid if item.name in chosen or not item.name],
        removed=[name for name in removed if name in chosen],
        reads_only=reads_only,
        warnings=[
            *([_READS_ONLY] if reads_only else []),
            *warnings,
            *filter(None, [checkout.news]),
            *_uncommitted(checkout, request.revision),
            *doubts,
            *filter(None, [unknown_cluster]),
        ],
        process=mark_of(request.process, directory.path),
        cluster=cluster,
    )
    if request.expectation:
        expect(directory, info, request.expectation)
    _refuse_from_elsewhere(info, known)
    written = _write_records(client, checkout, files, info, known)
    _recall(client, info, known)
    _refuse_from_elsewhere(info, known)
    for sourced in settle_uninstalls(checkout, info, known, files.valid, request.rehearse_uninstall):
        directory.save_definition(sourced)
    _save(directory, info, files, known, discovery)
    save_credential(directory, credential, request.access, key or secrets.token_bytes(32))
    return DefinitionsResult(directory, info, known, written, files.ignored)


def _user() -> str:
    """Who runs this; in a container the account may have a number only."""
    try:
        return getpass.getuser()
    except (KeyError, OSError):
        return f"uid {os.getuid()}"


def _save(
    directory: RunDirectory, info: RunInfo, files: DefinitionFiles, records: dict[str, Record], discovery: Discovery
) -> None:
    for sourced in files.valid.values():
        directory.save_definition(sourced)
    directory.save_records(records)
    directory.write_json("discovery.json", discovery.to_json())
    directory.save_info(info)


def _has_commit(request: DefinitionsRequest, checkout: Checkout) -> Callable[[str], bool]:
    """Whether the repository has a commit; a clone without its older commits is believed to have it."""

    def of_remote(commit: str) -> bool:
        """The clone holds what was fetched, so the remote is asked."""
        options = request.options
        try:
            fetch(request.repo, commit, CacheFolder.open(options.cache), options.program_seconds, request.progress)
        except RepositoryError:
            return False
        return True

    return of_remote if is_url(request.repo) else lambda commit: checkout.shallow or checkout.has_commit(commit)


def _uncommitted(checkout: Checkout, revision: str) -> list[str]:
    changed = checkout.uncommitted() if not revision else []
    if not changed:
        return []
    return [f"uncommitted changes are not part of this run: {listed(changed, 5)}"]


# Records


def _chosen(only: list[str], names: Iterable[str]) -> set[str]:
    known = set(names)
    unknown = [name for name in only if name not in known]
    if unknown:
        raise DefinitionError(
            f"no definition file or record names {', '.join(unknown)}", subject="addon_only", hint="correct the name"
        )
    return set(only) or known


def _write_records(
    client: Client, checkout: Checkout, files: DefinitionFiles, info: RunInfo, records: dict[str, Record]
) -> list[str]:
    """Create and update the records of this run; ``records`` is brought up to date."""
    written = []
    for name in list(info.order):
        sourced, record = files.valid[name], records.get(name)
        spec = sourced.definition.to_spec()
        source = _source(checkout, sourced, record)
        if (
            record
            and record.from_git
            and _same_spec(record, spec)
            and record.annotations.get(SOURCE_ANNOTATION) == source
            and record.source_blob == sourced.blob
        ):
            continue
        written.append(name)
        if info.check:
            continue
        try:
            records[name] = apply_record(client, record_manifest(name, spec, source, sourced.blob))
        except ApiError as error:
            if error.status == 403:
                raise
            if not (error.is_final or error.webhook_unavailable):
                # The server failed, not the file. A webhook that is down stops no run: another add-on may mend it.
                raise error.about(addon=name) from error
            info.order.remove(name)
            info.invalid.append(InvalidDefinition(sourced.file, name, f"{sourced.file}: {error.message}"))
    return written


def _same_spec(record: Record, spec: dict[str, object]) -> bool:
    return {name: value for name, value in record.spec.items() if name != "syncRequest"} == spec


def _source(checkout: Checkout, sourced: SourcedDefinition, record: Record | None) -> str:
    """``file@commit`` with the commit at which this blob was first seen: it moves only when the blob changes."""
    if record and record.source_file == sourced.file and record.source_commit:
        blob = checkout.object_id(record.source_commit, sourced.file)
        # A shallow clone may lack the old commit: then an equal spec is all that can be known.
        if blob == sourced.blob or (blob is None and _same_spec(record, sourced.definition.to_spec())):
            return record.annotations[SOURCE_ANNOTATION]
    return f"{sourced.file}@{checkout.commit}"


def _recall(client: Client, info: RunInfo, records: dict[str, Record]) -> None:
    """Plan add-ons that return with what their tombstones kept; their records get it under the lock."""
    hidden = []
    for name in [*info.order, *(name for name in info.removed if records[name].uninstall_mark)]:
        record = records.setdefault(name, Record(name))
        if not record.fresh:
            continue
        try:
            record.status |= read_tombstone(client, info.options.state_namespace, name) or {}
        except ApiError as error:
            if not (error.forbidden and info.check):
                raise
            hidden.append(name)
        except DocumentError as error:
            (info.order if name in info.order else info.removed).remove(name)
            info.invalid.append(InvalidDefinition("", name, str(error)))
    if hidden:
        info.warnings.append(
            f"tombstones of {listed(hidden, 3)} may not be read: if they were here before, a sync goes on from them"
        )


def _refuse_from_elsewhere(info: RunInfo, records: dict[str, Record]) -> None:
    """Leave alone the add-ons of this run whose records were made for another cluster, those that left git included."""
    mine = [name for name in (*info.order, *info.removed) if name in records]
    reasons = from_elsewhere({name: records[name] for name in mine}, info.cluster)
    for name, reason in reasons.items():
        info.invalid.append(InvalidDefinition("", name, reason))
    info.order[:] = [name for name in info.order if name not in reasons]
    info.removed[:] = [name for name in info.removed if name not in reasons]


def _read_key(client: Client, namespace: str, *, required: bool) -> tuple[bytes | None, bool]:
    """The cluster's hash key; ``None`` when it is absent, or may not be read in a preview, which is then said."""
    path = f"/api/v1/namespaces/{namespace}/secrets/{KEY_SECRET}"
    try:
        data = client.get(path).body.get("data") or {}
    except ApiError as error:
        if error.status == 404 or (error.forbidden and not required):
            return None, error.forbidden
        raise
    return (base64.b64decode(data[KEY_FIELD]) if data.get(KEY_FIELD) else None), False


def facts_of_record(definition: Definition, record: Record) -> dict[str, object]:
    """What conditionals of a play may want to know of an add-on."""
    return {
        "phase": record.phase,
        "suspended": definition.suspend,
        "paused": record.paused,
        "manual_sync": definition.manual_sync,
        "adopt": definition.adopt,
        "depends_on": list(definition.depends_on),
    }
