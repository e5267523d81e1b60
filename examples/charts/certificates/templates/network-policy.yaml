{{- if .Values.networkPolicy.enabled }}
---
# Allow ingress for metrics, and egress to the API server, DNS and the issuers.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "certificates.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "certificates.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "certificates.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  {{- if .Values.metrics.enabled }}
  ingress:
    - ports:
        - port: metrics
          protocol: TCP
  {{- end }}
  egress:
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
        - port: 443
          protocol: TCP
        - port: 6443
          protocol: TCP
{{- end }}
