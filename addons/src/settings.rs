//! The `addons` section of a cluster. The field comments become the reference documentation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// Add-on switches and overrides.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(rename = "Addons")]
pub struct Settings {
    /// Switches by add-on name, such as `traefik: false`. They take precedence over all other switches.
    pub enabled: BTreeMap<String, bool>,
    /// Whether the cluster runs on AWS. If false, the add-ons that need AWS are disabled by default.
    pub aws: bool,
    /// Image references with a tag or digest, by the image names in `control-plane addons list`.
    pub images: BTreeMap<String, String>,
    /// Registry, with an optional path, that replaces the registry of every default image.
    pub image_registry: Option<String>,
    /// Patches for rendered objects, applied in order.
    pub patches: Vec<Patch>,
    /// DNS name or IP address at which kube-proxy reaches the API server. Defaults to the public API endpoint.
    pub api_host: Option<String>,
    /// Upstream DNS servers. Defaults to the VPC resolver on AWS, and to the node's resolvers elsewhere.
    pub dns_upstreams: Vec<IpAddr>,
    /// Additional IAM roles that may authenticate to the cluster.
    pub iam_roles: Vec<IamRole>,
    /// IAM roles that Pods may assume through kube2iam: a list of ARNs or globs per namespace. Missing namespaces are created.
    pub pod_iam_roles: BTreeMap<String, Vec<String>>,
    /// Cluster role of the cross-cluster service account, which also has `admin` in the default and extra namespaces.
    pub cross_cluster_role: String,
    /// Whether to run the EBS snapshot sidecar. Install the snapshot CRDs and controller separately.
    pub ebs_snapshots: bool,
    /// Datadog site that the agents report to.
    pub datadog_site: String,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            enabled: BTreeMap::new(),
            aws: true,
            images: BTreeMap::new(),
            image_registry: None,
            patches: Vec::new(),
            api_host: None,
            dns_upstreams: Vec::new(),
            iam_roles: Vec::new(),
            pod_iam_roles: BTreeMap::new(),
            cross_cluster_role: "view".into(),
            ebs_snapshots: false,
            datadog_site: "datadoghq.com".into(),
        }
    }
}

impl Settings {
    /// Whether nothing is overridden.
    #[must_use]
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }
}

/// A change to one rendered object.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Patch {
    /// Object to patch, as `control-plane addons plan` prints it, such as `Deployment kube-system/coredns`.
    pub object: String,
    /// JSON merge patch: `null` removes a field. Lists whose items all have a `name` are merged by name; other lists are replaced.
    pub merge: Map<String, Value>,
}

/// An IAM role that may authenticate to the cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct IamRole {
    /// Short name. Users appear as `iam-NAME-SESSION` in the group `iam:NAME`.
    pub name: String,
    /// ARN of the role.
    pub arn: String,
    /// Cluster role to grant, such as `view`, `edit` or `admin`.
    pub cluster_role: String,
    /// Namespaces in which to grant it. If omitted, it is granted cluster-wide.
    #[serde(default)]
    pub namespaces: Option<Vec<String>>,
}
