description: Labels workers with their hardware features
default: enabled
images:
  node-feature-discovery: registry.k8s.io/nfd/node-feature-discovery:v0.19.0
