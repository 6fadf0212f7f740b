//! The optional parts of a cluster stack. The comments on deserialized types become the cluster file reference.

use crate::components::Download;
use crate::error::require;
use crate::{Error, Image, InstanceArchitectures, MaxSurge, Names, Subnet};
use ipnet::IpNet;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Workers, ingress and web identity: their settings, and what discovery found for them. The default adds nothing.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "independent switches")]
pub struct Features {
    pub node_groups: Vec<NodeGroup>,
    pub architectures: InstanceArchitectures,
    /// The default AMI of the node groups whose architecture is not the controllers'.
    pub other_image: Option<Image>,
    /// The package that those node groups install.
    pub other_package: Option<Download>,
    /// Root device names of the node groups' own AMIs, by AMI ID. The default is that of the controllers' AMI.
    pub root_devices: BTreeMap<String, String>,
    /// The node groups whose own IAM role is deployed.
    pub(crate) groups_with_role: BTreeSet<String>,
    /// Additional tags on all resources.
    pub tags: BTreeMap<String, String>,
    /// The ARN of every role's permissions boundary.
    pub permissions_boundary: Option<String>,
    /// The cluster file that workers join with, as JSON.
    pub worker_cluster_file: String,
    /// Launch template versions that node groups keep until the controllers are upgraded, by node group.
    pub held_versions: BTreeMap<String, String>,
    /// Whether the node groups are limited to 0 instances, so that an update does not end a pause.
    pub is_paused: bool,
    /// The node groups that keep their limits although `is_paused`, because an unfinished pause or resume left them running.
    pub running_groups: BTreeSet<String>,
    pub load_balancer: Option<LoadBalancer>,
    pub api_load_balancer: Option<ApiLoadBalancer>,
    /// Whether the AWS Load Balancer Controller gets a role.
    pub load_balancer_services: bool,
    /// The load balancer's subnets, one per zone. If empty, it uses those of the workers.
    pub load_balancer_subnets: Vec<Subnet>,
    /// Public hosted zone IDs, by the load balancer's domains. Other domains get no DNS record.
    pub domain_zones: BTreeMap<String, String>,
    /// The domains of the stack's issued certificate, in its order.
    pub certificate_domains: Vec<String>,
    /// Further TCP ports of the controllers on which Pods may scrape metrics.
    pub metrics_ports: Vec<u16>,
    /// Whether instances may register with Session Manager.
    pub session_manager: bool,
    /// Whether the caller uploads [`Template::settings`](crate::Template::settings). If not, settings that don't fit into
    /// the user data are an error.
    pub uploads_settings: bool,
    /// The public service account issuer, once its stack exists.
    pub issuer: Option<Issuer>,
    /// The [replica](Names::replica) that the controllers copy the backups to.
    pub replica: Option<Names>,
    /// The replica of another cluster that this one was restored from. The controllers may only read it.
    pub restore_source: Option<Names>,
    /// The IOPS of a controller's root volume; `None` means gp3's baseline.
    pub rootfs_iops: Option<u32>,
    /// Its throughput in MiB/s; `None` means gp3's baseline.
    pub rootfs_throughput_mib: Option<u32>,
}

/// A copy of the backups and secrets in a second region.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct BackupReplica {
    /// AWS region of the second bucket and KMS key.
    pub region: String,
}

/// An Auto Scaling group of workers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NodeGroup {
    /// Group name: a DNS label of at most 32 characters. Renaming a group replaces it.
    pub name: String,
    /// EC2 instance types, in order of preference. They must share a CPU architecture, and should be of equal
    /// size, because the cluster autoscaler plans with the first.
    #[serde(default = "default_instance_types")]
    pub instance_types: Vec<String>,
    /// Smallest number of workers. With 0, the cluster autoscaler starts the first one on demand.
    #[serde(default = "default_min_size")]
    pub min_size: u16,
    /// Largest number of workers.
    pub max_size: u16,
    /// How many workers `roll` replaces at once: a number, or a percentage of the group's size, such as `25%`. The group
    /// grows by that many, even beyond `max_size`. By default, `roll` replaces one at a time. A change needs no `up`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>", extend("type" = ["string", "integer", "null"]))]
    pub max_surge: Option<MaxSurge>,
    /// Availability zones, such as `eu-west-1a` or `a`. Defaults to all of the workers' zones. An EBS volume stays in its
    /// zone, so Pods with volumes need a group with one zone, or a worker in each.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub zones: Vec<String>,
    /// Whether to use Spot instances.
    #[serde(default)]
    pub spot: bool,
    /// Node labels, in addition to `node.kubernetes.io/node-group=NAME`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// Node taints, each as `KEY[=VALUE]:EFFECT`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub taints: Vec<String>,
    /// Size in GiB of a worker's root volume, which holds its images and ephemeral storage.
    #[serde(default = "default_rootfs_size_gb")]
    pub rootfs_size_gb: u32,
    /// AMI ID of the workers. Defaults to the controllers' AMI, or to its counterpart for the group's CPU architecture.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ami_id: Option<String>,
    /// Kernel parameters, such as `vm.max_map_count: 262144`. A worker whose kernel rejects one does not join.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("additionalProperties" = {"type": ["string", "integer"]}))]
    pub sysctls: BTreeMap<String, String>,
    /// ARNs of managed IAM policies for this group's workers, which then get a role of their own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub iam_policies: Vec<String>,
}

impl NodeGroup {
    /// Selects the subnets of the group's `zones` from [`worker_subnets`](crate::worker_subnets).
    pub fn subnets(&self, names: &Names, available: &[Subnet]) -> Result<Vec<Subnet>, Error> {
        let zones: Vec<String> = self.zones.iter().map(|zone| names.zone(zone)).collect();
        let known: Vec<&str> = available.iter().map(|subnet| subnet.zone.as_str()).collect();
        let (field, expected) = (format!("node_groups[{}].zones", self.name), format!("one of {}", known.join(", ")));
        zones.iter().try_for_each(|zone| require(known.contains(&zone.as_str()), &field, zone, &expected))?;
        Ok(available.iter().filter(|subnet| zones.is_empty() || zones.contains(&subnet.zone)).cloned().collect())
    }

    /// The labels of its Nodes.
    pub(crate) fn node_labels(&self) -> BTreeMap<String, String> {
        self.labels.clone().into_iter().chain([("node.kubernetes.io/node-group".into(), self.name.clone())]).collect()
    }
}

fn default_instance_types() -> Vec<String> {
    vec!["t3.large".into()]
}

fn default_min_size() -> u16 {
    1
}

fn default_rootfs_size_gb() -> u32 {
    50
}

/// An Application Load Balancer in front of Traefik.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct LoadBalancer {
    /// Whether the load balancer has public addresses. Changing it replaces the load balancer.
    pub scheme: Scheme,
    /// DNS names to serve, such as `app.example.com` or `*.example.com`. Those in a public Route 53 zone get a record
    /// and an ACM certificate.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub domains: Vec<String>,
    /// ACM certificate to use instead of one issued for `domains`. With any certificate, HTTP redirects to HTTPS.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificate_arn: Option<String>,
    /// Networks that may connect. Use `0.0.0.0/0` for a public site. Defaults to those that may reach the API.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(with = "Vec<String>")]
    pub access_cidrs: Vec<IpNet>,
    /// Subnets of the load balancer, one in each of the workers' zones. Defaults to the VPC's public subnets if it is
    /// internet-facing, and to the workers' otherwise.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub subnet_ids: Vec<String>,
}

/// A Network Load Balancer in front of the API servers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct ApiLoadBalancer {}

/// Where a load balancer can be reached from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Scheme {
    /// Public addresses.
    #[default]
    InternetFacing,
    /// Private addresses only.
    Internal,
}

/// A public OIDC issuer of service account tokens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Issuer {
    /// DNS name. The issuer is `https://HOST`.
    pub host: String,
    pub phase: IssuerPhase,
}

impl Issuer {
    /// The `iss` claim of its tokens.
    #[must_use]
    pub fn url(&self) -> String {
        format!("https://{}", self.host)
    }
}

/// How far a cluster has moved to its public issuer. Each phase starts when all controllers run the previous one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum IssuerPhase {
    /// New controllers accept its tokens, but sign with their own issuer.
    Accepted,
    /// New controllers sign with it.
    Signing,
    /// All controllers sign with it, so the add-ons use web identity.
    Active,
}

impl Features {
    /// The issuer, if the add-ons get their AWS credentials through it.
    #[must_use]
    pub fn active_issuer(&self) -> Option<&Issuer> {
        self.issuer.as_ref().filter(|issuer| issuer.phase == IssuerPhase::Active)
    }
}
