---
id: cloudnative-pg
title: CloudNativePG
category: database
description: An operator for PostgreSQL clusters with failover and backups.
homepage: https://cloudnative-pg.io
namespace: cnpg-system
helm:
  repo: https://cloudnative-pg.github.io/charts
  chart: cloudnative-pg
  version: 0.29.0
notes: |
  This entry installs only the operator. Put your Cluster resources in another add-on that lists this one in dependsOn.
  By default, an upgrade of the operator restarts the PostgreSQL pods.
