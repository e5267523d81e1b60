"""Tests for detecting dry-run failures caused by a prerequisite that the same run creates."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.dag import Edge
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.prerequisites import (
    find_missing_prerequisite,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.graph import EdgeReason
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey

ACCOUNT = ObjectKey("", "ServiceAccount", "web", "worker")
PRIORITY = ObjectKey("scheduling.k8s.io", "PriorityClass", "", "first")
RUNTIME = ObjectKey("node.k8s.io", "RuntimeClass", "", "sandboxed")
ROLE = ObjectKey("rbac.authorization.k8s.io", "Role", "web", "reader")
CONVERTER = ObjectKey("apps", "Deployment", "web", "converter")
WEBHOOK_BACKEND = ObjectKey("apps", "Deployment", "web", "webhook")
EDGES = [
    *(Edge(key) for key in (ObjectKey("", "Namespace", "", "web"), ACCOUNT, PRIORITY, RUNTIME, ROLE)),
    Edge(CONVERTER, EdgeReason.CONVERSION_WEBHOOK, "ready"),
    Edge(WEBHOOK_BACKEND, EdgeReason.SERVICE_BACKEND, "ready"),
]


def api_error(code: int, message: str, name: str = "app") -> ApiError:
    return ApiError(code, {"kind": "Status", "message": message, "details": {"name": name}})


@pytest.mark.parametrize(
    ("error", "expected"),
    [
        (api_error(403, 'pods "app" is forbidden: error looking up service account web/worker: '
                      'serviceaccount "worker" not found'), ACCOUNT),
        (api_error(403, 'pods "app" is forbidden: no PriorityClass with name first was found'), PRIORITY),
        (api_error(403, 'pods "app" is forbidden: pod rejected: RuntimeClass "sandboxed" not found'), RUNTIME),
        (api_error(404, 'rolebindings.rbac.authorization.k8s.io "app" not found'), ROLE),
        (api_error(500, "conversion webhook for x.io/v1beta1, Kind=Thing failed: connection refused"), CONVERTER),
        (api_error(403, 'pods "app" is forbidden: serviceaccount "elsewhere" not found'), None),
        (api_error(500, 'failed calling webhook "w": connection refused'), WEBHOOK_BACKEND),
        (api_error(422, "spec.roleRef: Required value"), None),
    ],
)  # fmt: skip
def test_identifies_prerequisite_behind_dry_run_failure(error: ApiError, expected: ObjectKey | None) -> None:
    assert find_missing_prerequisite(error, EDGES) == expected
    assert find_missing_prerequisite(error, [edge for edge in EDGES if edge.key != expected]) is None
