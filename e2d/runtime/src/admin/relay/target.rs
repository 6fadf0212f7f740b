//! The target of an admin call: its `e2d-target` metadata, and its resolution to a peer.

use crate::admin::service::with_reason;
use crate::proto::{Peer, StatusReply};
use crate::status::code::Code;
use e2d_core::base::code::Code as Core;
use http::HeaderMap;
use tonic::Status;
use tonic::metadata::AsciiMetadataValue;

const KEY: &str = "e2d-target";
const LEADER: &str = "leader";

/// The node that should handle an admin call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Target {
    /// The node of etcd's leader.
    Leader,
    /// The node with this node ID, member ID or name.
    Node(String),
}

impl Target {
    /// Addresses a message to this target. The daemon that receives the request relays it.
    pub fn request<T>(&self, message: T) -> tonic::Request<T> {
        let name = match self {
            Self::Leader => LEADER,
            Self::Node(name) => name,
        };
        // An invalid name must match no node, rather than select the local one.
        let value =
            AsciiMetadataValue::try_from(name.as_bytes()).unwrap_or_else(|_| AsciiMetadataValue::from_static("?"));
        let mut request = tonic::Request::new(message);
        request.metadata_mut().insert(KEY, value);
        request
    }

    pub(in crate::admin) fn of(headers: &HeaderMap) -> Option<Self> {
        let name = String::from_utf8_lossy(headers.get(KEY)?.as_bytes());
        Some(if name == LEADER { Self::Leader } else { Self::Node(name.into_owned()) })
    }

    /// Finds the node that should handle an admin call: the leader's, or one given by member ID, name or node ID.
    ///
    /// Returns the peer to relay to, or `None` to handle the call locally, because this node is the target or no leader
    /// is known. Fails if the target does not exist or is unreachable.
    pub(super) fn resolve<'a>(&self, status: &'a StatusReply) -> Result<Option<&'a Peer>, Status> {
        let is_leader_named = status.members.iter().any(|member| member.id == status.leader && !member.name.is_empty());
        let wanted = match self {
            Self::Node(name) => name,
            Self::Leader if status.role == "leader" => return Ok(None),
            Self::Leader if is_leader_named => &status.leader,
            // A spare does not know the members' names, nor does any node right after a membership change, so find the
            // leader by gossip. If there is none, the local handler explains why.
            Self::Leader => {
                return Ok(status.peers.iter().filter(|peer| peer.alive && peer.leads).max_by_key(|peer| peer.term));
            }
        };

        // Peers are listed by node ID, so a member ID must first be translated to the member's name.
        let member = status.members.iter().find(|member| member.id == *wanted);
        let wanted = match member {
            Some(member) if !member.name.is_empty() => &member.name,
            _ => wanted,
        };

        // A member name is a label, a dash and the node ID.
        let is_wanted = |node: &str| !node.is_empty() && wanted.rsplit('-').next() == Some(node);
        if is_wanted(&status.node) {
            return Ok(None);
        }

        let is_member = member.is_some() || status.members.iter().any(|member| member.name.ends_with(wanted.as_str()));
        match status.peers.iter().find(|peer| is_wanted(&peer.node)) {
            Some(peer) if peer.alive => Ok(Some(peer)),
            None if !is_member => {
                Err(with_reason(Status::not_found(format!("this cluster has no node {wanted}")), Core::MemberNotFound))
            }
            // The peer is down, or it is an etcd member that gossip does not know.
            _ => {
                let remedy = if *self == Self::Leader { ", or move leadership with `e2d take-over`" } else { "" };
                let message = format!("e2d on {wanted} is unreachable; start it{remedy}");
                Err(with_reason(Status::unavailable(message), Code::PeerUnreachable))
            }
        }
    }
}
