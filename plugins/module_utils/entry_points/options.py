"""Options that several modules have in common, as argument specs, and what they become."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible.module_utils.basic import env_fallback

from ..common.errors import OptionError
from ..common.names import DEFAULT_STATE_NAMESPACE
from ..common.text import kind_of
from ..k8s.api.auth import AccessOptions
from .base import Invocation, Parameters


def _from_environment(*names: str) -> dict[str, Any]:
    return {"fallback": (env_fallback, list(names))}


# The names and the environment variables of kubernetes.core, which AWX sets, too.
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

EXPECTATION_SPEC: dict[str, Any] = {"expect_plan": {"type": "raw"}, "expect_digest": {"type": "raw"}}

RUN_SPEC: dict[str, Any] = {"run": {"type": "path", "required": True}}

STEP_SPEC: dict[str, Any] = {**RUN_SPEC, "name": {"type": "str", "required": True}}


FILE_OPTIONS = ("kubeconfig", "ca_cert", "client_cert", "client_key")
"""Those that name files which may be encrypted with ansible-vault; the first names several, as ``KUBECONFIG`` does."""


def access_options(parameters: Parameters, invocation: Invocation) -> AccessOptions:
    """Where the cluster is and how to log in; an empty text is the same as none, as role variables give it."""
    given: dict[str, Any] = {name: None if parameters[name] == "" else parameters[name] for name in ACCESS_SPEC}
    return AccessOptions(**given, decrypted=dict(invocation.decrypted))


def refuse_wrong_types(spec: Mapping[str, Any], arguments: Mapping[str, Any]) -> None:
    """Refuse what Ansible would make a text, an integer or a list of by guessing. What it refuses itself is left to it.

    To YAML, and to a template, ``1.10`` is 1.1, ``0123`` is 83 and ``on`` is true: as text each would be another tag,
    context or password than the one that was meant. Definition files are as strict.

    :raises OptionError: all of them at once.
    """
    faults = list(_wrong_types(spec, arguments, ""))
    if faults:
        hint = 'put quotes around it; what a template gives becomes text with "| string"'
        message = "; ".join(f"{path}: expected {expected}, got {found}" for path, expected, found in faults)
        raise OptionError(message, hint=hint if any(expected == "text" for _, expected, _ in faults) else "")


def _wrong_types(spec: Mapping[str, Any], arguments: Mapping[str, Any], place: str) -> Iterator[tuple[str, str, str]]:
    for option, one in spec.items():
        for name in (option, *one.get("aliases", ())):
            if name in arguments:
                yield from _wrong_type(one, arguments[name], f"{place}{name}")


def _wrong_type(spec: Mapping[str, Any], value: Any, path: str) -> Iterator[tuple[str, str, str]]:
    match spec["type"], value:
        case _, None:
            return
        case (("str" | "path"), str()):
            return
        case (("str" | "path"), _):
            yield path, "text", kind_of(value)
        case "int", bool():
            yield path, "an integer", kind_of(value)
        case "list", bool() | int() | float():
            yield path, "a list", kind_of(value)
        case "list", list():
            element = {**spec, "type": spec["elements"]}
            for number, each in enumerate(value):
                yield from _wrong_type(element, each, f"{path}[{number}]")
        case "dict", dict():
            yield from _wrong_types(spec["options"], value, f"{path}.")
