---
namespace: rendimiento
name: addons
version: 0.1.0
readme: README.md
authors:
  - The rendimiento.addons authors
description: Keeps the add-ons of a Kubernetes cluster equal to files in a git repository, previews every change, and needs no controller in the cluster.
license:
  - MIT
tags:
  - infrastructure
  - kubernetes
  - gitops
  - helm
  - kustomize
  - addons

# No dependencies on purpose: the collection brings its own Kubernetes access, so a checkout, an air-gapped
# controller and an execution environment all work without reaching Galaxy.
dependencies: {}

repository: https://github.com/rendimiento/addons
documentation: https://github.com/rendimiento/addons/tree/main/docs
homepage: https://github.com/rendimiento/addons
issues: https://github.com/rendimiento/addons/issues

# What only developers need stays out of the artifact.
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
  - tests
