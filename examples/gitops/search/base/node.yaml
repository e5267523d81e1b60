---
apiVersion: v1
kind: Service
metadata:
  name: node-headless
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: node
  ports:
    - name: transport
      port: 9300
      protocol: TCP
---
# The index can be rebuilt from the shop's database, so it does not need a PVC.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: node
spec:
  serviceName: node-headless
  replicas: 1
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/component: node
  template:
    metadata:
      labels:
        app.kubernetes.io/component: node
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
      containers:
        - name: search
          image: registry.example.com/databases/search
          env:
            - name: DISCOVERY
              value: node-headless
            - name: HEAP
              value: 512m
            - name: ADMIN_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: credentials
                  key: admin-password
          ports:
            - name: http
              containerPort: 9200
              protocol: TCP
            - name: transport
              containerPort: 9300
              protocol: TCP
          readinessProbe:
            httpGet:
              path: /ready
              port: http
          resources:
            requests:
              cpu: 250m
              memory: 1Gi
          volumeMounts:
            - name: config
              mountPath: /etc/search
            - name: data
              mountPath: /var/lib/search
      volumes:
        - name: config
          configMap:
            name: config
        - name: data
          emptyDir: {}
