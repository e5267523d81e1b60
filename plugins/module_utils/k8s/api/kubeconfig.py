"""Load and merge kubeconfig files, including files that are encrypted with ansible-vault.

Merging follows kubectl (https://kubernetes.io/docs/concepts/configuration/organize-cluster-access-kubeconfig/): the
first file to define a name or `current-context` wins, and a path is relative to the file that contains it. The
`kubernetes` library differs: it uses the last `current-context` and resolves user paths against the cluster's file.
"""

from __future__ import annotations

import copy
import os
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ...common.errors import CredentialError
from ..manifest.objects import as_dict

try:
    import yaml
    from kubernetes.config.kube_config import ConfigNode
except ImportError:  # pragma: no cover  (the entry point reports missing libraries)
    pass

VAULT_HEADER = "$ANSIBLE_VAULT;"

_SECTIONS = ("clusters", "contexts", "users")
_PATH_FIELDS = {"cluster": ("certificate-authority",), "user": ("client-certificate", "client-key", "tokenFile")}
# Longer than any realistic path and shorter than an encoded kubeconfig.
_MAX_PATH_LENGTH = 500


@dataclass(frozen=True)
class KubeconfigFiles:
    """A set of merged kubeconfig files.

    Attributes:
        merged: The merged configuration, as a `ConfigNode` for the `kubernetes` loader.
        contents: The content of each unencrypted file, by path. A token refresh modifies this content.
    """

    merged: Any
    contents: dict[str, Any]
    _saved: dict[str, Any]

    @classmethod
    def load(cls, paths: Iterable[str], decrypted: Mapping[str, str]) -> KubeconfigFiles:
        """Read and merge the files. `decrypted` maps the path of each encrypted file to its plaintext.

        Raises:
            CredentialError: A file was not decrypted or is not a kubeconfig.
            OSError: A file cannot be read.
            yaml.YAMLError: A file is not valid YAML.
            ConfigException: An entry has no name.
        """
        merged: dict[str, Any] = {section: [] for section in _SECTIONS}
        contents: dict[str, Any] = {}
        first_file = ""
        for path in paths:
            file = str(Path(path).expanduser())
            content = yaml.safe_load(read_plaintext(path, decrypted)) or {}
            if not isinstance(content, dict):
                raise CredentialError("the file is not a valid kubeconfig", subject=path, hint="check the path")
            first_file = first_file or file
            for section in _SECTIONS:
                for entry in content.get(section) or []:
                    node = ConfigNode(f"{file}/{section}", _with_absolute_paths(entry, file), file)
                    if all(node["name"] != existing["name"] for existing in merged[section]):
                        merged[section].append(node)
            for name, value in content.items():
                if name not in _SECTIONS and not merged.get(name):
                    merged[name] = value
            if path not in decrypted:
                contents[file] = content
        return cls(ConfigNode(first_file, merged, first_file), contents, copy.deepcopy(contents))

    def extract(self, path: str, names: Mapping[str, str]) -> str:
        """Return a YAML kubeconfig with only the named entries that the file at `path` contributes to the merge.

        `names` maps a section (`clusters`, `contexts` or `users`) to the name of the entry to keep.
        """
        file = str(Path(path).expanduser())
        content = {
            section: [
                node.value
                for node in self.merged.value[section]
                if node.path == file and str(as_dict(node.value).get("name")) == name
            ]
            for section, name in names.items()
        }
        return yaml.safe_dump(content)

    def save_changes(self) -> None:
        """Write modified files back to disk. Encrypted files are never overwritten."""
        for path, content in self.contents.items():
            if content != self._saved[path]:
                Path(path).write_text(yaml.safe_dump(content, default_flow_style=False))
                self._saved[path] = copy.deepcopy(content)


def read_plaintext(path: str, decrypted: Mapping[str, str]) -> str:
    """Return the content of a file, from `decrypted` if the file is encrypted."""
    if path in decrypted:
        return decrypted[path]
    text = Path(path).expanduser().read_text()
    if text.startswith(VAULT_HEADER):
        raise CredentialError(
            "the file is encrypted with ansible-vault and was not decrypted",
            subject=path,
            hint="pass the file as a task option over a local connection with the vault password, or decrypt the file",
        )
    return text


def reject_inline_kubeconfig(paths: Any) -> None:
    """Raise `CredentialError` if the value is kubeconfig content instead of a path. The error omits the value."""
    if (
        not isinstance(paths, str)
        or "\n" in paths
        or paths.lstrip().startswith("{")
        or any(len(path) > _MAX_PATH_LENGTH for path in paths.split(os.pathsep))
    ):
        raise CredentialError(
            "expected a file path (the value is hidden because it may contain credentials)",
            subject="kubeconfig",
            hint="write the kubeconfig to a file with mode 0600, optionally encrypted with ansible-vault,"
            " and pass its path",
        )


def _with_absolute_paths(entry: Any, file: str) -> Any:
    """Copy an entry and make its paths absolute. Nested values stay shared so that token refreshes can be saved."""
    directory = Path(file).absolute().parent

    def resolve(fields: Any, names: Iterable[str]) -> Any:
        if not isinstance(fields, dict):
            return fields
        return {name: str(directory / value) if name in names and value else value for name, value in fields.items()}

    if not isinstance(entry, dict):
        return entry
    resolved = {name: resolve(value, _PATH_FIELDS.get(name, ())) for name, value in entry.items()}
    user = resolved.get("user")
    plugin = user.get("exec") if isinstance(user, dict) else None
    # A command without a slash is looked up in PATH.
    if isinstance(plugin, dict) and "/" in str(plugin.get("command")):
        resolved["user"]["exec"] = resolve(plugin, ("command",))
    return resolved
