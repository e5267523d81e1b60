---
id: metallb
title: MetalLB
category: network
description: Addresses for LoadBalancer Services on bare metal.
homepage: https://metallb.io
namespace: metallb-system
helm:
  repo: https://metallb.github.io/metallb
  chart: metallb
  version: 0.16.1
fields:
  - path: frrk8s.enabled
    label: FRR-K8s
    type: boolean
    default: true
    help: Run the FRR-K8s backend for BGP. Layer 2 mode does not need it.
  - path: speaker.ignoreExcludeLB
    label: Announce from all nodes
    type: boolean
    default: false
    help: Also use nodes that are excluded from load balancers, such as the control plane nodes of kubeadm.
notes: |
  MetalLB assigns no addresses until you create an IPAddressPool, and announces them only with an L2Advertisement or
  BGPAdvertisement. Put these resources in another add-on that lists this one in dependsOn.
  If the cluster enforces Pod Security Standards, the namespace needs the privileged level.
