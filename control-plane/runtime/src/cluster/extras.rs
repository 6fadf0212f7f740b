//! What the cluster file adds to the add-ons: Helm charts, Secrets and peered DNS domains.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;
use std::net::IpAddr;

/// Another cluster to forward DNS queries to.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PeerDomain {
    /// Environment name of the other cluster.
    pub sysenv: String,
    /// IP address of the other cluster's DNS server. Repeat the entry for more servers.
    #[schemars(with = "String")]
    pub resolver: IpAddr,
    /// DNS domain of the other cluster. Defaults to `SYSENV.TAG_NAMESPACE`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub domain: Option<String>,
}

/// A Helm chart to install.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HelmChart {
    /// Chart name, also used as the release name.
    pub chart: String,
    /// Namespace to install the chart in.
    pub namespace: String,
    /// Chart repository URL (`https://`, `http://` or `oci://`), without credentials.
    pub repo: String,
    /// Chart version.
    pub version: String,
    /// Helm values for the chart.
    pub values: BTreeMap<String, serde_json::Value>,
    /// Whether to skip the chart's CRDs.
    #[serde(default)]
    pub skip_crd_rendering: bool,
}

/// A Kubernetes Secret of type `Opaque`.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Secret {
    /// Secret name.
    pub name: String,
    /// Namespace of the Secret.
    pub namespace: String,
    /// Keys and plaintext values of the Secret.
    pub string_data: BTreeMap<String, String>,
    /// Labels of the Secret.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// Annotations of the Secret.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub annotations: BTreeMap<String, String>,
}

/// Shows the name and the keys, but not the values.
impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let keys: Vec<&String> = self.string_data.keys().collect();
        write!(f, "Secret({}/{} with {keys:?})", self.namespace, self.name)
    }
}
