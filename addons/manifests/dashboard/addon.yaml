description: Headlamp web UI
default: enabled
images:
  headlamp: ghcr.io/headlamp-k8s/headlamp:v0.45.0
