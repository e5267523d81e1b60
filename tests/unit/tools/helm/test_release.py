"""Select and decode a Helm release revision."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AdoptionError
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.release import (
    HelmRelease,
    select_deployed_revision,
)


@pytest.mark.parametrize(
    ("statuses", "expected", "warns"),
    [({9: "superseded", 10: "deployed"}, 10, False), ({1: "deployed", 2: "failed"}, 1, True), ({1: "failed"}, 1, True)],
)
def test_selects_deployed_release_revision(statuses: dict[int, str], expected: int, warns: bool) -> None:
    revision, warning = select_deployed_revision(statuses)
    assert (revision, bool(warning)) == (expected, warns)


def test_rejects_uninstalled_release() -> None:
    with pytest.raises(AdoptionError, match="is uninstalled"):
        select_deployed_revision({1: "superseded", 2: "uninstalled"})


@pytest.mark.parametrize("data", [{}, {"release": "x"}, {"release": "H4sI"}, {"release": "e30="}])
def test_corrupt_release_data_error_names_the_object(data: dict[str, str]) -> None:
    with pytest.raises(AdoptionError, match=r"^ConfigMap web.v1: cannot decode"):
        HelmRelease.from_storage_object({"kind": "ConfigMap", "metadata": {"name": "web.v1"}, "data": data})
