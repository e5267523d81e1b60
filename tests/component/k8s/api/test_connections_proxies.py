"""Reach the API server through an HTTP proxy."""

from __future__ import annotations

import base64
import socket
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import UnreachableError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api import client as client_module
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import (
    ConnectionOptions,
    build_kubeconfig,
    resolve_credentials,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from tests.component.k8s.api.kubeconfigs import make_kubeconfig, resolve_error, write_file
from tests.support.logging_proxy import PROXY_ONLY_HOST, LoggingProxy, ProxyOnlyServer

pytestmark = pytest.mark.usefixtures("clean_environment")


@pytest.fixture
def api_server(tmp_path: Path) -> Iterator[ProxyOnlyServer]:
    with ProxyOnlyServer(tmp_path) as server:
        yield server


def write_kubeconfig(tmp_path: Path, server: ProxyOnlyServer, **cluster: Any) -> str:
    """Write a kubeconfig with a server name that only the proxy can resolve."""
    cluster |= {
        "server": f"https://{PROXY_ONLY_HOST}:6443",
        "certificate-authority-data": base64.b64encode(server.ca_cert.encode()).decode(),
    }
    return str(write_file(tmp_path / "kubeconfig", make_kubeconfig(**cluster)))


def get_version(options: ConnectionOptions) -> Any:
    return Client(resolve_credentials(options), retry_window=0).get("/version").body["gitVersion"]


@pytest.mark.case("B60")
def test_proxy_precedence_is_option_then_kubeconfig_then_environment(
    api_server: ProxyOnlyServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    proxies = [LoggingProxy(api_server.port) for _ in range(3)]
    with proxies[0] as option_proxy, proxies[1] as kubeconfig_proxy, proxies[2] as environment_proxy:
        monkeypatch.setenv("HTTPS_PROXY", environment_proxy.url)
        # NO_PROXY applies only to the proxy from the environment.
        monkeypatch.setenv("NO_PROXY", ".test")
        path = write_kubeconfig(tmp_path, api_server, **{"proxy-url": kubeconfig_proxy.url})
        assert get_version(ConnectionOptions(kubeconfig=path, proxy=option_proxy.url)) == "v1.37.0"
        assert get_version(ConnectionOptions(kubeconfig=path)) == "v1.37.0"
        monkeypatch.setenv("NO_PROXY", "elsewhere.test")
        assert get_version(ConnectionOptions(kubeconfig=write_kubeconfig(tmp_path, api_server))) == "v1.37.0"
        assert [proxy.requested_hosts for proxy in proxies] == [[f"{PROXY_ONLY_HOST}:6443"]] * 3


@pytest.mark.case("B60")
def test_proxy_credentials_are_sent_to_proxy_and_not_printed(api_server: ProxyOnlyServer, tmp_path: Path) -> None:
    with LoggingProxy(api_server.port, credentials="me:sword/fish") as proxy:
        host = proxy.url.removeprefix("http://")
        valid, invalid = f"http://me:sword%2Ffish@{host}", f"http://me:swordfish@{host}"
        assert (
            get_version(ConnectionOptions(kubeconfig=write_kubeconfig(tmp_path, api_server), proxy=valid)) == "v1.37.0"
        )
        with pytest.raises(UnreachableError) as caught:
            get_version(ConnectionOptions(kubeconfig=write_kubeconfig(tmp_path, api_server), proxy=invalid))
    assert caught.value.message == (
        f"cannot reach https://{PROXY_ONLY_HOST}:6443 through proxy http://{host}: "
        "the proxy returned 407 Proxy Authentication Required"
    )


def own_address() -> str:
    """Return a non-loopback address of this machine without sending a packet."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            probe.connect(("192.0.2.1", 9))
        except OSError:
            pytest.skip("this machine has only a loopback address")
        return str(probe.getsockname()[0])


@pytest.mark.parametrize("source", ["environment", "parameter"])
@pytest.mark.case("B60")
def test_no_proxy_matches_cidr_ranges_and_suffixes(
    source: str, api_server: ProxyOnlyServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A direct connection fails because the name does not resolve or the port is closed."""
    address = own_address()
    by_range, by_suffix = f"https://{address}:1", f"https://api.{PROXY_ONLY_HOST}:6443"
    with LoggingProxy(api_server.port) as proxy:
        monkeypatch.setenv("HTTPS_PROXY", proxy.url)

        def error_message(host: str, no_proxy: str) -> str:
            options: dict[str, Any] = {"no_proxy": no_proxy} if source == "parameter" else {}
            monkeypatch.setenv("NO_PROXY", no_proxy if source == "environment" else "*")
            path = write_kubeconfig(tmp_path, api_server)
            with pytest.raises(UnreachableError) as caught:
                get_version(ConnectionOptions(kubeconfig=path, host=host, **options))
            return caught.value.message

        prefix = ".".join(address.split(".")[:2])
        for host, no_proxy in (
            (by_range, f"10.255.0.0/16, {prefix}.0.0/16"),
            (by_range, address),
            (by_suffix, f".{PROXY_ONLY_HOST}"),
            (by_suffix, f"elsewhere.test,{PROXY_ONLY_HOST}"),
            (by_suffix, "*"),
        ):
            assert "through proxy" not in error_message(host, no_proxy), no_proxy
        assert proxy.requested_hosts == []
        for host, no_proxy in (
            (by_range, "10.255.0.0/16"),
            (by_suffix, ".elsewhere.test"),
            (by_suffix, "nows.test"),
        ):
            # The certificate does not match these names.
            assert f"through proxy {proxy.url}: " in error_message(host, no_proxy), no_proxy
        assert proxy.requested_hosts == [by_range.removeprefix("https://"), *[by_suffix.removeprefix("https://")] * 2]


@pytest.mark.parametrize(
    "host", ["https://127.0.0.1:6443", "https://localhost:6443", "https://[::1]:6443", "127.0.0.9"]
)
@pytest.mark.case("B60")
def test_loopback_server_bypasses_environment_proxy(host: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HTTPS_PROXY", "http://proxy.test:3128")
    assert resolve_credentials(ConnectionOptions(host=host, api_key="x")).proxy is None
    assert (
        resolve_credentials(ConnectionOptions(host=host, api_key="x", proxy="http://given.test:1")).proxy
        == "http://given.test:1"
    )


@pytest.mark.case("B60")
def test_unresponsive_proxy_fails_after_connect_timeout(
    api_server: ProxyOnlyServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert client_module.CONNECT_TIMEOUT < 30
    for name in ("CONNECT_TIMEOUT", "INITIAL_RETRY_WINDOW"):
        monkeypatch.setattr(client_module, name, getattr(client_module, name) / 25)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        address = f"127.0.0.1:{silent.getsockname()[1]}"
        path = write_kubeconfig(tmp_path, api_server, **{"proxy-url": f"http://me:swordfish@{address}"})
        # A client that waits for the much longer read timeout gets a connection reset, which fails the test.
        reset = threading.Timer(20, silent.close)
        reset.start()
        with pytest.raises(UnreachableError) as caught:
            Client(resolve_credentials(ConnectionOptions(kubeconfig=path))).get("/version")
        reset.cancel()
    assert str(caught.value) == (
        f"cannot reach https://{PROXY_ONLY_HOST}:6443 through proxy http://{address}: read timed out. "
        "Check the proxy settings (proxy-url in the kubeconfig, HTTPS_PROXY, NO_PROXY)."
    )


@pytest.mark.parametrize("proxy", ["http://me:swordfish@", "ftp://me:swordfish@proxy", "me:swordfish@proxy:3128",
                                   "http://me:swordfish@proxy:port"])  # fmt: skip
@pytest.mark.case("B60")
def test_invalid_proxy_url_is_not_printed(proxy: str, api_server: ProxyOnlyServer, tmp_path: Path) -> None:
    expected = "expected a URL such as http://proxy.example.com:3128"
    assert resolve_error(kubeconfig=write_kubeconfig(tmp_path, api_server), proxy=proxy).message == expected
    assert resolve_error(kubeconfig=write_kubeconfig(tmp_path, api_server, **{"proxy-url": proxy})).message == expected


@pytest.mark.case("B60")
def test_environment_proxy_may_omit_scheme(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("https_proxy", "proxy.test:3128")
    assert (
        resolve_credentials(ConnectionOptions(host="https://10.0.0.1", api_key="x")).proxy == "http://proxy.test:3128"
    )


@pytest.mark.case("B60")
def test_generated_kubeconfig_uses_same_proxy(api_server: ProxyOnlyServer, tmp_path: Path) -> None:
    path = write_kubeconfig(tmp_path, api_server, **{"proxy-url": "http://proxy.test:3128"})

    def proxy_url(**options: Any) -> Any:
        config = build_kubeconfig(resolve_credentials(ConnectionOptions(kubeconfig=path, **options)))
        return config["clusters"][0]["cluster"].get("proxy-url")

    assert proxy_url() == "http://proxy.test:3128"
    assert proxy_url(no_proxy=".test") is None
