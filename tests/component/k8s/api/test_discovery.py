"""Fetch and cache the server's OpenAPI documents."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import UnreachableError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import OpenApi
from tests.support.small_server import SmallServer

SCHEMAS = {"components": {"schemas": {"Pod": {"type": "object"}}}}


@pytest.fixture
def openapi(server: SmallServer) -> OpenApi:
    return OpenApi(Client(Credential(server.url), retry_window=0.0))


def test_fetches_openapi_document_by_group_and_version(server: SmallServer, openapi: OpenApi) -> None:
    server.answers = {"/openapi/v3/api/v1": SCHEMAS, "/openapi/v3/apis/apps/v1": {**SCHEMAS, "paths": {"/x": {}}}}
    assert openapi.document("v1") == SCHEMAS
    assert openapi.document("apps/v1") == SCHEMAS
    assert openapi.document("batch/v1") is None


def test_openapi_document_is_fetched_once_for_all_threads(server: SmallServer, openapi: OpenApi) -> None:
    server.answers = {"/openapi/v3/apis/apps/v1": SCHEMAS}
    with ThreadPoolExecutor(8) as pool:
        found = list(pool.map(openapi.document, ["apps/v1", "batch/v1"] * 8))
    assert found == [SCHEMAS, None] * 8
    assert sorted(server.asked) == ["/openapi/v3/apis/apps/v1", "/openapi/v3/apis/batch/v1"]


@pytest.mark.parametrize("answer", [403, 404, 406, {}, [], {"components": None}, {"components": {"schemas": "x"}}])
def test_denied_or_malformed_openapi_document_is_none(server: SmallServer, openapi: OpenApi, answer: Any) -> None:
    server.answers = {"/openapi/v3/apis/apps/v1": answer}
    assert openapi.document("apps/v1") is None


def test_openapi_fetch_fails_if_server_is_unreachable(server: SmallServer, openapi: OpenApi) -> None:
    server.close()
    with pytest.raises(UnreachableError):
        openapi.document("apps/v1")
