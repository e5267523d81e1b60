"""Resolve connection options, kubeconfig files, credential plugins and in-cluster configuration to a `Credential`.

The `kubernetes` library does the loading, so all of its authentication methods work here. The library's error messages
can contain a whole user entry, including the token. Only messages that are known to be safe are reported.
"""

from __future__ import annotations

import base64
import logging
import os
import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from types import MappingProxyType
from typing import Any, TypeVar
from urllib.parse import urlsplit

from ...common.errors import ClusterError, CredentialError
from ...common.files import private_temp_directory
from ..manifest.objects import as_dict
from .connections import get_proxy_for_host, resolve_proxy
from .kubeconfig import KubeconfigFiles, read_plaintext, reject_inline_kubeconfig

try:
    import kubernetes.config.incluster_config
    import kubernetes.config.kube_config
    import urllib3
    import yaml
    from kubernetes import client as kubernetes_client
    from kubernetes.config import ConfigException
except ImportError:  # pragma: no cover  (the entry point reports missing libraries)
    ConfigException = Exception

T = TypeVar("T")

_KUBECONFIG_HINT = "check addon_kubeconfig or K8S_AUTH_KUBECONFIG"
_CERTIFICATE_HINT = "check the certificate and key paths in ca_cert, client_cert, client_key and the kubeconfig"
_OPTIONS_SOURCE = "the connection options"
_IN_CLUSTER_SOURCE = "the pod's service account"


@dataclass(frozen=True)
class ConnectionOptions:
    """The user's connection options. All are optional, and certificates and keys are file paths.

    Attributes:
        decrypted: The plaintext of each file that is encrypted with ansible-vault, by its path in these options.
    """

    kubeconfig: str | None = None
    context: str | None = None
    host: str | None = None
    api_key: str | None = field(default=None, repr=False)
    username: str | None = None
    password: str | None = field(default=None, repr=False)
    ca_cert: str | None = None
    client_cert: str | None = None
    client_key: str | None = None
    validate_certs: bool | None = None
    proxy: str | None = field(default=None, repr=False)
    no_proxy: str | None = None
    tls_server_name: str | None = None
    decrypted: dict[str, str] = field(default_factory=dict, repr=False)

    def minified(self) -> ConnectionOptions:
        """Return equivalent options whose decrypted kubeconfigs hold only the selected context, cluster and user.

        This works like `kubectl config view --minify`. Call this method before you store the options, so that the
        credentials of other contexts are not written to disk. Unencrypted files are only referenced by path.
        """
        paths = self.kubeconfig or ""
        encrypted = self.decrypted.keys() & paths.split(os.pathsep)
        if not encrypted:
            return self
        files, context = _load_kubeconfig(paths, self)
        names = {"contexts": context.name, "clusters": context.cluster, "users": context.user}
        extracts = {path: files.extract(path, names) for path in encrypted}
        return replace(self, context=context.name, decrypted=self.decrypted | extracts)


@dataclass
class Credential:
    """Resolved credentials that do not depend on any file, environment variable or credential plugin.

    Attributes:
        ca_data: The CA bundle in PEM format, or `None` to use the system trust store.
        client_certificate: The client certificate in PEM format. `client_key` is also PEM.
        token: The full Authorization header value, `Bearer ...`. `basic_auth` has the form `Basic ...`.
        expires_at: The expiry time that the credential plugin reported, in seconds since the epoch.
        source: The origin of the credentials for messages, such as `user "admin" of /home/me/.kube/config`.
        context: The kubeconfig context that selected the server, if any.
    """

    host: str
    ca_data: str | None = None
    client_certificate: str | None = None
    client_key: str | None = field(default=None, repr=False)
    token: str | None = field(default=None, repr=False)
    basic_auth: str | None = field(default=None, repr=False)
    verify: bool = True
    proxy: str | None = field(default=None, repr=False)
    no_proxy: str | None = None
    tls_server_name: str | None = None
    expires_at: float | None = None
    source: str = ""
    context: str = ""

    def to_json(self) -> dict[str, Any]:
        """Return all fields, including secrets. Write the result only to a file with mode 0600."""
        return asdict(self)

    @classmethod
    def from_json(cls, value: dict[str, Any]) -> Credential:
        """Restore credentials from the output of `to_json`."""
        return cls(**value)


def resolve_credentials(options: ConnectionOptions) -> Credential:
    """Resolve the options to credentials, running the credential plugin if there is one.

    The order of precedence is: the `kubeconfig` or `context` option, the `host` option, `KUBECONFIG`,
    `~/.kube/config`, and the pod's service account. Individual options override the loaded values.

    Raises:
        CredentialError: A file, context or entry is missing or invalid, or the credential plugin failed.
        ClusterError: No API server is configured.
    """
    if options.kubeconfig or options.context or not options.host:
        credential = _load_credentials(options)
    else:
        credential = Credential(options.host, source=_OPTIONS_SOURCE)
    _apply_overrides(options, credential)
    credential.host = _with_scheme(credential.host).rstrip("/")
    _validate(credential)
    return credential


def build_kubeconfig(credential: Credential) -> dict[str, Any]:
    """Return a self-contained kubeconfig for helm or kubectl. Write it only to a temporary file with mode 0600."""
    cluster: dict[str, Any] = {"server": credential.host}
    if not credential.verify:
        # client-go rejects this setting in combination with a CA.
        cluster["insecure-skip-tls-verify"] = True
    elif credential.ca_data:
        cluster["certificate-authority-data"] = _base64(credential.ca_data)
    if credential.tls_server_name:
        cluster["tls-server-name"] = credential.tls_server_name
    if proxy := get_proxy_for_host(credential.host, credential.proxy, credential.no_proxy):
        cluster["proxy-url"] = proxy
    user: dict[str, Any] = {}
    if credential.client_certificate and credential.client_key:
        user["client-certificate-data"] = _base64(credential.client_certificate)
        user["client-key-data"] = _base64(credential.client_key)
    if credential.token:
        user["token"] = credential.token.partition(" ")[2]
    elif credential.basic_auth:
        pair = base64.b64decode(credential.basic_auth.partition(" ")[2]).decode("utf-8", "replace")
        user["username"], _, user["password"] = pair.partition(":")
    return {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "run",
        "clusters": [{"name": "run", "cluster": cluster}],
        "users": [{"name": "run", "user": user}],
        "contexts": [{"name": "run", "context": {"cluster": "run", "user": "run"}}],
    }


def get_secret_values(credential: Credential) -> frozenset[str]:
    """Return the values in the generated kubeconfig that must be redacted from messages."""
    user = build_kubeconfig(credential)["users"][0]["user"]
    secrets = {user.get("token"), user.get("password"), user.get("client-key-data"), credential.client_key}
    if credential.proxy:
        secrets.add(urlsplit(credential.proxy).password)
    return frozenset(filter(None, secrets))


class _Context:
    """The selected context of a merged kubeconfig. The constructor validates its cluster and user."""

    def __init__(self, paths: str, config: Any, name: str | None) -> None:
        self.name = name or _as_str(config.get("current-context"))
        contexts, clusters, users = (
            {_as_str(as_dict(node.value).get("name")): as_dict(node.value) for node in config[section]}
            for section in ("contexts", "clusters", "users")
        )
        if not self.name or self.name not in contexts:
            message = f'context "{self.name}" not found' if self.name else "current-context is not set"
            hint = f"set addon_context to one of: {', '.join(sorted(contexts))}" if contexts else _KUBECONFIG_HINT
            raise CredentialError(message, subject=paths, hint=hint)
        self.subject = f'{paths}, context "{self.name}"'
        context = as_dict(contexts[self.name].get("context"))
        self.cluster, self.user = _as_str(context.get("cluster")), _as_str(context.get("user"))
        cluster = as_dict(clusters.get(self.cluster, {}).get("cluster"))
        if not cluster.get("server"):
            raise CredentialError(
                f'cluster "{self.cluster}" is not defined or has no server', subject=self.subject, hint=_KUBECONFIG_HINT
            )
        if self.user and self.user not in users:
            raise CredentialError(f'user "{self.user}" not found', subject=self.subject, hint=_KUBECONFIG_HINT)
        user = as_dict(users.get(self.user, {}).get("user"))
        if user.get("as"):
            # The loader ignores this field, which would grant more permissions than the kubeconfig intends.
            raise CredentialError(
                f'user "{self.user}" sets "as", but impersonation in a kubeconfig is not supported',
                subject=self.subject,
                hint="use a context without impersonation and set addon_impersonate instead",
            )
        self.proxy = _as_str(cluster.get("proxy-url")) or None
        self.plugin = _as_str(as_dict(user.get("exec")).get("command"))
        self.source = f'user "{self.user}" of {paths}' if self.user else paths


def _load_credentials(options: ConnectionOptions) -> Credential:
    if paths := options.kubeconfig or os.environ.get("KUBECONFIG"):
        return _from_kubeconfig(paths, options)
    default = Path("~/.kube/config").expanduser()
    if default.exists() or options.context:
        return _from_kubeconfig(str(default), options)
    if os.environ.get("KUBERNETES_SERVICE_HOST"):
        return _from_service_account()
    raise ClusterError(
        "no API server is configured: cannot find a kubeconfig, a host option or an in-cluster configuration",
        hint="set addon_kubeconfig or K8S_AUTH_KUBECONFIG",
    )


def _load_kubeconfig(paths: str, options: ConnectionOptions) -> tuple[KubeconfigFiles, _Context]:
    """Merge a `KUBECONFIG`-style list of files and select the context. Missing files are skipped, as in kubectl."""
    reject_inline_kubeconfig(paths)
    existing = [path for path in paths.split(os.pathsep) if path and Path(path).expanduser().exists()]
    if not existing:
        raise CredentialError("kubeconfig not found", subject=paths, hint=_KUBECONFIG_HINT)
    files = _load_safely(paths, lambda: KubeconfigFiles.load(existing, options.decrypted))
    return files, _Context(paths, files.merged.value, options.context)


def _from_kubeconfig(paths: str, options: ConnectionOptions) -> Credential:
    files, context = _load_kubeconfig(paths, options)
    with private_temp_directory() as directory, _capture_logged_errors() as logged_errors:

        def load() -> tuple[Any, Any]:
            loader = kubernetes.config.kube_config.KubeConfigLoader(
                files.merged,
                active_context=context.name,
                config_base_path=None,
                # An OIDC refresh token can be used only once, so its replacement must be saved, as kubectl does.
                config_persister=files.save_changes,
                temp_file_path=str(directory),
            )
            configuration = kubernetes_client.Configuration()
            loader.load_and_set(configuration)
            return loader, configuration

        loader, configuration = _load_safely(context.subject, load)
        credential = _from_configuration(configuration, context.source)
    # configuration.proxy is not used because it may come from the environment.
    credential.proxy, credential.context = context.proxy, context.name
    if context.plugin and not (credential.token or credential.client_certificate):
        # The loader only logs a plugin failure and continues without credentials.
        reason = _last_line(logged_errors[-1]) if logged_errors else "no token or client certificate was returned"
        raise CredentialError(
            f'credential plugin "{context.plugin}" failed: {reason}',
            subject=context.subject,
            hint="run `kubectl get --raw /version` with the same kubeconfig and context to see the full error",
        )
    expiry = getattr(loader, "expiry", None)
    credential.expires_at = expiry.timestamp() if expiry else None
    return credential


def _from_service_account() -> Credential:
    def load() -> Any:
        configuration = kubernetes_client.Configuration()
        # The configuration is discarded, so the library cannot refresh it. The client reloads the token after a 401.
        kubernetes.config.incluster_config.load_incluster_config(configuration, try_refresh_token=False)
        return configuration

    return _from_configuration(_load_safely(_IN_CLUSTER_SOURCE, load), _IN_CLUSTER_SOURCE)


def _from_configuration(configuration: Any, source: str) -> Credential:
    # Read the files now, because some of them are temporary.
    credential = Credential(
        configuration.host,
        ca_data=_read_pem(configuration.ssl_ca_cert),
        client_certificate=_read_pem(configuration.cert_file),
        client_key=_read_pem(configuration.key_file),
        verify=bool(configuration.verify_ssl),
        tls_server_name=configuration.tls_server_name,
        source=source,
    )
    if header := configuration.api_key.get("BearerToken"):
        scheme, _, value = header.strip().partition(" ")
        if scheme.lower() == "basic":
            credential.basic_auth = f"Basic {value.strip()}"
        else:
            credential.token = f"Bearer {value.strip()}"
    return credential


def _apply_overrides(options: ConnectionOptions, credential: Credential) -> None:
    if options.host:
        credential.host, credential.context = options.host, ""
    if options.api_key or options.username or options.client_cert:
        # Drop all loaded credentials, because the API server prefers a client certificate to a token.
        credential.token = credential.basic_auth = credential.client_certificate = credential.client_key = None
        credential.expires_at, credential.source = None, _OPTIONS_SOURCE
    if options.api_key:
        credential.token = f"Bearer {re.sub('^bearer +', '', options.api_key.strip(), flags=re.IGNORECASE)}"
    if options.username:
        pair = f"{options.username}:{options.password or ''}"
        credential.basic_auth = urllib3.make_headers(basic_auth=pair)["authorization"]
    if options.client_cert:
        credential.client_certificate = _read_pem(options.client_cert, options.decrypted)
        credential.client_key = _read_pem(options.client_key or options.client_cert, options.decrypted)
    if options.ca_cert:
        credential.ca_data = _read_pem(options.ca_cert, options.decrypted)
    if options.validate_certs is not None:
        credential.verify = options.validate_certs
    if options.tls_server_name:
        credential.tls_server_name = options.tls_server_name
    proxy = resolve_proxy(_with_scheme(credential.host), options.proxy, credential.proxy, options.no_proxy)
    credential.proxy, credential.no_proxy = proxy


def _with_scheme(host: str) -> str:
    return host if "://" in host else f"https://{host}"


def _validate(credential: Credential) -> None:
    """Reject values that would later cause an error message that contains a secret."""
    if "@" in urlsplit(credential.host).netloc:
        raise CredentialError(
            "the API server URL must not contain credentials", hint='use the "username" and "password" options instead'
        )
    for header in (credential.token, credential.basic_auth):
        if header and not (header.isascii() and header.isprintable()):
            raise CredentialError(
                f"the token from {credential.source} contains invalid characters",
                hint="remove any line breaks and quotation marks from the token",
            )


def _load_safely(subject: str, load: Callable[[], T], hint: str = _KUBECONFIG_HINT) -> T:
    """Call `load` and convert any exception to a `CredentialError` that does not include file content."""
    try:
        return load()
    except CredentialError:
        raise
    except OSError as error:
        file = error.filename if error.filename and str(error.filename) != subject else "the file"
        reason = f"cannot read {file}: {(error.strerror or type(error).__name__).lower()}"
    except yaml.YAMLError as error:
        position = getattr(error, "problem_mark", None)
        reason = f"invalid YAML at line {position.line + 1}" if position else "invalid YAML"
    except ConfigException as error:
        # Only these parts of the library's messages never contain file content.
        if missing := re.match(r"(File does not exist: .*|Service .*?)\.?$", str(error)):
            reason = missing[1][0].lower() + missing[1][1:]
        elif key := re.search(r"Expected key (\S+) in ", str(error)):
            reason = f'an entry is missing the required key "{key[1]}"'
        else:
            reason = "the kubeconfig contains an invalid entry"
    except Exception as error:  # OIDC and cloud auth providers raise their own exception types.
        reason = f"cannot load the kubeconfig ({type(error).__name__})"
    raise CredentialError(reason, subject=subject, hint=hint)


def _read_pem(path: str | None, decrypted: Mapping[str, str] = MappingProxyType({})) -> str | None:
    return _load_safely(path, lambda: read_plaintext(path, decrypted), _CERTIFICATE_HINT) if path else None


@contextmanager
def _capture_logged_errors() -> Iterator[list[str]]:
    messages: list[str] = []
    handler = logging.Handler(logging.ERROR)
    handler.emit = lambda record: messages.append(record.getMessage())  # type: ignore[method-assign]
    root = logging.getLogger()
    root.addHandler(handler)
    try:
        yield messages
    finally:
        root.removeHandler(handler)


def _last_line(output: str) -> str:
    """Return the last non-empty line. Earlier lines of a failed command are usually usage help or a stack trace."""
    lines = [line.strip() for line in output.splitlines() if line.strip()]
    return lines[-1].rstrip(".")[:300] if lines else output


def _as_str(value: Any) -> str:
    return str(value) if value is not None else ""


def _base64(value: str) -> str:
    return base64.b64encode(value.encode()).decode()
