---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: issuers.certificates.example.com
spec:
  group: certificates.example.com
  scope: Cluster
  names:
    kind: Issuer
    listKind: IssuerList
    plural: issuers
    singular: issuer
    categories: [certificates]
  versions:
    - name: v1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Server
          type: string
          jsonPath: .spec.acme.server
        - name: CA
          type: string
          jsonPath: .spec.ca.secretName
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          description: A certificate authority and its connection settings.
          required: [spec]
          properties:
            spec:
              type: object
              x-kubernetes-validations:
                - rule: has(self.acme) != has(self.ca)
                  message: exactly one of acme and ca must be set
              properties:
                acme:
                  type: object
                  required: [server, email]
                  properties:
                    server:
                      type: string
                      pattern: ^https://
                    email:
                      type: string
                    accountSecretName:
                      type: string
                      default: acme-account
                ca:
                  type: object
                  required: [secretName]
                  properties:
                    secretName:
                      type: string
                      minLength: 1
            status:
              type: object
              properties:
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type:
                        type: string
                      status:
                        type: string
                        enum: ["True", "False", Unknown]
                      reason:
                        type: string
                      message:
                        type: string
                      lastTransitionTime:
                        type: string
                        format: date-time
