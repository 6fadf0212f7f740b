//! The parts of a Node that decisions depend on.

use crate::code::Code;
use crate::node::boot::plan::CONTROLLER_LABEL;
use crate::support::kube_client;
use anyhow::{Context, Result};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1;
use kube::api::ListParams;
use kube::{Api, Client, ResourceExt};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// The default duration of a kubelet's Lease, which it renews every 10 seconds.
const LEASE_DURATION: SignedDuration = SignedDuration::from_secs(40);

/// A Node. Its kubelet reports `addresses`, `instance` and `is_ready`, so they are only claims.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Node {
    pub(super) name: String,
    pub(super) uid: Option<String>,
    pub(super) resource_version: Option<String>,
    pub(super) is_controller: bool,
    pub(super) is_ready: bool,
    pub(super) addresses: Vec<IpAddr>,
    pub(super) instance: Option<String>,
    pub(super) taints: Vec<v1::Taint>,
    pub(super) has_volumes: bool,
    /// Set only by [`list_with_heartbeats`].
    pub(super) heartbeat: Option<Heartbeat>,
}

/// The last renewal of a kubelet's Lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Heartbeat {
    pub(super) time: Timestamp,
    pub(super) age: SignedDuration,
}

impl Node {
    /// Whether the kubelet still reports that it is ready. The condition alone does not tell: a restored Node keeps it
    /// until kube-controller-manager has run for about a minute.
    pub(super) fn is_alive(&self) -> bool {
        self.is_ready && self.heartbeat.is_none_or(|heartbeat| heartbeat.age < LEASE_DURATION)
    }
}

pub(super) async fn list(client: &Client) -> Result<Vec<Node>> {
    let api = Api::<v1::Node>::all(client.clone());
    let nodes = kube_client::list_paged(&api, ListParams::default(), |node| Some(Node::from(node))).await;
    nodes.context(Code::ApiRequestFailed.error("cannot list Nodes"))
}

/// Like [`list`], with the heartbeats that can be read. A missing one only delays the removal of its Node.
pub(super) async fn list_with_heartbeats(client: &Client) -> Result<Vec<Node>> {
    let mut nodes = list(client).await?;

    let now = Timestamp::now();
    let heartbeat = |lease: Lease| {
        // The API server sets the creation time, so a new kubelet with a slow clock does not seem long gone.
        let time = lease.spec?.renew_time?.0.max(lease.metadata.creation_timestamp?.0);
        Some((lease.metadata.name?, Heartbeat { time, age: now.duration_since(time) }))
    };
    let api = Api::namespaced(client.clone(), "kube-node-lease");
    let listed = kube_client::list_paged(&api, ListParams::default(), heartbeat).await;
    let heartbeats: BTreeMap<_, _> = listed.unwrap_or_default().into_iter().collect();

    for node in &mut nodes {
        node.heartbeat = heartbeats.get(&node.name).copied();
    }
    Ok(nodes)
}

impl From<v1::Node> for Node {
    fn from(node: v1::Node) -> Self {
        let (name, is_controller) = (node.name_any(), node.labels().contains_key(CONTROLLER_LABEL));
        let (spec, status) = (node.spec.unwrap_or_default(), node.status.unwrap_or_default());
        let addresses = status.addresses.iter().flatten().filter_map(|entry| entry.address.parse::<IpAddr>().ok());
        let mut conditions = status.conditions.iter().flatten();
        Self {
            instance: instance_id(&name, spec.provider_id.as_deref()).map(Into::into),
            name,
            uid: node.metadata.uid,
            resource_version: node.metadata.resource_version,
            is_controller,
            is_ready: conditions.any(|condition| condition.type_ == "Ready" && condition.status == "True"),
            addresses: addresses.map(|address| address.to_canonical()).collect(),
            taints: spec.taints.unwrap_or_default(),
            has_volumes: status.volumes_attached.is_some_and(|volumes| !volumes.is_empty()),
            heartbeat: None,
        }
    }
}

/// Takes the instance ID from the provider ID or the end of the name. If both have one, they must agree.
fn instance_id<'a>(name: &'a str, provider_id: Option<&'a str>) -> Option<&'a str> {
    // EC2 filters treat `*` and `?` as wildcards.
    let is_id = |id: &&str| {
        let digits = id.strip_prefix("i-").unwrap_or_default();
        [8, 17].contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_hexdigit())
    };
    let from_name = name.rfind("i-").map(|start| &name[start..]).filter(is_id);
    let Some(provider_id) = provider_id else { return from_name };
    let id = provider_id.strip_prefix("aws://")?.rsplit('/').next().filter(is_id)?;
    from_name.is_none_or(|from_name| from_name == id).then_some(id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_instance_id_must_be_well_formed_and_unambiguous() {
        for (name, provider_id, expected) in [
            ("k8s-agents-api-i-0000000a", None, Some("i-0000000a")),
            ("k8s-agents-api-i-0000000a", Some("aws:///us-west-2a/i-0000000a"), Some("i-0000000a")),
            ("k8s-agents-api-i-0000000a", Some("aws:///us-west-2a/i-0000000b"), None),
            ("k8s-agents-api-i-0000000a", Some("metal://rack/i-0000000a"), None),
            ("worker", Some("aws:///us-west-2a/i-0123456789abcdef0"), Some("i-0123456789abcdef0")),
            ("worker", Some("aws:///us-west-2a/i-0000000*"), None),
            ("api-1", None, None),
        ] {
            assert_eq!(instance_id(name, provider_id), expected, "{name} {provider_id:?}");
        }
    }
}
