---
# Log each user request to DIR/audit.log once, when the response is complete.
#
# Rules match the authenticated user, not the impersonated user, so impersonated requests are always logged.
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived, ResponseStarted, Panic]
omitManagedFields: true
rules:
  # Skip the cluster components and this package (see certificates.py).
  - level: None
    users:
      - kubelet
      - local-cluster
      - system:apiserver
      - system:kube-controller-manager
      - system:kube-scheduler
  # Skip anonymous readiness checks.
  - level: None
    users: ["system:anonymous"]
    nonResourceURLs: ["/readyz"]
  - level: Metadata
