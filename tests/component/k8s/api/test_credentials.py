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

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError, CredentialError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import RunDirectory
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import AccessOptions, Credential, resolve

pytestmark = pytest.mark.usefixtures("clean_environment")

ROOT = Path(__file__).parents[4]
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


# Merged kubeconfigs


@pytest.fixture
def files(tmp_path: Path) -> dict[str, Path]:
    """Write kubeconfigs in separate directories, with certificates next to them. Two define the same names."""
    for folder, names in {"c": ["ca.crt"], "u": ["u.crt", "u.key"]}.items():
        for name in names:
            write(tmp_path / folder / name, f"{name} of {folder}")
    server = "https://10.0.0.1:6443"
    return {
        "c": write(
            tmp_path / "c/c.yaml",
            {"clusters": [{"name": "c", "cluster": {"server": server, "certificate-authority": "ca.crt"}}]},
        ),
        "missing": tmp_path / "missing.yaml",
        "empty": write(tmp_path / "empty.yaml", ""),
        "comment": write(tmp_path / "comment.yaml", "# later\n"),
        "x": write(
            tmp_path / "x/x.yaml",
            {
                "current-context": "x",
                "contexts": [
                    {"name": "x", "context": {"cluster": "c", "user": "u", "namespace": "of-x"}},
                    {"name": "other", "context": {"cluster": "c", "user": "u", "namespace": "of-other"}},
                ],
            },
        ),
        "u": write(
            tmp_path / "u/u.yaml",
            {"users": [{"name": "u", "user": {"client-certificate": "u.crt", "client-key": "u.key"}}]},
        ),
        "rival": write(
            tmp_path / "rival.yaml",
            {
                "current-context": "other",
                "clusters": [{"name": "c", "cluster": {"server": "https://10.0.0.2", "tls-server-name": "rival"}}],
                "users": [{"name": "u", "user": {"token": TOKEN}}],
                "contexts": [{"name": "other", "context": {"cluster": "c", "user": "u"}}],
            },
        ),
        "undecided": write(tmp_path / "undecided.yaml", {"current-context": ""}),
    }


def as_kubectl_sees_it(kubectl: Path, context: str = "") -> dict[str, Any]:
    """Return the cluster, user and context that kubectl selects, with the field names of ``Credential``."""
    command = [str(kubectl), "config", "view", "--minify", "--flatten", "--output=json"]
    output = subprocess.run([*command, f"--context={context}"], capture_output=True, text=True, check=True).stdout
    view = json.loads(output)
    cluster, user = view["clusters"][0]["cluster"], view["users"][0]["user"]

    def decoded(entry: dict[str, Any], name: str) -> str | None:
        return base64.b64decode(entry[name]).decode() if name in entry else None

    return {
        "host": cluster["server"],
        "ca": decoded(cluster, "certificate-authority-data"),
        "tls_server_name": cluster.get("tls-server-name"),
        "client_certificate": decoded(user, "client-certificate-data"),
        "client_key": decoded(user, "client-key-data"),
        # kubectl redacts the token.
        "token": f"Bearer {TOKEN}" if "token" in user else None,
        "context": context or view["current-context"],
    }


def as_we_see_it(credential: Credential) -> dict[str, Any]:
    names = ("host", "ca", "tls_server_name", "client_certificate", "client_key", "token", "context")
    return {name: getattr(credential, name) for name in names}


@pytest.mark.parametrize("context", ["", "other"])
@pytest.mark.parametrize(
    "order",
    ["c missing x u", "u x c", "empty c comment x u", "c x u rival", "rival c x u", "x rival u c", "undecided c x u",
     "undecided rival c x u"],
)  # fmt: skip
@pytest.mark.case("B59")
def test_merges_kubeconfigs_like_kubectl(
    order: str,
    context: str,
    files: dict[str, Path],
    programs: dict[str, Path],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The namespace of the context is ignored, because every definition sets its own."""
    monkeypatch.setenv("KUBECONFIG", ":".join(str(files[name]) for name in order.split()))
    (tmp_path / "elsewhere").mkdir()
    monkeypatch.chdir(tmp_path / "elsewhere")
    assert as_we_see_it(resolve(AccessOptions(context=context))) == as_kubectl_sees_it(programs["kubectl"], context)


@pytest.mark.case("B59")
def test_kubeconfig_paths_may_be_relative_to_working_directory(
    files: dict[str, Path], programs: dict[str, Path], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBECONFIG", "c/c.yaml:missing.yaml:x/x.yaml:u/u.yaml")
    assert as_we_see_it(resolve(AccessOptions())) == as_kubectl_sees_it(programs["kubectl"])


@pytest.fixture
def pod(clean_environment: None, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Simulate a pod with a service account."""
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "10.96.0.1")
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", "443")
    token, authority = write(tmp_path / "pod/token", "pod-token"), write(tmp_path / "pod/ca.crt", "CA of the pod")
    monkeypatch.setattr(kubernetes.config.incluster_config, "SERVICE_TOKEN_FILENAME", str(token))
    monkeypatch.setattr(kubernetes.config.incluster_config, "SERVICE_CERT_FILENAME", str(authority))


@pytest.mark.usefixtures("pod")
@pytest.mark.case("B59")
def test_explicit_configuration_overrides_in_cluster_credentials(
    files: dict[str, Path], monkeypatch: pytest.MonkeyPatch
) -> None:
    given = ":".join(str(files[name]) for name in ("c", "x", "u"))
    assert resolve(AccessOptions()).token == "Bearer pod-token"
    assert resolve(AccessOptions(host="https://10.0.0.9", api_key="x")).host == "https://10.0.0.9"
    monkeypatch.setenv("KUBECONFIG", str(files["rival"]))
    assert resolve(AccessOptions()).host == "https://10.0.0.2"
    credential = resolve(AccessOptions(kubeconfig=given))
    assert (credential.host, credential.client_key) == ("https://10.0.0.1:6443", "u.key of u")


@pytest.mark.usefixtures("pod")
@pytest.mark.parametrize("way", ["option", "variable"])
@pytest.mark.parametrize("content", [None, "", "{", "just text", "current-context: nowhere", "contexts: 5"])
@pytest.mark.case("B59")
def test_invalid_kubeconfig_does_not_fall_back_to_in_cluster_credentials(
    content: str | None, way: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "kubeconfig"
    if content is not None:
        write(path, content)
    if way == "variable":
        monkeypatch.setenv("KUBECONFIG", str(path))
    error = rejection(**({"kubeconfig": str(path)} if way == "option" else {}))
    assert isinstance(error, CredentialError)
    assert str(path) in str(error)


# Inline secrets, encrypted files and temporary files


CONTENT = {"users": [{"name": "u", "user": {"token": TOKEN}}]}


@pytest.mark.parametrize(
    "content",
    [str(CONTENT), json.dumps(CONTENT), yaml.safe_dump(CONTENT), f"  {json.dumps(CONTENT)}",
     base64.b64encode(yaml.safe_dump({**CONTENT, "filler": "x" * 900}).encode()).decode()],
)  # fmt: skip
@pytest.mark.parametrize("way", ["option", "variable"])
@pytest.mark.case("B61")
def test_kubeconfig_content_given_as_path_is_rejected_and_not_printed(
    content: str, way: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    if way == "variable":
        monkeypatch.setenv("KUBECONFIG", content)
    error = rejection(**({"kubeconfig": content} if way == "option" else {}))
    assert str(error) == (
        "kubeconfig: expected the path of a file, and got something else, which is not shown. Write the kubeconfig to "
        "a file with mode 0600, which ansible-vault may encrypt, and give its path."
    )


@pytest.mark.case("B61")
def test_reports_vault_file_that_was_not_decrypted(tmp_path: Path) -> None:
    encrypted = str(write(tmp_path / "encrypted", "$ANSIBLE_VAULT;1.1;AES256\n6231\n"))
    plain = {
        "current-context": "x",
        "clusters": [{"name": "c", "cluster": {"server": "https://10.0.0.1", "certificate-authority": encrypted}}],
        "users": [{"name": "u", "user": {"token": TOKEN}}],
        "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
    }
    for options in (
        {"kubeconfig": encrypted},
        {"kubeconfig": f"{write(tmp_path / 'empty', '')}:{encrypted}"},
        {"host": "https://10.0.0.1", "api_key": "x", "ca_cert": encrypted},
        {"host": "https://10.0.0.1", "client_cert": encrypted},
        {"kubeconfig": str(write(tmp_path / "plain", plain))},
    ):
        error = rejection(**options)
        assert error.subject == encrypted
        assert error.message == "is encrypted with ansible-vault, and was not decrypted"


@pytest.mark.case("B61")
def test_decrypted_files_are_used_without_writing_them(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    encrypted = write(tmp_path / "vaulted/kubeconfig", "$ANSIBLE_VAULT;1.1;AES256\n6231\n")
    write(tmp_path / "vaulted/ca.crt", "CA beside it")
    plain = {
        "current-context": "x",
        "clusters": [{"name": "c", "cluster": {"server": "https://10.0.0.1", "certificate-authority": "ca.crt"}}],
        "users": [{"name": "u", "user": {"token": TOKEN}}],
        "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
    }
    monkeypatch.chdir(tmp_path)
    options = AccessOptions(
        kubeconfig=str(encrypted),
        client_cert="cert",
        client_key="key",
        decrypted={str(encrypted): yaml.safe_dump(plain), "cert": "CERT", "key": "KEY"},
    )
    credential = resolve(options)
    assert (credential.host, credential.ca) == ("https://10.0.0.1", "CA beside it")
    assert (credential.client_certificate, credential.client_key) == ("CERT", "KEY")
    assert encrypted.read_text().startswith("$ANSIBLE_VAULT")
    assert "swordfish" not in repr(options)


@pytest.mark.case("B61")
def test_credential_files_are_private_and_removed_after_crash(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Kill a process while its credential plugin runs. The next run removes the files it wrote."""
    encoded = base64.b64encode(b"KEY swordfish").decode()
    program = {"apiVersion": "client.authentication.k8s.io/v1", "command": "sleep", "args": ["60"]}
    user = {"client-certificate-data": encoded, "client-key-data": encoded}
    content = {
        "current-context": "x",
        "clusters": [{"name": "c", "cluster": {"server": "https://10.0.0.1", "certificate-authority-data": encoded}}],
        "users": [{"name": "u", "user": {**user, "exec": {**program, "interactiveMode": "Never"}}}],
        "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
    }
    path, runtime = write(tmp_path / "kubeconfig", content), tmp_path / "runtime"
    monkeypatch.setenv("TMPDIR", str(tmp_path / "runtime"))
    code = (
        "import sys\n"
        "from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api import auth as access\n"
        "access.resolve(access.AccessOptions(kubeconfig=sys.argv[1]))\n"
    )
    environment = os.environ | {"PYTHONPATH": str(ROOT / "collections")}
    process = subprocess.Popen([sys.executable, "-c", code, str(path)], env=environment, start_new_session=True)
    deadline = time.monotonic() + 30
    while not _asleep(process.pid):
        assert time.monotonic() < deadline
        time.sleep(0.05)
    os.killpg(process.pid, signal.SIGKILL)
    process.wait()
    left = list(runtime.rglob("*"))
    assert left
    assert [path for path in [*left, *runtime.iterdir()] if path.stat().st_mode & 0o077] == []

    made = RunDirectory.create(os.getpid())
    assert list(runtime.iterdir()) == [made.path]


def _asleep(process: int) -> bool:
    children = Path(f"/proc/{process}/task/{process}/children").read_text().split()
    return any("sleep" in Path(f"/proc/{child}/comm").read_text() for child in children)


# Credential plugins


def plugin_kubeconfig(directory: Path, command: str, *args: str) -> str:
    """Write a kubeconfig whose user runs this command as its credential plugin."""
    plugin = {"apiVersion": "client.authentication.k8s.io/v1", "command": command, "args": list(args)}
    content = {
        "current-context": "dev",
        "clusters": [{"name": "c", "cluster": {"server": "https://10.0.0.1:6443"}}],
        "users": [{"name": "u", "user": {"exec": {**plugin, "interactiveMode": "Never"}}}],
        "contexts": [{"name": "dev", "context": {"cluster": "c", "user": "u"}}],
    }
    return str(write(directory / "kubeconfig", content))


def from_plugin(directory: Path, **status: str) -> Credential:
    output = json.dumps({"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": status})
    return resolve(AccessOptions(kubeconfig=plugin_kubeconfig(directory, "echo", output)))


def test_credential_plugin_provides_token(tmp_path: Path) -> None:
    credential = from_plugin(tmp_path, token="plugin-token", expirationTimestamp="2030-01-01T00:00:00Z")

    assert (credential.token, credential.expires) == ("Bearer plugin-token", 1893456000.0)


def test_credential_plugin_provides_certificate(tmp_path: Path) -> None:
    credential = from_plugin(tmp_path, clientCertificateData="CERT", clientKeyData="KEY")

    assert (credential.client_certificate, credential.client_key) == ("CERT", "KEY")


def test_failed_credential_plugin_reports_last_error_line(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    path = plugin_kubeconfig(tmp_path, "sh", "-c", "printf 'Usage: …\\nThe SSO session has expired.\\n' >&2; exit 1")

    error = rejection(kubeconfig=path)

    assert isinstance(error, CredentialError)
    assert error.subject == f'{path}, context "dev"'
    assert error.message == 'the login program "sh" failed: The SSO session has expired'
    assert capfd.readouterr() == ("", "")


def test_reports_missing_credential_plugin(tmp_path: Path) -> None:
    assert rejection(kubeconfig=plugin_kubeconfig(tmp_path, "no-such-login")).message == (
        "the login program \"no-such-login\" failed: [Errno 2] No such file or directory: 'no-such-login'"
    )
