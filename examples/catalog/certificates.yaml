---
# A catalog entry for examples/charts/certificates. The built-in entries need the internet, which the demo does not.
id: certificates
title: Certificates
category: security
description: Issues and renews TLS certificates.
namespace: certificates
helm:
  # The demo serves this repository.
  repo: http://127.0.0.1:8879
  chart: certificates
  version: 1.6.0
dependsOn:
  - postgres-operator
manualSync: true
fields:
  - path: replicas
    label: Replicas
    type: number
    default: 1
notes: |
  A mistake here can break TLS for the whole cluster, so every change requires approval.
