"""Mass deletions need `maxDelete`, and a source that cannot be rendered prunes nothing."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from tests.integration.prune.deletion import deletions
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import config_map

BROKEN = "prune-broken"


def test_mass_deletion_requires_max_delete(engine: Engine, kube: Kube) -> None:
    name, stays = "prune-mass", config_map("stays")
    many = [config_map(f"number-{number}") for number in range(12)]
    engine.repository.addon(name, stays, *many)
    engine.sync().assert_synced()

    engine.repository.addon(name, stays, *many[3:], maxDelete=2)
    over_limit = engine.preview()
    engine.repository.addon(name, stays)
    stopped = engine.sync()

    assert set(over_limit[name].kept.values()) == {Code.MAX_DELETE_EXCEEDED}
    assert over_limit[name].result.kept[0].reason.parameters == {"count": "3", "limit": "2"}
    assert over_limit.counts(name) == {"unchanged": 11, "kept": 3}
    assert set(stopped[name].kept.values()) == {Code.MASS_DELETION}
    assert "12 of 14" in stopped.message(name)
    assert stopped.counts(name) == {"unchanged": 2, "kept": 12}
    assert not deletions(stopped)

    engine.repository.define(name, maxDelete=12)

    assert engine.sync().assert_synced().counts(name) == {"unchanged": 2, "pruned": 12}
    assert kube.find("configmap", "number-0", name) is None


@pytest.mark.case("B40", "B45")
def test_empty_render_prunes_only_within_max_delete(engine: Engine, kube: Kube) -> None:
    name = "prune-empty"
    titles = [f"ConfigMap {name}/a", f"ConfigMap {name}/b"]
    engine.repository.addon(name, config_map("a"), config_map("b"))
    engine.sync().assert_synced()
    engine.repository.write(f"{name}/objects.yaml", "# nothing left\n")

    engine.repository.define(name, createNamespace=None)
    without_namespace = engine.preview()
    engine.repository.define(name)
    with_namespace = engine.sync().assert_synced()

    for run in (without_namespace, with_namespace):
        for title in titles:
            assert run[name].kept[title] == Code.EMPTY_RENDER
            assert run[name].item(title).reason == Reason(Code.EMPTY_RENDER, count=2)
    assert not deletions(with_namespace)
    assert [kube.inventory(name)[title] for title in titles] == ["stale", "stale"]

    engine.repository.define(name, maxDelete=1)
    too_low = engine.sync()

    assert too_low[name].kept == dict.fromkeys(titles, Code.MAX_DELETE_EXCEEDED)
    assert not deletions(too_low)

    engine.repository.define(name, maxDelete=2)
    allowed = engine.sync().assert_synced()

    assert (allowed[name].pruned, allowed[name].kept) == (titles, {})
    assert kube.find("configmap", "a", name) is None
    assert kube.inventory(name).keys() == {f"Namespace {name}"}


@pytest.fixture(scope="module")
def installed(new_engine: Callable[[], Engine]) -> Engine:
    engine = new_engine()
    engine.repository.addon(BROKEN, config_map("data"), maxDelete=10)
    engine.sync().assert_synced()
    return engine


@pytest.mark.case("B40")
@pytest.mark.parametrize(
    ("files", "error"),
    [
        pytest.param({"objects.yaml": "kind: [broken\n"}, "objects.yaml", id="invalid-yaml"),
        pytest.param({"README.md": "No manifests.\n"}, "no .yaml, .yml or .json file", id="no-manifests"),
        pytest.param({}, "directory not found", id="missing-directory"),
    ],
)
def test_failed_render_prunes_nothing(installed: Engine, kube: Kube, files: dict[str, str], error: str) -> None:
    repository = installed.repository
    if (repository.path / BROKEN).exists():
        repository.remove(BROKEN)
    for file, text in files.items():
        repository.write(f"{BROKEN}/{file}", text)

    for run in (installed.preview(), installed.sync()):
        assert run.assert_failed().phases == {BROKEN: "Error"}
        assert error in run.message(BROKEN)
        assert not run.requests.writes.on_objects
    assert kube.inventory(BROKEN)[f"ConfigMap {BROKEN}/data"] == "applied"
