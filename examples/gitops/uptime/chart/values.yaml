---
replicas: 1

image:
  repository: registry.example.com/observability/uptime
  tag: 2.1.0

# The interval and the timeout of each probe.
interval: 60s
timeout: 10s

targets: []
#  - name: shop
#    url: https://shop.example.com/health
#    status: 200

alerts:
  enabled: false
  # The name of an existing Secret with the key `url`. If empty, the chart creates a placeholder Secret.
  existingSecret: ""
  afterFailures: 3

ingress:
  enabled: false
  className: nginx
  host: ""

# The cron schedule of the availability report. If empty, the report is disabled.
reportSchedule: ""

resources: {}
