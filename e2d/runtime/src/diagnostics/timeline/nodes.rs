//! Lists a cluster's nodes from gossip and from the saved member list, which still has nodes that gossip has dropped.
//! Pure.

use crate::proto::{Peer, StatusReply};
use e2d_core::state::lineage::StoredMember;

/// A node of the cluster.
#[derive(Clone, Debug, Default)]
pub struct Node {
    /// The node ID; empty for a member that e2d does not manage.
    pub(crate) id: String,
    /// The name for display. It includes the node ID only if it would be ambiguous otherwise.
    pub(crate) name: String,
    /// The etcd member ID, if known.
    pub(crate) member: Option<String>,
    pub(crate) peer: Option<Peer>,
    pub is_local: bool,
}

impl Node {
    /// Returns whether the node is unreachable and known not to be a member, as after its replacement.
    pub(super) fn has_departed(&self, status: &StatusReply) -> bool {
        let is_unreachable = self.peer.as_ref().is_some_and(|peer| !peer.alive);
        let is_member = self.member.is_some() || status.members.iter().any(|member| member.name.ends_with(&self.id));
        is_unreachable && !is_member && !status.members.is_empty()
    }
}

/// Lists all known nodes, starting with the local one.
pub fn nodes(status: &StatusReply, saved: &[StoredMember]) -> Vec<Node> {
    let node = |id: &str, name: &str, fallback: &str| {
        let name = if name.is_empty() { fallback } else { name };
        Node { id: id.to_owned(), name: name.to_owned(), ..Node::default() }
    };
    let mut nodes = vec![Node { is_local: true, ..node(&status.node, &status.name, "local") }];
    for peer in &status.peers {
        nodes.push(Node { peer: Some(peer.clone()), ..node(&peer.node, &peer.name, &peer.address) });
    }
    for recorded in saved {
        let (id, member) = (recorded.node.map(|id| id.to_string()), recorded.member.to_string());
        if let Some(known) = nodes.iter_mut().find(|known| Some(&known.id) == id.as_ref()) {
            known.member = Some(member);
        } else if recorded.started {
            let listed = status.members.iter().find(|listed| listed.id == member);
            let name = listed.map_or("", |listed| &listed.name);
            nodes.push(Node { member: Some(member), ..node(&id.unwrap_or_default(), name, &recorded.peer_url) });
        }
    }
    shorten_names(&mut nodes);
    nodes
}

fn shorten_names(nodes: &mut [Node]) {
    let label = |node: &Node| node.name.strip_suffix(&format!("-{}", node.id)).unwrap_or(&node.name).to_owned();
    let labels: Vec<String> = nodes.iter().map(label).collect();
    for (node, label) in nodes.iter_mut().zip(&labels) {
        if labels.iter().filter(|other| *other == label).count() == 1 {
            node.name.clone_from(label);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_unreachable_node_that_is_not_a_member_has_departed() {
        let peer = |id: &str, alive| Peer { node: id.into(), alive, ..Peer::default() };
        let peers = vec![peer("down", false), peer("spare", true), peer("removed", false)];
        let members = vec![crate::proto::Member { name: "db-down".into(), ..Default::default() }];
        let status = StatusReply { members, peers, ..StatusReply::default() };

        let departed = nodes(&status, &[]).into_iter().filter(|node| node.has_departed(&status));
        assert_eq!(departed.map(|node| node.id).collect::<Vec<_>>(), ["removed"]);
    }

    #[test]
    fn only_ambiguous_names_keep_their_node_id() {
        let peer = |id: &str| Peer { node: id.into(), name: format!("db-{id}"), ..Peer::default() };
        let peers = vec![peer("b2"), peer("c3")];
        let status = StatusReply { node: "a1".into(), name: "etcd-a1".into(), peers, ..StatusReply::default() };
        let names: Vec<String> = nodes(&status, &[]).into_iter().map(|node| node.name).collect();
        assert_eq!(names, ["etcd", "db-b2", "db-c3"]);
    }
}
