---
image:
  repository: registry.example.com/security/trust-bundles
  tag: ""

# Namespaces with this label get a ConfigMap with the bundle.
namespaceLabel: certificates.example.com/trust

# CA certificates in PEM format, by file name.
authorities: {}

resources:
  requests:
    cpu: 10m
    memory: 32Mi
