//! Reads the choices that a deployed stack has already made from its template, because they are not in its outputs.

use crate::deploy::deployed::Target;
use anyhow::{Context as _, Result};
use control_plane_stack::{OTHER_IMAGE_OUTPUT, Scheme, is_node_group};
use serde::Deserialize as _;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// What a deployed stack uses. The default describes a cluster that does not exist yet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Current {
    pub(crate) controller_type: Option<String>,
    pub(crate) key_pair: Option<String>,
    /// The instance types of all node groups.
    pub(crate) worker_types: BTreeSet<String>,
    /// The first instance type of each node group, by the name of its Auto Scaling group.
    pub(crate) preferred_types: BTreeMap<String, String>,
    /// The default AMI of the node groups whose architecture is not the controllers'.
    pub(crate) other_image: Option<String>,
    pub(crate) worker_subnets: BTreeSet<String>,
    pub(crate) load_balancer_scheme: Option<Scheme>,
    pub(crate) load_balancer_subnets: BTreeSet<String>,
    /// IDs of the existing hosted zones that the stack has records in.
    pub(crate) hosted_zones: BTreeSet<String>,
    /// The names of the stack's alias records, which are the load balancer's, with a trailing dot.
    pub(crate) aliases: BTreeSet<String>,
    /// The certificate's own name, then its alternative names.
    pub(crate) certificate_domains: Vec<String>,
}

impl Current {
    /// Reads the cluster's stack, which must exist.
    pub(crate) async fn read(Target { aws, names, .. }: &Target) -> Result<Self> {
        let template = serde_json::from_str(&aws.stack_template(&names.stack()).await?);
        Ok(Self::parse(&template.with_context(|| format!("the template of stack {} is not JSON", names.stack()))?))
    }

    /// Extracts the instance types, subnets and DNS records in use from a deployed CloudFormation template. Only
    /// literal values count: references to other resources are ignored.
    fn parse(template: &Value) -> Self {
        let other_image = text(&template["Outputs"][OTHER_IMAGE_OUTPUT]["Value"]);
        let mut current = Self { other_image, ..Self::default() };

        for (id, resource) in template["Resources"].as_object().into_iter().flatten() {
            let properties = &resource["Properties"];

            match resource["Type"].as_str().unwrap_or_default() {
                // Only a controller launches with an existing ENI.
                "AWS::EC2::LaunchTemplate" => {
                    let data = &properties["LaunchTemplateData"];
                    let is_controller = !data["NetworkInterfaces"][0]["NetworkInterfaceId"].is_null();
                    if is_controller {
                        current.controller_type = text(&data["InstanceType"]);
                        current.key_pair = text(&data["KeyName"]);
                    }
                }
                "AWS::AutoScaling::AutoScalingGroup" if is_node_group(id) => {
                    let overrides = &properties["MixedInstancesPolicy"]["LaunchTemplate"]["Overrides"];
                    let name = text(&properties["AutoScalingGroupName"]);
                    current.preferred_types.extend(name.zip(text(&overrides[0]["InstanceType"])));
                    current.worker_types.extend(items(overrides).filter_map(|one| text(&one["InstanceType"])));
                    current.worker_subnets.extend(items(&properties["VPCZoneIdentifier"]).filter_map(text));
                }
                "AWS::ElasticLoadBalancingV2::LoadBalancer" if properties["Type"] != "network" => {
                    current.load_balancer_scheme = Scheme::deserialize(&properties["Scheme"]).ok();
                    current.load_balancer_subnets.extend(items(&properties["Subnets"]).filter_map(text));
                }
                "AWS::Route53::RecordSet" => {
                    current.hosted_zones.extend(text(&properties["HostedZoneId"]));
                    if properties["AliasTarget"].is_object() {
                        current.aliases.extend(text(&properties["Name"]));
                    }
                }
                "AWS::CertificateManager::Certificate" => {
                    current.certificate_domains.extend(text(&properties["DomainName"]));
                    current.certificate_domains.extend(items(&properties["SubjectAlternativeNames"]).filter_map(text));
                }
                _ => {}
            }
        }

        current
    }

    /// Returns whether the load balancer is in this subnet and keeps its scheme. A new scheme replaces it.
    pub(crate) fn has_load_balancer_in(&self, subnet: &str, scheme: Scheme) -> bool {
        self.load_balancer_scheme == Some(scheme) && self.load_balancer_subnets.contains(subnet)
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> Option<String> {
    value.as_str().map(Into::into)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::ClusterFile;
    use control_plane_stack::{Features, cluster_template_with};

    #[test]
    fn the_choices_are_read_from_a_rendered_template() {
        let file = "{sysenv: dev, region: us-east-1, public_base_domain: internal, subnet_ids: [subnet-a, subnet-b], \
            key_pair: ops, clusters: [{service_cidr: 10.96.0.0/16, controller_count: 1, instance_type: m5.large, \
            node_groups: [{name: a, instance_types: [c5.large, c6i.large], max_size: 1}], \
            load_balancer: {scheme: internal, domains: [example.com]}}]}";
        let file: ClusterFile = serde_saphyr::from_str(file).unwrap();
        let (cluster, mut features) = (&file.clusters[0], Features::default());
        features.node_groups.clone_from(&cluster.node_groups);
        features.load_balancer.clone_from(&cluster.load_balancer);
        features.domain_zones.insert("example.com".into(), "Z1".into());
        let config = file.stack(cluster).unwrap();
        let template = cluster_template_with(&config, &file.placeholder_stack_facts(&config), &features).unwrap();

        let subnets: BTreeSet<String> = ["subnet-a".into(), "subnet-b".into()].into();
        let expected = Current {
            controller_type: Some("m5.large".into()),
            key_pair: Some("ops".into()),
            worker_types: ["c5.large".into(), "c6i.large".into()].into(),
            preferred_types: [(config.names.node_group("a"), "c5.large".into())].into(),
            other_image: None,
            worker_subnets: subnets.clone(),
            load_balancer_scheme: Some(Scheme::Internal),
            load_balancer_subnets: subnets,
            hosted_zones: ["Z1".into()].into(),
            certificate_domains: vec!["example.com".into()],
            aliases: ["example.com.".into()].into(),
        };
        assert_eq!(Current::parse(&serde_json::from_str(&template.to_json()).unwrap()), expected);
    }
}
