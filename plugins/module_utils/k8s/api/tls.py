"""Verify the certificates of API servers and HTTPS proxies the way kubectl does, on every Python version."""

from __future__ import annotations

import ssl
from typing import Any

from .auth import Credential

try:
    import urllib3
    from urllib3.util.ssl_ import create_urllib3_context
except ImportError:  # pragma: no cover  (the entry point reports missing libraries)
    pass


def configure_tls_verification(pool_manager: Any, credential: Credential) -> None:
    """Apply kubectl's certificate rules to the connections that a urllib3 pool manager opens to the API server."""
    pool = pool_manager.connection_from_url(credential.host)
    if not isinstance(pool, urllib3.HTTPSConnectionPool):
        return
    base: Any = pool.ConnectionCls

    # urllib3 modifies the context each time it connects, so threads must not share one.
    class Connection(base):  # type: ignore[misc]
        proxy_config: Any

        def connect(self) -> None:
            self.ssl_context = _create_ssl_context(credential)
            # urllib3 would add these CA settings to the context. In kubernetes 33, they default to the public CAs.
            self.ca_certs = self.ca_cert_dir = self.ca_cert_data = None
            if self.proxy and self.proxy.scheme == "https":
                self.proxy_config = self.proxy_config._replace(ssl_context=_create_ssl_context(credential))
            super().connect()

    pool.ConnectionCls = Connection


def _create_ssl_context(credential: Credential) -> ssl.SSLContext:
    context = create_urllib3_context(cert_reqs=ssl.CERT_REQUIRED if credential.verify else ssl.CERT_NONE)
    # Strict mode, the default since Python 3.13, rejects certificates without key identifiers (older EKS and GKE).
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    # Go trusts every certificate in the CA bundle, including an intermediate CA whose root is not in the bundle.
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    if credential.ca_data:
        context.load_verify_locations(cadata=credential.ca_data)
    else:
        context.load_default_certs()
    return context
