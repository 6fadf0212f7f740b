description: Resource metrics for kubectl top and autoscaling
default: enabled
images:
  metrics-server: registry.k8s.io/metrics-server/metrics-server:v0.8.1
