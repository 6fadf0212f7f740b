//! Reads the changes after a revision, in order and across restores.

use super::inventory::{Origin, Step};
use super::key::KeyRange;
use super::{History, HistoryError};
use e2d_backup::database::{Change, Database, Record};
use e2d_backup::delta::{DeltaError, DeltaName, DeltaReader, Packs, SummaryReader};
use e2d_core::base::id::Revision;
use e2d_etcd::client::VOLATILE_PREFIX;
use jiff::Timestamp;

/// How much the log downloads.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Detail {
    /// Only the changes that are in deltas. Gaps are skipped.
    Overview,
    Changes,
    Values,
}

pub enum Event {
    /// A put or delete. A put has its value with [`Detail::Values`].
    Change(Change, Option<Vec<u8>>),
    /// The whole cluster returned to the keys of `restored`, and continued at `revision`.
    Restore { revision: Revision, restored: Revision },
}

/// One pass over the log.
struct Reader<'a, F> {
    range: &'a KeyRange,
    detail: Detail,
    /// Every event up to this revision has been emitted.
    done: Revision,
    emit: F,
}

impl History {
    /// Returns the earliest revision after which the log has no gap.
    pub async fn log_start(&mut self) -> Result<Revision, HistoryError> {
        self.list_after(Revision(0)).await?;
        Ok(self.inventory.log_start())
    }

    /// Returns whether the backups have an older state than that of a revision.
    pub fn has_snapshot_before(&self, revision: Revision) -> bool {
        self.inventory.snapshots.first().is_some_and(|first| first.revision < revision)
    }

    /// Returns the revision after which the changes since a time begin.
    pub async fn log_start_at(&mut self, time: Timestamp) -> Result<Revision, HistoryError> {
        match self.point_at(Some(time)).await {
            Err(HistoryError::NotCovered { .. }) if time < self.inventory.latest()?.time => {
                let is_first_epoch = self.agent_epoch.is_none_or(|epoch| epoch.0 == 1);
                match self.log_start().await? {
                    // The cluster is younger than that, and the log has all its changes.
                    start @ Revision(1) if is_first_epoch && time < self.inventory.snapshots[0].time => Ok(start),
                    start => Err(HistoryError::BeforeLog { time, start }),
                }
            }
            point => Ok(point?.revision),
        }
    }

    /// Reads the changes to `range` after revision `after` from the backups. Calls `emit` with each event, in order,
    /// and the time of its backup. Returns the last revision that the backups cover.
    ///
    /// If a delta is unusable, it is dropped from the inventory and reading continues from other backups. Revisions
    /// that no backup has are a `LogGap` error, except that `Detail::Overview` skips gaps between backups.
    pub async fn log(
        &mut self,
        after: Revision,
        range: &KeyRange,
        detail: Detail,
        emit: impl FnMut(Timestamp, Event),
    ) -> Result<Revision, HistoryError> {
        self.list_after(Revision(after.0 - 1)).await?;

        let mut reader = Reader { range, detail, done: after, emit };
        let mut last_error = None;
        loop {
            // Plan which backup supplies each range of revisions that has not been emitted yet.
            let steps = self.inventory.steps(reader.done);
            if detail != Detail::Overview
                && let Some(gap) = steps.iter().rfind(|step| step.origin == Origin::Gap)
            {
                return Err(HistoryError::LogGap { after: gap.after, until: gap.until, source: last_error });
            }
            let Some(end) = steps.last().map(|step| step.until) else {
                // Either nothing has changed, or the revision is in the future.
                self.check_revision(reader.done).await?;
                return self.inventory.latest().map(|_| reader.done);
            };

            let error = match reader.read(self, steps).await {
                Ok(()) if detail == Detail::Overview => return Ok(end),
                // `latest` fails if the cluster is known to have gone beyond the last readable backup.
                Ok(()) => return self.inventory.latest().map(|_| end),
                Err(HistoryError::Delta(error)) => error,
                Err(error) => return Err(error),
            };

            // Drop the unusable deltas and retry: another writer's deltas or a snapshot may have the same changes.
            let count_before = self.inventory.deltas.len();
            self.inventory.deltas.retain(|name, _| !error.rules_out(name));
            if self.inventory.deltas.len() == count_before {
                return Err(HistoryError::Delta(error));
            }

            // If the dropped deltas were the last of their epoch or of the log, the new plan shows no gap for them. It
            // skips to the next restore or ends early instead.
            let remaining = self.inventory.steps(reader.done);
            let leading_restore = remaining.first().filter(|step| matches!(step.origin, Origin::Restore { .. }));
            let ends_early = remaining.last().is_none_or(|step| step.until < end);
            if leading_restore.is_some() || ends_early {
                let until = leading_restore.map_or(end, |step| step.until);
                return Err(HistoryError::LogGap { after: reader.done, until, source: Some(error) });
            }

            last_error = Some(error);
        }
    }
}

impl<F: FnMut(Timestamp, Event)> Reader<'_, F> {
    async fn read(&mut self, history: &History, steps: Vec<Step>) -> Result<(), HistoryError> {
        // The revision of the restore marker, if it cannot concern the selected keys.
        let mut marker = None;
        for Step { until, origin, .. } in steps {
            match origin {
                Origin::Deltas(deltas) => self.read_deltas(history, &deltas).await?,
                Origin::Snapshot(index) if self.detail != Detail::Overview && marker != Some(until) => {
                    self.read_snapshot(history, index, until).await?;
                }
                Origin::Restore { restored, time } => {
                    (self.emit)(time, Event::Restore { revision: until, restored });
                    marker = (!self.range.overlaps(VOLATILE_PREFIX)).then_some(Revision(until.0 + 1));
                }
                Origin::Snapshot(_) | Origin::Gap => {}
            }
            self.done = until;
        }
        Ok(())
    }

    /// Emits the changes to the selected keys from consecutive `deltas`, given with their stored sizes.
    ///
    /// A delta's summary lists its changes without the values, and suffices unless values are wanted. If a delta is
    /// unusable, the changes before it are still emitted, and `self.done` tells the caller where to resume.
    async fn read_deltas(&mut self, history: &History, deltas: &[(DeltaName, u64)]) -> Result<(), HistoryError> {
        let failed = |error: DeltaError| HistoryError::Delta(error.into());

        let mut summaries = SummaryReader::new(&history.store, &history.keys, deltas).await;
        let mut reached = self.done;
        let mut digest = None;
        let mut checksum = None;
        let mut to_download = Vec::new();
        let summaries_result = loop {
            let (name, summary) = match summaries.next().await {
                Ok(Some(next)) => next,
                Ok(None) => break Ok(()),
                Err(error) => break Err(error),
            };

            // A delta of another history has another checksum. One of an older release only has a digest.
            let stated = summary.checksum_at(&name, reached);
            let has_other_checksum = checksum.zip(stated).is_some_and(|(known, stated)| known != stated);
            let has_other_digest =
                name.follows == reached && digest.is_some_and(|digest| digest != summary.previous_digest);
            if has_other_checksum || has_other_digest {
                break Err(DeltaError::Parted { segment: name, at: reached });
            }
            checksum = summary.checksum_at(&name, name.last);

            // Deltas can overlap, so skip the revisions that an earlier one covered.
            let range = self.range;
            let mut changes =
                summary.changes.into_iter().filter(|change| change.revision > reached.0 && range.contains(&change.key));
            if self.detail != Detail::Values {
                changes.for_each(|change| (self.emit)(name.timestamp(), Event::Change(change, None)));
            } else if changes.next().is_some() {
                to_download.push((name, history.inventory.deltas[&name]));
            }

            reached = name.last;
            digest = Some(summary.last_digest);
        };

        // Only the deltas that change a selected key are downloaded for their values.
        let mut deltas = DeltaReader::new(&history.store, &history.keys, &to_download, Packs::Use).await;
        for (name, _) in to_download {
            // The skipped deltas change no selected key, so they count as done even if this download fails.
            self.done = self.done.max(name.follows);
            let Some((_, delta)) = deltas.next().await.map_err(failed)? else { break };
            delta.records.iter().try_for_each(|record| self.emit_record(name.timestamp(), record))?;
            self.done = name.last;
        }

        self.done = reached;
        summaries_result.map_err(failed)
    }

    async fn read_snapshot(&mut self, history: &History, index: usize, until: Revision) -> Result<(), HistoryError> {
        let mut database = Database::open(history.download(index).await?)?;
        for record in database.since(self.done)? {
            let record = record?;
            if record.position.revision > until {
                break;
            }
            self.emit_record(history.inventory.snapshots[index].time, &record)?;
        }
        Ok(())
    }

    fn emit_record(&mut self, time: Timestamp, record: &Record) -> Result<(), HistoryError> {
        let is_wanted = |change: &Change| change.revision > self.done.0 && self.range.contains(&change.key);
        if let Some(change) = record.change()?.filter(is_wanted) {
            let value =
                if self.detail == Detail::Values && !change.is_delete { Some(record.key_value()?.value) } else { None };
            (self.emit)(time, Event::Change(change, value));
        }
        Ok(())
    }
}
