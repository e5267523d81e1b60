---
# Each board is a JSON file in a ConfigMap. The dashboard discovers it by its label.
apiVersion: v1
kind: ConfigMap
metadata:
  name: board-cluster
  namespace: dashboard
  labels:
    app.kubernetes.io/name: dashboard
    dashboard.example.com/board: "true"
data:
  cluster.json: |
    {
      "uid": "cluster",
      "title": "The cluster at a glance",
      "tags": ["cluster", "on-call"],
      "time": {"from": "now-6h", "to": "now"},
      "variables": [
        {"name": "namespace", "query": "label_values(kube_namespace_labels, namespace)", "multi": true, "includeAll": true}
      ],
      "panels": [
        {
          "id": 1,
          "title": "Nodes not ready",
          "type": "stat",
          "position": {"x": 0, "y": 0, "w": 6, "h": 4},
          "targets": [
            {"expr": "sum(kube_node_status_condition{condition=\"Ready\", status=\"true\"} == 0)", "legend": "not ready"}
          ],
          "thresholds": [{"value": 0, "color": "green"}, {"value": 1, "color": "red"}]
        },
        {
          "id": 2,
          "title": "CPU by namespace",
          "type": "timeseries",
          "position": {"x": 6, "y": 0, "w": 18, "h": 8},
          "targets": [
            {
              "expr": "sum by (namespace) (rate(container_cpu_usage_seconds_total{namespace=~\"$namespace\"}[5m]))",
              "legend": "{{namespace}}"
            }
          ]
        },
        {
          "id": 3,
          "title": "Restarts in the last hour",
          "type": "table",
          "position": {"x": 0, "y": 8, "w": 24, "h": 8},
          "targets": [
            {
              "expr": "topk(20, increase(kube_pod_container_status_restarts_total{namespace=~\"$namespace\"}[1h]) > 0)",
              "legend": "{{namespace}}/{{pod}}"
            }
          ]
        }
      ]
    }
