"""Generate random pairs of a live state and a source.

A pair is an add-on in its own namespace. It depends only on its seed and its number, so it can be repeated alone.
"""

from __future__ import annotations

import copy
import json
import random
from dataclasses import dataclass, field
from typing import Any, Literal

from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import ADOPT_ANNOTATION
from tests.integration.plan_equals_apply.generated_objects import (
    ABSENT,
    GROUP,
    INVALID,
    KINDS,
    WORKLOADS,
    Object,
    Path,
    gadget_crd,
    generate_object,
    get_field,
    has_field,
    list_choices,
    pointer,
    randomize_fields,
    set_field,
    shuffle,
)

Creator = Literal["none", "addon", "kubectl apply", "kubectl apply --server-side", "kubectl create", "post", "apply"]
Verb = Literal["merge", "strategic", "json", "apply", "put", "scale", "status", "delete", "create", "kubectl apply"]

TRAITS = (
    "drift",
    "first install",
    "drift of kubectl apply",
    "kubectl apply",
    "kubectl apply --server-side",
    "invalid field",
    "drift by deletion",
    "kubectl create",
    "new namespace",
    "versions",
    "post",
    "immutable field",
    "drift of workloads",
    "apply",
    "new CRD",
    "adoption disabled",
    "nulls",
    "adoption without changes",
    "kinds change",
    "drift of ownership",
    "missing namespace",
    "many removals",
    "schema changes",
    "kinds change",
    "drift",
    "terminating object",
)
"""The scenario of each pair in a round, by pair number."""

UNVERIFIABLE = frozenset({"new namespace", "new CRD", "schema changes", "terminating object"})
"""Traits for which a dry run cannot verify every object."""

BLOCKED = frozenset(
    {"invalid field", "immutable field", "missing namespace", "adoption disabled", "terminating object"}
)
"""Traits for which the sync is expected to fail or to be blocked."""

UPDATER, TOOL, USER = "updater", "other-tool", "kubectl-edit"


@dataclass
class Entry:
    """An object and the key of its template in `KINDS`."""

    template: str
    manifest: Object

    @property
    def name(self) -> str:
        return str(self.manifest["metadata"]["name"])

    @property
    def identity(self) -> tuple[str, str]:
        return str(self.manifest["kind"]), self.name

    def with_namespace(self, namespace: str) -> Object:
        """Return a copy with an explicit namespace, which clients other than the engine need."""
        manifest = copy.deepcopy(self.manifest)
        if self.template in KINDS and KINDS[self.template].namespaced:
            manifest["metadata"]["namespace"] = namespace
        return manifest


@dataclass
class Edit:
    """A change to a live object. Depending on the verb, `payload` is a patch, an object, or a path and a value."""

    verb: Verb
    manifest: Object
    payload: Any = None
    manager: str = UPDATER

    def __str__(self) -> str:
        metadata = self.manifest["metadata"]
        payload = "" if self.payload is None else f" {json.dumps(self.payload, default=repr, ensure_ascii=False)}"
        return f"{self.verb} {self.manifest['kind']} {metadata['name']} as {self.manager}{payload}"


@dataclass
class Pair:
    """A live state and a source.

    Attributes:
        before: The objects that `creator` creates first.
        edits: The changes to those objects before the preview.
        after: The objects in the source.
        first_fields: The definition fields for the first sync, if the add-on creates `before`.
        fields: The definition fields for `after`.
    """

    seed: int
    number: int
    trait: str
    creator: Creator = "addon"
    before: list[Object] = field(default_factory=list)
    edits: list[Edit] = field(default_factory=list)
    after: list[Object] = field(default_factory=list)
    first_fields: dict[str, Any] = field(default_factory=dict)
    fields: dict[str, Any] = field(default_factory=dict)
    namespace_exists: bool = True

    @property
    def name(self) -> str:
        return f"pair-{self.seed:04}-{self.number:04}"

    @property
    def unverifiable(self) -> bool:
        return self.trait in UNVERIFIABLE

    @property
    def blocked(self) -> bool:
        return self.trait in BLOCKED

    def __str__(self) -> str:
        lines = [
            f"pair {self.seed}:{self.number} ({self.trait}), created by {self.creator}; definition {self.fields}",
            *(f"  before {json.dumps(manifest, ensure_ascii=False)}" for manifest in self.before),
            *(f"  edit   {edit}" for edit in self.edits),
            *(f"  after  {json.dumps(manifest, ensure_ascii=False)}" for manifest in self.after),
        ]
        return "\n".join(lines)


def generate(seed: int, number: int) -> Pair:
    """Return the pair with this seed and number."""
    generator = _Generator(random.Random(f"{seed}/{number}"), Pair(seed, number, TRAITS[number % len(TRAITS)]))
    generator.fill()
    # Objects must not share nested values.
    return copy.deepcopy(generator.pair)


_CREATORS: dict[str, Creator] = {
    "kubectl apply": "kubectl apply",
    "kubectl apply --server-side": "kubectl apply --server-side",
    "kubectl create": "kubectl create",
    "post": "post",
    "apply": "apply",
    "adoption disabled": "post",
    "adoption without changes": "kubectl apply",
    "first install": "none",
    "new namespace": "none",
    "new CRD": "none",
    "missing namespace": "none",
}


class _Generator:
    def __init__(self, rng: random.Random, pair: Pair) -> None:
        self.rng = rng
        self.pair = pair
        self.before: list[Entry] = []
        self.after: list[Entry] = []
        self._count = 0

    def fill(self) -> None:
        pair, rng = self.pair, self.rng
        pair.creator = _CREATORS.get(pair.trait, "addon")
        pair.namespace_exists = pair.trait not in ("new namespace", "missing namespace")
        fields = {"wait": 0, "prune": rng.random() < 0.8, "adopt": rng.random() < 0.85}
        fields["allowAdoptChanges"] = rng.random() < 0.85
        pair.first_fields = {"wait": 0, "prune": True}
        self.before = [self.new_entry() for _ in range(rng.randint(4, 7))]
        self.after = self.mutate(self.before)
        match pair.trait:
            case "new namespace":
                fields["createNamespace"] = True
            case "adoption disabled":
                fields["adopt"] = False
            case "adoption without changes":
                fields |= {"adopt": True, "allowAdoptChanges": False}
                self.after = copy.deepcopy(self.before)
            case "kubectl apply" | "kubectl apply --server-side" | "kubectl create" | "post" | "apply":
                fields |= {"adopt": True, "allowAdoptChanges": True}
            case "invalid field":
                self._invalid_field()
            case "immutable field":
                self._immutable_field()
            case "versions":
                self._versions()
            case "new CRD":
                self._new_crd()
            case "schema changes":
                self._schema_changes()
            case "kinds change":
                self._kinds_change()
            case "nulls":
                self._nulls()
            case "many removals":
                self._many_removals()
        if pair.creator == "none":
            self.before = []
        if pair.trait.startswith("drift") or (
            self.before and rng.random() < 0.4 and pair.trait != "adoption without changes"
        ):
            has_drift = pair.trait.startswith("drift")
            fields |= {"adopt": True, "allowAdoptChanges": True} if has_drift and rng.random() < 0.8 else {}
            self._add_edits()
        if pair.trait == "terminating object":
            self._terminating_object()
        if pair.trait in ("post", "apply") and rng.random() < 0.9:
            # Without the annotation, conflicts with another manager block the adoption.
            for entry in self.after:
                entry.manifest["metadata"].setdefault("annotations", {})[ADOPT_ANNOTATION] = "true"
        by_engine = pair.creator == "addon"
        pair.before = [entry.manifest if by_engine else entry.with_namespace(pair.name) for entry in self.before]
        pair.after = [entry.manifest for entry in self.after]
        pair.fields = fields

    # Sources

    def new_entry(self, template: str = "") -> Entry:
        template = template or self.rng.choice([*KINDS, *WORKLOADS, "ConfigMap", "Gadget"])
        self._count += 1
        name = f"{template.lower().replace(' ', '-')}-{self._count}"
        manifest = generate_object(
            self.rng, template, name if KINDS[template].namespaced else f"{self.pair.name}-{name}"
        )
        if self.rng.random() < 0.1:
            manifest["metadata"].setdefault("annotations", {})["helm.sh/resource-policy"] = "keep"
        return Entry(template, manifest)

    def mutate(self, entries: list[Entry]) -> list[Entry]:
        """Return a shuffled copy with some objects removed, added and changed."""
        rng = self.rng
        mutated = [copy.deepcopy(entry) for entry in entries if rng.random() > 0.15]
        for entry in mutated:
            if rng.random() < 0.5:
                randomize_fields(rng, entry.template, entry.manifest, rng.randint(1, 2))
            if rng.random() < 0.2:
                shuffle(rng, entry.manifest)
            if rng.random() < 0.2:
                entry.manifest["metadata"]["namespace"] = self.pair.name
        mutated += [self.new_entry() for _ in range(rng.randint(0, 2))]
        rng.shuffle(mutated)
        return mutated

    def _add_to_both(self, template: str) -> Entry:
        """Add an object to `before` and `after`, and return the copy in `after`."""
        entry = self.new_entry(template)
        self.before.append(entry)
        self.after.append(copy.deepcopy(entry))
        return self.after[-1]

    def _invalid_field(self) -> None:
        template, path, value = self.rng.choice(INVALID)
        set_field(self._add_to_both(template).manifest, path, value)

    def _immutable_field(self) -> None:
        template = self.rng.choice([name for name, kind in KINDS.items() if kind.immutable])
        choice = self.rng.choice(KINDS[template].immutable)
        set_field(self._add_to_both(template).manifest, choice.path, choice.values[1])

    def _versions(self) -> None:
        for template in ("Gadget", "HorizontalPodAutoscaler", "Gadget"):
            first, second = self.rng.sample(KINDS[template].api_versions, 2)
            entry = self._add_to_both(template)
            self.before[-1].manifest["apiVersion"] = first
            entry.manifest["apiVersion"] = second
            if self.rng.random() < 0.5:
                randomize_fields(self.rng, template, entry.manifest, 1)

    def _own_gadget(self) -> Entry:
        gadget = self.new_entry("Gadget")
        gadget.manifest["apiVersion"] = f"{self.pair.name}.{GROUP}/v1"
        return gadget

    def _new_crd(self) -> None:
        self.after.append(Entry("CRD", gadget_crd(f"{self.pair.name}.{GROUP}")))
        self.after += [self._own_gadget() for _ in range(3)]
        self.rng.shuffle(self.after)

    def _schema_changes(self) -> None:
        """Add a field to a CRD and use it in one of two custom resources."""
        group = f"{self.pair.name}.{GROUP}"
        gadgets = [self._own_gadget() for _ in range(2)]
        self.before += [Entry("CRD", gadget_crd(group)), *gadgets]
        updated = copy.deepcopy(gadgets)
        updated[0].manifest["spec"]["extra"] = "new"
        self.after += [Entry("CRD", gadget_crd(group, extra=True)), *updated]

    def _kinds_change(self) -> None:
        """Reuse object names for other kinds."""
        for old, new in (("Deployment", "StatefulSet"), ("ConfigMap", "Secret")):
            removed = self.new_entry(old)
            self.before.append(removed)
            self.after.append(Entry(new, generate_object(self.rng, new, removed.name)))

    def _nulls(self) -> None:
        for entry in (*self.before, *self.after):
            unset = [
                choice.path for choice in KINDS[entry.template].choices if not has_field(entry.manifest, choice.path)
            ]
            for path in self.rng.sample(unset, min(2, len(unset))):
                set_field(entry.manifest, path, None)
        # The API server drops null from a custom resource on create, but rejects it on apply.
        self.before = [entry for entry in self.before if entry.template != "Gadget"]

    def _many_removals(self) -> None:
        self.before += [self.new_entry() for _ in range(4)]
        self.after = self.after[: max(2, len(self.after) // 2)]

    def _terminating_object(self) -> None:
        entry = self._add_to_both("ConfigMap")
        randomize_fields(self.rng, "ConfigMap", entry.manifest, 1)
        target = self.before[-1].with_namespace(self.pair.name)
        self.pair.edits += [
            Edit("merge", target, {"metadata": {"finalizers": ["test.io/hold"]}}),
            Edit("delete", target),
        ]

    # Changes by other clients

    def _add_edits(self) -> None:
        rng, trait = self.rng, self.pair.trait
        source_identities = {entry.identity for entry in self.after}
        probability = 0.8 if trait.startswith("drift") else 0.4
        for entry in self.before:
            if entry.template == "CRD" or rng.random() > probability:
                continue
            possible = self._list_possible_edits(entry, in_source=entry.identity in source_identities)
            preferred = {
                "drift of kubectl apply": ["kubectl apply", "set"],
                "drift by deletion": ["delete", "recreate", "set"],
                "drift of workloads": ["scale", "sidecar", "env", "set"],
                "drift of ownership": ["unlabel", "strip", "remove", "take", "scale"],
            }.get(trait, possible)
            for edit in rng.sample(possible, len(possible)):
                if edit in preferred:
                    self._add_edit(edit, entry)
                    break

    def _list_possible_edits(self, entry: Entry, *, in_source: bool) -> list[str]:
        names = ["set", "set", "take", "remove", "label", "annotation", "unlabel", "delete", "recreate", "strip"]
        names += ["put", "kubectl apply"]
        # An object with a finalizer cannot be pruned.
        names += ["finalizer"] if in_source else []
        names += ["scale", "env", "sidecar"] if entry.template in WORKLOADS else []
        names += ["status"] if entry.template in ("Gadget", "Service") else []
        names += ["key"] if entry.template in ("ConfigMap", "Secret") else []
        return names

    def _add_edit(self, edit: str, entry: Entry) -> None:
        rng, edits, target = self.rng, self.pair.edits, entry.with_namespace(self.pair.name)
        map_choices = [
            choice for choice in list_choices(entry.template) if not any(isinstance(step, int) for step in choice.path)
        ]
        choice = rng.choice(list_choices(entry.template))
        value = rng.choice([value for value in choice.values if value is not ABSENT])
        match edit:
            case "set" if choice in map_choices:
                edits.append(Edit("merge", target, _nested(choice.path, value), rng.choice((UPDATER, USER))))
            case "set":
                edits.append(Edit("json", target, [_operation("add", choice.path, value)]))
            case "put":
                edits.append(Edit("put", target, [list(choice.path), value]))
            case "take":
                edits.append(Edit("apply", target, _apply_patch(target, choice.path, value), TOOL))
            case "remove":
                present = [
                    option.path
                    for option in list_choices(entry.template)
                    if get_field(target, option.path) not in (ABSENT, None)
                ]
                if present:
                    edits.append(Edit("json", target, [{"op": "remove", "path": pointer(rng.choice(present))}]))
            case "label":
                edits.append(Edit("merge", target, {"metadata": {"labels": {"test.io/by": "updater"}}}))
            case "annotation":
                edits.append(Edit("merge", target, {"metadata": {"annotations": {"test.io/by": "updater"}}}))
            case "finalizer":
                edits.append(Edit("merge", target, {"metadata": {"finalizers": ["test.io/hold"]}}))
            case "unlabel":
                edits.append(Edit("merge", target, {"metadata": {"labels": {"rendimiento.ai/addon": None}}}))
            case "key":
                edits.append(Edit("merge", target, {"data": {"added": "c3dvcmRmaXNoLW9mLWFub3RoZXI="}}))
            case "strip":
                edits.append(
                    Edit("json", target, [{"op": "replace", "path": "/metadata/managedFields", "value": [{}]}])
                )
            case "scale":
                edits.append(Edit("scale", target, {"spec": {"replicas": rng.randint(0, 3)}}, "kubectl"))
            case "env":
                container = {"name": "main", "env": [{"name": "INJECTED", "value": "1"}]}
                edits.append(Edit("strategic", target, {"spec": {"template": {"spec": {"containers": [container]}}}}))
            case "sidecar":
                container = {"name": "sidecar", "image": "none"}
                payload = {"spec": {"template": {"spec": {"containers": [container]}}}}
                edits.append(Edit("apply", target, payload, TOOL))
            case "status":
                status = (
                    {"loadBalancer": {"ingress": [{"ip": "10.1.2.3"}]}} if entry.template == "Service" else {"seen": 1}
                )
                edits.append(Edit("status", target, {"status": status}))
            case "delete":
                edits.append(Edit("delete", target))
            case "recreate":
                changed = copy.deepcopy(target)
                randomize_fields(rng, entry.template, changed, rng.randint(0, 2))
                if rng.random() < 0.5:
                    changed["metadata"].setdefault("labels", {})["rendimiento.ai/addon"] = self.pair.name
                edits += [Edit("delete", target), Edit("create", target, changed)]
            case "kubectl apply":
                changed = copy.deepcopy(target)
                randomize_fields(rng, entry.template, changed, 1)
                edits.append(Edit("kubectl apply", target, changed, "kubectl"))


def _nested(path: Path, value: Any) -> Object:
    result = value
    for step in reversed(path):
        result = {step: result}
    return dict(result)


def _operation(operation: str, path: Path, value: Any) -> Object:
    return {"op": operation, "path": pointer(path), "value": value}


def _apply_patch(manifest: Object, path: Path, value: Any) -> Object:
    """Return the smallest apply patch that sets one field."""
    result = value
    for depth in range(len(path) - 1, -1, -1):
        step = path[depth]
        if isinstance(step, int):
            item = get_field(manifest, path[: depth + 1])
            result = [{"name": item["name"], **result}]
        else:
            result = {step: result}
    return dict(result)
