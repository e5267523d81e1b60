---
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: search
namePrefix: search-
resources:
  - ../../base
  - ingress.yaml
components:
  - ../../components/snapshots
images:
  - name: registry.example.com/databases/search
    newTag: 3.4.0
  - name: registry.example.com/databases/search-gateway
    newTag: 3.4.0
replicas:
  - name: gateway
    count: 2
configMapGenerator:
  # Add a file to the base's ConfigMap. Each change renames the ConfigMap, which restarts the pods.
  - name: config
    behavior: merge
    files:
      - synonyms.txt
secretGenerator:
  - name: credentials
    envs:
      # Placeholders. Do not commit real credentials.
      - credentials.env
patches:
  - path: node.yaml
replacements:
  # kustomize does not apply namePrefix to a Service name in an environment variable.
  - source:
      kind: Service
      name: node-headless
    targets:
      - select:
          kind: StatefulSet
          name: node
        fieldPaths:
          - spec.template.spec.containers.[name=search].env.[name=DISCOVERY].value
