"""From an object that runs back to a manifest: what its installer and people stated, as its managed fields tell."""

from __future__ import annotations

from .difference import comparable
from .fields import NOTHING, value_at, without_fields
from .managed_fields import Entry, entries_of, owners_of, union_of, values_of
from .names import FIELD_MANAGER, HOOK_ANNOTATION, OWNER_LABEL
from .objects import Manifest
from .own_parts import own_parts
from .predecessors import UNKNOWN_OWNER, absorbable, without_marks
from .shapes import mapping_of

_KUBERNETES = frozenset({"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "k3s"})

# They would go stale in git, and each sync would set them back.
_COUNTERS = (
    ("metadata", "annotations", "deployment.kubernetes.io/revision"),
    ("metadata", "annotations", "deprecated.daemonset.template.generation"),
    ("spec", "template", "metadata", "annotations", "kubectl.kubernetes.io/restartedAt"),
)


def is_derived(live: Manifest) -> bool:
    """Whether it was made for another object and inherited its labels: Pods, Endpoints, a StatefulSet's claims."""
    references = live["metadata"].get("ownerReferences") or []
    if any(reference.get("controller") for reference in references):
        return True
    by_kubernetes = any(entry.manager in _KUBERNETES for entry in owners_of(live, ("metadata", "labels")))
    return bool(references or by_kubernetes) and not _installers(live)


def why_left_out(live: Manifest, addon: str) -> str:
    """Why an object does not belong into the source of this add-on, empty when it does."""
    metadata = live["metadata"]
    labels = mapping_of(metadata.get("labels"))
    owner = labels.get(OWNER_LABEL, addon)
    if owner != addon:
        return f"belongs to add-on {owner}"
    if metadata.get("deletionTimestamp"):
        return "is being deleted"
    if HOOK_ANNOTATION in mapping_of(metadata.get("annotations")):
        return "is left over from a Helm hook"
    # As a ConfigMap, too, it has all values and Secrets of the release, compressed, where no search finds them.
    of_helm = labels.get("owner") == "helm" and "release" in mapping_of(live.get("data"))
    return "is Helm's record of a release" if of_helm else ""


def manifest_of(live: Manifest) -> Manifest:
    """Without status, the marks of tools, and what the server allocated or controllers set.

    Of an object whose managed fields were lost, or are in another API version, all other fields are taken.
    """
    authors = _authors(live)
    known = authors and all(entry.api_version == live["apiVersion"] for entry in authors)
    stated = own_parts(live, union_of(entry.fields for entry in authors), None) if known else live
    identity = {name: live["metadata"][name] for name in ("name", "namespace") if name in live["metadata"]}
    head = {"apiVersion": live["apiVersion"], "kind": live["kind"], "metadata": identity | stated.get("metadata", {})}
    manifest = comparable(head | stated | head)
    counters = [path for path in _COUNTERS if value_at(manifest, path) is not NOTHING]
    return without_marks(without_fields(manifest, counters), absorbed=True)


def set_by_other_programs(live: Manifest) -> list[str]:
    """The fields that its manifest lacks since some program other than Kubernetes has them: ``.spec.x (manager)``."""
    manifest = manifest_of(live)
    return [
        f"{name} ({entry.manager})"
        for entry in _programs(live)
        for name in sorted(dict(values_of(entry.fields, live)).keys() - dict(values_of(entry.fields, manifest)).keys())
        if not name.startswith((".metadata.", ".status"))
    ]


def _authors(live: Manifest) -> list[Entry]:
    """Whoever made the object, and the people who changed it since; none when it is not known who made it."""
    makers = _installers(live) or _programs(live)
    by_hand = [one for one in entries_of(live) if one.manager.startswith("kubectl") and one.subresource != "status"]
    return [*makers, *by_hand] if makers else []


def _installers(live: Manifest) -> list[Entry]:
    return [*absorbable(live), *(one for one in entries_of(live) if one.manager in (FIELD_MANAGER, UNKNOWN_OWNER))]


def _programs(live: Manifest) -> list[Entry]:
    entries = (entry for entry in entries_of(live) if not entry.subresource)
    return [entry for entry in entries if entry.manager not in _KUBERNETES and not entry.manager.startswith("kubectl")]
