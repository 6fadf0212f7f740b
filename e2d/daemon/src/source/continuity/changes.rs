//! Extends a proof to a later revision, by comparing only the changes since. Its cost does not depend on the database.

use super::ProofError;
use crate::source::{Connection, SourceError};
use e2d_agent::Checksum;
use e2d_agent::continuity::Finding;
use e2d_backup::database::{Position, Record};
use e2d_backup::delta::{self, Chain, DeltaError, DeltaReader, Packs, Stream};
use e2d_backup::keys::Keys;
use e2d_backup::store::{Disposition, Store};
use e2d_core::base::id::Revision;
use e2d_etcd::client::{Change, Kind};
use e2d_history::HistoryError;
use std::sync::Arc;

/// Converts the changes of one revision to the records that a delta has.
pub(crate) fn records(changes: Vec<Change>) -> impl Iterator<Item = Record> {
    changes.into_iter().zip(0..).map(|(Change { revision, deletion, record, .. }, change)| Record {
        position: Position { revision, change },
        deletion,
        value: record,
    })
}

pub(crate) fn checksum(record: &Record) -> Checksum {
    Checksum::of(&record.key(), &record.value)
}

/// Compares the checksum of etcd's changes in `after + 1 ..= until` with `expected`.
pub(crate) async fn compare_checksum(
    connection: &Connection,
    after: Revision,
    until: Revision,
    expected: Checksum,
) -> Result<Finding, SourceError> {
    if connection.0.member.confirm().await? < until {
        return Ok(Finding::ChangesDiffer);
    }

    Ok(match connection.0.change_sums.sum(after, until).await {
        Ok(Some(found)) if found == expected => Finding::Continues(until),
        Ok(Some(_)) => Finding::ChangesDiffer,
        Ok(None) => Finding::ChangesUnavailable,
        Err(error) if error.kind == Kind::Compacted => Finding::ChangesUnavailable,
        Err(error) => return Err(error.into()),
    })
}

/// Like [`compare_checksum`], with the checksum of the stored deltas.
pub(super) async fn compare_deltas(
    connection: &Connection,
    (store, keys): (&Arc<dyn Store>, &Keys),
    stream: Stream,
    after: Revision,
    until: Revision,
) -> Result<Finding, ProofError> {
    if until <= after {
        return Ok(Finding::Continues(after));
    }

    match sum_deltas(store, keys, stream, after, until).await {
        Ok(Some(expected)) => Ok(compare_checksum(connection, after, until, expected).await?),
        Err(error) if error.disposition() == Disposition::Retry => {
            Err(ProofError::Backups(HistoryError::from(delta::ReplayError::from(error)).into()))
        }
        Ok(None) | Err(_) => Ok(Finding::ChangesUnavailable),
    }
}

/// Returns `None` if the deltas have a gap.
async fn sum_deltas(
    store: &Arc<dyn Store>,
    keys: &Keys,
    stream: Stream,
    after: Revision,
    until: Revision,
) -> Result<Option<Checksum>, DeltaError> {
    let sizes = delta::list_usable(&**store, keys, stream, after).await.map_err(DeltaError::List)?;
    let Chain { segments, reaches } = Chain::find(sizes.keys().copied().collect(), after, until);
    if reaches < until {
        return Ok(None);
    }

    let deltas: Vec<_> = segments.into_iter().map(|name| (name, sizes[&name])).collect();
    let mut reader = DeltaReader::new(store, keys, &deltas, Packs::Ignore).await.with_low_memory();
    let mut sum = Checksum::default();
    let mut summed = after;
    while let Some((_, delta)) = reader.next().await? {
        // Consecutive deltas may overlap.
        let is_new = |record: &&Record| summed < record.position.revision && record.position.revision <= until;
        delta.records.iter().filter(is_new).for_each(|record| sum += checksum(record));
        summed = summed.max(delta.last());
    }
    Ok(Some(sum))
}
