---
name: dashboard
title: Cluster dashboard
category: observability
description: Dashboards and alerts for the on-call team.
namespace: dashboard
createNamespace: true
git:
  path: dashboard
# Delete objects that are removed from the source.
prune: true
