"""Find likely secrets in the values of a Helm release."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.text import format_field_path
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.detect import (
    SecretDetector,
    without_paths,
)

DATA = {"one": "swordfish", "file": "seed tunafish-7 end", "username": "operator"}
SECRET = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "web-login"}, "stringData": DATA}


@pytest.mark.parametrize(
    ("values", "paths"),
    [
        ({"a": "swordfish", "b": "c3dvcmRmaXNo", "c": "tunafish-7", "user": "operator"}, ["a", "b", "c"]),
        (
            {"db": {"rootPassword": 1234}, "api_key": "x", "token": {"value": "x"}},
            ["db.rootPassword", "api_key", "token.value"],
        ),
        ({"env": [{"name": "LEVEL", "value": "x"}, {"name": "DB_PASS", "value": "x"}]}, ["env[1].value"]),
        ({"url": "postgres://me:x@db", "args": ["--token=x", "--token=$(TOKEN)"]}, ["url", "args[0]"]),
        ({"pem": "-----BEGIN RSA PRIVATE KEY-----"}, ["pem"]),
        ({"password": "web-login", "secret": "web-login"}, ["password"]),
        ({"existingSecret": "x", "secretName": "x", "key": "x", "password": "", "mountToken": True}, []),
    ],
)
def test_finds_likely_secrets_in_release_values(values: dict[str, Any], paths: list[str]) -> None:
    assert [format_field_path(path) for path in SecretDetector([SECRET]).find_in_values(values)] == paths


def test_removes_only_given_paths_from_values() -> None:
    assert without_paths({"a": [1, 2, {"b": 3, "c": None}]}, [("a", 0), ("a", 2, "b")]) == {"a": [2, {"c": None}]}
