---
apiVersion: v2
name: trust-bundles
description: Copies CA certificates into labeled namespaces
type: application
version: 0.4.1
appVersion: 0.4.1
