---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: postgresclusters.databases.example.com
  labels:
    app.kubernetes.io/name: postgres-operator
spec:
  group: databases.example.com
  scope: Namespaced
  names:
    kind: PostgresCluster
    listKind: PostgresClusterList
    plural: postgresclusters
    singular: postgrescluster
    shortNames:
      - pgc
    categories:
      - databases
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.instances
          statusReplicasPath: .status.readyInstances
      additionalPrinterColumns:
        - name: Version
          type: integer
          jsonPath: .spec.version
        - name: Instances
          type: integer
          jsonPath: .spec.instances
        - name: Ready
          type: integer
          jsonPath: .status.readyInstances
        - name: Primary
          type: string
          jsonPath: .status.currentPrimary
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: A Postgres database with a primary and its replicas.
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
                - version
                - storage
              properties:
                version:
                  type: integer
                  description: Major version of Postgres. Downgrades are not supported.
                  minimum: 14
                  maximum: 18
                  x-kubernetes-validations:
                    - rule: self >= oldSelf
                      message: the major version cannot be decreased
                instances:
                  type: integer
                  description: Number of instances, including the primary. Zero stops the cluster and keeps its data.
                  minimum: 0
                  maximum: 9
                  default: 1
                image:
                  type: string
                  description: Overrides the default image for the version.
                  maxLength: 255
                storage:
                  type: object
                  required:
                    - size
                  properties:
                    size:
                      description: Size of each instance's volume.
                      anyOf:
                        - type: integer
                        - type: string
                      pattern: ^[0-9]+(\.[0-9]+)?(Ki|Mi|Gi|Ti)?$
                      x-kubernetes-int-or-string: true
                    storageClassName:
                      type: string
                    walSize:
                      description: Size of a separate volume for the write-ahead log.
                      anyOf:
                        - type: integer
                        - type: string
                      pattern: ^[0-9]+(\.[0-9]+)?(Ki|Mi|Gi|Ti)?$
                      x-kubernetes-int-or-string: true
                resources:
                  type: object
                  properties:
                    limits:
                      type: object
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                    requests:
                      type: object
                      additionalProperties:
                        anyOf:
                          - type: integer
                          - type: string
                        x-kubernetes-int-or-string: true
                parameters:
                  type: object
                  description: Settings for postgresql.conf, as strings.
                  maxProperties: 200
                  additionalProperties:
                    type: string
                databases:
                  type: array
                  description: Databases to create. Removing an entry does not drop the database.
                  maxItems: 100
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    required:
                      - name
                      - owner
                    properties:
                      name:
                        type: string
                        pattern: ^[a-z_][a-z0-9_]*$
                        maxLength: 63
                      owner:
                        type: string
                        maxLength: 63
                      extensions:
                        type: array
                        x-kubernetes-list-type: set
                        items:
                          type: string
                          maxLength: 63
                users:
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    required:
                      - name
                      - passwordSecret
                    properties:
                      name:
                        type: string
                        maxLength: 63
                      passwordSecret:
                        type: object
                        description: Reference to the user's password.
                        required:
                          - name
                          - key
                        properties:
                          name:
                            type: string
                          key:
                            type: string
                      connectionLimit:
                        type: integer
                        minimum: -1
                        default: -1
                synchronous:
                  type: object
                  properties:
                    mode:
                      type: string
                      enum:
                        - "off"
                        - quorum
                        - strict
                      default: "off"
                    replicas:
                      type: integer
                      minimum: 1
                      default: 1
                affinity:
                  type: object
                  description: Affinity rules for the pods.
                  x-kubernetes-preserve-unknown-fields: true
                maintenanceWindow:
                  type: object
                  properties:
                    schedule:
                      type: string
                      description: Start of the window, in cron format.
                    hours:
                      type: integer
                      minimum: 1
                      maximum: 24
                      default: 2
              x-kubernetes-validations:
                - rule: "!has(self.synchronous) || !has(self.synchronous.mode) || self.synchronous.mode == 'off' || self.instances != 1"
                  message: synchronous replication needs at least two instances
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                phase:
                  type: string
                readyInstances:
                  type: integer
                currentPrimary:
                  type: string
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  items:
                    type: object
                    required:
                      - type
                      - status
                    properties:
                      type:
                        type: string
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      observedGeneration:
                        type: integer
                        format: int64
                      lastTransitionTime:
                        type: string
                        format: date-time
                      reason:
                        type: string
                      message:
                        type: string
