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

/// Claims the next epoch once enough nodes are available and it is this node's turn.
pub(crate) fn claim(
    world: &World,
    lineage: &Lineage,
    replaces: Option<&Version>,
    source: Source,
    evidence: Vec<String>,
) -> Verdict {
    let founders = candidates::choose(world, NodeState::is_available);
    let Some(position) = founders.iter().position(|founder| Some(founder.node) == world.node()) else {
        return Verdict::Wait(Reason::NoSeat { members: founders.len() });
    };

    // Wait for a full cluster at first. Once nothing has changed for the restore timeout, fewer nodes are enough.
    let peers_stable_since =
        world.live_peers().map(|(_, peer)| peer.steady_since).max().unwrap_or(world.listening_since);
    let waited = world.now.since(peers_stable_since.max(world.lineage_since));
    let has_timed_out = waited >= world.policy.restore_patience;
    let needed = if has_timed_out { candidates::needed_for_restore(world, lineage) } else { world.size() };
    if founders.len() < needed {
        return Verdict::Wait(Reason::NodesMissing { present: founders.len(), needed });
    }
    if let Some(reason) = zones::pending(world, &founders) {
        return Verdict::Wait(reason);
    }

    // The initial members claim in turn, so that usually only the first one writes.
    if waited < stagger(position) {
        return Verdict::Wait(Reason::AnothersTurn(founders[0].node));
    }

    // Check the backups before the claim commits the new epoch to them.
    if restore_point::requested(lineage).is_none()
        && let Some(snapshot) = restore_point::unverified(world, lineage)
    {
        return Verdict::Act(Action::ReadBack { archive: snapshot });
    }
    if let Some(reason) = restore_point::auth_veto(world, source) {
        return Verdict::Wait(reason);
    }

    let (write_nonce, claim_nonce) = nonces(world);
    let claim = Claim {
        nonce: Nonce(claim_nonce),
        by: founders[position].node,
        kind: ClaimKind::Restore,
        founders,
        source: Some(source),
        evidence,
        adopted: None,
    };

    let next = lineage.next_epoch(Nonce(write_nonce), claim);
    Verdict::Act(Action::WriteLineage { replaces: replaces.cloned(), lineage: Box::new(next) })
}
