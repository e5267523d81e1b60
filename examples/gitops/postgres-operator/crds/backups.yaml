---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: backups.databases.example.com
  labels:
    app.kubernetes.io/name: postgres-operator
spec:
  group: databases.example.com
  scope: Namespaced
  names:
    kind: Backup
    listKind: BackupList
    plural: backups
    singular: backup
    shortNames:
      - pgb
    categories:
      - databases
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: .spec.cluster
        - name: Schedule
          type: string
          jsonPath: .spec.schedule
        - name: Last
          type: date
          jsonPath: .status.lastSuccess
      schema:
        openAPIV3Schema:
          type: object
          description: A one-time or scheduled backup of a PostgresCluster.
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              required:
                - cluster
                - target
              properties:
                cluster:
                  type: string
                  description: Name of a PostgresCluster in the same namespace.
                  maxLength: 63
                schedule:
                  type: string
                  description: Schedule in cron format. If omitted, the backup runs once.
                method:
                  type: string
                  enum:
                    - base
                    - incremental
                  default: base
                suspend:
                  type: boolean
                  default: false
                retention:
                  type: object
                  properties:
                    days:
                      type: integer
                      minimum: 1
                      default: 30
                    minimumCount:
                      type: integer
                      minimum: 1
                      default: 3
                target:
                  type: object
                  required:
                    - bucket
                    - credentialsSecret
                  properties:
                    endpoint:
                      type: string
                      format: uri
                    bucket:
                      type: string
                      minLength: 3
                      maxLength: 63
                    prefix:
                      type: string
                    credentialsSecret:
                      type: string
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                lastSuccess:
                  type: string
                  format: date-time
                lastError:
                  type: string
                recoverableSince:
                  type: string
                  format: date-time
