"""Check that the impersonated service account exists and that the caller may impersonate it.

The API server does not look up an impersonated service account. A wrong name would appear only as missing permissions.
"""

from __future__ import annotations

import re

from ...common.errors import OptionError
from ...k8s.api.client import Client
from ...k8s.api.errors import ApiError
from ..run.store import BOOTSTRAP_HINT

_PREFIX = "system:serviceaccount:"
_SERVICE_ACCOUNT = re.compile(rf"{_PREFIX}([^:/]+):([^:/]+)")


def check_impersonation(caller_client: Client, target_client: Client, state_namespace: str) -> None:
    """Raise `OptionError` for an invalid or unknown account, and `ClusterError` if impersonation is denied."""
    name = target_client.impersonate
    account = _SERVICE_ACCOUNT.fullmatch(name)
    if account is None and name.startswith(_PREFIX):
        raise OptionError(
            f"{name} is not a valid service account name",
            subject="addon_impersonate",
            hint=f"use the format {_PREFIX}NAMESPACE:NAME",
        )
    path = "/api/v1/namespaces/" + (f"{account[1]}/serviceaccounts/{account[2]}" if account else state_namespace)
    # Any impersonated request shows whether impersonation is allowed, even if the account may not read the object.
    for client in (caller_client, target_client) if account else (target_client,):
        try:
            client.get(path)
        except ApiError as error:
            if error.status == 404 and account:
                raise OptionError(
                    f"service account {account[1]}/{account[2]} does not exist",
                    subject="addon_impersonate",
                    hint=f"correct the name, or {BOOTSTRAP_HINT}",
                ) from None
            if error.status != 404 and not error.is_forbidden:
                raise
