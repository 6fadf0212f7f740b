//! A machine's identity, from EC2 instance metadata or a machine file.

use crate::cluster::is_domain;
use control_plane_aws::Identity;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// One machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Machine {
    /// The name of its Node, and its host name.
    pub node: String,
    /// The address that all others reach it by.
    pub address: IpAddr,
    /// The zone that it is in.
    pub zone: String,
    /// The region that its zone is in.
    pub region: String,
    /// What the cloud calls it, and what it is; `None` where there is no cloud.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instance: Option<Instance>,
    /// More labels of its Node, from what the cloud calls it.
    #[serde(skip)]
    pub labels: BTreeMap<String, String>,
}

/// What Nodes of controllers are called, before their instance.
const STACK: &str = "k8s-controllers";

impl Machine {
    /// A machine in AWS. Of its tags, `thunder:service` and the like become labels such as `thunder/service`.
    #[must_use]
    pub fn of(identity: Identity, tag_namespace: &str, tag_separator: &str) -> Self {
        let label = |(name, value): (&String, &String)| {
            let name = name.strip_prefix(tag_namespace)?.strip_prefix(tag_separator)?;
            // A kubelet would not start with others.
            [name, value.as_str()].into_iter().all(is_part).then(|| (format!("{tag_namespace}/{name}"), value.clone()))
        };
        Self {
            labels: identity.tags.iter().filter_map(label).collect(),
            node: format!("{STACK}-{}", identity.instance_id),
            address: identity.private_ip,
            zone: identity.availability_zone,
            region: identity.region,
            instance: Some(Instance { id: identity.instance_id, kind: identity.instance_type }),
        }
    }
}

/// Whether a Node name has the prefix that is reserved for controllers.
pub(crate) fn is_controller_name(node: &str) -> bool {
    node.strip_prefix(STACK).is_some_and(|rest| rest.starts_with('-'))
}

/// Whether a text may be the name or the value of a label (Kubernetes: `IsValidLabelValue`).
pub(crate) fn is_part(text: &str) -> bool {
    let inner = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    let is_end = |byte: Option<&u8>| byte.is_some_and(u8::is_ascii_alphanumeric);
    let bytes = text.as_bytes();
    bytes.len() <= 63 && bytes.iter().copied().all(inner) && is_end(bytes.first()) && is_end(bytes.last())
}

/// Whether `key` is a valid key of a label, annotation or taint.
pub(crate) fn is_label_key(key: &str) -> bool {
    key.split_once('/').map_or_else(|| is_part(key), |(prefix, name)| is_domain(prefix) && is_part(name))
}

/// What the cloud knows of a machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Instance {
    /// Its identifier, such as `i-0abc`.
    pub id: String,
    /// Its kind, such as `t3.xlarge`.
    pub kind: String,
}
