---
id: kube-prometheus-stack
title: kube-prometheus-stack
category: monitoring
description: Prometheus, Alertmanager and Grafana for the cluster.
homepage: https://github.com/prometheus-community/helm-charts/tree/main/charts/kube-prometheus-stack
namespace: monitoring
helm:
  repo: https://prometheus-community.github.io/helm-charts
  chart: kube-prometheus-stack
  version: 88.5.3
wait: 600
values:
  prometheus:
    prometheusSpec:
      # Also scrape the ServiceMonitors and PodMonitors of other add-ons.
      serviceMonitorSelectorNilUsesHelmValues: false
      podMonitorSelectorNilUsesHelmValues: false
fields:
  - path: prometheus.prometheusSpec.retention
    label: Retention
    type: string
    default: 10d
    example: 30d
  - path: prometheus.prometheusSpec.enableRemoteWriteReceiver
    label: Remote-write receiver
    type: boolean
    default: false
    help: Accept metrics from clients such as the OpenTelemetry Collector.
  - path: alertmanager.enabled
    label: Alertmanager
    type: boolean
    default: true
  - path: grafana.enabled
    label: Grafana
    type: boolean
    default: true
  - path: grafana.admin.existingSecret
    label: Grafana admin Secret
    type: string
    example: grafana-admin
    help: A Secret with the keys admin-user and admin-password. If not set, the chart generates a password.
notes: |
  Prometheus loses its data when its pod is deleted, unless you add prometheus.prometheusSpec.storageSpec to the values.
  If the cluster enforces Pod Security Standards, the node exporter needs the privileged level for the namespace.
