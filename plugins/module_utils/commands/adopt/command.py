"""Generate the files of an add-on from installed software, and check that they render the live objects.

The check is an ordinary preview of a temporary commit. Nothing is written to the cluster: the next sync adopts the
objects.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from pathlib import Path
from urllib.parse import quote

from ...addon.bundle import Bundle
from ...addon.plan import Plan, PlanItem
from ...common.errors import AdoptionError, RepositoryError
from ...common.files import private_temp_directory
from ...common.text import format_list
from ...engine.run.context import ProgressCallback, Run
from ...engine.run.workspace import Intent
from ...engine.sync.prepare import plan_addon, render_addon
from ...engine.sync.queue import build_sync_queue
from ...engine.sync.start import RunRequest, start_run
from ...k8s.api.auth import resolve_credentials
from ...k8s.api.client import Client
from ...k8s.manifest.objects import Manifest, get_object_key
from ...k8s.redact.detect import is_secret_in_manifests
from ...k8s.redact.output import OutputRedactor
from ...k8s.redact.redactor import Redactor
from ...tools.git.remote import is_repository_url
from ...tools.git.repository import Checkout
from ...tools.git.worktree import create_temporary_commit, find_missing_files, write_new_files
from .discover import get_helm_release, list_objects_by_selector
from .handover import HandoverStep, ReleaseStorage, build_handover_steps
from .scaffold import Scaffold, ScaffoldOptions, scaffold_from_objects, scaffold_from_release

_POD_ANNOTATIONS = "/spec/template/metadata/annotations/"


@dataclass(frozen=True, slots=True)
class AdoptionTarget:
    """The software to adopt: a Helm release that is stored in `namespace`, or the objects that match `selector`."""

    namespace: str
    release: str = ""
    selector: str = ""


@dataclass(frozen=True, slots=True)
class AdoptionCheck:
    """The redacted result of comparing the generated files with the cluster. The check passed if `errors` is empty."""

    counts: dict[str, int]
    errors: list[str]
    differing_items: list[PlanItem]
    handover_steps: list[HandoverStep]
    warnings: list[str]


@dataclass(frozen=True, slots=True)
class AdoptionResult:
    """The generated files and their check. In check mode, `written_files` lists the files that would be written."""

    scaffold: Scaffold
    written_files: list[str]
    verification: AdoptionCheck


def adopt(request: RunRequest, target: AdoptionTarget, options: ScaffoldOptions) -> AdoptionResult:
    """Generate, check and write the files. If the check fails, the files are still written for the user to fix.

    Raises:
        AddonError: The files cannot be generated or rendered, or they conflict with existing files. Nothing is written.
    """
    checkout = None if is_repository_url(request.repo) else Checkout.open(request.repo)
    if checkout is None or checkout.bare:
        raise RepositoryError("the repository has no working tree", subject="addon_repo", hint="use a local clone")
    root = checkout.root / checkout.prefix
    if options.chart_path and not checkout.find_object_id(f"{options.chart_path}/Chart.yaml"):
        hint = "commit the chart, and set addon_adopt_chart_path to its directory, relative to addon_repo"
        raise AdoptionError("the directory has no committed Chart.yaml", subject=options.chart_path, hint=hint)
    with private_temp_directory() as temp_dir:
        request.on_progress(f"{options.name}: reading the installed objects")
        try:
            scaffold, storage = _build_scaffold(request, target, options, temp_dir)
        except (RecursionError, UnicodeEncodeError):
            raise AdoptionError(
                "a value is nested too deeply or is not valid Unicode",
                subject=target.release or target.selector,
                hint="write the definition manually",
            ) from None
        missing = find_missing_files(root, scaffold.files)
        if target.selector:
            _require_dedicated_directory(root, scaffold, options)
        request.on_progress(f"{options.name}: comparing the rendered manifests with the cluster")
        repo, run_options = temp_dir / "trial", replace(request.options, only=[options.name])
        commit = create_temporary_commit(checkout, scaffold.files, repo)
        started = start_run(replace(request, repo=str(repo), revision=commit, options=run_options, check_mode=True))
        try:
            check = _check(Run(str(started.directory.path)), options.name, scaffold, storage, request.on_progress)
        finally:
            started.directory.remove()
    if not request.check_mode:
        write_new_files(root, missing, scaffold.secret_files)
    return AdoptionResult(scaffold, list(missing), check)


def _build_scaffold(
    request: RunRequest, target: AdoptionTarget, options: ScaffoldOptions, cert_dir: Path
) -> tuple[Scaffold, ReleaseStorage | None]:
    workers, namespace = request.options.workers, quote(target.namespace, safe="")
    client = Client(
        resolve_credentials(request.access),
        impersonate=request.options.impersonate,
        workers=workers,
        cert_dir=cert_dir,
        timeouts=request.options.timeouts,
    )
    storage = None
    if target.release:
        release, storage, warnings = get_helm_release(client, namespace, target.release)
        scaffold = scaffold_from_release(release, options)
    else:
        objects, warnings = list_objects_by_selector(client, namespace, target.selector, workers)
        scaffold = scaffold_from_objects(objects, namespace, target.selector, options)
    scaffold.warnings += warnings
    return scaffold, storage


def _require_dedicated_directory(root: Path, scaffold: Scaffold, options: ScaffoldOptions) -> None:
    """Reject a manifest directory that contains other files, because those files would become part of the source."""
    directory = root / options.source_dir
    existing = {str(path.relative_to(root)) for path in directory.rglob("*") if not path.is_dir()}
    others = sorted(existing - scaffold.files.keys())
    if (root / options.definition_file).is_relative_to(directory):
        others = [options.definition_file]
    if others:
        raise AdoptionError(
            f"the directory contains other files: {format_list(others, 3)}",
            subject=options.source_dir,
            hint="set addon_adopt_directory to an empty directory",
        )


def _check(
    run: Run, name: str, scaffold: Scaffold, storage: ReleaseStorage | None, on_progress: ProgressCallback
) -> AdoptionCheck:
    if run.info.intents.get(name) is Intent.REJECT:
        raise AdoptionError(run.info.get_rejection(name).message, hint="set addon_name to another name")
    with run.open_addon(name, on_progress) as addon:
        # An omitted password may appear only in a Deployment, where the redactor would not find it.
        omitted = _wrap_in_secret(scaffold.secret_values)
        addon.redactor.learn([omitted])
        bundle = render_addon(addon)
        plan_addon(addon)
        build_sync_queue(run)
        plan, cluster = addon.require_plan(), addon.cluster
        existing = [item for item in plan.items if item.live.uid and not item.origin.auto_created]
        live_objects = cluster.map_parallel(lambda item: cluster.get(item.key, item.version), existing)
        differing = [item for item in plan.items if item.is_uncertain or item.action not in ("adopt", "unchanged")]
        # The add-on's redactor skips values that equal an object's name. Omitted passwords must always be hidden.
        strict = OutputRedactor(Redactor(addon.redactor.current.placeholders), lambda: [omitted])
        differing = strict.redact(differing, keep=("action", "verdict"))
        errors = [
            *(": ".join(filter(None, [item.header, item.message])) for item in differing),
            *_find_unrendered_objects(plan, scaffold, addon.definition.namespace),
            *_find_missing_hook_values(bundle, scaffold),
        ]
        if plan.gate.reason and not errors:
            errors.append(addon.redact(str(plan.gate.reason)))
        warnings = addon.redact([*bundle.warnings, *_build_checksum_warnings(bundle, differing)])
        steps = build_handover_steps(filter(None, live_objects), storage)
        return AdoptionCheck(plan.count_by_action(), errors, differing, steps, warnings)


def _wrap_in_secret(values: list[str]) -> Manifest:
    """Return a Secret with each value as is, and as embedded YAML may show it: with doubled quotes or line by line."""
    forms = {form for value in values for form in (value, value.replace("'", "''"), *value.splitlines())}
    return {"apiVersion": "v1", "kind": "Secret", "stringData": {str(index): form for index, form in enumerate(forms)}}


def _find_unrendered_objects(plan: Plan, scaffold: Scaffold, namespace: str) -> list[str]:
    """Report the installed objects that the add-on does not render. No add-on would manage such objects."""
    rendered = {item.key for item in plan.items}
    keys = (get_object_key(manifest) for manifest in scaffold.expected_objects if manifest["metadata"].get("name"))
    # Charts may omit the namespace, or set one on a cluster-scoped object.
    return [
        f"{key} (installed, but not rendered)"
        for key in keys
        if not rendered & {replace(key, namespace=key.namespace or namespace), replace(key, namespace="")}
    ]


def _find_missing_hook_values(bundle: Bundle, scaffold: Scaffold) -> list[str]:
    """Report the omitted values that hooks need. The plan omits these values, because an adoption runs no hooks."""
    hooks = [hook.manifest for hook in bundle.hooks]
    return [
        f"value {path} (omitted, but used by a hook)"
        for path, value in scaffold.omitted_hook_values.items()
        if not is_secret_in_manifests(value, hooks)
    ]


def _build_checksum_warnings(bundle: Bundle, differing: list[PlanItem]) -> list[str]:
    """Warn about changed checksum annotations, which are common in a release that was never upgraded.

    No chart value can prevent this difference.
    """
    paths = {
        change["path"]
        for item in differing
        for change in item.diff.patch
        if change["op"] == "replace" and change["path"].startswith(_POD_ANNOTATIONS) and "checksum" in change["path"]
    }
    if not (bundle.used_cluster and paths):
        return []
    return [
        "the checksum of a generated password changes when the chart first reads the password from the cluster. "
        "The same change occurs with helm upgrade. "
        "If this is the only difference, set allowAdoptChanges: true to restart the pods once. To postpone the "
        f'restart, add these paths to the "ignore" field: {format_list(sorted(paths), 5)}'
    ]
