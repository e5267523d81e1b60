"""Reach the API server through an HTTP proxy."""

from __future__ import annotations

import base64
import socket
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError, UnreachableError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api import client as client_module
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import (
    AccessOptions,
    kubeconfig_of,
    resolve,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from tests.support.logging_proxy import NAME, HiddenServer, LoggingProxy

pytestmark = pytest.mark.usefixtures("clean_environment")
TOKEN = "swordfish-token"


def rejection(**options: Any) -> AddonError:
    with pytest.raises(AddonError) as caught:
        resolve(AccessOptions(**options))
    assert "swordfish" not in str(caught.value)
    return caught.value


def write(path: Path, content: Any) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(content if isinstance(content, str) else yaml.safe_dump(content))
    return path


@pytest.fixture
def hidden(tmp_path: Path) -> Iterator[HiddenServer]:
    with HiddenServer(tmp_path) as server:
        yield server


def write_kubeconfig(tmp_path: Path, server: HiddenServer, **cluster: Any) -> str:
    """Write a kubeconfig with a server name that only the proxy can resolve."""
    authority = base64.b64encode(server.authority.encode()).decode()
    place = {"server": f"https://{NAME}:6443", "certificate-authority-data": authority, **cluster}
    content = {
        "current-context": "x",
        "clusters": [{"name": "c", "cluster": place}],
        "users": [{"name": "u", "user": {"token": TOKEN}}],
        "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
    }
    return str(write(tmp_path / "kubeconfig", content))


def version(options: AccessOptions) -> Any:
    return Client(resolve(options), retry_window=0).get("/version").body["gitVersion"]


@pytest.mark.case("B60")
def test_proxy_precedence_is_option_then_kubeconfig_then_environment(
    hidden: HiddenServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    proxies = [LoggingProxy(hidden.port) for _ in range(3)]
    with proxies[0] as given, proxies[1] as of_file, proxies[2] as of_environment:
        monkeypatch.setenv("HTTPS_PROXY", of_environment.url)
        # NO_PROXY applies only to the proxy from the environment.
        monkeypatch.setenv("NO_PROXY", ".test")
        path = write_kubeconfig(tmp_path, hidden, **{"proxy-url": of_file.url})
        assert version(AccessOptions(kubeconfig=path, proxy=given.url)) == "v1.37.0"
        assert version(AccessOptions(kubeconfig=path)) == "v1.37.0"
        monkeypatch.setenv("NO_PROXY", "elsewhere.test")
        assert version(AccessOptions(kubeconfig=write_kubeconfig(tmp_path, hidden))) == "v1.37.0"
        assert [proxy.asked for proxy in proxies] == [[f"{NAME}:6443"]] * 3


@pytest.mark.case("B60")
def test_proxy_credentials_are_sent_to_proxy_and_not_printed(hidden: HiddenServer, tmp_path: Path) -> None:
    with LoggingProxy(hidden.port, login="me:sword/fish") as proxy:
        host = proxy.url.removeprefix("http://")
        right, wrong = f"http://me:sword%2Ffish@{host}", f"http://me:swordfish@{host}"
        assert version(AccessOptions(kubeconfig=write_kubeconfig(tmp_path, hidden), proxy=right)) == "v1.37.0"
        with pytest.raises(UnreachableError) as caught:
            version(AccessOptions(kubeconfig=write_kubeconfig(tmp_path, hidden), proxy=wrong))
    assert caught.value.message == (
        f"https://{NAME}:6443 can't be reached: through the proxy http://{host}: "
        "it answers 407 Proxy Authentication Required"
    )


def own_address() -> str:
    """Return a non-loopback address of this machine without sending a packet."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as asking:
        try:
            asking.connect(("192.0.2.1", 9))
        except OSError:
            pytest.skip("this machine has no other address than loopback")
        return str(asking.getsockname()[0])


@pytest.mark.parametrize("way", ["environment", "parameter"])
@pytest.mark.case("B60")
def test_no_proxy_matches_cidr_ranges_and_suffixes(
    way: str, hidden: HiddenServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A direct connection fails because the name does not resolve or the port is closed."""
    address = own_address()
    by_range, by_suffix = f"https://{address}:1", f"https://api.{NAME}:6443"
    with LoggingProxy(hidden.port) as proxy:
        monkeypatch.setenv("HTTPS_PROXY", proxy.url)

        def reason(host: str, exceptions: str) -> str:
            given: dict[str, Any] = {"no_proxy": exceptions} if way == "parameter" else {}
            monkeypatch.setenv("NO_PROXY", exceptions if way == "environment" else "*")
            path = write_kubeconfig(tmp_path, hidden)
            with pytest.raises(UnreachableError) as caught:
                version(AccessOptions(kubeconfig=path, host=host, **given))
            return caught.value.message

        whole = ".".join(address.split(".")[:2])
        for host, exceptions in (
            (by_range, f"10.255.0.0/16, {whole}.0.0/16"),
            (by_range, address),
            (by_suffix, f".{NAME}"),
            (by_suffix, f"elsewhere.test,{NAME}"),
            (by_suffix, "*"),
        ):
            assert "through the proxy" not in reason(host, exceptions), exceptions
        assert proxy.asked == []
        for host, exceptions in (
            (by_range, "10.255.0.0/16"),
            (by_suffix, ".elsewhere.test"),
            (by_suffix, "nows.test"),
        ):
            # The certificate does not match these names.
            assert f"through the proxy {proxy.url}: " in reason(host, exceptions), exceptions
        assert proxy.asked == [by_range.removeprefix("https://"), *[by_suffix.removeprefix("https://")] * 2]


@pytest.mark.parametrize(
    "host", ["https://127.0.0.1:6443", "https://localhost:6443", "https://[::1]:6443", "127.0.0.9"]
)
@pytest.mark.case("B60")
def test_loopback_server_bypasses_environment_proxy(host: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HTTPS_PROXY", "http://proxy.test:3128")
    assert resolve(AccessOptions(host=host, api_key="x")).proxy is None
    assert resolve(AccessOptions(host=host, api_key="x", proxy="http://given.test:1")).proxy == "http://given.test:1"


@pytest.mark.case("B60")
def test_unresponsive_proxy_fails_after_connect_timeout(
    hidden: HiddenServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert client_module.CONNECT_TIMEOUT < 30
    for name in ("CONNECT_TIMEOUT", "FIRST_CONTACT_WINDOW"):
        monkeypatch.setattr(client_module, name, getattr(client_module, name) / 25)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        place = f"127.0.0.1:{silent.getsockname()[1]}"
        path = write_kubeconfig(tmp_path, hidden, **{"proxy-url": f"http://me:swordfish@{place}"})
        # A client that waits for the much longer read timeout gets a connection reset, which fails the test.
        reset = threading.Timer(20, silent.close)
        reset.start()
        with pytest.raises(UnreachableError) as caught:
            Client(resolve(AccessOptions(kubeconfig=path))).get("/version")
        reset.cancel()
    assert str(caught.value) == (
        f"https://{NAME}:6443 can't be reached: through the proxy http://{place}: no answer in time. "
        "Check the proxy (proxy-url of the kubeconfig, HTTPS_PROXY, NO_PROXY)."
    )


@pytest.mark.parametrize("proxy", ["http://me:swordfish@", "ftp://me:swordfish@proxy", "me:swordfish@proxy:3128",
                                   "http://me:swordfish@proxy:port"])  # fmt: skip
@pytest.mark.case("B60")
def test_invalid_proxy_url_is_not_printed(proxy: str, hidden: HiddenServer, tmp_path: Path) -> None:
    expected = "expected the URL of a proxy, such as http://proxy.example.com:3128"
    assert rejection(kubeconfig=write_kubeconfig(tmp_path, hidden), proxy=proxy).message == expected
    assert rejection(kubeconfig=write_kubeconfig(tmp_path, hidden, **{"proxy-url": proxy})).message == expected


@pytest.mark.case("B60")
def test_environment_proxy_may_omit_scheme(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("https_proxy", "proxy.test:3128")
    assert resolve(AccessOptions(host="https://10.0.0.1", api_key="x")).proxy == "http://proxy.test:3128"


@pytest.mark.case("B60")
def test_generated_kubeconfig_uses_same_proxy(hidden: HiddenServer, tmp_path: Path) -> None:
    path = write_kubeconfig(tmp_path, hidden, **{"proxy-url": "http://proxy.test:3128"})

    def way(**options: Any) -> Any:
        return kubeconfig_of(resolve(AccessOptions(kubeconfig=path, **options)))["clusters"][0]["cluster"].get(
            "proxy-url"
        )

    assert way() == "http://proxy.test:3128"
    assert way(no_proxy=".test") is None
