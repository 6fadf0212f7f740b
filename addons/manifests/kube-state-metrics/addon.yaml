description: Object state metrics
default: enabled
replaced_by: datadog
images:
  kube-state-metrics: registry.k8s.io/kube-state-metrics/kube-state-metrics:v2.20.0
