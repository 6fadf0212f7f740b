description: Network Load Balancers for Services of type LoadBalancer
default: disabled
images:
  aws-load-balancer-controller: public.ecr.aws/eks/aws-load-balancer-controller:v3.5.0
