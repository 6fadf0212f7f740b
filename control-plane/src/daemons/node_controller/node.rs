//! The parts of a Node that decisions depend on.

use crate::code::Code;
use crate::node::boot::plan::CONTROLLER_LABEL;
use anyhow::{Context, Result};
use k8s_openapi::api::core::v1;
use kube::api::ListParams;
use kube::{Api, Client, ResourceExt};
use std::net::IpAddr;

const PAGE_SIZE: u32 = 250;

/// A Node. Its kubelet reports `addresses`, `instance` and `is_ready`, so they are only claims.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Node {
    pub(super) name: String,
    pub(super) uid: Option<String>,
    pub(super) resource_version: Option<String>,
    pub(super) is_controller: bool,
    pub(super) is_ready: bool,
    pub(super) addresses: Vec<IpAddr>,
    pub(super) instance: Option<String>,
}

pub(super) async fn list(client: &Client) -> Result<Vec<Node>> {
    let api = Api::<v1::Node>::all(client.clone());
    let (mut nodes, mut params) = (Vec::new(), ListParams::default().limit(PAGE_SIZE));
    loop {
        let page = api.list(&params).await.context(Code::ApiRequestFailed.error("cannot list Nodes"))?;
        nodes.extend(page.items.into_iter().map(Node::from));
        params.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if params.continue_token.is_none() {
            return Ok(nodes);
        }
    }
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
