---
id: cert-manager
title: cert-manager
category: security
description: Issues and renews TLS certificates.
homepage: https://cert-manager.io
namespace: cert-manager
helm:
  repo: https://charts.jetstack.io
  chart: cert-manager
  version: v1.21.1
values:
  crds:
    enabled: true
fields:
  - path: replicaCount
    label: Controller replicas
    type: number
    help: One replica is active, and the others are on standby.
  - path: dns01RecursiveNameservers
    label: DNS-01 name servers
    type: string
    example: 1.1.1.1:53,9.9.9.9:53
    help: The resolvers that check DNS-01 challenges. Set them if the cluster uses split-horizon DNS.
notes: |
  This entry creates no issuer. Put your ClusterIssuers in another add-on that lists this one in dependsOn.
