//! Joins an empty node to the cluster at the leader's invitation (S10, S11).
//!
//! A node asks to join by publishing that it is empty and knows the live epoch. It ignores invitations for an older
//! epoch or another cluster.

use crate::decision::action::{Action, Cluster, Launch};
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{DataDir, Gate, World};
use crate::protocol::query::{health, loss, membership};
use crate::protocol::step::{retire, startup};
use crate::state::lineage::LineageState;
use crate::state::local_state::{Membership, Phase, State};

/// Starts etcd as a learner once the leader has invited this empty node.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let never_ran = match world.state.phase {
        Phase::Empty => true,
        Phase::Joining => world.data == Some(DataDir::Empty) && world.state.start == 0,
        _ => false,
    };
    let started_joining = world.state.phase == Phase::Joining && world.data == Some(DataDir::Empty);
    if !never_ran && !started_joining {
        return Verdict::Idle;
    }
    let Some(lineage) = world.lineage().filter(|lineage| lineage.state == LineageState::Live) else {
        return Verdict::Idle;
    };
    let epoch_answers = world
        .peer_states()
        .any(|(_, peer_state)| peer_state.has_epoch_data(lineage.lineage, lineage.epoch) && peer_state.serves());
    let Some(invitation) = membership::received_invitation(world) else {
        return match world.state.place {
            Some(_) if started_joining && loss::is_joining_lost_cluster(world) => {
                retire(world, "all other members were lost before this node finished joining".to_owned())
            }
            Some(_) if !epoch_answers && world.runs().is_none() => Verdict::Wait(Reason::NoInvitation),
            _ if !epoch_answers => Verdict::Idle,
            Some(membership) if started_joining && world.runs().is_none() => {
                startup::on_lost_invitation(world, &membership)
            }
            _ => wait_for_slot(world),
        };
    };
    if (invitation.epoch, invitation.claim) != (lineage.epoch, lineage.claim.nonce)
        || invitation.cluster != lineage.cluster_id()
    {
        return Verdict::Wait(Reason::NoInvitation);
    }
    let membership = Membership {
        lineage: lineage.lineage,
        epoch: lineage.epoch,
        claim: lineage.claim.nonce,
        cluster: invitation.cluster,
        member: invitation.member,
        archive: None,
    };
    let state = State {
        phase: Phase::Joining,
        place: Some(membership),
        start: world.state.start.max(1),
        ran: true,
        opened: true,
        seal: None,
        ..world.state.clone()
    };
    if world.runs().is_some() {
        return Verdict::Wait(Reason::Settling);
    }
    if world.state != state {
        return Verdict::Act(Action::Remember(Box::new(state)));
    }
    // Only peers can detect a disk that was rolled back to before its first start.
    if let Err(verdict) = startup::check(world) {
        return verdict;
    }
    Verdict::Act(Action::Start(Box::new(Launch {
        name: world.name(),
        place: membership,
        cluster: Cluster::Existing,
        members: invitation.members.clone(),
        token: lineage.token(),
        gate: Gate::Open,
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
