//! `--restore-from`: imports one revision of another cluster's backups as epoch 0 of a new lineage.
//!
//! The source store is only read. A damaged snapshot is not even marked there.

pub(crate) mod origin;

use super::legacy_backup::{self, ImportSource};
use crate::code::Code;
use crate::config::{RestoreFrom, RestorePoint, SiteConfig, StoreAccess};
use crate::node::auth::{self, InspectError};
use crate::store::scope::{self, ScopeError, Wanted};
use crate::store::versions::{self, ViewError};
use crate::store::{self, KeysError};
use camino::Utf8Path;
use e2d_backup::catalogue::{self, Contents, ListedSnapshot};
use e2d_backup::choice::{SelectionCriteria, SkipReason, Trust, choose};
use e2d_backup::database::{Database, DatabaseError};
use e2d_backup::delta::{self, Chain, Packs, ReplayError};
use e2d_backup::keys::Keys;
use e2d_backup::replica::{KeyedStore, follow_updates};
use e2d_backup::snapshot::{self, Compression, FetchError, SnapshotForm, SnapshotMetadata, StoredSnapshot, WriteError};
use e2d_backup::store::{Prefix, Store, StoreError};
use e2d_backup::{lineage, restorable};
use e2d_core::base::id::{LineageId, Nonce, Revision, SnapshotId};
use e2d_core::observe::Policy;
use e2d_core::state::auth::{AuthVeto, AuthView};
use e2d_core::state::epoch_end::AfterPause;
use e2d_core::state::lineage::{DecodeError, Lineage};
use e2d_history::{History, HistoryError, restorable_snapshots};
use e2d_versions::Emptied;
use jiff::Timestamp;
use std::io::{self, Seek as _};
use std::sync::atomic::AtomicU64;

const KEY_FLAGS: &str = "--restore-from-kms-key, --restore-from-key-file or --restore-from-passphrase-file";
const OWN_KEY_FLAGS: &str = "--snapshot-kms-key, --snapshot-key-file or --snapshot-passphrase-file";

#[derive(Debug, thiserror::Error)]
pub(crate) enum RestoreFromError {
    #[error(
        "{0} is no snapshot file, and has no lineage object, so it is neither a cluster's backup store nor a replica"
    )]
    NoLineage(String),
    #[error("{0} has no verified snapshot at or before the requested point")]
    NoSnapshot(String),
    #[error("cannot read the latest snapshot in {0}: {1}; set that store's key with {KEY_FLAGS}")]
    Unreadable(String, String),
    #[error("cannot read the latest snapshot in {0}: {1}; set its key with {OWN_KEY_FLAGS}")]
    OwnStoreUnreadable(String, String),
    #[error(
        "the backups reach only revision {reaches}, not {wanted}; to accept that, set --restore-revision {reaches}"
    )]
    Gap { reaches: Revision, wanted: Revision },
    #[error(
        "the latest snapshot is not verified; run `e2d snapshot verify {snapshot} --snapshot-url {url}` on this node \
         with that store's key, or accept a loss with --restore-revision {reaches}"
    )]
    Unverified { url: String, snapshot: SnapshotId, reaches: Revision },
    #[error("the snapshot {0}; set {flag}", flag = match .0 {
        AuthVeto::Rollback => "--restore-allow-auth-rollback to accept that",
        AuthVeto::NoCredentials => "--etcd-password-file",
    })]
    Auth(AuthVeto),
    #[error("{0}; select a point with --restore-at, or export one with `e2d snapshot export --epoch` and import that")]
    Epoch(ScopeError),
    #[error(
        "{url} has had a cluster again since {time}, and was emptied once more; `e2d snapshot versions` shows the time \
         for --restore-as-of; to go back further, pass this store as --restore-from, and set another --snapshot-url"
    )]
    UsedAgain { url: String, time: Timestamp },
    #[error(transparent)]
    View(#[from] ViewError),
    #[error(transparent)]
    Keys(#[from] KeysError),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Lineage(#[from] DecodeError),
    #[error("the backups do not cover {wanted}; the nearest available point is {nearest}")]
    NotCovered { wanted: String, nearest: String },
    #[error(transparent)]
    Time(HistoryError),
    #[error(transparent)]
    Inspect(#[from] InspectError),
    #[error(transparent)]
    Fetch(#[from] FetchError),
    #[error(transparent)]
    Replay(#[from] ReplayError),
    #[error(transparent)]
    Database(#[from] DatabaseError),
    #[error(transparent)]
    Write(#[from] WriteError),
    #[error("cannot use the temporary database")]
    Scratch(#[from] io::Error),
}

impl From<HistoryError> for RestoreFromError {
    fn from(error: HistoryError) -> Self {
        let HistoryError::NotCovered { wanted, nearest } = error else { return Self::Time(error) };
        let points = nearest.iter().map(|point| format!("--restore-revision {} ({:.0})", point.revision, point.time));
        Self::NotCovered { wanted, nearest: points.collect::<Vec<_>>().join(" or ") }
    }
}

impl From<ScopeError> for RestoreFromError {
    fn from(error: ScopeError) -> Self {
        match error {
            ScopeError::Store(cause) => Self::Store(cause),
            other => Self::Epoch(other),
        }
    }
}

/// Returns the source if it is a snapshot file, such as that of `etcdctl snapshot save`, and not a store.
///
/// A file has only one point in time, so it is never taken for another that the settings ask for.
pub(crate) async fn open_file(settings: &RestoreFrom) -> Option<ImportSource> {
    if settings.as_of.is_some() || !matches!(settings.point, RestorePoint::Latest) {
        return None;
    }

    // A store's policy need not allow the object that is named like its prefix, and a directory marker is no snapshot.
    if settings.access.url.is_remote() && has_objects_below(&settings.access).await {
        return None;
    }
    legacy_backup::open_single(&settings.access).await
}

/// A reader of a single file may lack the permission to list, so an error counts as no objects.
async fn has_objects_below(access: &StoreAccess) -> bool {
    let Ok(Some(store)) = store::connect(access) else { return false };
    store.list(&Prefix::default(), None, 1).await.is_ok_and(|page| !page.entries.is_empty())
}

/// The backup to import.
pub(crate) struct Selected {
    pub(crate) source: KeyedStore,
    listed: ListedSnapshot,
    pub(crate) revision: Revision,
    /// Added to the bump of the restore, to pass the revisions that the source has served since (S9).
    extra_bump: u64,
    /// Whether etcd's users or roles changed after the snapshot.
    pub(crate) has_outdated_users: bool,
}

/// Selects the snapshot and the revision that `--restore-from` imports from another cluster's backup store.
///
/// Fails if the deltas do not reach the requested point, if the restore would turn etcd authentication off without
/// permission, or if it needs etcd credentials that this node lacks.
pub(crate) async fn select(
    settings: &RestoreFrom,
    site: &SiteConfig,
    scratch: &Utf8Path,
) -> Result<Selected, RestoreFromError> {
    select_in(open_source(settings, site).await?, settings, site, scratch).await.map_err(|error| match error {
        RestoreFromError::Unreadable(url, reason) if settings.is_own_store(site) => {
            RestoreFromError::OwnStoreUnreadable(url, reason)
        }
        error => error,
    })
}

async fn select_in(
    source: KeyedStore,
    settings: &RestoreFrom,
    site: &SiteConfig,
    scratch: &Utf8Path,
) -> Result<Selected, RestoreFromError> {
    let KeyedStore { store, keys } = &source;
    let url = store.describe();

    // Without an intact lineage object, the source cluster is inferred from its snapshots.
    let object = lineage::read_original_or_copy(&**store).await?.filter(|object| !lineage::is_truncated(&object.bytes));
    let mut lineage = object.map(|object| Lineage::decode(&object.bytes)).transpose()?.map(|(lineage, _)| lineage);
    let mut contents = catalogue::read(store, keys).await?;
    if let Some(copy) = &lineage
        && scope::is_outdated_copy(&**store, &contents, copy).await?
    {
        lineage = None;
    }

    let point = match settings.point {
        RestorePoint::Latest => Wanted::Latest,
        RestorePoint::Revision(revision) => Wanted::Revision(revision),
        RestorePoint::At(time) => Wanted::Time(time),
    };
    let scope = scope::narrow((&**store, keys), &mut contents, &mut lineage, None, point).await?;
    let criteria = match &lineage {
        Some(lineage) => SelectionCriteria::of(lineage, &contents, Trust::Verified),
        None => infer_criteria(&contents, &url)?,
    };

    let usable = restorable_snapshots(&contents, criteria.lineage, lineage.as_ref());
    if usable.is_empty()
        && let Some(unreadable) = contents.unreadable.last()
    {
        return Err(RestoreFromError::Unreadable(url, unreadable.reason.clone()));
    }

    let wanted = match settings.point {
        RestorePoint::Latest => latest(&source, &contents, lineage.as_ref(), &criteria).await?,
        RestorePoint::Revision(revision) => revision,
        RestorePoint::At(time) => {
            let backups = (store.clone(), keys.clone());
            let mut history = History::new(backups, &contents, lineage.as_ref(), &site.keep, scratch.to_owned())?;
            Box::pin(history.point_at(Some(time))).await?.revision
        }
    };

    // Revisions increase across epochs, so the revision alone selects the snapshot.
    let earlier = usable.iter().filter(|listed| listed.revision() <= wanted);
    let listed = earlier.max_by_key(|listed| (listed.revision(), listed.archive.manifest.raft_index));
    let listed = (*listed.ok_or(RestoreFromError::NoSnapshot(url))?).clone();

    let names = delta::list_usable(&**store, keys, listed.stream(), listed.revision()).await?;
    let Chain { reaches, .. } = Chain::find(names.into_keys().collect(), listed.revision(), wanted);
    if reaches < wanted {
        return Err(RestoreFromError::Gap { reaches, wanted });
    }

    let auth_view = auth::inspect((&**store, keys), &contents, &listed.archive, scratch).await?;
    let auth_view = AuthView { has_credentials: site.etcd_auth.is_configured(), ..auth_view };
    let veto = auth_view.veto(listed.archive.id, listed.stream().epoch);
    let is_allowed_rollback = veto == Some(AuthVeto::Rollback) && settings.allows_auth_rollback;
    if let Some(veto) = veto
        && !is_allowed_rollback
    {
        return Err(RestoreFromError::Auth(veto));
    }

    // The new cluster must start above every revision that the source has served (S9). So skip the revisions after the
    // restore point, and for each later epoch `Policy::bump`, which exceeds what one epoch can write.
    let newest = usable.iter().map(|listed| contents.reachable_revision(listed)).max().unwrap_or(wanted);
    let later_epochs = criteria.epoch.0.saturating_sub(listed.stream().epoch.0);
    let discarded_revisions = match scope {
        Some(scope) => scope.lead_over(wanted),
        None => newest.0.saturating_sub(wanted.0).max(0).unsigned_abs(),
    };
    let extra_bump = Policy::default().bump.saturating_mul(later_epochs).saturating_add(discarded_revisions);

    let has_outdated_users = auth::is_outdated(&auth_view, &listed.archive);
    Ok(Selected { source, listed, revision: wanted, extra_bump, has_outdated_users })
}

async fn open_source(settings: &RestoreFrom, site: &SiteConfig) -> Result<KeyedStore, RestoreFromError> {
    let KeyedStore { mut store, keys } = store::open_secondary(&settings.access)?;

    if let Some(time) = settings.as_of {
        let old_versions = versions::open(&settings.access)?;

        // The setting may be left over from the last accident, and would then discard all writes since.
        if settings.is_own_store(site) && Emptied::was_used_again(&*old_versions, time).await? {
            return Err(RestoreFromError::UsedAgain { url: store.describe(), time });
        }

        let warn = |detail: &str| tracing::warn!(reason = %Code::OldVersionsIncomplete, detail, "reading old versions");
        store = versions::view(old_versions, time, warn).await?;
    }
    Ok(KeyedStore { store: follow_updates(store).await?, keys })
}

/// Selects among the snapshots of a store that has lost its lineage object. They must all be of one lineage.
fn infer_criteria(contents: &Contents, url: &str) -> Result<SelectionCriteria, RestoreFromError> {
    let manifests = || contents.archives.iter().map(|listed| &listed.archive.manifest);
    match (manifests().max_by_key(|manifest| manifest.epoch), contents.unreadable.last()) {
        (Some(last), _) if manifests().all(|manifest| manifest.lineage == last.lineage) => Ok(SelectionCriteria {
            lineage: last.lineage,
            epoch: last.epoch,
            bounds: Vec::new(),
            named: None,
            trust: Trust::Verified,
        }),
        (None, Some(unreadable)) => Err(RestoreFromError::Unreadable(url.to_owned(), unreadable.reason.clone())),
        _ => Err(RestoreFromError::NoLineage(url.to_owned())),
    }
}

/// Returns the latest restorable revision. Fails if a damaged, unreadable or missing backup had a later one (S3).
async fn latest(
    source: &KeyedStore,
    contents: &Contents,
    lineage: Option<&Lineage>,
    criteria: &SelectionCriteria,
) -> Result<Revision, RestoreFromError> {
    let url = source.store.describe();
    // If the source cluster was being rolled back, the target of that restore is its intended state.
    let pending_request = lineage.and_then(|lineage| lineage.ending.as_ref());
    if let Some(AfterPause::Restore(target)) = pending_request.map(|request| request.next) {
        return Ok(target.revision);
    }

    let choice = choose(contents, criteria);
    let listed = choice.chosen.ok_or_else(|| RestoreFromError::NoSnapshot(url.clone()))?;
    let reaches = restorable::latest_revision(contents, lineage, listed);

    // A newer snapshot that was skipped as unusable proves that later writes existed.
    for skipped in choice.passed_over.into_iter().filter(|skipped| skipped.name.revision > reaches) {
        match skipped.why {
            SkipReason::Unreadable(reason) => return Err(RestoreFromError::Unreadable(url, reason)),
            SkipReason::Damaged(_) | SkipReason::Failed(_) | SkipReason::Unread(_) => {
                return Err(RestoreFromError::Gap { reaches, wanted: skipped.name.revision });
            }
            _ => {}
        }
    }

    // So do backups beyond a gap in the deltas. Verifying a later snapshot, if there is one, may bridge that gap.
    let gap = restorable::find_gap(&*source.store, &source.keys, contents, lineage, listed).await?;
    match (gap, restorable::unverified_after(contents, listed)) {
        (None, _) => Ok(reaches),
        (Some(_), Some(later)) => Err(RestoreFromError::Unverified { url, snapshot: later.archive.id, reaches }),
        (Some(gap), None) => Err(RestoreFromError::Gap { reaches, wanted: gap.written }),
    }
}

impl Selected {
    /// Copies the selected revision from the source cluster's backups into this cluster's `store`, as the first
    /// snapshot of a new lineage. Returns that snapshot, which is not verified yet.
    ///
    /// The source snapshot is downloaded to an unnamed file in `scratch`, and its deltas are replayed into that file.
    pub(crate) async fn import(
        &self,
        (store, keys): (&dyn Store, &Keys),
        scratch: &Utf8Path,
    ) -> Result<StoredSnapshot, RestoreFromError> {
        let Self { source, listed, revision, .. } = self;
        let mut file =
            Box::pin(snapshot::fetch_unnamed(&*source.store, &source.keys, &listed.archive, scratch)).await?;

        let target = (file.try_clone()?, scratch);
        let progress = AtomicU64::new(0);
        let replay =
            delta::replay_into(&source.store, &source.keys, listed.stream(), target, *revision, Packs::Use, &progress);
        Box::pin(replay).await.map_err(|error| match error {
            ReplayError::Gap { reaches, wanted, .. } => RestoreFromError::Gap { reaches, wanted },
            error => error.into(),
        })?;

        // Skip the revisions that the source has served since this backup, so that clients never see one reused (S9).
        let extra_bump = self.extra_bump;
        let mut database = file.try_clone()?;
        let bump_and_inspect = move || {
            if extra_bump > 0 {
                database = Database::open(database)?.bump_revision(extra_bump)?;
            }
            Database::open(database)?.facts()
        };
        let facts = tokio::task::spawn_blocking(bump_and_inspect).await.map_err(io::Error::from)??;
        file.rewind()?;

        let lineage = LineageId(rand::random::<u128>().max(1));
        let nonce = Nonce(rand::random());
        let metadata = SnapshotMetadata::of_import(&facts, lineage, nonce, Timestamp::now());
        let (size_bytes, compression) = (file.metadata()?.len(), Compression::default());
        let mut file = tokio::fs::File::from_std(file);
        let snapshot =
            snapshot::write_sized(store, keys, &metadata, SnapshotForm::Bare, compression, &mut file, size_bytes)
                .await?;

        origin::record(store, lineage, &source.store.describe()).await;
        Ok(snapshot)
    }
}
