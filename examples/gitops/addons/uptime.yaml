---
name: uptime
title: Uptime
category: observability
description: Monitors the availability of public services.
namespace: uptime
createNamespace: true
git:
  path: uptime/chart
  # Later files take precedence. addons-dev uses the same chart with development values.
  valuesFiles:
    - uptime/values/common.yaml
    - uptime/values/production.yaml
prune: true
