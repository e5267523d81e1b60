"""The first step of a run: read the definitions, connect to the cluster, and give each add-on an intent.

An invalid definition affects only its own add-on. This step creates and updates Addon resources but never deletes one.
"""

from __future__ import annotations

import base64
import getpass
import os
import platform
import secrets
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from ...addon.definition import AddonDefinition
from ...addon.resource import AddonResource
from ...addon.reviewed_plan import ExpectedPlan
from ...common.cache import CacheDirectory
from ...common.errors import CacheError, OptionError, PlanError, RepositoryError
from ...common.names import ADDON_CRD_NAME, HMAC_KEY_FIELD, HMAC_KEY_SECRET, PREVIEWER_ROLE
from ...common.process_liveness import build_process_identity
from ...common.text import format_list
from ...k8s.api.auth import ConnectionOptions, Credential, resolve_credentials
from ...k8s.api.client import Client
from ...k8s.api.discovery import fetch_discovery
from ...k8s.api.errors import ApiError
from ...tools.git.remote import fetch_revision, is_repository_url
from ...tools.git.repository import Checkout
from ..rbac.impersonation import check_impersonation
from ..run.connection import save_credentials
from ..run.store import build_bootstrap_error, list_addon_resources
from ..run.workspace import REMOVED, Intent, RunDirectory, RunInfo, RunOptions
from ..uninstall.request import resolve_uninstall_requests
from .invalid_files import record_invalid_files
from .loader import DefinitionFiles, check_definitions_directory, find_removed_addons, load_definition_files
from .resources import get_cluster_uid, load_tombstones, reject_cluster_mismatches, update_addon_resources

_READ_ONLY_WARNING = (
    f"this preview is read-only because the user cannot read Secret {HMAC_KEY_SECRET}. Objects that need a dry run are "
    f"reported as unknown. For a full preview, bind the user to role {PREVIEWER_ROLE} and set addon_impersonate"
)


@dataclass(frozen=True, slots=True)
class RunRequest:
    """The inputs of a run.

    Attributes:
        path: The definitions directory, relative to `repo`.
        preview_uninstall: The add-ons to preview as if they were being uninstalled.
    """

    repo: str
    revision: str
    path: str
    access: ConnectionOptions
    options: RunOptions
    check_mode: bool
    pid: int
    on_progress: Callable[[str], None]
    reviewed_plan: ExpectedPlan | None = None
    preview_uninstall: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class StartedRun:
    """The result of `start_run`.

    Attributes:
        changed_resources: The Addon resources that were created or updated, or that would be in check mode.
        ignored_files: The entries of the definitions directory that are not definition files.
    """

    directory: RunDirectory
    info: RunInfo
    resources: dict[str, AddonResource]
    changed_resources: list[str]
    ignored_files: list[str]


def start_run(request: RunRequest) -> StartedRun:
    """Create the run directory and fill it for the later steps.

    Raises:
        OptionError: An option is invalid.
        RepositoryError: The repository, revision or definitions directory cannot be read.
        ClusterError: The API server is unusable.
        BootstrapError: The cluster is not bootstrapped.
    """
    if not request.options.impersonate.isprintable():
        hint = "use the form system:serviceaccount:NAMESPACE:NAME"
        raise OptionError("the user name contains control characters", subject="addon_impersonate", hint=hint)
    if request.preview_uninstall and not request.check_mode:
        raise OptionError("this option requires check mode", subject="addon_preview_uninstall", hint="add --check")
    directory = RunDirectory.create(request.pid)
    try:
        cache, warnings = _open_cache(request.options.cache_directory, directory)
        checkout = _open_checkout(request, cache)
        files = load_definition_files(checkout, request.path)
        credential = resolve_credentials(request.access)
        request.options.cache_directory = str(cache.path)
        if not request.revision and (uncommitted := checkout.list_uncommitted_files()):
            warnings.append(f"ignoring uncommitted changes: {format_list(uncommitted, 5)}")
        try:
            return _initialize_run(request, checkout, files, credential, directory, warnings)
        except ApiError as error:
            # A rejection names its object, but a server error does not even name the server.
            raise error.with_context(subject="" if error.is_permanent else credential.host) from None
    except BaseException:
        directory.remove()
        raise


def require_reviewed_plan(directory: RunDirectory, info: RunInfo, reviewed_plan: ExpectedPlan) -> None:
    """Restrict the run to a reviewed plan. Raise `PlanError` if the run's digests cannot be compared with it."""
    if not info.comparable:
        raise PlanError(
            "cannot compare this preview with the reviewed plan because the cluster's hash key is unavailable",
            hint=f"bootstrap the cluster, and run the preview as a user with role {PREVIEWER_ROLE}",
        )
    unknown = reviewed_plan.addons.keys() - {"", *info.select(Intent.SYNC, Intent.REJECT, *REMOVED)}
    if unknown and not info.options.only:
        info.warnings.append(
            f"the reviewed plan has add-ons that are not in this run: {format_list(sorted(unknown), 5)}"
        )
    directory.save_expected_plan(reviewed_plan)


def build_addon_facts(definition: AddonDefinition, resource: AddonResource) -> dict[str, object]:
    """Return the facts about an add-on that a play can use in conditionals."""
    return {
        "phase": resource.phase,
        "suspended": definition.suspend,
        "paused": resource.paused,
        "manual_sync": definition.manual_sync,
        "adopt": definition.adopt,
        "depends_on": list(definition.depends_on),
    }


def _initialize_run(
    request: RunRequest,
    checkout: Checkout,
    files: DefinitionFiles,
    credential: Credential,
    directory: RunDirectory,
    warnings: list[str],
) -> StartedRun:
    options, cert_dir = request.options, directory.ensure_subdirectory("credential")
    client = Client(credential, workers=options.workers, cert_dir=cert_dir, timeouts=options.timeouts)
    discovery = fetch_discovery(client)
    listed = list_addon_resources(client)
    if listed is None and not request.check_mode:
        raise build_bootstrap_error(f"CRD {ADDON_CRD_NAME}")
    hash_key, is_key_forbidden = _read_hash_key(client, options.state_namespace, required=not request.check_mode)
    target_client = _create_target_client(client, credential, cert_dir, options)
    info = RunInfo(
        run_id=secrets.token_hex(6),
        host=platform.node(),
        user=_get_user_name(),
        pid=request.pid,
        started=time.time(),
        repository=str(checkout.root / checkout.prefix),
        remote=request.repo if is_repository_url(request.repo) else "",
        commit=checkout.commit,
        path=request.path,
        server=credential.host,
        context=credential.context,
        server_version=discovery.server_version,
        check_mode=request.check_mode,
        comparable=hash_key is not None,
        addon_crd_installed=listed is not None,
        options=options,
        # Every user with write access can read the key. An access review is not an option, because it is a POST.
        read_only=is_key_forbidden and not options.impersonate,
        process_identity=build_process_identity(request.pid, directory.path),
    )
    info.warnings = [_READ_ONLY_WARNING, *warnings] if info.read_only else warnings
    resources = listed or {}
    _assign_intents(request, checkout, files, info, resources)
    info.cluster_id, warning = get_cluster_uid(target_client, client)
    info.warnings += filter(None, [warning])
    if request.reviewed_plan:
        require_reviewed_plan(directory, info, request.reviewed_plan)

    reject_cluster_mismatches(info, resources)
    changed = update_addon_resources(client, checkout, info, files.valid, resources)
    if not request.check_mode:
        info.warnings += record_invalid_files(client, info, files.invalid)
    load_tombstones(client, info, resources)
    # A tombstone can come from another cluster too.
    reject_cluster_mismatches(info, resources)
    uninstalls = resolve_uninstall_requests(checkout, info, resources, files.valid, request.preview_uninstall)

    for definition_file in (*uninstalls, *files.valid.values()):
        directory.save_definition(definition_file)
    directory.save_addon_resources(resources)
    directory.write_json("discovery.json", discovery.to_json())
    directory.save_info(info)
    save_credentials(directory, credential, request.access, hash_key or secrets.token_bytes(32))
    return StartedRun(directory, info, resources, changed, files.ignored)


def _assign_intents(
    request: RunRequest, checkout: Checkout, files: DefinitionFiles, info: RunInfo, resources: dict[str, AddonResource]
) -> None:
    """Set the initial intents. An invalid or removed add-on gets an intent only if it is selected."""
    order, only = files.resolve_dependencies(), request.options.only
    check_definitions_directory(checkout, request.path, resources, files.names)
    removed, warnings = find_removed_addons(
        checkout, request.path, resources, files.names, files.invalid, only, partial(_has_commit, request, checkout)
    )
    info.warnings += warnings
    known = {*files.names, *removed}
    if unknown := [name for name in only if name not in known]:
        raise OptionError(f"unknown add-on {', '.join(unknown)}", subject="addon_only", hint="check the name")
    selected = set(only) or known
    info.intents = {name: Intent.SYNC if name in selected else Intent.EXCLUDE for name in order}
    info.intents |= {name: Intent.ORPHAN for name in removed if name in selected}
    for invalid in files.invalid:
        if invalid.name in selected or not invalid.name:
            info.reject(invalid)


def _open_cache(path: str, directory: RunDirectory) -> tuple[CacheDirectory, list[str]]:
    """Return the cache and any warnings. If the default location is unusable, fall back to the run directory."""
    try:
        return CacheDirectory.open(path), []
    except CacheError as error:
        if path:
            raise
        return CacheDirectory.open(str(directory.path / "cache")), [f"using a temporary cache: {error}"]


def _open_checkout(request: RunRequest, cache: CacheDirectory) -> Checkout:
    if not is_repository_url(request.repo):
        return Checkout.open(os.path.expandvars(request.repo), request.revision)
    return fetch_revision(request.repo, request.revision, cache, request.options.command_timeout, request.on_progress)


def _has_commit(request: RunRequest, checkout: Checkout, commit: str) -> bool:
    """Return False if the repository does not have the commit. For a shallow local clone, always return True."""
    if not is_repository_url(request.repo):
        return checkout.is_shallow or checkout.has_commit(commit)
    # The cached clone has only the commits that were fetched, so ask the remote.
    cache = CacheDirectory.open(request.options.cache_directory)
    try:
        fetch_revision(request.repo, commit, cache, request.options.command_timeout, request.on_progress)
    except RepositoryError:
        return False
    return True


def _create_target_client(caller: Client, credential: Credential, cert_dir: Path, options: RunOptions) -> Client:
    if not options.impersonate:
        return caller
    target = Client(
        credential, impersonate=options.impersonate, cert_dir=cert_dir, has_responded=True, timeouts=options.timeouts
    )
    check_impersonation(caller, target, options.state_namespace)
    return target


def _read_hash_key(client: Client, namespace: str, *, required: bool) -> tuple[bytes | None, bool]:
    """Read the cluster's hash key.

    Returns:
        The key (None if it is unavailable), and a flag that is True if the read was forbidden.
    """
    try:
        data = client.get(f"/api/v1/namespaces/{namespace}/secrets/{HMAC_KEY_SECRET}").body.get("data") or {}
    except ApiError as error:
        if error.is_forbidden and not required:
            return None, True
        if error.status != 404:
            raise
        data = {}
    if data.get(HMAC_KEY_FIELD):
        return base64.b64decode(data[HMAC_KEY_FIELD]), False
    if required:
        raise build_bootstrap_error(f"Secret {namespace}/{HMAC_KEY_SECRET}")
    return None, False


def _get_user_name() -> str:
    try:
        return getpass.getuser()
    except (KeyError, OSError):
        # Containers often run with a UID that is not in /etc/passwd.
        return f"uid {os.getuid()}"
