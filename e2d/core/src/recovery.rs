//! Computes the recovery request that would end an outage, for `e2d status` to suggest (S21). It makes no decisions.

use crate::ending::Next;
use crate::id::{MemberId, Revision};
use crate::lineage::{Lineage, LineageState, Recorded};
use crate::observe::World;
use crate::query::{loss, node_state};
use crate::reason::Reason;
use crate::report::Report;
use crate::verdict::Verdict;
use crate::word::DataFault;
use crate::{quorum, safety};

/// The arguments of an operator request that ends an outage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovery {
    /// The members to declare lost.
    pub lost: Vec<MemberId>,
    /// The revision to restore; `None` recovers the latest surviving data.
    pub revision: Option<Revision>,
}

/// Returns `None` if the cluster serves, recovers automatically, or cannot be recovered from this node.
#[must_use]
pub fn suggest(world: &World, report: &Report) -> Option<Recovery> {
    let serves = world.serves() || world.words().any(|(_, word)| word.serves());
    let lineage = world.lineage().filter(|_| world.policy.has_store && !serves)?;
    let Verdict::Wait(wait) = &report.lines.first()?.verdict else { return None };
    let is_live = lineage.state == LineageState::Live;
    let unconfirmed = lineage.members.iter().filter(|member| loss::is_unconfirmed(world, lineage, member));
    let mut lost: Vec<MemberId> = unconfirmed.map(|member| member.member).collect();
    match wait {
        Reason::BackupsConflict { left, .. } => {
            return left.map(|left| Recovery { lost: vec![], revision: Some(left) });
        }
        Reason::FencedWithWrites { .. } | Reason::ChallengePending { .. } | Reason::ClusterAlive { .. } => return None,
        Reason::SnapshotDamaged { left, .. } => {
            lost.retain(|_| is_live);
            return left.map(|(_, revision)| Recovery { lost, revision: Some(revision) });
        }
        // Otherwise the epoch would resume on this disk, which would again refuse to start.
        Reason::DiskWentBack { .. } | Reason::RemovedAndAlone(_) => {
            lost.extend(world.node().and_then(|node| lineage.recorded(node)).map(|own| own.member));
        }
        Reason::NotProvedGone(_) | Reason::ArchiveIsAhead { .. } => {}
        _ if is_live && lacks_quorum(world, lineage) => {}
        _ => return None,
    }
    // A recovery would cancel a pending restore.
    let revision = match lineage.ending.as_ref().map(|ending| ending.next) {
        Some(Next::Restore(source)) if !is_live => Some(source.revision),
        _ => None,
    };
    Some(Recovery { lost, revision })
}

/// Returns whether too few voters are reachable, at their own address and able to start.
fn lacks_quorum(world: &World, lineage: &Lineage) -> bool {
    let own = node_state::word(world);
    let voters: Vec<&Recorded> = lineage.members.iter().filter(|member| !member.learner).collect();
    let usable = world.words().chain(world.node().map(|node| (node, &own))).filter(|(node, word)| {
        let is_home =
            |voter: &Recorded| voters.len() == 1 || safety::host(&voter.peer_url) == safety::host(&word.peer_url);
        word.data_fault == DataFault::None && voters.iter().any(|voter| voter.node == Some(*node) && is_home(voter))
    });
    !quorum::reached(usable.count(), voters.len())
}
