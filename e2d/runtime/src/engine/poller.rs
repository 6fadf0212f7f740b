//! Polls the backup store for the lineage object and the list of backups.
//!
//! Limitation: a poll is timestamped on completion, because etcd's member list must be read after it. Its contents can
//! be older by the duration of the poll. Later writes are still conditional on the lineage object's version.

use super::emptied::EmptiedCheck;
use super::{Engine, pace};
use crate::code::Code;
use crate::config::RestoreFrom;
use crate::engine::restore_from::origin;
use crate::status::backups::{drill_age, last_drill, restorable};
use crate::status::code::Code as StatusCode;
use crate::status::degraded::Degraded;
use crate::status::metrics::RecordedDrill;
use crate::store::{classify_error, damaged, misuse, snapshots, unreadable};
use e2d_backup::catalogue::{Contents, Reader};
use e2d_backup::delta::Stream;
use e2d_backup::replica::Route;
use e2d_backup::store::{Store, StoreError};
use e2d_backup::{auth, lineage, replica};
use e2d_core::base::code::Code as CoreCode;
use e2d_core::base::id::Revision;
use e2d_core::observe::{DrillInfo, OtherBackups, SnapshotInfo, StorePollError, StoreView, Version};
use e2d_core::state::auth::{AuthRecord, AuthView};
use e2d_core::state::lineage::Lineage;
use e2d_support::error::chain;
use e2d_versions::Emptied;
use jiff::Timestamp;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::Instant;

/// How long a poll may take before the store is reported as unreachable.
const STORE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a poll waits for the replica.
const REPLICA_TIMEOUT: Duration = Duration::from_secs(5);
/// The listing limit: seven months of hourly snapshots, or a few megabytes of manifests.
const MAX_SNAPSHOTS: usize = 5000;
/// Identifies the error for a replica that is configured as the primary store.
pub(crate) const IS_REPLICA: &str = "is a backup replica";

/// A finished poll.
#[derive(Debug)]
pub(crate) struct Polled {
    /// The sequence number of the latest poll request when this poll started.
    pub(crate) request_seq: u64,
    pub(crate) poll: Box<Result<StorePoll, StorePollError>>,
}

/// The result of polling the backup store.
#[derive(Debug)]
pub(crate) struct StorePoll {
    /// The input for the core.
    pub(crate) view: StoreView,
    /// When the newest verified snapshot was taken, by its writer's clock. For display only.
    pub(crate) verified_at: Option<Timestamp>,
    /// The time span of the backups. For display only.
    pub(crate) restorable: Option<crate::proto::Restorable>,
    /// The last restore drill of this lineage.
    pub(crate) drilled: Option<RecordedDrill>,
    /// The number of snapshots beyond the listing limit.
    pub(crate) omitted_snapshots: u32,
    /// The lineage object's owner mark; empty without that object.
    pub(crate) owner: String,
    /// Whether `e2d agent` writes this store.
    pub(crate) is_agent_store: bool,
    /// The highest revision that the stored epoch is known to have backed up.
    pub(crate) last_written: Revision,
    /// Whether the store has forked, and has lost its branch record.
    pub(crate) lacks_branch_record: bool,
    /// The version of a truncated lineage object, which `view` lacks.
    pub(crate) truncated_lineage: Option<Version>,
    /// Whether the replica has backups. It is read only while the store is empty.
    pub(crate) replica_in_use: Option<Result<bool, String>>,
    /// What an operator can do, if the store is empty because its objects were deleted.
    pub(crate) emptied_advice: Option<Vec<String>>,
    /// Describes an import that the cluster did not start from.
    pub(crate) unused_import: Option<String>,
    /// Names the stores below this one, if this process has found it empty.
    pub(crate) stores_below: Option<String>,
}

/// What a node that may restore or bootstrap a cluster also needs from the polls.
#[derive(Default)]
pub(crate) struct RestoreChecks {
    pub(crate) restore_from: Option<RestoreFrom>,
    /// Whether the first listing is compared with the replica and the old versions.
    pub(crate) seeks_later_backups: bool,
}

/// Polls the backup store, and sends each result to the driver, until that exits.
///
/// `pace` has the wanted interval and the sequence number of the latest poll request. A change to either triggers a
/// full poll at once. Each result carries the sequence number, so that the driver can discard stale ones.
pub(crate) async fn run(
    engine: Arc<Engine>,
    checks: RestoreChecks,
    events: mpsc::Sender<impl From<Polled>>,
    mut pace: watch::Receiver<(Duration, u64)>,
) {
    let reader = Reader::new(engine.store.clone(), engine.keys.clone(), MAX_SNAPSHOTS);
    let restore_source = checks.restore_from.as_ref();
    let poller = Arc::new(Mutex::new(Poller {
        reader,
        warnings: Warnings::default(),
        listing: None,
        has_credentials: engine.site.etcd_auth.is_configured(),
        has_restore_source: restore_source.is_some(),
        unreported_restore_source: restore_source.and_then(origin::url),
        degraded: engine.degraded.clone(),
        replica: engine.replica.as_ref().map(|replica| replica.route.clone()),
        seeks_later_backups: checks.seeks_later_backups,
        later_backups: None,
        emptied: EmptiedCheck::new(&engine),
    }));

    let mut previous_pace = None;
    let mut changed_at = Instant::now();
    loop {
        // A request made after this point gets its own poll, because this one may miss the change.
        let (mut interval, request_seq) = *pace.borrow_and_update();
        let has_pace_changed = previous_pace != Some((interval, request_seq));
        previous_pace = Some((interval, request_seq));

        // To limit S3 costs, poll less often and reuse the listing for longer while nothing changes.
        let mut listing_ttl = Duration::ZERO;
        if has_pace_changed {
            changed_at = Instant::now();
        } else if engine.is_billed_per_request() {
            listing_ttl = pace::listing_ttl(interval, changed_at.elapsed());
            interval = pace::poll_interval(interval, changed_at.elapsed());
        }

        let poller = poller.clone();
        let task = tokio::spawn(async move { poll_once(&mut *poller.lock().await, listing_ttl).await });
        let is_delivered = report_poll(task, &events, |poll| Polled { request_seq, poll: Box::new(poll) }.into()).await;
        if !is_delivered {
            return;
        }

        let _ = tokio::time::timeout(interval, pace.changed()).await;
    }
}

/// Sends the result of a store poll as an event, and an error for each [`STORE_TIMEOUT`] that passes before it. Returns
/// `false` if the driver has exited.
///
/// Waits for the poll however long it takes: if polls overlapped, each one that hangs would occupy a blocking thread.
pub(crate) async fn report_poll<T, E>(
    mut task: JoinHandle<Result<T, StorePollError>>,
    events: &mpsc::Sender<E>,
    event: impl Fn(Result<T, StorePollError>) -> E,
) -> bool {
    loop {
        let (poll, is_done) = match tokio::time::timeout(STORE_TIMEOUT, &mut task).await {
            Ok(Ok(poll)) => (poll, true),
            Ok(Err(failed)) => (Err(StorePollError::Unreachable(failed.to_string())), true),
            Err(_) => {
                (Err(StorePollError::Unreachable(format!("timed out after {} s", STORE_TIMEOUT.as_secs()))), false)
            }
        };
        let is_sent = events.send(event(poll)).await.is_ok();
        if is_done || !is_sent {
            return is_sent;
        }
    }
}

/// State kept between polls.
struct Poller {
    reader: Reader,
    warnings: Warnings,
    listing: Option<Listing>,
    has_credentials: bool,
    has_restore_source: bool,
    /// The URL of `--restore-from`, until the log has said that the store has a lineage.
    unreported_restore_source: Option<String>,
    degraded: Arc<Degraded>,
    replica: Option<Arc<Route>>,
    /// Whether the next listing is compared with the replica and the old versions. A node that starts without data does that once.
    seeks_later_backups: bool,
    /// What that comparison found beyond the backups of the stored stream.
    later_backups: Option<(Stream, Revision)>,
    emptied: EmptiedCheck,
}

/// The last listing of the backups.
struct Listing {
    at: Instant,
    /// The version of the lineage object at that time.
    version: Option<e2d_backup::store::Version>,
    contents: Contents,
    auth: Option<AuthRecord>,
    is_replica: bool,
    is_agent_store: bool,
    last_written: Revision,
    replica_in_use: Option<Result<bool, String>>,
    emptied: Option<Emptied>,
}

const EARLIER_KEY_HINT: &str = "if the master key was replaced, list the earlier one after the new one, as in \
    `--snapshot-key-file NEW,OLD`; without it, nobody can restore those snapshots";

/// The non-fatal problems already logged, so that each poll does not repeat them.
#[derive(Default)]
struct Warnings {
    unreadable: usize,
    has_too_many: bool,
    had_lineage: bool,
    has_searched_below: bool,
    stores_below: Option<String>,
}

impl Warnings {
    /// Warns once if an empty store contains other stores or a snapshot file, which the operator may have meant.
    async fn log_stores_below(&mut self, store: &dyn Store, has_restore_source: bool) {
        if !std::mem::replace(&mut self.has_searched_below, true)
            && let Some(advice) = misuse::stores_passed_over(store, has_restore_source).await
        {
            tracing::warn!(reason = %StatusCode::ConfigWarning, advice, "the backup store contains data that this cluster does not use");
            self.stores_below = Some(advice);
        }
    }

    /// Warns once if the lineage object has disappeared. A cluster with quorum refills an emptied store within seconds,
    /// and nothing else then shows that the older backups are gone.
    fn log_lost_lineage(&mut self, store: &str, has_lineage: bool) {
        if std::mem::replace(&mut self.had_lineage, has_lineage) && !has_lineage {
            tracing::warn!(
                store,
                reason = %CoreCode::LineageMissing,
                "the lineage object was deleted; `e2d snapshot list` shows the backups that remain, and in a versioned \
                 bucket, `e2d snapshot versions` shows those that were deleted"
            );
        }
    }

    /// Warns if more snapshots are unreadable than at the last poll, or if the store has newly exceeded the listing
    /// limit. Remembers both, so that an unchanged problem is logged only once.
    fn log(&mut self, store: &str, contents: &Contents) {
        let verification_errors = contents.archives.iter().filter_map(|listed| listed.unread.as_ref());
        let unreadable: Vec<&String> =
            contents.unreadable.iter().map(|other| &other.reason).chain(verification_errors).collect();

        if unreadable.len() > self.unreadable {
            let first = unreadable.first().map_or("", |reason| reason.as_str());
            let lacks_key = contents.unreadable.iter().any(|snapshot| snapshot.missing_master_key().is_some());
            tracing::warn!(
                store,
                count = unreadable.len(),
                first,
                hint = lacks_key.then_some(EARLIER_KEY_HINT),
                reason = %CoreCode::SnapshotUnreadable,
                "some snapshots or their verification records are unreadable"
            );
        }
        self.unreadable = unreadable.len();

        let left_out = contents.left_out;
        if left_out > 0 && !self.has_too_many {
            tracing::warn!(
                store,
                looked_at = MAX_SNAPSHOTS,
                left_out,
                reason = %Code::TooManySnapshots,
                "too many snapshots; ignoring the oldest until some are pruned"
            );
        }
        self.has_too_many = left_out > 0;
    }
}

/// Reads the lineage object, lists the backups, and summarizes both for the planner and the node's status. A listing
/// younger than `ttl` is reused while the lineage object is unchanged.
///
/// Fails if either read fails, so that an unreachable store never looks empty. Also fails if the lineage object is
/// malformed, or the store is a replica. The caller decides whether to trust the key that signed the object.
async fn poll_once(poller: &mut Poller, ttl: Duration) -> Result<StorePoll, StorePollError> {
    // Taken first, so that a failed poll leaves nothing to reuse.
    let cached = poller.listing.take();

    let object = lineage::read(&**poller.reader.store()).await.map_err(|error| classify_error(&error))?;
    poller.warnings.log_lost_lineage(&poller.reader.store().describe(), object.is_some());

    let version = object.as_ref().map(|object| object.version.clone());
    let mut owner = String::new();
    let mut truncated_lineage = None;
    let lineage = match object {
        None => None,
        // Keep the version, so that the leader can replace the object with a conditional write.
        Some(object) if lineage::is_truncated(&object.bytes) => {
            truncated_lineage = Some(Version(object.version.0));
            None
        }
        Some(object) => {
            let (lineage, mark) =
                Lineage::decode(&object.bytes).map_err(|error| StorePollError::Malformed(chain(&error)))?;
            owner = mark;
            Some((lineage, Version(object.version.0)))
        }
    };

    let stored_lineage = lineage.as_ref().map(|(lineage, _)| lineage);
    let lineage_id = stored_lineage.map(|lineage| lineage.lineage);
    if let Some(stored_lineage) = stored_lineage
        && let Some(source) = poller.unreported_restore_source.take()
    {
        origin::report(&**poller.reader.store(), stored_lineage, &source, &poller.degraded).await;
    }

    // An operator is about to decide what becomes of an emptied store.
    let reusable =
        cached.filter(|cached| cached.version == version && cached.at.elapsed() < ttl && cached.emptied.is_none());
    let listing = match reusable {
        Some(cached) => cached,
        None => list(poller, version, stored_lineage).await.map_err(|error| classify_error(&error))?,
    };
    let Listing {
        contents, auth: auth_record, is_replica, is_agent_store, last_written, replica_in_use, emptied, ..
    } = &*poller.listing.insert(listing);
    if *is_replica {
        let store = poller.reader.store().describe();
        return Err(StorePollError::ForeignOwner(format!("{store} {IS_REPLICA}, which cannot be a primary store")));
    }

    // The backups of `--restore-from` rule out an empty bootstrap, even while their store is unreachable (S2).
    let external_backups =
        if poller.has_restore_source && lineage.is_none() { OtherBackups::Old } else { OtherBackups::Nothing };
    poller.warnings.log(&poller.reader.store().describe(), contents);

    let readable_snapshots = snapshots(contents);
    let is_usable = |snapshot: &&SnapshotInfo| {
        snapshot.verified && stored_lineage.is_some_and(|lineage| snapshot.is_usable_for(lineage))
    };
    let newest = readable_snapshots.iter().filter(is_usable).max_by_key(|snapshot| (snapshot.epoch, snapshot.revision));
    let newest = newest.and_then(|newest| contents.find(newest.id));
    let verified_at = newest.map(|listed| listed.archive.manifest.created_at);
    let restorable = restorable(contents, stored_lineage);

    // A drill that finds corrupt data can end its snapshot's history, and must still be reported.
    let drilled =
        last_drill(contents.archives.iter().chain(poller.reader.other_histories()), lineage_id, Timestamp::now());
    let drill = drilled.as_ref().map(|RecordedDrill { epoch, drill, .. }| DrillInfo {
        epoch: *epoch,
        ago: drill_age(Timestamp::now(), drill.ended_at),
        passed: drill.failure_reason().is_none(),
    });

    let lacks_branch_record = stored_lineage.is_some_and(|lineage| poller.reader.lacks_branch_record(lineage));
    let unused_import = stored_lineage.and_then(|lineage| misuse::unused_import(contents, lineage));
    let view = StoreView {
        lineage,
        drill,
        archives: readable_snapshots,
        closed: unreadable(contents),
        damaged: damaged(contents),
        others: contents.others().max(external_backups),
        auth: AuthView {
            record: auth_record.clone(),
            snapshots: auth::states(contents),
            has_credentials: poller.has_credentials,
        },
        ..StoreView::default()
    };

    let url = poller.reader.store().describe();
    let omitted = u32::try_from(contents.left_out).unwrap_or(u32::MAX);
    Ok(StorePoll {
        view,
        verified_at,
        restorable,
        drilled,
        omitted_snapshots: omitted,
        owner,
        is_agent_store: *is_agent_store,
        last_written: *last_written,
        lacks_branch_record,
        truncated_lineage,
        replica_in_use: replica_in_use.clone(),
        emptied_advice: emptied.map(|emptied| poller.emptied.advice(emptied, &url)),
        unused_import,
        stores_below: poller.warnings.stores_below.clone(),
    })
}

/// Lists the backups, and reads what is cached with the listing. `lineage` is the store's lineage object, and `version`
/// its version.
///
/// With a lineage object, reads etcd's recorded auth state and the highest revision ever backed up. Without one, checks
/// whether the store only looks new: it may be a replica or a part of another store, it may have been emptied, or its
/// replica may still have backups.
async fn list(
    poller: &mut Poller,
    version: Option<e2d_backup::store::Version>,
    lineage: Option<&Lineage>,
) -> Result<Listing, StoreError> {
    let at = Instant::now();
    let contents = poller.reader.read().await?;
    let store = &**poller.reader.store();
    let mut listing = Listing {
        at,
        version,
        contents,
        auth: None,
        is_replica: false,
        is_agent_store: lineage.is_some_and(Lineage::is_agent),
        last_written: Revision(0),
        replica_in_use: None,
        emptied: None,
    };

    if let Some(lineage) = lineage {
        listing.auth = auth::read(store, lineage.lineage).await?;
        let in_primary = poller.reader.last_written(&listing.contents, Stream::of(lineage)).await?;
        listing.last_written = include_other_evidence(poller, lineage, in_primary).await;
        return Ok(listing);
    }

    // Without a lineage object, there is no revision to compare with the replica's.
    poller.seeks_later_backups = false;
    let is_empty = listing.contents.archives.is_empty() && listing.contents.others() == OtherBackups::Nothing;
    if is_empty {
        misuse::refuse_inner_directory(store).await?;
        poller.warnings.log_stores_below(store, poller.has_restore_source).await;
    }

    // With `--restore-from`, an empty bootstrap is ruled out anyway (S2).
    let may_bootstrap_empty = is_empty && !poller.has_restore_source;
    let emptied = async { if may_bootstrap_empty { poller.emptied.run(store).await } else { Ok(None) } };

    // A replica keeps the lineage object under another name, which `read_copy` reads.
    let (copy, emptied) = tokio::try_join!(lineage::read_copy(store), emptied)?;
    (listing.is_replica, listing.emptied) = (copy.is_some(), emptied);
    listing.is_agent_store =
        !listing.contents.archives.is_empty() && crate::store::agent_store::has_lease(store).await?;

    // Backups in the replica rule out an empty bootstrap too.
    if let Some(replica) = poller.replica.as_ref().filter(|_| may_bootstrap_empty) {
        listing.replica_in_use = Some(is_in_use(&*replica.replica.store).await);
    }
    Ok(listing)
}

/// Returns the highest revision that was backed up. Only the replica can show that the whole primary store was rolled
/// back, and only old versions that its last deltas were deleted (S3). Either is ignored if it fails or is slow (S23).
async fn include_other_evidence(poller: &mut Poller, lineage: &Lineage, in_primary: Revision) -> Revision {
    let stream = Stream::of(lineage);
    if std::mem::take(&mut poller.seeks_later_backups) {
        let deleted = poller.emptied.deleted_beyond(stream, &poller.reader.branches().branches, in_primary);
        let (copied, deleted) = tokio::join!(
            copied_beyond(poller.replica.as_deref(), lineage, in_primary),
            tokio::time::timeout(REPLICA_TIMEOUT, deleted)
        );
        poller.later_backups = copied.max(deleted.ok().flatten()).map(|revision| (stream, revision));
    }

    match poller.later_backups {
        Some((compared, revision)) if compared == stream => in_primary.max(revision),
        _ => in_primary,
    }
}

async fn copied_beyond(replica: Option<&Route>, lineage: &Lineage, known: Revision) -> Option<Revision> {
    match tokio::time::timeout(REPLICA_TIMEOUT, Box::pin(replica?.copied_beyond(lineage, known))).await {
        Ok(Ok(copied)) => return copied,
        Ok(Err(error)) => tracing::info!(error = chain(&error), "cannot compare the backups with the replica"),
        Err(_) => tracing::info!("comparing the backups with the replica timed out"),
    }
    None
}

async fn is_in_use(replica: &dyn Store) -> Result<bool, String> {
    match tokio::time::timeout(REPLICA_TIMEOUT, replica::has_backups(replica)).await {
        Ok(result) => result.map_err(|error| chain(&error)),
        Err(_) => Err(format!("timed out after {} s", REPLICA_TIMEOUT.as_secs())),
    }
}
