//! Validates operator requests with the same safety checks as automatic actions.
//!
//! A request counts as evidence but waives no guarantee: an unsafe one is refused with a reason (S4, S5, S21). A hold
//! does not block operator requests.

pub mod abandoned;
pub mod resize;
pub mod upgrade;

use crate::action::Action;
use crate::auth::AuthVeto;
use crate::code::Code;
use crate::ending::{Ending, MAX_BY, Next};
use crate::id::{ArchiveId, Epoch, MemberId, Nonce, Revision};
use crate::lineage::{Lineage, LineageState, Recorded, Source};
use crate::memory::Phase;
use crate::observe::{DataDir, Gate, Member, Version, World};
use crate::query::{challenge, health, loss, member_list, membership, nonces, restore_point, store};
use crate::reason::Reason;
use crate::rollout::Condition;
use crate::safety::{self, Death, Evidence};
use crate::step::maintenance;
use std::time::Duration;

/// Why a request was refused. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refused {
    /// This node is not the leader.
    #[error("{}", elsewhere(leader.as_ref()))]
    NotLeading {
        /// The leader's ID and name, if known.
        leader: Option<(MemberId, String)>,
    },
    /// The cluster has no such member.
    #[error("{0} is not a member of this cluster")]
    NoMember(MemberId),
    /// There is no other voter to transfer leadership to.
    #[error("cannot transfer leadership: this cluster has no other voter")]
    NoHeir,
    /// No other voter is reachable; a retry may succeed.
    #[error("cannot transfer leadership: no other voter is reachable")]
    HeirsAway,
    /// No backup store is configured.
    #[error("no backup store is configured; set --snapshot-url on all nodes and restart them")]
    NoStore,
    /// The store does not show this cluster's epoch as the current one (S16).
    #[error("the current epoch in the backup store is not this cluster's; refusing to write to it")]
    NotCurrent,
    /// A cluster-wide request needs a fresh read of the store.
    #[error("the backup store is still being read; retry in a moment")]
    NotLooked,
    /// There is nothing to recover.
    #[error("the cluster has quorum; there is nothing to recover")]
    Serves,
    /// A pause needs a quorum.
    #[error(
        "cannot pause without quorum, because the latest writes may be unreachable; start the missing \
                 members or run `e2d recover`"
    )]
    NoQuorum,
    /// The epoch's state does not allow the request.
    #[error("epoch {epoch} is {state}")]
    Stands { epoch: Epoch, state: LineageState },
    /// This node knows no such snapshot.
    #[error("snapshot {0} is not in the backup store, or this node cannot open it; see `e2d snapshot list`")]
    NoArchive(ArchiveId),
    /// These unreachable members may return with newer data.
    #[error("members are unreachable but not confirmed lost: {}; if they are permanently lost, pass --lost \
                 MEMBER for each", .0.join(", "))]
    Missing(Vec<String>),
    /// Like `Missing`, but the store has no lineage object that could fence them.
    #[error("members are unreachable but not confirmed lost: {}; they do not use this backup store and cannot \
                 be fenced, so start an empty node at the address of each", .0.join(", "))]
    Unreached(Vec<String>),
    /// A condition that would also block an automatic action.
    #[error("{0}")]
    Unsafe(Reason),
    /// A precondition of a resize or drain.
    #[error(transparent)]
    Resize(#[from] crate::resize::Refusal),
    /// The local data neither blocks an abandoned restore nor is kept after fencing.
    #[error("this node reports neither RestoreAbandoned nor FencedWithWrites, so its data stays; see `e2d status`")]
    NotAbandoned,
    /// The backup that would replace the local data may not be restorable.
    #[error(
        "snapshot {snapshot} is not verified, or its deltas do not reach revision {revision}; run `e2d \
                 snapshot verify`, or choose another backup with `e2d restore --cluster`"
    )]
    Unrestorable {
        snapshot: ArchiveId,
        /// The revision to restore.
        revision: Revision,
    },
}

impl Refused {
    /// Returns the stable reason code.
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

fn elsewhere(leader: Option<&(MemberId, String)>) -> String {
    match leader {
        Some((member, name)) => format!("this node is not the leader; run the command on {name} (member {member})"),
        None => "no leader: the cluster has lost quorum or is holding an election".to_owned(),
    }
}

/// Returns the members if the local etcd is the leader and open to clients.
fn lead(world: &World) -> Result<&[Member], Refused> {
    if world.runs() == Some(Gate::Gated) {
        return Err(Refused::Unsafe(Reason::Settling));
    }
    let members = world.members();
    if let Some(members) = members.filter(|_| world.leads()) {
        return Ok(members);
    }
    Err(Refused::NotLeading { leader: leader(world) })
}

/// Returns the leader's ID and name according to the local etcd.
#[must_use]
pub fn leader(world: &World) -> Option<(MemberId, String)> {
    let id = world.status()?.leader?;
    let name = world.members().unwrap_or_default().iter().find(|member| member.id == id);
    Some((id, name.map(|member| member.name.clone()).unwrap_or_default()))
}

/// Checks whether a member may be removed at the request of the operator `by`.
pub fn remove(world: &World, member: MemberId, by: &str) -> Result<Evidence<Death>, Refused> {
    let members = lead(world)?;
    let listed = members.iter().find(|listed| listed.id == member).ok_or(Refused::NoMember(member))?;
    safety::prove_told(world, members, listed, by).map_err(Refused::Unsafe)
}

/// Plans a member's defragmentation if quorum survives it.
pub fn defragment(world: &World, member: MemberId) -> Result<Action, Refused> {
    let members = lead(world)?;
    let listed = members.iter().find(|listed| listed.id == member).ok_or(Refused::NoMember(member))?;
    maintenance::defragment(world, members, listed, true).map_err(Refused::Unsafe)
}

/// Checks whether this node may take a snapshot now.
pub fn archive(world: &World) -> Result<(), Refused> {
    if !world.policy.has_store {
        return Err(Refused::NoStore);
    }
    lead(world)?;
    let trouble = world.trouble.as_ref().map(|seen| Reason::from(&seen.value));
    let view = world.store_view().ok_or_else(|| Refused::Unsafe(trouble.unwrap_or(Reason::StoreNotSeen)))?;
    let ours = world.state.place.map(|place| (place.lineage, place.claim));
    let stored = view.lineage.as_ref().map(|(stored, _)| (stored.lineage, stored.claim.nonce));
    if stored.is_some() && stored == ours { Ok(()) } else { Err(Refused::NotCurrent) }
}

/// A cluster-wide operator request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Will {
    /// Stop all members and take a final snapshot.
    Pause,
    /// Resume a paused or pausing cluster.
    Resume,
    /// Recover from quorum loss using the latest surviving data.
    Recover,
    /// Restore a snapshot.
    Restore {
        archive: ArchiveId,
        /// The revision to replay deltas to; `None` replays all.
        revision: Option<Revision>,
    },
}

/// The maximum age of the store read behind a request. Snapshots in an older one may have been deleted.
const MAX_READ_AGE: Duration = Duration::from_secs(5);

/// Plans the lineage write that makes all nodes execute a request. `lost` are the members that the operator `by`
/// declares permanently lost.
pub fn end(world: &World, will: Will, lost: &[MemberId], by: &str) -> Result<Action, Refused> {
    if !world.policy.has_store {
        return Err(Refused::NoStore);
    }
    let (stored, version) = current_lineage(world, will)?;
    let place =
        world.state.place.filter(|place| world.state.phase != Phase::Empty && !membership::is_unrecorded(place));
    if place.is_some_and(|place| place.lineage != stored.lineage) {
        return Err(Refused::NotCurrent);
    }
    let is_old = world.store.as_ref().is_none_or(|seen| world.now.since(seen.at) > MAX_READ_AGE);
    if is_old || world.lineage().is_some_and(|known| known.is_newer_than(stored)) {
        return Err(Refused::NotLooked);
    }
    if let Some(unknown) = lost.iter().find(|id| !stored.members.iter().any(|member| member.member == **id)) {
        return Err(Refused::NoMember(*unknown));
    }
    let (epoch, state) = (stored.epoch, stored.state);
    let serves = world.serves() || world.words().any(|(_, word)| word.serves());
    let next = match (state, will) {
        (LineageState::Live, Will::Pause) if !serves => return Err(Refused::NoQuorum),
        (LineageState::Live | LineageState::Pausing, Will::Pause) => Next::Rest,
        (LineageState::Live, Will::Recover) if serves => return Err(Refused::Serves),
        (LineageState::Live, Will::Recover)
        | (LineageState::Pausing | LineageState::Paused, Will::Resume | Will::Recover) => Next::GoOn,
        (_, Will::Restore { archive, revision }) => Next::Restore(source(world, stored, archive, revision)?),
        (_, Will::Pause | Will::Resume | Will::Recover) => return Err(Refused::Stands { epoch, state }),
    };
    let mut lost = [challenge::declared_lost(stored), lost].concat();
    lost.sort_unstable();
    lost.dedup();
    // A node that reaches no member of a pausing epoch may be in a copy of its network.
    let is_isolated =
        state == LineageState::Pausing && !stored.members.iter().any(|member| loss::survives(world, stored, member));
    if (state == LineageState::Live || is_isolated) && !serves {
        let is_missing = |member: &&Recorded| {
            // A member declared lost stops as soon as it reads the lineage object.
            let is_declared = version.is_some() && lost.contains(&member.member);
            !is_declared && loss::is_unconfirmed(world, stored, member)
        };
        let missing = stored.members.iter().filter(is_missing);
        let missing: Vec<String> = missing.map(|member| format!("{} at {}", member.member, member.peer_url)).collect();
        if !missing.is_empty() {
            return Err(if version.is_some() { Refused::Missing(missing) } else { Refused::Unreached(missing) });
        }
    }
    // From a copy of the network, the request would stop or change the real cluster.
    if matches!(state, LineageState::Live | LineageState::Pausing) {
        challenge::confirm(world, stored, &lost).map_err(Refused::Unsafe)?;
    } else if let Some(reason) = challenge::refutation(world, stored, &lost) {
        return Err(Refused::Unsafe(reason));
    }
    let listed = world
        .members()
        .filter(|_| state == LineageState::Live && world.lineage().is_some_and(|known| known.nonce == stored.nonce));
    let (nonce, _) = nonces(world);
    let lineage = Lineage {
        state: if state == LineageState::Live { LineageState::Pausing } else { state },
        members: listed.map_or_else(|| stored.members.clone(), |members| member_list::of(world, members)),
        ending: Some(Ending { next, lost, by: by.chars().take(MAX_BY).collect(), automatic: false }),
        ..stored.next(Nonce(nonce))
    };
    Ok(Action::WriteLineage { replaces: version.cloned(), lineage: Box::new(lineage) })
}

/// Returns the lineage object that a request modifies, and the version to replace.
fn current_lineage(world: &World, will: Will) -> Result<(&Lineage, Option<&Version>), Refused> {
    let stored = world.stored().map(|(stored, version)| (stored, Some(version)));
    match lineage_to_rewrite(world, will) {
        Some(known) => Ok((known, stored.and_then(|(_, version)| version))),
        None => stored.ok_or_else(|| Refused::Unsafe(store::wait_reason(world))),
    }
}

/// Returns the local copy of a lineage object that is missing or outdated in the store. While the cluster is paused or
/// has no quorum, only an operator request rewrites it.
fn lineage_to_rewrite(world: &World, will: Will) -> Option<&Lineage> {
    let known = world.lineage().filter(|known| match will {
        Will::Resume => matches!(known.state, LineageState::Pausing | LineageState::Paused),
        Will::Recover => known.state == LineageState::Live,
        Will::Pause | Will::Restore { .. } => false,
    })?;
    let view = world.store_view()?;
    let is_lost = match &view.lineage {
        Some((stored, _)) => known.is_newer_than(stored),
        None => view.foreign_archive(known.lineage).is_none(),
    };
    // The cluster may have continued without this node.
    let kept = known.pinned.map_or((known.epoch, Revision(i64::MAX)), |pinned| (pinned.epoch, pinned.revision));
    let ours = view.archives.iter().filter(|archive| archive.lineage == known.lineage && !archive.sealed);
    let closed = view.closed.iter().map(|archive| (archive.epoch, archive.revision));
    let is_outlived = ours.map(|archive| (archive.epoch, archive.revision)).chain(closed).any(|stored| stored > kept);
    // A pause that this node missed may have saved newer data.
    let log = match &world.data {
        Some(DataDir::Member(data)) => (known.epoch, data.last_term, data.index),
        _ => (known.epoch, 0, 0),
    };
    let mut sealed = view.archives.iter().filter(|archive| archive.lineage == known.lineage && archive.sealed);
    let was_paused = will == Will::Recover && sealed.any(|archive| (archive.epoch, archive.term, archive.index) > log);
    // If the read is merely stale, the conditional write fails.
    (is_lost && !is_outlived && !was_paused).then_some(known)
}

fn source(world: &World, stored: &Lineage, archive: ArchiveId, revision: Option<Revision>) -> Result<Source, Refused> {
    let archives = world.store_view().into_iter().flat_map(|view| &view.archives);
    let found = archives.filter(|seen| seen.lineage == stored.lineage).find(|seen| seen.id == archive);
    let found = found.ok_or(Refused::NoArchive(archive))?;
    // Otherwise the cluster would stop for a restore that cannot run. The caller handles the overridable veto.
    if let Some(veto @ AuthVeto::NoCredentials) =
        world.store_view().and_then(|view| view.auth.veto(archive, found.epoch))
    {
        return Err(Refused::Unsafe(Reason::SnapshotAuth(archive, veto)));
    }
    let running = stored.etcd.as_ref().map(|target| target.for_restore().version).filter(|_| world.serves());
    if let Some((minor, running)) = found.etcd_minor.zip(running).filter(|(minor, of)| *minor > of.minor) {
        let message = format!(
            "snapshot {archive} was taken by etcd 3.{minor}, and etcd {running} cannot restore it; \
             run `e2d upgrade 3.{minor} --yes` first"
        );
        return Err(Refused::Unsafe(Reason::Upgrade(Condition::new(Code::EtcdVersionIncompatible, message))));
    }
    // The caller has checked that deltas reach an explicit revision.
    let revision = revision.unwrap_or(found.reaches).max(found.revision);
    Ok(Source {
        archive,
        epoch: found.epoch,
        revision,
        bump: restore_point::bump(world, stored, found.epoch, revision),
    })
}

/// Chooses the voter to transfer leadership to: the reachable one with the highest raft index.
pub fn heir(world: &World) -> Result<MemberId, Refused> {
    // A member that is closed to clients also stops gracefully.
    let Some(members) = world.members().filter(|_| world.leads()) else {
        return Err(Refused::NotLeading { leader: leader(world) });
    };
    let me = world.state.place.map(|place| place.member);
    let has_others = members.iter().any(|member| Some(member.id) != me && !member.learner);
    health::transfer_target(world, members).ok_or(if has_others { Refused::HeirsAway } else { Refused::NoHeir })
}
