---
# Allow ingress from applications, and egress to other instances, DNS and the backup target.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: postgres
  namespace: databases
spec:
  podSelector:
    matchLabels:
      databases.example.com/role: instance
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              databases.example.com/client: "true"
      ports:
        - port: 5432
          protocol: TCP
    - from:
        - podSelector:
            matchLabels:
              databases.example.com/role: instance
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: postgres-operator
      ports:
        - port: 5432
          protocol: TCP
        - port: 8008
          protocol: TCP
  egress:
    - to:
        - podSelector:
            matchLabels:
              databases.example.com/role: instance
      ports:
        - port: 5432
          protocol: TCP
        - port: 8008
          protocol: TCP
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
        - port: 443
          protocol: TCP
