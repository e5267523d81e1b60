---
# The number of controller replicas. One is elected leader.
replicas: 1

image:
  repository: registry.example.com/security/certificates
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The controller's configuration file.
config:
  # Renew a certificate when this fraction of its lifetime remains.
  renewAt: 0.33
  concurrentRenewals: 8
  log:
    level: info
    format: json

# Issuers by name. Set either `acme` or `ca` for each.
issuers: {}
#  internal:
#    ca:
#      secretName: internal-ca
#  public:
#    acme:
#      server: https://acme.example.com/directory
#      email: platform@example.com

serviceAccount:
  # Defaults to the full name of the release.
  name: ""
  annotations: {}

metrics:
  enabled: true
  port: 9402
  # The PodMonitor is created only if its CRD is installed.
  podMonitor:
    interval: 60s

networkPolicy:
  enabled: false

resources:
  requests:
    cpu: 20m
    memory: 64Mi
  limits:
    memory: 192Mi
nodeSelector: {}
tolerations: []

# Copies CA certificates into namespaces.
trust-bundles:
  enabled: false
