"""List the pinned conda-forge packages and locate their binaries."""

from __future__ import annotations

import os
from pathlib import Path

from .download import Package, install
from .progress import Progress, say_nothing

KUBERNETES = os.environ.get("LOCAL_CLUSTER_KUBERNETES", "").removeprefix("v") or "1.34.3"
HELM = os.environ.get("LOCAL_CLUSTER_HELM", "").removeprefix("v") or "4.2.0"

PACKAGES = (
    Package("etcd", "3.4.16", ("etcd",)),
    Package("kubernetes-server", KUBERNETES, ("kube-apiserver", "kube-controller-manager", "kube-scheduler")),
    Package("kubernetes-client", KUBERNETES, ("kubectl",)),
    Package("kubernetes-helm", HELM, ("helm",)),
    Package("kustomize", "5.8.1", ("kustomize",)),
)


def cache_directory() -> Path:
    """Return the per-user directory that holds the downloaded binaries."""
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "rendimiento-addons" / "local-cluster"


def collect(progress: Progress = say_nothing) -> dict[str, Path]:
    """Return the path of each binary by name, downloading the missing ones.

    A binary in the directory named by KUBEBUILDER_ASSETS takes precedence over the pinned package.

    Raises:
        DownloadError: A package could not be downloaded or stored.
    """
    provided = _provided()
    needed = [package for package in PACKAGES if not provided.keys() >= set(package.binaries)]
    if "KUBEBUILDER_ASSETS" in os.environ and needed:
        absent = [name for package in needed for name in package.binaries if name not in provided]
        progress(f"not in KUBEBUILDER_ASSETS, so the pinned versions are used: {', '.join(absent)}")
    cache = cache_directory()
    install(needed, cache, progress)
    return {name: package.directory(cache) / name for package in needed for name in package.binaries} | provided


def _provided() -> dict[str, Path]:
    assets = os.environ.get("KUBEBUILDER_ASSETS")
    paths = [Path(assets).resolve() / name for package in PACKAGES for name in package.binaries] if assets else []
    return {path.name: path for path in paths if path.exists()}
