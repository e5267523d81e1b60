---
id: hajimari
title: Hajimari
category: dashboard
description: A start page with links to the cluster's Ingresses.
homepage: https://github.com/toboshii/hajimari
namespace: hajimari
helm:
  repo: https://hajimari.io
  chart: hajimari
  version: 2.0.2
values:
  hajimari:
    namespaceSelector:
      any: true
fields:
  - path: hajimari.title
    label: Page title
    type: string
    example: Home lab
  - path: hajimari.defaultEnable
    label: Show all Ingresses
    type: boolean
    default: true
    help: If false, the page shows only Ingresses with the annotation hajimari.io/enable=true.
notes: |
  Hajimari stores its settings in a PVC, so the cluster needs a default StorageClass.
  The page has no login. To expose it, configure ingress.main in the values.
