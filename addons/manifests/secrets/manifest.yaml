$each: "${secrets}"
apiVersion: v1
kind: Secret
metadata:
  name: "${item.name}"
  namespace: "${item.namespace}"
  labels: "${item.labels}"
  annotations: "${item.annotations}"
type: Opaque
# Not stringData: server-side apply cannot remove keys that were written that way.
data: "${item.data}"
