---
# Runs before each upgrade. If it fails, the upgrade stops.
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
# Runs only in the rendimiento.addons.tests playbook.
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
