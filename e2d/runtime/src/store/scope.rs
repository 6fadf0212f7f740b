//! Narrows a reader's view of an agent's store to one epoch.
//!
//! Readers assume that a revision identifies one state. In an agent's store, that holds only within an epoch.

use super::agent_store::{has_lease, infer_lineage, key};
use e2d_agent::epochs::{self, AmbiguousTime};
use e2d_backup::catalogue::{Contents, DeltaRange, ListedSnapshot, UnreadableSnapshot};
use e2d_backup::delta::{self, Chain};
use e2d_backup::keys::Keys;
use e2d_backup::lineage as object;
use e2d_backup::snapshot::Outcome;
use e2d_backup::store::{Store, StoreError};
use e2d_core::base::id::{Epoch, Revision};
use e2d_core::state::lineage::Lineage;
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

/// The value of `--epoch`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EpochRef {
    Latest,
    Number(Epoch),
}

impl FromStr for EpochRef {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.parse() {
            Ok(number @ 1..) => Ok(Self::Number(Epoch(number))),
            _ if text == "latest" => Ok(Self::Latest),
            _ => Err("expected `latest`, or an epoch from `e2d snapshot list`"),
        }
    }
}

/// What a command is to read. It selects the epoch, unless `--epoch` does.
#[derive(Clone, Copy, Debug)]
pub enum Wanted {
    Latest,
    Time(Timestamp),
    Revision(Revision),
    SnapshotOf(Epoch),
}

#[derive(Clone, Debug)]
pub struct Epochs(pub BTreeSet<Epoch>);

impl fmt::Display for Epochs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let numbers: Vec<String> = self.0.iter().map(ToString::to_string).collect();
        write!(f, "{} {}", if numbers.len() == 1 { "epoch" } else { "epochs" }, numbers.join(", "))
    }
}

#[derive(Debug, thiserror::Error)]
pub enum ScopeError {
    #[error("revision {0} is in {1}, which are separate histories")]
    AmbiguousRevision(Revision, Epochs),
    #[error("{0:.0} may be in {1}, because a clock was set back")]
    AmbiguousTime(Timestamp, Epochs),
    #[error("epoch {0} has no readable snapshot; the store has {1}")]
    NoSnapshot(Epoch, Epochs),
    #[error("{0:.0} may be in epoch {1}, whose snapshot cannot be read: {2}")]
    Unreadable(Timestamp, Epoch, String),
    #[error("revision {0} may also be in epoch {1}, whose snapshot cannot be read: {2}")]
    UnreadableRevision(Revision, Epoch, String),
    #[error("--epoch NUMBER applies only to the backups of `e2d agent`")]
    NotAnAgent,
    #[error("cannot read the backup store")]
    Store(#[from] StoreError),
}

/// The epoch that is being read.
#[derive(Clone, Debug)]
pub struct Scope {
    pub epoch: Epoch,
    pub has_ended: bool,
    pub others: Epochs,
    /// The highest known revision of any epoch, which a restore must exceed (S9).
    highest: Revision,
}

impl Scope {
    /// Returns how far any epoch has gone beyond a revision.
    pub fn lead_over(&self, revision: Revision) -> u64 {
        self.highest.0.saturating_sub(revision.0).max(0).unsigned_abs()
    }
}

/// Makes `contents` and `lineage` look like those of a store that has only the selected epoch. Returns `None` for a
/// store of `e2d run`, which needs no change.
pub async fn narrow(
    (store, keys): (&dyn Store, &Keys),
    contents: &mut Contents,
    lineage: &mut Option<Lineage>,
    flag: Option<EpochRef>,
    wanted: Wanted,
) -> Result<Option<Scope>, ScopeError> {
    if lineage.is_none() && (has_lease(store).await? || is_guarded_replica(store).await?) {
        *lineage = infer_lineage(contents);
    }
    let Some(lineage) = lineage.as_mut().filter(|lineage| lineage.is_agent()) else {
        return if matches!(flag, Some(EpochRef::Number(_))) { Err(ScopeError::NotAnAgent) } else { Ok(None) };
    };

    let own: Vec<&ListedSnapshot> =
        contents.archives.iter().filter(|listed| listed.archive.manifest.lineage == lineage.lineage).collect();
    let epoch = match (flag, wanted) {
        (Some(EpochRef::Number(epoch)), _) | (None, Wanted::SnapshotOf(epoch)) => epoch,
        (Some(EpochRef::Latest), _) | (None, Wanted::Latest) => lineage.epoch,
        (None, Wanted::Time(time)) => {
            let taken: Vec<_> =
                own.iter().map(|listed| (listed.stream().epoch, listed.archive.manifest.created_at)).collect();
            let epoch = epochs::epoch_at(&taken, &object::read_epoch_log(store).await?, time);
            let epoch = epoch.map_err(|AmbiguousTime(both)| ScopeError::AmbiguousTime(time, Epochs(both.into())))?;
            let epoch = epoch.unwrap_or(lineage.epoch);

            let continues_past_time = taken.iter().any(|(of, at)| *of == epoch && *at > time);
            if !continues_past_time && let Some(next) = unreadable_successor(contents, &own, lineage, epoch) {
                return Err(ScopeError::Unreadable(time, next.name.epoch, next.reason.clone()));
            }
            epoch
        }
        (None, Wanted::Revision(revision)) => {
            let found = epoch_of(store, keys, &own, revision).await?;
            if found.is_some()
                && let Some(other) = unreadable_epoch(contents, &own, lineage)
            {
                return Err(ScopeError::UnreadableRevision(revision, other.name.epoch, other.reason.clone()));
            }
            found.unwrap_or(lineage.epoch)
        }
    };

    let others = Epochs(own.iter().map(|listed| listed.stream().epoch).filter(|other| *other != epoch).collect());
    match own.iter().find(|listed| listed.stream().epoch == epoch) {
        Some(listed) => lineage.claim.adopted = Some(listed.stream().cluster),
        // The reader reports why it has no snapshot at all.
        None if own.is_empty() => {}
        None => return Err(ScopeError::NoSnapshot(epoch, others)),
    }
    let highest = own.iter().map(|listed| contents.reachable_revision(listed)).max().unwrap_or_default();
    let scope = Scope { epoch, has_ended: epoch < lineage.epoch, others, highest };

    lineage.epoch = epoch;
    keep_epoch(contents, epoch);
    follow_deltas(store, keys, contents).await?;
    Ok(Some(scope))
}

/// Returns whether a replica has verified backups of a later epoch than its copy of the lineage object. An older release
/// could not update that copy in an immutable bucket. Its readers then go by the snapshots.
pub async fn is_outdated_copy(store: &dyn Store, contents: &Contents, lineage: &Lineage) -> Result<bool, StoreError> {
    let is_later = |listed: &ListedSnapshot| {
        let manifest = &listed.archive.manifest;
        listed.verified.is_some() && manifest.lineage == lineage.lineage && manifest.epoch > lineage.epoch
    };
    Ok(contents.archives.iter().any(is_later) && object::read(store).await?.is_none())
}

pub fn keep_epoch(contents: &mut Contents, epoch: Epoch) {
    contents.archives.retain(|listed| listed.stream().epoch == epoch);
    contents.damaged.retain(|damaged| damaged.name.epoch == epoch);
    contents.unreadable.retain(|unreadable| unreadable.name.epoch == epoch);
    contents.incomplete.retain(|name| name.epoch == epoch);
}

/// Returns whether a store without a lineage object is an agent's replica, which has a placeholder under that key.
async fn is_guarded_replica(store: &dyn Store) -> Result<bool, StoreError> {
    let has_key = store.get(&key(object::KEY)?, object::MAX_BYTES).await?.is_some();
    Ok(has_key && object::read(store).await?.is_none())
}

/// Returns an unreadable snapshot between `epoch` and the next readable one. Its time is unknown.
fn unreadable_successor<'a>(
    contents: &'a Contents,
    readable: &[&ListedSnapshot],
    lineage: &Lineage,
    epoch: Epoch,
) -> Option<&'a UnreadableSnapshot> {
    let next_readable = readable.iter().map(|listed| listed.archive.name()).filter(|name| name.epoch > epoch).min();
    contents.unreadable.iter().find(|snapshot| {
        let may_be_ours = snapshot.lineage.is_none_or(|id| id == lineage.lineage);
        may_be_ours && snapshot.name.epoch > epoch && next_readable.is_none_or(|next| snapshot.name < next)
    })
}

/// Returns a snapshot of an epoch that has no readable one. The revisions of that epoch are unknown.
fn unreadable_epoch<'a>(
    contents: &'a Contents,
    readable: &[&ListedSnapshot],
    lineage: &Lineage,
) -> Option<&'a UnreadableSnapshot> {
    contents.unreadable.iter().find(|snapshot| {
        let may_be_ours = snapshot.lineage.is_none_or(|id| id == lineage.lineage);
        may_be_ours && readable.iter().all(|listed| listed.stream().epoch != snapshot.name.epoch)
    })
}

/// Returns the only epoch whose backups span a revision.
async fn epoch_of(
    store: &dyn Store,
    keys: &Keys,
    snapshots: &[&ListedSnapshot],
    revision: Revision,
) -> Result<Option<Epoch>, ScopeError> {
    let begun = snapshots.iter().filter(|listed| oldest_revision(listed) <= revision);
    let streams: BTreeSet<_> = begun.map(|listed| listed.stream()).collect();
    let previous = Revision(revision.0 - 1);

    let mut spanning = BTreeSet::new();
    for stream in streams {
        let has_later_snapshot =
            snapshots.iter().any(|listed| listed.stream() == stream && listed.revision() >= revision);
        if has_later_snapshot || !delta::list_between(store, keys, stream, previous, previous).await?.is_empty() {
            spanning.insert(stream.epoch);
        }
    }

    if spanning.len() > 1 {
        return Err(ScopeError::AmbiguousRevision(revision, Epochs(spanning)));
    }
    Ok(spanning.pop_first())
}

/// A snapshot has etcd's history since its last compaction.
fn oldest_revision(listed: &ListedSnapshot) -> Revision {
    match listed.verified.as_ref().map(|check| &check.outcome) {
        Some(Outcome::Sound(database)) => database.compact_revision,
        _ => listed.revision(),
    }
}

/// Finds how far the epoch's deltas reach. The catalogue does that only for the latest epochs, and only on request.
pub async fn follow_deltas(store: &dyn Store, keys: &Keys, contents: &mut Contents) -> Result<(), StoreError> {
    let base = contents.archives.iter().max_by_key(|listed| (listed.verified.is_some(), listed.revision()));
    let Some(base) = base else { return Ok(()) };
    let stream = base.stream();
    if contents.ways.is_empty() || contents.ways.contains_key(&stream) {
        return Ok(());
    }

    let from = base.revision();
    let names = delta::list_usable(store, keys, stream, from).await?;
    let Chain { segments, reaches } = Chain::find(names.into_keys().collect(), from, Revision(i64::MAX));
    contents.ways.insert(stream, DeltaRange { from, reaches, written_at: segments.last().map(|last| last.written_at) });
    Ok(())
}
