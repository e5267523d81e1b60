---
# Job queues and sessions. The data does not need to survive a restart.
apiVersion: v1
kind: ConfigMap
metadata:
  name: cache
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: cache
data:
  valkey.conf: |
    maxmemory 192mb
    maxmemory-policy allkeys-lru
    save ""
    appendonly no
---
apiVersion: v1
kind: Service
metadata:
  name: cache
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: cache
spec:
  selector:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: cache
  ports:
    - name: valkey
      port: 6379
      targetPort: valkey
      protocol: TCP
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cache
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: cache
spec:
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/part-of: registry
      app.kubernetes.io/component: cache
  template:
    metadata:
      labels:
        app.kubernetes.io/part-of: registry
        app.kubernetes.io/component: cache
    spec:
      automountServiceAccountToken: false
      containers:
        - name: valkey
          image: registry.example.com/delivery/valkey:8.1
          args:
            - /etc/valkey/valkey.conf
          ports:
            - name: valkey
              containerPort: 6379
              protocol: TCP
          readinessProbe:
            tcpSocket:
              port: valkey
          resources:
            requests:
              cpu: 50m
              memory: 256Mi
            limits:
              memory: 256Mi
          volumeMounts:
            - name: config
              mountPath: /etc/valkey
      volumes:
        - name: config
          configMap:
            name: cache
