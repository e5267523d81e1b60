---
# Runs before each upgrade, which it stops when it fails.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-silence
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: silence
          image: {{ include "uptime.image" . }}
          args: [silence, --for=5m, "--server=http://{{ .Release.Name }}"]
---
# Runs only when somebody asks for it, with the playbook rendimiento.addons.tests.
apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-answers
  annotations:
    helm.sh/hook: test
spec:
  restartPolicy: Never
  containers:
    - name: probe
      image: {{ include "uptime.image" . }}
      args: [probe, "http://{{ .Release.Name }}"]
