"""The open connections of a client, so that another thread can break them off: a signal waits for no hanging server."""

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
except ImportError:  # pragma: no cover  (the module's edge reports it)
    pass

_mutex = threading.Lock()
_all: WeakSet[Connections] = WeakSet()


class Connections:
    """Those of one client, also when it logs in again and gets another pool."""

    def __init__(self) -> None:
        self._open: set[Any] = set()
        self._broken_off = threading.Event()
        with _mutex:
            _all.add(self)

    @property
    def broken_off(self) -> bool:
        return self._broken_off.is_set()

    def wait(self, seconds: float) -> None:
        """Pass so much time, or less when they are broken off meanwhile."""
        self._broken_off.wait(seconds)

    def follow(self, manager: Any, url: str) -> None:
        """Know the connections that a ``urllib3`` pool manager makes to this address from now on."""
        pool, connections = manager.connection_from_url(url), self
        kind: Any = pool.ConnectionCls

        class Followed(kind):  # type: ignore[misc]
            def connect(self) -> None:
                super().connect()
                connections._open.add(self)
                if connections.broken_off:
                    _shut_down(self)

            def close(self) -> None:
                connections._open.discard(self)
                super().close()

        pool.ConnectionCls = Followed

    def break_off(self) -> None:
        """End whatever is under way on them, and what is begun later."""
        self._broken_off.set()
        for connection in list(self._open):
            _shut_down(connection)


def break_off_all() -> None:
    """Break off the connections of all clients that this process has at this moment."""
    with _mutex:
        every = list(_all)
    for connections in every:
        connections.break_off()


def _shut_down(connection: Any) -> None:
    # Through an encrypted proxy, what is read from is no socket but has one.
    line = getattr(connection.sock, "socket", connection.sock)
    if isinstance(line, socket.socket):
        # The method of a TLS socket would take the encryption from under whoever reads.
        with suppress(OSError):
            socket.socket.shutdown(line, socket.SHUT_RDWR)


# Which proxy leads to the API server: one that was given, the kubeconfig's, or the environment's, as kubectl has it.
#
# Go's programs, kubectl among them, take variables of the environment together: ``NO_PROXY`` is an exception from
# ``HTTPS_PROXY`` alone, and this machine is one without being named (golang.org/x/net/http/httpproxy).


_SCHEMES = ("http", "https", "socks5", "socks5h")


def proxy_for(
    host: str, given: str | None, of_kubeconfig: str | None, exceptions: str | None
) -> tuple[str | None, str | None]:
    """The URL of the proxy, and the hosts that are reached without it; both may be ``None``.

    :param host: URL of the API server.
    :param exceptions: those that were given; they count whatever the proxy is.
    :raises CredentialError: it is no URL of a proxy.
    """
    if proxy := given or of_kubeconfig:
        return _checked(proxy), exceptions
    if _is_here(host):
        return None, exceptions
    surroundings = kubernetes_client.Configuration(host=host, no_proxy=exceptions)
    proxy = surroundings.proxy
    return (_checked(proxy if "://" in proxy else f"http://{proxy}") if proxy else None), surroundings.no_proxy


def proxy_towards(host: str, proxy: str | None, exceptions: str | None) -> str | None:
    """The proxy, if a host is reached through it."""
    return None if should_bypass_proxies(host, exceptions or "") else proxy


def proxy_headers(proxy: str) -> dict[str, str]:
    """What tells a proxy who wants to pass, when its URL has a login."""
    parts = urlsplit(proxy)
    if parts.username is None:
        return {}
    pair = f"{unquote(parts.username)}:{unquote(parts.password or '')}"
    headers: dict[str, str] = urllib3.make_headers(proxy_basic_auth=pair)
    return headers


def proxy_name(proxy: str) -> str:
    """Its URL for messages, without a login."""
    parts = urlsplit(proxy)
    return f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}"


def _checked(proxy: str) -> str:
    """:raises CredentialError: for what others would repeat in their messages, login included."""
    try:
        parts = urlsplit(proxy)
        # It is looked at only when it is asked for.
        right = parts.scheme in _SCHEMES and parts.hostname and (parts.port is None or parts.port)
    except ValueError:
        right = False
    if not right:
        raise CredentialError(
            "expected the URL of a proxy, such as http://proxy.example.com:3128",
            subject="the proxy",
            hint="correct proxy, proxy-url of the kubeconfig, or HTTPS_PROXY",
        )
    return proxy


def _is_here(host: str) -> bool:
    name = urlsplit(host).hostname or ""
    try:
        return ipaddress.ip_address(name).is_loopback
    except ValueError:
        return name == "localhost"


# Whether a run may still write: what it writes under a lock, it neither begins nor repeats once that lock is lost.


class WritePermit:
    """One for all clients of a run, which ask it before each try of a request that stores something."""

    def __init__(self) -> None:
        self._lost = threading.Event()
        self._refuse: Callable[[], None] = lambda: None

    @contextmanager
    def bound_to(self, lost: threading.Event, refuse: Callable[[], None]) -> Iterator[None]:
        """Ends with a lock while the block lasts.

        :param lost: set when the lock is. :param refuse: raises why it is.
        """
        before = self._lost, self._refuse
        self._lost, self._refuse = lost, refuse
        try:
            yield
        finally:
            self._lost, self._refuse = before

    def check(self) -> None:
        """:raises LockError: nothing more may be written."""
        if self._lost.is_set():
            self._refuse()

    def wait(self, seconds: float) -> None:
        """Pass so much time, or less when the permit ends meanwhile."""
        self._lost.wait(seconds)
