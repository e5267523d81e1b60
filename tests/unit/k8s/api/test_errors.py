"""Classify and format API errors. The samples are from a Kubernetes 1.37 API server."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError, FieldConflict

CONFIG_MAP = "/api/v1/namespaces/default/configmaps/a"
UID = "11111111-1111-1111-1111-111111111111"


def status(code: int, message: str, reason: str = "", **details: Any) -> dict[str, Any]:
    """Return a `Status` as the server writes it, without empty fields."""
    body: dict[str, Any] = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure", "code": code}
    body |= {"message": message, **({"reason": reason} if reason else {}), **({"details": details} if details else {})}
    return body


def cause(message: str, field: str = "", reason: str = "") -> dict[str, str]:
    return {key: value for key, value in {"reason": reason, "message": message, "field": field}.items() if value}


@dataclass
class Case:
    """A response, the only flags that must be true for it, and its expected message."""

    code: int
    body: Any
    flags: set[str]
    message: str
    path: str = CONFIG_MAP
    values: dict[str, Any] = field(default_factory=dict)


FLAGS = (
    "is_not_found",
    "missing_namespace",
    "is_kind_not_served",
    "is_already_exists",
    "field_conflicts",
    "is_precondition_failed",
    "immutable_fields",
    "is_forbidden",
    "is_admission_denied",
    "is_namespace_terminating",
    "is_too_large",
    "is_invalid_manifest",
    "is_webhook_unavailable",
    "is_aggregated_api_unavailable",
    "is_quota_conflict",
    "removed_api_version",
    "is_retryable",
    "is_unknown_internal_error",
)

CASES = {
    "missing namespace": Case(
        404,
        status(404, 'namespaces "nope" not found', "NotFound", name="nope", kind="namespaces"),
        {"missing_namespace"},
        'namespaces "nope" not found',
        values={"missing_namespace": "nope"},
    ),
    "the namespace itself": Case(
        404,
        status(404, 'namespaces "nope" not found', "NotFound", name="nope", kind="namespaces"),
        {"is_not_found"},
        'namespaces "nope" not found',
        path="/api/v1/namespaces/nope",
    ),
    "missing object": Case(
        404,
        status(404, 'configmaps "a" not found', "NotFound", name="a", kind="configmaps"),
        {"is_not_found"},
        'configmaps "a" not found',
    ),
    "kind that is not served": Case(
        404,
        "404 page not found\n",
        {"is_kind_not_served"},
        "the API server does not serve /apis/x.io/v1/foos",
        path="/apis/x.io/v1/foos?limit=500",
    ),
    "exists": Case(
        409,
        status(409, 'configmaps "a" already exists', "AlreadyExists", name="a", kind="configmaps"),
        {"is_already_exists"},
        'configmaps "a" already exists',
    ),
    "field conflicts": Case(
        409,
        status(
            409,
            "Apply failed with 3 conflicts: …",
            "Conflict",
            causes=[
                cause('conflict with "kubectl-edit" using apps/v1', ".spec.template", "FieldManagerConflict"),
                cause('conflict with "third"', ".data.b.c_d", "FieldManagerConflict"),
                cause(
                    'conflict with "kubectl" with subresource "scale" using apps/v1',
                    ".spec.replicas",
                    "FieldManagerConflict",
                ),
            ],
        ),
        {"field_conflicts"},
        "field ownership conflict: .spec.template is owned by kubectl-edit, .data.b.c_d is owned by third,"
        " .spec.replicas is owned by kubectl",
        values={
            "field_conflicts": [
                FieldConflict("kubectl-edit", ".spec.template", "", "apps/v1"),
                FieldConflict("third", ".data.b.c_d", "", ""),
                FieldConflict("kubectl", ".spec.replicas", "scale", "apps/v1"),
            ]
        },
    ),
    "stale resourceVersion": Case(
        409,
        status(
            409,
            'Operation cannot be fulfilled on configmaps "a": the object has been modified; please apply your changes'
            " to the latest version and try again",
            "Conflict",
            name="a",
            kind="configmaps",
        ),
        {"is_precondition_failed"},
        'Operation cannot be fulfilled on configmaps "a": the object has been modified; please apply your changes'
        " to the latest version and try again",
    ),
    "uid of a deleted object": Case(
        409,
        status(409, 'Operation cannot be fulfilled on configmaps "a": uid mismatch: …', "Conflict", name="a"),
        {"is_precondition_failed"},
        'Operation cannot be fulfilled on configmaps "a": uid mismatch: …',
    ),
    "uid of another object": Case(
        422,
        status(
            422,
            f'ConfigMap "a" is invalid: metadata.uid: Invalid value: "{UID}": field is immutable',
            "Invalid",
            causes=[cause(f'Invalid value: "{UID}": field is immutable', "metadata.uid", "FieldValueInvalid")],
        ),
        {"is_precondition_failed"},
        f'metadata.uid: Invalid value: "{UID}": field is immutable',
    ),
    "concurrent quota update": Case(
        409,
        status(
            409,
            'Operation cannot be fulfilled on resourcequotas "q": the object has been modified; please apply your'
            " changes to the latest version and try again",
            "Conflict",
            name="q",
            kind="resourcequotas",
        ),
        {"is_quota_conflict", "is_retryable"},
        'Operation cannot be fulfilled on resourcequotas "q": the object has been modified; please apply your'
        " changes to the latest version and try again",
    ),
    "immutable, with a quoted pod template": Case(
        422,
        status(
            422,
            'Job.batch "j" is invalid: spec.template: Invalid value: {"Env":[{"Value":"hunter2"}]}: field is immutable',
            "Invalid",
            causes=[cause('Invalid value: {"Env":[{"Value":"hunter2"}]}: field is immutable', "spec.template")],
        ),
        {"immutable_fields"},
        "spec.template: field is immutable",
        values={"immutable_fields": ["spec.template"]},
    ),
    "structure in Go syntax": Case(
        422,
        status(
            422,
            "…",
            "Invalid",
            causes=[
                cause('Invalid value: core.PodSpec{Env:[]core.EnvVar{{Value:"a}: b"}}}: field is immutable', "spec"),
                cause('Invalid value: []string{"hunter2"}: too many', "x"),
                cause('Duplicate value: {"name":"a","value":"hunter2"}', "y[1]"),
            ],
        ),
        {"immutable_fields", "is_invalid_manifest"},
        "spec: field is immutable, x: too many, y[1]: Duplicate value: {…}",
        values={"immutable_fields": ["spec"]},
    ),
    "quoted merge patch": Case(
        422,
        status(
            422,
            'Secret "a" is invalid: patch: Invalid value: "map[data:map[p:aHVudGVyMg==] x:1]": strict decoding error:'
            ' unknown field "spec.a[0].x"',
            "Invalid",
        ),
        {"is_invalid_manifest"},
        'Secret "a" is invalid: patch: Invalid value: "{…}": strict decoding error: unknown field "spec.a[0].x"',
    ),
    "quoted JSON patch": Case(
        400,
        status(400, r'error decoding "{\"data\":{\"p\":\"hunter2\"}}": unexpected end', "BadRequest"),
        {"is_invalid_manifest"},
        'error decoding "{…}": unexpected end',
    ),
    "truncated structure": Case(
        400,
        status(400, 'cannot handle {"data":{"p":"hunter2', "BadRequest"),
        {"is_invalid_manifest"},
        "cannot handle {…}",
    ),
    "wrong type": Case(
        500,
        status(
            500,
            "failed to create typed patch object (d/a; /v1, Kind=ConfigMap): .metadata.labels.a: expected string, got"
            " &value.valueUnstructured{Value:true}",
        ),
        {"is_invalid_manifest"},
        "failed to create typed patch object (d/a; /v1, Kind=ConfigMap): .metadata.labels.a: expected string, got true",
    ),
    "wrong type, with a quoted structure": Case(
        500,
        status(
            500,
            "failed to create typed patch object (d/a; /v1, Kind=ConfigMap): .data.a: expected string, got"
            ' &value.valueUnstructured{Value:map[string]interface {}{"p":"hunter2"}}',
        ),
        {"is_invalid_manifest"},
        "failed to create typed patch object (d/a; /v1, Kind=ConfigMap): .data.a: expected string, got {…}",
    ),
    "duplicate list keys": Case(
        500,
        status(
            500,
            "failed to create typed patch object (d/a; apps/v1, Kind=Deployment): .spec.template.spec.containers"
            '[name="c"].env: duplicate entries for key [name="A"]',
        ),
        {"is_invalid_manifest"},
        "failed to create typed patch object (d/a; apps/v1, Kind=Deployment): .spec.template.spec.containers"
        '[name="c"].env: duplicate entries for key [name="A"]',
    ),
    "clusterIP": Case(
        422,
        status(
            422,
            "…",
            "Invalid",
            causes=[cause('Invalid value: ["10.0.0.34"]: may not change once set', "spec.clusterIPs[0]")],
        ),
        {"immutable_fields"},
        "spec.clusterIPs[0]: may not change once set",
    ),
    "value of a PriorityClass": Case(
        422,
        status(422, "…", "Invalid", causes=[cause("Forbidden: may not be changed in an update.", "value")]),
        {"immutable_fields"},
        "value: Forbidden: may not be changed in an update",
    ),
    "StatefulSet": Case(
        422,
        status(
            422,
            "…",
            "Invalid",
            causes=[
                cause(
                    "Forbidden: updates to statefulset spec for fields other than 'replicas', 'ordinals' are forbidden",
                    "spec",
                )
            ],
        ),
        {"immutable_fields"},
        "spec: Forbidden: updates to statefulset spec for fields other than 'replicas', 'ordinals' are forbidden",
    ),
    "PVC that cannot be resized": Case(
        403,
        status(
            403,
            'persistentvolumeclaims "p" is forbidden: only dynamically provisioned pvc can be resized'
            " and the storageclass that provisions the pvc must support resize",
            "Forbidden",
        ),
        {"immutable_fields"},
        'persistentvolumeclaims "p" is forbidden: only dynamically provisioned pvc can be resized'
        " and the storageclass that provisions the pvc must support resize",
        values={"immutable_fields": ["spec.resources.requests.storage"]},
    ),
    "stored version of a CRD": Case(
        422,
        status(
            422,
            "…",
            "Invalid",
            causes=[
                cause(
                    'Invalid value: "v1alpha1": missing from spec.versions; v1alpha1 was previously a storage version',
                    "status.storedVersions[0]",
                    "FieldValueInvalid",
                )
            ],
        ),
        {"immutable_fields"},
        'status.storedVersions[0]: Invalid value: "v1alpha1": missing from spec.versions;'
        " v1alpha1 was previously a storage version",
        values={"immutable_fields": ["spec.versions"], "missing_stored_versions": ["v1alpha1"]},
    ),
    "PVC, with a diff in the message": Case(
        422,
        status(
            422,
            "…",
            "Invalid",
            causes=[
                cause(
                    "Forbidden: spec is immutable after creation except resources.requests for bound claims\n"
                    '@@ -1,12 +1,12 @@\n-  "ReadWriteOnce"\n+  "ReadWriteMany"\n',
                    "spec",
                    "FieldValueForbidden",
                )
            ],
        ),
        {"immutable_fields"},
        "spec: Forbidden: spec is immutable after creation except resources.requests for bound claims",
    ),
    "invalid values": Case(
        422,
        status(
            422,
            "…",
            "Invalid",
            causes=[
                cause("Invalid value: -1: must be greater than or equal to 0", "spec.replicas", "FieldValueInvalid"),
                cause("Required value", "spec.template.spec.containers[0].image", "FieldValueRequired"),
            ],
        ),
        {"is_invalid_manifest"},
        "spec.replicas: Invalid value: -1: must be greater than or equal to 0,"
        " spec.template.spec.containers[0].image: Required value",
    ),
    "ConfigMap over 1 MiB": Case(
        422,
        status(422, "…", "Invalid", causes=[cause("Too long: may not be more than 1048576 bytes", "[]")]),
        {"is_invalid_manifest"},
        "Too long: may not be more than 1048576 bytes",
    ),
    "unknown field": Case(
        500,
        status(500, "failed to create typed patch object (d/a; /v1, Kind=ConfigMap): .x: field not declared in schema"),
        {"is_invalid_manifest"},
        "failed to create typed patch object (d/a; /v1, Kind=ConfigMap): .x: field not declared in schema",
    ),
    "bad base64": Case(
        500,
        status(500, "failed to convert new object (/a; /v1, Kind=Secret) to proper version: illegal base64 data"),
        {"is_invalid_manifest"},
        "failed to convert new object (/a; /v1, Kind=Secret) to proper version: illegal base64 data",
    ),
    "managedFields in the body": Case(
        400,
        status(400, "metadata.managedFields must be nil", "BadRequest"),
        {"is_invalid_manifest"},
        "metadata.managedFields must be nil",
    ),
    "body over 3 MiB": Case(
        413,
        status(413, "Request entity too large: limit is 3145728", "RequestEntityTooLarge"),
        {"is_too_large", "is_invalid_manifest"},
        "Request entity too large: limit is 3145728",
    ),
    "too large for etcd": Case(
        500,
        status(500, "etcdserver: request is too large"),
        {"is_too_large", "is_invalid_manifest"},
        "etcdserver: request is too large",
    ),
    "missing permission": Case(
        403,
        status(
            403,
            'deployments.apps "a" is forbidden: User "viewer" cannot patch resource "deployments" in API group "apps"'
            ' in the namespace "web"',
            "Forbidden",
            name="a",
            group="apps",
            kind="deployments",
        ),
        {"is_forbidden"},
        'user "viewer" cannot patch deployments.apps in namespace web',
    ),
    "missing cluster-wide permission": Case(
        403,
        status(
            403,
            'secrets is forbidden: User "viewer" cannot list resource "secrets" in API group "" at the cluster scope',
            "Forbidden",
            kind="secrets",
        ),
        {"is_forbidden"},
        'user "viewer" cannot list secrets',
    ),
    "forbidden non-resource URL": Case(
        403,
        status(403, 'forbidden: User "viewer" cannot get path "/metrics"', "Forbidden"),
        {"is_forbidden"},
        'user "viewer" cannot get /metrics',
    ),
    "quota": Case(
        403,
        status(403, 'pods "a" is forbidden: exceeded quota: q, requested: pods=1', "Forbidden", name="a"),
        set(),
        'pods "a" is forbidden: exceeded quota: q, requested: pods=1',
    ),
    "terminating namespace": Case(
        403,
        status(
            403,
            'configmaps "a" is forbidden: unable to create new content in namespace x because it is being terminated',
            "Forbidden",
            causes=[cause("namespace x is being terminated", "metadata.namespace", "NamespaceTerminating")],
        ),
        {"is_namespace_terminating"},
        'configmaps "a" is forbidden: unable to create new content in namespace x because it is being terminated',
    ),
    "webhook that denies": Case(
        403,
        status(403, 'admission webhook "w.x.io" denied the request: no'),
        {"is_admission_denied"},
        'admission webhook "w.x.io" denied the request: no',
    ),
    "policy that denies": Case(
        422,
        status(
            422,
            "configmaps \"a\" is forbidden: ValidatingAdmissionPolicy 'v' with binding 'v' denied request: no",
            "Invalid",
            causes=[cause("ValidatingAdmissionPolicy 'v' with binding 'v' denied request: no")],
        ),
        {"is_admission_denied"},
        "configmaps \"a\" is forbidden: ValidatingAdmissionPolicy 'v' with binding 'v' denied request: no",
    ),
    "webhook that is down": Case(
        500,
        status(
            500,
            'Internal error occurred: failed calling webhook "w": failed to call webhook: connection refused',
            "InternalError",
        ),
        {"is_webhook_unavailable", "is_retryable"},
        'Internal error occurred: failed calling webhook "w": failed to call webhook: connection refused',
    ),
    "conversion webhook that is down": Case(
        500,
        status(500, "conversion webhook for x.io/v1, Kind=X failed: connection refused"),
        {"is_webhook_unavailable", "is_retryable"},
        "conversion webhook for x.io/v1, Kind=X failed: connection refused",
    ),
    "aggregated API that is down": Case(
        503,
        "service unavailable\n",
        {"is_aggregated_api_unavailable", "is_retryable"},
        "the aggregated API for /apis/dead.io/v1/x is unavailable",
        path="/apis/dead.io/v1/x",
    ),
    "too many requests": Case(
        429,
        status(429, "storage is (re)initializing", "TooManyRequests"),
        {"is_retryable"},
        "storage is (re)initializing",
    ),
    "etcd elects a leader": Case(
        500, status(500, "etcdserver: leader changed"), {"is_retryable"}, "etcdserver: leader changed"
    ),
    "etcd is slow": Case(
        504, status(504, "the request timed out", "Timeout"), {"is_retryable"}, "the request timed out"
    ),
    "other internal error": Case(
        500,
        status(500, "unexpected storage error"),
        {"is_retryable", "is_unknown_internal_error"},
        "unexpected storage error",
    ),
    "empty body": Case(
        500, "", {"is_retryable", "is_unknown_internal_error"}, f"the API server returned 500 for PATCH {CONFIG_MAP}"
    ),
    "managedFields with a removed version": Case(
        500,
        status(500, "request to convert CR to an invalid group/version: x.io/v1beta1"),
        {"removed_api_version"},
        "request to convert CR to an invalid group/version: x.io/v1beta1",
        values={"removed_api_version": "x.io/v1beta1"},
    ),
}


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_classifies_and_formats_api_error(case: Case) -> None:
    error = ApiError(case.code, case.body, method="PATCH", path=case.path)

    assert {flag for flag in FLAGS if getattr(error, flag)} == case.flags
    assert error.message == case.message
    assert {name: getattr(error, name) for name in case.values} == case.values


def test_long_api_error_message_is_truncated() -> None:
    assert len(ApiError(400, "x" * 5000).message) == 600


@pytest.mark.parametrize(
    ("code", "retry_after", "message", "repeatable_create"),
    [
        (429, 1.0, "slow down", True),
        (503, 5.0, "the apiserver is shutting down", True),
        (503, None, "bad gateway", False),
        (504, None, "the request timed out", False),
        (500, None, 'failed calling webhook "w"', True),
        (500, None, "etcdserver: leader changed", False),
    ],
)
def test_api_error_reports_whether_request_had_no_effect(
    code: int, retry_after: float | None, message: str, repeatable_create: bool
) -> None:
    assert (
        ApiError(code, status(code, message), retry_after=retry_after).is_rejected_before_processing
        is repeatable_create
    )


@pytest.mark.parametrize(
    ("code", "message", "permanent"),
    [
        (500, "Internal error occurred: jsonpatch add operation does not apply", False),
        (501, "not implemented", False),
        (500, "request to convert CR to an invalid group/version: x.io/v1", False),
        (500, "failed to create typed patch object (d/a; /v1, Kind=ConfigMap): .x: field not declared in schema", True),
        (500, "etcdserver: request is too large", True),
        (500, 'failed calling webhook "w": connection refused', False),
        (503, "service unavailable", False),
        (429, "too many requests", False),
        (403, "exceeded quota: q", True),
        (422, "is invalid", True),
    ],
)
def test_server_failures_are_not_permanent_errors(code: int, message: str, permanent: bool) -> None:
    assert ApiError(code, status(code, message)).is_permanent is permanent


@pytest.mark.parametrize(
    ("code", "message", "webhook"),
    [
        (500, 'Internal error occurred: failed calling webhook "a.x.io": failed to call webhook: refused', "a.x.io"),
        (500, "conversion webhook for x.io/v1, Kind=X failed: connection refused", ""),
        (500, "etcdserver: leader changed", ""),
        (400, 'admission webhook "a.x.io" denied the request: failed calling webhook "b.x.io"', ""),
    ],
)
def test_api_error_names_unreachable_webhook(code: int, message: str, webhook: str) -> None:
    assert ApiError(code, status(code, message)).webhook_name == webhook
