---
apiVersion: v2
name: uptime
description: Probes services and sends an alert when one is down
type: application
version: 0.3.0
appVersion: 2.1.0
kubeVersion: ">=1.27.0-0"
