"""Tests for detecting dry-run failures caused by a prerequisite that the same run creates."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.dag import Edge
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.prerequisites import lacking
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.graph import ANSWERS, CONVERTS
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey

ACCOUNT = ObjectKey("", "ServiceAccount", "web", "worker")
PRIORITY = ObjectKey("scheduling.k8s.io", "PriorityClass", "", "first")
RUNTIME = ObjectKey("node.k8s.io", "RuntimeClass", "", "sandboxed")
ROLE = ObjectKey("rbac.authorization.k8s.io", "Role", "web", "reader")
CONVERTER = ObjectKey("apps", "Deployment", "web", "converter")
ANSWERING = ObjectKey("apps", "Deployment", "web", "answering")
EVERYTHING = [
    *(Edge(key) for key in (ObjectKey("", "Namespace", "", "web"), ACCOUNT, PRIORITY, RUNTIME, ROLE)),
    Edge(CONVERTER, CONVERTS, "ready"),
    Edge(ANSWERING, ANSWERS, "ready"),
]


def refusal(code: int, message: str, name: str = "one") -> ApiError:
    return ApiError(code, {"kind": "Status", "message": message, "details": {"name": name}})


@pytest.mark.parametrize(
    ("error", "expected"),
    [
        (refusal(403, 'pods "one" is forbidden: error looking up service account web/worker: '
                      'serviceaccount "worker" not found'), ACCOUNT),
        (refusal(403, 'pods "one" is forbidden: no PriorityClass with name first was found'), PRIORITY),
        (refusal(403, 'pods "one" is forbidden: pod rejected: RuntimeClass "sandboxed" not found'), RUNTIME),
        (refusal(404, 'rolebindings.rbac.authorization.k8s.io "one" not found'), ROLE),
        (refusal(500, "conversion webhook for x.io/v1beta1, Kind=Thing failed: no answer"), CONVERTER),
        (refusal(403, 'pods "one" is forbidden: serviceaccount "elsewhere" not found'), None),
        (refusal(500, 'failed calling webhook "w": no answer'), ANSWERING),
        (refusal(422, "spec.roleRef: Required value"), None),
    ],
)  # fmt: skip
def test_identifies_prerequisite_behind_dry_run_failure(error: ApiError, expected: ObjectKey | None) -> None:
    assert lacking(error, EVERYTHING) == expected
    assert lacking(error, [edge for edge in EVERYTHING if edge.key != expected]) is None
