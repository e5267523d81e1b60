"""The README's install commands work as written for a new user, and the installed collection is complete."""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

import pytest

from local_cluster import Cluster
from tests.support.ansible_driver import ROOT
from tests.support.gitops import Repository
from tests.support.kube import Kube
from tests.support.objects import config_map

pytestmark = pytest.mark.long

MODULES = sorted(f"rendimiento.addons.{path.stem}" for path in (ROOT / "plugins/modules").glob("addon_*.py"))
PUBLISHED = {
    "CHANGELOG.md", "LICENSE", "README.md", "catalog", "changelogs", "docs", "meta", "playbooks", "plugins", "roles",
}  # fmt: skip
GENERATED = {"FILES.json", "MANIFEST.json"}


def readme_blocks() -> list[str]:
    """Return the shell blocks of the section "Install": installation, then usage."""
    section = (ROOT / "README.md").read_text().partition("\n## Install\n")[2].partition("\n## ")[0]
    return re.findall(r"^```sh\n(.*?)^```", section, re.MULTILINE | re.DOTALL)


@dataclass(frozen=True)
class User:
    """A user with a home directory, a checkout of the collection, and no Ansible settings."""

    home: Path
    checkout: Path

    @property
    def collection(self) -> Path:
        return self.home / ".ansible/collections/ansible_collections/rendimiento/addons"

    def shell(self, script: str, directory: Path) -> str:
        """Run the script, require every command to succeed, and return its standard output."""
        removed = ("ANSIBLE_", "PYTHON", "VIRTUAL_ENV", "XDG_CACHE_HOME", "COVERAGE_", "KUBECONFIG", "K8S_AUTH_")
        path = [entry for entry in os.get_exec_path() if not Path(entry).is_relative_to(sys.prefix)]
        environment = {name: value for name, value in os.environ.items() if not name.startswith(removed)} | {
            "HOME": str(self.home),
            "LC_ALL": "C.UTF-8",
            "NO_COLOR": "1",
            # A version manager's python3 shim may not work with another home directory.
            "PATH": os.pathsep.join([str(Path(sys.base_prefix, "bin")), *path]),
            "PIP_COMPILE": "false",
            # A new release of a dependency must not change the result for an unchanged commit.
            "PIP_CONSTRAINT": str(self.checkout / "requirements/demo.txt"),
            # Keep the pip configuration, which may name a mirror.
            "XDG_CONFIG_HOME": os.environ.get("XDG_CONFIG_HOME") or str(Path.home() / ".config"),
        }
        result = subprocess.run(
            ["bash", "-e", "-c", script],
            cwd=directory,
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
            timeout=900,
        )
        assert result.returncode == 0, f"{script}\n{result.stdout}{result.stderr}"
        # Ansible warns about the implicit localhost if there is no inventory.
        assert "WARNING]" not in re.sub(r".*(No inventory was parsed|hosts list is empty).*", "", result.stderr)
        return result.stdout

    def run(self, script: str) -> str:
        """Run the script in the home directory, in a new shell with the virtual environment activated."""
        return self.shell(f". ~/.venvs/addons/bin/activate\n{script}", self.home)


@pytest.fixture(scope="module")
def user() -> Iterator[User]:
    """Provide a user who ran the README's install commands in a copy of the checkout."""
    # Outside pytest's directories, so that the search for leaked secrets does not read the virtual environment.
    with tempfile.TemporaryDirectory() as directory:
        user = User(Path(directory, "home"), Path(directory, "checkout"))
        user.home.mkdir()
        files = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        for name in subprocess.check_output(files, cwd=ROOT, text=True).split("\0"):
            if (ROOT / name).is_file():
                (user.checkout / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(ROOT / name, user.checkout / name)
        # `make demo` leaves this symlink behind.
        link = user.checkout / "collections/ansible_collections/rendimiento/addons"
        link.parent.mkdir(parents=True)
        link.symlink_to("../../..")
        user.shell(readme_blocks()[0], user.checkout)
        yield user


def test_guide_has_same_install_commands_as_readme() -> None:
    assert readme_blocks()[0] in (ROOT / "docs/how-to/install.md").read_text()


def test_readme_commands_preview_and_sync_from_another_directory(user: User, cluster: Cluster, kube: Kube) -> None:
    (user.home / ".kube").mkdir()
    shutil.copy(cluster.kubeconfig, user.home / ".kube/config")
    repository = Repository(user.home / "gitops")
    repository.addon("installed", config_map("installed"), namespace="default")
    repository.commit()

    output = user.run(readme_blocks()[1])

    _, preview, sync = output.split("PLAY [")[1:]
    assert "ConfigMap default/installed (create, verified)" in preview
    assert re.search(r"^installed +Pending +1 ", preview, re.MULTILINE)
    assert re.search(r"^installed +Synced +1 ", sync, re.MULTILINE)
    assert kube.find("configmap", "installed", "default")


def test_running_install_commands_again_upgrades_collection(user: User) -> None:
    (user.checkout / "docs/new-page.md").write_text("# New page\n")

    user.shell(readme_blocks()[0], user.checkout)

    assert (user.collection / "docs/new-page.md").is_file()


def test_tarball_and_installation_contain_only_published_files(user: User) -> None:
    user.run(f"ansible-galaxy collection build {shlex.quote(str(user.checkout))} --output-path build")

    (artifact,) = (user.home / "build").iterdir()
    with tarfile.open(artifact) as tarball:
        paths = [PurePosixPath(name) for name in tarball.getnames()]
    assert {path.parts[0] for path in paths} == PUBLISHED | GENERATED
    assert {path.name for path in user.collection.iterdir()} == PUBLISHED | GENERATED
    assert not [path for path in paths if any(part.startswith((".", "__pycache__")) for part in path.parts)]
    assert not [path for path in paths if path.suffix in (".pyc", ".gz", ".log", ".retry")]


def test_ansible_doc_shows_every_installed_module_and_role(user: User) -> None:
    pages = json.loads(user.run(f"ansible-doc --json {' '.join(MODULES)}"))

    assert sorted(pages) == MODULES
    for page in pages.values():
        assert Path(page["doc"]["filename"]).resolve().is_relative_to(user.collection.resolve())
        assert page["examples"] and page["return"]
    assert user.run(f"ansible-doc {' '.join(MODULES)}").count("> MODULE rendimiento.addons.") == len(MODULES)
    assert "addon_repo" in user.run("ansible-doc --type role rendimiento.addons.addon")
