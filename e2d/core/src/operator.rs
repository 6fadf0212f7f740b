//! Validates operator requests with the same safety checks as automatic actions.
//!
//! A request counts as evidence but waives no guarantee: an unsafe one is refused with a reason (S4, S5, S21). A hold
//! does not block operator requests.

pub mod abandoned;
pub mod resize;
pub mod upgrade;

use crate::base::code::Code;
use crate::base::id::{Epoch, MemberId, Nonce, Revision, SnapshotId};
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::safety::{self, Evidence, Removable};
use crate::observe::{DataDir, Gate, Member, StoreView, Version, World};
use crate::protocol::query::{challenge, health, loss, member_list, membership, nonces, restore_point, store};
use crate::protocol::step::maintenance;
use crate::state::auth::AuthVeto;
use crate::state::epoch_end::{AfterPause, EpochEndRequest, MAX_REQUESTER_CHARS};
use crate::state::lineage::{Lineage, LineageState, Source};
use crate::state::local_state::Phase;
use crate::state::rollout::Condition;
use std::time::Duration;

#[doc(hidden)]
pub use crate::compat::operator::*;

/// Why a request was refused. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RequestRefusedError {
    #[error("{}", not_leader_message(leader.as_ref()))]
    NotLeading {
        /// The leader's ID and name, if known.
        leader: Option<(MemberId, String)>,
    },
    #[error("{0} is not a member of this cluster")]
    NoMember(MemberId),
    #[error("cannot transfer leadership: this cluster has no other voter")]
    NoHeir,
    /// No other voter is reachable; a retry may succeed.
    #[error("cannot transfer leadership: no other voter is reachable")]
    HeirsAway,
    #[error("no backup store is configured; set --snapshot-url on all nodes and restart them")]
    NoStore,
    /// The store does not show this cluster's epoch as the current one (S16).
    #[error("the current epoch in the backup store is not this cluster's; refusing to write to it")]
    NotCurrent,
    /// The backup store has not been read recently enough for a cluster-wide request.
    #[error("the backup store is still being read; retry in a moment")]
    NotLooked,
    #[error("the cluster has quorum; there is nothing to recover")]
    Serves,
    #[error(
        "cannot pause without quorum, because the latest writes may be unreachable; start the missing \
                 members or run `e2d recover`"
    )]
    NoQuorum,
    /// The epoch's state does not allow the request.
    #[error("epoch {epoch} is {state}")]
    Stands { epoch: Epoch, state: LineageState },
    #[error("snapshot {0} is not in the backup store, or this node cannot open it; see `e2d snapshot list`")]
    NoArchive(SnapshotId),
    /// The listed members are unreachable, and may return with newer data.
    #[error("members are unreachable but not confirmed lost: {}; if they are permanently lost, pass --lost \
                 MEMBER for each", .0.join(", "))]
    Missing(Vec<String>),
    /// Like `Missing`, but the backup store has no lineage object that could fence the unreachable members.
    #[error("members are unreachable but not confirmed lost: {}; they do not use this backup store and cannot \
                 be fenced, so start an empty node at the address of each", .0.join(", "))]
    Unreached(Vec<String>),
    /// A condition that would also block an automatic action.
    #[error("{0}")]
    Unsafe(Reason),
    #[error(transparent)]
    Resize(#[from] crate::protocol::resize::ResizeError),
    /// A discard was requested, but this node keeps no data that is waiting for an operator.
    #[error("this node reports neither RestoreAbandoned nor FencedWithWrites, so its data stays; see `e2d status`")]
    NotAbandoned,
    #[error(
        "snapshot {snapshot} is not verified, or its deltas do not reach revision {revision}; run `e2d \
                 snapshot verify`, or choose another backup with `e2d restore --cluster`"
    )]
    Unrestorable { snapshot: SnapshotId, revision: Revision },
}

impl RequestRefusedError {
    #[must_use]
    pub fn code(&self) -> Code {
        match self {
            Self::NotLeading { leader: Some(_) } => Code::NotLeader,
            Self::NotLeading { leader: None } => Code::NoLeader,
            Self::NoMember(_) => Code::MemberNotFound,
            Self::NoHeir | Self::HeirsAway => Code::NoTransferTarget,
            Self::NoStore => Code::StoreNotConfigured,
            Self::NotCurrent => Code::LineageMismatch,
            Self::NotLooked => Code::StorePending,
            Self::Serves | Self::NotAbandoned => Code::RecoveryNotNeeded,
            Self::NoQuorum => Code::QuorumLost,
            Self::Stands { state, .. } => state.code(),
            Self::NoArchive(_) => Code::SnapshotNotFound,
            Self::Unrestorable { .. } => Code::NoSnapshot,
            Self::Missing(_) | Self::Unreached(_) => Code::MemberLossUnconfirmed,
            Self::Unsafe(reason) => reason.code(),
            Self::Resize(refusal) => refusal.code(),
        }
    }
}

fn not_leader_message(leader: Option<&(MemberId, String)>) -> String {
    match leader {
        Some((member, name)) => format!("this node is not the leader; run the command on {name} (member {member})"),
        None => "no leader: the cluster has lost quorum or is holding an election".to_owned(),
    }
}

/// Returns the members if the local etcd is the leader and open to clients.
fn require_leader(world: &World) -> Result<&[Member], RequestRefusedError> {
    if world.runs() == Some(Gate::Gated) {
        return Err(RequestRefusedError::Unsafe(Reason::Settling));
    }

    match world.members() {
        Some(members) if world.leads() => Ok(members),
        _ => Err(not_leading(world)),
    }
}

/// A leader whose observations are stale, as just after a membership change, must not refer the operator to itself.
fn not_leading(world: &World) -> RequestRefusedError {
    let own = world.state.place.map(|membership| membership.member);
    let leader = leader(world).filter(|(member, _)| Some(*member) != own);
    RequestRefusedError::NotLeading { leader }
}

/// Returns the leader's ID and name according to the local etcd.
#[must_use]
pub fn leader(world: &World) -> Option<(MemberId, String)> {
    let id = world.status()?.leader?;
    let name = world.members().unwrap_or_default().iter().find(|member| member.id == id);
    Some((id, name.map_or_default(|member| member.name.clone())))
}

/// Checks whether a member may be removed at the request of the operator `by`.
pub fn remove(world: &World, member: MemberId, by: &str) -> Result<Evidence<Removable>, RequestRefusedError> {
    let members = require_leader(world)?;
    let listed = members.iter().find(|listed| listed.id == member).ok_or(RequestRefusedError::NoMember(member))?;
    safety::prove_declared_lost(world, members, listed, by).map_err(RequestRefusedError::Unsafe)
}

/// Plans a member's defragmentation if quorum survives it.
pub fn defragment(world: &World, member: MemberId) -> Result<Action, RequestRefusedError> {
    let members = require_leader(world)?;
    let listed = members.iter().find(|listed| listed.id == member).ok_or(RequestRefusedError::NoMember(member))?;

    // The other obstacles may clear by themselves, so they must not hide this one.
    maintenance::check_disk_space(world, listed).map_err(RequestRefusedError::Unsafe)?;
    maintenance::defragment(world, members, listed, true).map_err(RequestRefusedError::Unsafe)
}

/// Returns whether [`defragment`] refuses `member` because its disk is too full.
#[must_use]
pub fn lacks_space_to_defragment(world: &World, member: MemberId) -> bool {
    let mut members = world.members().into_iter().flatten();
    members.any(|listed| listed.id == member && maintenance::lacks_disk_space(world, listed))
}

/// Checks whether this node may take a snapshot now.
pub fn check_snapshot(world: &World) -> Result<(), RequestRefusedError> {
    if !world.policy.has_store {
        return Err(RequestRefusedError::NoStore);
    }
    require_leader(world)?;

    let error = world.trouble.as_ref().map(|seen| Reason::from(&seen.value));
    let view = world.store_view().ok_or_else(|| RequestRefusedError::Unsafe(error.unwrap_or(Reason::StoreNotSeen)))?;

    let ours = world.state.place.map(|membership| (membership.lineage, membership.claim));
    let stored = view.lineage.as_ref().map(|(stored, _)| (stored.lineage, stored.claim.nonce));
    if stored.is_some() && stored == ours { Ok(()) } else { Err(RequestRefusedError::NotCurrent) }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestKind {
    /// Stop all members and take a final snapshot.
    Pause,
    /// Resume a paused or pausing cluster.
    Resume,
    /// Recover from quorum loss using the latest surviving data.
    Recover,
    Restore {
        archive: SnapshotId,
        /// The revision to replay deltas to; `None` replays all.
        revision: Option<Revision>,
    },
}

/// The maximum age of the backup store poll that a request is validated against. An older poll may list snapshots that
/// have been deleted.
const MAX_READ_AGE: Duration = Duration::from_secs(5);

/// Validates an operator's pause, resume, recovery or restore, and returns the conditional write that adds it to the
/// lineage object. All nodes execute the request once they read it there.
///
/// `lost` are the members that the operator `by` declares permanently lost.
pub fn request_epoch_end(
    world: &World,
    kind: RequestKind,
    lost: &[MemberId],
    by: &str,
) -> Result<Action, RequestRefusedError> {
    if !world.policy.has_store {
        return Err(RequestRefusedError::NoStore);
    }
    let (stored, version) = current_lineage(world, kind)?;
    check_lineage_is_current(world, stored)?;

    // Members that an earlier request declared lost stay lost.
    let lost = all_declared_lost(stored, lost)?;
    let has_quorum = world.serves() || world.peer_states().any(|(_, peer_state)| peer_state.serves());
    let next = step_after_pause(world, stored, kind, has_quorum)?;

    if !has_quorum {
        check_unreachable_members(world, stored, version, &lost)?;
    }

    // If this node is in an isolated copy of the cluster's network, the request would stop or change the real cluster.
    // While members may be serving, those that seem replaced get time to answer through the backup store. In the other
    // states, only a sign of life that has already arrived refuses the request.
    if matches!(stored.state, LineageState::Live | LineageState::Pausing) {
        challenge::confirm(world, stored, &lost).map_err(RequestRefusedError::Unsafe)?;
    } else if let Some(reason) = challenge::refutation(world, stored, &lost) {
        return Err(RequestRefusedError::Unsafe(reason));
    }

    let by = by.chars().take(MAX_REQUESTER_CHARS).collect();
    let lineage = with_request(world, stored, EpochEndRequest { next, lost, by, automatic: false });
    Ok(Action::WriteLineage { replaces: version.cloned(), lineage: Box::new(lineage) })
}

/// Checks that `stored` is of this member's lineage, was read recently, and is not older than the saved copy.
fn check_lineage_is_current(world: &World, stored: &Lineage) -> Result<(), RequestRefusedError> {
    if let Some(membership) = world.state.place {
        let has_lineage = world.state.phase != Phase::Empty && !membership::lacks_lineage(&membership);
        if has_lineage && membership.lineage != stored.lineage {
            return Err(RequestRefusedError::NotCurrent);
        }
    }

    let knows_newer_copy = world.lineage().is_some_and(|known| known.is_newer_than(stored));
    if is_store_poll_stale(world) || knows_newer_copy {
        return Err(RequestRefusedError::NotLooked);
    }
    Ok(())
}

fn is_store_poll_stale(world: &World) -> bool {
    world.store.as_ref().is_none_or(|seen| world.now.since(seen.at) > MAX_READ_AGE)
}

/// Merges `lost`, which must be stored members, with those that an earlier request declared lost.
fn all_declared_lost(stored: &Lineage, lost: &[MemberId]) -> Result<Vec<MemberId>, RequestRefusedError> {
    let is_member = |id: MemberId| stored.members.iter().any(|member| member.member == id);
    if let Some(unknown) = lost.iter().find(|id| !is_member(**id)) {
        return Err(RequestRefusedError::NoMember(*unknown));
    }

    let mut all = [challenge::declared_lost(stored), lost].concat();
    all.sort_unstable();
    all.dedup();
    Ok(all)
}

/// Returns what the cluster does once it has paused, or refuses a request that the epoch's state does not allow.
fn step_after_pause(
    world: &World,
    stored: &Lineage,
    kind: RequestKind,
    has_quorum: bool,
) -> Result<AfterPause, RequestRefusedError> {
    use LineageState::{Live, Paused, Pausing};

    match (kind, stored.state) {
        (RequestKind::Pause, Live) if !has_quorum => Err(RequestRefusedError::NoQuorum),
        (RequestKind::Pause, Live | Pausing) => Ok(AfterPause::Rest),

        (RequestKind::Recover, Live) if has_quorum => Err(RequestRefusedError::Serves),
        (RequestKind::Recover, Live | Pausing | Paused) | (RequestKind::Resume, Pausing | Paused) => {
            Ok(AfterPause::GoOn)
        }

        (RequestKind::Restore { archive, revision }, _) => {
            restore_source(world, stored, archive, revision).map(AfterPause::Restore)
        }

        (RequestKind::Pause | RequestKind::Resume | RequestKind::Recover, state) => {
            Err(RequestRefusedError::Stands { epoch: stored.epoch, state })
        }
    }
}

/// Refuses an operator's request, such as a recovery or restore, while an unreachable member may still be running or
/// have newer data. Called only when the cluster has no quorum.
///
/// Every member in `lineage` must be reachable with its data, be proved gone, or be in `declared_lost` (`--lost`).
/// `stored_version` is `None` if the backup store has no lineage object, in which case `--lost` is not accepted. The
/// error lists the members that are unaccounted for.
fn check_unreachable_members(
    world: &World,
    lineage: &Lineage,
    stored_version: Option<&Version>,
    declared_lost: &[MemberId],
) -> Result<(), RequestRefusedError> {
    let needs_check = match lineage.state {
        LineageState::Live => true,
        // An earlier request is already stopping the members. Check again only if this node reaches none of them,
        // because it may then be in an isolated copy of the cluster's network.
        LineageState::Pausing => !lineage.members.iter().any(|member| loss::survives(world, lineage, member)),
        // The epoch serves no clients in these states.
        LineageState::Forming | LineageState::Paused => false,
    };
    if !needs_check {
        return Ok(());
    }

    // A member that is wrongly declared lost stops when it reads the request in the lineage object. If this store has
    // no such object, the member may be using another store, and would never stop.
    let can_fence = stored_version.is_some();
    let mut unaccounted = Vec::new();
    for member in &lineage.members {
        let will_be_fenced = can_fence && declared_lost.contains(&member.member);
        let is_unreachable_without_proof = loss::is_unconfirmed(world, lineage, member);
        if is_unreachable_without_proof && !will_be_fenced {
            unaccounted.push(format!("{} at {}", member.member, member.peer_url));
        }
    }

    if unaccounted.is_empty() {
        Ok(())
    } else if can_fence {
        // The operator can repeat the request with `--lost` for these members.
        Err(RequestRefusedError::Missing(unaccounted))
    } else {
        // Only proof will do: the operator must start an empty node at each member's address.
        Err(RequestRefusedError::Unreached(unaccounted))
    }
}

/// Builds the lineage object that carries `request`. A live epoch starts pausing, with etcd's latest member list.
fn with_request(world: &World, stored: &Lineage, request: EpochEndRequest) -> Lineage {
    let is_live = stored.state == LineageState::Live;
    let state = if is_live { LineageState::Pausing } else { stored.state };

    let matches_saved_copy = world.lineage().is_some_and(|known| known.nonce == stored.nonce);
    let members = match world.members() {
        Some(members) if is_live && matches_saved_copy => member_list::build(world, members),
        _ => stored.members.clone(),
    };

    let (nonce, _) = nonces(world);
    Lineage { state, members, ending: Some(request), ..stored.next(Nonce(nonce)) }
}

/// Returns the lineage object that a request modifies, and the version to replace.
fn current_lineage(world: &World, kind: RequestKind) -> Result<(&Lineage, Option<&Version>), RequestRefusedError> {
    let stored = world.stored_lineage();
    if let Some(known) = lineage_to_rewrite(world, kind) {
        return Ok((known, stored.map(|(_, version)| version)));
    }

    match stored {
        Some((lineage, version)) => Ok((lineage, Some(version))),
        None => Err(RequestRefusedError::Unsafe(store::wait_reason(world))),
    }
}

/// Returns this node's saved copy of the lineage object, if a resume or recovery should write it back because the
/// object in the backup store was deleted or rolled back.
///
/// The leader normally repairs the object, but a cluster that is paused or has no quorum has no leader. `None` means
/// that the request must use whatever the store has.
fn lineage_to_rewrite(world: &World, kind: RequestKind) -> Option<&Lineage> {
    let saved = world.lineage()?;
    let request_may_rewrite = match kind {
        RequestKind::Resume => matches!(saved.state, LineageState::Pausing | LineageState::Paused),
        RequestKind::Recover => saved.state == LineageState::Live,
        RequestKind::Pause | RequestKind::Restore { .. } => false,
    };
    if !request_may_rewrite {
        return None;
    }

    // If the read is merely stale, the conditional write fails.
    let view = world.store_view()?;
    let needs_rewrite = match &view.lineage {
        Some((stored, _)) => saved.is_newer_than(stored),
        // Never take over a store that has another cluster's snapshots.
        None => view.foreign_snapshot(saved.lineage).is_none(),
    };

    // Later snapshots would show that the saved copy is itself outdated.
    if !needs_rewrite || has_cluster_continued(view, saved) {
        return None;
    }

    // A pause that this node missed may have saved newer data.
    if kind == RequestKind::Recover && has_newer_final_snapshot(world, view, saved) {
        return None;
    }
    Some(saved)
}

/// Returns whether a snapshot past the pinned revision, or of a later epoch, shows that the cluster continued without
/// this node.
fn has_cluster_continued(view: &StoreView, known: &Lineage) -> bool {
    let known_end = match known.pinned {
        Some(pinned) => (pinned.epoch, pinned.revision),
        None => (known.epoch, Revision(i64::MAX)),
    };

    let ours = view.archives.iter().filter(|snapshot| snapshot.lineage == known.lineage && !snapshot.sealed);
    let readable = ours.map(|snapshot| (snapshot.epoch, snapshot.revision));
    let unreadable = view.closed.iter().map(|snapshot| (snapshot.epoch, snapshot.revision));
    readable.chain(unreadable).any(|position| position > known_end)
}

/// Returns whether the store has a final snapshot that is ahead of the local raft log.
fn has_newer_final_snapshot(world: &World, view: &StoreView, known: &Lineage) -> bool {
    let log_end = match &world.data {
        Some(DataDir::Member(data)) => (known.epoch, data.last_term, data.index),
        _ => (known.epoch, 0, 0),
    };

    let mut sealed = view.archives.iter().filter(|snapshot| snapshot.lineage == known.lineage && snapshot.sealed);
    sealed.any(|snapshot| (snapshot.epoch, snapshot.term, snapshot.index) > log_end)
}

/// Returns the restore point for a requested snapshot, provided that it is in the store and the cluster can restore it.
///
/// `revision` is how far to replay deltas on top of the snapshot; `None` replays all of them.
fn restore_source(
    world: &World,
    stored: &Lineage,
    snapshot: SnapshotId,
    revision: Option<Revision>,
) -> Result<Source, RequestRefusedError> {
    let view = world.store_view().ok_or(RequestRefusedError::NoArchive(snapshot))?;
    let info = view.archives.iter().find(|listed| listed.lineage == stored.lineage && listed.id == snapshot);
    let info = info.ok_or(RequestRefusedError::NoArchive(snapshot))?;

    // Without this check, the cluster would stop for a restore that cannot run. `AuthVeto::Rollback` is left to the
    // caller, because an operator can override it.
    if let Some(veto @ AuthVeto::NoCredentials) = view.auth.veto(snapshot, info.epoch) {
        return Err(RequestRefusedError::Unsafe(Reason::SnapshotAuth(snapshot, veto)));
    }

    // etcd cannot restore a snapshot from a newer minor version. A cluster that still serves can be upgraded first.
    let cluster_release = stored.etcd.as_ref().map(|target| target.for_restore().version);
    if world.serves()
        && let Some(running) = cluster_release
        && let Some(minor) = info.etcd_minor
        && minor > running.minor
    {
        let message = format!(
            "snapshot {snapshot} was taken by etcd 3.{minor}, and etcd {running} cannot restore it; \
             run `e2d upgrade 3.{minor} --yes` first"
        );
        let condition = Condition::new(Code::EtcdVersionIncompatible, message);
        return Err(RequestRefusedError::Unsafe(Reason::Upgrade(condition)));
    }

    // The caller has checked that deltas reach an explicit revision.
    let revision = revision.unwrap_or(info.reaches).max(info.revision);

    // The restore raises etcd's revision by this much, so that clients never see it decrease (S9).
    let bump = restore_point::bump(world, stored, info.epoch, revision);
    Ok(Source { archive: snapshot, epoch: info.epoch, revision, bump })
}

/// Chooses the voter to transfer leadership to: the reachable one with the highest raft index.
pub fn choose_transfer_target(world: &World) -> Result<MemberId, RequestRefusedError> {
    // Unlike `require_leader`, this accepts a gated leader, which also transfers leadership when it stops.
    let members = match world.members() {
        Some(members) if world.leads() => members,
        _ => return Err(not_leading(world)),
    };

    let me = world.state.place.map(|membership| membership.member);
    let has_other_voters = members.iter().any(|member| Some(member.id) != me && !member.learner);
    match health::transfer_target(world, members) {
        Some(target) => Ok(target),
        None if has_other_voters => Err(RequestRefusedError::HeirsAway),
        None => Err(RequestRefusedError::NoHeir),
    }
}
