"""The pinned conda-forge packages and the paths of their binaries."""

from __future__ import annotations

import os
from pathlib import Path

from .download import Package, install
from .progress import ProgressCallback, ignore_progress

KUBERNETES_VERSION = os.environ.get("LOCAL_CLUSTER_KUBERNETES", "").removeprefix("v") or "1.34.3"
HELM_VERSION = os.environ.get("LOCAL_CLUSTER_HELM", "").removeprefix("v") or "4.2.0"

PACKAGES = (
    Package("etcd", "3.4.16", ("etcd",)),
    Package("kubernetes-server", KUBERNETES_VERSION, ("kube-apiserver", "kube-controller-manager", "kube-scheduler")),
    Package("kubernetes-client", KUBERNETES_VERSION, ("kubectl",)),
    Package("kubernetes-helm", HELM_VERSION, ("helm",)),
    Package("kustomize", "5.8.1", ("kustomize",)),
)


def get_cache_directory() -> Path:
    """Return the per-user directory that holds the downloaded binaries."""
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "rendimiento-addons" / "local-cluster"


def ensure_binaries(on_progress: ProgressCallback = ignore_progress) -> dict[str, Path]:
    """Return the path of each binary by name, downloading the missing ones.

    A binary in the directory named by KUBEBUILDER_ASSETS takes precedence over the pinned package.

    Raises:
        DownloadError: A package could not be downloaded or stored.
    """
    provided = _find_provided_binaries()
    needed = [package for package in PACKAGES if not provided.keys() >= set(package.binaries)]
    if "KUBEBUILDER_ASSETS" in os.environ and needed:
        missing = [name for package in needed for name in package.binaries if name not in provided]
        on_progress(f"using the pinned versions of binaries not found in KUBEBUILDER_ASSETS: {', '.join(missing)}")
    cache = get_cache_directory()
    install(needed, cache, on_progress)
    return {name: package.directory(cache) / name for package in needed for name in package.binaries} | provided


def _find_provided_binaries() -> dict[str, Path]:
    assets = os.environ.get("KUBEBUILDER_ASSETS")
    paths = [Path(assets).resolve() / name for package in PACKAGES for name in package.binaries] if assets else []
    return {path.name: path for path in paths if path.exists()}
