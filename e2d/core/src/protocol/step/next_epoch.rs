//! Starts a restore by claiming the next epoch in the lineage object.

use crate::base::id::Nonce;
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{Version, World};
use crate::protocol::query::{candidates, nonces, restore_point, zones};
use crate::protocol::step::stagger;
use crate::state::lineage::{Claim, ClaimKind, Lineage, Source};
use crate::state::node_state::NodeState;

/// Starts a restore of `source` by claiming the next epoch, once enough nodes are available and it is this node's turn.
///
/// The claim is a conditional write of the lineage object over the version `replaces`, or its creation if that is
/// `None`. `evidence` records why the previous epoch is over. Only a node that is chosen as an initial member claims.
pub(crate) fn claim(
    world: &World,
    lineage: &Lineage,
    replaces: Option<&Version>,
    source: Source,
    evidence: Vec<String>,
) -> Verdict {
    let initial_members = candidates::choose(world, NodeState::is_available);
    let Some(position) = initial_members.iter().position(|member| Some(member.node) == world.node()) else {
        return Verdict::Wait(Reason::NoSeat { members: initial_members.len() });
    };

    // Wait for a full cluster at first. Once nothing has changed for the restore timeout, fewer nodes are enough.
    let peers_stable_since =
        world.live_peers().map(|(_, peer)| peer.steady_since).max().unwrap_or(world.listening_since);
    let waited = world.now.since(peers_stable_since.max(world.lineage_since));
    let has_timed_out = waited >= world.policy.restore_patience;
    let needed = if has_timed_out { candidates::needed_for_restore(world, lineage) } else { world.size() };
    if initial_members.len() < needed {
        return Verdict::Wait(Reason::NodesMissing { present: initial_members.len(), needed });
    }

    // Briefly wait for nodes that would spread the cluster over more availability zones.
    if let Some(reason) = zones::pending(world, &initial_members) {
        return Verdict::Wait(reason);
    }

    // The initial members claim in turn, so that usually only the first one writes.
    if waited < stagger(position) {
        return Verdict::Wait(Reason::AnothersTurn(initial_members[0].node));
    }

    // First verify the requested snapshot, or else any newer one, which may then become the source.
    let unverified = match restore_point::requested(lineage) {
        Some(_) => restore_point::unverified_source(world, source),
        None => restore_point::unverified(world, lineage),
    };
    if let Some(snapshot) = unverified {
        return Verdict::Act(Action::ReadBack { archive: snapshot });
    }

    // The restore must not turn etcd authentication off, or need credentials that e2d lacks.
    if let Some(reason) = restore_point::auth_veto(world, source) {
        return Verdict::Wait(reason);
    }

    let (write_nonce, claim_nonce) = nonces(world);
    let claim = Claim {
        nonce: Nonce(claim_nonce),
        by: initial_members[position].node,
        kind: ClaimKind::Restore,
        founders: initial_members,
        source: Some(source),
        evidence,
        adopted: None,
    };

    let next = lineage.next_epoch(Nonce(write_nonce), claim);
    Verdict::Act(Action::WriteLineage { replaces: replaces.cloned(), lineage: Box::new(next) })
}
