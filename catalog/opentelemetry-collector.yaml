---
id: opentelemetry-collector
title: OpenTelemetry Collector
category: monitoring
description: Forwards OTLP metrics to a Prometheus remote-write URL.
homepage: https://opentelemetry.io/docs/collector/
namespace: opentelemetry
helm:
  repo: https://open-telemetry.github.io/opentelemetry-helm-charts
  chart: opentelemetry-collector
  version: 0.170.0
values:
  mode: deployment
  # The smaller Kubernetes distribution of the collector has no remote-write exporter.
  image:
    repository: otel/opentelemetry-collector-contrib
  config:
    service:
      pipelines:
        metrics:
          exporters: [prometheus_remote_write]
fields:
  - path: config.exporters.prometheus_remote_write.endpoint
    label: Remote-write URL
    type: string
    required: true
    example: http://prometheus-operated.monitoring:9090/api/v1/write
    help: The URL is committed to git, so do not include credentials.
notes: |
  Applications send OTLP to the collector's Service, on port 4317 (gRPC) or 4318 (HTTP).
  Only metrics are forwarded. To keep logs and traces, add exporters for them to config in the values.
