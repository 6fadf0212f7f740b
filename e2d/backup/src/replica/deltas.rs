//! Copies deltas, merging consecutive ones to save requests.

use super::coverage::Coverage;
use super::{Plan, ReplicaError, Route, fork_ids, snapshots};
use crate::delta::{self, CheckedDelta, DeltaError, DeltaName, DeltaReader, Packs, RevisionDigest, Stream, Writer};
use crate::restorable::Depth;
use crate::{auth, branches};
use e2d_core::base::id::{Epoch, Revision};
use e2d_core::state::branches::BranchId;
use jiff::SignedDuration;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The longest time that a merged delta spans, which limits the precision of a point-in-time restore.
const MAX_SPAN_SECONDS: i64 = 60;
/// Deltas are merged up to this uncompressed size.
const MAX_MERGED_BYTES: usize = 4 << 20;
/// Fewer deltas than this rarely include a whole pack, so the packs are not listed.
const MIN_DELTAS_FOR_PACKS: usize = 512;

/// What a restore from the replica would get.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Reach {
    pub epoch: Epoch,
    pub revision: Revision,
    /// Whether a restore from the source would have got no more when the copy began.
    pub is_current: bool,
}

/// Copies the deltas that a replica lacks.
pub struct DeltaCopier {
    route: Arc<Route>,
    /// The stream that the other fields belong to.
    stream: Option<Stream>,
    writer: Option<Writer>,
    /// The last revision that `writer` has uploaded.
    written: Revision,
    /// What the replica had at its last listing, and what was uploaded since.
    copied: Coverage,
    depth: Depth,
    /// The end of the last complete copy. The next one continues there, even if the replica has a later snapshot.
    resume_after: Option<Revision>,
    uploaded: usize,
}

impl DeltaCopier {
    #[must_use]
    pub fn new(route: Arc<Route>) -> Self {
        Self {
            route,
            stream: None,
            writer: None,
            copied: Coverage::default(),
            written: Revision(0),
            depth: Depth::Full,
            resume_after: None,
            uploaded: 0,
        }
    }

    /// Returns the number of merged deltas that this copier has uploaded.
    #[must_use]
    pub fn uploaded(&self) -> usize {
        self.uploaded
    }

    /// Creates a copier that does not download the replica's existing deltas to check them.
    #[must_use]
    pub fn quick(route: Arc<Route>) -> Self {
        Self { depth: Depth::Quick, ..Self::new(route) }
    }

    /// Does nothing, because every copy lists the replica.
    #[doc(hidden)]
    pub fn forget_listing(&mut self) {}

    /// Copies to the replica the deltas that a restore of the latest revision needs, including those that it has lost.
    ///
    /// Returns the revision that a restore from the replica would now reach, and whether that is as far as one from the
    /// source. Returns `None` until both stores have a snapshot. After [`ReplicaError::Incomplete`], a new plan repairs
    /// the replica.
    pub async fn copy_latest(&mut self, plan: &Plan) -> Result<Option<Reach>, ReplicaError> {
        self.check_base(plan).await?;

        let Some(source_snapshot) = plan.source_base else { return Ok(None) };

        // A stream is the deltas of one epoch's etcd cluster. They apply only to a snapshot of the same stream.
        let stream = source_snapshot.stream;
        let replica_snapshot_in_stream = plan.replica_base.filter(|base| base.stream == stream);
        let snapshot_revision = replica_snapshot_in_stream.unwrap_or(source_snapshot).revision;

        // If the previous call ended before that snapshot, continue there, so that the replica's history has no gap.
        let start = match self.resume_after {
            Some(previous_end) if self.stream == Some(stream) => previous_end.min(snapshot_revision),
            _ => snapshot_revision,
        };

        // Rebuild `self.copied` from the replica's intact deltas. `reach` follows them up to the first gap.
        let record = branches::read(&*self.route.replica.store).await?.branches;
        let intact = self.route.auditor.intact_deltas(&record, stream, start, self.depth).await?;
        self.set_listing(stream, &intact.deltas);
        let copied_up_to = self.copied.reach(start);
        self.resume_after = Some(copied_up_to);

        let source_deltas = self.list_source(stream, copied_up_to).await?;
        let end = source_deltas.last_key_value().map_or(copied_up_to, |(name, _)| name.last);
        let mut in_either_store = self.copied.clone();
        for name in source_deltas.keys() {
            in_either_store.add(name);
        }
        let target_revision = in_either_store.reach(source_snapshot.revision);

        let skipped_delta_error = self.copy(plan, source_deltas).await?;
        self.resume_after = Some(end);

        // An unusable delta matters only if it leaves the replica behind the source.
        if let Some(error) = skipped_delta_error
            && self.copied.reach(source_snapshot.revision) < target_revision
        {
            return Err(error.into());
        }

        let Some(replica_snapshot) = plan.replica_base else { return Ok(None) };
        let epoch = replica_snapshot.stream.epoch;
        if replica_snapshot.stream != stream {
            return Ok(Some(Reach { epoch, revision: replica_snapshot.revision, is_current: false }));
        }

        let revision = self.copied.reach(replica_snapshot.revision);
        Ok(Some(Reach { epoch, revision, is_current: revision >= target_revision }))
    }

    /// Copies the deltas before the latest snapshot, for point-in-time restores. Skips those that are unusable.
    pub async fn copy_history(&mut self, plan: &Plan) -> Result<(), ReplicaError> {
        let Some(latest) = plan.source_base else { return Ok(()) };
        for stream in plan.streams.iter().rev().copied() {
            let mut names = self.list_source(stream, Revision(0)).await?;
            names.retain(|name, _| (stream, name.last) <= (latest.stream, latest.revision));
            let Some(first) = names.keys().map(|name| name.follows).min() else { continue };
            let replica = &self.route.replica;
            let listed = delta::list_usable(&*replica.store, &replica.keys, stream, first).await?;
            self.set_listing(stream, &listed.into_keys().collect::<Vec<_>>());
            names.retain(|name, _| !self.copied.contains(name) && plan.keeps(name, &self.route.keep));
            self.copy(plan, names).await?;
        }
        Ok(())
    }

    async fn list_source(&self, stream: Stream, after: Revision) -> Result<BTreeMap<DeltaName, u64>, ReplicaError> {
        Ok(delta::list_usable(&*self.route.source.store, &self.route.source.keys, stream, after).await?)
    }

    /// Checks that the replica is still this source's, and has what a restore needs besides deltas.
    async fn check_base(&self, plan: &Plan) -> Result<(), ReplicaError> {
        let is_marked = !self.route.marker(plan.lineage.lineage).await?.is_outdated(plan);
        if !is_marked || !self.route.check_primary().await? {
            return Err(ReplicaError::Incomplete("its marker is missing, damaged or outdated".to_owned()));
        }

        let record = branches::read(&*self.route.source.store).await?.branches;
        if fork_ids(&record) != fork_ids(&plan.branches) {
            return Err(ReplicaError::Incomplete("the primary store has begun another history".to_owned()));
        }
        self.route.copy_branches(&record).await?;

        match plan.replica_base {
            Some(base) => snapshots::check_present(&self.route, base).await,
            None => Ok(()),
        }
    }

    /// Switches to a stream, of which the replica has these deltas.
    fn set_listing(&mut self, stream: Stream, names: &[DeltaName]) {
        if self.stream.replace(stream) != Some(stream) {
            self.writer = None;
            self.resume_after = None;
        }
        // The audit checks a writer's data key only along with its deltas.
        self.writer.take_if(|writer| !names.iter().any(|name| writer.has_written(name)));

        self.copied = Coverage::default();
        for name in names {
            self.copied.add(name);
        }
    }

    /// Copies each of the source's deltas in `candidates`, given with their sizes, that has a revision the replica
    /// lacks.
    ///
    /// An unusable delta is skipped, and `Ok(Some(_))` holds the error of the last such delta. Any other failure, such
    /// as an unreachable store, ends the copy with `Err`.
    async fn copy(
        &mut self,
        plan: &Plan,
        mut candidates: BTreeMap<DeltaName, u64>,
    ) -> Result<Option<DeltaError>, ReplicaError> {
        // The auth record is read after the listing and written first, so that no restore serves a protected write
        // without authentication.
        auth::copy(&*self.route.source.store, &*self.route.replica.store, plan.lineage.lineage).await?;

        let mut last_skip_error = None;
        loop {
            let mut covered_revisions = self.copied.clone();
            let mut to_copy = Vec::new();
            for (name, size_bytes) in &candidates {
                if !covered_revisions.contains(name) {
                    covered_revisions.add(name);
                    to_copy.push((*name, *size_bytes));
                }
            }
            let Some(error) = self.copy_in_order(&to_copy).await? else { return Ok(last_skip_error) };

            // Drop the deltas that the error shows to be unusable, and select again: another writer may have stored the
            // same revisions.
            let count_before = candidates.len();
            candidates.retain(|name, _| !error.rules_out(name));
            if candidates.len() == count_before {
                return Err(error.into());
            }
            last_skip_error = Some(error);
        }
    }

    /// Copies deltas up to the first that cannot be read, and returns its error.
    async fn copy_in_order(&mut self, names: &[(DeltaName, u64)]) -> Result<Option<DeltaError>, ReplicaError> {
        let packs = if names.len() < MIN_DELTAS_FOR_PACKS { Packs::Ignore } else { Packs::Use };
        let mut reader = DeltaReader::new(&self.route.source.store, &self.route.source.keys, names, packs).await;
        reader.use_cache(&self.route.recent);
        let mut pending: Option<Batch> = None;
        let end = loop {
            let next = match reader.next_checked().await {
                Ok(Some((name, delta))) => Batch::of(name, delta),
                end => break end.err(),
            };
            if let Some(batch) = pending.as_mut().filter(|batch| batch.accepts(&next)) {
                batch.append(next);
            } else if let Some(batch) = pending.replace(next) {
                self.upload(batch).await?;
            }
        };
        if let Some(batch) = pending {
            self.upload(batch).await?;
        }
        Ok(end)
    }

    /// Uploads a batch of consecutive source deltas to the replica as one delta, reads it back to verify it, and
    /// records it as copied. The writer, which holds the encryption key, is kept for the next batch only on success.
    async fn upload(&mut self, Batch { last: newest_delta, merged, .. }: Batch) -> Result<(), ReplicaError> {
        let replica = &self.route.replica;
        // A failed or cancelled upload discards the writer: a retry may merge other deltas under the same name, which
        // must not reuse the encryption key. For the same reason, lost deltas are uploaded again by a new writer.
        let is_reupload = newest_delta.last <= self.written;
        let branch = BranchId::of(newest_delta.writer);
        self.writer.take_if(|writer| is_reupload || writer.branch() != branch);

        let writer = if let Some(writer) = self.writer.take() {
            writer
        } else {
            let nonce = BranchId::nonce(branch, rand::random());
            let writer = Writer::new(replica.store.clone(), &replica.keys, newest_delta.stream, nonce).await?;
            writer.check_key(&replica.keys).await?;
            writer
        };

        // `pack` adds a second to the timestamp. Subtract one, so that the copy has the same timestamp as the source.
        let encoded = writer.pack_checked(merged, newest_delta.timestamp() - SignedDuration::from_secs(1)).await?;
        let name = writer.put(&encoded).await?;
        writer.read_back(&encoded).await?;

        self.copied.add(&name);
        self.route.auditor.on_uploaded(&encoded);
        self.writer = Some(writer);
        self.written = name.last;
        self.uploaded += 1;
        Ok(())
    }
}

/// Consecutive deltas of the source, merged into one.
struct Batch {
    /// The time of the first delta, in Unix seconds.
    started_at: i64,
    last: DeltaName,
    merged: CheckedDelta,
    size_bytes: usize,
}

impl Batch {
    fn of(name: DeltaName, merged: CheckedDelta) -> Self {
        let size_bytes = merged.delta.records.iter().map(|record| size_of_val(record) + record.value.len()).sum();
        Self { started_at: name.written_at, last: name, merged, size_bytes }
    }

    /// A delta of another history or branch, or from after a clock step, stays separate, so that a restore still detects
    /// those.
    fn accepts(&self, next: &Self) -> bool {
        let (records, mut digest) = (&self.merged.delta.records, RevisionDigest::at(self.last.last));
        let start = records.partition_point(|record| record.position.revision < digest.revision());
        records[start..].iter().for_each(|record| digest.add(record));

        let has_same_digest = (next.last.follows, next.merged.delta.joint) == (digest.revision(), digest.digest());
        let has_same_checksum = self.merged.checksums.last() == next.merged.checksums.first();
        let has_same_branch = BranchId::of(self.last.writer) == BranchId::of(next.last.writer);
        let is_within_span = (self.last.written_at..=self.started_at + MAX_SPAN_SECONDS).contains(&next.started_at);
        let fits = self.size_bytes + next.size_bytes <= MAX_MERGED_BYTES;
        has_same_digest && has_same_checksum && has_same_branch && is_within_span && fits
    }

    fn append(&mut self, next: Self) {
        let CheckedDelta { delta, checksums } = next.merged;
        self.merged.delta.records.extend(delta.records);
        self.merged.delta.leases.extend(delta.leases);
        self.merged.checksums.extend(checksums.into_iter().skip(1));
        (self.last, self.size_bytes) = (next.last, self.size_bytes + next.size_bytes);
    }
}
