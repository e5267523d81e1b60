---
name: certificates
title: Certificates
category: security
description: Issues and renews TLS certificates.
namespace: certificates
createNamespace: true
helm:
  # The demo serves this repository. Use an https:// URL for your own charts.
  repo: http://127.0.0.1:8879
  chart: certificates
  version: 1.6.0
values:
  replicas: 2
  config:
    renewAt: 0.4
  issuers:
    internal:
      ca:
        secretName: internal-ca
    public:
      acme:
        server: https://acme.example.com/directory
        email: platform@example.com
  networkPolicy:
    enabled: true
  trust-bundles:
    enabled: true
    authorities:
      internal.pem: |
        -----BEGIN CERTIFICATE-----
        placeholder for the internal CA certificate
        -----END CERTIFICATE-----
# The chart checks whether the PostgresCluster CRD is installed.
dependsOn:
  - postgres-operator
# A mistake here can break TLS for the whole cluster, so every change requires approval.
manualSync: true
