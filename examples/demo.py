"""Sync, install, change and uninstall the example add-ons on a local Kubernetes control plane, and run a storm.

Run it with `make demo`. The cluster and the repository stay in .local/demo until you run `make demo-down`.
"""

from __future__ import annotations

import argparse
import functools
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import threading
import time
from collections.abc import Sequence
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
DEMO = ROOT / ".local" / "demo"
CLUSTER = DEMO / "cluster"
KUBECONFIG = CLUSTER / "kubeconfig"
REPOSITORY = DEMO / "gitops"
BINARIES = DEMO / "bin"
CHARTS = DEMO / "charts"
CHARTS_PORT = 8879  # Must match catalog/certificates.yaml.
VARIABLES = DEMO / "variables.json"

EVERYTHING = re.compile("")
NOTHING = re.compile("(?!)")
# Ansible's task headers and recap, which would distract from the collection's output.
ANSIBLE_LINES = r"(PLAY|TASK|RUNNING HANDLER) \[|PLAY RECAP|(changed|included|ok): |localhost +:|$"
# After the first preview, also hide the line that names the cluster, and the apply order.
VERBOSE_LINES = re.compile(ANSIBLE_LINES + r"|/.* at [0-9a-f]{12}, cluster |\S+: layer \d")

Command = Sequence[str | Path]


class StepError(Exception):
    """A step failed, so the demo cannot continue."""

    def __init__(self, exit_code: int, message: str) -> None:
        super().__init__(message)
        self.exit_code = exit_code


class ChartHandler(SimpleHTTPRequestHandler):
    """A file server for the chart repository."""

    def log_message(self, format: str, *_: object) -> None:
        """Do not log requests."""


def build_environment() -> dict[str, str]:
    """Return the environment without the user's Ansible, Kubernetes, Helm and git settings."""
    prefixes = ("ANSIBLE_", "GIT_", "HELM_", "K8S_AUTH_", "KUBECONFIG", "PYTHONPATH")
    return {name: value for name, value in os.environ.items() if not name.startswith(prefixes)} | {
        "ANSIBLE_CONFIG": str(ROOT / "ansible-dev.cfg"),
        "ANSIBLE_DISPLAY_SKIPPED_HOSTS": "false",
        "ANSIBLE_NOCOLOR": "true",
        "GIT_CONFIG_GLOBAL": os.devnull,
        "GIT_CONFIG_NOSYSTEM": "1",
        "KUBECONFIG": str(KUBECONFIG),
    }


def format_command(command: Command) -> str:
    """Format a command as a user would type it in the checkout."""
    binary, *arguments = (str(word).replace(f"{ROOT}/", "") for word in command)
    return shlex.join([Path(binary).name if binary.startswith("/") else binary, *arguments])


def print_heading(title: str) -> None:
    """Print the title of a step."""
    print(f"\n== {title}", flush=True)


def run(command: Command, *, hidden: re.Pattern[str] = EVERYTHING, expected: str = "") -> str:
    """Run a command, stream its output, and return the output.

    Lines that match `hidden` are printed only if the command fails.

    Raises:
        StepError: The command failed, or its output does not match `expected`.
    """
    print(f"$ {format_command(command)}", flush=True)
    lines = []
    with subprocess.Popen(
        command,
        cwd=ROOT,
        env=build_environment(),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors="replace",
    ) as process:
        assert process.stdout
        for line in process.stdout:
            lines.append(line)
            if not hidden.match(line):
                print(f"  {line}", end="", flush=True)
    output = "".join(lines)
    if process.returncode or not re.search(expected, output):
        print(f"\nFull output:\n{output}", flush=True)
        problem = f"exited with code {process.returncode}" if process.returncode else f"did not print {expected!r}"
        raise StepError(process.returncode or 1, f"{Path(command[0]).name} {problem}")
    return output


def playbook(name: str, *options: str, hidden: re.Pattern[str] = VERBOSE_LINES, expected: str = "") -> str:
    """Run a playbook of the collection with the demo's variables."""
    binary = str(Path(sys.executable).parent / "ansible-playbook")
    command = [binary, f"rendimiento.addons.{name}", "-e", f"@{VARIABLES}", *options]
    return run(command, hidden=hidden, expected=expected)


def local_cluster(*arguments: str | Path) -> str:
    """Run a `local_cluster` command and return its output."""
    command = [sys.executable, "-m", "local_cluster", *arguments]
    return subprocess.run(
        command, cwd=ROOT, env=build_environment(), check=True, stdout=subprocess.PIPE, text=True
    ).stdout


def git(*arguments: str) -> None:
    """Run git in the demo's repository."""
    subprocess.run(["git", "-C", REPOSITORY, *arguments], env=build_environment(), check=True)


def commit(message: str) -> None:
    """Commit all changes."""
    git("add", "--all")
    git("commit", "--quiet", "--message", message)
    print(f"  committed: {message}", flush=True)


def edit(file: str, old: str, new: str) -> None:
    """Replace a string in a file of the repository."""
    path = REPOSITORY / file
    text = path.read_text()
    if old not in text:
        raise StepError(1, f"{file} does not contain {old!r}")
    path.write_text(text.replace(old, new))
    print(f"  {file}: {old}  ->  {new}", flush=True)


def remove(file: str) -> None:
    """Delete a file from the repository."""
    (REPOSITORY / file).unlink()
    print(f"  {file}: deleted", flush=True)


def start_cluster() -> None:
    """Start a new cluster, replacing that of an earlier demo."""
    stop_cluster()
    DEMO.mkdir(parents=True)
    run([sys.executable, "-m", "local_cluster", "up", "--dir", CLUSTER], hidden=re.compile("(?!the cluster is up)"))


def stop_cluster() -> None:
    """Stop the cluster and delete the demo's directory."""
    if CLUSTER.exists():
        local_cluster("down", "--dir", CLUSTER)
    if DEMO.exists():
        shutil.rmtree(DEMO)


def serve_charts() -> int:
    """Serve the chart repository on loopback until this process exits, and return the port."""
    handler = functools.partial(ChartHandler, directory=str(CHARTS))
    try:
        server = ThreadingHTTPServer(("127.0.0.1", CHARTS_PORT), handler)
    except OSError:
        server = ThreadingHTTPServer(("127.0.0.1", 0), handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server.server_port


def prepare() -> tuple[str, int]:
    """Create the cluster and both repositories, and install the mail relay with kubectl.

    Returns:
        The path of kubectl and the port of the chart repository.
    """
    start_cluster()
    binaries = dict(line.split("=", 1) for line in local_cluster("binaries").splitlines())
    kubectl, helm = binaries["kubectl"], binaries["helm"]
    BINARIES.mkdir()
    for name in ("kubectl", "helm", "kustomize"):
        (BINARIES / name).symlink_to(binaries[name])

    run([helm, "package", ROOT / "examples" / "charts" / "certificates", "--destination", CHARTS])
    run([helm, "repo", "index", CHARTS])
    port = serve_charts()
    print(f"  serving the chart repository at http://127.0.0.1:{port}", flush=True)

    shutil.copytree(ROOT / "examples" / "gitops", REPOSITORY)
    shutil.copytree(ROOT / "examples" / "catalog", REPOSITORY / "catalog")
    # Step 2 installs this add-on from the catalog.
    (REPOSITORY / "addons" / "certificates.yaml").unlink()
    if port != CHARTS_PORT:
        print(f"  port {CHARTS_PORT} is in use, so the demo uses another port:", flush=True)
        edit("catalog/certificates.yaml", f"127.0.0.1:{CHARTS_PORT}", f"127.0.0.1:{port}")
    git("init", "--quiet", "--initial-branch=main")
    git("config", "user.name", "Demo")
    git("config", "user.email", "demo@example.com")
    commit("Add seven add-ons")

    variables = {
        "addon_repo": REPOSITORY,
        "addon_catalog_dirs": [REPOSITORY / "catalog"],
        "addon_kubeconfig": KUBECONFIG,
        "addon_helm": helm,
        "addon_kustomize": binaries["kustomize"],
        "addon_cache_dir": DEMO / "cache",
    }
    VARIABLES.write_text(json.dumps(variables, indent=2, default=str))
    print(f"  {VARIABLES.relative_to(ROOT)}: {', '.join(variables)}", flush=True)

    print("Install a mail relay with kubectl and edit it in the cluster. Steps 5 and 6 adopt it.", flush=True)
    run([kubectl, "create", "namespace", "mail"])
    run([kubectl, "apply", "--filename", REPOSITORY / "mail-relay"])
    run([kubectl, "set", "env", "deployment/mail-relay", "--namespace=mail", "MESSAGE_SIZE_LIMIT=50M"])
    return kubectl, port


def run_demo() -> None:
    """Run all steps."""
    started = time.monotonic()
    print_heading("Set up a local cluster, a chart repository and a GitOps repository")
    kubectl, port = prepare()

    print_heading("1. Bootstrap the cluster: install the Addon CRD, a namespace and RBAC roles")
    playbook("bootstrap")

    print_heading("2. Install certificates from a catalog. The playbook only commits a definition")
    playbook("install", "-e", "addon_entry=certificates", "-e", "addon_fields=replicas=2")

    print_heading("3. Preview all add-ons. Check mode uses server-side dry runs and changes nothing")
    playbook("sync", "--check", hidden=re.compile(ANSIBLE_LINES))

    print_heading("4. Sync. Six add-ons are installed; mail-relay is blocked and certificates needs approval")
    playbook("sync", expected=r"(?s)(?=.*mail-relay +Blocked).*certificates +OutOfSync")

    print_heading("5. Unblock both. mail-relay is adopted only if git matches the cluster, so update git")
    edit("mail-relay/workload.yaml", "value: 10M", "value: 50M")
    commit("Match the mail size limit in the cluster")
    playbook("request_sync", "-e", "addon_name=certificates")

    print_heading("6. Change a Helm value and preview the diff. Then sync all three add-ons")
    edit("uptime/values/production.yaml", "memory: 96Mi", "memory: 128Mi")
    commit("Raise the memory limit of uptime")
    playbook("sync", "-e", "addon_only=uptime", "--check", "--diff")
    synced = r"mail-relay +Synced.*\ncertificates +Synced.*\nuptime +Synced +0 +1 .*ran 1 hook"
    playbook("sync", "-e", "addon_only=certificates,mail-relay,uptime", expected=synced)

    print_heading("7. Remove a manifest, which is pruned, and uninstall mail-relay")
    remove("dashboard/reports.yaml")
    commit("Remove the weekly report")
    playbook("remove", "-e", "addon_name=mail-relay", "-e", "addon_uninstall=true")
    playbook("sync", "-e", "addon_only=dashboard,mail-relay", expected=r"dashboard +Synced .* 1 +0\n.*uninstalled")

    print_heading("8. A storm is coming. Stop all workloads before the power fails, and restore them afterward")
    playbook("storm_shutdown", "-e", "addon_all=true", expected="Safe to power off")
    playbook("storm_startup", expected="resumed 7 add-ons")

    print_heading("9. Sync again. The storm left no drift, so the sync changes nothing")
    output = playbook("sync", "-v", hidden=EVERYTHING, expected=r"\bchanged=0\b")
    if set(re.findall(r'"started": (\[[^]]*\])', output)) != {"[]"}:
        raise StepError(1, "a sync without changes ran helm or kustomize")
    print("  no changes; helm and kustomize did not run", flush=True)
    run([kubectl, "get", "radd"], hidden=NOTHING)

    print(
        f"""
The demo took {time.monotonic() - started:.0f} seconds. The cluster is still running. To explore it, run:

  export KUBECONFIG="$PWD/{KUBECONFIG.relative_to(ROOT)}"
  export PATH="$PWD/{BINARIES.relative_to(ROOT)}:$PATH"
  kubectl describe radd dashboard

To try your own changes, commit them in {REPOSITORY.relative_to(ROOT)}, then run:

  export ANSIBLE_CONFIG="$PWD/ansible-dev.cfg"
  .venv/bin/ansible-playbook rendimiento.addons.sync -e @{VARIABLES.relative_to(ROOT)} --check --diff

The certificates chart is cached. If you clear the cache, serve the chart repository again:

  python3 -m http.server --bind 127.0.0.1 --directory {CHARTS.relative_to(ROOT)} {port}

Next, follow docs/tutorial.md. To stop the cluster and delete {DEMO.relative_to(ROOT)}, run: make demo-down""",
        flush=True,
    )


def main() -> int:
    """Run or stop the demo, and return the exit code."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--down", action="store_true", help="stop the demo's cluster and delete its directory")
    arguments = parser.parse_args()
    try:
        if arguments.down:
            stop_cluster()
        else:
            run_demo()
    except StepError as error:
        print(f"The demo failed: {error}.", file=sys.stderr)
        return error.exit_code
    except subprocess.CalledProcessError as error:
        print(f"The demo failed: {error}", file=sys.stderr)
        return error.returncode
    except KeyboardInterrupt:
        return 130
    return 0


if __name__ == "__main__":
    sys.exit(main())
