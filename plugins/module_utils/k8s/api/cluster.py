"""Access to the objects of one cluster by key."""

from __future__ import annotations

import threading
from collections.abc import Callable, Collection, Iterable
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from functools import cached_property
from typing import TypeVar

from ...common.errors import ClusterError
from ...common.progress import ProgressThrottle
from ...common.text import format_list
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts, poll_until
from ..manifest.objects import GroupKind, Manifest, ObjectKey
from .client import Client
from .discovery import CRD_PATH, Discovery, OpenApiClient, build_api_path, fetch_discovery
from .snapshot import Snapshot, take_snapshot

T = TypeVar("T")
R = TypeVar("R")


class Cluster:
    """A client together with the discovery data that maps object keys to API paths.

    Methods that send requests raise `ClusterError`. `on_discovery` receives each refreshed discovery result.
    """

    def __init__(
        self,
        client: Client,
        discovery: Discovery,
        timeouts: Timeouts = DEFAULT_TIMEOUTS,
        on_discovery: Callable[[Discovery], None] = lambda _: None,
    ) -> None:
        self.client = client
        self.discovery = discovery
        self.timeouts = timeouts
        self._on_discovery = on_discovery

    def find_path(self, key: ObjectKey, version: str) -> str | None:
        """Return the API path of an object, or None if its kind is not served.

        If `version` is not served, the path uses the preferred version.
        """
        resource = self.discovery.find_or_preferred(key.group, version, key.kind)
        return build_api_path(resource, key.namespace, key.name) if resource else None

    def get(self, key: ObjectKey, version: str = "") -> Manifest | None:
        """Return a live object, or None if the object or its kind does not exist."""
        path = self.find_path(key, version)
        return self.client.get_or_none(path) if path else None

    def get_namespace(self, name: str) -> Manifest | None:
        """Return a Namespace, or None if it does not exist."""
        return self.client.get_or_none(f"/api/v1/namespaces/{name}")

    def list_metadata(self, kind: GroupKind, namespace: str = "") -> list[Manifest]:
        """List the metadata of all objects of a kind. An empty namespace means all namespaces."""
        resource = self.discovery.find_preferred(*kind)
        return self.client.list_all(build_api_path(resource, namespace), metadata_only=True)[0] if resource else []

    def take_snapshot(self, kinds: Iterable[GroupKind]) -> Snapshot:
        """List the metadata of all objects of these kinds that have an add-on label."""
        return take_snapshot(self.client, self.discovery, sorted(kinds), workers=self.client.workers)

    def refresh_discovery(self) -> Discovery:
        """Fetch the discovery data again, after a CRD or an APIService changed."""
        self.discovery = fetch_discovery(self.client)
        self._on_discovery(self.discovery)
        for cached in ("openapi", "_crd_revisions"):
            self.__dict__.pop(cached, None)
        return self.discovery

    def wait_until_served(
        self,
        apis: Collection[str],
        timeout: float,
        on_progress: Callable[[str], None] = lambda _: None,
        stop: threading.Event | None = None,
    ) -> list[str]:
        """Wait until discovery lists all `apis`. Return the APIs that are still missing when the wait ends.

        An API is `group/version` or `group/version/Kind`. Discovery is always refreshed at least once.
        """
        throttle = ProgressThrottle(self.timeouts.progress)

        def report(missing: list[str], elapsed: float) -> None:
            if throttle.try_acquire():
                on_progress(f"waiting for the API server to serve {format_list(missing, 3)}, {elapsed:.0f}s")

        return poll_until(
            lambda: sorted(set(apis).difference(self.refresh_discovery().list_api_versions())),
            lambda missing: not missing,
            timeout=timeout,
            interval=self.timeouts.poll,
            on_retry=report,
            sleep=(stop or threading.Event()).wait,
        )

    @cached_property
    def openapi(self) -> OpenApiClient:
        """The schemas that the API server publishes."""
        return OpenApiClient(self.client)

    def get_crd_revision(self, kind: GroupKind) -> str:
        """Return `uid/generation` of a kind's CRD, or an empty string if there is no CRD or CRDs cannot be listed."""
        resource = self.discovery.find_preferred(*kind) if "." in kind[0] else None
        return self._crd_revisions.get(f"{resource.plural}.{resource.group}", "") if resource else ""

    def map_parallel(
        self, function: Callable[[T], R], values: Iterable[T], on_progress: Callable[[int, int], None] | None = None
    ) -> list[R]:
        """Call a function for each value, with one thread per client connection, and return the results in order.

        `on_progress` receives the finished and total counts every `timeouts.progress` seconds.
        """
        with ThreadPoolExecutor(self.client.workers) as pool:
            futures = [pool.submit(function, value) for value in values]
            try:
                while on_progress:
                    done, pending = wait(futures, self.timeouts.progress, FIRST_EXCEPTION)
                    if not pending or any(future.exception() for future in done):
                        break
                    on_progress(len(done), len(futures))
                return [future.result() for future in futures]
            except BaseException:
                pool.shutdown(cancel_futures=True)
                raise

    @cached_property
    def _crd_revisions(self) -> dict[str, str]:
        try:
            crds, _version = self.client.list_all(CRD_PATH, metadata_only=True)
        except ClusterError:
            return {}
        metadata = [crd["metadata"] for crd in crds]
        return {entry["name"]: f"{entry['uid']}/{entry.get('generation', 0)}" for entry in metadata}
