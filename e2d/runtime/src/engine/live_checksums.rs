//! Keeps the checksum of etcd's keys at each recent revision: one scan of all keys, and then each change of a watch.

pub(crate) mod scan;

use super::allocator;
use super::backlog::Backlog;
use e2d_backup::checksum::{Checksum, KeyIndex};
use e2d_backup::database::{DatabaseError, Position, Record};
use e2d_core::base::id::Revision;
use e2d_core::observe::Proof;
use e2d_etcd::client::{CallError, Change, Client};
use etcd_client::GetOptions;
use std::collections::VecDeque;
use std::num::NonZeroU64;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::OwnedMutexGuard;
use tokio_util::task::AbortOnDropHandle;
use twox_hash::XxHash3_64;

/// How many revisions' checksums are kept, at 12 bytes each. A writer's report may reach a standby 30 s late.
const MAX_RECENT: usize = 1 << 17;
/// The most revisions that are read from etcd's history to update the index. etcd serves a scan more cheaply than more.
const MAX_CATCH_UP: i64 = 10_000;
/// How long etcd may take to send a change that it has.
const WATCH_TIMEOUT: Duration = Duration::from_secs(10);

/// The checksums of one etcd process. A driver clears them before it reads another.
#[derive(Default)]
pub(crate) struct LiveChecksums {
    /// The keys at the last revision of `known`.
    index: Arc<tokio::sync::Mutex<Option<KeyIndex>>>,
    known: Arc<Mutex<Known>>,
    /// Applies etcd's changes while no delta writer does.
    tracker: Mutex<Option<AbortOnDropHandle<()>>>,
    pub(crate) backlog: Arc<Backlog>,
}

#[derive(Default)]
struct Known {
    /// The revision of the last entry of `recent`.
    last: Revision,
    recent: VecDeque<Checksum>,
    /// The [`digest`] of each revision's records, up to `last`. The revision of a scan has none.
    digests: VecDeque<u32>,
    /// The revision and checksum of the last snapshot that this process took.
    snapshot: Option<(Revision, Checksum)>,
}

impl Known {
    fn at(&self, revision: Revision) -> Option<Checksum> {
        self.entry(&self.recent, revision)
    }

    fn digest_at(&self, revision: Revision) -> Option<u32> {
        self.entry(&self.digests, revision)
    }

    /// Looks a revision up in a list that ends at `last`.
    fn entry<T: Copy>(&self, list: &VecDeque<T>, revision: Revision) -> Option<T> {
        let age = usize::try_from(self.last.0.checked_sub(revision.0)?).ok()?;
        list.get(list.len().checked_sub(age + 1)?).copied()
    }

    /// Discards all revisions but the one that was just scanned.
    fn restart_at(&mut self, revision: Revision, checksum: Checksum) {
        self.last = revision;
        self.recent = VecDeque::from([checksum]);
        self.digests.clear();
    }

    fn push_next(&mut self, checksum: Checksum, digest: u32) {
        if self.recent.len() == MAX_RECENT {
            self.recent.pop_front();
            self.digests.pop_front();
        }

        self.last = Revision(self.last.0 + 1);
        self.recent.push_back(checksum);
        self.digests.push_back(digest);
    }
}

impl LiveChecksums {
    pub(super) fn new(backlog_limit_bytes: Option<NonZeroU64>) -> Self {
        Self { backlog: Arc::new(Backlog::new(backlog_limit_bytes)), ..Self::default() }
    }

    /// Waits for exclusive access to the index.
    pub(crate) async fn follow(&self) -> Follower {
        drop(lock(&self.tracker).take());
        let index = self.index.clone().lock_owned().await;
        Follower { index, known: self.known.clone(), backlog: self.backlog.clone() }
    }

    /// Applies etcd's changes in the background, until the index is needed again or the watch fails.
    pub(crate) fn keep_current(&self, mut follower: Follower, client: Client) {
        let task = async move { follower.read_changes(&client, Revision(i64::MAX), Duration::MAX).await };
        *lock(&self.tracker) = Some(AbortOnDropHandle::new(tokio::spawn(task)));
    }

    /// Frees the index unless it is in use. The next writer scans etcd again.
    pub(super) fn release_index(&self) {
        if let Ok(mut index) = self.index.try_lock() {
            *index = None;
        }
    }

    pub(super) fn on_snapshot(&self, revision: Revision, checksum: Checksum) {
        lock(&self.known).snapshot = Some((revision, checksum));
    }

    /// Holds the checksum that the backups state for a revision against etcd's.
    pub(super) fn prove(&self, revision: Revision, stated: Checksum) -> Proof {
        let known = lock(&self.known);
        let own_snapshot = known.snapshot.filter(|(taken_at, _)| *taken_at == revision).map(|(_, checksum)| checksum);
        let is_scanning = known.recent.is_empty() && self.index.try_lock().is_err();

        match known.at(revision).or(own_snapshot) {
            Some(checksum) if checksum == stated => Proof::Holds(revision),
            Some(_) => Proof::Fails(revision),
            None if revision > known.last && !is_scanning => Proof::NeedsComparison(revision),
            None => Proof::Inconclusive,
        }
    }
}

/// Exclusive access to the index.
pub(crate) struct Follower {
    index: OwnedMutexGuard<Option<KeyIndex>>,
    known: Arc<Mutex<Known>>,
    backlog: Arc<Backlog>,
}

impl Follower {
    pub(crate) fn clear(&mut self) {
        *self.index = None;
        *lock(&self.known) = Known::default();
        self.backlog.clear();
    }

    /// Returns the checksum at a revision that etcd has reached. [`Self::apply`] can then continue from there.
    pub(crate) async fn start_at(&mut self, client: &Client, revision: Revision) -> Result<Checksum, CallError> {
        if self.index.is_some() {
            let behind = revision.0 - lock(&self.known).last.0;
            if (1..=MAX_CATCH_UP).contains(&behind) {
                self.read_changes(client, revision, WATCH_TIMEOUT).await;
            }
            if let Some(checksum) = lock(&self.known).at(revision) {
                return Ok(checksum);
            }

            // The index is still of use for later revisions if etcd has compacted this one.
            let probe = GetOptions::new().with_serializable().with_count_only().with_revision(revision.0);
            client.range(&[0], probe, usize::MAX).await?;
        }

        // Two indexes must not be in memory at once.
        *self.index = None;
        lock(&self.known).recent.clear();

        let started = Instant::now();
        let index = Box::pin(scan::all_keys(client, revision)).await?;
        self.backlog.on_scan(started.elapsed());

        let checksum = index.checksum();
        *self.index = Some(index);

        // The index has grown between the scan's pages, so those have left holes in the heap.
        allocator::release_free_pages();

        lock(&self.known).restart_at(revision, checksum);
        Ok(checksum)
    }

    /// Applies all records of the next revision, unless the index has them already, and returns its checksum. Returns
    /// `None` if the revision does not follow the known ones, or is known with other records.
    pub(super) fn apply(&mut self, revision: Revision, records: &[Record]) -> Result<Option<Checksum>, DatabaseError> {
        let is_next = revision.0 == lock(&self.known).last.0 + 1;
        let Some(mut index) = self.index.take_if(|_| is_next) else { return Ok(self.recall(revision, records)) };

        // An invalid record leaves the index between two revisions, so it is put back only on success.
        records.iter().try_for_each(|record| record.apply_to(&mut index))?;
        let checksum = index.checksum();
        *self.index = Some(index);

        lock(&self.known).push_next(checksum, digest(records));
        Ok(Some(checksum))
    }

    /// Returns the checksum of a revision that was applied before.
    ///
    /// Other records mean that etcd was restored since, so all checksums are discarded. A delta would otherwise state
    /// one that its records do not yield, and the audit would compare that value with itself.
    fn recall(&mut self, revision: Revision, records: &[Record]) -> Option<Checksum> {
        let applied = lock(&self.known).digest_at(revision)?;
        if applied != digest(records) {
            self.clear();
        }
        lock(&self.known).at(revision)
    }

    /// Applies etcd's changes up to a revision, as far as each arrives within `timeout`. A scan makes up for the rest.
    async fn read_changes(&mut self, client: &Client, until: Revision, timeout: Duration) {
        if self.index.is_none() {
            return;
        }
        let from = lock(&self.known).last;

        // Some releases omit a deletion at the first revision of a watch, if that is the compacted one.
        let Ok(mut watch) = Box::pin(self.backlog.watch(client, from)).await else { return };
        while let Ok(Ok(changes)) = tokio::time::timeout(timeout, watch.next()).await {
            let Some(revision) = changes.first().map(|change| change.revision).filter(|at| *at > from) else {
                continue;
            };

            let records: Vec<Record> = records(changes).collect();
            let is_applied = matches!(self.apply(revision, &records), Ok(Some(_)));
            if !is_applied || revision >= until {
                return;
            }
        }
    }
}

/// Reads all of etcd's keys at a revision, and returns their checksum.
pub(crate) async fn scan_checksum(client: &Client, revision: Revision) -> Result<Checksum, CallError> {
    Ok(Box::pin(scan::all_keys(client, revision)).await?.checksum())
}

/// Converts the changes of one revision to the records that a delta has.
pub(super) fn records(changes: Vec<Change>) -> impl Iterator<Item = Record> {
    changes.into_iter().zip(0..).map(|(Change { revision, deletion, record, .. }, change)| Record {
        position: Position { revision, change },
        deletion,
        value: record,
    })
}

/// Identifies the records of one revision. It detects accidents, so 32 bits are enough.
fn digest(records: &[Record]) -> u32 {
    let add = |digest, record: &Record| XxHash3_64::oneshot_with_seed(digest, &record.value);
    records.iter().fold(0, add) as u32
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use etcd_client::proto::PbKeyValue;
    use prost::Message as _;

    fn put(revision: i64, value: &str) -> [Record; 1] {
        let put = PbKeyValue {
            key: b"key".into(),
            value: value.into(),
            create_revision: 2,
            mod_revision: revision,
            version: revision - 1,
            lease: 0,
        };
        let position = Position { revision: Revision(revision), change: 0 };
        [Record { position, deletion: false, value: put.encode_to_vec() }]
    }

    /// Follows an etcd that is empty at revision 1.
    async fn follow(checksums: &LiveChecksums) -> Follower {
        let mut follower = checksums.follow().await;
        *follower.index = Some(KeyIndex::default());
        lock(&follower.known).restart_at(Revision(1), Checksum(0));
        follower
    }

    #[tokio::test]
    async fn a_revision_that_is_read_again_keeps_its_checksum() -> anyhow::Result<()> {
        let checksums = LiveChecksums::default();
        let mut follower = follow(&checksums).await;
        let first = follower.apply(Revision(2), &put(2, "old"))?;
        follower.apply(Revision(3), &put(3, "new"))?;

        let second = follower.apply(Revision(2), &put(2, "old"))?;

        assert!(first.is_some());
        assert_eq!(second, first);
        Ok(())
    }

    /// S32
    #[tokio::test]
    async fn other_records_at_a_known_revision_discard_all_checksums() -> anyhow::Result<()> {
        let checksums = LiveChecksums::default();
        let mut follower = follow(&checksums).await;
        let discarded = follower.apply(Revision(2), &put(2, "discarded"))?.expect("revision 2 is next");

        let stated = follower.apply(Revision(2), &put(2, "written after a restore"))?;
        drop(follower);

        assert_eq!(stated, None);
        assert_eq!(checksums.prove(Revision(2), discarded), Proof::NeedsComparison(Revision(2)));
        Ok(())
    }
}
