//! `e2d snapshot export`.
//!
//! Unlike a restore, an export bumps the revision only on request, and compacts only if it could exceed etcd's quota.

use super::catalog::{Catalog, exit_of, short_id};
use super::stream::{self, Spool};
use super::{SnapshotArgs, SnapshotRef, scratch_dir};
use crate::Cli;
use crate::code::{Code, failure};
use crate::exit::{Exit, Failure};
use crate::output::{Format, json, note};
use crate::restore::source::{Selector, Source};
use crate::restore::{self, auth};
use camino::{Utf8Path, Utf8PathBuf};
use clap::Args;
use clap::CommandFactory as _;
use clap::error::ErrorKind;
use e2d_backup::database::DatabaseError;
use e2d_backup::delta::ReplayError;
use e2d_backup::legacy::PutError;
use e2d_backup::snapshot::{Compaction, Export, FetchError, Repairs, Replayed, ReplayedError};
use e2d_core::base::id::Revision;
use e2d_core::observe::Policy;
use e2d_history::restorable_snapshots;
use e2d_runtime::config::store::Location;
use e2d_runtime::config::{SiteConfig, hide_credentials};
use e2d_runtime::engine::legacy_backup;
use jiff::Timestamp;

/// Leaves room for etcd's revision, a signed 64-bit integer, to grow.
const MAX_BUMP: u64 = 1 << 60;

#[derive(Debug, Clone, Args)]
#[group(skip)]
pub struct ExportFlags {
    #[command(flatten)]
    pub(super) point: ExportPoint,
    /// Raise the revision by this much and mark the history as compacted, for restore tools that cannot
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u64).range(1..=MAX_BUMP))]
    bump_revision: Option<u64>,
    /// Never compact the history, although the export may then exceed etcd's quota
    #[arg(long, conflicts_with = "bump_revision")]
    keep_history: bool,
}

#[derive(Debug, Clone, Args)]
#[group(multiple = false)]
pub(super) struct ExportPoint {
    /// Include all the deltas after the snapshot
    #[arg(long)]
    with_deltas: bool,
    /// Export this etcd revision, using a snapshot and deltas
    #[arg(long, value_name = "NUMBER", value_parser = restore::revision)]
    revision: Option<Revision>,
    /// Export this point in time, such as '5 minutes ago' or 2026-11-22T03:00:00Z (RFC 3339)
    #[arg(long, value_name = "TIME", allow_hyphen_values = true, value_parser = restore::point_in_time)]
    at: Option<Timestamp>,
}

#[derive(Debug, thiserror::Error)]
enum ExportError {
    #[error("cannot export snapshot {0}")]
    Fetch(String, #[source] ReplayedError),
    #[error("{0} already exists")]
    Exists(Utf8PathBuf),
    #[error("invalid destination {0:?}: {1}")]
    Destination(String, String),
    #[error("cannot export snapshot {0}")]
    Put(String, #[source] PutError),
}

impl ExportFlags {
    fn export(&self, source: Source<'_>) -> Export {
        let mut export = Export::default();
        export.revision = needs_deltas(source).then_some(source.revision);
        export.compaction = if self.keep_history { Compaction::Never } else { Compaction::Full };
        export.bump = self.bump_revision.unwrap_or(0);
        export
    }

    /// Returns the flag, with a leading space, that a suggested export must repeat.
    fn repair_flag(&self) -> String {
        match self.bump_revision {
            Some(bump) => format!(" --bump-revision {bump}"),
            None if self.keep_history => " --keep-history".to_owned(),
            None => String::new(),
        }
    }
}

impl ExportPoint {
    fn is_explicit(&self) -> bool {
        self.revision.is_some() || self.at.is_some()
    }

    pub(super) fn selector(&self, snapshot: &SnapshotRef) -> Selector {
        Selector { revision: self.revision, at: self.at, archive: Some(snapshot.clone()) }
    }

    async fn source<'a>(&self, catalog: &'a Catalog, snapshot: &SnapshotRef) -> Result<Source<'a>, Failure> {
        let uses_deltas = self.with_deltas || self.is_explicit();
        if !uses_deltas {
            let listed = catalog.find_good(snapshot)?;
            return Ok(Source { listed, revision: listed.revision() });
        }

        match snapshot {
            SnapshotRef::Newest => self.selector(snapshot).source(catalog).await,
            SnapshotRef::Prefix(_) if self.is_explicit() => {
                let message = "--revision and --at choose the snapshot, and cannot be used with a snapshot ID";
                Err(Failure::Usage(Cli::command().error(ErrorKind::ArgumentConflict, message)))
            }
            SnapshotRef::Prefix(_) => Source::with_all_deltas(catalog, catalog.find_good(snapshot)?).await,
        }
    }
}

/// Exports a backup to a new file, or to a URL in Go e2d's format.
///
/// `snapshot` and `flags` select the revision. Warns if the backups have later changes and those flags did
/// not ask for this revision.
pub(super) async fn export(
    args: &SnapshotArgs,
    site: &SiteConfig,
    catalog: &Catalog,
    snapshot: &SnapshotRef,
    flags: &ExportFlags,
    to: &Utf8Path,
) -> Result<(), Failure> {
    let point = &flags.point;
    let is_url = to.as_str().contains("://") || to.as_str().starts_with("arn:");
    let spool = Spool::for_destination(to, site)?;
    let is_file = !is_url && spool.is_none();
    if is_file && to.symlink_metadata().is_ok() {
        let hint = if to.is_dir() {
            format!("that is a directory; name a new file, as in --to {}", to.join("snapshot.db"))
        } else {
            "choose another file with --to; e2d does not overwrite files".to_owned()
        };
        return Err(Failure::failed_with_hint(ExportError::Exists(to.to_owned()), hint).reason(Code::DestinationExists));
    }

    let source = point.source(catalog, snapshot).await?;
    let stored = &source.listed.archive;
    if needs_deltas(source) {
        // Deltas have no users or roles. An export serves no clients, so outdated ones are only a warning.
        let allow_rollback = true;
        auth::check(catalog, site, stored, allow_rollback).await?;
    }

    let revision = source.revision;
    let latest = latest_revision(catalog, source);
    let mut report = serde_json::json!({
        "id": stored.id, "revision": revision, "snapshot_revision": source.listed.revision(), "latest_revision": latest,
    });
    if let Some(scope) = &catalog.scope {
        report["epoch"] = scope.epoch.0.into();
    }

    let export = flags.export(source);
    let (destination, repairs) = if is_url {
        let (object, repairs) = to_url(catalog, source, export, to.as_str(), site).await?;
        report["object"] = object.as_str().into();
        (format!("{object} in Go e2d's format"), repairs)
    } else {
        let file = spool.as_ref().map_or(to, Spool::path);
        let written = to_file(catalog, source, export, file).await;
        let repairs = written.map_err(|error| fetch_failure(source, error, directory_of(file)))?;
        let size_bytes = std::fs::metadata(file).map_err(failure(Code::ExportFailed))?.len();
        if let Some(spool) = spool {
            spool.send().await?;
        }

        report["file"] = to.as_str().into();
        report["size_bytes"] = size_bytes.into();
        let name = if is_file { to.as_str() } else { "standard output" };
        (format!("{name}, {size_bytes} bytes"), repairs)
    };

    report["compacted"] = (repairs.compacted.is_some() || export.bump > 0).into();
    report["alarms_disarmed"] = repairs.has_disarmed_alarms.into();
    note_repairs(repairs, export);

    let mut bumped = String::new();
    if export.bump > 0 {
        let bumped_revision = revision.0.saturating_add_unsigned(export.bump);
        report["bumped_revision"] = bumped_revision.into();
        bumped = format!(", bumped to {bumped_revision}");
        warn_of_low_bump(catalog, revision, latest, export.bump);
    }

    let omits_changes_by_default = latest > revision && !point.is_explicit();
    if omits_changes_by_default {
        let next = if is_file { format!("{to}.latest") } else { to.to_string() };
        let epoch = catalog.scope.as_ref().map_or_default(|scope| format!(" --epoch {}", scope.epoch));
        let (repairs, next) = (flags.repair_flag(), shlex::try_quote(&next).unwrap_or_default());
        let command = format!("e2d snapshot export --with-deltas{epoch}{repairs} --to={next}");
        note(&format!(
            "warning: the export leaves out the changes after revision {revision}, and the backups reach revision \
             {latest}; to include them, run `{}`",
            args.store.append_to(&args.verb.as_of().append_to(&command))
        ));
    }

    let result = match args.output {
        Format::Json => json(&report)?,
        Format::Table => format!("{}  written to {destination}, at revision {revision}{bumped}\n", short_id(stored)),
    };
    stream::report(to, &result)
}

fn note_repairs(repairs: Repairs, export: Export) {
    if repairs.has_disarmed_alarms {
        note("the snapshot had an etcd alarm, which the export leaves out");
    }
    if repairs.compacted.is_some() && export.bump == 0 {
        note("the history is compacted, so that the export fits etcd's quota; --keep-history keeps it");
    }
}

/// Warns unless the bumped revision exceeds every one in the backups, which clients may have seen (S9).
fn warn_of_low_bump(catalog: &Catalog, revision: Revision, latest: Revision, bump: u64) {
    let in_other_epochs = catalog.scope.as_ref().map_or(0, |scope| scope.lead_over(revision));
    let lead = in_other_epochs.max(latest.0.abs_diff(revision.0));
    if bump <= lead {
        let enough = lead.saturating_add(Policy::default().bump);
        note(&format!(
            "warning: etcd has been {lead} revisions further, so clients may keep stale caches; \
             export again with `--bump-revision {enough}`"
        ));
    }
}

fn needs_deltas(source: Source<'_>) -> bool {
    source.revision > source.listed.revision()
}

/// Returns the latest revision that the backups of the source's lineage reach.
fn latest_revision(catalog: &Catalog, source: Source<'_>) -> Revision {
    // An export by snapshot ID must work even if the lineage object is damaged.
    let lineage = catalog.lineage().ok().flatten();
    let snapshots = restorable_snapshots(&catalog.contents, source.listed.archive.manifest.lineage, lineage);

    let candidates = snapshots.into_iter().chain([source.listed]);
    candidates.map(|listed| catalog.contents.reachable_revision(listed)).fold(source.revision, Revision::max)
}

fn directory_of(file: &Utf8Path) -> &Utf8Path {
    match file.parent() {
        Some(parent) if !parent.as_str().is_empty() => parent,
        _ => Utf8Path::new("."),
    }
}

async fn to_file(
    catalog: &Catalog,
    source: Source<'_>,
    export: Export,
    to: &Utf8Path,
) -> Result<Repairs, ReplayedError> {
    let stored = &source.listed.archive;
    let (database, repairs) = Replayed::export(&catalog.store, &catalog.keys, stored, export, directory_of(to)).await?;
    database.publish(to.file_name().unwrap_or_default()).await?;
    Ok(repairs)
}

/// Writes a backup to a directory or bucket in Go e2d's format, and returns the name of the object.
async fn to_url(
    catalog: &Catalog,
    source: Source<'_>,
    export: Export,
    to: &str,
    site: &SiteConfig,
) -> Result<(String, Repairs), Failure> {
    let hint = "set --to to an existing directory (file://DIR/) or bucket (s3://, az:// or gs://)";
    let failed = |error| Failure::failed_with_hint(error, hint).reason(Code::ExportFailed);
    let url = Location::parse(to).map_err(|fault| {
        let error = ExportError::Destination(hide_credentials(to), fault.reason);
        Failure::failed_with_hint(error, fault.hint.as_deref().unwrap_or(hint)).reason(Code::ExportFailed)
    })?;
    let target = legacy_backup::open_store(&url, &site.aws)
        .map_err(|error| Failure::failed_with_hint(error, hint).reason(Code::ExportFailed))?;

    let stored = &source.listed.archive;
    let scratch = scratch_dir(site);
    let exported = Replayed::export(&catalog.store, &catalog.keys, stored, export, &scratch).await;
    let (database, repairs) = exported.map_err(|error| fetch_failure(source, error, &scratch))?;

    let written = target.put_replayed(database, &scratch, Timestamp::now()).await;
    let key = written.map_err(|error| failed(ExportError::Put(short_id(stored), error)))?;
    Ok((target.describe(&key), repairs))
}

/// `directory` is where the database was being written.
fn fetch_failure(source: Source<'_>, error: ReplayedError, directory: &Utf8Path) -> Failure {
    let has_corrupt_record =
        matches!(error, ReplayedError::Replay(ReplayError::Database { source: DatabaseError::Record { .. }, .. }));
    let is_about_a_file = matches!(
        error,
        ReplayedError::Fetch(FetchError::NoSpace { .. } | FetchError::File { .. })
            | ReplayedError::Replay(ReplayError::Database { .. })
            | ReplayedError::File(_)
    );
    let is_local = is_about_a_file && !has_corrupt_record;

    let exit = match &error {
        ReplayedError::Fetch(error) if !is_local => exit_of(error.disposition()),
        ReplayedError::Replay(error) if !is_local => exit_of(error.disposition()),
        _ => Exit::Failed,
    };

    let advice = match &error {
        ReplayedError::Replay(ReplayError::Gap { reaches, .. }) => {
            format!("export what is intact with `--revision {reaches}`")
        }
        _ if is_local => {
            format!("check that directory {directory} exists and has free space for two copies of the database")
        }
        _ => "check the backups with `e2d snapshot verify --drill`".to_owned(),
    };

    let error = ExportError::Fetch(short_id(&source.listed.archive), error);
    Failure::with_hint(exit, error, format!("no file was written; {advice}")).reason(Code::ExportFailed)
}
