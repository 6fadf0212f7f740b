//! Opens a restored member to clients once its epoch is live.

use super::STRAGGLER_TIMEOUT;
use crate::base::id::NodeId;
use crate::decision::action::{Action, StopReason};
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{Gate, PortGate, World};
use crate::protocol::query::health;
use crate::state::lineage::Lineage;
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
    let may_have_clients = lineage.claim.founders.iter().any(|member| may_serve_clients(world, lineage, member.node));
    let is_awaited = |node: NodeId, state: &NodeState| {
        has_yet_to_open(lineage, node, state)
            && restarts_earlier(world, node, state)
            && is_within_timeout(world, lineage, node, state)
    };
    if may_have_clients && world.peer_states().any(|(node, state)| is_awaited(node, state)) {
        return Verdict::Wait(Reason::OthersReopen);
    }

    Verdict::Act(Action::Stop { why: StopReason::Reopen })
}

/// Returns whether another initial member may be serving clients. An unreachable one may, unless it is listed as not
/// started.
fn may_serve_clients(world: &World, lineage: &Lineage, node: NodeId) -> bool {
    let Some((_, reported)) = world.peer_states().find(|(id, _)| *id == node) else {
        return Some(node) != world.node() && lineage.stored_member(node).is_none_or(|member| member.started);
    };

    let is_open = reported.is_committed_to(lineage.claim.nonce) && reported.etcd == EtcdState::Open;
    let since = world.peers.get(&node).map_or(world.now, |peer| peer.steady_since);
    let may_yet_report = reported.progress.is_none() && world.now.since(since) < REPORT_DELAY;
    is_open && (reported.serves() || may_yet_report)
}

fn has_yet_to_open(lineage: &Lineage, node: NodeId, state: &NodeState) -> bool {
    let is_initial_member = lineage.initial_member(node).is_some() && state.is_committed_to(lineage.claim.nonce);
    let has_started = state.etcd == EtcdState::Gated || state.phase == Phase::Member;
    is_initial_member && has_started && !state.serves_clients()
}

/// Returns whether a peer restarts before this node: followers go by node ID, and the leader goes last.
fn restarts_earlier(world: &World, node: NodeId, state: &NodeState) -> bool {
    let peer_leads = state.progress.is_some_and(|progress| progress.leads);
    world.leads() || (Some(node) < world.node() && !peer_leads)
}

fn is_within_timeout(world: &World, lineage: &Lineage, node: NodeId, state: &NodeState) -> bool {
    // Loading time grows with the data, so it gets a long timeout. A member that responds without serving may be stuck,
    // so it gets a short one.
    let is_loading = state.progress.is_none();
    let initial_members = u32::try_from(lineage.claim.founders.len()).unwrap_or(1);
    let timeout = if is_loading { health::SLOW_STEP_TIMEOUT } else { STRAGGLER_TIMEOUT * initial_members };

    let since = world.peers.get(&node).map_or(world.lineage_since, |peer| peer.steady_since);
    world.now.since(since.max(world.lineage_since)) < timeout
}
