//! What an operator orders, judged by the same vetoes as what the plan does by itself.
//!
//! An order is no exception from the promises: it is one more kind of evidence, and what it would
//! endanger is refused with the reason (S4, S5, S21). A hold does not stop what a person orders.

use crate::action::Action;
use crate::code::Code;
use crate::ending::{Ending, MAX_BY, Next};
use crate::id::{ArchiveId, Epoch, MemberId, Nonce, Revision};
use crate::lineage::{Lineage, LineageState, Recorded, Source};
use crate::memory::Phase;
use crate::observe::{DataDir, Gate, Member, Version, World};
use crate::plan::{adopt, birth, defrag, nonces, record, recover, restore};
use crate::reason::Reason;
use crate::safety::{self, Death, Evidence};
use crate::word::{Departure, Word};
use std::time::Duration;

/// Why an order is not carried out. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refused {
    /// Another node acts for the cluster.
    #[error("{}", elsewhere(leader.as_ref()))]
    NotLeading {
        /// The member that leads, and its name, if it is known here.
        leader: Option<(MemberId, String)>,
    },
    /// etcd does not list it.
    #[error("{0} is not a member of this cluster")]
    NoMember(MemberId),
    /// Nobody could ever take over.
    #[error("cannot transfer leadership: this cluster has no other voter")]
    NoHeir,
    /// There are other voters, and etcd hears none of them at this moment: asked again, it may.
    #[error("cannot transfer leadership: no other voter is reachable")]
    HeirsAway,
    /// There is nowhere to put it.
    #[error("no backup store is configured; set --snapshot-url on all nodes and restart them")]
    NoStore,
    /// The store does not show this cluster's epoch as the current one (S16).
    #[error("the current epoch in the backup store is not this cluster's; refusing to write to it")]
    NotCurrent,
    /// What is ordered of a whole cluster rests on what the store holds now.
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
    /// The epoch does not stand where this can be ordered.
    #[error("epoch {epoch} is {state}")]
    Stands {
        /// Which.
        epoch: Epoch,
        /// Where it stands.
        state: LineageState,
    },
    /// No such archive is known here.
    #[error("snapshot {0} is not in the backup store, or this node cannot open it; see `e2d snapshot list`")]
    NoArchive(ArchiveId),
    /// Members that may yet come back with what others lack.
    #[error("members are unreachable but not confirmed lost: {}; if they are permanently lost, pass --lost \
                 MEMBER for each", .0.join(", "))]
    Missing(Vec<String>),
    /// The same, where the store shows no object yet that would stop them.
    #[error("members are unreachable but not confirmed lost: {}; they do not use this backup store and cannot \
                 be fenced, so start an empty node at the address of each", .0.join(", "))]
    Unreached(Vec<String>),
    /// What the plan would wait for as well.
    #[error("{0}")]
    Unsafe(Reason),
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
            Self::Serves => Code::RecoveryNotNeeded,
            Self::NoQuorum => Code::QuorumLost,
            Self::Stands { state, .. } => state.code(),
            Self::NoArchive(_) => Code::SnapshotNotFound,
            Self::Missing(_) | Self::Unreached(_) => Code::MemberLossUnconfirmed,
            Self::Unsafe(reason) => reason.code(),
        }
    }
}

fn elsewhere(leader: Option<&(MemberId, String)>) -> String {
    match leader {
        Some((member, name)) => format!("this node is not the leader; run the command on {name} (member {member})"),
        None => "no leader: the cluster has lost quorum or is holding an election".to_owned(),
    }
}

/// The members, if our etcd leads and serves clients.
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

/// The member that leads, and its name, as far as our etcd knows.
#[must_use]
pub fn leader(world: &World) -> Option<(MemberId, String)> {
    let id = world.status()?.leader?;
    let name = world.members().unwrap_or_default().iter().find(|member| member.id == id);
    Some((id, name.map(|member| member.name.clone()).unwrap_or_default()))
}

/// Whether a member may be removed because an operator, called `by`, says that it is gone.
pub fn remove(world: &World, member: MemberId, by: &str) -> Result<Evidence<Death>, Refused> {
    let members = lead(world)?;
    let told = members.iter().find(|listed| listed.id == member).ok_or(Refused::NoMember(member))?;
    safety::prove_told(world, members, told, by).map_err(Refused::Unsafe)
}

/// Defragments a member, if the others can do without it meanwhile.
pub fn defragment(world: &World, member: MemberId) -> Result<Action, Refused> {
    let members = lead(world)?;
    let listed = members.iter().find(|listed| listed.id == member).ok_or(Refused::NoMember(member))?;
    defrag::defragment(world, members, listed, true).map_err(Refused::Unsafe)
}

/// Whether a full archive may be taken through our etcd now.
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

/// What a person can order to become of a whole cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Will {
    /// It stops everywhere, and everything is kept in the store.
    Pause,
    /// What is paused, or is being paused, goes on.
    Resume,
    /// What has lost its majority goes on from the newest that is left.
    Recover,
    /// It goes back to an archive.
    Restore {
        /// Which.
        archive: ArchiveId,
        /// A later revision, to which the record leads from there; `None`: as far as it leads.
        revision: Option<Revision>,
    },
}

/// How old a look at the store may be that an order rests on: what it names may have been deleted since.
const LOOKED: Duration = Duration::from_secs(5);

/// Writes an order about the whole cluster into the lineage object; all nodes carry it out. `lost` are members that are gone for good by the word of
/// whoever orders it, called `by`.
pub fn end(world: &World, will: Will, lost: &[MemberId], by: &str) -> Result<Action, Refused> {
    if !world.policy.has_store {
        return Err(Refused::NoStore);
    }
    let (stored, version) = standing(world, will)?;
    let place = world.state.place.filter(|place| world.state.phase != Phase::Empty && !adopt::is_unrecorded(place));
    if place.is_some_and(|place| place.lineage != stored.lineage) {
        return Err(Refused::NotCurrent);
    }
    let is_old = world.store.as_ref().is_none_or(|seen| world.now.since(seen.at) > LOOKED);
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
    if state == LineageState::Live && !serves {
        let is_missing = |member: &&Recorded| {
            let gone = || safety::prove_gone(world, member.node, &member.peer_url, Some(*member)).is_some();
            // Who is only said to be lost stops as soon as it reads the object.
            let by_word = version.is_some() && lost.contains(&member.member);
            !by_word && !recover::survives(world, stored, member) && !gone()
        };
        let missing = stored.members.iter().filter(is_missing);
        let missing: Vec<String> = missing.map(|member| format!("{} at {}", member.member, member.peer_url)).collect();
        if !missing.is_empty() {
            return Err(if version.is_some() { Refused::Missing(missing) } else { Refused::Unreached(missing) });
        }
    }
    let before = stored.ending.as_ref().map(|ending| ending.lost.as_slice()).unwrap_or_default();
    let mut lost = [before, lost].concat();
    lost.sort_unstable();
    lost.dedup();
    let listed = world
        .members()
        .filter(|_| state == LineageState::Live && world.lineage().is_some_and(|known| known.nonce == stored.nonce));
    let (nonce, _) = nonces(world);
    let lineage = Lineage {
        state: if state == LineageState::Live { LineageState::Pausing } else { state },
        members: listed.map_or_else(|| stored.members.clone(), |members| record::of(world, members)),
        ending: Some(Ending { next, lost, by: by.chars().take(MAX_BY).collect(), automatic: false }),
        ..stored.next(Nonce(nonce))
    };
    Ok(Action::WriteLineage { replaces: version.cloned(), lineage: Box::new(lineage) })
}

/// The object that an order changes, and the version that it replaces.
fn standing(world: &World, will: Will) -> Result<(&Lineage, Option<&Version>), Refused> {
    let stored = world.stored().map(|(stored, version)| (stored, Some(version)));
    match to_put_back(world, will) {
        Some(known) => Ok((known, stored.and_then(|(_, version)| version))),
        None => stored.ok_or_else(|| Refused::Unsafe(birth::store_reason(world))),
    }
}

/// What this node knows of an epoch whose object vanished from the store, came back older, or never was there, since the nodes had no store: where it is
/// paused, or has no quorum, nobody writes it again but by order.
fn to_put_back(world: &World, will: Will) -> Option<&Lineage> {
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
    // The cluster went on without this node, in that epoch or in a later one.
    let kept = known.pinned.map_or((known.epoch, Revision(i64::MAX)), |pinned| (pinned.epoch, pinned.revision));
    let ours = view.archives.iter().filter(|archive| archive.lineage == known.lineage && !archive.sealed);
    let closed = view.closed.iter().map(|archive| (archive.epoch, archive.revision));
    let is_outlived = ours.map(|archive| (archive.epoch, archive.revision)).chain(closed).any(|stored| stored > kept);
    // A pause that this node never heard of kept more than its disk has.
    let log = match &world.data {
        Some(DataDir::Member(data)) => (known.epoch, data.last_term, data.index),
        _ => (known.epoch, 0, 0),
    };
    let mut sealed = view.archives.iter().filter(|archive| archive.lineage == known.lineage && archive.sealed);
    let was_paused = will == Will::Recover && sealed.any(|archive| (archive.epoch, archive.term, archive.index) > log);
    // Where the look is merely older than the object, the store refuses the write.
    (is_lost && !is_outlived && !was_paused).then_some(known)
}

fn source(world: &World, stored: &Lineage, archive: ArchiveId, revision: Option<Revision>) -> Result<Source, Refused> {
    let archives = world.store_view().into_iter().flat_map(|view| &view.archives);
    let found = archives.filter(|seen| seen.lineage == stored.lineage).find(|seen| seen.id == archive);
    let found = found.ok_or(Refused::NoArchive(archive))?;
    // Whoever names one has followed the record to it.
    let revision = revision.unwrap_or(found.reaches).max(found.revision);
    Ok(Source { archive, epoch: found.epoch, revision, bump: restore::bump(world, stored, found.epoch, revision) })
}

/// The voter that is best fit to lead after ours: of those that are there the one that has come furthest.
pub fn heir(world: &World) -> Result<MemberId, Refused> {
    let me = world.state.place.map(|place| place.member);
    let other = |member: &&Member| Some(member.id) != me && !member.learner;
    let told = |member: &Member| world.peers.get(&member.node()?)?.word.as_ref();
    let come = |member| told(member).and_then(|told| told.progress).map(|progress| (progress.serves, progress.index));
    // A gated server is stopped in order as well.
    let Some(members) = world.members().filter(|_| world.leads()) else {
        return Err(Refused::NotLeading { leader: leader(world) });
    };
    // While nobody is served, all that are gated stop at once to open, and who has opened may still load.
    let is_gated = world.runs() == Some(Gate::Gated);
    let stays = |member: &&Member| {
        let is_stopping = told(member).is_some_and(|word| word.departure == Departure::Stopping);
        !is_stopping && (!is_gated || told(member).is_some_and(Word::serves_clients))
    };
    let fit = members.iter().filter(other).filter(stays).filter(|member| safety::is_present(world, member));
    let none = if members.iter().any(|member| other(&member)) { Refused::HeirsAway } else { Refused::NoHeir };
    let is_staying = |member| told(member).is_none_or(|word| word.departure == Departure::Staying);
    fit.max_by_key(|member| (is_staying(member), come(member), member.id)).map(|member| member.id).ok_or(none)
}
