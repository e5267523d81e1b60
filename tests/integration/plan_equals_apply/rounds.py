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
    KEY_FIELD,
    KEY_SECRET,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import MERGE_PATCH, Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import Discovery, discover, path_of
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import (
    Manifest,
    ObjectKey,
    split_api_version,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.redactor import Mask, Placeholders
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.diff import difference
from tests.integration.plan_equals_apply.generated_objects import GROUP, KINDS, Object
from tests.integration.plan_equals_apply.generated_pairs import Pair
from tests.integration.plan_equals_apply.live_edits import LiveEditor
from tests.support.engine import AddonRun, Engine
from tests.support.gitops import Repository
from tests.support.kube import Kube, wait_until
from tests.support.objects import namespace

World = dict[ObjectKey, Manifest]
Live = dict[ObjectKey, Manifest | None]

_IN_EVERY_NAMESPACE = ("kube-root-ca.crt", "default")
_REVISION = "deployment.kubernetes.io/revision"
_QUIET_SECONDS = 0.4


@dataclass(frozen=True)
class Observation:
    """The runs and the live objects of one pair.

    Attributes:
        again: The preview after the sync.
        before: All objects of the pair before the preview. `previewed` and `after` hold them after each run.
        planned_on: The planned objects before the sync, in the API version of the plan.
        applied: The same objects after the sync.
        unmet: The differences between the synced objects and the source.
        wrongly_rejected: The objects that the plan rejects although the API server accepts them.
    """

    pair: Pair
    mask: Mask
    rejected_edits: Sequence[str]
    preview: AddonRun
    sync: AddonRun
    again: AddonRun
    before: World
    previewed: World
    after: World
    planned_on: Live
    applied: Live
    unmet: Sequence[str]
    wrongly_rejected: Sequence[str]

    @property
    def synced(self) -> bool:
        return self.sync.outcome.phase == "Synced"

    @property
    def written(self) -> set[ObjectKey]:
        """The objects that the run reports as applied or pruned."""
        outcome = self.sync.outcome
        return {one.key for one in outcome.applied} | {one.key for one in outcome.pruned}


def run_round(engine: Engine, kube: Kube, client: Client, pairs: Sequence[Pair]) -> list[Observation]:
    """Run the pairs together, and delete them afterwards."""
    key = kube.get("secret", KEY_SECRET, DEFAULT_STATE_NAMESPACE)["data"][KEY_FIELD]
    mask = Mask(Placeholders(base64.b64decode(key)))
    editor = LiveEditor(client, kube)
    _create_live_state(engine, kube, editor, pairs)
    rejected = {pair.name: editor.edit(pair.edits) for pair in pairs}
    for pair in pairs:
        _write(engine.repository, pair, pair.after, pair.fields)

    reader = _Reader(client, discover(client), pairs)
    before = reader.settled_world()
    preview = engine.sync(check=True)
    previewed = reader.world()
    planned_on = {pair.name: reader.live(preview[pair.name]) for pair in pairs}
    sync = engine.sync()
    reader = _Reader(client, discover(client), pairs)
    after = reader.settled_world()
    again = engine.sync(check=True)

    observations = [
        Observation(
            pair=pair,
            mask=mask,
            rejected_edits=rejected[pair.name],
            preview=preview[pair.name],
            sync=sync[pair.name],
            again=again[pair.name],
            before=_objects_of(pair, before),
            previewed=_objects_of(pair, previewed),
            after=_objects_of(pair, after),
            planned_on=planned_on[pair.name],
            applied=reader.live(sync[pair.name]),
            unmet=list(reader.unmet(sync[pair.name], mask)),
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
        elif pair.creator != "nobody":
            editor.create(pair.creator, pair.before)
    if any(pair.creator == "addon" for pair in pairs):
        engine.sync().synced()
        editor.rediscover()


def _write(repository: Repository, pair: Pair, objects: Sequence[Object], fields: dict[str, Any]) -> None:
    repository.define(pair.name, namespace=pair.name, **fields)
    # In JSON, a string such as "y" is a string for every YAML parser.
    repository.write(f"{pair.name}/objects.yaml", "\n---\n".join(map(json.dumps, objects)))


def _delete(client: Client, discovery: Discovery, world: World) -> None:
    """Remove the test finalizer and delete all cluster-scoped objects, including namespaces, without waiting."""
    for key, live in world.items():
        resource = discovery.preferred(*key.group_kind)
        assert resource is not None, key
        path = path_of(resource, key.namespace, key.name)
        if "test.io/hold" in live["metadata"].get("finalizers", []):
            client.patch(path, {"metadata": {"finalizers": None}}, content_type=MERGE_PATCH)
    for key in world:
        if not key.namespace and (resource := discovery.preferred(*key.group_kind)):
            client.delete(path_of(resource, "", key.name), query={"propagationPolicy": "Background"})


@dataclass(frozen=True)
class _Reader:
    """Reads the objects of the pairs and checks them with dry runs."""

    client: Client
    discovery: Discovery
    pairs: Sequence[Pair]

    def world(self) -> World:
        """Return all objects that belong to the pairs."""
        kinds = {(split_api_version(kind.api_versions[0])[0], kind.kind) for kind in KINDS.values()}
        kinds |= {("", "Namespace"), ("apiextensions.k8s.io", "CustomResourceDefinition")}
        kinds |= {(one.group, one.kind) for one in self.discovery.resources if one.group.endswith(f".{GROUP}")}
        world: World = {}
        for group, kind in sorted(kinds):
            resource = self.discovery.preferred(group, kind)
            for item in self.client.list_all(path_of(resource))[0] if resource else []:
                world[ObjectKey(group, kind, item["metadata"].get("namespace", ""), item["metadata"]["name"])] = item
        return {key: one for key, one in world.items() if any(_belongs(pair, key) for pair in self.pairs)}

    def settled_world(self) -> World:
        """Return the objects once the controllers have stopped changing them."""
        reads = [self.world()]

        def is_settled() -> bool:
            time.sleep(_QUIET_SECONDS)
            reads.append(self.world())
            return reads.pop(0) == reads[0] and all(map(_is_observed, reads[0].items()))

        wait_until(is_settled, "the controllers are idle", 120)
        return reads[0]

    def live(self, run: AddonRun) -> Live:
        found: Live = {}
        for item in run.final_plan.items if run.final_plan else []:
            resource = self.discovery.find(item.key.group, item.version, item.key.kind)
            path = resource and path_of(resource, item.key.namespace, item.key.name)
            found[item.key] = self.client.find(path) if path else None
        return found

    def unmet(self, run: AddonRun, mask: Mask) -> Iterator[str]:
        """Report synced objects that applying the source would still change. Plan and apply could both be wrong."""
        if run.bundle is None or run.final_plan is None:
            return
        items = {item.key: item for item in run.final_plan.items}
        applied = {one.key for one in run.outcome.applied}
        for one in run.bundle.objects:
            resource = self.discovery.find(one.key.group, one.version, one.key.kind)
            item = items[one.key]
            if run.outcome.phase != "Synced" and one.key not in applied:
                continue
            if resource is None or item.yields or (one.generated and not item.managed):
                continue
            path = path_of(resource, one.key.namespace, one.key.name)
            live = self.client.find(path) or {}
            wanted = self.client.apply(path, item.body or one.manifest, dry_run=True, force=True, manager="reader").body
            change = difference(without_controller_fields(live), without_controller_fields(wanted), mask)
            if change.changed:
                yield f"{one.key} differs from the source:\n{change.unified('')}"

    def wrongly_rejected(self, pair: Pair, run: AddonRun) -> Iterator[str]:
        """Report blocked objects that the API server accepts. A wrongly blocked plan would pass all other checks."""
        if run.bundle is None or run.final_plan is None:
            return
        manifests = {one.key: one.manifest for one in run.bundle.objects}
        for item in run.final_plan.with_action("blocked"):
            if item.verdict != "verified":
                continue
            resource = self.discovery.find(item.key.group, item.version, item.key.kind)
            rejection = f"{item.header}: {item.reason}"
            if prerequisite := _provided_prerequisite(pair, item.key):
                yield f"{rejection}\n    but the source provides {prerequisite}"
            elif resource is None:
                yield f"{rejection}\n    but no pair uses a kind without a CRD"
            else:
                collection, path = (path_of(resource, item.key.namespace, name) for name in ("", item.key.name))
                if verbs := list(self._accepted_verbs(collection, path, manifests[item.key])):
                    yield f"{rejection}\n    but the API server accepts {' and '.join(verbs)}"

    def _accepted_verbs(self, collection: str, path: str, manifest: Manifest) -> Iterator[str]:
        live = self.client.find(path)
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
    """Return False for a Deployment that its controller has yet to annotate."""
    key, live = entry
    return key.kind != "Deployment" or bool(live["status"].get("observedGeneration") == live["metadata"]["generation"])


@contextmanager
def _ignore_rejection() -> Iterator[None]:
    try:
        yield
    except ApiError as error:
        if error.retryable or error.precondition_failed:
            raise


def _provided_prerequisite(pair: Pair, key: ObjectKey) -> str:
    """Name the object's namespace or CRD if the source creates or changes it."""
    if key.namespace == pair.name and not pair.namespace_exists and pair.fields.get("createNamespace"):
        return f"namespace {key.namespace}"
    crds = [one["spec"] for one in pair.after if one["kind"] == "CustomResourceDefinition"]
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


def _belongs(pair: Pair, key: ObjectKey) -> bool:
    if key.namespace:
        return key.namespace == pair.name and key.name not in _IN_EVERY_NAMESPACE
    return pair.name in key.name


def _objects_of(pair: Pair, world: World) -> World:
    return {key: one for key, one in world.items() if _belongs(pair, key)}
