---
# Stores and serves image layers.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: registry
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: registry
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: registry
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: registry
data:
  config.yml: |
    version: 0.1
    log:
      level: info
      formatter: json
    storage:
      filesystem:
        rootdirectory: /var/lib/registry
      delete:
        enabled: true
      maintenance:
        uploadpurging:
          enabled: true
          age: 168h
    http:
      addr: :5000
      relativeurls: true
    auth:
      token:
        realm: https://registry.example.com/service/token
        service: registry
        issuer: registry-core
        rootcertbundle: /etc/registry/token/tls.crt
    validation:
      disabled: true
---
apiVersion: v1
kind: Service
metadata:
  name: registry
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: registry
spec:
  selector:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: registry
  ports:
    - name: http
      port: 5000
      targetPort: http
      protocol: TCP
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: registry
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: registry
spec:
  replicas: 1
  # Only one pod can write to the volume at a time.
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/part-of: registry
      app.kubernetes.io/component: registry
  template:
    metadata:
      labels:
        app.kubernetes.io/part-of: registry
        app.kubernetes.io/component: registry
    spec:
      serviceAccountName: registry
      securityContext:
        fsGroup: 10000
        runAsUser: 10000
      containers:
        - name: registry
          image: registry.example.com/delivery/registry:3.0.0
          args:
            - serve
            - /etc/registry/config.yml
          ports:
            - name: http
              containerPort: 5000
              protocol: TCP
          readinessProbe:
            httpGet:
              path: /
              port: http
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              memory: 512Mi
          volumeMounts:
            - name: config
              mountPath: /etc/registry
            - name: layers
              mountPath: /var/lib/registry
      volumes:
        - name: config
          configMap:
            name: registry
        - name: layers
          persistentVolumeClaim:
            claimName: layers
