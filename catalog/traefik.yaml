---
id: traefik
title: Traefik
category: network
description: An ingress controller and reverse proxy.
homepage: https://doc.traefik.io/traefik/
namespace: traefik
helm:
  repo: https://traefik.github.io/charts
  chart: traefik
  version: 41.3.0
fields:
  - path: deployment.replicas
    label: Replicas
    type: number
    default: 1
  - path: service.spec.type
    label: Service type
    type: string
    default: LoadBalancer
    example: NodePort
  - path: ingressClass.isDefaultClass
    label: Default IngressClass
    type: boolean
    default: true
    help: Serve the Ingresses that have no ingressClassName.
notes: |
  A LoadBalancer Service needs a cloud provider or MetalLB to get an address. Without one, use NodePort.
  k3s includes its own Traefik. Start k3s with --disable=traefik before you install this entry.
