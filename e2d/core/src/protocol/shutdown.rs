//! What a member that shuts down has to back up (S26).

use crate::base::id::Revision;
use crate::base::quorum;
use crate::observe::World;
use crate::protocol::query::membership::lacks_lineage;
use crate::protocol::query::{backup, deltas, health};
use crate::protocol::{branches, copies};
use crate::state::lineage::Lineage;
use crate::state::local_state::{Membership, Phase};

/// Returns the membership whose writes must be restorable before e2d exits; `None` if this node has served none, its
/// epoch has ended, it is a fenced copy, or snapshots are turned off.
#[must_use]
pub fn duty(world: &World) -> Option<Membership> {
    let membership = served_membership(world)?;
    (world.lineage()?.claim.nonce == membership.claim).then_some(membership)
}

/// Returns whether this node has served adopted data, but has not recorded that cluster's lineage yet.
#[must_use]
pub fn is_adopting(world: &World) -> bool {
    served_membership(world).is_some_and(|membership| lacks_lineage(&membership))
}

/// As [`duty`], for a node that [`is_adopting`]. Its leader may already have written the lineage object, `stored`.
#[must_use]
pub fn adopted_duty(world: &World, stored: &Lineage) -> Option<Membership> {
    let membership = served_membership(world).filter(|membership| membership.cluster == stored.cluster_id())?;
    Some(Membership { lineage: stored.lineage, epoch: stored.epoch, claim: stored.claim.nonce, ..membership })
}

fn served_membership(world: &World) -> Option<Membership> {
    let takes_snapshots = world.policy.has_store && !world.policy.archive_interval.is_zero();
    let has_served = world.state.opened && matches!(world.state.phase, Phase::Founding | Phase::Member);
    world.state.place.filter(|_| takes_snapshots && has_served && copies::fenced_by(world).is_none())
}

/// Returns the last revision that this node knows to be restorable.
#[must_use]
pub fn backed_up(world: &World) -> Option<Revision> {
    if branches::is_refuted(world) {
        return None;
    }
    if let Some(loss) = backup::loss(world) {
        return loss.restorable;
    }
    let view = &world.store.as_ref()?.value;
    let listed = view.verified_snapshots(&world.state.place?).map(|snapshot| snapshot.reaches).max();
    if deltas::are_restorable(world) { listed.max(world.upkeep.recorded) } else { listed }
}

/// Returns why the local database must not become a snapshot, if it may be corrupt.
#[must_use]
pub fn snapshot_obstacle(world: &World, contradicts_deltas: bool) -> Option<&'static str> {
    let is_diverged = world.state.place.is_some_and(|own| world.etcd.accord.strays.contains(&own.member));
    let leader_sees_divergence = world.live_peer_details().any(|(_, details)| details.sees_divergence);
    if is_diverged || leader_sees_divergence || backup::suspension(world).is_some() {
        return Some("the members' data differs");
    }

    // Without branches, a sole voter's history is the cluster's even after a rollback, unless it is a copy.
    let may_have_others = health::voters(world).count() > 1 || copies::is_check_pending(world);
    let needs_branch = branches::state(world).is_some();
    (contradicts_deltas && (may_have_others || needs_branch))
        .then_some("this member's data differs from the stored deltas")
}

/// Returns whether the voters that are not known to be stopping have quorum.
#[must_use]
pub fn others_keep_quorum(world: &World) -> bool {
    let serves = |node| world.peer_states().any(|(peer, state)| peer == node && state.serves_clients());
    let staying = health::voters(world)
        .filter_map(|voter| voter.node)
        .filter(|node| serves(*node) && !health::is_leaving(world, *node));
    quorum::reached(staying.count(), health::voters(world).count())
}

/// Returns the revision at which a later epoch was restored from this member's, if that lacks the `last` write.
#[must_use]
pub fn restored_before(stored: &Lineage, membership: &Membership, last: Revision) -> Option<Revision> {
    let source = stored.sources().find(|source| source.epoch == membership.epoch)?;
    (stored.lineage == membership.lineage && source.revision < last).then_some(source.revision)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::id::{Digest, LineageId, MemberId, Nonce, SnapshotId};
    use crate::state::lineage::tests::example;
    use crate::state::lineage::{Claim, Source};

    fn restored(from: &Lineage, revision: i64) -> Lineage {
        let archive = SnapshotId(Digest([1; 32]));
        let source = Some(Source { archive, epoch: from.epoch, revision: Revision(revision), bump: 0 });
        from.next_epoch(Nonce(1), Claim { source, ..from.claim.clone() })
    }

    #[test]
    fn a_restore_without_the_last_write_is_a_loss() {
        let own = example();
        let membership = Membership {
            lineage: own.lineage,
            epoch: own.epoch,
            claim: own.claim.nonce,
            cluster: own.cluster_id(),
            member: MemberId(1),
            archive: None,
        };
        let cases = [
            ("no restore", own.clone(), None),
            ("a complete restore", restored(&own, 20), None),
            ("an early restore", restored(&own, 19), Some(Revision(19))),
            ("two restores", restored(&restored(&own, 19), 500), Some(Revision(19))),
            ("another lineage", Lineage { lineage: LineageId(9), ..restored(&own, 19) }, None),
        ];

        for (case, stored, expected) in cases {
            assert_eq!(restored_before(&stored, &membership, Revision(20)), expected, "{case}");
        }
    }
}
