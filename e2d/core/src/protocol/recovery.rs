//! Computes the recovery request that would end an outage, for `e2d status` to suggest (S21). It makes no decisions.

use crate::base::id::{MemberId, Revision};
use crate::base::quorum;
use crate::decision::reason::Reason;
use crate::decision::report::Report;
use crate::decision::safety;
use crate::decision::verdict::Verdict;
use crate::observe::World;
use crate::protocol::query::{loss, node_state};
use crate::state::epoch_end::AfterPause;
use crate::state::lineage::{Lineage, LineageState, StoredMember};
use crate::state::node_state::DataFault;

/// The arguments of an operator request that ends an outage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovery {
    /// The members to declare lost.
    pub lost: Vec<MemberId>,
    /// The revision to restore; `None` recovers the latest surviving data.
    pub revision: Option<Revision>,
}

/// Returns the recovery request to suggest; `None` if the cluster serves, recovers automatically, or cannot be
/// recovered from this node.
///
/// `e2d status` shows it to the operator during an outage. It follows from what this node is waiting for, which is the
/// first line of the planner's `report`.
#[must_use]
pub fn suggest(world: &World, report: &Report) -> Option<Recovery> {
    let serves = world.serves() || world.peer_states().any(|(_, peer_state)| peer_state.serves());
    if serves || !world.policy.has_store {
        return None;
    }

    let lineage = world.lineage()?;
    let Verdict::Wait(wait) = &report.lines.first()?.verdict else { return None };
    let is_live = lineage.state == LineageState::Live;

    // Only an operator can declare these members lost.
    let unconfirmed = lineage.members.iter().filter(|member| loss::is_unconfirmed(world, lineage, member));
    let mut lost: Vec<MemberId> = unconfirmed.map(|member| member.member).collect();

    match wait {
        // A surviving disk contradicts the backups. Suggest the revision that the backups reach, if any.
        Reason::BackupsConflict { left: restorable, .. } => {
            return restorable.map(|revision| Recovery { lost: vec![], revision: Some(revision) });
        }
        // The cluster is, or may be, running elsewhere.
        Reason::FencedWithWrites { .. } | Reason::ChallengePending { .. } | Reason::ClusterAlive { .. } => return None,
        // Suggest the revision that the undamaged backups reach. Only a live epoch needs members declared lost.
        Reason::SnapshotDamaged { left: restorable, .. } => {
            if !is_live {
                lost.clear();
            }
            return restorable.map(|(_, revision)| Recovery { lost, revision: Some(revision) });
        }
        // This node's own member must be declared lost too. Otherwise the epoch would resume on this disk, which would
        // again refuse to start.
        Reason::DiskWentBack { .. } | Reason::RemovedAndAlone(_) => {
            let own = world.node().and_then(|node| lineage.stored_member(node));
            lost.extend(own.map(|own| own.member));
        }
        // These two waits, and any other in a live epoch without quorum, get the default suggestion below.
        Reason::NotProvedGone(_) | Reason::ArchiveIsAhead { .. } => {}
        _ if is_live && lacks_quorum(world, lineage) => {}
        _ => return None,
    }

    // A plain recovery would cancel a pending restore, so the suggestion repeats that restore's revision.
    let revision = match lineage.ending.as_ref().map(|request| request.next) {
        Some(AfterPause::Restore(source)) if !is_live => Some(source.revision),
        _ => None,
    };
    Some(Recovery { lost, revision })
}

/// Returns whether too few voters are reachable, at their own address and able to start.
fn lacks_quorum(world: &World, lineage: &Lineage) -> bool {
    let own = node_state::own_state(world);
    let voters: Vec<&StoredMember> = lineage.members.iter().filter(|member| !member.learner).collect();
    let usable = world.peer_states().chain(world.node().map(|node| (node, &own))).filter(|(node, peer_state)| {
        let is_at_own_address = |voter: &StoredMember| {
            voters.len() == 1 || safety::host(&voter.peer_url) == safety::host(&peer_state.peer_url)
        };
        peer_state.data_fault == DataFault::None
            && voters.iter().any(|voter| voter.node == Some(*node) && is_at_own_address(voter))
    });
    !quorum::reached(usable.count(), voters.len())
}
