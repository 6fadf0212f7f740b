//! Joins an empty node to the cluster at the leader's invitation (S10, S11).
//!
//! A node asks to join by publishing that it is empty and knows the live epoch. It ignores invitations for an older
//! epoch or another cluster.

use crate::decision::action::{Action, Cluster, Launch};
use crate::decision::reason::Reason;
use crate::decision::verdict::{Outcome, Verdict};
use crate::decision::wait::Wait;
use crate::observe::{DataDir, Gate, World};
use crate::protocol::names;
use crate::protocol::query::{health, loss, membership};
use crate::protocol::step::{retire, startup};
use crate::state::lineage::{Lineage, LineageState};
use crate::state::local_state::{Membership, Phase, State};
use crate::state::node_state::Invitation;

/// Starts etcd as a learner once the leader has invited this empty node.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    decide(world).released()
}

pub(super) fn decide(world: &World) -> Outcome {
    let is_joining_without_data = world.state.phase == Phase::Joining && world.data == Some(DataDir::Empty);
    if world.state.phase != Phase::Empty && !is_joining_without_data {
        return Outcome::Idle;
    }
    let Some(lineage) = world.lineage().filter(|lineage| lineage.state == LineageState::Live) else {
        return Outcome::Idle;
    };

    let Some(invitation) = membership::received_invitation(world) else {
        return Outcome::of(without_invitation(world, lineage));
    };
    let is_for_live_epoch = invitation.epoch == lineage.epoch
        && invitation.claim == lineage.claim.nonce
        && invitation.cluster == lineage.cluster_id();
    if !is_for_live_epoch {
        return Outcome::Wait(Reason::NoInvitation.into());
    }

    accept_invitation(world, lineage, invitation)
}

/// Handles a node without data that has not been invited yet, or whose invitation is no longer published.
fn without_invitation(world: &World, lineage: &Lineage) -> Verdict {
    let is_epoch_serving =
        world.peer_states().any(|(_, state)| state.has_epoch_data(lineage.lineage, lineage.epoch) && state.serves());

    if let Some(membership) = world.state.place {
        let is_joining = world.state.phase == Phase::Joining;
        if is_joining && loss::is_joining_lost_cluster(world) {
            return retire(world, "all other members were lost before this node finished joining".to_owned());
        }

        let is_stopped = world.runs().is_none();
        if is_stopped && !is_epoch_serving {
            return Verdict::Wait(Reason::NoInvitation);
        }
        if is_stopped && is_joining {
            return startup::on_lost_invitation(world, &membership);
        }
    }

    if is_epoch_serving { wait_for_slot(world) } else { Verdict::Idle }
}

/// Takes the next step of joining the cluster, after the leader has added this node as a learner and gossiped an
/// `invitation`. Successive planning rounds save the membership to disk, run the startup check, and start etcd.
fn accept_invitation(world: &World, lineage: &Lineage, invitation: &Invitation) -> Outcome {
    // An earlier round has already started etcd.
    if world.runs().is_some() {
        return Outcome::Wait(Reason::Settling.into());
    }

    let membership = Membership {
        lineage: lineage.lineage,
        epoch: lineage.epoch,
        claim: lineage.claim.nonce,
        cluster: invitation.cluster,
        member: invitation.member,
        archive: None,
    };

    // `ran` and `opened` mean that etcd *may* have run and served clients, so they are saved before it starts.
    let joining_state = State {
        phase: Phase::Joining,
        place: Some(membership),
        start: world.state.start.max(1),
        ran: true,
        opened: true,
        seal: None,
        ..world.state.clone()
    };
    if world.state != joining_state {
        return Outcome::Act(Action::Remember(Box::new(joining_state)));
    }

    // Only peers can detect a disk that was rolled back to before its first start.
    if let Err(verdict) = startup::check(world) {
        return Outcome::of(verdict);
    }
    if let Some(obstacle) = names::join_obstacle(world) {
        return Outcome::Wait(Wait::NamesAmbiguous { obstacle: obstacle.to_string() });
    }

    Outcome::Act(Action::Start(Box::new(Launch {
        name: world.name(),
        place: membership,
        cluster: Cluster::Existing,
        members: invitation.members.clone(),
        token: lineage.token(),
        gate: Gate::Open,
        // etcd's initial corruption check needs a serving member to compare with.
        compares: health::others_serve(world, &membership),
    })))
}

fn wait_for_slot(world: &World) -> Verdict {
    let members = world.lineage().map_or(0, |lineage| lineage.members.len());
    if members >= world.size() {
        Verdict::Wait(Reason::NoSeat { members })
    } else {
        Verdict::Wait(Reason::NoInvitation)
    }
}
