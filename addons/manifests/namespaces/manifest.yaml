$each: "${namespaces}"
apiVersion: v1
kind: Namespace
metadata:
  name: "${item.name}"
  annotations: "${item.annotations}"
