---
# The registry's database. In production, use volumeClaimTemplates for its data.
apiVersion: v1
kind: Secret
metadata:
  name: database
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: database
type: Opaque
stringData:
  username: registry
  password: change-me
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: database
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: database
data:
  registry.conf: |
    listen_addresses = '*'
    max_connections = 200
    shared_buffers = 256MB
    password_encryption = scram-sha-256
  init.sql: |
    CREATE DATABASE core OWNER registry;
    CREATE DATABASE jobs OWNER registry;
---
apiVersion: v1
kind: Service
metadata:
  name: database
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: database
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: database
  ports:
    - name: postgres
      port: 5432
      targetPort: postgres
      protocol: TCP
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: database
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: database
  annotations:
    rendimiento.ai/depends-on: /ConfigMap/registry/database, /Secret/registry/database, /Service/registry/database
spec:
  serviceName: database
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/part-of: registry
      app.kubernetes.io/component: database
  template:
    metadata:
      labels:
        app.kubernetes.io/part-of: registry
        app.kubernetes.io/component: database
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      containers:
        - name: postgres
          image: registry.example.com/delivery/postgres:17.6
          args:
            - -c
            - config_file=/etc/postgres/registry.conf
          env:
            - name: POSTGRES_USER
              valueFrom:
                secretKeyRef:
                  name: database
                  key: username
            - name: POSTGRES_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: database
                  key: password
            - name: PGDATA
              value: /var/lib/postgres/data
          ports:
            - name: postgres
              containerPort: 5432
              protocol: TCP
          readinessProbe:
            exec:
              command:
                - pg_isready
                - --username=registry
          resources:
            requests:
              cpu: 250m
              memory: 512Mi
            limits:
              memory: 1Gi
          volumeMounts:
            - name: config
              mountPath: /etc/postgres
            - name: data
              mountPath: /var/lib/postgres
      volumes:
        - name: config
          configMap:
            name: database
        - name: data
          emptyDir:
            sizeLimit: 10Gi
