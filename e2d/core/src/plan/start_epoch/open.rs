//! Opens a restored member to clients once its epoch is live.

use super::STRAGGLER_TIMEOUT;
use crate::base::id::NodeId;
use crate::decision::action::{Action, StopReason};
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{Gate, PortGate, World};
use crate::protocol::query::health;
use crate::state::lineage::{InitialMember, Lineage};
use crate::state::local_state::{Phase, State};
use crate::state::node_state::{EtcdState, NodeState};
use std::time::Duration;

/// How long a member takes to report its hash, or that it serves, unless it is still loading its database.
const REPORT_DELAY: Duration = Duration::from_secs(2);

pub(super) fn consider(world: &World, lineage: &Lineage) -> Verdict {
    if world.runs() != Some(Gate::Gated) {
        return Verdict::Idle;
    }
    if !world.state.opened || world.state.phase != Phase::Member {
        let home = Some(world.me.peer_url.clone());
        let state = State { opened: true, phase: Phase::Member, home, ..world.state.clone() };
        return Verdict::Act(Action::Remember(Box::new(state)));
    }
    match world.port_gate {
        PortGate::Confirmed(_) => Verdict::Act(Action::OpenGate),
        PortGate::Shut if world.now.since(world.lineage_since) < REPORT_DELAY => Verdict::Wait(Reason::Settling),
        PortGate::Shut | PortGate::Absent => restart(world, lineage),
    }
}

/// Restarts a gated member to open its client port: at once if no member serves clients yet, otherwise as a rolling
/// restart with the leader last (S4).
fn restart(world: &World, lineage: &Lineage) -> Verdict {
    let leads = |peer_state: &NodeState| peer_state.progress.is_some_and(|progress| progress.leads);
    let earlier =
        |node: NodeId, peer_state: &NodeState| world.leads() || (Some(node) < world.node() && !leads(peer_state));
    let reopens = |node: NodeId, peer_state: &NodeState| {
        let is_initial_member =
            lineage.initial_member(node).is_some() && peer_state.is_committed_to(lineage.claim.nonce);
        is_initial_member
            && (peer_state.etcd == EtcdState::Gated || peer_state.phase == Phase::Member)
            && !peer_state.serves_clients()
    };
    let initial_members = u32::try_from(lineage.claim.founders.len()).unwrap_or(1);
    // Loading time grows with the data, so it gets a long timeout. A member that responds without serving may be stuck,
    // so it gets a short one.
    let is_within_timeout = |node: NodeId, peer_state: &NodeState| {
        let timeout =
            if peer_state.progress.is_none() { health::SLOW_STEP_TIMEOUT } else { STRAGGLER_TIMEOUT * initial_members };
        let since = world.peers.get(&node).map_or(world.lineage_since, |peer| peer.steady_since);
        world.now.since(since.max(world.lineage_since)) < timeout
    };
    let is_waited_for = |node: NodeId, peer_state: &NodeState| {
        reopens(node, peer_state) && earlier(node, peer_state) && is_within_timeout(node, peer_state)
    };
    let may_serve =
        |initial_member: &InitialMember| match world.peer_states().find(|(node, _)| *node == initial_member.node) {
            Some((node, reported)) => {
                let since = world.peers.get(&node).map_or(world.now, |peer| peer.steady_since);
                let may_yet_report = reported.progress.is_none() && world.now.since(since) < REPORT_DELAY;
                reported.is_committed_to(lineage.claim.nonce)
                    && reported.etcd == EtcdState::Open
                    && (reported.serves() || may_yet_report)
            }
            None => {
                Some(initial_member.node) != world.node()
                    && lineage.stored_member(initial_member.node).is_none_or(|member| member.started)
            }
        };
    let is_served = lineage.claim.founders.iter().any(may_serve);
    if is_served && world.peer_states().any(|(node, peer_state)| is_waited_for(node, peer_state)) {
        return Verdict::Wait(Reason::OthersReopen);
    }
    Verdict::Act(Action::Stop { why: StopReason::Reopen })
}
