"""Which revision of a release is taken, and records that are none."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.model.errors import AdoptionError
from ansible_collections.rendimiento.addons.plugins.module_utils.model.helm_release import HelmRelease, running_revision


@pytest.mark.parametrize(
    ("statuses", "taken", "warns"),
    [({9: "superseded", 10: "deployed"}, 10, False), ({1: "deployed", 2: "failed"}, 1, True), ({1: "failed"}, 1, True)],
)
def test_the_deployed_revision_is_taken(statuses: dict[int, str], taken: int, warns: bool) -> None:
    revision, warning = running_revision(statuses)
    assert (revision, bool(warning)) == (taken, warns)


def test_the_history_of_an_uninstalled_release_is_no_release() -> None:
    with pytest.raises(AdoptionError, match="is uninstalled"):
        running_revision({1: "superseded", 2: "uninstalled"})


@pytest.mark.parametrize("data", [{}, {"release": "x"}, {"release": "H4sI"}, {"release": "e30="}])
def test_a_broken_record_is_named(data: dict[str, str]) -> None:
    with pytest.raises(AdoptionError, match=r"^ConfigMap web.v1: can't be read"):
        HelmRelease.from_record({"kind": "ConfigMap", "metadata": {"name": "web.v1"}, "data": data})
