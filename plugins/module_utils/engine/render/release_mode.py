"""Whether a chart that asks is told ``.Release.IsInstall`` or ``.Release.IsUpgrade``.

It is an installation until the add-on was applied, unless it runs already. But what is taken over may run as Helm
installed it, never upgraded (Argo CD renders nothing else). A take-over changes nothing, and neither does the sync
after it: so that render is kept until something that goes into it changes.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from ...addon.bundle import Bundle
from ...common.names import OWNER_LABEL, PROTECTED_KINDS
from ...k8s.api.errors import ApiError
from ...k8s.manifest.annotations import adoption_asked, without_own_marks
from ...k8s.manifest.objects import Manifest, ObjectKey
from ..run.context import Session
from .generated import stable
from .generated_text import MARKER


def install_or_upgrade(session: Session, name: str, render_as: Callable[[bool], Bundle]) -> Bundle:
    """:param render_as: renders the add-on; as an upgrade when it is given true.

    :raises AddonError: a render fails, or what is to be taken over can't be read.
    """
    record = session.record(name)
    if record.applied_before:
        kept = record.status.get("installKey")
        if kept and (install := render_as(False)).install_key == kept:
            return replace(install, stays_install=True)
        return render_as(True)
    install = render_as(False)
    if not install.install_key:
        return install
    if _is_taken_over(session, install):
        upgrade = render_as(True)
        return replace(install, stays_install=True) if _runs_as_installed(session, install, upgrade) else upgrade
    return render_as(True) if record.fresh and _lost_its_record(session, install) else install


def _lost_its_record(session: Session, bundle: Bundle) -> bool:
    snapshot = session.snapshot({item.key.group_kind for item in bundle.objects})
    return any(one.labels.get(OWNER_LABEL) == bundle.name for one in snapshot.objects.values())


def _is_taken_over(session: Session, bundle: Bundle) -> bool:
    """A namespace, a kind, a volume, and what is asked for by name may be there before an installation, too."""
    record = session.record(bundle.name)
    if not record.fresh:
        return record.operation is not None and record.operation.kind in ("adopt", "upgrade")
    return session.directory.definition(bundle.name).definition.adopt and any(
        _live(session, item.key, item.version)
        for item in bundle.objects
        if item.key.group_kind not in PROTECTED_KINDS and not adoption_asked(item.manifest)
    )


def _runs_as_installed(session: Session, install: Bundle, upgrade: Bundle) -> bool:
    """Whether the two renders differ, and the cluster agrees with the installation wherever they do."""
    installed, upgraded = _stable_objects(install), _stable_objects(upgrade)
    versions = {item.key: item.version for item in (*upgrade.objects, *install.objects)}
    differing = [key for key in versions if installed.get(key) != upgraded.get(key)]
    return bool(differing) and all(
        agrees_with(_live(session, key, versions[key]), installed.get(key), upgraded.get(key)) for key in differing
    )


def _live(session: Session, key: ObjectKey, version: str) -> Manifest | None:
    """That an object may not be read is for the plan to say, of that object."""
    try:
        return session.live(key, version)
    except ApiError as error:
        if not error.forbidden:
            raise
        return None


def _stable_objects(bundle: Bundle) -> dict[ObjectKey, Manifest]:
    return {item.key: without_own_marks(stable(item.manifest, item.second)) for item in bundle.objects}


def agrees_with(live: Any, one: Any, other: Any) -> bool:
    """Whether a live value is like one render in all that tells that from another; ``None`` is what is absent."""
    if one == other:
        return True
    if isinstance(one, dict) and isinstance(live, dict):
        other = other if isinstance(other, dict) else {}
        return all(agrees_with(live.get(name), one.get(name), other.get(name)) for name in one | other)
    if not one:
        # The server may have put a default there.
        return not live or (bool(other) and not agrees_with(live, other, None))
    if isinstance(one, list) and isinstance(live, list):
        others = other if isinstance(other, list) and len(other) == len(one) else [None] * len(one)
        return len(live) == len(one) and all(map(agrees_with, live, one, others))
    return live is not None and (str(live) == str(one) or MARKER in str(one))
