"""Fetch and cache the server's OpenAPI documents."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import UnreachableError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import OpenApiClient
from tests.support.small_server import StubApiServer

SCHEMAS = {"components": {"schemas": {"Pod": {"type": "object"}}}}


@pytest.fixture
def openapi(server: StubApiServer) -> OpenApiClient:
    return OpenApiClient(Client(Credential(server.url), retry_window=0.0))


def test_fetches_openapi_document_by_group_and_version(server: StubApiServer, openapi: OpenApiClient) -> None:
    server.responses = {"/openapi/v3/api/v1": SCHEMAS, "/openapi/v3/apis/apps/v1": {**SCHEMAS, "paths": {"/x": {}}}}
    assert openapi.get_document("v1") == SCHEMAS
    assert openapi.get_document("apps/v1") == SCHEMAS
    assert openapi.get_document("batch/v1") is None


def test_openapi_document_is_fetched_once_for_all_threads(server: StubApiServer, openapi: OpenApiClient) -> None:
    server.responses = {"/openapi/v3/apis/apps/v1": SCHEMAS}
    with ThreadPoolExecutor(8) as pool:
        documents = list(pool.map(openapi.get_document, ["apps/v1", "batch/v1"] * 8))
    assert documents == [SCHEMAS, None] * 8
    assert sorted(server.requested_paths) == ["/openapi/v3/apis/apps/v1", "/openapi/v3/apis/batch/v1"]


@pytest.mark.parametrize("response", [403, 404, 406, {}, [], {"components": None}, {"components": {"schemas": "x"}}])
def test_denied_or_malformed_openapi_document_is_none(
    server: StubApiServer, openapi: OpenApiClient, response: Any
) -> None:
    server.responses = {"/openapi/v3/apis/apps/v1": response}
    assert openapi.get_document("apps/v1") is None


def test_openapi_fetch_fails_if_server_is_unreachable(server: StubApiServer, openapi: OpenApiClient) -> None:
    server.close()
    with pytest.raises(UnreachableError):
        openapi.get_document("apps/v1")
