"""Argument specs that several modules share, and strict type checks for arguments."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible.module_utils.basic import env_fallback

from ..commands.session import SessionOptions
from ..common.errors import OptionError
from ..common.names import DEFAULT_STATE_NAMESPACE
from ..common.text import describe_type
from ..k8s.api.auth import ConnectionOptions
from .base import Invocation, Parameters

_TYPE_NAMES = {"str": "a string", "int": "an integer", "list": "a list"}


def _from_environment(*names: str) -> dict[str, Any]:
    return {"fallback": (env_fallback, list(names))}


# The options and environment variables match kubernetes.core. AWX sets these variables.
ACCESS_SPEC: dict[str, Any] = {
    "kubeconfig": {"type": "path", **_from_environment("K8S_AUTH_KUBECONFIG")},
    "context": {"type": "str", **_from_environment("K8S_AUTH_CONTEXT")},
    "host": {"type": "str", **_from_environment("K8S_AUTH_HOST")},
    "api_key": {"type": "str", "no_log": True, **_from_environment("K8S_AUTH_API_KEY")},
    "username": {"type": "str", **_from_environment("K8S_AUTH_USERNAME")},
    "password": {"type": "str", "no_log": True, **_from_environment("K8S_AUTH_PASSWORD")},
    "ca_cert": {"type": "path", "aliases": ["ssl_ca_cert"], **_from_environment("K8S_AUTH_SSL_CA_CERT")},
    "client_cert": {"type": "path", "aliases": ["cert_file"], **_from_environment("K8S_AUTH_CERT_FILE")},
    "client_key": {
        "type": "path",
        "no_log": False,
        "aliases": ["key_file"],
        **_from_environment("K8S_AUTH_KEY_FILE"),
    },
    "validate_certs": {"type": "bool", "aliases": ["verify_ssl"], **_from_environment("K8S_AUTH_VERIFY_SSL")},
    "proxy": {"type": "str", **_from_environment("K8S_AUTH_PROXY")},
    "no_proxy": {"type": "str", **_from_environment("K8S_AUTH_NO_PROXY")},
    "tls_server_name": {"type": "str", **_from_environment("K8S_AUTH_TLS_SERVER_NAME")},
}

STATE_NAMESPACE_SPEC: dict[str, Any] = {
    "state_namespace": {"type": "str", "default": DEFAULT_STATE_NAMESPACE},
}

SESSION_SPEC: dict[str, Any] = {**ACCESS_SPEC, **STATE_NAMESPACE_SPEC, "impersonate": {"type": "str", "default": ""}}

REVIEWED_PLAN_SPEC: dict[str, Any] = {"expect_plan": {"type": "raw"}, "expect_digest": {"type": "raw"}}

RUN_SPEC: dict[str, Any] = {"run": {"type": "path", "required": True}}

STEP_SPEC: dict[str, Any] = {**RUN_SPEC, "name": {"type": "str", "required": True}}

FILE_OPTIONS = ("kubeconfig", "ca_cert", "client_cert", "client_key")
"""The options whose files may be encrypted with ansible-vault. `kubeconfig` can list several, as `KUBECONFIG` does."""


def parse_access_options(parameters: Parameters, invocation: Invocation) -> ConnectionOptions:
    """Return the connection options. An empty string, which is the default of the role variables, counts as unset."""
    options: dict[str, Any] = {name: None if parameters[name] == "" else parameters[name] for name in ACCESS_SPEC}
    return ConnectionOptions(**options, decrypted=dict(invocation.decrypted_files))


def parse_session_options(parameters: Parameters, invocation: Invocation) -> SessionOptions:
    """Return the options of a module whose argument spec includes `SESSION_SPEC`."""
    access = parse_access_options(parameters, invocation)
    return SessionOptions(access, parameters["impersonate"], parameters["state_namespace"], invocation.timeouts)


def validate_argument_types(spec: Mapping[str, Any], arguments: Mapping[str, Any]) -> None:
    """Reject the values that Ansible would silently convert to a string, an integer or a list.

    YAML reads `1.10` as 1.1, `0123` as 83 and `on` as true. Converting such a value back to a string would produce a
    different tag, context or password.

    Raises:
        OptionError: At least one value has the wrong type. The error lists all of them.
    """
    if errors := list(_check_options(spec, arguments, "")):
        needs_string = any(expected == "str" for _, expected, _ in errors)
        raise OptionError(
            "; ".join(
                f"{path}: expected {_TYPE_NAMES[expected]}, got {describe_type(value)}"
                for path, expected, value in errors
            ),
            hint='quote the value, or add "| string" to the template' if needs_string else "",
        )


def _check_options(
    spec: Mapping[str, Any], arguments: Mapping[str, Any], prefix: str
) -> Iterator[tuple[str, str, Any]]:
    for option, option_spec in spec.items():
        for name in (option, *option_spec.get("aliases", ())):
            yield from _check_value(option_spec, arguments.get(name), f"{prefix}{name}")


def _check_value(spec: Mapping[str, Any], value: Any, path: str) -> Iterator[tuple[str, str, Any]]:
    """Yield the path, expected type and value of each mismatch."""
    match spec["type"], value:
        case _, None:
            return
        case (("str" | "path"), _) if not isinstance(value, str):
            yield path, "str", value
        case ("int", bool()) | ("list", bool() | int() | float()):
            yield path, spec["type"], value
        case "list", list():
            for index, element in enumerate(value):
                yield from _check_value({**spec, "type": spec["elements"]}, element, f"{path}[{index}]")
        case "dict", dict():
            yield from _check_options(spec["options"], value, f"{path}.")
