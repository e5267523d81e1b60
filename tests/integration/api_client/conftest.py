"""Fixtures for testing the collection's API client directly."""

from __future__ import annotations

import uuid

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import (
    ConnectionOptions,
    Credential,
    resolve_credentials,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from local_cluster import Cluster
from tests.support import objects
from tests.support.kube import Kube


@pytest.fixture(scope="module")
def credential(cluster: Cluster) -> Credential:
    return resolve_credentials(ConnectionOptions(kubeconfig=str(cluster.kubeconfig)))


@pytest.fixture(scope="module")
def client(credential: Credential, tmp_path_factory: pytest.TempPathFactory) -> Client:
    return Client(credential, cert_dir=tmp_path_factory.mktemp("pem"))


@pytest.fixture(scope="module")
def viewer(cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Client:
    """Return a client that can read everything except Secrets."""
    credential = resolve_credentials(ConnectionOptions(kubeconfig=str(cluster.get_kubeconfig("viewer"))))
    return Client(credential, cert_dir=tmp_path_factory.mktemp("pem"))


@pytest.fixture
def namespace(kube: Kube) -> str:
    """Create a namespace and return its name."""
    name = f"client-{uuid.uuid4().hex[:8]}"
    kube.create(objects.namespace(name))
    return name
