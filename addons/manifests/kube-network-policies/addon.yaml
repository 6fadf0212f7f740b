description: NetworkPolicy enforcement on every node
default: disabled
images:
  kube-network-policies: registry.k8s.io/networking/kube-network-policies:v1.1.1
