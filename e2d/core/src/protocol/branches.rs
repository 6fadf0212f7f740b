//! Which branch a process writes its backups to, and whether they are proved to be etcd's history (S25, S32).
//!
//! The running processes of one cluster share a branch through gossip, and never save it to disk. A cluster that starts
//! from its disks alone may be a copy or a rollback, so it has none. `plan::branch` then compares etcd with the backups,
//! and begins one.

mod ingest;

use crate::base::id::{Nonce, Revision};
use crate::base::time::Moment;
use crate::decision::safety;
use crate::decision::step::NewBranch;
use crate::observe::{BackupComparison, Branching, Failure, Finding, Gate, Seen, StoredBranches, World};
use crate::protocol::copies;
use crate::protocol::query::{backup, health};
use crate::state::branches::{Branch, BranchId, Origin};
use crate::state::lineage::{Lineage, LineageState};
use crate::state::local_state::{Membership, Phase};
use std::time::Duration;

/// How long a writer waits for the other members' keyspace hashes. Those of different etcd releases never match.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a graceful stop waits for a branch: the copy check's timeout, and a few polls.
const MAX_STOP_DELAY: Duration = Duration::from_secs(25);
/// Consecutive failures of a step after which the backups count as unproved.
const PERSISTENT_FAILURES: u32 = 3;

pub(crate) fn state(world: &World) -> Option<&Branching> {
    world.extension().branching.as_ref()
}

/// Returns the branch of this process's backups.
#[must_use]
pub fn own(world: &World) -> Option<BranchId> {
    state(world)?.own
}

/// Returns the live branch of this node's epoch, as last read.
pub(crate) fn live(world: &World) -> Option<&Branch> {
    live_in(world, &state(world)?.record.as_ref()?.value)
}

fn live_in<'a>(world: &World, record: &'a StoredBranches) -> Option<&'a Branch> {
    let membership = world.state.place?;
    record.branches.live(membership.epoch, membership.cluster)
}

/// Returns whether this process has a branch, and knows of no later one.
pub(crate) fn is_live(world: &World) -> bool {
    own(world).is_some_and(|own| live(world).is_none_or(|live| live.id <= own))
}

/// Returns whether this process has lost its branch to one that may have a running writer, such as a copy's.
///
/// A member that stops before it has learned its cluster's branch begins another for its last writes. Nobody goes on
/// writing to that one, so whoever continues it displaces no cluster.
pub(crate) fn has_lost_to_writer(world: &World, record: &StoredBranches) -> bool {
    let (Some(own), Some(live)) = (own(world), live_in(world, record)) else { return false };
    let mut later = record.branches.all().iter().filter(|branch| branch.id > own && branch.epoch == live.epoch);
    later.any(|branch| branch.is_fork() || !branch.is_final)
}

/// Returns the epoch whose backups this node has to compare with etcd before it writes them.
pub(crate) fn duty(world: &World) -> Option<Membership> {
    state(world)?;
    let is_open_member = world.state.phase == Phase::Member && world.runs() == Some(Gate::Open);
    if !is_open_member || !backup::is_writer(world) || backup::suspension(world).is_some() {
        return None;
    }

    let (stored, _) = world.stored_lineage()?;
    let is_current = |own: &Membership| (stored.lineage, stored.claim.nonce) == (own.lineage, own.claim);
    world.state.place.filter(|own| is_current(own) && stored.state == LineageState::Live)
}

/// Returns whether the node that writes the backups may take snapshots and upload deltas.
pub(crate) fn may_write(world: &World) -> bool {
    let Some(state) = state(world) else { return !copies::is_check_pending(world) };

    let continues_backups = state.comparison.as_ref().is_some_and(|seen| !seen.value.finding.is_contradiction());
    is_live(world) && continues_backups && !state.awaits_listing
}

/// Returns the failure of the step that keeps the writer from taking snapshots, once it has recurred.
#[must_use]
pub fn persistent_failure(world: &World) -> Option<&Failure> {
    let failure = state(world)?.failure.as_ref().filter(|failure| failure.count >= PERSISTENT_FAILURES)?;
    (duty(world).is_some() && !may_write(world)).then_some(failure)
}

/// Returns whether the writer's next branch depends on the copy check.
pub(crate) fn awaits_copy_check(world: &World) -> bool {
    let has_compared = state(world).is_some_and(|state| state.comparison.is_some());
    let has_lost_branch = has_compared && own(world).is_some() && !is_live(world);
    let displaces_backups = has_lost_branch || contradiction(world).is_some();
    displaces_backups && backup::is_writer(world) && !copies::is_outranked(world)
}

/// Returns whether a snapshot that an operator asks for would be in this cluster's history.
#[must_use]
pub fn accepts_snapshot(world: &World) -> bool {
    let has_writer = !world.policy.archive_interval.is_zero() && !has_older_leader(world);
    if state(world).is_none() || !has_writer {
        return true;
    }
    if backup::is_writer(world) { may_write(world) } else { own(world).is_some() }
}

/// Returns the finding that the live backups are of another history than etcd, until a new branch has replaced them.
#[must_use]
pub fn contradiction(world: &World) -> Option<&BackupComparison> {
    let comparison = &state(world)?.comparison.as_ref()?.value;
    (backup::is_writer(world) && comparison.finding.is_contradiction()).then_some(comparison)
}

/// Returns whether this process knows that the backups that it has listed are of another history.
pub(crate) fn is_refuted(world: &World) -> bool {
    let Some(state) = state(world) else { return false };
    let is_contradicted = state.comparison.as_ref().is_some_and(|seen| seen.value.finding.is_contradiction());
    is_contradicted || state.awaits_listing || (state.own.is_some() && !is_live(world))
}

/// Returns the revision at which the deltas start, if the history before it was discarded.
#[must_use]
pub fn diverged_at(world: &World) -> Option<Revision> {
    state(world)?.diverged_at
}

/// Returns the revision at which this process last proved the backups, and when that audit started.
#[must_use]
pub fn proof(world: &World) -> Option<Seen<Revision>> {
    state(world)?.proof.filter(|_| backup::is_writer(world))
}

/// Returns the highest revision at which a majority of the voters confirmed the local member's data.
#[must_use]
pub fn quorum_revision(world: &World) -> Option<Revision> {
    state(world)?.agreed
}

/// Returns whether the status must not call the backups restorable, because no running member has proved them.
#[must_use]
pub fn is_unproved(world: &World) -> bool {
    let (Some(state), Some(membership)) = (state(world), world.state.place) else { return false };
    let has_backups = world.policy.has_store && !world.policy.archive_interval.is_zero();
    // An agent also counts its lease and its writer's report, so it judges this itself.
    let is_agent = world.extension().agent.is_some();
    if !has_backups || !world.serves() || has_older_leader(world) || is_agent {
        return false;
    }

    // An epoch without a snapshot has nothing to prove, and its status says so.
    let may_have_snapshot = |seen: &Seen<_>| has_snapshot(&seen.value, &membership);
    state.is_proved.map_or_else(|| world.store.as_ref().is_none_or(may_have_snapshot), |is_proved| !is_proved)
}

fn has_snapshot(view: &crate::observe::StoreView, membership: &Membership) -> bool {
    view.verified_snapshots(membership).next().is_some()
}

/// Returns whether this node writes the backups only because gossip has lost the leader's e2d, which may still run.
pub(crate) fn stands_in_for_leader(world: &World) -> bool {
    safety::unsupervised_leader(world).is_some()
}

/// Returns whether the leader's node writes backups without checksums and branches.
fn has_older_leader(world: &World) -> bool {
    let mut leaders = world.peer_states().filter(|(_, peer)| peer.progress.is_some_and(|progress| progress.leads));
    let is_older = leaders.any(|(node, _)| world.peer_details(node).is_some_and(|details| !details.proves_backups));
    is_older && !backup::is_writer(world)
}

/// Returns when an audit last found a restore point without checksums, which a new snapshot replaces.
pub(crate) fn lacked_checksums_at(world: &World) -> Option<Moment> {
    state(world)?.lacked_checksums_at
}

/// Returns the revision of the last comparison, while the other members have yet to confirm the local one's data there.
pub(crate) fn unconfirmed_revision(world: &World) -> Option<Revision> {
    let state = state(world)?;
    let comparison = state.comparison.as_ref().filter(|_| health::voters(world).count() > 1)?;
    let revision = comparison.value.finding.revision().min(comparison.value.etcd);

    let is_confirmed = state.agreed.unwrap_or_default() >= revision;
    let has_timed_out = world.now.since(comparison.at) >= QUORUM_TIMEOUT;
    (state.is_outvoted || !(is_confirmed || has_timed_out)).then_some(revision)
}

/// Returns whether a graceful stop waits, because the last writes have no branch to go to yet.
pub(crate) fn delays_stop(world: &World) -> bool {
    let Some(state) = state(world) else { return copies::delays_stop(world) };

    let has_time = world.extension().stopping_since.is_some_and(|since| world.now.since(since) < MAX_STOP_DELAY);
    let is_failing = state.failure.is_some() || copies::check_error(world).is_some();
    let is_decided = may_write(world) || copies::is_outranked(world);
    let has_work = !is_live(world) || state.comparison.is_some();
    has_time && duty(world).is_some() && !stands_in_for_leader(world) && has_work && !is_decided && !is_failing
}

/// Describes the branch that follows a comparison. `snapshots` has the revisions of the live history's snapshots.
pub(crate) fn next_branch(
    world: &World,
    membership: &Membership,
    comparison: &BackupComparison,
    snapshots: impl Iterator<Item = Revision>,
) -> NewBranch {
    let BackupComparison { record, finding, etcd, highest_branch } = comparison;
    let live = live_in(world, record);
    let superseded = own(world).filter(|own| live.is_some_and(|live| live.id > *own));

    // The later branch is an idle copy's, or another member's that gossip could not reach.
    let has_same_keys = matches!(finding, Finding::Equal(_) | Finding::Empty);
    let has_no_writes = live.is_some_and(|live| live.parent == superseded && finding.revision() <= live.from);

    let live = live.map(|live| live.id);
    let (origin, parent, from, reached) = if superseded.is_some() && !has_same_keys {
        (Origin::Reclaimed, superseded, *etcd, *etcd)
    } else if superseded.is_some() && has_no_writes {
        // Skipping it discards no write. A copy's snapshot would make this cluster's disks look rolled back.
        (Origin::Continued, superseded, *etcd, Revision(0))
    } else if matches!(finding, Finding::Ambiguous(_)) {
        (Origin::Diverged, live, Revision(0), *etcd)
    } else if finding.is_contradiction() {
        // The histories may have parted anywhere before this. Their checksums keep earlier backups from being joined.
        let parted_by = finding.revision().min(*etcd);
        let base = snapshots.filter(|revision| *revision < parted_by).max();
        (Origin::Diverged, live, base.unwrap_or_default(), *etcd)
    } else {
        (Origin::Continued, live, finding.revision(), Revision(0))
    };

    let id = next_id(record, own(world).max(*highest_branch));
    let Membership { epoch, cluster, .. } = *membership;
    let mut branch =
        Branch { id, epoch, cluster, parent, from, origin, reached, began_at: 0, is_final: false, is_deleted: false };
    let mut branches = record.branches.clone();

    // The backups of an older release need a branch too, so that an operator can select them.
    if origin == Origin::Diverged && parent.is_none() {
        let unbranched = Branch { origin: Origin::Continued, reached: Revision(0), ..branch };
        branches = branches.with_branch(unbranched, Nonce(0));
        branch = Branch { id: unbranched.id.next(), parent: Some(unbranched.id), ..branch };
    }
    NewBranch { branch, record: branches, replaces: record.version.clone() }
}

/// Describes the write that puts back the record, if the store has lost it. A new branch continues this process's own.
pub(crate) fn replacement_record(world: &World) -> Option<NewBranch> {
    let state = state(world)?;
    let (record, stored) = (state.lost_record.clone()?, &state.record.as_ref()?.value);
    let own = *record.find(state.own?)?;

    let id = next_id(stored, record.all().last().map(|last| last.id));
    let branch = Branch { id, parent: Some(own.id), from: Revision(i64::MAX), origin: Origin::Continued, ..own };
    Some(NewBranch { branch, record, replaces: stored.version.clone() })
}

/// Returns whether a restore cannot tell which of the store's histories is live, so that an operator has to choose.
#[must_use]
pub(crate) fn is_record_missing(world: &World) -> bool {
    world.extension().lacks_branch_record
}

/// Describes the branch of an agent whose etcd continues the backups. It ends the branch of the previous writer.
#[must_use]
pub fn continuation(lineage: &Lineage, comparison: &BackupComparison) -> NewBranch {
    let BackupComparison { record, finding, highest_branch, .. } = comparison;
    let (epoch, cluster) = (lineage.epoch, lineage.cluster_id());

    let branch = Branch {
        id: next_id(record, *highest_branch),
        epoch,
        cluster,
        parent: record.branches.live(epoch, cluster).map(|live| live.id),
        from: finding.revision(),
        origin: Origin::Continued,
        reached: Revision(0),
        began_at: 0,
        is_final: false,
        is_deleted: false,
    };
    NewBranch { branch, record: record.branches.clone(), replaces: record.version.clone() }
}

/// `used` is the highest number that is known from elsewhere, because the store may have lost the record.
fn next_id(record: &StoredBranches, used: Option<BranchId>) -> BranchId {
    let recorded = record.branches.all().last().map(|last| last.id);
    recorded.max(used).unwrap_or(BranchId(0)).next()
}

/// Describes the branch that makes the history of an earlier one live again, so that the cluster can be restored to it.
#[must_use]
pub fn revival(record: &StoredBranches, revived: BranchId) -> Option<NewBranch> {
    let id = record.branches.all().last()?.id.next();
    let branch = Branch {
        id,
        parent: Some(revived),
        from: Revision(i64::MAX),
        origin: Origin::Reclaimed,
        reached: Revision(0),
        is_final: false,
        ..*record.branches.find(revived)?
    };
    Some(NewBranch { branch, record: record.branches.clone(), replaces: record.version.clone() })
}

/// How long a stopping member waits for the delta of another one, whose branch [covers](NewBranch::is_covered) its writes.
pub const PEER_UPLOAD_TIMEOUT: Duration = Duration::from_secs(3);
/// How often a stopping member starts again because another one's branch has cut off its snapshot.
pub const FINAL_BACKUP_RETRIES: u32 = 3;

/// Where a member whose etcd has stopped backs up its last writes.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FinalBranch {
    /// Its cluster's branch, or none if the epoch has none.
    Existing(Option<BranchId>),
    /// A branch that it has to begin.
    New(Box<NewBranch>),
    /// Nowhere, because the live backups are of another history.
    OtherHistory,
}

/// Returns the branch of a stopped member, if it can tell without comparing its database with the backups.
#[must_use]
pub fn known_final_branch(world: &World, record: &StoredBranches) -> Option<FinalBranch> {
    let (live, own) = (live_in(world, record).map(|live| live.id), own(world));
    let is_superseded = own.is_some() && live > own;
    let may_be_copy = has_lost_to_writer(world, record) && !copies::is_original(world);
    if may_be_copy || (is_superseded && copies::is_outranked(world)) {
        return Some(FinalBranch::OtherHistory);
    }

    let is_trusted = own.is_some() && !is_superseded && state(world)?.is_proved != Some(false);
    is_trusted.then_some(FinalBranch::Existing(own))
}

/// Returns whether a stopped member can be behind the backups of its own history. It then compares its latest revision
/// with the backups of that revision, and not with the last ones.
#[must_use]
pub fn may_lag(world: &World) -> bool {
    let is_contradicted = |seen: &Seen<BackupComparison>| seen.value.finding.is_contradiction();
    let comparison = state(world).and_then(|state| state.comparison.as_ref());
    health::voters(world).count() > 1 && !comparison.is_some_and(is_contradicted)
}

/// Returns the branch of a stopped member whose database has been compared with the backups.
///
/// A stopped member discards no history, because no other member can confirm its data.
#[must_use]
pub fn final_branch(world: &World, membership: &Membership, comparison: &BackupComparison) -> FinalBranch {
    let live = live_in(world, &comparison.record).map(|live| live.id);
    let mut new = next_branch(world, membership, comparison, std::iter::empty());

    // The backups of an older release cannot show whether a member only lags.
    let is_behind = matches!(comparison.finding, Finding::Ahead(_)) && may_lag(world);
    let has_nothing_to_add = comparison.etcd <= comparison.finding.revision();
    match new.branch.origin {
        Origin::Diverged if is_behind => FinalBranch::Existing(live),
        Origin::Diverged => FinalBranch::OtherHistory,
        Origin::Reclaimed if !copies::is_original(world) => FinalBranch::OtherHistory,
        Origin::Continued if live.is_none() || live == own(world) || has_nothing_to_add => FinalBranch::Existing(live),
        Origin::Continued | Origin::Reclaimed => {
            // Another stopping member may begin a branch before this one's delta has arrived.
            new.branch.reached = comparison.etcd;
            new.branch.is_final = true;
            FinalBranch::New(Box::new(new))
        }
    }
}
