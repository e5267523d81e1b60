"""Fixtures for testing the collection's API client directly."""

from __future__ import annotations

import uuid

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import AccessOptions, Credential, resolve
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from local_cluster import Cluster
from tests.support import objects
from tests.support.kube import Kube


@pytest.fixture(scope="module")
def credential(cluster: Cluster) -> Credential:
    return resolve(AccessOptions(kubeconfig=str(cluster.kubeconfig)))


@pytest.fixture(scope="module")
def client(credential: Credential, tmp_path_factory: pytest.TempPathFactory) -> Client:
    return Client(credential, files=tmp_path_factory.mktemp("pem"))


@pytest.fixture(scope="module")
def viewer(cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Client:
    """A client that may read everything except Secrets."""
    credential = resolve(AccessOptions(kubeconfig=str(cluster.kubeconfig_of("viewer"))))
    return Client(credential, files=tmp_path_factory.mktemp("pem"))


@pytest.fixture
def namespace(kube: Kube) -> str:
    """The name of a new namespace."""
    name = f"client-{uuid.uuid4().hex[:8]}"
    kube.create(objects.namespace(name))
    return name
