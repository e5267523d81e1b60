"""Compare the plan JSON and the API writes of one add-on's life cycle with golden files.

After an intended change, run this file with UPDATE_GOLDEN=1 and review the diff.
"""

from __future__ import annotations

import json
import os
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from tests.integration.uninstall.addons import instant_hook, request_uninstall
from tests.support.engine import Engine
from tests.support.kube import Kube, Object
from tests.support.objects import (
    config_map,
    custom_resource,
    custom_resource_definition,
    deployment,
    namespace,
    secret,
    service,
)

pytestmark = pytest.mark.long

GROUP = "golden.example.com"
EVENTS = ("pre-install", "post-install", "pre-upgrade", "post-upgrade", "pre-delete", "post-delete")
# These values depend on the cluster's hash key, the commit or the run. Other tests cover the wording of messages.
VOLATILE = {
    "commit",
    "server",
    "serverVersion",
    "revision",
    "digest",
    "bundleDigest",
    "inputs",
    "message",
    "gateMessage",
}


def normalize(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: "..." if key in VOLATILE else normalize(item) for key, item in value.items()}
    if isinstance(value, list):
        return [normalize(item) for item in value]
    return re.sub(r"<secret \w+>", "<secret ...>", value) if isinstance(value, str) else value


def sealed(value: str, **annotations: str) -> Object:
    return {**config_map("sealed", data={"key": value}, annotations=annotations), "immutable": True}


@pytest.fixture
def check(engine: Engine, tmp_path: Path) -> Callable[[str], None]:
    """Return a function that previews and syncs the repository and compares the results with a golden file."""

    def compare(name: str) -> None:
        plan_file = tmp_path / f"{name}.json"
        engine.preview(plan_file=plan_file)
        run = engine.sync()
        # Independent objects are applied concurrently, so only the set of writes is stable.
        writes = sorted(
            f"{write.verb} {write.resource} {'/'.join(filter(None, (write.namespace, write.name, write.subresource)))}"
            for write in run.requests.writes
            if not write.is_for_lock
        )
        actual = {"plan": normalize(json.loads(plan_file.read_text())), "phases": run.phases, "writes": writes}
        golden = Path(__file__).with_name(f"{name}.json")
        if os.environ.get("UPDATE_GOLDEN"):
            golden.write_text(json.dumps(actual, indent=1) + "\n")
        assert actual == json.loads(golden.read_text())

    return compare


def test_life_cycle(engine: Engine, kube: Kube, check: Callable[[str], None]) -> None:
    repository, hooks = engine.repository, [instant_hook(event, event) for event in EVENTS]
    crd = [custom_resource_definition(GROUP, "Widget"), custom_resource(GROUP, "Widget", "small", size=1)]
    kept = config_map("kept", annotations={"helm.sh/resource-policy": "keep"})
    repository.addon(
        "golden",
        *hooks,
        *crd,
        kept,
        config_map("stale"),
        config_map("moving", "golden"),
        deployment("web"),
        secret("token", data={"token": "golden-first-token"}),
        sealed("1"),
    )
    check("1-install")
    check("2-unchanged")

    kube.patch("deployment", "web", {"spec": {"replicas": 3}}, "golden")
    objects = [*hooks, *crd, deployment("web", image="next"), secret("token", data={"token": "golden-second-token"})]
    repository.addon("golden", *objects, sealed("2", **{"rendimiento.ai/replace": "true"}))
    repository.addon("golden-next", config_map("moving", "golden"), dependsOn=["golden"])
    check("3-upgrade")

    kube.create(namespace("golden-adopted"), config_map("app"), service("app"), namespace="golden-adopted")
    repository.addon("golden", *objects, sealed("3"))
    repository.addon("golden-adopted", config_map("app"), service("app"))
    repository.addon("golden-manual", config_map("app"), manualSync=True)
    repository.addon("golden-invalid", custom_resource("missing.example.com", "Gadget", "small"))
    check("4-blocked")

    repository.addon("golden", *objects, sealed("2", **{"rendimiento.ai/replace": "true"}))
    repository.define("golden-adopted", adopt=True)
    repository.define("golden-next")
    for name in ("golden-manual", "golden-invalid"):
        repository.undefine(name)
    check("5-adopt-and-remove")

    request_uninstall(engine, kube, "golden")
    check("6-uninstall")
