"""A thread-safe JSON client for one API server, with connection pooling and retries.

The retry rules match client-go and were verified against Kubernetes 1.37. A transient failure is retried if the request
is idempotent or the API server did not process it. An invalid manifest is never retried, even if the status is 500.
"""

from __future__ import annotations

import hashlib
import json
import random
import re
import socket
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeVar
from urllib.parse import quote, urlencode

from ...common.errors import ClusterError, CredentialError, UnreachableError
from ...common.files import write_private_file
from ...common.names import FIELD_MANAGER
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts
from ..manifest.objects import Manifest
from .auth import Credential
from .connections import ConnectionTracker, WriteGuard, build_proxy_headers, get_proxy_for_host, redact_proxy_url
from .errors import RBAC_DENIAL_PATTERN, ApiError
from .tls import configure_tls_verification

try:
    import urllib3
    import urllib3.exceptions
    from kubernetes import client as kubernetes_client
except ImportError:  # pragma: no cover  (the entry point reports missing libraries)
    pass

T = TypeVar("T")

CONNECT_TIMEOUT = 5.0

INITIAL_RETRY_WINDOW = 4.0
"""The retry window before the first response, when a wrong address is more likely than a restarting server.

This window also applies after a request exhausts its retries without a response, so that the run fails quickly.
"""

MAX_UNAVAILABLE_ATTEMPTS = 6
"""The attempt limit (about 6 seconds) for an unavailable webhook or aggregated API, which rarely recovers soon."""

MAX_INTERNAL_ERROR_ATTEMPTS = 3
"""The attempt limit for an internal server error with no known cause."""

MAX_WATCHES = 16
"""The number of pooled connections that a client reserves for watches."""

METADATA_LIST = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"

APPLY_PATCH = "application/apply-patch+yaml"
JSON_PATCH = "application/json-patch+json"
MERGE_PATCH = "application/merge-patch+json"

# A POST to these API groups does not persist anything.
_REVIEW_PATHS = ("/apis/authorization.k8s.io/", "/apis/authentication.k8s.io/")

# Characters that JSON allows unescaped in a string, but that a YAML parser rejects or treats as line breaks.
_YAML_UNSAFE = re.compile("[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff\ud800-\udfff]")


@dataclass(frozen=True, slots=True)
class Response:
    """A successful response.

    Attributes:
        body: The parsed JSON, or a string for other content types.
        warnings: The message of each `Warning` header.
    """

    status: int
    body: Any
    headers: Mapping[str, str]
    warnings: list[str]


class Client:
    """A client for one API server and one identity.

    Args:
        credential: The address of the API server and the credentials.
        impersonate: The user to impersonate, such as `system:serviceaccount:ns:name`. No groups are sent, because
            impersonated groups would replace the groups of the service account.
        workers: The number of threads that use the client concurrently.
        cert_dir: A directory with mode 0700 for the client certificate file. Required with a client certificate.
        on_unauthorized: Returns new credentials after a 401. Called once for each rejected credential.
        timeouts: The read timeout and retry settings.
        retry_window: Overrides `timeouts.retry_window`.
        has_responded: True if the API server already responded to another client in this run.
        on_unreachable: Called when the retry window expires without a response.
        read_only: Allow only GET requests. This also blocks dry runs and access reviews.
        write_guard: Checked before each write attempt.
    """

    def __init__(
        self,
        credential: Credential,
        *,
        impersonate: str = "",
        workers: int = 8,
        cert_dir: Path | None = None,
        on_unauthorized: Callable[[Credential], Credential] | None = None,
        timeouts: Timeouts = DEFAULT_TIMEOUTS,
        retry_window: float | None = None,
        has_responded: bool = False,
        on_unreachable: Callable[[], None] = lambda: None,
        read_only: bool = False,
        write_guard: WriteGuard | None = None,
    ) -> None:
        self.impersonate = impersonate
        self.workers = workers
        self.read_only = read_only
        self.retry_window = timeouts.retry_window if retry_window is None else retry_window
        self.read_timeout = timeouts.read
        self._backoff = timeouts.retry_backoff
        self._cert_dir = cert_dir
        self._on_unauthorized = on_unauthorized
        self._on_unreachable = on_unreachable
        self._write_guard = write_guard or WriteGuard()
        self._connections = ConnectionTracker()
        self._lock = threading.Lock()
        self._has_responded = has_responded
        self._connect(credential)

    @property
    def host(self) -> str:
        """The URL of the API server, such as `https://10.0.0.1:6443`."""
        return self._connection[0].host

    def get(
        self, path: str, *, query: dict[str, Any] | None = None, accept: str = "application/json", retry: bool = True
    ) -> Response:
        """Send a GET request."""
        return self.request("GET", path, query=query, accept=accept, retry=retry)

    def post(self, path: str, body: Any, *, query: dict[str, Any] | None = None) -> Response:
        """Send a POST request."""
        return self.request("POST", path, query=query, body=body)

    def put(self, path: str, body: Any, *, query: dict[str, Any] | None = None) -> Response:
        """Send a PUT request."""
        return self.request("PUT", path, query=query, body=body)

    def patch(self, path: str, body: Any, *, content_type: str, query: dict[str, Any] | None = None) -> Response:
        """Send a PATCH request."""
        return self.request("PATCH", path, query=query, body=body, content_type=content_type)

    def delete(self, path: str, body: Any = None, *, query: dict[str, Any] | None = None) -> Response:
        """Send a DELETE request. Use `build_delete_options` for the body."""
        return self.request("DELETE", path, query=query, body=body)

    def create(
        self,
        collection_path: str,
        manifest: Manifest,
        is_ours: Callable[[Manifest], bool],
        *,
        query: dict[str, Any] | None = None,
    ) -> Manifest:
        """Create an object and return it.

        If the outcome of an attempt is unknown, the client reads the object before it retries. `is_ours` must return
        true if that attempt created the object, and false if another client did.
        """
        path = f"{collection_path}/{quote(manifest['metadata']['name'], safe=':')}"
        start = time.monotonic()
        outcome_unknown = False
        while True:
            try:
                created: Manifest = self.post(collection_path, manifest, query=query).body
            except ClusterError as error:
                exists = isinstance(error, ApiError) and error.is_already_exists
                within_window = time.monotonic() - start < self.retry_window
                if not (outcome_unknown and exists) and not (error.outcome_unknown and within_window):
                    raise
                live = self.get_or_none(path)
                if live is not None and is_ours(live):
                    return live
                if exists:
                    raise
                outcome_unknown = True
                self._sleep(_retry_delay(1, None, self._backoff), is_write=True)
            else:
                return created

    def get_or_none(self, path: str) -> Manifest | None:
        """Return the object at `path`, or `None` if it does not exist."""
        try:
            live: Manifest = self.get(path).body
        except ApiError as error:
            if error.is_not_found:
                return None
            raise
        return live

    def apply(
        self,
        path: str,
        manifest: Manifest,
        *,
        dry_run: bool = False,
        force: bool = False,
        field_manager: str = FIELD_MANAGER,
    ) -> Response:
        """Apply a manifest with server-side apply. The response status is 201 if the object was created."""
        query = {"fieldManager": field_manager, "fieldValidation": "Strict"}
        if force:
            query["force"] = "true"
        if dry_run:
            query["dryRun"] = "All"
        # The API server parses an apply patch as YAML.
        body = _YAML_UNSAFE.sub(lambda match: f"\\u{ord(match[0]):04x}", _to_json(manifest)).encode()
        return self.request("PATCH", path, query=query, body=body, content_type=APPLY_PATCH)

    def list_all(
        self,
        path: str,
        label_selector: str = "",
        metadata_only: bool = False,
        limit: int = 500,
        retry: bool = True,
        *,
        field_selector: str = "",
    ) -> tuple[list[Manifest], str]:
        """List all objects in a collection.

        If the continue token expires (410), the list restarts once with pagination and then once without pagination.

        Returns:
            The items and the resourceVersion of the list. The items of most kinds have no `apiVersion` or `kind`.
        """
        accept = METADATA_LIST if metadata_only else "application/json"
        selectors = {"labelSelector": label_selector, "fieldSelector": field_selector}
        for page_size in (limit, limit, 0):
            items: list[Manifest] = []
            token = ""
            try:
                while True:
                    parameters = {**selectors, "limit": page_size, "continue": token}
                    query = {name: value for name, value in parameters.items() if value}
                    page = self.get(path, query=query, accept=accept, retry=retry).body
                    items += page.get("items") or []
                    token = page["metadata"].get("continue") or ""
                    if not token:
                        return items, page["metadata"].get("resourceVersion") or ""
            except ApiError as error:
                if error.status != 410:
                    raise
        raise ClusterError(f"cannot list {path}: the API server returned 410 Gone for every attempt")

    def watch(self, path: str, resource_version: str, label_selector: str = "", seconds: int = 30) -> Watch:
        """Watch a collection for `seconds`, starting at `resource_version`. The request is not retried."""
        query = {"watch": "true", "resourceVersion": resource_version, "timeoutSeconds": seconds}
        if label_selector:
            query["labelSelector"] = label_selector
        url, timeout = f"{path}?{urlencode(query)}", seconds + CONNECT_TIMEOUT
        try:
            return Watch(self._exchange("GET", url, None, {"Accept": "application/json"}, timeout, stream=True))
        except _TransportError as error:
            raise self._unreachable_error(error, "GET", idempotent=True) from error

    def request(
        self,
        method: str,
        path: str,
        *,
        query: dict[str, Any] | None = None,
        body: Any = None,
        content_type: str = "application/json",
        accept: str = "application/json",
        timeout: float | None = None,
        retry: bool = True,
    ) -> Response:
        """Send a request and retry transient failures.

        `body` is encoded as JSON unless it is bytes. `timeout` overrides `read_timeout`, in seconds.

        Raises:
            ApiError: The response status is 400 or higher.
            CredentialError: The API server rejected the credentials (401), even after renewal.
            ClusterError: Impersonation was denied, or the client is read-only.
            UnreachableError: No response arrived. A create request may still have succeeded.
            LockError: The request is a write, and the lock is lost.
        """
        if self.read_only and method != "GET":
            raise ClusterError(f"cannot send a {method} request in a read-only preview")
        url = f"{path}?{urlencode(query)}" if query else path
        data = body if isinstance(body, bytes) or body is None else _to_json(body).encode()
        headers = {"Accept": accept} if data is None else {"Accept": accept, "Content-Type": content_type}
        is_write = method != "GET" and "dryRun" not in (query or {}) and not path.startswith(_REVIEW_PATHS)
        idempotent = method != "POST" or not is_write
        start = time.monotonic()
        attempts = 0
        attempts_by_limit: Counter[float] = Counter()
        outcome_unknown = False
        while True:
            if is_write:
                self._write_guard.check()
            if self._connections.is_aborted:
                raise UnreachableError(f"request to {self.host} canceled because the run was interrupted")
            attempts += 1
            failure: ApiError | _TransportError
            try:
                return _parse_response(self._exchange(method, url, data, headers, timeout or self.read_timeout))
            except ApiError as error:
                if outcome_unknown and method == "DELETE" and error.is_not_found:
                    # An earlier attempt succeeded, but its response was lost.
                    return Response(200, {}, {}, [])
                failure = error
                retryable = error.is_retryable and (idempotent or error.is_rejected_before_processing)
                # Count each class of error separately, so that an outage does not use up the limited attempts.
                limit = _attempt_limit(error)
                attempts_by_limit[limit] += 1
                retryable = retryable and attempts_by_limit[limit] < limit
                outcome_unknown = outcome_unknown or error.outcome_unknown
            except _TransportError as error:
                failure = error
                retryable = error.is_retryable and (idempotent or error.not_sent)
                outcome_unknown = outcome_unknown or not error.not_sent
            delay = _retry_delay(attempts, failure.retry_after, self._backoff)
            window = self.retry_window if self._has_responded else min(INITIAL_RETRY_WINDOW, self.retry_window)
            within_budget = time.monotonic() - start + delay <= window and (self._has_responded or attempts < 3)
            if retry and retryable and within_budget:
                self._sleep(delay, is_write=is_write)
                continue
            if isinstance(failure, ApiError):
                raise failure
            if retry and retryable and self._has_responded:
                self._has_responded = False
                self._on_unreachable()
            raise self._unreachable_error(failure, method, idempotent)

    def _connect(self, credential: Credential) -> None:
        configuration = kubernetes_client.Configuration(host=credential.host)
        # Lease renewal and progress checks need one extra connection each. Connections are opened on demand.
        configuration.connection_pool_maxsize = self.workers + 2 + MAX_WATCHES
        configuration.proxy, configuration.no_proxy = credential.proxy, credential.no_proxy
        configuration.proxy_headers = build_proxy_headers(credential.proxy) if credential.proxy else None
        configuration.verify_ssl = credential.verify
        configuration.tls_server_name = credential.tls_server_name
        configuration.ca_cert_data = credential.ca_data
        if credential.client_certificate:
            configuration.cert_file = configuration.key_file = str(self._write_certificate(credential))
        if not credential.verify:
            # The user disabled verification, so a warning for every request is only noise.
            urllib3.disable_warnings(urllib3.exceptions.InsecureRequestWarning)
        try:
            pool = kubernetes_client.ApiClient(configuration).rest_client.pool_manager
        except ImportError as error:
            raise ClusterError("a SOCKS proxy requires PySocks", hint="run `pip install PySocks`") from error
        except (ValueError, urllib3.exceptions.HTTPError) as error:
            raise ClusterError(f"cannot create a client for {credential.host}: {error}") from error
        headers = {"User-Agent": FIELD_MANAGER, "Accept-Encoding": "gzip"}
        if authorization := credential.token or credential.basic_auth:
            headers["Authorization"] = authorization
        if self.impersonate:
            headers["Impersonate-User"] = self.impersonate
        # The first request reports an invalid URL.
        with suppress(urllib3.exceptions.LocationValueError):
            configure_tls_verification(pool, credential)
            self._connections.track(pool, credential.host)
        # Use a single assignment so that other threads never see a mix of old and new credentials.
        self._connection = (credential, pool, headers)

    def _write_certificate(self, credential: Credential) -> Path:
        """Write the certificate and key to a file, because the `ssl` module cannot load them from memory."""
        if self._cert_dir is None:
            # A temporary directory would leak the key, because Ansible workers exit without cleaning up.
            raise ValueError("a client certificate requires cert_dir")
        content = f"{credential.client_certificate}\n{credential.client_key}\n".encode()
        path = self._cert_dir / f"client-{hashlib.sha256(content).hexdigest()[:16]}.pem"
        if not path.exists():
            write_private_file(path, content)
        return path

    def _sleep(self, seconds: float, *, is_write: bool) -> None:
        (self._write_guard if is_write else self._connections).wait(seconds)

    def _exchange(
        self, method: str, url: str, data: bytes | None, headers: dict[str, str], timeout: float, stream: bool = False
    ) -> urllib3.BaseHTTPResponse:
        """Send a request once, and again with renewed credentials after a 401."""
        for attempt in (1, 2):
            credential, pool, default_headers = self._connection
            try:
                response: urllib3.BaseHTTPResponse = pool.request(
                    method,
                    credential.host + url,
                    body=data,
                    headers={**default_headers, **headers},
                    retries=False,
                    timeout=urllib3.Timeout(connect=CONNECT_TIMEOUT, read=timeout),
                    preload_content=not stream,
                )
            except urllib3.exceptions.HTTPError as error:
                proxy = get_proxy_for_host(credential.host, credential.proxy, credential.no_proxy)
                raise _TransportError(error, redact_proxy_url(proxy) if proxy else "") from error
            self._has_responded = True
            if response.status < 300:
                return response
            if response.status < 400:
                raise ClusterError(
                    f"{credential.host} returned an unexpected redirect",
                    hint="check the server URL in the kubeconfig and the proxy settings",
                )
            if response.status == 401 and attempt == 1 and self._renew_credentials(credential):
                continue
            raise self._convert_auth_error(_parse_error(response, method, url), credential)
        raise AssertionError("unreachable")

    def _convert_auth_error(self, error: ApiError, credential: Credential) -> ClusterError:
        """Convert an error that affects every request, so that callers do not attribute it to one object."""
        if error.status == 401:
            source = f" of {credential.source}" if credential.source else ""
            return CredentialError(
                f"the API server {credential.host} does not accept the credentials{source}",
                hint="log in again or renew the token",
            )
        if error.status == 403 and self.impersonate and "cannot impersonate" in error.server_message:
            denial = RBAC_DENIAL_PATTERN.search(error.server_message)
            return ClusterError(
                f'user "{denial["user"] if denial else credential.source}" cannot impersonate {self.impersonate}',
                hint="allow the user to impersonate that service account (rendimiento.addons.bootstrap does"
                " this for addon_platform_subjects), or leave addon_impersonate empty",
            )
        return error

    def _renew_credentials(self, rejected: Credential) -> bool:
        if self._on_unauthorized is None:
            return False
        with self._lock:
            # Another thread may have renewed the credentials already.
            if self._connection[0] is rejected:
                self._connect(self._on_unauthorized(rejected))
        return True

    def _unreachable_error(self, failure: _TransportError, method: str, idempotent: bool) -> UnreachableError:
        route = f"{self.host} through proxy {failure.proxy}" if failure.proxy else self.host
        message = f"cannot reach {route}: {failure.reason}"
        if not idempotent and not failure.not_sent:
            error = UnreachableError(
                f"{message}; the outcome of the {method} request is unknown",
                hint="run the playbook again to resume from the current cluster state",
            )
            error.outcome_unknown = True
            return error
        hint = failure.hint or "check that the API server is running, and check addon_kubeconfig or K8S_AUTH_KUBECONFIG"
        return UnreachableError(message, hint=hint)


class Watch:
    """A single-use stream of watch events, each with a `type` (ADDED, MODIFIED, DELETED or ERROR) and an `object`.

    The stream ends without an error when it times out, the connection breaks or `stop` is called. To continue, list
    the collection again, because events may have been missed.
    """

    def __init__(self, response: urllib3.BaseHTTPResponse) -> None:
        self._response = response

    def __iter__(self) -> Iterator[Manifest]:
        partial_line = b""
        try:
            for chunk in self._response.stream(2**16):
                *lines, partial_line = (partial_line + chunk).split(b"\n")
                yield from (json.loads(line) for line in lines if line.strip())
        except (urllib3.exceptions.HTTPError, OSError, ValueError):
            return
        finally:
            self._response.close()

    def stop(self) -> None:
        """End the stream. Any thread can call this method."""
        # The response or its socket may already be closed.
        with suppress(ValueError, RuntimeError, OSError):
            self._response.shutdown()


def retry_on_conflict(
    operation: Callable[[], T], *, refresh: Callable[[], object] = lambda: None, attempts: int = 5
) -> T:
    """Call `operation`, and retry it if a UID or resourceVersion precondition fails. The last error is raised.

    `refresh` runs before each retry. Either `operation` or `refresh` must read the object again.
    """
    for _ in range(attempts - 1):
        try:
            return operation()
        except ApiError as error:
            if not error.is_precondition_failed:
                raise
        refresh()
    return operation()


def build_delete_options(uid: str, resource_version: str = "", propagation_policy: str = "Background") -> Manifest:
    """Return DeleteOptions with a UID precondition and an optional resourceVersion precondition.

    The propagation policy is always set, because deleting a Job orphans its pods by default.
    """
    preconditions = {"uid": uid} | ({"resourceVersion": resource_version} if resource_version else {})
    return {
        "apiVersion": "v1",
        "kind": "DeleteOptions",
        "propagationPolicy": propagation_policy,
        "preconditions": preconditions,
    }


class _TransportError(Exception):
    """A request that did not get a complete response.

    Attributes:
        proxy: The redacted URL of the proxy, if one was used.
        not_sent: True if no connection was established, so the request had no effect.
    """

    retry_after: float | None = None

    def __init__(self, error: Exception, proxy: str = "") -> None:
        super().__init__(str(error))
        self.proxy = proxy
        self.hint = "check the proxy settings (proxy-url in the kubeconfig, HTTPS_PROXY, NO_PROXY)" if proxy else ""
        self.is_retryable = True
        exceptions = urllib3.exceptions
        proxy_failed = False
        if isinstance(error, exceptions.ProxyError):
            error, proxy_failed = error.original_error, True
        connect_errors = (exceptions.NewConnectionError, exceptions.ConnectTimeoutError, exceptions.LocationValueError)
        self.not_sent = isinstance(error, connect_errors) or proxy_failed
        match error:
            case exceptions.NameResolutionError():
                self.reason = "cannot resolve the host name"
            case exceptions.NewConnectionError():
                self.reason = _describe_root_cause(error)
            case exceptions.ConnectTimeoutError():
                self.reason = f"connection timed out after {CONNECT_TIMEOUT:.0f}s"
            case exceptions.ReadTimeoutError():
                self.reason = "read timed out"
            case exceptions.SSLError():
                self.reason = self._classify_tls_error(str(error))
                # TLS can fail at any time. Only the permanent errors are known to occur during the handshake.
                self.not_sent = not self.is_retryable
            case exceptions.LocationValueError():
                self.is_retryable = False
                self.reason = "invalid URL"
            case ValueError():
                self.reason = "the response is truncated"
            case _:
                self.reason = _describe_root_cause(error)

    def _classify_tls_error(self, message: str) -> str:
        if untrusted := re.search(r"certificate verify failed: ([^(]*?)\.? *\(", message):
            self.is_retryable = False
            self.hint = "check certificate-authority-data in the kubeconfig, or the ca_cert option"
            return f"certificate verify failed: {untrusted[1]}"
        if "WRONG_VERSION_NUMBER" in message:
            self.is_retryable = False
            return "the server does not use TLS, so its URL must start with http://"
        if "PEM" in message or "no start line" in message:
            self.is_retryable = False
            self.hint = "check the certificates and the key in the kubeconfig"
            return "a certificate or key is not in PEM format"
        return "the TLS connection failed"


def _describe_root_cause(error: BaseException | None) -> str:
    """Return the operating system error or proxy response from a chain of wrapped exceptions."""
    seen: list[BaseException] = []
    while error is not None and error not in seen:
        seen.append(error)
        if isinstance(error, OSError) and not isinstance(error, socket.gaierror) and error.strerror:
            return error.strerror.lower()
        if tunnel_status := re.match(r"Tunnel connection failed: (\d+ [\w ]*)", str(error)):
            return f"the proxy returned {tunnel_status[1].strip()}"
        nested = [argument for argument in error.args if isinstance(argument, BaseException)]
        error = error.__cause__ or (nested[0] if nested else None) or error.__context__
    return "the connection was closed unexpectedly"


def _attempt_limit(error: ApiError) -> float:
    if error.is_unknown_internal_error:
        return MAX_INTERNAL_ERROR_ATTEMPTS
    return MAX_UNAVAILABLE_ATTEMPTS if error.is_backend_unavailable else float("inf")


def _retry_delay(attempts: int, retry_after: float | None, backoff: float) -> float:
    """Return the exponential backoff or the Retry-After value, whichever is longer, with jitter."""
    delay: float = backoff * 2 ** min(attempts - 1, 4)
    return max(delay, retry_after or 0.0) * random.uniform(0.9, 1.3)


def _parse_response(response: urllib3.BaseHTTPResponse) -> Response:
    warnings = [_parse_warning(header) for header in response.headers.getlist("Warning")]
    return Response(response.status, _parse_body(response), response.headers, warnings)


def _parse_error(response: urllib3.BaseHTTPResponse, method: str, url: str) -> ApiError:
    header = response.headers.get("Retry-After", "")
    retry_after = float(header) if header.isdecimal() else None
    return ApiError(response.status, _parse_body(response), method=method, path=url, retry_after=retry_after)


def _parse_body(response: urllib3.BaseHTTPResponse) -> Any:
    if not response.headers.get("Content-Type", "").startswith("application/json"):
        return response.data.decode("utf-8", "replace")
    try:
        return json.loads(response.data)
    except ValueError as error:
        # Treat truncated JSON as no response. A 404 without its details would be misread as "kind not served".
        raise _TransportError(error) from error


def _parse_warning(header: str) -> str:
    """Extract the message from a header such as `299 - "message"` (RFC 7234, section 5.5)."""
    quoted = re.match(r'\d{3} \S+ "(.*)"$', header, re.DOTALL)
    return re.sub(r"\\(.)", r"\1", quoted[1]) if quoted else header


def _to_json(value: Any) -> str:
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)
