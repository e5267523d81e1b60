---
# Migrate the database schema. A Job's template is immutable, so a new image recreates the Job.
apiVersion: batch/v1
kind: Job
metadata:
  name: migrations
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: migrations
  annotations:
    rendimiento.ai/depends-on: apps/StatefulSet/registry/database
    rendimiento.ai/replace: "true"
spec:
  backoffLimit: 4
  template:
    metadata:
      labels:
        app.kubernetes.io/part-of: registry
        app.kubernetes.io/component: migrations
    spec:
      automountServiceAccountToken: false
      restartPolicy: Never
      containers:
        - name: migrate
          image: registry.example.com/delivery/registry-core:2.14.1
          command:
            - /usr/bin/registry-core
            - migrate
            - --to=latest
          env:
            - name: DATABASE_HOST
              value: database.registry.svc
            - name: DATABASE_USER
              valueFrom:
                secretKeyRef:
                  name: database
                  key: username
            - name: DATABASE_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: database
                  key: password
