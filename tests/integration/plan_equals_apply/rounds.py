"""Run a round of pairs through the engine and record the cluster's state at each point.

A round consists of a first sync, edits by other clients, a preview of the new source, its sync, and another preview.
"""

from __future__ import annotations

import base64
import json
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import (
    DEFAULT_STATE_NAMESPACE,
    HMAC_KEY_FIELD,
    HMAC_KEY_SECRET,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import MERGE_PATCH, Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import (
    Discovery,
    build_api_path,
    fetch_discovery,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import (
    Manifest,
    ObjectKey,
    split_api_version,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.redactor import (
    PlaceholderGenerator,
    Redactor,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.diff import compute_diff
from tests.integration.plan_equals_apply.generated_objects import GROUP, KINDS, Object
from tests.integration.plan_equals_apply.generated_pairs import Pair
from tests.integration.plan_equals_apply.live_edits import LiveEditor
from tests.support.engine import AddonRun, Engine
from tests.support.gitops import Repository
from tests.support.kube import Kube, wait_until
from tests.support.objects import namespace

Snapshot = dict[ObjectKey, Manifest]
LiveObjects = dict[ObjectKey, Manifest | None]

_IN_EVERY_NAMESPACE = ("kube-root-ca.crt", "default")
_REVISION = "deployment.kubernetes.io/revision"
_QUIET_SECONDS = 0.4


@dataclass(frozen=True)
class Observation:
    """The runs and the live objects of one pair.

    Attributes:
        next_preview: The preview after the sync.
        before: All objects of the pair before the preview. `previewed` and `after` hold them after each run.
        planned_on: The planned objects before the sync, in the API version of the plan.
        applied: The same objects after the sync.
        drift: The differences between the synced objects and the source.
        wrongly_rejected: The objects that the plan rejects although the API server accepts them.
    """

    pair: Pair
    redactor: Redactor
    rejected_edits: Sequence[str]
    preview: AddonRun
    sync: AddonRun
    next_preview: AddonRun
    before: Snapshot
    previewed: Snapshot
    after: Snapshot
    planned_on: LiveObjects
    applied: LiveObjects
    drift: Sequence[str]
    wrongly_rejected: Sequence[str]

    @property
    def synced(self) -> bool:
        return self.sync.result.phase == "Synced"

    @property
    def written(self) -> set[ObjectKey]:
        """The objects that the run reports as applied or pruned."""
        result = self.sync.result
        return {applied.key for applied in result.applied} | set(result.pruned)


def run_round(engine: Engine, kube: Kube, client: Client, pairs: Sequence[Pair]) -> list[Observation]:
    """Run the pairs together, and delete them afterward."""
    key = kube.get("secret", HMAC_KEY_SECRET, DEFAULT_STATE_NAMESPACE)["data"][HMAC_KEY_FIELD]
    redactor = Redactor(PlaceholderGenerator(base64.b64decode(key)))
    editor = LiveEditor(client, kube)
    _create_live_state(engine, kube, editor, pairs)
    rejected = {pair.name: editor.edit(pair.edits) for pair in pairs}
    for pair in pairs:
        _write(engine.repository, pair, pair.after, pair.fields)

    reader = _Reader(client, fetch_discovery(client), pairs)
    before = reader.settled_snapshot()
    preview = engine.sync(check=True)
    previewed = reader.snapshot()
    planned_on = {pair.name: reader.live(preview[pair.name]) for pair in pairs}
    sync = engine.sync()
    reader = _Reader(client, fetch_discovery(client), pairs)
    after = reader.settled_snapshot()
    next_preview = engine.sync(check=True)

    observations = [
        Observation(
            pair=pair,
            redactor=redactor,
            rejected_edits=rejected[pair.name],
            preview=preview[pair.name],
            sync=sync[pair.name],
            next_preview=next_preview[pair.name],
            before=_select_objects(pair, before),
            previewed=_select_objects(pair, previewed),
            after=_select_objects(pair, after),
            planned_on=planned_on[pair.name],
            applied=reader.live(sync[pair.name]),
            drift=list(reader.drift(sync[pair.name], redactor)),
            wrongly_rejected=list(reader.wrongly_rejected(pair, sync[pair.name])),
        )
        for pair in pairs
    ]
    _delete(client, reader.discovery, after)
    for pair in pairs:
        kube.delete("radd", pair.name, wait=False)
    return observations


def without_controller_fields(manifest: Manifest) -> Manifest:
    """Return a copy without the revision annotation of a Deployment, which no plan can predict."""
    if manifest.get("kind") != "Deployment":
        return manifest
    metadata = dict(manifest["metadata"])
    annotations = {name: value for name, value in metadata.pop("annotations", {}).items() if name != _REVISION}
    return {**manifest, "metadata": metadata | ({"annotations": annotations} if annotations else {})}


def _create_live_state(engine: Engine, kube: Kube, editor: LiveEditor, pairs: Sequence[Pair]) -> None:
    kube.create(*(namespace(pair.name) for pair in pairs if pair.namespace_exists))
    for pair in pairs:
        if pair.creator == "addon":
            _write(engine.repository, pair, pair.before, pair.first_fields)
        elif pair.creator != "none":
            editor.create(pair.creator, pair.before)
    if any(pair.creator == "addon" for pair in pairs):
        engine.sync().assert_synced()
        editor.rediscover()


def _write(repository: Repository, pair: Pair, objects: Sequence[Object], fields: dict[str, Any]) -> None:
    repository.define(pair.name, namespace=pair.name, **fields)
    # In JSON, a string such as "y" is a string for every YAML parser.
    repository.write(f"{pair.name}/objects.yaml", "\n---\n".join(map(json.dumps, objects)))


def _delete(client: Client, discovery: Discovery, snapshot: Snapshot) -> None:
    """Remove the test finalizer and delete all cluster-scoped objects, including namespaces, without waiting."""
    for key, live in snapshot.items():
        resource = discovery.find_preferred(*key.group_kind)
        assert resource is not None, key
        path = build_api_path(resource, key.namespace, key.name)
        if "test.io/hold" in live["metadata"].get("finalizers", []):
            client.patch(path, {"metadata": {"finalizers": None}}, content_type=MERGE_PATCH)
    for key in snapshot:
        if not key.namespace and (resource := discovery.find_preferred(*key.group_kind)):
            client.delete(build_api_path(resource, "", key.name), query={"propagationPolicy": "Background"})


@dataclass(frozen=True)
class _Reader:
    """A reader for the objects of the pairs, which also checks them with dry runs."""

    client: Client
    discovery: Discovery
    pairs: Sequence[Pair]

    def snapshot(self) -> Snapshot:
        """Return all objects that belong to the pairs."""
        kinds = {(split_api_version(kind.api_versions[0])[0], kind.kind) for kind in KINDS.values()}
        kinds |= {("", "Namespace"), ("apiextensions.k8s.io", "CustomResourceDefinition")}
        kinds |= {
            (served.group, served.kind) for served in self.discovery.resources if served.group.endswith(f".{GROUP}")
        }
        snapshot: Snapshot = {}
        for group, kind in sorted(kinds):
            resource = self.discovery.find_preferred(group, kind)
            for item in self.client.list_all(build_api_path(resource))[0] if resource else []:
                snapshot[ObjectKey(group, kind, item["metadata"].get("namespace", ""), item["metadata"]["name"])] = item
        return {key: live for key, live in snapshot.items() if any(_belongs_to(pair, key) for pair in self.pairs)}

    def settled_snapshot(self) -> Snapshot:
        """Return the objects once the controllers have stopped changing them."""
        reads = [self.snapshot()]

        def is_settled() -> bool:
            time.sleep(_QUIET_SECONDS)
            reads.append(self.snapshot())
            return reads.pop(0) == reads[0] and all(map(_is_observed, reads[0].items()))

        wait_until(is_settled, "the controllers are idle", 120)
        return reads[0]

    def live(self, run: AddonRun) -> LiveObjects:
        objects: LiveObjects = {}
        for item in run.final_plan.items if run.final_plan else []:
            resource = self.discovery.find(item.key.group, item.version, item.key.kind)
            path = resource and build_api_path(resource, item.key.namespace, item.key.name)
            objects[item.key] = self.client.get_or_none(path) if path else None
        return objects

    def drift(self, run: AddonRun, redactor: Redactor) -> Iterator[str]:
        """Report synced objects that applying the source would still change. Plan and apply could both be wrong."""
        if run.bundle is None or run.final_plan is None:
            return
        items = {item.key: item for item in run.final_plan.items}
        applied = {entry.key for entry in run.result.applied}
        for source in run.bundle.objects:
            resource = self.discovery.find(source.key.group, source.version, source.key.kind)
            item = items[source.key]
            if run.result.phase != "Synced" and source.key not in applied:
                continue
            if resource is None or item.ownership.ignored_fields or (source.auto_created and not item.is_managed):
                continue
            path = build_api_path(resource, source.key.namespace, source.key.name)
            live = self.client.get_or_none(path) or {}
            predicted = self.client.apply(
                path, item.request.desired or source.manifest, dry_run=True, force=True, field_manager="reader"
            ).body
            change = compute_diff(without_controller_fields(live), without_controller_fields(predicted), redactor)
            if change.changed:
                yield f"{source.key} differs from the source:\n{change.format_unified('')}"

    def wrongly_rejected(self, pair: Pair, run: AddonRun) -> Iterator[str]:
        """Report blocked objects that the API server accepts. A wrongly blocked plan would pass all other checks."""
        if run.bundle is None or run.final_plan is None:
            return
        manifests = {source.key: source.manifest for source in run.bundle.objects}
        for item in run.final_plan.filter_by_action("blocked"):
            if item.verdict != "verified":
                continue
            resource = self.discovery.find(item.key.group, item.version, item.key.kind)
            rejection = f"{item.header}: {item.message}"
            if prerequisite := _provided_prerequisite(pair, item.key):
                yield f"{rejection}\n    but the source provides {prerequisite}"
            elif resource is None:
                yield f"{rejection}\n    but no pair uses a kind without a CRD"
            else:
                collection, path = (build_api_path(resource, item.key.namespace, name) for name in ("", item.key.name))
                if verbs := list(self._accepted_verbs(collection, path, manifests[item.key])):
                    yield f"{rejection}\n    but the API server accepts {' and '.join(verbs)}"

    def _accepted_verbs(self, collection: str, path: str, manifest: Manifest) -> Iterator[str]:
        live = self.client.get_or_none(path)
        dry_run = {"dryRun": "All", "fieldValidation": "Strict"}
        with _ignore_rejection():
            self.client.apply(path, manifest, dry_run=True, force=True)
            yield "apply"
        with _ignore_rejection():
            if live is None:
                self.client.post(collection, manifest, query=dry_run)
                yield "create"
            else:
                self.client.put(path, _merged(live, manifest), query=dry_run)
                yield "update"


def _is_observed(entry: tuple[ObjectKey, Manifest]) -> bool:
    """Return False for a Deployment that its controller has not annotated yet."""
    key, live = entry
    return key.kind != "Deployment" or bool(live["status"].get("observedGeneration") == live["metadata"]["generation"])


@contextmanager
def _ignore_rejection() -> Iterator[None]:
    try:
        yield
    except ApiError as error:
        if error.is_retryable or error.is_precondition_failed:
            raise


def _provided_prerequisite(pair: Pair, key: ObjectKey) -> str:
    """Return the name of the object's namespace or CRD if the source creates or changes it."""
    if key.namespace == pair.name and not pair.namespace_exists and pair.fields.get("createNamespace"):
        return f"namespace {key.namespace}"
    crds = [manifest["spec"] for manifest in pair.after if manifest["kind"] == "CustomResourceDefinition"]
    kinds = {(crd["group"], crd["names"]["kind"]) for crd in crds}
    return f"the CRD of {key.kind}" if key.group_kind in kinds else ""


def _merged(live: Any, manifest: Any) -> Any:
    """Merge the manifest into the live object. List items are merged by name if they have one."""
    if isinstance(live, dict) and isinstance(manifest, dict):
        return {**live, **{name: _merged(live.get(name), value) for name, value in manifest.items()}}
    if not (isinstance(live, list) and isinstance(manifest, list) and _all_have_names([*live, *manifest])):
        return manifest
    items = {item["name"]: item for item in live}
    return list((items | {item["name"]: _merged(items.get(item["name"]), item) for item in manifest}).values())


def _all_have_names(items: list[Any]) -> bool:
    return all(isinstance(item, dict) and "name" in item for item in items)


def _belongs_to(pair: Pair, key: ObjectKey) -> bool:
    if key.namespace:
        return key.namespace == pair.name and key.name not in _IN_EVERY_NAMESPACE
    return pair.name in key.name


def _select_objects(pair: Pair, snapshot: Snapshot) -> Snapshot:
    return {key: live for key, live in snapshot.items() if _belongs_to(pair, key)}
