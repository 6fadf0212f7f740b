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
use crate::observe::{DataDir, Gate, Member, Version, World};
use crate::protocol::query::{challenge, health, loss, member_list, membership, nonces, restore_point, store};
use crate::protocol::step::maintenance;
use crate::state::auth::AuthVeto;
use crate::state::epoch_end::{AfterPause, EpochEndRequest, MAX_REQUESTER_CHARS};
use crate::state::lineage::{Lineage, LineageState, Source, StoredMember};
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
    let members = world.members();
    if let Some(members) = members.filter(|_| world.leads()) {
        return Ok(members);
    }
    Err(RequestRefusedError::NotLeading { leader: leader(world) })
}

/// Returns the leader's ID and name according to the local etcd.
#[must_use]
pub fn leader(world: &World) -> Option<(MemberId, String)> {
    let id = world.status()?.leader?;
    let name = world.members().unwrap_or_default().iter().find(|member| member.id == id);
    Some((id, name.map(|member| member.name.clone()).unwrap_or_default()))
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
    maintenance::defragment(world, members, listed, true).map_err(RequestRefusedError::Unsafe)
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

/// Plans the lineage write that makes all nodes execute a request. `lost` are the members that the operator `by`
/// declares permanently lost.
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
    let membership = world
        .state
        .place
        .filter(|membership| world.state.phase != Phase::Empty && !membership::lacks_lineage(membership));
    if membership.is_some_and(|membership| membership.lineage != stored.lineage) {
        return Err(RequestRefusedError::NotCurrent);
    }
    let is_old = world.store.as_ref().is_none_or(|seen| world.now.since(seen.at) > MAX_READ_AGE);
    if is_old || world.lineage().is_some_and(|known| known.is_newer_than(stored)) {
        return Err(RequestRefusedError::NotLooked);
    }
    if let Some(unknown) = lost.iter().find(|id| !stored.members.iter().any(|member| member.member == **id)) {
        return Err(RequestRefusedError::NoMember(*unknown));
    }
    let (epoch, state) = (stored.epoch, stored.state);
    let serves = world.serves() || world.peer_states().any(|(_, peer_state)| peer_state.serves());
    let next = match (state, kind) {
        (LineageState::Live, RequestKind::Pause) if !serves => return Err(RequestRefusedError::NoQuorum),
        (LineageState::Live | LineageState::Pausing, RequestKind::Pause) => AfterPause::Rest,
        (LineageState::Live, RequestKind::Recover) if serves => return Err(RequestRefusedError::Serves),
        (LineageState::Live, RequestKind::Recover)
        | (LineageState::Pausing | LineageState::Paused, RequestKind::Resume | RequestKind::Recover) => {
            AfterPause::GoOn
        }
        (_, RequestKind::Restore { archive, revision }) => {
            AfterPause::Restore(restore_source(world, stored, archive, revision)?)
        }
        (_, RequestKind::Pause | RequestKind::Resume | RequestKind::Recover) => {
            return Err(RequestRefusedError::Stands { epoch, state });
        }
    };
    let mut lost = [challenge::declared_lost(stored), lost].concat();
    lost.sort_unstable();
    lost.dedup();
    // A node that reaches no member of a pausing epoch may be in a copy of its network.
    let is_isolated =
        state == LineageState::Pausing && !stored.members.iter().any(|member| loss::survives(world, stored, member));
    if (state == LineageState::Live || is_isolated) && !serves {
        let is_missing = |member: &&StoredMember| {
            // A member declared lost stops as soon as it reads the lineage object.
            let is_declared = version.is_some() && lost.contains(&member.member);
            !is_declared && loss::is_unconfirmed(world, stored, member)
        };
        let missing = stored.members.iter().filter(is_missing);
        let missing: Vec<String> = missing.map(|member| format!("{} at {}", member.member, member.peer_url)).collect();
        if !missing.is_empty() {
            return Err(if version.is_some() {
                RequestRefusedError::Missing(missing)
            } else {
                RequestRefusedError::Unreached(missing)
            });
        }
    }
    // If this node is in an isolated copy of the cluster's network, the request would stop or change the real cluster.
    if matches!(state, LineageState::Live | LineageState::Pausing) {
        challenge::confirm(world, stored, &lost).map_err(RequestRefusedError::Unsafe)?;
    } else if let Some(reason) = challenge::refutation(world, stored, &lost) {
        return Err(RequestRefusedError::Unsafe(reason));
    }
    let listed = world
        .members()
        .filter(|_| state == LineageState::Live && world.lineage().is_some_and(|known| known.nonce == stored.nonce));
    let (nonce, _) = nonces(world);
    let lineage = Lineage {
        state: if state == LineageState::Live { LineageState::Pausing } else { state },
        members: listed.map_or_else(|| stored.members.clone(), |members| member_list::build(world, members)),
        ending: Some(EpochEndRequest {
            next,
            lost,
            by: by.chars().take(MAX_REQUESTER_CHARS).collect(),
            automatic: false,
        }),
        ..stored.next(Nonce(nonce))
    };
    Ok(Action::WriteLineage { replaces: version.cloned(), lineage: Box::new(lineage) })
}

/// Returns the lineage object that a request modifies, and the version to replace.
fn current_lineage(world: &World, kind: RequestKind) -> Result<(&Lineage, Option<&Version>), RequestRefusedError> {
    let stored = world.stored_lineage().map(|(stored, version)| (stored, Some(version)));
    match lineage_to_rewrite(world, kind) {
        Some(known) => Ok((known, stored.and_then(|(_, version)| version))),
        None => stored.ok_or_else(|| RequestRefusedError::Unsafe(store::wait_reason(world))),
    }
}

/// Returns the local copy of a lineage object that is missing or outdated in the store. While the cluster is paused or
/// has no quorum, only an operator request rewrites it.
fn lineage_to_rewrite(world: &World, kind: RequestKind) -> Option<&Lineage> {
    let known = world.lineage().filter(|known| match kind {
        RequestKind::Resume => matches!(known.state, LineageState::Pausing | LineageState::Paused),
        RequestKind::Recover => known.state == LineageState::Live,
        RequestKind::Pause | RequestKind::Restore { .. } => false,
    })?;
    let view = world.store_view()?;
    let is_lost = match &view.lineage {
        Some((stored, _)) => known.is_newer_than(stored),
        None => view.foreign_snapshot(known.lineage).is_none(),
    };
    // A stored snapshot past this position shows that the cluster continued without this node.
    let kept = known.pinned.map_or((known.epoch, Revision(i64::MAX)), |pinned| (pinned.epoch, pinned.revision));
    let ours = view.archives.iter().filter(|snapshot| snapshot.lineage == known.lineage && !snapshot.sealed);
    let unreadable = view.closed.iter().map(|snapshot| (snapshot.epoch, snapshot.revision));
    let is_superseded =
        ours.map(|snapshot| (snapshot.epoch, snapshot.revision)).chain(unreadable).any(|stored| stored > kept);
    // A pause that this node missed may have saved newer data.
    let log = match &world.data {
        Some(DataDir::Member(data)) => (known.epoch, data.last_term, data.index),
        _ => (known.epoch, 0, 0),
    };
    let mut sealed = view.archives.iter().filter(|snapshot| snapshot.lineage == known.lineage && snapshot.sealed);
    let was_paused =
        kind == RequestKind::Recover && sealed.any(|snapshot| (snapshot.epoch, snapshot.term, snapshot.index) > log);
    // If the read is merely stale, the conditional write fails.
    (is_lost && !is_superseded && !was_paused).then_some(known)
}

fn restore_source(
    world: &World,
    stored: &Lineage,
    snapshot: SnapshotId,
    revision: Option<Revision>,
) -> Result<Source, RequestRefusedError> {
    let snapshots = world.store_view().into_iter().flat_map(|view| &view.archives);
    let found = snapshots.filter(|seen| seen.lineage == stored.lineage).find(|seen| seen.id == snapshot);
    let found = found.ok_or(RequestRefusedError::NoArchive(snapshot))?;
    // Without this check, the cluster would stop for a restore that cannot run. The caller handles the other auth veto,
    // which an operator can override.
    if let Some(veto @ AuthVeto::NoCredentials) =
        world.store_view().and_then(|view| view.auth.veto(snapshot, found.epoch))
    {
        return Err(RequestRefusedError::Unsafe(Reason::SnapshotAuth(snapshot, veto)));
    }
    let running = stored.etcd.as_ref().map(|target| target.for_restore().version).filter(|_| world.serves());
    if let Some((minor, running)) = found.etcd_minor.zip(running).filter(|(minor, of)| *minor > of.minor) {
        let message = format!(
            "snapshot {snapshot} was taken by etcd 3.{minor}, and etcd {running} cannot restore it; \
             run `e2d upgrade 3.{minor} --yes` first"
        );
        return Err(RequestRefusedError::Unsafe(Reason::Upgrade(Condition::new(
            Code::EtcdVersionIncompatible,
            message,
        ))));
    }
    // The caller has checked that deltas reach an explicit revision.
    let revision = revision.unwrap_or(found.reaches).max(found.revision);
    Ok(Source {
        archive: snapshot,
        epoch: found.epoch,
        revision,
        bump: restore_point::bump(world, stored, found.epoch, revision),
    })
}

/// Chooses the voter to transfer leadership to: the reachable one with the highest raft index.
pub fn choose_transfer_target(world: &World) -> Result<MemberId, RequestRefusedError> {
    // Unlike `require_leader`, this accepts a gated leader, which also transfers leadership when it stops.
    let Some(members) = world.members().filter(|_| world.leads()) else {
        return Err(RequestRefusedError::NotLeading { leader: leader(world) });
    };
    let me = world.state.place.map(|membership| membership.member);
    let has_others = members.iter().any(|member| Some(member.id) != me && !member.learner);
    health::transfer_target(world, members).ok_or(if has_others {
        RequestRefusedError::HeirsAway
    } else {
        RequestRefusedError::NoHeir
    })
}
