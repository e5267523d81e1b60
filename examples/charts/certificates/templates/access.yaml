---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "certificates.serviceAccount" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "certificates.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "certificates.fullname" . }}
  labels:
    {{- include "certificates.labels" . | nindent 4 }}
rules:
  - apiGroups: [certificates.example.com]
    resources: [issuers, certificates]
    verbs: [get, list, watch]
  - apiGroups: [certificates.example.com]
    resources: [issuers/status, certificates/status]
    verbs: [update, patch]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch, create, update]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  {{- if .Capabilities.APIVersions.Has "databases.example.com/v1/PostgresCluster" }}
  # If the PostgresCluster CRD is installed, the controller issues a certificate for each database.
  - apiGroups: [databases.example.com]
    resources: [postgresclusters]
    verbs: [get, list, watch]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "certificates.fullname" . }}
  labels:
    {{- include "certificates.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "certificates.fullname" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "certificates.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
{{- if gt (int .Values.replicas) 1 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "certificates.fullname" . }}-leader
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "certificates.labels" . | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "certificates.fullname" . }}-leader
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "certificates.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "certificates.fullname" . }}-leader
subjects:
  - kind: ServiceAccount
    name: {{ include "certificates.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
