//! Carries a change of CA through the cluster (S4, S34).
//!
//! etcd rereads its certificates at each handshake, but its CAs only at a start. So e2d gives it copies of both, and
//! changes them in three phases:
//!
//! 1. Each member restarts with the new CA, beside the old one.
//! 2. Once all trust the new CA, each serves its new certificates.
//! 3. If the CA file lacks the old CA, each member restarts without it.
//!
//! No phase is stored. Each node derives its part from its files and from what its peers gossip, in `rules`.

mod rules;
#[cfg(test)]
mod tests;

use crate::base::id::NodeId;
use crate::observe::{Process, Turn, World};
use crate::protocol::lifecycle;
use crate::protocol::query::{health, rollout};
use crate::state::node_state::EtcdState;
use crate::state::trust::{Ca, Issuers, TlsFiles, Trust};
use rules::{Etcd, Peer, View};
use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

/// How long a start waits for the gossiped state of the peers that have answered the startup check.
const PEER_STATE_TIMEOUT: Duration = Duration::from_secs(2);

/// What etcd should get.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Choice {
    /// Serve the configured certificates, provided that they still have these issuers.
    pub serve: Option<Issuers>,
    /// The loaded CAs that stay trusted although the CA file lacks them.
    pub bridge: BTreeSet<Ca>,
}

/// Why etcd does not use exactly the configured files yet.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Pending {
    Turn,
    ManualRestart,
    Quorum,
    /// A hold, an upgrade or a termination comes first.
    OtherWork,
    /// These nodes would reject the new certificates. None is named if too few voters are reachable.
    Untrusted(Vec<NodeId>),
    /// These nodes serve certificates of a CA that the file lacks.
    Bridged(Vec<NodeId>),
}

impl fmt::Display for Pending {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const RESTART: &str = "etcd has to restart to load the changed CA file";
        const HELD_BACK: &str = "this member serves its previous certificates until all members trust the new ones";

        let list = |nodes: &[NodeId]| nodes.iter().map(|node| format!("node {node}")).collect::<Vec<_>>().join(", ");
        match self {
            Self::Turn => write!(f, "{RESTART}; the members restart one at a time"),
            Self::ManualRestart => {
                write!(f, "{RESTART}, and --ca-restart is manual; restart e2d on one node at a time")
            }
            Self::Quorum => write!(
                f,
                "{RESTART}, and waits until the other voters serve and have quorum without it; if a member cannot \
                 join because of the new CA, restart e2d on this node, which interrupts the cluster for a few seconds"
            ),
            Self::OtherWork => write!(f, "{RESTART}, and waits for a hold, an upgrade or a termination to end"),
            Self::Untrusted(nodes) if nodes.is_empty() => write!(f, "{HELD_BACK}; too few voters are reachable"),
            Self::Untrusted(nodes) => write!(f, "{HELD_BACK}; the new CA is not yet loaded on {}", list(nodes)),
            Self::Bridged(nodes) => {
                write!(f, "the removed CA stays trusted while its certificates are served by {}", list(nodes))
            }
        }
    }
}

impl World {
    /// Records the TLS files, and claims, takes or releases the turn to restart. Call this before each plan.
    pub fn observe_tls(&mut self, files: TlsFiles) {
        self.extension_mut().tls = Some(files);

        let turn = view(self).map_or(Turn::Unclaimed, |view| view.next_turn(self.extension().restart_turn));
        self.extension_mut().restart_turn = turn;
    }
}

/// Returns what etcd should get now.
#[must_use]
pub fn choose(world: &World) -> Choice {
    view(world).map_or_default(|view| view.choose())
}

/// Returns what etcd should start with. Only the start discards certificates that an unheard peer may depend on.
#[must_use]
pub fn choose_for_start(world: &World) -> Choice {
    view(world).map_or_default(|view| view.choose_for_start())
}

#[must_use]
pub fn pending(world: &World) -> Option<Pending> {
    view(world)?.pending()
}

pub(crate) fn announcement(world: &World) -> Option<Trust> {
    Some(view(world)?.announcement(world.extension().restart_turn))
}

/// Returns whether a start would choose its certificates without the state of a peer that is known to be up.
pub(crate) fn awaits_peer_state(world: &World) -> bool {
    let Some((files, check)) = world.extension().tls.as_ref().zip(world.interview.as_ref()) else { return false };

    let has_new_issuer = files.next.as_ref().is_some_and(|next| *next != files.served);
    let lacks_state = check.answers.keys().any(|node| world.peer_details(*node).is_none());
    has_new_issuer && lacks_state && world.now.since(check.since) < PEER_STATE_TIMEOUT
}

fn view(world: &World) -> Option<View<'_>> {
    let files = world.extension().tls.as_ref()?;
    let node = world.node()?;

    let etcd = match world.etcd.process {
        Process::Absent | Process::Exited { .. } => Etcd::Stopped,
        Process::Running { .. } if world.serves() => Etcd::Serving,
        Process::Running { .. } if world.etcd.locked => Etcd::Locked,
        Process::Running { since, .. } => Etcd::Failing(world.now.since(world.etcd.read_at.unwrap_or(since))),
    };

    // A cluster that has never had quorum lists no voters.
    let voters: Vec<Option<NodeId>> = health::voters(world).map(|member| member.node).collect();
    let is_voter = |node: NodeId| voters.is_empty() || voters.contains(&Some(node));

    let members = world.peer_states().filter(|(_, state)| state.place.is_some());
    let peers = members.map(|(node, state)| Peer {
        node,
        is_voter: is_voter(node),
        serves: state.serves() && state.etcd != EtcdState::Stopped && !health::is_leaving(world, node),
        trust: world.peer_details(node).and_then(|details| details.trust.as_ref()),
    });

    Some(View {
        now: world.now,
        node,
        files,
        etcd,
        is_voter: is_voter(node),
        voter_count: if voters.is_empty() { world.size() } else { voters.len() },
        peers: peers.collect(),
        has_other_work: world.hold.is_some()
            || world.stopping
            || rollout::current(world).is_some_and(|(_, rollout)| rollout.halted.is_none())
            || lifecycle::is_any_voter_terminating(world),
    })
}
