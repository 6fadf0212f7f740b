//! Makes etcd's history the live one in the backup store, before the writer adds to it (S25, S32).
//!
//! The writer compares all of etcd's keys with the last backup. A cluster that continues the backups takes them over at
//! once, so a restart does not delay them. One that would displace other backups, because it was rolled back or a copy
//! has taken over, first passes the [copy check](copies).

use crate::base::id::Nonce;
use crate::decision::action::Action;
use crate::decision::step::Step;
use crate::decision::wait::Wait;
use crate::observe::{BackupComparison, Failure, Finding, Seen, World};
use crate::protocol::query::nonces;
use crate::protocol::{branches, copies};
use crate::state::branches::Origin;
use crate::state::lineage::{FORKED_FORMAT, FORMAT, Lineage};
use crate::state::local_state::Membership;
use std::time::Duration;

const FIRST_RETRY_DELAY: Duration = Duration::from_millis(250);
const MAX_RETRY_DELAY: Duration = Duration::from_secs(15);

/// Returns the next step, or what it waits for. `None` if this node writes no backups, or nothing is left to do.
pub(super) fn consider(world: &World) -> Option<Result<Step, Wait>> {
    let membership = branches::duty(world)?;
    let state = branches::state(world)?;

    let next = match &state.comparison {
        _ if copies::is_outranked(world) && !branches::is_live(world) => Err(other_history_is_live(world)),
        // Two writers that cannot gossip would keep ending each other's branches.
        _ if branches::stands_in_for_leader(world) && !branches::is_live(world) => Err(Wait::LeadersBranch),
        _ if let Some(replacement) = branches::replacement_record(world) => {
            Ok(Step::BeginBranch(Box::new(replacement)))
        }
        None => Ok(Step::CompareBackups),
        Some(comparison) if branches::is_live(world) && branches::contradiction(world).is_none() => {
            let has_forked = comparison.value.record.branches.forks().next().is_some();
            let needs_guard = has_forked || state.has_other_history;
            Ok(refuse_older_releases(world).filter(|_| needs_guard)?)
        }
        Some(comparison) => begin_branch(world, &membership, comparison),
    };

    match (next, &state.failure) {
        (Ok(_), Some(failure)) if is_backing_off(world, failure) => {
            Some(Err(Wait::Backoff { message: failure.message.clone() }))
        }
        (next, _) => Some(next),
    }
}

fn begin_branch(world: &World, membership: &Membership, comparison: &Seen<BackupComparison>) -> Result<Step, Wait> {
    let view = world.store.as_ref().map(|seen| &seen.value);
    let snapshots = view.into_iter().flat_map(|view| view.verified_snapshots(membership));
    let new = branches::next_branch(world, membership, &comparison.value, snapshots.map(|listed| listed.revision));

    // A process that has lost its branch is either the original or the copy, whatever the other one has written.
    let displaces_backups = new.branch.is_fork() || branches::has_lost_to_writer(world, &comparison.value.record);
    if displaces_backups {
        if copies::is_outranked(world) {
            return Err(other_history_is_live(world));
        }
        if !copies::is_original_since(world, comparison.at) {
            return Err(Wait::CopyCheck);
        }
    }

    let may_be_corrupt =
        new.branch.origin == Origin::Diverged && matches!(comparison.value.finding, Finding::Differs(_));
    if let Some(revision) = branches::unconfirmed_revision(world).filter(|_| may_be_corrupt) {
        return Err(Wait::QuorumHash { revision });
    }

    if let Some(guard) = refuse_older_releases(world).filter(|_| new.branch.is_fork()) {
        return Ok(guard);
    }
    Ok(Step::BeginBranch(Box::new(new)))
}

/// Returns the write that keeps the releases without branches from reading two histories as one, unless it is done.
fn refuse_older_releases(world: &World) -> Option<Step> {
    let (stored, version) = world.stored_lineage().filter(|(stored, _)| stored.format == FORMAT)?;

    let (nonce, _) = nonces(world);
    let lineage = Lineage { format: FORKED_FORMAT, ..stored.next(Nonce(nonce)) };
    Some(Step::Action(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(lineage) }))
}

fn other_history_is_live(world: &World) -> Wait {
    Wait::OtherHistoryLive { live: branches::live(world).map(|live| live.id) }
}

fn is_backing_off(world: &World, failure: &Failure) -> bool {
    let delay = FIRST_RETRY_DELAY.saturating_mul(2_u32.saturating_pow(failure.count.saturating_sub(1)));
    world.now.since(failure.at) < delay.min(MAX_RETRY_DELAY)
}
