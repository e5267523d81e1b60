---
# The web UI, and the entry point for all external traffic.
apiVersion: v1
kind: ConfigMap
metadata:
  name: portal
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: portal
data:
  nginx.conf: |
    worker_processes auto;
    events { worker_connections 1024; }
    http {
      server {
        listen 8080;
        root /usr/share/nginx/html;
        location / { try_files $uri $uri/ /index.html; }
        location = /index.html { add_header Cache-Control "no-store"; }
      }
    }
---
apiVersion: v1
kind: Service
metadata:
  name: portal
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: portal
spec:
  selector:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: portal
  ports:
    - name: http
      port: 80
      targetPort: http
      protocol: TCP
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: portal
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: portal
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/part-of: registry
      app.kubernetes.io/component: portal
  template:
    metadata:
      labels:
        app.kubernetes.io/part-of: registry
        app.kubernetes.io/component: portal
    spec:
      automountServiceAccountToken: false
      containers:
        - name: portal
          image: registry.example.com/delivery/registry-portal:2.14.1
          ports:
            - name: http
              containerPort: 8080
              protocol: TCP
          readinessProbe:
            httpGet:
              path: /
              port: http
          resources:
            requests:
              cpu: 20m
              memory: 64Mi
            limits:
              memory: 128Mi
          volumeMounts:
            - name: config
              mountPath: /etc/nginx/nginx.conf
              subPath: nginx.conf
      volumes:
        - name: config
          configMap:
            name: portal
