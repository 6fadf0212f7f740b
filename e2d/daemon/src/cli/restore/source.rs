//! Selects the snapshot and the target revision of a restore.

use super::RestoreArgs;
use crate::cli::code::Code;
use crate::cli::exit::Failure;
use crate::cli::snapshot::{ArchiveRef, Catalog, short, store_failure};
use e2d_backup::catalogue::{Contents, Listed};
use e2d_backup::segment::{self, Chain, SegmentName};
use e2d_backup::store::StoreError;
use e2d_core::id::Revision;
use jiff::Timestamp;

/// A snapshot, and the revision to reach with its deltas.
#[derive(Clone, Copy)]
pub(super) struct Source<'a> {
    pub(super) listed: &'a Listed,
    pub(super) revision: Revision,
}

#[derive(Debug, thiserror::Error)]
enum SourceError {
    #[error("{store} has no snapshot at or before revision {revision}")]
    Revision { store: String, revision: Revision },
    #[error("{store} has no snapshot at or before {at}")]
    Instant { store: String, at: Timestamp },
    #[error("{at} is in the future; the current time is {now}")]
    Future { at: Timestamp, now: Timestamp },
    #[error("cannot reach revision {wanted}: the deltas of snapshot {archive} end at revision {reaches}")]
    Short { archive: String, wanted: Revision, reaches: Revision },
    #[error("cannot list the deltas")]
    List(#[source] StoreError),
}

impl RestoreArgs {
    /// Resolves `--revision`, `--at` or the snapshot argument. A snapshot ID is restored without deltas.
    pub(super) async fn source<'a>(&self, from: &'a Catalog) -> Result<Source<'a>, Failure> {
        match (self.revision, self.at, &self.archive) {
            (Some(wanted), ..) => {
                let listed = self.newest(from, |listed| listed.revision() <= wanted)?;
                let Chain { reaches, .. } = deltas(from, listed, wanted, |_| true).await?;
                if reaches >= wanted {
                    return Ok(Source { listed, revision: wanted });
                }
                let error = SourceError::Short { archive: short(&listed.archive), wanted, reaches };
                let hint = format!("use `--revision {reaches}`, the closest earlier revision");
                Err(Failure::advise(error, hint).reason(Code::RestorePointUnavailable))
            }
            (_, Some(at), _) => {
                let now = Timestamp::now();
                if at > now {
                    let (error, hint) = (SourceError::Future { at, now }, "check the date and UTC offset of --at");
                    return Err(Failure::advise(error, hint).reason(Code::RestorePointUnavailable));
                }
                let listed = self.newest(from, |listed| listed.archive.manifest.created_at <= at)?;
                let deltas = deltas(from, listed, Revision(i64::MAX), |name| name.instant() <= at).await?;
                Ok(Source { listed, revision: deltas.reaches })
            }
            (_, _, Some(archive @ ArchiveRef::Prefix(_))) => {
                let listed = from.find_good(archive)?;
                Ok(Source { listed, revision: listed.revision() })
            }
            (_, _, None | Some(ArchiveRef::Newest)) => {
                let listed = from.find_good(&ArchiveRef::Newest)?;
                Ok(Source { listed, revision: from.contents.reaches(listed) })
            }
        }
    }

    /// Returns the latest verified snapshot that satisfies `fits`.
    fn newest<'a>(&self, from: &'a Catalog, fits: impl Fn(&Listed) -> bool) -> Result<&'a Listed, Failure> {
        let store = || from.store.describe();
        let archives: Vec<Listed> = from.contents.archives.iter().filter(|listed| fits(listed)).cloned().collect();
        if archives.is_empty() {
            let error = match (self.revision, self.at) {
                (Some(revision), _) => SourceError::Revision { store: store(), revision },
                (None, at) => SourceError::Instant { store: store(), at: at.unwrap_or_default() },
            };
            let hint = "choose a later point; `e2d snapshot list` shows the available snapshots";
            return Err(Failure::advise(error, hint).reason(Code::RestorePointUnavailable));
        }
        let chosen = from.newest_then(&Contents { archives, ..Contents::default() })?.archive.id;
        from.find_good(&ArchiveRef::Prefix(chosen.to_string()))
    }
}

/// Returns the contiguous deltas after a snapshot that satisfy `counts`, up to `wanted`.
async fn deltas(
    catalog: &Catalog,
    listed: &Listed,
    wanted: Revision,
    counts: impl Fn(&SegmentName) -> bool,
) -> Result<Chain, Failure> {
    let names = segment::usable(&*catalog.store, &catalog.keys, listed.stream(), listed.revision()).await;
    let hint = "retry, or pass a snapshot ID to restore without deltas";
    let names = names.map_err(|error| store_failure(error, SourceError::List, hint))?;
    Ok(Chain::find(names.into_keys().filter(counts).collect(), listed.revision(), wanted))
}
