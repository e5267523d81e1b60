---
# PVCs and PersistentVolumes are never pruned, even if you remove this file.
apiVersion: v1
kind: PersistentVolume
metadata:
  name: registry-layers
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: registry
spec:
  capacity:
    storage: 50Gi
  accessModes:
    - ReadWriteOnce
  persistentVolumeReclaimPolicy: Retain
  storageClassName: manual
  hostPath:
    path: /srv/registry
    type: DirectoryOrCreate
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: layers
  namespace: registry
  labels:
    app.kubernetes.io/part-of: registry
    app.kubernetes.io/component: registry
spec:
  accessModes:
    - ReadWriteOnce
  storageClassName: manual
  volumeName: registry-layers
  resources:
    requests:
      storage: 50Gi
