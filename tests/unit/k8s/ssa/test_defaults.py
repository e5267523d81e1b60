"""Detect and remove server defaults that conflict with a changed field."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.defaults import (
    find_conflicting_default_owners,
    find_conflicting_defaults,
    keep_conflicting_defaults,
    remove_conflicting_defaults,
)

ROLLING = {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": "25%"}}
FIELD = ("spec", "strategy", "rollingUpdate")
MESSAGE = "Forbidden: may not be specified when strategy `type` is 'Recreate'"
FORBIDDEN_DEFAULT = ("FieldValueForbidden", "spec.strategy.rollingUpdate", MESSAGE)


def api_error(*causes: tuple[str, str, str], status: int = 422) -> ApiError:
    details = {"causes": [{"reason": reason, "field": field, "message": text} for reason, field, text in causes]}
    return ApiError(status, {"kind": "Status", "reason": "Invalid", "message": "…", "details": details})


def deployment(strategy: Any, **metadata: Any) -> dict[str, Any]:
    return {"kind": "Deployment", "metadata": metadata, "spec": {"replicas": 1, "strategy": strategy}}


@pytest.mark.parametrize(
    ("error", "strategy", "paths"),
    [
        (api_error(FORBIDDEN_DEFAULT), {"type": "Recreate"}, [FIELD]),
        (api_error(FORBIDDEN_DEFAULT), {"type": "Recreate", "rollingUpdate": None}, [FIELD]),
        # The source sets the field, so the source is invalid.
        (api_error(FORBIDDEN_DEFAULT), {"type": "Recreate", "rollingUpdate": {"maxSurge": 1}}, []),
        # The source sets no sibling field that could forbid it.
        (api_error(FORBIDDEN_DEFAULT), {}, []),
        (api_error(FORBIDDEN_DEFAULT), None, []),
        # The object has another validation error.
        (
            api_error(FORBIDDEN_DEFAULT, ("FieldValueInvalid", "spec.replicas", "Invalid value: -1: must be")),
            {"type": "Recreate"},
            [],
        ),
        (api_error(("FieldValueRequired", *FORBIDDEN_DEFAULT[1:])), {"type": "Recreate"}, []),
        (
            api_error(("FieldValueInvalid", "spec.strategy.rollingUpdate", "field is immutable")),
            {"type": "Recreate"},
            [],
        ),
        (api_error(("FieldValueForbidden", "spec.other.field", MESSAGE)), {"type": "Recreate"}, []),
        (api_error(), {"type": "Recreate"}, []),
        (api_error(FORBIDDEN_DEFAULT, status=409), {"type": "Recreate"}, []),
    ],
)
def test_detects_rejection_caused_by_conflicting_default(
    error: ApiError, strategy: Any, paths: list[tuple[str, ...]]
) -> None:
    assert find_conflicting_defaults(error, deployment(strategy), deployment(ROLLING)) == paths


def test_builds_request_and_prediction_for_conflicting_default() -> None:
    desired, live = deployment({"type": "Recreate", "rollingUpdate": None}), deployment(ROLLING)
    assert keep_conflicting_defaults(desired, live, [FIELD])["spec"] == {"replicas": 1, "strategy": ROLLING}
    assert remove_conflicting_defaults(live, desired, [FIELD])["spec"] == {
        "replicas": 1,
        "strategy": {"type": "Recreate"},
    }
    assert live["spec"]["strategy"] == ROLLING


def test_reports_other_manager_of_conflicting_default() -> None:
    fields: dict[str, Any] = {"f:spec": {"f:strategy": {"f:rollingUpdate": {"f:maxSurge": {}}}}}
    entries = [
        {"manager": "rendimiento-addons", "operation": "Apply", "fieldsV1": {"f:spec": {"f:strategy": {"f:type": {}}}}},
        {"manager": "kubectl-edit", "operation": "Update", "fieldsV1": fields},
    ]
    owners = find_conflicting_default_owners(deployment(ROLLING, managedFields=entries), [FIELD])
    assert [(owner.manager, owner.field) for owner in owners] == [("kubectl-edit", ".spec.strategy.rollingUpdate")]
    assert find_conflicting_default_owners(deployment(ROLLING, managedFields=entries[:1]), [FIELD]) == []
