apiVersion: v1
kind: PersistentVolume
metadata: {name: db, annotations: {pv.kubernetes.io/provisioned-by: example.com}}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  persistentVolumeReclaimPolicy: Retain
  csi: {driver: example.com, volumeHandle: db}
---
# The Node has no kubelet, so a deleted Pod holds its claim until it is deleted by force.
apiVersion: v1
kind: Node
metadata: {name: worker}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      nodeName: worker
      tolerations: [{operator: Exists}]
      containers: [{name: db, image: db}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
