---
# Sends the weekly capacity report every Monday morning.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: weekly-report
  namespace: dashboard
  labels:
    app.kubernetes.io/name: dashboard
spec:
  schedule: 0 7 * * MON
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 1800
      template:
        spec:
          serviceAccountName: dashboard
          restartPolicy: Never
          containers:
            - name: report
              image: registry.example.com/observability/dashboard-reports:2.4.0
              args:
                - --board=capacity
                - --from=now-7d
                - --mail=platform@example.com
              resources:
                requests:
                  cpu: 50m
                  memory: 256Mi
