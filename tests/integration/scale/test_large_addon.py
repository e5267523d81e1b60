"""A large add-on needs little extra memory, and its output stays readable. The full size is 2,000 objects and 5 MB."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import pytest

from tests.support import sampling
from tests.support.child_process import ChildRun, sync_in_child
from tests.support.engine import Engine
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, deployment, secret

pytestmark = pytest.mark.long

FEW, MANY = 20, sampling.count(sample=300, full=2000)
CONFIG_MAPS = MANY * 17 // 20
TEXT = "".join(f"line {number} of a file that is not small\n" for number in range(75))
EXTRA_MEGABYTES = sampling.count(sample=75, full=250)
INVENTORY_BYTES_PER_OBJECT = 500


@dataclass(frozen=True)
class RunWithReports:
    """A run with its Markdown preview and its JSON plan."""

    run: ChildRun
    markdown: str
    plan: dict[str, Any]


@dataclass(frozen=True)
class Runs:
    small: RunWithReports
    preview: RunWithReports
    install: RunWithReports
    unchanged: RunWithReports
    changed: RunWithReports


def objects(count: int, text: str) -> list[Object]:
    return [
        *(config_map(f"file-{number}", data={"text": f"{text}{number}\n"}) for number in range(count * 17 // 20)),
        *(secret(f"login-{number}", data={"password": f"swordfish-{number}"}) for number in range(count // 10)),
        *(deployment(f"app-{number}", replicas=0) for number in range(count // 20)),
    ]


@pytest.fixture(scope="module")
def runs(new_engine: Callable[[], Engine]) -> Runs:
    engine = new_engine()
    markdown, plan = engine.directory / "preview.md", engine.directory / "plan.json"

    def run(count: int, text: str = TEXT, *, check: bool = True) -> RunWithReports:
        engine.repository.addon("large", *objects(count, text), wait=0)
        result = sync_in_child(engine, check=check, diff=True, preview_file=markdown, plan_file=plan).assert_succeeded()
        return RunWithReports(result, markdown.read_text(), json.loads(plan.read_text()))

    return Runs(run(FEW), run(MANY), run(MANY, check=False), run(MANY), run(MANY, f"{TEXT}one more line\n"))


def test_memory_grows_slowly_with_the_addon(runs: Runs) -> None:
    for large in (runs.preview, runs.install, runs.unchanged, runs.changed):
        assert large.run.peak_megabytes < runs.small.run.peak_megabytes + EXTRA_MEGABYTES


def test_summary_counts_every_object_of_a_large_addon(runs: Runs) -> None:
    assert runs.preview.run.counts("large") == runs.install.run.counts("large") == {"created": MANY + 1}
    assert runs.unchanged.run.counts("large") == {"unchanged": MANY + 1}
    assert runs.changed.run.counts("large")["updated"] == CONFIG_MAPS


def test_output_is_bounded_and_reports_truncation(runs: Runs) -> None:
    for large in (runs.preview, runs.install, runs.changed):
        assert len(large.run.output) < 2_000_000
        assert "more objects" in large.run.output
        assert len(large.markdown.encode()) <= 60_000
    assert "**Truncated" in runs.preview.markdown
    assert len(runs.unchanged.run.output.splitlines()) < MANY / 10


def test_json_plan_of_a_large_addon_is_complete(runs: Runs) -> None:
    items = runs.changed.plan["addons"]["large"]["items"]
    assert len(items) == MANY + 1
    assert sum(bool(item.get("patch")) for item in items) == CONFIG_MAPS


@pytest.mark.usefixtures("runs")
def test_addon_resource_of_a_large_addon_stays_small(kube: Kube) -> None:
    assert len(json.dumps(kube.addon("large"))) < INVENTORY_BYTES_PER_OBJECT * MANY
