//! A machine's identity, from EC2 instance metadata or a machine file.

use crate::cluster::is_domain;
use control_plane_aws::Identity;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::IpAddr;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Machine {
    /// The Node name, which is also the hostname.
    pub node: String,
    /// The address at which other machines reach this one.
    pub address: IpAddr,
    /// The availability zone.
    pub zone: String,
    pub region: String,
    /// The EC2 instance; `None` outside AWS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instance: Option<Instance>,
    /// Additional Node labels, from the instance's tags.
    #[serde(skip)]
    pub labels: BTreeMap<String, String>,
}

/// The prefix of controllers' Node names, which end with the instance ID.
const CONTROLLER_PREFIX: &str = "k8s-controllers";

impl Machine {
    /// Converts an EC2 identity. Tags such as `thunder:service` become labels such as `thunder/service`.
    #[must_use]
    pub fn from_ec2(identity: Identity, tag_namespace: &str, tag_separator: &str) -> Self {
        let label = |(name, value): (&String, &String)| {
            let name = name.strip_prefix(tag_namespace)?.strip_prefix(tag_separator)?;
            // The kubelet refuses to start with an invalid label.
            [name, value.as_str()]
                .into_iter()
                .all(is_label_part)
                .then(|| (format!("{tag_namespace}/{name}"), value.clone()))
        };
        Self {
            labels: identity.tags.iter().filter_map(label).collect(),
            node: format!("{CONTROLLER_PREFIX}-{}", identity.instance_id),
            address: identity.private_ip,
            zone: identity.availability_zone,
            region: identity.region,
            instance: Some(Instance { id: identity.instance_id, kind: identity.instance_type }),
        }
    }
}

/// Whether a Node name has the prefix that is reserved for controllers.
pub(crate) fn is_controller_name(node: &str) -> bool {
    node.strip_prefix(CONTROLLER_PREFIX).is_some_and(|rest| rest.starts_with('-'))
}

/// Whether `text` is a valid label name or non-empty label value (Kubernetes: `IsValidLabelValue`).
pub(crate) fn is_label_part(text: &str) -> bool {
    let inner = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    let is_end = |byte: Option<&u8>| byte.is_some_and(u8::is_ascii_alphanumeric);
    let bytes = text.as_bytes();
    bytes.len() <= 63 && bytes.iter().copied().all(inner) && is_end(bytes.first()) && is_end(bytes.last())
}

/// Whether `key` is a valid key of a label, annotation or taint.
pub(crate) fn is_label_key(key: &str) -> bool {
    key.split_once('/').map_or_else(|| is_label_part(key), |(prefix, name)| is_domain(prefix) && is_label_part(name))
}

/// An EC2 instance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Instance {
    /// The instance ID, such as `i-0abc`.
    pub id: String,
    /// The instance type, such as `t3.xlarge`.
    pub kind: String,
}
