---
# The double braces are alert templates. Ansible never templates manifests, so they need no escaping.
apiVersion: v1
kind: ConfigMap
metadata:
  name: dashboard-alerts
  namespace: dashboard
  labels:
    app.kubernetes.io/name: dashboard
data:
  alerts.yaml: |
    groups:
      - name: cluster
        rules:
          - alert: NodeNotReady
            expr: kube_node_status_condition{condition="Ready", status="true"} == 0
            for: 5m
            labels:
              severity: page
            annotations:
              summary: Node {{ $labels.node }} is not ready
              description: "{{ $labels.node }} has not been ready for {{ humanizeDuration 300.0 }}."
          - alert: PodCrashLooping
            expr: increase(kube_pod_container_status_restarts_total[15m]) > 3
            labels:
              severity: ticket
            annotations:
              summary: "{{ $labels.namespace }}/{{ $labels.pod }} restarts, {{ printf \"%.0f\" $value }} times in 15 minutes"
          - alert: VolumeFillingUp
            expr: predict_linear(kubelet_volume_stats_available_bytes[6h], 4 * 86400) < 0
            for: 1h
            labels:
              severity: ticket
            annotations:
              summary: Volume {{ $labels.persistentvolumeclaim }} will be full within four days
