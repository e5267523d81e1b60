---
id: sealed-secrets
title: Sealed Secrets
category: security
description: Decrypts Secrets that are stored encrypted in git.
homepage: https://github.com/bitnami/sealed-secrets
namespace: kube-system
createNamespace: false
helm:
  repo: https://bitnami.github.io/sealed-secrets
  chart: sealed-secrets
  version: 2.18.5
values:
  # By default, kubeseal looks for a controller with this name in kube-system.
  fullnameOverride: sealed-secrets-controller
fields:
  - path: keyrenewperiod
    label: Key renewal period
    type: string
    example: 2160h
    help: The time between new sealing keys. The controller uses 720h by default, and 0 disables renewal.
notes: |
  Back up the sealing keys after the installation and after each renewal. A new cluster needs them to decrypt your files.
  To export them, run: kubectl get secret -n kube-system -l sealedsecrets.bitnami.com/sealed-secrets-key -o yaml
