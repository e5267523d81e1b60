---
id: uptime-kuma
title: Uptime Kuma
category: monitoring
description: Uptime checks, notifications and status pages.
homepage: https://github.com/dirsigler/uptime-kuma-helm
namespace: uptime-kuma
helm:
  repo: https://helm.irsigler.cloud
  chart: uptime-kuma
  version: 4.1.0
values:
  # The old and the new pod must not use the database on the ReadWriteOnce volume at the same time.
  strategy:
    type: Recreate
fields:
  - path: volume.size
    label: Volume size
    type: string
    default: 2Gi
    example: 5Gi
  - path: volume.storageClassName
    label: StorageClass
    type: string
    example: longhorn
    help: If not set, the cluster's default StorageClass is used.
notes: |
  The first visitor creates the administrator account. Open the web interface before you expose it.
