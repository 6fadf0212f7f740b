description: Helm releases from extra_helm_charts
default: enabled
