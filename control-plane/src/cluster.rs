//! The cluster file: the YAML description of an environment's control planes.
//!
//! `docs/reference/clusters.md` describes each field. It is generated from `control-plane/runtime/src/cluster.rs`, where
//! new fields go. [`Cluster`] is closed, so its [`Components`] keep the fields that were added later.

mod components;
mod convert;

pub use components::Components;
pub use control_plane_runtime::cluster::{
    BackupReplica, CgroupDriver, CniProvider, FileError, HelmChart, Keys, LoadBalancer, NodeGroup, OidcProvider,
    PeerDomain, PodSecurity, Problem, Secret, SshUser, page,
};

use ::addons::{Facts, Input};
use camino::Utf8Path;
use control_plane_runtime::cluster as internal;
use control_plane_stack::components::Download;
use control_plane_stack::{Config, Error, Names};
use ipnet::IpNet;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// The identity of a machine.
pub mod machine {
    pub use control_plane_runtime::cluster::machine::{Instance, Machine};
}

/// An environment (one AWS account and region) and its clusters.
#[derive(Clone, Debug)]
pub struct ClusterFile {
    pub clusters: Vec<Cluster>,
    pub namespace: Option<String>,
    pub purpose: Option<String>,
    pub phase: Option<String>,
    pub region: Option<String>,
    pub sysenv: Option<String>,
    pub public_base_domain: Option<String>,
    pub tag_namespace: String,
    pub tag_separator: String,
    pub team: Option<String>,
    pub vpc_id: Option<String>,
    pub subnet_ids: Vec<String>,
    pub pod_subnet_ids: Vec<String>,
    pub peered_cidrs: Vec<IpNet>,
    pub hosted_zone_id: Option<String>,
    pub sso_admin_role_arn: Option<String>,
    pub cni_registry: Option<String>,
    pub key_pair: Option<String>,
    pub ssh_users: Vec<SshUser>,
    pub prompt_color: String,
    pub ami_owner: String,
    pub ami_id: Option<String>,
    pub ami_name_prefix: String,
    pub backups_bucket: Option<String>,
    pub e2d_snapshot_retention_time: Option<u32>,
}

/// A Kubernetes control plane.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is a switch of its own in the file")]
pub struct Cluster {
    pub name: Option<String>,
    pub service_cidr: IpNet,
    pub cluster_domain: Option<String>,
    pub coredns_clusterip_index: u32,
    pub api_port: u16,
    pub api_sans: Vec<String>,
    pub cgroup_driver: CgroupDriver,
    pub fail_cgroup_v1: bool,
    pub legacy_master_taint: bool,
    pub key_type: Keys,
    pub enable_iam_authenticator: bool,
    pub service_account_issuers: Vec<String>,
    pub controller_count: u8,
    pub kubernetes_version: Option<String>,
    pub downloads: BTreeMap<String, Download>,
    pub api_access_cidrs: Vec<IpNet>,
    pub ssh_access_cidrs: Vec<IpNet>,
    pub agent_name_prefixes: Vec<String>,
    pub instance_type: String,
    pub rootfs_size_gb: u32,
    pub cni_provider: CniProvider,
    pub enable_coredns: bool,
    pub coredns_domains: Vec<PeerDomain>,
    pub enable_sealed_secrets: bool,
    pub enable_clusterip_routes: bool,
    pub install_default_namespaces: bool,
    pub install_default_services: bool,
    pub extra_namespaces: Vec<String>,
    pub extra_helm_charts: Vec<HelmChart>,
    pub extra_secrets: Vec<Secret>,
    pub node_termination_webhook_url: Option<String>,
    pub node_termination_webhook_template: Option<String>,
    pub datadog_secrets: Option<String>,
    pub dd_forward_audit_logs: bool,
    pub docker_registry_cache: Option<String>,
    pub node_groups: Vec<NodeGroup>,
    pub load_balancer: Option<LoadBalancer>,
    pub ingress_namespaces: Vec<String>,
    pub workload_identity: bool,
    pub backup_replica: Option<BackupReplica>,
    pub session_manager: bool,
    pub pod_security: Option<PodSecurity>,
    pub pod_security_exempt_namespaces: Vec<String>,
    pub oidc_providers: Vec<OidcProvider>,
    pub audit_rules: Vec<serde_json::Map<String, serde_json::Value>>,
    /// Also holds the settings that have no field here, such as `tags`. Replacing it replaces them too.
    pub components: Components,
    pub addons: ::addons::Settings,
}

/// Reads and validates a cluster file, or a stack file of the Pulumi module.
pub fn read(path: &Utf8Path) -> Result<ClusterFile, FileError> {
    internal::read(path).map(ClusterFile::from_internal)
}

impl ClusterFile {
    /// Returns the built-in cluster file of `control-plane local`: one cluster named `local`, with cgroup settings that
    /// work on any host.
    #[must_use]
    pub fn local(api_port: u16) -> Self {
        Self::from_internal(internal::ClusterFile::local(api_port))
    }

    /// Returns the environment name, such as `co-aws-us-west-2-sandbox-dev`, or `None` if the file sets neither
    /// `sysenv` nor all parts of the name.
    #[must_use]
    pub fn environment(&self) -> Option<String> {
        self.to_internal().environment()
    }

    /// Returns the DNS name of a cluster's API endpoint, or `None` without an environment name or `public_base_domain`.
    #[must_use]
    pub fn endpoint(&self, cluster: &Cluster) -> Option<String> {
        self.to_internal().endpoint(&cluster.to_internal())
    }

    /// Returns a cluster's name, which defaults to the environment name, or `None` if neither is set.
    #[must_use]
    pub fn name(&self, cluster: &Cluster) -> Option<String> {
        self.to_internal().name(&cluster.to_internal())
    }

    /// The names of a cluster's AWS resources. Unlike [`Self::stack`], this accepts a file that cannot be deployed.
    pub fn names(&self, cluster: &Cluster) -> Result<Names, Error> {
        self.to_internal().names(&cluster.to_internal())
    }

    /// The validated stack configuration of one of the clusters.
    pub fn stack(&self, cluster: &Cluster) -> Result<Config, Error> {
        self.to_internal().stack(&cluster.to_internal())
    }

    /// The add-on configuration of one of the clusters, without its [`addons::Features`].
    ///
    /// To apply [`Cluster::ingress_namespaces`] or web identity, convert the result to an [`addons::Spec`] and set them
    /// there.
    #[must_use]
    pub fn addons(&self, cluster: &Cluster, facts: Facts) -> Input {
        self.to_internal().addons(&cluster.to_internal(), facts)
    }
}

impl Cluster {
    /// The Kubernetes version that new controllers install, without a leading `v`.
    #[must_use]
    pub fn kubernetes_version(&self) -> &str {
        internal::versions::or_latest(self.kubernetes_version.as_deref())
    }

    /// The cluster IP of the `kubernetes` Service.
    #[must_use]
    pub fn api_address(&self) -> Option<IpAddr> {
        self.to_internal().api_address()
    }

    /// The cluster IP of the DNS Service.
    #[must_use]
    pub fn dns_address(&self) -> Option<IpAddr> {
        self.to_internal().dns_address()
    }

    /// Returns the URL of the Docker Hub mirror, if any. As in the Pulumi module, an empty string means none.
    #[must_use]
    pub fn mirror(&self) -> Option<String> {
        self.to_internal().mirror()
    }

    /// The same as [`Serialize::serialize`].
    pub fn serialize<S: Serializer>(cluster: &Self, serializer: S) -> Result<S::Ok, S::Error> {
        Serialize::serialize(cluster, serializer)
    }

    /// The same as [`Deserialize::deserialize`].
    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Deserialize::deserialize(deserializer)
    }
}
