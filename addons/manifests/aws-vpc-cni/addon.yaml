description: Pod network with one ENIConfig per zone
default: aws
images:
  aws-vpc-cni: ${cni.registry}/amazon-k8s-cni:v1.23.0
  aws-vpc-cni-init: ${cni.registry}/amazon-k8s-cni-init:v1.23.0
