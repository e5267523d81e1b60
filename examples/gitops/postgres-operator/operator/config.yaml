---
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgres-operator
  namespace: postgres-operator
  labels:
    app.kubernetes.io/name: postgres-operator
data:
  operator.yaml: |
    watchNamespaces: []          # all namespaces
    workers: 4
    resyncPeriod: 10m
    images:
      "16": registry.example.com/databases/postgres:16.10
      "17": registry.example.com/databases/postgres:17.6
      "18": registry.example.com/databases/postgres:18.1
    failover:
      delay: 15s
      maximumLag: 64MiB
    pod:
      runAsUser: 26
      terminationGracePeriod: 120s
  # The operator renders this template. A sync applies it unchanged.
  pgbouncer.ini.tmpl: |
    [databases]
    {{ range .Databases }}
    {{ .Name }} = host={{ .PrimaryService }} port=5432 dbname={{ .Name }}
    {{ end }}
    [pgbouncer]
    pool_mode = transaction
    max_client_conn = {{ .MaxClientConnections }}
