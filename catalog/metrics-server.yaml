---
id: metrics-server
title: Metrics Server
category: monitoring
description: CPU and memory metrics for kubectl top and autoscalers.
homepage: https://github.com/kubernetes-sigs/metrics-server
namespace: kube-system
createNamespace: false
helm:
  repo: https://kubernetes-sigs.github.io/metrics-server
  chart: metrics-server
  version: 3.13.1
fields:
  - path: replicas
    label: Replicas
    type: number
    default: 1
notes: |
  k3s and many managed clusters already include Metrics Server. To check, run: kubectl top nodes
  If the kubelets have self-signed certificates, as with kubeadm and kind, the pod does not become ready.
  Give the kubelets signed certificates, or add args: [--kubelet-insecure-tls] to the values.
