//! Everything a render depends on. Types that hold secrets do not implement `Debug`.

use crate::{Chart, Settings};
use ipnet::IpNet;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// The Kubernetes version to render for when there is no API server to ask.
pub const KUBERNETES_VERSION: &str = "1.37.3";

/// The full description of one cluster's add-ons. Converting an [`Input`] selects the default features.
#[derive(Clone)]
pub struct Spec {
    pub input: Input,
    pub features: Features,
}

impl From<Input> for Spec {
    fn from(input: Input) -> Self {
        Self { input, features: Features::default() }
    }
}

/// Optional behaviour, all off by default.
///
/// Add new fields here: callers build [`Input`], [`Settings`] and [`Facts`] with struct literals, which a new field breaks.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Features {
    /// Whether all controllers sign with the public issuer. If so, add-ons assume their roles with their own tokens
    /// instead of through kube2iam.
    pub web_identity: bool,
    /// Tags for ENIs, volumes and snapshots. Unlike those of [`Input::tags`], their keys get no prefix.
    pub tags: BTreeMap<String, String>,
    /// Whether the Pod subnets route to an internet gateway, so that Pods need their node's public address for egress.
    pub public_pod_subnets: bool,
    /// Namespaces whose Ingresses Traefik serves. If empty, it serves all.
    pub ingress_namespaces: Vec<String>,
    /// DNS name that Traefik publishes as the address of its Ingresses.
    pub ingress_hostname: Option<String>,
    /// Host port of Traefik's metrics, if not 9100.
    pub ingress_metrics_port: Option<u16>,
    /// Required by the add-on `aws-load-balancer-controller`.
    pub load_balancer_services: Option<LoadBalancerFacts>,
}

/// Where the load balancers of Services are created.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct LoadBalancerFacts {
    /// Name of the cluster's stack. It marks the load balancers, because a cluster's name is not unique in an account.
    pub stack_name: String,
    pub vpc_id: String,
    /// Default subnets of internal load balancers. If empty, the controller looks for subnets with its role tag.
    #[serde(default)]
    pub internal_subnets: Vec<String>,
    /// The same for internet-facing ones.
    #[serde(default)]
    pub public_subnets: Vec<String>,
}

/// The configuration of one cluster.
#[derive(Clone, Default)]
pub struct Input {
    pub cluster: String,
    /// Kubernetes version, such as `1.36.3`. [`observe`](crate::observe()) uses the API server's instead.
    pub kubernetes_version: String,
    /// DNS domain served in addition to `cluster.local`.
    pub domain: String,
    /// Address of the DNS Service.
    pub dns_address: Option<IpAddr>,
    /// Peered clusters. Entries with the same zone are merged.
    pub peers: Vec<Peer>,
    /// Public DNS name of the API server.
    pub api_host: Option<String>,
    /// Port of the API server.
    pub api_port: u16,
    pub region: Option<String>,
    /// Prefix of AWS tags and node taints.
    pub tag_namespace: String,
    /// Separator between that prefix and a tag name.
    pub tag_separator: String,
    /// Tags for ENIs and volumes, without the prefix.
    pub tags: BTreeMap<String, String>,
    /// Namespaces to create.
    pub namespaces: Vec<String>,
    /// Secrets to create.
    pub secrets: Vec<Secret>,
    /// Helm charts to install.
    pub charts: Vec<Chart>,
    /// Webhook for node termination notices. Treated as a secret.
    pub termination_webhook_url: Option<String>,
    /// Go template for the webhook's body.
    pub termination_webhook_template: Option<String>,
    /// Which add-ons are enabled, and the operator's overrides.
    pub settings: Settings,
    /// Identifiers of cloud resources.
    pub facts: Facts,
}

/// A DNS zone served by another cluster.
#[derive(Clone, Debug)]
pub struct Peer {
    pub zone: String,
    /// Address of the zone's DNS server.
    pub resolver: IpAddr,
}

/// An opaque Secret.
#[derive(Clone, Default)]
pub struct Secret {
    pub name: String,
    pub namespace: String,
    /// Plain-text values by key.
    pub data: BTreeMap<String, String>,
    pub labels: BTreeMap<String, String>,
    pub annotations: BTreeMap<String, String>,
}

/// Identifiers of cloud resources. A fact is required only if an enabled add-on uses it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Facts {
    /// Name of the cluster that these facts describe. Optional; guards against passing the wrong file.
    pub cluster: Option<String>,
    pub account_id: Option<String>,
    /// Fixed addresses of the controllers, for Node and service DNS and for kube-proxy. If empty,
    /// [`observe`](crate::observe()) uses the control plane Nodes for DNS.
    pub controller_addresses: BTreeSet<IpAddr>,
    /// Pod subnet ID by availability zone.
    pub pod_subnets: BTreeMap<String, String>,
    /// Security group IDs for Pod ENIs.
    pub pod_security_groups: Vec<String>,
    /// Networks whose `X-Forwarded-*` headers Traefik trusts. Optional.
    pub trusted_cidrs: Vec<IpNet>,
    /// Role that workers assume to authenticate.
    pub bootstrap_role_arn: Option<String>,
    /// Role mapped to `system:masters`. Optional.
    pub admin_role_arn: Option<String>,
    /// SSO role mapped to `system:masters`. Optional.
    pub sso_admin_role_arn: Option<String>,
    /// Roles that add-ons assume, by add-on name.
    pub addon_role_arns: BTreeMap<String, String>,
    /// SQS queue that receives termination events.
    pub termination_queue_url: Option<String>,
    /// ECR registry of the VPC CNI images. Required only in a region that is newer than this release.
    pub cni_registry: Option<String>,
    /// Facts for `control-plane template`, which reads the same file. Ignored here.
    #[serde(skip_serializing)]
    pub stack: Option<serde::de::IgnoredAny>,
}
