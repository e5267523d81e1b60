"""An upgrade that the tests of a module share."""

from __future__ import annotations

from dataclasses import dataclass

from tests.integration.apply.manifests import live_objects
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object


@dataclass(frozen=True)
class Upgrade:
    """The runs of a successful upgrade, and the live objects before and after it, by title."""

    before: dict[str, Object]
    preview: Run
    sync: Run
    next_preview: Run
    after: dict[str, Object]

    def diff_lines(self, addon: str, title: str) -> set[str]:
        """Return the lines of an object that both the preview and the sync show, without indentation or dashes."""
        diffs = (run[addon].item(title).format_diff() for run in (self.preview, self.sync))
        previewed, synced = ({line[:1] + line[1:].strip(" -") for line in diff.splitlines()} for diff in diffs)
        return previewed & synced


def run_upgrade(engine: Engine, kube: Kube, namespace: str, *kinds: str) -> Upgrade:
    """Preview and sync the changes in the repository, then preview again."""
    before = live_objects(kube, namespace, *kinds)
    preview, sync, next_preview = engine.preview(), engine.sync().assert_synced(), engine.preview()
    return Upgrade(before, preview, sync, next_preview, live_objects(kube, namespace, *kinds))
