"""Build the JSON plan document."""

from __future__ import annotations

import json
from typing import Any

import jsonschema
import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import AppliedFacts
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.model import Review
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.plan_json import plan_document
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.plan_schema import PLAN_DOCUMENT_SCHEMA
from tests.unit.engine.report.reviews import HOSTILE, addon, changed, every_sort, item, review

REVIEWS = {
    "no add-ons": review(),
    "every sort": review(every_sort()),
    "hostile": review(every_sort(HOSTILE, HOSTILE), invalid=[HOSTILE], warnings=[HOSTILE]),
    "no plan": review(addon("broken", None, {"error": "no such chart"}), check=False, comparable=False),
    "large": review(addon("app", [changed(f"o{number}") for number in range(200)])),
}


@pytest.mark.parametrize("made", REVIEWS.values(), ids=list(REVIEWS))
def test_plan_document_matches_schema(made: Review) -> None:
    document = json.loads(json.dumps(plan_document(made)))
    jsonschema.Draft202012Validator(PLAN_DOCUMENT_SCHEMA).validate(document)
    assert list(document["addons"]) == [one.name for one in made.addons]


def items(document: dict[str, Any]) -> dict[str, dict[str, Any]]:
    return {entry["object"]["name"]: entry for entry in document["addons"]["app"]["items"]}


def test_plan_document_item_has_all_non_empty_fields() -> None:
    found = items(plan_document(review(every_sort())))
    assert found["changed"] == {
        "object": {"group": "", "version": "v1", "kind": "ConfigMap", "namespace": "web", "name": "changed"},
        "action": "update",
        "verdict": "verified",
        "digest": "",
        "layer": 1,
        "source": "app.yaml why",
        "owner": "app",
        "takesOver": [{"field": ".spec.replicas why", "manager": "kubectl why"}],
        "yields": [
            {"field": ".spec.a why", "manager": "autoscaler why", "reason": "why"},
            {"field": ".spec.b", "manager": "", "reason": "why"},
        ],
        "shares": [{"field": ".data.a why", "manager": "lambda why"}],
        "absorbs": ["helm why"],
        "removes": [".metadata.annotations.x why"],
        "repairs": [
            "the ownership of helm why: its kind has no version x.io/v1 why any more",
            "lost ownership: what the source states becomes the add-on's, what it does not have stays nobody's",
        ],
        "warnings": ["deprecated why"],
        "patch": [{"op": "replace", "path": "/data/a", "value": "1"}],
    }
    # The owner is empty for an unowned object and absent for a missing one.
    assert (found["taken"]["owner"], "owner" in found["coming"]) == ("", False)
    assert set(found["stays"]) == {"object", "action", "verdict", "digest", "reason"}


def test_unchanged_plan_document_item_is_minimal() -> None:
    found = items(plan_document(review(every_sort())))
    assert set(found["proven"]) == {"object", "action", "verdict", "digest"}
    assert set(found["same"]) == {"object", "action", "verdict", "digest", "warnings"}


def test_plan_document_summarizes_addon() -> None:
    document = plan_document(review(every_sort()))
    about = {name: value for name, value in document["addons"]["app"].items() if name != "items"}
    assert about == {
        "operation": "", "hooks": [],
        "phase": "Error",
        "why": "ConfigMap web/refused: why",
        "planned": True,
        "pending": True,
        "gate": "refused",
        "gateReason": "ConfigMap web/refused: why",
        "missingRights": [],
        "revision": "app-1.0 why",
        "digest": "d",
        "bundleDigest": "bundle digest",
        "counts": {
            "create": 2, "update": 1, "adopt": 1, "replace": 1, "prune": 1, "keep": 2, "blocked": 2, "unchanged": 2,
            "unknown": 2,
        },
        "warnings": ["a schema was not read why"],
        "gone": [{"group": "apps", "kind": "Deployment", "namespace": "web", "name": "gone why"}],
    }  # fmt: skip


def test_plan_document_omits_desired_objects_and_fingerprints() -> None:
    facts = AppliedFacts("inner-uid", "inner-version", 1, "inner-own", "inner-body")
    inner: dict[str, Any] = {
        "uid": "inner-uid",
        "resource_version": "inner-version",
        "fingerprint": "inner-print",
        "facts": facts,
    }
    made = [changed("a", body={"data": "inner-body"}, **inner), item("b", **inner)]
    assert "inner-" not in json.dumps(plan_document(review(addon("app", made))))
