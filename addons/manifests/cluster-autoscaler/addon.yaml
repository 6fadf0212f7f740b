description: Scales worker Auto Scaling groups
default: aws
images:
  cluster-autoscaler: registry.k8s.io/autoscaling/cluster-autoscaler:v${autoscaler.version}
