---
# Runs background jobs: replication, garbage collection and scans.
apiVersion: v1
kind: ConfigMap
metadata:
  name: jobservice
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: jobservice
data:
  jobservice.yaml: |
    protocol: http
    port: 8080
    worker_pool:
      workers: 10
      backend: redis
      redis_pool:
        redis_url: redis://cache.registry.svc:6379/1
        namespace: jobs
    job_loggers:
      - name: STD_OUTPUT
        level: INFO
    metric:
      enabled: true
      path: /metrics
      port: 9090
---
apiVersion: v1
kind: Service
metadata:
  name: jobservice
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: jobservice
spec:
  selector:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: jobservice
  ports:
    - name: http
      port: 8080
      targetPort: http
      protocol: TCP
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: jobservice
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: jobservice
  annotations:
    rendimiento.ai/depends-on: apps/Deployment/registry/core, apps/Deployment/registry/cache
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/part-of: registry
      app.kubernetes.io/component: jobservice
  template:
    metadata:
      labels:
        app.kubernetes.io/part-of: registry
        app.kubernetes.io/component: jobservice
    spec:
      automountServiceAccountToken: false
      containers:
        - name: jobservice
          image: registry.example.com/delivery/registry-jobservice:2.14.1
          args:
            - --config=/etc/jobservice/jobservice.yaml
          env:
            - name: CORE_URL
              value: http://core.registry.svc:8080
            - name: CORE_TOKEN
              valueFrom:
                secretKeyRef:
                  name: core
                  key: internal-token
          ports:
            - name: http
              containerPort: 8080
              protocol: TCP
            - name: metrics
              containerPort: 9090
              protocol: TCP
          readinessProbe:
            httpGet:
              path: /api/v1/stats
              port: http
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              memory: 512Mi
          volumeMounts:
            - name: config
              mountPath: /etc/jobservice
      volumes:
        - name: config
          configMap:
            name: jobservice
