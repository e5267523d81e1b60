---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: certificates.certificates.example.com
spec:
  group: certificates.example.com
  scope: Namespaced
  names:
    kind: Certificate
    listKind: CertificateList
    plural: certificates
    singular: certificate
    shortNames: [cert]
    categories: [certificates]
  versions:
    - name: v1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Secret
          type: string
          jsonPath: .spec.secretName
        - name: Issuer
          type: string
          jsonPath: .spec.issuer
        - name: Expires
          type: date
          jsonPath: .status.notAfter
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          description: A certificate that is stored in a Secret and renewed before it expires.
          required: [spec]
          properties:
            spec:
              type: object
              required: [secretName, issuer, dnsNames]
              properties:
                secretName:
                  type: string
                  minLength: 1
                issuer:
                  type: string
                  minLength: 1
                dnsNames:
                  type: array
                  minItems: 1
                  maxItems: 100
                  x-kubernetes-list-type: set
                  items:
                    type: string
                lifetimeDays:
                  type: integer
                  minimum: 1
                  default: 90
                privateKey:
                  type: object
                  default: {}
                  properties:
                    algorithm:
                      type: string
                      enum: [ECDSA, Ed25519, RSA]
                      default: ECDSA
                    rotate:
                      type: boolean
                      default: true
            status:
              type: object
              properties:
                notAfter:
                  type: string
                  format: date-time
                serialNumber:
                  type: string
