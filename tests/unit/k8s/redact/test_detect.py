"""Find likely secrets in the values of a Helm release."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.text import dotted
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.detect import (
    SuspectedSecrets,
    without_places,
)

DATA = {"one": "swordfish", "file": "seed tunafish-7 end", "username": "operator"}
LOGIN = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "web-login"}, "stringData": DATA}


@pytest.mark.parametrize(
    ("values", "places"),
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
def test_finds_likely_secrets_in_release_values(values: dict[str, Any], places: list[str]) -> None:
    assert [dotted(place) for place in SuspectedSecrets([LOGIN]).in_values(values)] == places


def test_removes_only_given_paths_from_values() -> None:
    assert without_places({"a": [1, 2, {"b": 3, "c": None}]}, [("a", 0), ("a", 2, "b")]) == {"a": [2, {"c": None}]}
