//! The state of each member as seen from one node, and the tables of members and peers.

use super::text::{WIDTH, elide, width};
use crate::proto::conventions::DaemonStatus as _;
use crate::proto::{Member, Peer, StatusReply};
use e2d_core::base::id::NodeId;
use e2d_terminal::output::Table;

/// Names are never shortened below this width.
const MIN_NAME_WIDTH: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Up,
    Diverged,
    /// Its etcd is in contact with the leader, but its daemon is unreachable.
    Unsupervised,
    NotServing,
    Unreachable,
    NotStarted,
    Unknown,
}

impl State {
    /// Determines an etcd member's health, as the node that produced `reply` sees it.
    ///
    /// Combines what the member's node reports in gossip with `member.present`, which says whether it has Raft contact.
    /// Only the leader observes that; it is `None` elsewhere.
    pub(crate) fn of(member: &Member, reply: &StatusReply) -> Self {
        if !member.started {
            return Self::NotStarted;
        }
        // The entry comes from the member list saved on disk, which may be outdated. An agent watches no members.
        if member.remembered || reply.daemon().is_agent() {
            return Self::Unknown;
        }
        // Its keyspace hash differs from that of the majority.
        if member.in_doubt {
            return Self::Diverged;
        }
        if member.name == reply.name {
            return if reply.serves && reply.etcd == "open" { Self::Up } else { Self::NotServing };
        }

        // During a migration, members that do not run under e2d have no node ID in their name.
        let node = member.name.rsplit_once('-').map(|(_, id)| id);
        let node = node.filter(|id| id.len() == 16 && id.parse::<NodeId>().is_ok());
        let peer = reply.peers.iter().find(|peer| peer.alive && node == Some(peer.node.as_str()));

        match (peer, member.present) {
            // Trust the peer's own `serves`, because a new leader has seen no Raft traffic yet. Fall back to `present`
            // for an older daemon, which does not report it.
            (Some(peer), present) if is_serving(peer) && peer.serves.or(present) != Some(false) => Self::Up,
            // The node is alive, but has not gossiped its state yet.
            (Some(peer), _) if peer.etcd.is_empty() => Self::Unknown,
            (Some(_), _) => Self::NotServing,
            // etcd has Raft contact, but the e2d that should supervise it is not alive in gossip.
            (None, Some(true)) if node.is_some() => Self::Unsupervised,
            // A member that e2d does not manage never gossips, so only Raft contact shows its health.
            (None, Some(true)) => Self::Up,
            (None, None) if node.is_none() => Self::Unknown,
            (None, _) => Self::Unreachable,
        }
    }

    pub(crate) fn label(self) -> &'static str {
        match self {
            Self::Up => "up",
            Self::Diverged => "diverged",
            Self::Unsupervised => "unsupervised",
            Self::NotServing => "not serving",
            Self::Unreachable => "unreachable",
            Self::NotStarted => "not started",
            Self::Unknown => "unknown",
        }
    }
}

/// Whether a peer serves clients. Older daemons do not report `serves`.
pub(super) fn is_serving(peer: &Peer) -> bool {
    peer.alive && peer.etcd == "open" && peer.serves != Some(false)
}

pub(crate) fn role(member: &Member, reply: &StatusReply) -> &'static str {
    match (member.learner, member.remembered) {
        (true, _) => "learner",
        (false, true) => "member",
        (false, false) if member.id == reply.leader => "leader",
        (false, false) => "voter",
    }
}

/// Renders the members. Only names are shortened to fit: IDs and URLs get pasted into commands.
pub(super) fn table(reply: &StatusReply) -> String {
    let render = |name_width: usize| {
        let mut table = Table::new(&["MEMBER", "NAME", "PEER URL", "ROLE", "STATUS"]);
        for member in &reply.members {
            let role = role(member, reply);
            let name = elide(&member.name, name_width);
            table.row([&member.id, &name, &member.peer_url, role, State::of(member, reply).label()].map(str::to_owned));
        }
        table.text()
    };
    let longest = reply.members.iter().map(|member| width(&member.name)).max().unwrap_or(0);
    let excess = render(longest).lines().map(width).max().unwrap_or(0).saturating_sub(WIDTH);
    render(longest.saturating_sub(excess).max(MIN_NAME_WIDTH))
}

pub(super) fn peer_table(peers: &[Peer]) -> String {
    let mut table = Table::new(&["PEER", "GOSSIP ADDRESS", "REACHABLE", "PHASE", "ETCD"]);
    for peer in peers {
        let (reachable, etcd) = if peer.alive { ("yes", etcd_state(&peer.etcd)) } else { ("no", "unknown") };
        table.row([&peer.node, &peer.address, reachable, &peer.phase, etcd].map(str::to_owned));
    }
    table.text()
}

/// Translates the API's etcd state for display.
pub(super) fn etcd_state(state: &str) -> &str {
    match state {
        "open" => "running",
        "gated" => "closed to clients",
        other => other,
    }
}
