---
# The API for projects, users and access tokens.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: core
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: core
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
metadata:
  name: core
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: core
type: Opaque
stringData:
  admin-password: change-me
  encryption-key: placeholder-16ch
  internal-token: placeholder-of-the-token-between-components
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: core
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: core
data:
  core.yaml: |
    external_url: https://registry.example.com
    database:
      host: database.registry.svc
      name: core
      max_open_connections: 60
    cache:
      address: cache.registry.svc:6379
    registry:
      url: http://registry.registry.svc:5000
    jobservice:
      url: http://jobservice.registry.svc:8080
    quota:
      storage_per_project: 50GiB
    login:
      mode: oidc
      oidc:
        endpoint: https://login.example.com/realms/platform
        client_id: registry
        groups_claim: groups
---
apiVersion: v1
kind: Service
metadata:
  name: core
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: core
spec:
  selector:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: core
  ports:
    - name: http
      port: 8080
      targetPort: http
      protocol: TCP
    - name: metrics
      port: 9090
      targetPort: metrics
      protocol: TCP
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: core
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: core
    app.kubernetes.io/version: 2.14.1
  annotations:
    # The API does not start until the schema is migrated.
    rendimiento.ai/depends-on: batch/Job/registry/migrations, apps/Deployment/registry/cache
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/part-of: registry
      app.kubernetes.io/component: core
  template:
    metadata:
      labels:
        app.kubernetes.io/part-of: registry
        app.kubernetes.io/component: core
    spec:
      serviceAccountName: core
      containers:
        - name: core
          image: registry.example.com/delivery/registry-core:2.14.1
          args:
            - serve
            - --config=/etc/registry/core.yaml
          env:
            - name: ADMIN_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: core
                  key: admin-password
            - name: ENCRYPTION_KEY
              valueFrom:
                secretKeyRef:
                  name: core
                  key: encryption-key
            - name: INTERNAL_TOKEN
              valueFrom:
                secretKeyRef:
                  name: core
                  key: internal-token
            - name: DATABASE_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: database
                  key: password
          ports:
            - name: http
              containerPort: 8080
              protocol: TCP
            - name: metrics
              containerPort: 9090
              protocol: TCP
          startupProbe:
            httpGet:
              path: /api/ping
              port: http
            failureThreshold: 60
            periodSeconds: 5
          readinessProbe:
            httpGet:
              path: /api/health
              port: http
          resources:
            requests:
              cpu: 200m
              memory: 256Mi
            limits:
              memory: 1Gi
          volumeMounts:
            - name: config
              mountPath: /etc/registry
      volumes:
        - name: config
          configMap:
            name: core
