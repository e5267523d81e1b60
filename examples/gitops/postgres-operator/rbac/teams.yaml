---
# Aggregated roles: users who can view or edit a namespace can also view or edit its databases.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: postgres-databases-view
  labels:
    app.kubernetes.io/name: postgres-operator
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [databases.example.com]
    resources: [postgresclusters, backups]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: postgres-databases-edit
  labels:
    app.kubernetes.io/name: postgres-operator
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  - apiGroups: [databases.example.com]
    resources: [postgresclusters, backups]
    verbs: [create, update, patch, delete]
