---
minor_changes:
  - The smoke tests also run with Kubernetes 1.29, Helm 3.19, and ansible-core 2.22 on Python 3.15 (C(make test-versions)).
bugfixes:
  - addon_render, addon_adopt - report a helm binary older than 3.17 or a kustomize binary older than 5.0 before using it. An old
    helm failed with C(unknown flag) instead. A kustomization with C(helmCharts) requires kustomize 5.3, or 5.8.1 with Helm 4.
  - Fix the deprecation warning about C(remove_values) that ansible-core 2.22 printed on every run.
  - Accept API server and HTTPS proxy certificates without key identifiers (older EKS and GKE clusters) on Python 3.13 and newer,
    as kubectl does.
  - Accept an intermediate CA as the certificate authority of a cluster on Python 3.11 and 3.12, as kubectl does.
  - Fix the installation commands in the README, which installed nothing when run in the checkout.
