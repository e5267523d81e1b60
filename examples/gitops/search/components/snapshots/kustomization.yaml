---
# Nightly index snapshots. This is a component because not every cluster has snapshot storage.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - snapshots.yaml
configMapGenerator:
  - name: snapshots
    literals:
      - bucket=search-snapshots
      - keep=14
patches:
  - target:
      kind: StatefulSet
      name: node
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value:
          name: SNAPSHOT_BUCKET
          valueFrom:
            configMapKeyRef:
              name: snapshots
              key: bucket
