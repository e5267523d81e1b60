---
id: longhorn
title: Longhorn
category: storage
description: Replicated block storage on the disks of the cluster's nodes.
homepage: https://longhorn.io
namespace: longhorn-system
helm:
  repo: https://charts.longhorn.io
  chart: longhorn
  version: 1.10.2
manualSync: true
wait: 900
fields:
  - path: persistence.defaultClassReplicaCount
    label: Replicas per volume
    type: number
    default: 3
    help: Each replica needs its own node.
  - path: defaultSettings.defaultDataPath
    label: Data directory
    type: string
    example: /mnt/longhorn
    help: The directory on each node that stores the replicas. Longhorn uses /var/lib/longhorn by default.
  - path: preUpgradeChecker.jobEnabled
    label: Pre-upgrade check
    type: boolean
    default: false
    help: Run a hook that checks the upgrade path before each upgrade.
notes: |
  Install open-iscsi on every node first. ReadWriteMany volumes also need an NFSv4 client.
  Longhorn makes its StorageClass the default. Upgrade one minor version at a time.
  Uninstalling destroys all volumes, and fails unless the Longhorn setting deleting-confirmation-flag is true.
