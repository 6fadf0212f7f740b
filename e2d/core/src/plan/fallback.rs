//! What to restore when a snapshot turns out to be damaged (S3, S15).
//!
//! An older snapshot takes its place only if its deltas reach the same revision. Accepting a loss is the operator's
//! decision.

use crate::id::{ArchiveId, Epoch, Revision};
use crate::lineage::{Lineage, Source};
use crate::observe::{ArchiveSeen, World};
use crate::reason::Reason;

/// Returns `source` if it is not known to be damaged, else an equivalent source.
///
/// # Errors
/// Every other snapshot would lose data.
pub(super) fn sound(world: &World, lineage: &Lineage, source: Source) -> Result<Source, Reason> {
    let Some(view) = world.last_store_view() else { return Ok(source) };
    if !view.damaged.iter().any(|damaged| damaged.id == source.archive) {
        return Ok(source);
    }
    let is_equivalent = |archive: &&ArchiveSeen| {
        let covers = (archive.revision..=archive.reaches).contains(&source.revision);
        archive.counts_for(lineage) && archive.epoch == source.epoch && covers
    };
    match view.archives.iter().filter(is_equivalent).max_by_key(|archive| (archive.verified, archive.revision)) {
        Some(older) => Ok(Source { archive: older.id, ..source }),
        None => Err(loss(world, lineage, source.archive, source.epoch, source.revision)),
    }
}

/// Describes what is left without the damaged `snapshot`.
pub(super) fn loss(world: &World, lineage: &Lineage, snapshot: ArchiveId, epoch: Epoch, revision: Revision) -> Reason {
    let left = super::restore::furthest(world, lineage);
    Reason::SnapshotDamaged { snapshot, wanted: (epoch, revision), left }
}
