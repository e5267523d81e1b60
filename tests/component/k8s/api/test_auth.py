"""Resolve credentials from merged kubeconfigs, encrypted files and credential plugins."""

from __future__ import annotations

import base64
import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import kubernetes.config.incluster_config
import pytest
import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import CredentialError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.connection import save_credentials
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import RunDirectory
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import (
    ConnectionOptions,
    Credential,
    resolve_credentials,
)
from tests.component.k8s.api.kubeconfigs import TOKEN, make_kubeconfig, resolve_error, write_file
from tests.support.fake_run import FakeRun
from tests.support.loopback import Exchange, LoopbackServer

pytestmark = pytest.mark.usefixtures("clean_environment")

ROOT = Path(__file__).parents[4]
VAULT_CONTENT = "$ANSIBLE_VAULT;1.1;AES256\n6231\n"


# Merged kubeconfigs


@pytest.fixture
def files(tmp_path: Path) -> dict[str, Path]:
    """Write kubeconfigs in separate directories, with certificates next to them. Two define the same names."""
    for directory, names in {"c": ["ca.crt"], "u": ["u.crt", "u.key"]}.items():
        for name in names:
            write_file(tmp_path / directory / name, f"{name} of {directory}")
    server = "https://10.0.0.1:6443"
    return {
        "c": write_file(
            tmp_path / "c/c.yaml",
            {"clusters": [{"name": "c", "cluster": {"server": server, "certificate-authority": "ca.crt"}}]},
        ),
        "missing": tmp_path / "missing.yaml",
        "empty": write_file(tmp_path / "empty.yaml", ""),
        "comment": write_file(tmp_path / "comment.yaml", "# later\n"),
        "x": write_file(
            tmp_path / "x/x.yaml",
            {
                "current-context": "x",
                "contexts": [
                    {"name": "x", "context": {"cluster": "c", "user": "u", "namespace": "of-x"}},
                    {"name": "other", "context": {"cluster": "c", "user": "u", "namespace": "of-other"}},
                ],
            },
        ),
        "u": write_file(
            tmp_path / "u/u.yaml",
            {"users": [{"name": "u", "user": {"client-certificate": "u.crt", "client-key": "u.key"}}]},
        ),
        "conflicting": write_file(
            tmp_path / "conflicting.yaml",
            {
                "current-context": "other",
                "clusters": [
                    {"name": "c", "cluster": {"server": "https://10.0.0.2", "tls-server-name": "conflicting"}}
                ],
                "users": [{"name": "u", "user": {"token": TOKEN}}],
                "contexts": [{"name": "other", "context": {"cluster": "c", "user": "u"}}],
            },
        ),
        "no-context": write_file(tmp_path / "no-context.yaml", {"current-context": ""}),
    }


def resolve_with_kubectl(kubectl: Path, context: str = "") -> dict[str, Any]:
    """Return the cluster, user and context that kubectl selects, with the field names of `Credential`."""
    command = [str(kubectl), "config", "view", "--minify", "--flatten", "--output=json"]
    output = subprocess.run([*command, f"--context={context}"], capture_output=True, text=True, check=True).stdout
    view = json.loads(output)
    cluster, user = view["clusters"][0]["cluster"], view["users"][0]["user"]

    def decoded(entry: dict[str, Any], name: str) -> str | None:
        return base64.b64decode(entry[name]).decode() if name in entry else None

    return {
        "host": cluster["server"],
        "ca_data": decoded(cluster, "certificate-authority-data"),
        "tls_server_name": cluster.get("tls-server-name"),
        "client_certificate": decoded(user, "client-certificate-data"),
        "client_key": decoded(user, "client-key-data"),
        # kubectl redacts the token.
        "token": f"Bearer {TOKEN}" if "token" in user else None,
        "context": context or view["current-context"],
    }


def comparable_fields(credential: Credential) -> dict[str, Any]:
    names = ("host", "ca_data", "tls_server_name", "client_certificate", "client_key", "token", "context")
    return {name: getattr(credential, name) for name in names}


@pytest.mark.parametrize("context", ["", "other"])
@pytest.mark.parametrize(
    "order",
    ["c missing x u", "u x c", "empty c comment x u", "c x u conflicting", "conflicting c x u", "x conflicting u c",
     "no-context c x u", "no-context conflicting c x u"],
)  # fmt: skip
@pytest.mark.case("B59")
def test_merges_kubeconfigs_like_kubectl(
    order: str,
    context: str,
    files: dict[str, Path],
    binary_paths: dict[str, Path],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The namespace of the context is ignored, because every definition sets its own."""
    monkeypatch.setenv("KUBECONFIG", ":".join(str(files[name]) for name in order.split()))
    (tmp_path / "elsewhere").mkdir()
    monkeypatch.chdir(tmp_path / "elsewhere")
    assert comparable_fields(resolve_credentials(ConnectionOptions(context=context))) == resolve_with_kubectl(
        binary_paths["kubectl"], context
    )


@pytest.mark.case("B59")
def test_kubeconfig_paths_may_be_relative_to_working_directory(
    files: dict[str, Path], binary_paths: dict[str, Path], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBECONFIG", "c/c.yaml:missing.yaml:x/x.yaml:u/u.yaml")
    assert comparable_fields(resolve_credentials(ConnectionOptions())) == resolve_with_kubectl(binary_paths["kubectl"])


@pytest.fixture
def pod(clean_environment: None, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Simulate a pod with a service account."""
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "10.96.0.1")
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", "443")
    token, ca_cert = (
        write_file(tmp_path / "pod/token", "pod-token"),
        write_file(tmp_path / "pod/ca.crt", "CA of the pod"),
    )
    monkeypatch.setattr(kubernetes.config.incluster_config, "SERVICE_TOKEN_FILENAME", str(token))
    monkeypatch.setattr(kubernetes.config.incluster_config, "SERVICE_CERT_FILENAME", str(ca_cert))


@pytest.mark.usefixtures("pod")
@pytest.mark.case("B59")
def test_explicit_configuration_overrides_in_cluster_credentials(
    files: dict[str, Path], monkeypatch: pytest.MonkeyPatch
) -> None:
    paths = ":".join(str(files[name]) for name in ("c", "x", "u"))
    assert resolve_credentials(ConnectionOptions()).token == "Bearer pod-token"
    assert resolve_credentials(ConnectionOptions(host="https://10.0.0.9", api_key="x")).host == "https://10.0.0.9"
    monkeypatch.setenv("KUBECONFIG", str(files["conflicting"]))
    assert resolve_credentials(ConnectionOptions()).host == "https://10.0.0.2"
    credential = resolve_credentials(ConnectionOptions(kubeconfig=paths))
    assert (credential.host, credential.client_key) == ("https://10.0.0.1:6443", "u.key of u")


@pytest.mark.usefixtures("pod")
@pytest.mark.parametrize("source", ["option", "variable"])
@pytest.mark.parametrize("content", [None, "", "{", "a string", "current-context: nowhere", "contexts: 5"])
@pytest.mark.case("B59")
def test_invalid_kubeconfig_does_not_fall_back_to_in_cluster_credentials(
    content: str | None, source: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "kubeconfig"
    if content is not None:
        write_file(path, content)
    if source == "variable":
        monkeypatch.setenv("KUBECONFIG", str(path))
    error = resolve_error(**({"kubeconfig": str(path)} if source == "option" else {}))
    assert isinstance(error, CredentialError)
    assert str(path) in str(error)


# Inline secrets, encrypted files and temporary files


CONTENT = {"users": [{"name": "u", "user": {"token": TOKEN}}]}


@pytest.mark.parametrize(
    "content",
    [str(CONTENT), json.dumps(CONTENT), yaml.safe_dump(CONTENT), f"  {json.dumps(CONTENT)}",
     base64.b64encode(yaml.safe_dump({**CONTENT, "filler": "x" * 900}).encode()).decode()],
)  # fmt: skip
@pytest.mark.parametrize("source", ["option", "variable"])
@pytest.mark.case("B61")
def test_kubeconfig_content_given_as_path_is_rejected_and_not_printed(
    content: str, source: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    if source == "variable":
        monkeypatch.setenv("KUBECONFIG", content)
    error = resolve_error(**({"kubeconfig": content} if source == "option" else {}))
    assert str(error) == (
        "kubeconfig: expected a file path (the value is hidden because it may contain credentials). Write the "
        "kubeconfig to a file with mode 0600, optionally encrypted with ansible-vault, and pass its path."
    )


@pytest.mark.case("B61")
def test_reports_vault_file_that_was_not_decrypted(tmp_path: Path) -> None:
    encrypted = str(write_file(tmp_path / "encrypted", VAULT_CONTENT))
    plain = make_kubeconfig(None, **{"certificate-authority": encrypted})
    for options in (
        {"kubeconfig": encrypted},
        {"kubeconfig": f"{write_file(tmp_path / 'empty', '')}:{encrypted}"},
        {"host": "https://10.0.0.1", "api_key": "x", "ca_cert": encrypted},
        {"host": "https://10.0.0.1", "client_cert": encrypted},
        {"kubeconfig": str(write_file(tmp_path / "plain", plain))},
    ):
        error = resolve_error(**options)
        assert error.subject == encrypted
        assert error.message == "the file is encrypted with ansible-vault and was not decrypted"


@pytest.mark.case("B61")
def test_decrypted_files_are_used_without_writing_them(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    encrypted = write_file(tmp_path / "vaulted/kubeconfig", VAULT_CONTENT)
    write_file(tmp_path / "vaulted/ca.crt", "relative CA")
    plain = make_kubeconfig(None, **{"certificate-authority": "ca.crt"})
    monkeypatch.chdir(tmp_path)
    options = ConnectionOptions(
        kubeconfig=str(encrypted),
        client_cert="cert",
        client_key="key",
        decrypted={str(encrypted): yaml.safe_dump(plain), "cert": "CERT", "key": "KEY"},
    )
    credential = resolve_credentials(options)
    assert (credential.host, credential.ca_data) == ("https://10.0.0.1", "relative CA")
    assert (credential.client_certificate, credential.client_key) == ("CERT", "KEY")
    assert encrypted.read_text().startswith("$ANSIBLE_VAULT")
    assert "swordfish" not in repr(options)


@pytest.mark.case("B61")
def test_credential_files_are_private_and_removed_after_crash(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Kill a process while its credential plugin runs. The next run removes the files it wrote."""
    encoded = base64.b64encode(b"KEY swordfish").decode()
    user = {"client-certificate-data": encoded, "client-key-data": encoded, **plugin_user("sleep", "60")}
    content = make_kubeconfig(user, **{"certificate-authority-data": encoded})
    path, runtime = write_file(tmp_path / "kubeconfig", content), tmp_path / "runtime"
    monkeypatch.setenv("TMPDIR", str(tmp_path / "runtime"))
    code = (
        "import sys\n"
        "from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api import auth\n"
        "auth.resolve_credentials(auth.ConnectionOptions(kubeconfig=sys.argv[1]))\n"
    )
    environment = os.environ | {"PYTHONPATH": str(ROOT / "collections")}
    process = subprocess.Popen([sys.executable, "-c", code, str(path)], env=environment, start_new_session=True)
    deadline = time.monotonic() + 30
    while not _has_sleeping_child(process.pid):
        assert time.monotonic() < deadline
        time.sleep(0.05)
    os.killpg(process.pid, signal.SIGKILL)
    process.wait()
    leftovers = list(runtime.rglob("*"))
    assert leftovers
    assert [path for path in [*leftovers, *runtime.iterdir()] if path.stat().st_mode & 0o077] == []

    run_directory = RunDirectory.create(os.getpid())
    assert list(runtime.iterdir()) == [run_directory.path]


def _has_sleeping_child(process: int) -> bool:
    children = Path(f"/proc/{process}/task/{process}/children").read_text().split()
    return any("sleep" in Path(f"/proc/{child}/comm").read_text() for child in children)


# Credential plugins


def plugin_user(command: str, *args: str) -> dict[str, Any]:
    """Return a kubeconfig user that runs this command as its credential plugin."""
    plugin = {"apiVersion": "client.authentication.k8s.io/v1", "command": command, "args": list(args)}
    return {"exec": {**plugin, "interactiveMode": "Never"}}


def plugin_kubeconfig(directory: Path, command: str, *args: str) -> str:
    return str(write_file(directory / "kubeconfig", make_kubeconfig(plugin_user(command, *args))))


def plugin_output(**status: str) -> str:
    return json.dumps({"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": status})


def from_plugin(directory: Path, **status: str) -> Credential:
    path = plugin_kubeconfig(directory, "echo", plugin_output(**status))
    return resolve_credentials(ConnectionOptions(kubeconfig=path))


def test_credential_plugin_provides_token(tmp_path: Path) -> None:
    credential = from_plugin(tmp_path, token="plugin-token", expirationTimestamp="2030-01-01T00:00:00Z")

    assert (credential.token, credential.expires_at) == ("Bearer plugin-token", 1893456000.0)


def test_credential_plugin_provides_certificate(tmp_path: Path) -> None:
    credential = from_plugin(tmp_path, clientCertificateData="CERT", clientKeyData="KEY")

    assert (credential.client_certificate, credential.client_key) == ("CERT", "KEY")


def test_failed_credential_plugin_reports_last_error_line(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    path = plugin_kubeconfig(tmp_path, "sh", "-c", "printf 'Usage: …\\nThe SSO session has expired.\\n' >&2; exit 1")

    error = resolve_error(kubeconfig=path)

    assert isinstance(error, CredentialError)
    assert error.subject == f'{path}, context "x"'
    assert error.message == 'credential plugin "sh" failed: The SSO session has expired'
    assert capfd.readouterr() == ("", "")


def test_reports_missing_credential_plugin(tmp_path: Path) -> None:
    assert resolve_error(kubeconfig=plugin_kubeconfig(tmp_path, "no-such-plugin")).message == (
        "credential plugin \"no-such-plugin\" failed: [Errno 2] No such file or directory: 'no-such-plugin'"
    )


# Stored connection options


def make_encrypted_options(directory: Path, contents: dict[str, Any], **options: Any) -> ConnectionOptions:
    """Return options for vault-encrypted kubeconfigs, as the action plugin builds them."""
    decrypted = {
        str(write_file(directory / name, VAULT_CONTENT)): yaml.safe_dump(config) for name, config in contents.items()
    }
    return ConnectionOptions(kubeconfig=os.pathsep.join(decrypted), decrypted=decrypted, **options)


def with_production_context(config: dict[str, Any]) -> dict[str, Any]:
    config["clusters"].append({"name": "prod", "cluster": {"server": "https://production.test"}})
    config["users"].append({"name": "prod", "user": {"token": "production-token"}})
    config["contexts"].append({"name": "prod", "context": {"cluster": "prod", "user": "prod"}})
    return config


@pytest.mark.parametrize("user", [{"tokenFile": "token"}, plugin_user("./plugin")], ids=["token-file", "plugin"])
@pytest.mark.parametrize("layout", ["one-file", "several-files"])
@pytest.mark.case("B61")
def test_run_directory_omits_other_contexts_and_credentials_still_renew(
    user: dict[str, Any], layout: str, tmp_path: Path
) -> None:
    def issue_token(token: str) -> None:
        write_file(tmp_path / "users/token", token)
        write_file(tmp_path / "users/plugin", f"#!/bin/sh\necho '{plugin_output(token=token)}'\n").chmod(0o700)

    def respond(exchange: Exchange) -> None:
        exchange.reply(200 if exchange.headers["Authorization"] == "Bearer new" else 401, b"{}", "application/json")

    with LoopbackServer(respond) as server:
        config = with_production_context(make_kubeconfig(user, server=server.url))
        contents = {"users/config": config}
        if layout == "several-files":
            contents = {
                "users/config": {"users": config.pop("users")},
                "clusters/config": config,
                # The first file already defines this user, so the entry is unused.
                "shadowed/config": {"users": [{"name": "u", "user": {"token": "production-token"}}]},
            }
        options = make_encrypted_options(tmp_path, contents)
        run = FakeRun(tmp_path / "run")
        session = run.run.connection
        issue_token("old")
        save_credentials(run.directory, resolve_credentials(options), options, b"key")
        paths = [path for path in run.directory.path.rglob("*") if path.is_file()]
        assert [path.name for path in paths if "production" in path.read_text()] == []

        issue_token("new")
        assert session.caller_client.get("/version").status == 200


@pytest.mark.parametrize("context", [None, "other"])
@pytest.mark.parametrize("encrypted", ["c x u conflicting", "x", "c u", "conflicting", ""])
@pytest.mark.parametrize("order", ["c missing x u conflicting", "conflicting c x u"])
def test_minified_options_resolve_to_same_credentials(
    order: str, encrypted: str, context: str | None, files: dict[str, Path], monkeypatch: pytest.MonkeyPatch
) -> None:
    root = files["missing"].parent
    monkeypatch.chdir(root)
    paths = {name: str(path.relative_to(root)) for name, path in files.items()}
    decrypted = {paths[name]: files[name].read_text() for name in encrypted.split()}
    for path in decrypted:
        Path(path).write_text(VAULT_CONTENT)
    options = ConnectionOptions(
        kubeconfig=os.pathsep.join(paths[name] for name in order.split()),
        context=context,
        ca_cert="encrypted-ca",
        decrypted={**decrypted, "encrypted-ca": "CA"},
    )

    assert resolve_credentials(options.minified()) == resolve_credentials(options)


def test_minified_options_keep_context_selected_by_option(tmp_path: Path) -> None:
    options = make_encrypted_options(tmp_path, {"config": with_production_context(make_kubeconfig())}, context="prod")

    minified = options.minified()

    assert TOKEN not in str(minified.decrypted)
    assert resolve_credentials(minified).token == "Bearer production-token"
