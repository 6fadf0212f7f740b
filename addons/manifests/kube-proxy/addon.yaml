description: Service routing on every node
default: enabled
images:
  kube-proxy: registry.k8s.io/kube-proxy:v${kubernetes.version}
