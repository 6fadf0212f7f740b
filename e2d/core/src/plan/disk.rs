//! Checks that the node's identity matches its data directory.
//!
//! A node with a retired ID quarantines its data and creates a new ID. A member whose data is missing retires its ID
//! (S11). Another member's data is never modified.

use crate::base::id::NodeId;
use crate::decision::action::{Action, Refusal, StopReason};
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::decision::verdict::Verdict;
use crate::observe::{DataDir, World};
use crate::protocol::query::{membership, nonces};
use crate::protocol::step::retire;
use crate::state::lineage::{ClaimKind, LineageState};
use crate::state::local_state::{Identity, MAX_FORMER_IDS, Phase};

/// Creates the node ID on a new disk, retires it if the data is missing or rolled back, and quarantines a retired ID's
/// data. Refuses to run on data that this node must not use.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(data) = &world.data else { return Verdict::Wait(Reason::DataNotSeen) };
    match data {
        // The directory could not be inspected, which says nothing about its contents.
        DataDir::Unseen(what) => return Verdict::Wait(Reason::DataUnseen(what.clone())),
        DataDir::ForeignOwner(what) => {
            return Verdict::Act(Action::Refuse { why: Refusal::ForeignOwner(what.clone()) });
        }
        // etcd notices data from a newer version only after writing to it, and 3.4 never does. A running etcd is left
        // alone.
        DataDir::NewerData(what) if world.runs().is_none() => {
            return Verdict::Act(Action::Refuse { why: Refusal::NewerData(what.clone()) });
        }
        DataDir::Empty | DataDir::Member(_) | DataDir::Unreadable(_) | DataDir::Unlogged(_) | DataDir::NewerData(_) => {
        }
    }

    let Some(identity) = &world.identity else {
        return Verdict::Act(Action::Identify(new_identity(world, vec![])));
    };

    // The ID was retired earlier: stop etcd, quarantine the data and create a new ID, one step per planning round.
    if world.state.phase == Phase::Abandoned {
        return replace_retired_id(world, identity, data);
    }

    // A member that has lost raft state must never run under its old identity (S11).
    if let Some(because) = detect_data_loss(world, identity.node, data) {
        return retire(world, because);
    }
    check_data_mismatch(world)
}

/// Takes the next step after the node ID was retired: stops etcd, quarantines its data, then creates a new ID.
fn replace_retired_id(world: &World, identity: &Identity, data: &DataDir) -> Verdict {
    if world.runs().is_some() {
        return Verdict::Act(Action::Stop { why: StopReason::Abandoned });
    }

    if *data != DataDir::Empty {
        return match safety::prove_obsolete(world) {
            Some(evidence) => Verdict::Act(Action::Quarantine(evidence)),
            None => Verdict::Idle,
        };
    }

    // Announce the retired ID only from the member's own address. A copy that announced it would get the original
    // removed.
    let mut former = identity.former.clone();
    let is_at_own_address = membership::expected_peer_url(world) == Some(world.me.peer_url.as_str());
    if is_at_own_address {
        former.push(identity.node);
    }

    let excess = former.len().saturating_sub(MAX_FORMER_IDS);
    former.drain(..excess);
    Verdict::Act(Action::Identify(new_identity(world, former)))
}

/// Returns why the node ID must be retired, if its data is missing or its disk was rolled back.
fn detect_data_loss(world: &World, me: NodeId, data: &DataDir) -> Option<String> {
    let is_empty = *data == DataDir::Empty;
    let is_stopped = world.runs().is_none();
    let has_run = world.state.ran;

    match world.state.phase {
        // etcd may have voted under this identity, and those votes are lost with its data.
        Phase::Member | Phase::Sealed if is_empty && is_stopped => Some(describe_missing(world, "the data")),

        // A joining or initial member may have voted too, unless this process is about to start etcd for the first
        // time.
        Phase::Joining | Phase::Founding if is_empty && is_stopped && has_run && !about_to_start(world) => {
            Some(describe_missing(world, "the raft log"))
        }

        // The disk was rolled back to a state from before the node joined.
        Phase::Empty if is_empty && was_a_member(world, me) => {
            Some("disk rolled back: it is empty, but the member list shows that this member has run".to_owned())
        }

        // The disk was rolled back to a state from before etcd first ran on the restored data. A bootstrap is excluded,
        // because it marks its members as started in advance.
        Phase::Founding if is_stopped && !has_run && is_restored_epoch(world) && was_a_member(world, me) => {
            Some("disk rolled back: it has no record of a start, but the member list shows one".to_owned())
        }

        Phase::Member | Phase::Joining | Phase::Sealed | Phase::Founding | Phase::Empty | Phase::Abandoned => None,
    }
}

fn is_restored_epoch(world: &World) -> bool {
    world.lineage().is_some_and(|lineage| lineage.claim.kind != ClaimKind::Birth)
}

/// Returns whether this process has a start pending, or saw etcd exit before writing anything.
fn about_to_start(world: &World) -> bool {
    let wrote_nothing =
        world.launched.is_some() && world.launched == world.state.place.map(|membership| membership.claim);
    world.raised == Some(world.state.start) || world.promised.is_some() || wrote_nothing
}

/// Returns whether the stored member list shows that this node has run.
fn was_a_member(world: &World, me: NodeId) -> bool {
    let live = world.lineage().filter(|lineage| lineage.state == LineageState::Live);
    live.is_some_and(|lineage| lineage.members.iter().any(|member| member.node == Some(me) && member.started))
}

/// Refuses data that belongs to a different member than the local state records.
fn check_data_mismatch(world: &World) -> Verdict {
    let Some(DataDir::Member(data)) = &world.data else { return Verdict::Idle };
    let Some(membership) = world.state.place else { return Verdict::Idle };
    if (data.cluster, data.member) == (membership.cluster, membership.member) {
        return Verdict::Idle;
    }

    let why = Refusal::DataMismatch(format!(
        "found member {} of cluster {}, expected member {} of cluster {}",
        data.member, data.cluster, membership.member, membership.cluster
    ));
    Verdict::Act(Action::Refuse { why })
}

fn describe_missing(world: &World, what: &str) -> String {
    let whose =
        world.state.place.map(|membership| format!(" of member {} of epoch {}", membership.member, membership.epoch));
    format!("{what}{} is missing", whose.unwrap_or_default())
}

fn new_identity(world: &World, former: Vec<NodeId>) -> Identity {
    let (_, random) = nonces(world);
    Identity {
        node: NodeId((random as u64).max(1)),
        machine: world.me.machine.clone(),
        mounted: world.me.mounted,
        former,
    }
}
