---
apiVersion: v2
name: certificates
description: Issues and renews TLS certificates
type: application
version: 1.6.0
appVersion: 1.6.2
kubeVersion: ">=1.27.0-0"
home: https://example.com/certificates
maintainers:
  - name: Platform team
    email: platform@example.com
dependencies:
  # The subchart is vendored in charts/, so Helm does not download it.
  - name: trust-bundles
    version: 0.4.1
    condition: trust-bundles.enabled
