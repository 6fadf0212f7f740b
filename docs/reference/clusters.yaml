# Two clusters in one account and region.
namespace: acme
region: us-east-1
purpose: shop
phase: prod
public_base_domain: example.com
team: platform  # not used yet
clusters:
# Without a name, the cluster is named after the environment: acme-aws-us-east-1-shop-prod.
- service_cidr: 10.24.192.0/21
  enable_clusterip_routes: true  # not used yet
  extra_namespaces: [search]  # not used yet
- name: tools
  service_cidr: 10.24.200.0/21
  instance_type: t3.large  # not used yet
  # DNS forwarding to the first cluster (not used yet).
  coredns_domains:
  - sysenv: acme-aws-us-east-1-shop-prod
    resolver: 10.24.192.10
