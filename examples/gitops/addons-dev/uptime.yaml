---
name: uptime
title: Uptime
category: observability
description: Runs the production probes less often and without alerts.
namespace: uptime
createNamespace: true
git:
  path: uptime/chart
  valuesFiles:
    - uptime/values/common.yaml
    - uptime/values/development.yaml
prune: true
