"""Recognize API server messages about immutable fields."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import is_immutable_field_cause

INVALID, FORBIDDEN = "FieldValueInvalid", "FieldValueForbidden"


@pytest.mark.parametrize(
    ("reason", "field", "message"),
    [
        (INVALID, "spec.selector", 'Invalid value: {"matchLabels":{"app":"z"}}: field is immutable'),
        (INVALID, "spec.volumeClaimTemplates", 'Invalid value: [{"name":"data","Spec":{}}]: field is immutable'),
        (INVALID, "spec", 'Invalid value: core.PodSpec{Env:[]core.EnvVar{{Value:"a}: b"}}}: field is immutable'),
        (INVALID, "spec.serviceName", 'Invalid value: "z": field is immutable'),
        (INVALID, "parameters", "Invalid value: null: field is immutable"),
        (INVALID, "spec.completions", "Invalid value: 2: field is immutable"),
        (INVALID, "spec.clusterIPs[0]", 'Invalid value: ["None"]: may not change once set'),
        (FORBIDDEN, "value", "Forbidden: may not be changed in an update."),
        (FORBIDDEN, "parameters", "Forbidden: updates to parameters are forbidden."),
        (FORBIDDEN, "spec", "Forbidden: updates to statefulset spec for fields other than 'replicas' are forbidden"),
        (FORBIDDEN, "spec", "Forbidden: pod updates may not change fields other than `spec.containers[*].image`"),
        (FORBIDDEN, "spec", "Forbidden: pod updates may not add or remove containers"),
        (FORBIDDEN, "data", "Forbidden: field is immutable when `immutable` is set"),
        # Older servers, such as 1.35, use different wording.
        (INVALID, "roleRef", 'Invalid value: rbac.RoleRef{Kind:"Role", Name:"b"}: cannot change roleRef'),
        (INVALID, "spec.size", "Invalid value: 2: size cannot be changed once it is set"),
        (
            FORBIDDEN,
            "spec",
            'Forbidden: spec is immutable after creation except resources.requests\n@@ -1 +1 @@\n-  "x"',
        ),
        (
            FORBIDDEN,
            "spec.persistentvolumesource",
            "Forbidden: spec.persistentvolumesource is immutable after creation",
        ),
        (FORBIDDEN, "spec.resources.requests.storage", "Forbidden: field can not be less than status.capacity"),
        (INVALID, "spec.size", "Invalid value: 2: Value is immutable"),
        (INVALID, "spec.size", 'Invalid value: "b": failed rule: self == oldSelf'),
        (INVALID, "status.storedVersions[0]", 'Invalid value: "v1": missing from spec.versions; v1 was previously'),
        ("", "spec.template", 'Invalid value: {"Env":[]}: field is immutable'),
    ],
)
def test_recognizes_immutable_field_messages(reason: str, field: str, message: str) -> None:
    assert is_immutable_field_cause(reason, field, message)


@pytest.mark.parametrize(
    ("reason", "field", "message"),
    [
        # Messages from policies and webhooks have no field.
        ("", "", "ValidatingAdmissionPolicy 'v' with binding 'v' denied request: size is immutable"),
        # Only the rejected value contains the word.
        ("FieldValueNotSupported", "spec.strategy", 'Unsupported value: {"Type":"immutable"}: supported values: "a"'),
        (INVALID, "spec.containers[0].name", 'Invalid value: "field is immutable": a lowercase RFC 1123 label must'),
        (INVALID, "spec.a", 'Invalid value: x.Y{A:"field is immutable"}: must be a number'),
        ("FieldValueDuplicate", "spec.a[1]", 'Duplicate value: "immutable"'),
        ("FieldValueRequired", "spec.a", "Required value: immutable objects need it"),
        # A conflicting default can be removed.
        (
            FORBIDDEN,
            "spec.strategy.rollingUpdate",
            "Forbidden: may not be specified when strategy `type` is 'Recreate'",
        ),
        (INVALID, "spec.replicas", "Invalid value: -1: must be greater than or equal to 0"),
        (INVALID, "[]", "Too long: may not be more than 1048576 bytes"),
        (FORBIDDEN, "metadata.finalizers", "Forbidden: no new finalizers can be added if the object is being deleted"),
    ],
)
def test_ignores_messages_that_only_resemble_immutability_errors(reason: str, field: str, message: str) -> None:
    assert not is_immutable_field_cause(reason, field, message)
