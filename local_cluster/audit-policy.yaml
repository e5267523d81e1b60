---
# What the API server writes to DIR/audit.log: every request by people and tests, once, when it is answered.
#
# Rules look at who sends a request, never at whom it impersonates: nothing that a user does in another's name is lost.
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived, ResponseStarted, Panic]
omitManagedFields: true
rules:
  # The cluster's own machinery, and this package (certificates.py gives it a name of its own).
  - level: None
    users:
      - kubelet
      - local-cluster
      - system:apiserver
      - system:kube-controller-manager
      - system:kube-scheduler
  # "Are you ready?" without credentials.
  - level: None
    users: ["system:anonymous"]
    nonResourceURLs: ["/readyz"]
  - level: Metadata
