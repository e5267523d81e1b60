---
namespace: rendimiento
name: addons
version: 0.1.0
readme: README.md
authors:
  - The rendimiento.addons authors
description: Sync Kubernetes add-ons from a git repository, with a preview of every change and no controller in the cluster.
license:
  - MIT
tags:
  - infrastructure
  - kubernetes
  - gitops
  - helm
  - kustomize
  - addons

# The collection has its own Kubernetes client, so that it works without access to Galaxy.
dependencies: {}

repository: https://github.com/rendimiento/addons
documentation: https://github.com/rendimiento/addons/tree/main/docs
homepage: https://github.com/rendimiento/addons
issues: https://github.com/rendimiento/addons/issues

# Exclude development files from the artifact.
build_ignore:
  - .ansible
  - .ansible-lint
  - .ci
  - .git*
  - .local
  - .*_cache
  - .venv
  - .yamllint
  - "*.tar.gz"
  - CONTRIBUTING.md
  - Makefile
  - "*/__pycache__"
  - ansible-dev.cfg
  - benchmarks
  - changelogs/.plugin-cache.yaml
  - collections
  - examples
  - extensions
  - local_cluster
  - pyproject.toml
  - requirements
  - requirements.txt
  - scripts
  - tests
