"""Connect to the cluster and select Addon resources, for commands that need no repository and no run directory."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

from ..addon.resource import AddonResource
from ..common.errors import OptionError
from ..common.files import private_temp_directory
from ..common.names import ADDON_CRD_NAME, DEFAULT_STATE_NAMESPACE
from ..common.reasons import Code
from ..common.text import suggest_name
from ..common.timeouts import DEFAULT_TIMEOUTS, Timeouts
from ..engine.rbac.impersonation import check_impersonation
from ..engine.run.store import build_bootstrap_error, list_addon_resources
from ..k8s.api.auth import ConnectionOptions, Credential, resolve_credentials
from ..k8s.api.client import Client
from ..k8s.api.cluster import Cluster
from ..k8s.api.connections import WriteGuard
from ..k8s.api.discovery import fetch_discovery


@dataclass(frozen=True, slots=True)
class SessionOptions:
    """The cluster to connect to. `impersonate` is the user that reads and writes the objects of add-ons."""

    access: ConnectionOptions
    impersonate: str = ""
    state_namespace: str = DEFAULT_STATE_NAMESPACE
    timeouts: Timeouts = DEFAULT_TIMEOUTS


@dataclass
class Session:
    """The API clients of one command. `directory` is private to the command and is removed when the command ends."""

    options: SessionOptions
    credential: Credential
    directory: Path
    write_guard: WriteGuard = field(default_factory=WriteGuard)

    @cached_property
    def caller(self) -> Client:
        """The client with the caller's own permissions, for Addon resources and the state namespace."""
        return self._create_client("")

    @cached_property
    def cluster(self) -> Cluster:
        """The cluster, accessed as the impersonated user if there is one."""
        client = self.caller
        if self.options.impersonate:
            client = self._create_client(self.options.impersonate)
            check_impersonation(self.caller, client, self.options.state_namespace)
        return Cluster(client, fetch_discovery(client), self.options.timeouts)

    def list_addons(self) -> dict[str, AddonResource]:
        """Return all Addon resources by name, or raise `BootstrapError` if the CRD is not installed."""
        resources = list_addon_resources(self.caller)
        if resources is None:
            raise build_bootstrap_error(f"CRD {ADDON_CRD_NAME}")
        return resources

    def _create_client(self, user: str) -> Client:
        return Client(
            self.credential,
            impersonate=user,
            cert_dir=self.directory,
            on_unauthorized=lambda _: resolve_credentials(self.options.access),
            timeouts=self.options.timeouts,
            write_guard=self.write_guard,
        )


@contextmanager
def open_session(options: SessionOptions) -> Iterator[Session]:
    """Provide a session. No request is sent until a client is used."""
    with private_temp_directory() as directory:
        yield Session(options, resolve_credentials(options.access), directory)


def check_selection(names: Collection[str], select_all: bool) -> None:
    """Raise `OptionError` unless the user either named add-ons or selected all of them."""
    if names and select_all:
        raise OptionError("add-ons are selected twice", hint="set either addon_name or addon_all, but not both")
    if not (names or select_all):
        raise OptionError("no add-on is selected", hint="set addon_name, or set addon_all=true")


def build_unknown_addon_error(name: str, known: Collection[str]) -> OptionError:
    """Build the error for a name that has no Addon resource."""
    hint = suggest_name(name, known) or "check the name. If the add-on is new, sync it first"
    return OptionError("the Addon resource does not exist", addon=name, hint=hint, code=Code.UNKNOWN_ADDON)
