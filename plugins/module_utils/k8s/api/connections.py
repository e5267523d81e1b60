"""Select a proxy, abort open connections, and block writes after a lock is lost."""

from __future__ import annotations

import ipaddress
import socket
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any
from urllib.parse import unquote, urlsplit
from weakref import WeakSet

from ...common.errors import CredentialError

try:
    import urllib3
    from kubernetes import client as kubernetes_client
    from kubernetes.client.rest import should_bypass_proxies
except ImportError:  # pragma: no cover  (the entry point reports missing libraries)
    pass

_PROXY_SCHEMES = ("http", "https", "socks5", "socks5h")

_trackers_lock = threading.Lock()
_trackers: WeakSet[ConnectionTracker] = WeakSet()


class ConnectionTracker:
    """The open connections of one client, tracked so that an interrupt does not wait for an unresponsive server."""

    def __init__(self) -> None:
        self._connections: set[Any] = set()
        self._aborted = threading.Event()
        with _trackers_lock:
            _trackers.add(self)

    @property
    def is_aborted(self) -> bool:
        """True after `abort` was called."""
        return self._aborted.is_set()

    def wait(self, seconds: float) -> None:
        """Sleep for `seconds`, or until the connections are aborted."""
        self._aborted.wait(seconds)

    def track(self, pool_manager: Any, url: str) -> None:
        """Track the connections that a urllib3 pool manager opens to `url` from now on."""
        pool, tracker = pool_manager.connection_from_url(url), self
        base: Any = pool.ConnectionCls

        class TrackedConnection(base):  # type: ignore[misc]
            def connect(self) -> None:
                super().connect()
                tracker._connections.add(self)
                if tracker.is_aborted:
                    _shut_down(self)

            def close(self) -> None:
                tracker._connections.discard(self)
                super().close()

        pool.ConnectionCls = TrackedConnection

    def abort(self) -> None:
        """Abort all current and future requests."""
        self._aborted.set()
        for connection in list(self._connections):
            _shut_down(connection)


class WriteGuard:
    """A guard that blocks writes after a lock is lost. Clients check the guard before each write attempt."""

    def __init__(self) -> None:
        self._lock_lost = threading.Event()
        self._raise_error: Callable[[], None] = lambda: None

    @contextmanager
    def bind_to_lock(self, lock_lost: threading.Event, raise_error: Callable[[], None]) -> Iterator[None]:
        """Make `check` call `raise_error` once `lock_lost` is set, for the duration of the `with` block."""
        previous = self._lock_lost, self._raise_error
        self._lock_lost, self._raise_error = lock_lost, raise_error
        try:
            yield
        finally:
            self._lock_lost, self._raise_error = previous

    def check(self) -> None:
        """Raise the lock's error if the lock is lost."""
        if self._lock_lost.is_set():
            self._raise_error()

    def wait(self, seconds: float) -> None:
        """Sleep for `seconds`, or until the lock is lost."""
        self._lock_lost.wait(seconds)


def abort_all_connections() -> None:
    """Abort the connections of all existing clients in this process."""
    with _trackers_lock:
        trackers = list(_trackers)
    for tracker in trackers:
        tracker.abort()


def resolve_proxy(
    host: str, explicit_proxy: str | None, kubeconfig_proxy: str | None, no_proxy: str | None
) -> tuple[str | None, str | None]:
    """Select the proxy for the API server at `host`.

    The order of precedence is the `proxy` option, the kubeconfig, and the environment. As in kubectl
    (golang.org/x/net/http/httpproxy), `NO_PROXY` and the loopback exemption apply only to a proxy from the
    environment. The `no_proxy` option applies to every proxy.

    Returns:
        The proxy URL and the comma-separated hosts that bypass the proxy. Either value can be `None`.
    """
    if proxy := explicit_proxy or kubeconfig_proxy:
        return _validate_proxy(proxy), no_proxy
    if _is_loopback(host):
        return None, no_proxy
    environment = kubernetes_client.Configuration(host=host, no_proxy=no_proxy)
    proxy = environment.proxy
    return (_validate_proxy(proxy if "://" in proxy else f"http://{proxy}") if proxy else None), environment.no_proxy


def get_proxy_for_host(host: str, proxy: str | None, no_proxy: str | None) -> str | None:
    """Return `proxy`, or `None` if `host` matches `no_proxy`."""
    return None if should_bypass_proxies(host, no_proxy or "") else proxy


def build_proxy_headers(proxy: str) -> dict[str, str]:
    """Return the Proxy-Authorization header if the proxy URL contains credentials."""
    parts = urlsplit(proxy)
    if parts.username is None:
        return {}
    pair = f"{unquote(parts.username)}:{unquote(parts.password or '')}"
    headers: dict[str, str] = urllib3.make_headers(proxy_basic_auth=pair)
    return headers


def redact_proxy_url(proxy: str) -> str:
    """Return the proxy URL without credentials."""
    parts = urlsplit(proxy)
    return f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}"


def _shut_down(connection: Any) -> None:
    # With an HTTPS proxy, `sock` is a wrapper around the real socket.
    sock = getattr(connection.sock, "socket", connection.sock)
    if isinstance(sock, socket.socket):
        # SSLSocket.shutdown would remove the TLS layer while another thread is reading from it.
        with suppress(OSError):
            socket.socket.shutdown(sock, socket.SHUT_RDWR)


def _validate_proxy(proxy: str) -> str:
    """Reject an invalid URL early, because the error from urllib3 would include the credentials in the URL."""
    try:
        parts = urlsplit(proxy)
        # urlsplit validates the port only when it is accessed.
        is_valid = parts.scheme in _PROXY_SCHEMES and parts.hostname and parts.port != 0
    except ValueError:
        is_valid = False
    if not is_valid:
        raise CredentialError(
            "expected a URL such as http://proxy.example.com:3128",
            subject="proxy",
            hint='check the "proxy" option, proxy-url in the kubeconfig, and HTTPS_PROXY',
        )
    return proxy


def _is_loopback(url: str) -> bool:
    hostname = urlsplit(url).hostname or ""
    try:
        return ipaddress.ip_address(hostname).is_loopback
    except ValueError:
        return hostname == "localhost"
