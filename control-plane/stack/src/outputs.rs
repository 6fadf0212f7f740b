//! Reads the outputs of a cluster stack.

use crate::resources::addon_roles::{ADDON_ROLES, LOAD_BALANCER_ROLE};
use crate::{Error, Issuer, IssuerPhase};
use serde::{Deserialize as _, Serialize};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::str::FromStr;

/// The outputs of a cluster stack. The first six have the Pulumi module's names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Outputs {
    /// Cluster name.
    pub name: String,
    /// DNS name of the API server.
    pub endpoint: String,
    /// CIDR of Service cluster IPs.
    pub service_cidr: String,
    /// Address of the cluster DNS Service.
    pub coredns_clusterip: String,
    /// Cluster DNS domain in addition to `cluster.local`.
    pub cluster_domain: String,
    /// Role that workers assume to authenticate.
    pub bootstrap_role_arn: String,
    /// Role mapped to `system:masters`.
    pub admin_role_arn: String,
    /// Instance role of the controllers.
    pub controller_role_arn: String,
    /// Instance role for workers.
    pub worker_role_arn: String,
    /// Instance profile of that role.
    pub worker_instance_profile_arn: String,
    /// Security group of the controllers.
    pub controller_security_group: String,
    /// Security group for workers.
    pub worker_security_group: String,
    /// Security group of Pod ENIs.
    pub pod_security_group: String,
    /// Instance profile that can read only the service pool's key. Older stacks have none.
    pub advertiser_instance_profile_arn: Option<String>,
    /// Security group for machines that advertise services. Older stacks have none.
    pub advertiser_security_group: Option<String>,
    /// SQS queue of the node termination handler.
    pub termination_queue_url: String,
    /// URL of the backup store.
    pub backup_url: String,
    /// VPC of the cluster.
    pub vpc_id: String,
    /// Hosted zone with the API records.
    pub hosted_zone_id: String,
    /// Whether the stack created that zone.
    pub owns_hosted_zone: bool,
    /// AMI of new controllers.
    pub image_id: String,
    /// Kubernetes version of new controllers.
    pub kubernetes_version: String,
    /// Port of the API server.
    pub api_port: u16,
    /// Roles that add-ons assume, by add-on name.
    pub addon_role_arns: BTreeMap<String, String>,
    /// Controllers, sorted by zone.
    pub controllers: Vec<Controller>,
}

/// The resources of one controller, which outlive its instances.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Controller {
    /// Availability zone.
    pub zone: String,
    /// Subnet of the ENI.
    pub subnet_id: String,
    /// Auto Scaling group name.
    pub group: String,
    /// ENI ID.
    pub network_interface_id: String,
    /// Launch template ID.
    pub launch_template_id: String,
    /// Private address of the ENI.
    pub address: IpAddr,
    /// Elastic IP, in a public subnet.
    pub public_address: Option<IpAddr>,
}

impl Outputs {
    /// Parses the keys and values that `DescribeStacks` returns.
    pub fn parse(outputs: &BTreeMap<String, String>) -> Result<Self, Error> {
        let text = |key: &str| get::<String>(outputs, key);
        let optional_role = Some(LOAD_BALANCER_ROLE).filter(|role| outputs.contains_key(&format!("{}Arn", role.id)));
        let roles = ADDON_ROLES.into_iter().chain(optional_role);
        let roles = roles.map(|role| Ok((role.addon.to_owned(), text(&format!("{}Arn", role.id))?)));
        // The keys of one controller's outputs share a suffix, and each controller has a `Zone` output.
        let suffixes = outputs.keys().filter_map(|key| key.strip_prefix("Zone"));

        Ok(Self {
            name: text("Name")?,
            endpoint: text("Endpoint")?,
            service_cidr: text("ServiceCidr")?,
            coredns_clusterip: text("CorednsClusterip")?,
            cluster_domain: text("ClusterDomain")?,
            bootstrap_role_arn: text("BootstrapRoleArn")?,
            admin_role_arn: text("AdminRoleArn")?,
            controller_role_arn: text("ControllerRoleArn")?,
            worker_role_arn: text("WorkerRoleArn")?,
            worker_instance_profile_arn: text("WorkerInstanceProfileArn")?,
            controller_security_group: text("ControllerSecurityGroup")?,
            worker_security_group: text("WorkerSecurityGroup")?,
            pod_security_group: text("PodSecurityGroup")?,
            advertiser_instance_profile_arn: text("AdvertiserInstanceProfileArn").ok(),
            advertiser_security_group: text("AdvertiserSecurityGroup").ok(),
            termination_queue_url: text("TerminationQueueUrl")?,
            backup_url: text("BackupUrl")?,
            vpc_id: text("VpcId")?,
            hosted_zone_id: text("HostedZoneId")?,
            owns_hosted_zone: get(outputs, "OwnsHostedZone")?,
            image_id: text("ImageId")?,
            kubernetes_version: text("KubernetesVersion")?,
            api_port: get(outputs, "ApiPort")?,
            addon_role_arns: roles.collect::<Result<_, Error>>()?,
            controllers: suffixes.map(|suffix| controller(outputs, suffix)).collect::<Result<_, _>>()?,
        })
    }
}

/// The outputs of a cluster stack's [`Features`](crate::Features).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct FeatureOutputs {
    /// Node groups by name.
    pub node_groups: BTreeMap<String, NodeGroupOutputs>,
    pub load_balancer: Option<LoadBalancerOutputs>,
    pub api_load_balancer: Option<ApiLoadBalancerOutputs>,
    /// URL of the public service account issuer.
    pub issuer_url: Option<String>,
    pub issuer_phase: Option<IssuerPhase>,
    /// The IAM OIDC provider that roles for service accounts trust.
    pub oidc_provider_arn: Option<String>,
}

/// The resources of one node group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct NodeGroupOutputs {
    /// Auto Scaling group name.
    pub group: String,
    /// The launch template version that the group launches.
    pub template_version: String,
}

/// The resources of the load balancer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct LoadBalancerOutputs {
    pub dns_name: String,
    /// Where Ingresses are served: at the first domain, or else at `dns_name`.
    pub url: String,
    /// The target group of Traefik on the workers.
    pub target_group_arn: String,
}

/// The resources of the API's load balancer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct ApiLoadBalancerOutputs {
    pub dns_name: String,
    /// The `server` of a kubeconfig.
    pub url: String,
    /// The target group of the controllers' addresses.
    pub target_group_arn: String,
}

impl FeatureOutputs {
    /// Parses the keys and values that `DescribeStacks` returns.
    pub fn parse(outputs: &BTreeMap<String, String>) -> Result<Self, Error> {
        let text = |key: &str| get::<String>(outputs, key);
        let node_group = |(key, value): (&String, &String)| match value.split(' ').collect::<Vec<_>>()[..] {
            [name, group, version] => {
                Ok((name.to_owned(), NodeGroupOutputs { group: group.into(), template_version: version.into() }))
            }
            _ => Err(Error::Output(key.clone())),
        };
        let load_balancer = |dns_name| {
            Ok(LoadBalancerOutputs { dns_name, url: text("IngressUrl")?, target_group_arn: text("TargetGroupArn")? })
        };
        let phase = |name: String| {
            IssuerPhase::deserialize(serde_json::Value::from(name)).map_err(|_| Error::Output("IssuerPhase".into()))
        };
        let node_groups = outputs.iter().filter(|(key, _)| crate::is_node_group(key));
        Ok(Self {
            node_groups: node_groups.map(node_group).collect::<Result<_, _>>()?,
            load_balancer: text("LoadBalancerDnsName").ok().map(load_balancer).transpose()?,
            api_load_balancer: api_load_balancer(outputs)?,
            issuer_url: text("IssuerUrl").ok(),
            issuer_phase: text("IssuerPhase").ok().map(phase).transpose()?,
            oidc_provider_arn: text("OidcProviderArn").ok(),
        })
    }

    /// The public issuer that the controllers accept.
    #[must_use]
    pub fn issuer(&self) -> Option<Issuer> {
        Some(Issuer { host: self.issuer_url.as_ref()?.strip_prefix("https://")?.into(), phase: self.issuer_phase? })
    }
}

fn api_load_balancer(outputs: &BTreeMap<String, String>) -> Result<Option<ApiLoadBalancerOutputs>, Error> {
    let Some(dns_name) = outputs.get("ApiLoadBalancerDnsName") else { return Ok(None) };

    // The name that CloudFormation generates has capitals.
    let dns_name = dns_name.to_ascii_lowercase();
    let port: u16 = get(outputs, "ApiPort")?;
    let url = format!("https://{dns_name}:{port}");
    Ok(Some(ApiLoadBalancerOutputs { dns_name, url, target_group_arn: get(outputs, "ApiTargetGroupArn")? }))
}

fn controller(outputs: &BTreeMap<String, String>, suffix: &str) -> Result<Controller, Error> {
    let key = |name: &str| format!("{name}{suffix}");
    let public = key("PublicAddress");
    Ok(Controller {
        zone: get(outputs, &key("Zone"))?,
        subnet_id: get(outputs, &key("Subnet"))?,
        group: get(outputs, &key("Group"))?,
        network_interface_id: get(outputs, &key("NetworkInterface"))?,
        launch_template_id: get(outputs, &key("LaunchTemplate"))?,
        address: get(outputs, &key("Address"))?,
        public_address: outputs.contains_key(&public).then(|| get(outputs, &public)).transpose()?,
    })
}

fn get<T: FromStr>(outputs: &BTreeMap<String, String>, key: &str) -> Result<T, Error> {
    outputs.get(key).and_then(|value| value.parse().ok()).ok_or_else(|| Error::Output(key.into()))
}
