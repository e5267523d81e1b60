---
# The orders database: three instances with synchronous replication.
apiVersion: databases.example.com/v1
kind: PostgresCluster
metadata:
  name: orders
  namespace: databases
  labels:
    team: shop
spec:
  version: 17
  instances: 3
  storage:
    size: 200Gi
    storageClassName: fast
    walSize: 20Gi
  resources:
    requests:
      cpu: "2"
      memory: 8Gi
    limits:
      memory: 8Gi
  parameters:
    shared_buffers: 2GB
    effective_cache_size: 6GB
    max_connections: "300"
    log_min_duration_statement: 250ms
    wal_compression: zstd
  databases:
    - name: orders
      owner: orders
      extensions:
        - pg_stat_statements
        - pgcrypto
  users:
    - name: orders
      passwordSecret:
        name: orders-users
        key: orders
    - name: orders_reports
      connectionLimit: 20
      passwordSecret:
        name: orders-users
        key: orders_reports
  synchronous:
    mode: quorum
    replicas: 1
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
  maintenanceWindow:
    schedule: 0 3 * * SUN
    hours: 3
---
apiVersion: v1
kind: Secret
metadata:
  name: orders-users
  namespace: databases
  labels:
    team: shop
type: Opaque
stringData:
  # Placeholders. Do not commit real credentials.
  orders: change-me
  orders_reports: change-me-too
