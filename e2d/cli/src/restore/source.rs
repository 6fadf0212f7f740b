//! Selects the snapshot and the target revision of a restore.

use super::RestoreArgs;
use crate::code::Code;
use crate::exit::Failure;
use crate::output::note;
use crate::snapshot::{Catalog, EpochFlag, SnapshotRef, name_epoch, short_id, store_failure};
use crate::time;
use e2d_backup::catalogue::{Contents, ListedSnapshot};
use e2d_backup::choice::Trust;
use e2d_backup::delta::{self, Chain, DeltaName, Stream};
use e2d_backup::restorable;
use e2d_backup::store::StoreError;
use e2d_core::base::id::{Epoch, LineageId, Revision, SnapshotId};
use e2d_history::clock::{self, Ambiguity, Backup, ClockStep};
use e2d_history::restorable_snapshots;
use e2d_runtime::config::SiteConfig;
use e2d_runtime::store::scope::Wanted;
use jiff::Timestamp;
use std::collections::BTreeSet;

/// A snapshot, and the revision to reach with its deltas.
#[derive(Clone, Copy)]
pub(crate) struct Source<'a> {
    pub(crate) listed: &'a ListedSnapshot,
    pub(crate) revision: Revision,
}

#[derive(Debug, thiserror::Error)]
enum SourceError {
    #[error("{store} has no snapshot at or before revision {revision}")]
    Revision { store: String, revision: Revision },
    #[error("{store} has no snapshot at or before {at}")]
    Instant { store: String, at: Timestamp },
    #[error("{at} is in the future; the current time is {now}")]
    Future { at: Timestamp, now: Timestamp },
    #[error("cannot determine the revision at {at:.0}, because {step}")]
    Clock { at: Timestamp, step: Box<ClockStep> },
    #[error("cannot reach revision {wanted}: the deltas of snapshot {archive} end at revision {reaches}")]
    DeltasEnd { archive: String, wanted: Revision, reaches: Revision },
    #[error("cannot list the deltas")]
    List(#[source] StoreError),
}

impl<'a> Source<'a> {
    /// Selects a snapshot and every later delta of its epoch. Fails if one of them is missing.
    pub(crate) async fn with_all_deltas(catalog: &Catalog, listed: &'a ListedSnapshot) -> Result<Self, Failure> {
        let names = deltas(catalog, listed.stream(), listed.revision()).await?;
        let wanted = names.iter().map(|name| name.last).fold(listed.revision(), Revision::max);

        let Chain { reaches, .. } = Chain::find(names, listed.revision(), wanted);
        if reaches < wanted {
            let error = SourceError::DeltasEnd { archive: short_id(&listed.archive), wanted, reaches };
            let hint = format!("choose a later snapshot, or pass only `--revision {reaches}`");
            return Err(Failure::failed_with_hint(error, hint).reason(Code::RestorePointUnavailable));
        }

        Ok(Self { listed, revision: wanted })
    }
}

impl RestoreArgs {
    pub(super) async fn source<'a>(&self, catalog: &'a Catalog) -> Result<Source<'a>, Failure> {
        self.selector().source(catalog).await
    }

    pub(super) fn selector(&self) -> Selector {
        Selector { revision: self.revision, at: self.at, archive: self.archive.clone() }
    }
}

/// A restore point as the command line gives it. The first field that is set decides.
pub(crate) struct Selector {
    pub(crate) revision: Option<Revision>,
    pub(crate) at: Option<Timestamp>,
    pub(crate) archive: Option<SnapshotRef>,
}

impl Selector {
    /// Opens the backup store. Of an agent's store, the catalog has only the epoch of this point.
    pub(crate) async fn open(&self, site: &SiteConfig, mut epoch: EpochFlag) -> Result<Catalog, Failure> {
        let mut catalog = Catalog::open(site).await?;
        let wanted = match (self.revision, self.at, &self.archive) {
            (Some(revision), ..) => Wanted::Revision(revision),
            (_, Some(at), _) if at != time::LATEST => Wanted::Time(at),
            (_, _, Some(id @ SnapshotRef::Prefix(prefix))) => match catalog.find(id, Trust::Verified) {
                Ok(found) => Wanted::SnapshotOf(found.snapshot().manifest.epoch),
                Err(failure) => {
                    let branch = catalog.histories.branch_of_prefix(prefix).ok_or(failure)?;
                    epoch.branch.get_or_insert(branch.0);
                    Wanted::Latest
                }
            },
            _ => Wanted::Latest,
        };

        catalog.narrow(epoch, wanted).await?;
        Ok(catalog)
    }

    /// Resolves `--revision`, `--at` or the snapshot argument to a snapshot, and the revision to reach with its deltas.
    ///
    /// A snapshot ID is restored without deltas. The default is the latest verified snapshot with all its deltas.
    pub(crate) async fn source<'a>(&self, catalog: &'a Catalog) -> Result<Source<'a>, Failure> {
        self.resolve(catalog).await.map_err(|failure| name_epoch(failure, catalog.scope.as_ref()))
    }

    async fn resolve<'a>(&self, catalog: &'a Catalog) -> Result<Source<'a>, Failure> {
        match (self.revision, self.at, &self.archive) {
            (Some(wanted), ..) => {
                let listed = self.newest(catalog, |listed| listed.revision() <= wanted)?;
                let names = deltas(catalog, listed.stream(), listed.revision()).await?;
                // `reaches` is how far the deltas continue from the snapshot without a gap.
                let Chain { reaches, .. } = Chain::find(names, listed.revision(), wanted);
                if reaches >= wanted {
                    return Ok(Source { listed, revision: wanted });
                }

                let error = SourceError::DeltasEnd { archive: short_id(&listed.archive), wanted, reaches };
                let hint = format!("use `--revision {reaches}`, the closest earlier revision");
                Err(Failure::failed_with_hint(error, hint).reason(Code::RestorePointUnavailable))
            }
            (_, Some(at), _) => self.source_at(catalog, at).await,
            (_, _, Some(snapshot @ SnapshotRef::Prefix(_))) => {
                let listed = catalog.find_good(snapshot)?;
                Ok(Source { listed, revision: listed.revision() })
            }
            (_, _, None | Some(SnapshotRef::Newest)) => {
                catalog.require_branch_record()?;
                let listed = catalog.find_good(&SnapshotRef::Newest)?;
                // Later writes were backed up but cannot be reached. Losing them must be the operator's choice.
                if let Some(gap) = catalog.gap_after(listed).await? {
                    let repair = match restorable::unverified_after(&catalog.contents, listed) {
                        Some(later) => {
                            format!("run `e2d snapshot verify {}` on a node and retry", short_id(&later.archive))
                        }
                        None => "put the missing backup back, use a replica that has it".to_owned(),
                    };
                    let hint = format!("{repair}, or accept the loss with `--revision {}`", gap.reaches);
                    return Err(Failure::failed_with_hint(gap, hint).reason(Code::RestorePointUnavailable));
                }

                let revision = restorable::latest_revision(&catalog.contents, catalog.lineage()?, listed);
                Ok(Source { listed, revision })
            }
        }
    }

    /// Resolves `--at`: returns the latest usable snapshot written up to `at`, and the revision of the last backup of
    /// its epoch up to that time.
    ///
    /// If deltas are missing, warns and returns the revision before the gap. Fails if `at` is in the future, precedes
    /// all snapshots, or is ambiguous because a clock was set back.
    async fn source_at<'a>(&self, catalog: &'a Catalog, at: Timestamp) -> Result<Source<'a>, Failure> {
        let now = Timestamp::now();
        if at > now && at != time::LATEST {
            let error = SourceError::Future { at, now };
            let hint = "check the date and UTC offset of --at";
            return Err(Failure::failed_with_hint(error, hint).reason(Code::RestorePointUnavailable));
        }

        let is_dated_up_to_at = |listed: &ListedSnapshot| listed.archive.manifest.created_at <= at;
        let lineages: BTreeSet<_> =
            catalog.contents.archives.iter().map(|listed| listed.archive.manifest.lineage).collect();
        // Without a lineage object, infer the cluster from the snapshots.
        let lineage = match (catalog.lineage()?, lineages.first()) {
            (Some(lineage), _) => lineage.lineage,
            (None, Some(only)) if lineages.len() == 1 => *only,
            (None, _) => self.newest(catalog, is_dated_up_to_at)?.archive.manifest.lineage,
        };

        let (backups, delta_names) = backups(catalog, lineage, at).await?;
        // The backups that were written up to `at`, allowing for wrong clocks.
        let written = clock::until(&backups, at, now).map_err(|ambiguity| clock_failure(at, &ambiguity))?;

        let snapshot_ids = |backups: &[Backup]| -> BTreeSet<SnapshotId> {
            backups.iter().filter_map(|backup| Some(backup.snapshot?.0)).collect()
        };
        let usable_ids = snapshot_ids(&backups);
        let written_ids = snapshot_ids(written);
        // `newest` does not choose an unusable snapshot. Pass those too, so that it reports skipping them.
        let listed = self.newest(catalog, |listed| {
            written_ids.contains(&listed.archive.id)
                || (!usable_ids.contains(&listed.archive.id) && is_dated_up_to_at(listed))
        })?;

        let stream = listed.stream();
        let last_written = written.iter().rfind(|backup| backup.epoch == stream.epoch);
        let wanted = last_written.map_or(listed.revision(), |last| last.revision);
        let delta_names = delta_names.into_iter().filter(|name| name.stream == stream && name.last <= wanted).collect();
        let revision = Chain::find(delta_names, listed.revision(), wanted).reaches;
        if revision < wanted {
            note(&format!("that time is revision {wanted}, but the deltas after revision {revision} are missing"));
        } else if written.len() == backups.len()
            && let Some(gap) = catalog.gap_after(listed).await?
        {
            // The last delta is missing, so its time is unknown.
            note(&format!("warning: that time may be later than revision {revision}: {gap}"));
        }
        Ok(Source { listed, revision })
    }

    /// Returns the latest verified snapshot that satisfies `fits`.
    fn newest<'a>(
        &self,
        catalog: &'a Catalog,
        fits: impl Fn(&ListedSnapshot) -> bool,
    ) -> Result<&'a ListedSnapshot, Failure> {
        let store = || catalog.store.describe();
        let snapshots: Vec<ListedSnapshot> =
            catalog.contents.archives.iter().filter(|listed| fits(listed)).cloned().collect();
        if snapshots.is_empty() {
            // A snapshot that cannot be opened may be the one that fits.
            catalog.require_readable()?;

            let error = match (self.revision, self.at) {
                (Some(revision), _) => SourceError::Revision { store: store(), revision },
                (None, at) => SourceError::Instant { store: store(), at: at.unwrap_or_default().min(Timestamp::now()) },
            };
            let hint = later_point_hint(catalog);
            return Err(catalog.explain(Failure::failed_with_hint(error, hint)).reason(Code::RestorePointUnavailable));
        }
        let chosen =
            catalog.newest_including_discarded(&Contents { archives: snapshots, ..Contents::default() })?.archive.id;
        catalog.find_good(&SnapshotRef::Prefix(chosen.to_string()))
    }
}

/// Names the first point by its revision, because the times of `snapshot list` are rounded down.
fn later_point_hint(catalog: &Catalog) -> String {
    let lineage = catalog.lineage().ok().flatten();
    let restorable = lineage.map_or_default(|known| restorable_snapshots(&catalog.contents, known.lineage, lineage));
    let first = restorable.iter().map(|listed| listed.revision()).min();
    let example = first.map_or_default(|revision| format!(", such as the earliest, `--revision {revision}`"));

    format!("choose a later point{example}; `e2d snapshot list` shows the available snapshots")
}

/// Lists a lineage's restorable snapshots and the deltas that matter for `at`, in the order in which they were written.
///
/// Returns both kinds as one timeline, and the names of those deltas.
async fn backups(
    catalog: &Catalog,
    lineage: LineageId,
    at: Timestamp,
) -> Result<(Vec<Backup>, Vec<DeltaName>), Failure> {
    let snapshots = restorable_snapshots(&catalog.contents, lineage, catalog.lineage()?);
    let of_snapshot = |listed: &&ListedSnapshot| {
        let manifest = &listed.archive.manifest;
        let snapshot = Some((listed.archive.id, manifest.raft_index));
        Backup { epoch: manifest.epoch, revision: listed.revision(), snapshot, time: manifest.created_at }
    };
    let mut backups: Vec<Backup> = snapshots.iter().map(of_snapshot).collect();
    clock::sort(&mut backups);

    // A day has up to 86,400 deltas, so list only those since the second-to-last snapshot before `at`. The extra
    // snapshot reveals a clock step shortly before the last one.
    let snapshots_up_to_at = backups.iter().take_while(|backup| backup.time <= at).count();
    let (epoch, revision) =
        backups.get(snapshots_up_to_at.saturating_sub(2)).map_or((Epoch(0), Revision(0)), Backup::position);

    // A stream is the sequence of deltas of one epoch.
    let streams: BTreeSet<Stream> = snapshots.iter().map(|listed| listed.stream()).collect();
    let mut names = Vec::new();
    for stream in streams.into_iter().filter(|stream| stream.epoch >= epoch) {
        let after = if stream.epoch == epoch { revision } else { Revision(0) };
        names.extend(deltas(catalog, stream, after).await?);
    }

    backups.extend(names.iter().map(Backup::from));
    clock::sort(&mut backups);
    Ok((backups, names))
}

fn clock_failure(at: Timestamp, ambiguity: &Ambiguity) -> Failure {
    let hint = format!(
        "{}; inspect one with `e2d restore --revision N --into DIR --yes`, and use --revision instead of --at",
        ambiguity.candidates()
    );
    Failure::failed_with_hint(SourceError::Clock { at, step: Box::new(ambiguity.step) }, hint)
        .reason(Code::RestoreTimeAmbiguous)
}

/// Lists the deltas of a stream that extend past a revision.
async fn deltas(catalog: &Catalog, stream: Stream, after: Revision) -> Result<Vec<DeltaName>, Failure> {
    let names = delta::list_usable(&*catalog.store, &catalog.keys, stream, after).await;
    let hint = "retry, or pass a snapshot ID to restore without deltas";
    Ok(names.map_err(|error| store_failure(error, SourceError::List, hint))?.into_keys().collect())
}
