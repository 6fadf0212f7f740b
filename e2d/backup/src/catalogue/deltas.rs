//! Tracks how far each cluster's deltas reach, with as few LIST requests as possible.
//!
//! A read lists only the deltas past the known end of a chain. An occasional rescan detects deleted deltas.

use super::{Contents, DeltaRange, ListedSnapshot};
use crate::branches;
use crate::delta::{self, Chain, DeltaName, Stream};
use crate::keys::Keys;
use crate::store::{LIST_LIMIT, Store, StoreError};
use e2d_core::base::id::Revision;
use e2d_core::state::branches::Branches;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// Number of delta streams (one per etcd cluster) to track, newest first. A new epoch may have no snapshot yet.
const FOLLOWED: usize = 3;
/// Number of snapshots whose deltas are tracked when a newer snapshot is damaged. Retention keeps the deltas of the
/// newest three.
const FALLBACKS: usize = 3;
/// Rescan interval of a delta chain that fits in one LIST page, where a rescan costs no extra request.
const RESCAN_SHORT: Duration = Duration::from_mins(1);
/// Rescan interval of a delta chain that spans several LIST pages.
const RESCAN_LONG: Duration = Duration::from_mins(30);
/// Rescan interval of an older epoch's deltas, once a later epoch has a verified snapshot. They are not listed between
/// rescans.
const RESCAN_SUPERSEDED: Duration = Duration::from_hours(6);

/// The listing position in each tracked delta stream.
#[derive(Debug, Default)]
pub(super) struct Deltas(BTreeMap<Stream, Cursor>);

/// The snapshots that a stream's delta chain starts from. Any change to them triggers a rescan.
#[derive(Debug, PartialEq, Eq)]
struct Bases {
    /// Revision of the newest verified snapshot, or of the newest one if none is verified.
    best: Revision,
    /// Revisions of the fallback snapshots, in ascending order. Empty unless a snapshot at or after `best` is damaged.
    older: Vec<Revision>,
    /// Whether a later epoch of the same lineage has a verified snapshot.
    superseded: bool,
}

#[derive(Debug)]
struct Cursor {
    bases: Bases,
    range: DeltaRange,
    /// The last revision in the latest listing, which is beyond the range if there is a gap.
    last: Revision,
    /// Number of deltas that a rescan would list.
    count: usize,
    scanned_at: Instant,
}

impl Deltas {
    /// Returns the last revision of a tracked stream's deltas, whether or not the chain reaches it.
    pub(super) fn last(&self, stream: Stream) -> Option<Revision> {
        self.0.get(&stream).map(|cursor| cursor.last)
    }

    /// Lists new deltas, and returns the range of revisions that each tracked stream covers.
    pub(super) async fn follow(
        &mut self,
        store: &dyn Store,
        keys: &Keys,
        contents: &Contents,
        record: &Branches,
    ) -> Result<BTreeMap<Stream, DeltaRange>, StoreError> {
        let streams: BTreeSet<Stream> = unsealed(contents).map(ListedSnapshot::stream).collect();
        let streams: Vec<Stream> = streams.into_iter().rev().take(FOLLOWED).collect();
        self.0.retain(|stream, _| streams.contains(stream));
        for stream in streams {
            let Some(bases) = Bases::of(contents, stream) else { continue };
            match self.0.get_mut(&stream).filter(|cursor| cursor.bases == bases && !cursor.needs_rescan()) {
                Some(_) if bases.superseded => {}
                Some(cursor) => cursor.advance(list(store, keys, stream, record, cursor.range.reaches).await?),
                None => {
                    let names =
                        list(store, keys, stream, record, bases.older.first().copied().unwrap_or(bases.best)).await?;
                    self.0.insert(stream, Cursor::new(bases, names));
                }
            }
        }
        Ok(self.0.iter().map(|(stream, cursor)| (*stream, cursor.range)).collect())
    }
}

impl Bases {
    fn of(contents: &Contents, stream: Stream) -> Option<Self> {
        let mut ranked: Vec<&ListedSnapshot> = unsealed(contents).filter(|listed| listed.stream() == stream).collect();
        ranked.sort_by_key(|listed| (listed.verified.is_some(), listed.revision()));
        let best = ranked.pop()?;
        let manifest = &best.archive.manifest;
        let mut damaged = contents.damaged.iter().map(|damaged| damaged.name);
        let mut older = Vec::new();
        if damaged.any(|name| name.epoch == stream.epoch && name.revision >= manifest.revision) {
            let revisions = ranked.iter().rev().map(|listed| listed.revision());
            older.extend(revisions.filter(|revision| *revision < best.revision()).take(FALLBACKS - 1));
            older.sort_unstable();
        }
        let superseded = unsealed(contents).any(|listed| {
            let other = &listed.archive.manifest;
            listed.verified.is_some() && other.lineage == manifest.lineage && other.epoch > stream.epoch
        });
        Some(Self { best: best.revision(), older, superseded })
    }
}

impl Cursor {
    fn new(bases: Bases, names: Vec<DeltaName>) -> Self {
        let connects = |from: &Revision| Chain::find(names.clone(), *from, bases.best).reaches >= bases.best;
        let from = bases.older.iter().copied().find(connects).unwrap_or(bases.best);
        let mut cursor = Self {
            bases,
            range: DeltaRange { from, reaches: from, written_at: None },
            last: Revision(0),
            count: 0,
            scanned_at: Instant::now(),
        };
        cursor.advance(names);
        cursor
    }

    fn advance(&mut self, names: Vec<DeltaName>) {
        self.last = names.iter().map(|name| name.last).max().unwrap_or_default();
        let chain = Chain::find(names, self.range.reaches, Revision(i64::MAX));
        self.count += chain.segments.len();
        self.range.reaches = chain.reaches;
        self.range.written_at = chain.segments.last().map(|last| last.written_at).or(self.range.written_at);
    }

    fn needs_rescan(&self) -> bool {
        let interval = match self.count {
            _ if self.bases.superseded => RESCAN_SUPERSEDED,
            ..LIST_LIMIT => RESCAN_SHORT,
            _ => RESCAN_LONG,
        };
        self.scanned_at.elapsed() >= interval
    }
}

fn unsealed(contents: &Contents) -> impl Iterator<Item = &ListedSnapshot> {
    contents.archives.iter().filter(|listed| !listed.archive.manifest.sealed)
}

async fn list(
    store: &dyn Store,
    keys: &Keys,
    stream: Stream,
    record: &Branches,
    after: Revision,
) -> Result<Vec<DeltaName>, StoreError> {
    let history = branches::history_in(store, record, stream);
    let listing = delta::list_versions(store, keys, stream, &history, after, Revision(i64::MAX)).await?;
    Ok(listing.deltas.into_keys().collect())
}
