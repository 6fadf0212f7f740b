//! The cluster file: the YAML description of an environment's control planes.
//!
//! Field names and defaults match the Pulumi module, whose stack files are also accepted. Doc comments on these types
//! become the JSON Schema and the reference page. A field that `boot` reads must also be listed in `cluster/stack.rs`.

mod addons;
mod backup_lock;
mod check;
mod common;
pub(crate) mod components;
mod customization;
mod datadog;
mod defaults;
mod extras;
pub mod machine;
mod placeholders;
mod platforms;
mod pulumi;
mod read;
mod reference;
mod sections;
mod ssh_key;
mod stack;
mod suspicious;
pub mod versions;
mod volume;
mod workers;

pub use self::addons::AddonFacts;
pub use backup_lock::{BackupLock, LockMode};
pub use check::Problem;
pub(crate) use check::is_domain;
pub use components::{Components, OidcProvider, PodSecurity};
pub use control_plane_stack::{BackupReplica, LoadBalancer, NodeGroup};
pub use extras::{HelmChart, PeerDomain, Secret};
pub(crate) use placeholders::ISSUER_HOST as PLACEHOLDER_ISSUER;
pub use platforms::Platform;
pub use read::{FileError, read};
pub use read::{from_text, read_with_warnings};
pub use reference::page;
pub use workers::{parse_label, parse_taint};

use control_plane_stack::ApiLoadBalancer;
use control_plane_stack::components::Download;
use e2d_pki::KeyType;
use ipnet::IpNet;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// An environment (one AWS account and region) and its clusters.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterFile {
    /// Clusters in this environment.
    pub clusters: Vec<Cluster>,
    /// Organization prefix of the environment name, such as `acme`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// Purpose part of the environment name, such as `sandbox`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub purpose: Option<String>,
    /// Deployment stage in the environment name, such as `dev` or `prod`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub phase: Option<String>,
    /// AWS region of the stacks, also part of the environment name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    /// Environment name. Defaults to `NAMESPACE-aws-REGION-PURPOSE-PHASE`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sysenv: Option<String>,
    /// Base domain of the API endpoint, `controller.[NAME.]ENVIRONMENT.DOMAIN`, which goes into certificates,
    /// kubeconfigs and the service account issuer. Required by `up`; without a domain, use `internal`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub public_base_domain: Option<String>,
    /// Prefix of the EC2 tags that become Node labels, and suffix of the default `cluster_domain`.
    #[serde(default = "defaults::tag_namespace")]
    pub tag_namespace: String,
    /// Separator between `tag_namespace` and the rest of a tag key.
    #[serde(default = "defaults::tag_separator")]
    pub tag_separator: String,
    /// Owning team, for resource tags.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub team: Option<String>,
    /// VPC ID, or `default` for the region's default VPC. Defaults to the VPC of `subnet_ids`, or else the one tagged
    /// for this environment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vpc_id: Option<String>,
    /// Subnets for the controllers and node groups, one per availability zone. Defaults to the private subnets tagged for
    /// this environment, or to all subnets of the default VPC.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub subnet_ids: Vec<String>,
    /// Subnets for Pods, one per availability zone. Defaults to those with the role tag `pods`, or else the
    /// controllers' candidates.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pod_subnet_ids: Vec<String>,
    /// Networks outside the VPC that may reach the API, Pods, node ports and routed cluster IPs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(with = "Vec<String>")]
    pub peered_cidrs: Vec<IpNet>,
    /// Route 53 zone for the API records. Defaults to the public zone `ENVIRONMENT.DOMAIN`; without one, each cluster
    /// gets a private zone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hosted_zone_id: Option<String>,
    /// IAM role to map to `system:masters`, in addition to the admin role of the stack.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sso_admin_role_arn: Option<String>,
    /// ECR registry of the VPC CNI images. Required only in a region that is newer than this release.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cni_registry: Option<String>,
    /// EC2 key pair for the AMI's default user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_pair: Option<String>,
    /// SSH users on the controllers and the node groups' workers, with passwordless sudo.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ssh_users: Vec<SshUser>,
    /// Shell prompt color on the controllers and the node groups' workers.
    #[serde(default = "defaults::prompt_color")]
    pub prompt_color: String,
    /// AMI owner: an AWS account ID or `self`.
    #[serde(default = "defaults::ami_owner")]
    pub ami_owner: String,
    /// AMI ID, instead of the newest AMI that matches `ami_name_prefix`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ami_id: Option<String>,
    /// AMI name prefix. If the default matches no AMI, controllers use stock Debian.
    #[serde(default = "defaults::ami_name_prefix")]
    pub ami_name_prefix: String,
    /// S3 bucket for all clusters' backups. `up` creates it. Defaults to a name derived from the environment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backups_bucket: Option<String>,
    /// Backup retention in days, 1 to 365. Backups that a restore needs are always kept. Defaults to e2d's retention
    /// policy, which keeps some snapshots for a year.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub e2d_snapshot_retention_time: Option<u32>,
}

/// An SSH user on the controllers and the node groups' workers.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SshUser {
    /// Login name.
    pub name: String,
    /// Unix groups.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<String>,
    /// SSH public keys.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ssh_authorized_keys: Vec<String>,
}

/// A Kubernetes control plane.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
// A new field must be skipped when it is unset, so that the output for existing files does not change.
#[serde(deny_unknown_fields)]
#[expect(clippy::struct_excessive_bools, reason = "each is a switch of its own in the file")]
pub struct Cluster {
    /// Cluster name. Defaults to the environment name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// CIDR for Service cluster IPs, such as `10.24.192.0/21`. The `kubernetes` Service gets the first host address.
    #[schemars(with = "String")]
    pub service_cidr: IpNet,
    /// Cluster DNS domain in addition to `cluster.local`. Defaults to `NAME.TAG_NAMESPACE`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_domain: Option<String>,
    /// Offset of the cluster DNS address in `service_cidr`, counted from the network address.
    #[serde(default = "defaults::coredns_clusterip_index")]
    pub coredns_clusterip_index: u32,
    /// API server port.
    #[serde(default = "defaults::api_port")]
    pub api_port: u16,
    /// Additional DNS names and IP addresses in the API servers' certificates, such as those of your own load balancer.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub api_sans: Vec<String>,
    /// Cgroup driver of the kubelet and containerd.
    #[serde(default)]
    pub cgroup_driver: CgroupDriver,
    /// Whether the kubelet refuses to start on a cgroup v1 host.
    #[serde(default = "defaults::enabled")]
    pub fail_cgroup_v1: bool,
    /// Whether new controller Nodes also get the Pulumi module's taint `node-role.kubernetes.io/master=true:NoSchedule`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub legacy_master_taint: bool,
    /// Algorithm of generated private keys.
    #[serde(default)]
    pub key_type: Keys,
    /// Whether controllers run `aws-iam-authenticator`, so that clients can authenticate with AWS IAM.
    #[serde(default = "defaults::enabled")]
    pub enable_iam_authenticator: bool,
    /// Service account token issuers, placed before the built-in ones. The first is used for new tokens, and all are
    /// accepted. To change the issuer, list the current one and then the new one, boot all controllers, then put the
    /// new one first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub service_account_issuers: Vec<String>,
    /// Number of controllers that `up` creates: 1, 3 or 5. It cannot change while the stack exists.
    #[serde(default = "defaults::controller_count")]
    pub controller_count: u8,
    /// Kubernetes version that new controllers install, such as `1.37.3`. Defaults to the deployed version, and for a
    /// new cluster to the newest pinned one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kubernetes_version: Option<String>,
    /// Downloads that replace the pinned ones, by component name. Use them for mirrors and other versions.
    /// `amd64/NAME` and `arm64/NAME` apply to one CPU architecture.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub downloads: BTreeMap<String, Download>,
    /// Networks that may reach the Kubernetes API and e2d's admin API, in addition to the VPC and peered networks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(with = "Vec<String>")]
    pub api_access_cidrs: Vec<IpNet>,
    /// Networks that may reach SSH on the controllers and workers. Defaults to the VPC if `ssh_users` or `key_pair` is set.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(with = "Vec<String>")]
    pub ssh_access_cidrs: Vec<IpNet>,
    /// Prefixes of the Node names that workers may claim through the bootstrap role.
    #[serde(default = "defaults::agent_name_prefixes")]
    pub agent_name_prefixes: Vec<String>,
    /// EC2 instance type of the controllers.
    #[serde(default = "defaults::instance_type")]
    pub instance_type: String,
    /// Size in GiB of a controller's root volume, which holds the etcd data. etcd's default quota of 8 GiB needs at least
    /// 26, and `init` writes 40.
    #[serde(default = "defaults::rootfs_size_gb")]
    pub rootfs_size_gb: u32,
    /// IOPS of that gp3 volume: 3000 by default, and at most 500 for each GiB. AWS charges for more than the default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rootfs_iops: Option<u32>,
    /// Throughput of that volume in MiB/s: 125 by default, and at most a quarter of its IOPS. AWS charges for more than
    /// the default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rootfs_throughput_mib: Option<u32>,
    /// CNI plugin.
    #[serde(default)]
    pub cni_provider: CniProvider,
    /// Whether to install the cluster DNS server.
    #[serde(default = "defaults::enabled")]
    pub enable_coredns: bool,
    /// Other clusters to forward DNS queries to.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub coredns_domains: Vec<PeerDomain>,
    /// Whether to install the Sealed Secrets controller.
    #[serde(default)]
    pub enable_sealed_secrets: bool,
    /// Whether to route Service cluster IPs from outside the cluster.
    #[serde(default)]
    pub enable_clusterip_routes: bool,
    /// Whether to create the `frontend` and `backend` namespaces.
    #[serde(default = "defaults::enabled")]
    pub install_default_namespaces: bool,
    /// Whether to install the `dashboard` and `kube2iam` add-ons.
    #[serde(default = "defaults::enabled")]
    pub install_default_services: bool,
    /// Additional namespaces to create.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub extra_namespaces: Vec<String>,
    /// Additional Helm charts to install.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub extra_helm_charts: Vec<HelmChart>,
    /// Additional Kubernetes Secrets to create.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub extra_secrets: Vec<Secret>,
    /// Webhook URL for node termination notices.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_termination_webhook_url: Option<String>,
    /// Go template for the body of node termination notices.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_termination_webhook_template: Option<String>,
    /// Location of `DD_API_KEY` and `DD_APP_KEY`: `ssm:/PATH`, or a directory on each machine. Defaults to
    /// `ssm:/Infrastructure/ENVIRONMENT/common`, or without an environment name to `/etc/kubernetes/datadog`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub datadog_secrets: Option<String>,
    /// Whether controllers send the API server's audit log to Datadog. Requires the `datadog` add-on.
    #[serde(default)]
    pub dd_forward_audit_logs: bool,
    /// URL of a Docker Hub mirror that containerd tries first. For a project of a larger registry, such as Harbor,
    /// use `https://HOST/v2/PROJECT`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub docker_registry_cache: Option<String>,
    /// Groups of workers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub node_groups: Vec<NodeGroup>,
    /// Load balancer that forwards HTTP requests to the cluster's Ingresses. Requires `node_groups`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub load_balancer: Option<LoadBalancer>,
    /// Namespaces whose Ingresses Traefik serves, and whose Secrets it can therefore read. They must exist, and
    /// `kube-system` is not allowed. Defaults to all namespaces.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ingress_namespaces: Vec<String>,
    /// Whether service accounts can assume IAM roles through a public OIDC issuer (IRSA).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub workload_identity: bool,
    /// Keeps a copy of the backups and secrets in a second region, for `control-plane up --restore-from`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_replica: Option<BackupReplica>,
    /// Protects the backups and their replica with S3 Object Lock, which cannot be turned off again. All clusters of the
    /// file must have the same value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_lock: Option<BackupLock>,
    /// Whether machines run the SSM agent, for shell access without SSH.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub session_manager: bool,
    /// Pod Security Standard to enforce in namespaces without their own label. If omitted, violations of `baseline` only
    /// cause warnings and audit entries.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod_security: Option<PodSecurity>,
    /// Namespaces that `pod_security` does not apply to, in addition to `kube-system`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pod_security_exempt_namespaces: Vec<String>,
    /// OIDC providers whose users may authenticate.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub oidc_providers: Vec<OidcProvider>,
    /// Rules of the audit policy (`audit.k8s.io/v1`), which replace the built-in ones.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub audit_rules: Vec<serde_json::Map<String, serde_json::Value>>,
    /// Extra flags, feature gates and files for the Kubernetes components, etcd and e2d.
    #[serde(default, skip_serializing_if = "Components::is_default")]
    pub components: Components,
    /// Add-on switches and overrides.
    #[serde(default, skip_serializing_if = "::addons::Settings::is_default")]
    pub addons: ::addons::Settings,
    /// Whether to enforce network policies.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub network_policy: bool,
    /// Network Load Balancer that gives the API one address for `api_access_cidrs`. Enable it with `{}`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api_load_balancer: Option<ApiLoadBalancer>,
    /// Whether each Service of type `LoadBalancer` gets a Network Load Balancer. See
    /// [the guide](../kubernetes/load-balancer-services.md).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub load_balancer_services: bool,
    /// Additional tags on the cluster's AWS resources. See [the guide](../kubernetes/company-accounts.md).
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub tags: BTreeMap<String, String>,
    /// ARN of the managed policy to set as the permissions boundary of every IAM role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub permissions_boundary: Option<String>,
    /// DNS name that Ingresses show as their address. Defaults to that of `load_balancer`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ingress_hostname: Option<String>,
    /// Host port of Traefik's metrics. Defaults to 9100, which node-exporter also needs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ingress_metrics_port: Option<u16>,
    /// Lifetime in hours of the certificate in an admin kubeconfig, from 1 to 8760. Defaults to 8760, which is a year, and
    /// `init` writes 24.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub admin_certificate_hours: Option<u32>,
}

/// A CNI plugin.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CniProvider {
    /// Amazon VPC CNI, which gives Pods VPC addresses.
    #[default]
    AwsCni,
}

/// A cgroup driver.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum CgroupDriver {
    /// Cgroups managed through systemd. Use this on systemd hosts.
    #[default]
    Systemd,
    /// Cgroups managed directly, for hosts without systemd.
    Cgroupfs,
}

/// A private key algorithm.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Keys {
    /// RSA with 2048 bits.
    #[default]
    Rsa,
    /// ECDSA on P-256.
    Ecdsa,
}

impl From<Keys> for KeyType {
    fn from(keys: Keys) -> Self {
        match keys {
            Keys::Rsa => Self::Rsa2048,
            Keys::Ecdsa => Self::EcdsaP256,
        }
    }
}

impl ClusterFile {
    /// Returns the built-in cluster file of `control-plane local`: one cluster named `local`, with cgroup settings that
    /// work on any host.
    #[must_use]
    pub fn local(api_port: u16) -> Self {
        let text = format!(
            "clusters: [{{name: local, service_cidr: 10.96.0.0/16, api_port: {api_port}, cgroup_driver: cgroupfs, fail_cgroup_v1: false}}]"
        );
        // The text is always valid; a test parses it.
        serde_saphyr::from_str(&text).unwrap_or_else(|_| unreachable!())
    }

    /// Returns the environment name, such as `co-aws-us-west-2-sandbox-dev`, or `None` if the file sets neither
    /// `sysenv` nor all parts of the name.
    #[must_use]
    pub fn environment(&self) -> Option<String> {
        let Self { namespace, region, purpose, phase, sysenv, .. } = self;
        let from_parts = || {
            Some([namespace.as_deref()?, "aws", region.as_deref()?, purpose.as_deref()?, phase.as_deref()?].join("-"))
        };
        sysenv.clone().or_else(from_parts)
    }

    /// Returns the DNS name of a cluster's API endpoint, or `None` without an environment name or `public_base_domain`.
    #[must_use]
    pub fn endpoint(&self, cluster: &Cluster) -> Option<String> {
        let (environment, domain) = (self.environment()?, self.public_base_domain.as_deref()?);
        let name = cluster.name.as_deref().filter(|name| *name != environment);
        let prefix = name.map_or_default(|name| format!("{name}."));
        Some(format!("controller.{prefix}{environment}.{domain}"))
    }

    /// Returns a cluster's name, which defaults to the environment name, or `None` if neither is set.
    #[must_use]
    pub fn name(&self, cluster: &Cluster) -> Option<String> {
        cluster.name.clone().or_else(|| self.environment())
    }
}

impl Cluster {
    /// The Kubernetes version that new controllers install, without a leading `v`.
    #[must_use]
    pub fn kubernetes_version(&self) -> &str {
        versions::or_latest(self.kubernetes_version.as_deref())
    }

    /// The cluster IP of the `kubernetes` Service.
    #[must_use]
    pub fn api_address(&self) -> Option<IpAddr> {
        self.service_address(1)
    }

    /// The cluster IP of the DNS Service.
    #[must_use]
    pub fn dns_address(&self) -> Option<IpAddr> {
        self.service_address(self.coredns_clusterip_index)
    }

    /// Returns the URL of the Docker Hub mirror, if any. As in the Pulumi module, an empty string means none.
    #[must_use]
    pub fn mirror(&self) -> Option<String> {
        let given = self.docker_registry_cache.as_ref().filter(|given| !given.is_empty())?;
        Some(if given.contains("://") { given.clone() } else { format!("https://{given}") })
    }

    /// Returns the address at offset `index` in `service_cidr`, or `None` if that is outside the range.
    fn service_address(&self, index: u32) -> Option<IpAddr> {
        let address = match self.service_cidr.network() {
            IpAddr::V4(network) => IpAddr::from(u32::from(network).checked_add(index)?.to_be_bytes()),
            IpAddr::V6(network) => IpAddr::from(u128::from(network).checked_add(index.into())?.to_be_bytes()),
        };
        self.service_cidr.contains(&address).then_some(address)
    }
}
