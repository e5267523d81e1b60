---
id: external-dns
title: ExternalDNS
category: dns
description: Creates DNS records for Ingresses and Services.
homepage: https://kubernetes-sigs.github.io/external-dns/
namespace: external-dns
helm:
  repo: https://kubernetes-sigs.github.io/external-dns
  chart: external-dns
  version: 1.21.1
fields:
  - path: provider.name
    label: DNS provider
    type: string
    required: true
    example: cloudflare
  - path: txtOwnerId
    label: Owner ID
    type: string
    required: true
    example: my-cluster
    help: Identifies the records of this cluster. Each cluster that shares a zone needs its own ID.
  - path: policy
    label: Policy
    type: string
    default: upsert-only
    example: sync
    help: With upsert-only, records are never deleted. With sync, stale records are deleted.
notes: |
  Store the provider's credentials in a Secret, and refer to it with env in the values. Do not commit them.
  To limit the zones that ExternalDNS changes, add domainFilters to the values.
