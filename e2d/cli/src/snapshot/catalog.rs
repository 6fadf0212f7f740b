//! Reads the backup store's catalog and resolves snapshot references, without the daemon.

use super::histories::Histories;
use super::progress::ProgressStore;
use super::{EpochFlag, SnapshotRef, open_for_reading};
use crate::code::{Code, CoreCode, RunCode};
use crate::exit::{Exit, Failure};
use crate::output::note;
use crate::site::lacks_default_store;
use e2d_backup::branches;
use e2d_backup::catalogue::{Contents, DamagedSnapshot, ListedSnapshot, Reader, UnreadableSnapshot};
use e2d_backup::choice::{Choice, SelectionCriteria, Trust, choose};
use e2d_backup::keys::Keys;
use e2d_backup::lineage as object;
use e2d_backup::replica::follow_updates;
use e2d_backup::restorable::{Gap, find_gap};
use e2d_backup::snapshot::StoredSnapshot;
use e2d_backup::store::{Disposition, Store, StoreError};
use e2d_core::base::id::{Epoch, LineageId};
use e2d_core::decision::wait::MISSING_BRANCH_RECORD;
use e2d_core::state::branches::BranchId;
use e2d_core::state::lineage::{DecodeError, Lineage};
use e2d_etcd::programs::{Alternatives, FindError, Programs};
use e2d_runtime::config::{SiteConfig, etcd_path};
use e2d_runtime::status::code::Code as StatusCode;
use e2d_runtime::store;
use e2d_runtime::store::misuse;
use e2d_runtime::store::scope::{self, Scope, Wanted};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Maximum number of snapshots listed in a hint.
const MAX_CANDIDATES: usize = 10;
/// Length of an abbreviated snapshot ID.
pub(crate) const SHOWN_DIGITS: usize = 12;

const UNREADABLE_HINT: &str = "some snapshots are unreadable; if they are encrypted, pass their key with \
    --snapshot-key-file, --snapshot-passphrase-file or --snapshot-kms-key; if you did, it is the wrong key \
    (docs/runbooks/wrong-key.md)";

/// An open backup store and its contents.
pub(crate) struct Catalog {
    /// The store, with download progress reporting.
    pub(crate) store: Arc<dyn Store>,
    /// The master keys.
    pub(crate) keys: Keys,
    pub(crate) contents: Contents,
    /// The epoch that an agent's store has been narrowed to.
    pub(crate) scope: Option<Scope>,
    pub(crate) histories: Histories,
    /// What is wrong with the URL, if the store has no snapshots and looks like another one than was meant.
    pub(super) why_empty: Option<String>,
    lineage: Result<Option<Lineage>, DecodeError>,
}

/// A snapshot with a readable manifest.
#[derive(Clone, Copy)]
pub(crate) enum Item<'a> {
    /// Not known to be damaged.
    Good(&'a ListedSnapshot),
    /// Cannot be restored.
    Damaged(&'a StoredSnapshot, &'a DamagedSnapshot),
}

impl<'a> Item<'a> {
    pub(crate) fn snapshot(self) -> &'a StoredSnapshot {
        match self {
            Self::Good(listed) => &listed.archive,
            Self::Damaged(snapshot, _) => snapshot,
        }
    }
}

#[derive(Debug, thiserror::Error)]
enum CatalogError {
    #[error("no backup store is configured")]
    NoStore,
    #[error("cannot read the backup store")]
    Store(#[source] StoreError),
    #[error("cannot decode the lineage object in {store}")]
    Lineage { store: String, source: DecodeError },
    #[error("no snapshot ID in {store} begins with {prefix}")]
    Unknown { store: String, prefix: String },
    #[error("{count} snapshot IDs in {store} begin with {prefix}")]
    Ambiguous { store: String, prefix: String, count: usize },
    #[error("{store} has no usable verified snapshot")]
    NoneVerified { store: String },
    #[error("{store} has snapshots of {count} clusters and no lineage object to select one")]
    Several { store: String, count: usize },
    #[error("snapshot {id} is damaged: {reason}")]
    Damaged { id: String, reason: String },
    #[error("{store} has no branch {branch}")]
    NoBranch { store: String, branch: BranchId },
}

/// Maps a store error's disposition to an exit code.
pub(crate) fn exit_of(disposition: Disposition) -> Exit {
    match disposition {
        Disposition::Retry | Disposition::LookAgain => Exit::TryAgain,
        Disposition::Wait | Disposition::Fatal => Exit::Failed,
    }
}

/// Reports a store error, wrapped by `context`, with the matching exit code and reason code.
pub(crate) fn store_failure<E>(error: StoreError, context: impl FnOnce(StoreError) -> E, hint: &str) -> Failure
where
    E: std::error::Error + Send + Sync + 'static,
{
    let (exit, code) = (exit_of(error.disposition()), store::classify_error(&error).code());
    Failure::with_hint(exit, context(error), hint).reason(code)
}

/// Like [`unreadable`], for the first read of a store that may be only the default.
fn cannot_open(site: &SiteConfig, error: StoreError) -> Failure {
    if !lacks_default_store(site) {
        return unreadable(error);
    }

    let hint = format!(
        "no daemon is running in {}, so this command tried the default store; pass the daemon's --snapshot-url or --config",
        site.data_dir
    );
    store_failure(error, CatalogError::Store, &hint)
}

fn unreadable(error: StoreError) -> Failure {
    let usual_hint = match &error {
        StoreError::Denied { .. } => "run this command with the daemon's user and credentials",
        _ => "check that this backup store exists and is mounted or reachable",
    };
    let hint = store::remedy::of(&error).unwrap_or(usual_hint);
    store_failure(error, CatalogError::Store, hint)
}

/// Returns the abbreviated snapshot ID.
pub(crate) fn short_id(snapshot: &StoredSnapshot) -> String {
    snapshot.id.to_string().chars().take(SHOWN_DIGITS).collect()
}

/// Opens the backup store and loads the master keys.
pub(crate) fn open(site: &SiteConfig) -> Result<(Arc<dyn Store>, Keys), Failure> {
    let store = store::open(site).map_err(|error| {
        Failure::with_hint(Exit::BadConfiguration, error, "use an absolute path in --snapshot-url")
            .reason(RunCode::StorePathInvalid)
    })?;
    let Some(store) = store else {
        let hint = "pass --snapshot-url or --config, or set E2D_SNAPSHOT_URL";
        return Err(Failure::with_hint(Exit::BadConfiguration, CatalogError::NoStore, hint)
            .reason(CoreCode::StoreNotConfigured));
    };
    let hint = "check --snapshot-key-file and --snapshot-passphrase-file";
    let keys = store::keys(site)
        .map_err(|error| Failure::with_hint(Exit::BadConfiguration, error, hint).reason(RunCode::BackupKeyInvalid))?;
    Ok((store, keys))
}

/// How much of a catalog is read.
#[derive(Clone, Copy)]
enum Depth {
    Snapshots,
    WithDeltas,
}

impl Depth {
    async fn read(self, store: Arc<dyn Store>, keys: &Keys) -> Result<(Reader, Contents), StoreError> {
        let mut reader = Reader::of_all(store, keys.clone());
        let contents = match self {
            Self::Snapshots => reader.snapshots().await?,
            Self::WithDeltas => reader.read().await?,
        };
        Ok((reader, contents))
    }
}

impl Catalog {
    /// Opens the backup store and reads its catalog. Writes nothing.
    pub(crate) async fn open(site: &SiteConfig) -> Result<Self, Failure> {
        Box::pin(Self::read(site, Depth::WithDeltas)).await
    }

    /// Like [`Self::open`], for a caller that lists the deltas itself.
    pub(crate) async fn open_without_deltas(site: &SiteConfig) -> Result<Self, Failure> {
        Box::pin(Self::read(site, Depth::Snapshots)).await
    }

    async fn read(site: &SiteConfig, depth: Depth) -> Result<Self, Failure> {
        let (store, keys) = open_for_reading(site).await?;

        // Only an immutable replica has updates, so the first read does not wait to learn of them.
        let (followed, mut read) = tokio::join!(follow_updates(store.clone()), depth.read(store.clone(), &keys));
        let followed = followed.map_err(|error| cannot_open(site, error))?;
        let has_updates = !Arc::ptr_eq(&followed, &store);
        if has_updates {
            read = depth.read(followed, &keys).await;
        }

        let (reader, contents) = read.map_err(|error| cannot_open(site, error))?;
        Self::with_contents(&reader, keys, contents).await
    }

    async fn with_contents(reader: &Reader, keys: Keys, contents: Contents) -> Result<Self, Failure> {
        let store = reader.store().clone();
        let mut lineage = match object::read_original_or_copy(&*store).await.map_err(unreadable)? {
            Some(found) => Lineage::decode(&found.bytes).map(|(lineage, _)| Some(lineage)),
            None => Ok(None),
        };
        if matches!(lineage, Ok(None))
            && let Some(advice) = misuse::partial_copy(&*store, &contents).await
        {
            note(&advice);
        }
        if let Ok(Some(copy)) = &lineage
            && scope::is_outdated_copy(&*store, &contents, copy).await.map_err(unreadable)?
        {
            lineage = Ok(None);
        }

        let is_empty = contents.archives.is_empty() && contents.damaged.is_empty() && contents.unreadable.is_empty();
        let why_empty = if is_empty { misuse::why_empty(&*store).await } else { None };

        let histories = Histories::of(reader, &contents, lineage.as_ref().ok().and_then(Option::as_ref));
        let store = Arc::new(ProgressStore::new(store));
        Ok(Self { store, keys, contents, scope: None, histories, why_empty, lineage })
    }

    /// Replaces the hint of a failure to find a snapshot, if the cause is a wrong URL or a missing master key.
    pub(crate) fn explain(&self, mut failure: Failure) -> Failure {
        let newest_unreadable = self.contents.unreadable.last().filter(|_| self.items().is_empty());
        let advice = self.why_empty.clone().or_else(|| missing_key_advice(newest_unreadable?));

        if let (Failure::Other { complaints, .. }, Some(advice)) = (&mut failure, advice) {
            for complaint in complaints {
                complaint.hint = Some(advice.clone());
            }
        }
        failure
    }

    /// Makes the catalog look like that of a store in which a branch is live, and its epoch the last.
    async fn select_branch(&mut self, id: BranchId) -> Result<(), Failure> {
        let Some(branch) = self.histories.record.branches.find(id).copied() else {
            let error = CatalogError::NoBranch { store: self.store.describe(), branch: id };
            let hint = "`e2d snapshot list` shows the histories that are not live, with their branches";
            return Err(Failure::failed_with_hint(error, hint).reason(Code::BranchUnavailable));
        };

        if branch.is_deleted {
            let message = format!("the backups of branch {id} were deleted with `e2d snapshot prune --delete-branch`");
            let hint = "choose a snapshot or a time that `e2d snapshot list` shows".to_owned();
            return Err(Failure::boxed(Exit::Failed, message.into(), Some(hint)).reason(Code::BranchUnavailable));
        }

        self.store = branches::select(self.store.clone(), id);
        let mut reader = Reader::of_all(self.store.clone(), self.keys.clone());
        self.contents = reader.read().await.map_err(unreadable)?;
        self.contents.archives.retain(|listed| !listed.archive.manifest.sealed);

        if let Ok(Some(lineage)) = &mut self.lineage {
            lineage.pinned = None;
            if lineage.epoch != branch.epoch {
                lineage.claim.source =
                    lineage.history.iter().find(|past| past.epoch == branch.epoch).and_then(|past| past.source);
                lineage.claim.adopted = Some(branch.cluster);
                lineage.epoch = branch.epoch;
                scope::keep_epoch(&mut self.contents, branch.epoch);
                scope::follow_deltas(&*self.store, &self.keys, &mut self.contents).await.map_err(unreadable)?;
            }
        }
        Ok(())
    }

    /// Hides all histories but the selected one: a branch of a store of `e2d run`, or an epoch of an agent's.
    pub(crate) async fn narrow(&mut self, flag: EpochFlag, wanted: Wanted) -> Result<(), Failure> {
        if self.histories.lacks_record {
            note(&format!("{MISSING_BRANCH_RECORD}; this may read the discarded one"));
        }

        let implied = self.histories.branch_for(wanted, &self.contents).filter(|_| flag.branch.is_none());
        if let Some(branch) = implied {
            note(&format!("reading branch {branch}, which was live at that time; a rollback has since discarded it"));
        }
        if let Some(branch) = flag.branch.map(BranchId).or(implied) {
            Box::pin(self.select_branch(branch)).await?;
        }

        // With a damaged lineage object, only a snapshot ID can select a backup.
        let Ok(lineage) = &mut self.lineage else { return Ok(()) };

        self.scope = scope::narrow((&*self.store, &self.keys), &mut self.contents, lineage, flag.epoch, wanted)
            .await
            .map_err(|error| super::epoch::scope_failure(error, &self.contents.unreadable))?;
        if let Some(scope) = &self.scope {
            flag.report(scope);
        }
        Ok(())
    }

    /// Returns the lineage object, if the store has one.
    pub(crate) fn lineage(&self) -> Result<Option<&Lineage>, Failure> {
        self.lineage.as_ref().map(Option::as_ref).map_err(|error| {
            let error = CatalogError::Lineage { store: self.store.describe(), source: error.clone() };
            let hint = "use the e2d version that wrote it, or a newer one; if the object is truncated, delete it; if it was \
                        overwritten in a versioned bucket, run `e2d snapshot versions`";
            Failure::failed_with_hint(error, hint).reason(CoreCode::StoreInvalid)
        })
    }

    /// Fails if the latest backups may be of a discarded history.
    pub(crate) fn require_branch_record(&self) -> Result<(), Failure> {
        if !self.histories.lacks_record {
            return Ok(());
        }
        let hint = "put back the latest version of that object, from the bucket's old versions or the replica; or choose \
                    a snapshot in `e2d snapshot list`, and pass its ID to `e2d restore`";
        let failure = Failure::boxed(Exit::Failed, MISSING_BRANCH_RECORD.into(), Some(hint.to_owned()));
        Err(failure.reason(StatusCode::BranchRecordMissing))
    }

    /// Fails if the store has snapshots that the master keys do not open, or that this version cannot parse.
    pub(crate) fn require_readable(&self) -> Result<(), Failure> {
        let Some(unreadable) = self.contents.unreadable.iter().rfind(|snapshot| !snapshot.has_lost_its_key()) else {
            return Ok(());
        };
        note(&format!("skipping {}: {}", unreadable.name, unreadable.reason));
        Err(self.none_verified(UNREADABLE_HINT))
    }

    /// Checks whether a restore from the latest usable snapshot would leave out later backups.
    pub(crate) async fn gap_after(&self, latest: &ListedSnapshot) -> Result<Option<Gap>, Failure> {
        find_gap(&*self.store, &self.keys, &self.contents, self.lineage()?, latest).await.map_err(unreadable)
    }

    /// Finds the etcd binaries for the version that the lineage object records, or else the default ones.
    pub(crate) async fn find_binaries(&self, site: &SiteConfig) -> Result<Programs, FindError> {
        let path = etcd_path::search_path();
        let target = self.lineage.as_ref().ok().and_then(|lineage| lineage.as_ref()?.etcd.as_ref());
        let installed = Alternatives::find(site.etcd_bin_dir.as_deref(), &site.etcd_versions_dir, &path).await?;
        Ok(installed.closest(target.map(|target| target.for_restore().version)).await)
    }

    /// Returns all snapshots with a readable manifest, newest first.
    pub(crate) fn items(&self) -> Vec<Item<'_>> {
        let damaged = self.contents.damaged.iter();
        let damaged = damaged.filter_map(|bad| Some(Item::Damaged(bad.archive.as_deref()?, bad)));
        let mut items: Vec<_> = self.contents.archives.iter().map(Item::Good).chain(damaged).collect();
        items.sort_by_key(|item| std::cmp::Reverse(item.snapshot().name()));
        items
    }

    /// Resolves a snapshot reference.
    pub(crate) fn find(&self, reference: &SnapshotRef, trust: Trust) -> Result<Item<'_>, Failure> {
        let prefix = match reference {
            SnapshotRef::Newest => return self.newest(&self.contents, trust).map(Item::Good),
            SnapshotRef::Prefix(prefix) => prefix.clone(),
        };
        let items = self.items();
        let fitting = |item: &&Item<'_>| item.snapshot().id.to_string().starts_with(&prefix);
        let found: Vec<Item<'_>> = items.iter().filter(fitting).copied().collect();
        let store = self.store.describe();
        match found.as_slice() {
            [one] => Ok(*one),
            [] => {
                let error = CatalogError::Unknown { store, prefix };
                let failure = Failure::failed_with_hint(error, candidates(&items, SHOWN_DIGITS));
                Err(self.explain(failure).reason(CoreCode::SnapshotNotFound))
            }
            many => {
                let error = CatalogError::Ambiguous { store, prefix, count: many.len() };
                Err(Failure::failed_with_hint(error, candidates(many, 64)).reason(Code::SnapshotAmbiguous))
            }
        }
    }

    /// Resolves a snapshot reference, and rejects a damaged snapshot.
    pub(crate) fn find_good(&self, reference: &SnapshotRef) -> Result<&ListedSnapshot, Failure> {
        match self.find(reference, Trust::Verified)? {
            Item::Good(listed) => {
                if listed.verified.is_none() {
                    note(&format!("snapshot {} has not been verified", short_id(&listed.archive)));
                }
                Ok(listed)
            }
            Item::Damaged(snapshot, DamagedSnapshot { reason, .. }) => {
                let error = CatalogError::Damaged { id: short_id(snapshot), reason: reason.clone() };
                let hint = "choose another from `e2d snapshot list`, or recheck it with `e2d snapshot verify ID`";
                Err(Failure::failed_with_hint(error, hint).reason(CoreCode::SnapshotDamaged))
            }
        }
    }

    /// Returns the snapshot in `contents` that a restore would choose, and reports newer ones that it skips.
    pub(crate) fn newest<'a>(&self, contents: &'a Contents, trust: Trust) -> Result<&'a ListedSnapshot, Failure> {
        self.choose(contents, self.wanted(contents, trust)?)
    }

    /// Like [`Self::newest`], but includes history that a later restore discarded.
    pub(crate) fn newest_including_discarded<'a>(&self, contents: &'a Contents) -> Result<&'a ListedSnapshot, Failure> {
        let wanted = self.wanted(contents, Trust::Verified)?;
        self.choose(contents, wanted.map(|wanted| SelectionCriteria { bounds: vec![], ..wanted }))
    }

    fn choose<'a>(
        &self,
        contents: &'a Contents,
        wanted: Option<SelectionCriteria>,
    ) -> Result<&'a ListedSnapshot, Failure> {
        let Some(wanted) = wanted else {
            self.require_readable()?;
            return Err(self.none_verified("take a snapshot with `e2d snapshot save`"));
        };
        let Choice { chosen, passed_over } = choose(contents, &wanted);
        for over in &passed_over {
            note(&format!("skipping {}: {}", over.name, over.why));
        }
        let hint = if self.contents.unreadable.is_empty() {
            "pass an ID from `e2d snapshot list`, or run `e2d snapshot verify ID` on a node"
        } else {
            UNREADABLE_HINT
        };
        chosen.ok_or_else(|| self.none_verified(hint))
    }

    fn none_verified(&self, hint: &str) -> Failure {
        let error = CatalogError::NoneVerified { store: self.store.describe() };
        self.explain(Failure::failed_with_hint(error, hint)).reason(Code::NoVerifiedSnapshot)
    }

    /// Returns the lineage and epoch to choose from; `None` if the store has neither a lineage nor snapshots.
    fn wanted(&self, contents: &Contents, trust: Trust) -> Result<Option<SelectionCriteria>, Failure> {
        if let Some(lineage) = self.lineage()? {
            return Ok(Some(SelectionCriteria::of(lineage, &self.contents, trust)));
        }
        let all = || contents.archives.iter().map(|listed| &listed.archive.manifest);
        let lineages: BTreeSet<LineageId> = all().map(|manifest| manifest.lineage).collect();
        let epoch = all().map(|manifest| manifest.epoch).max().unwrap_or(Epoch(0));
        match lineages.first() {
            None => Ok(None),
            Some(_) if lineages.len() > 1 => {
                let error = CatalogError::Several { store: self.store.describe(), count: lineages.len() };
                Err(Failure::failed_with_hint(error, candidates(&self.items(), SHOWN_DIGITS))
                    .reason(Code::SnapshotAmbiguous))
            }
            Some(lineage) => {
                Ok(Some(SelectionCriteria { lineage: *lineage, epoch, bounds: vec![], named: None, trust }))
            }
        }
    }
}

/// Names the flag for a snapshot's master key, whose ID shows its type.
pub(super) fn missing_key_advice(snapshot: &UnreadableSnapshot) -> Option<String> {
    let (kind, flag) = match snapshot.missing_master_key()? {
        "passphrase" => ("a passphrase", "--snapshot-passphrase-file"),
        id if id.starts_with("file-") => ("a key file", "--snapshot-key-file"),
        id if id.starts_with("arn:") => ("a KMS key", "--snapshot-kms-key"),
        _ => return None,
    };
    Some(format!(
        "the snapshot is encrypted with {kind}, so pass that with {flag}; if you did, it is the wrong key \
         (docs/runbooks/wrong-key.md)"
    ))
}

/// Lists snapshots for a hint.
fn candidates(items: &[Item<'_>], digits: usize) -> String {
    let one = |item: &Item<'_>| {
        let snapshot = item.snapshot();
        let id: String = snapshot.id.to_string().chars().take(digits).collect();
        format!("{id} (epoch {}, revision {})", snapshot.manifest.epoch, snapshot.manifest.revision)
    };
    let named: Vec<String> = items.iter().take(MAX_CANDIDATES).map(one).collect();
    match items.len() {
        0 => "the backup store has no snapshots".to_owned(),
        count if count > MAX_CANDIDATES => {
            format!("choose from {}, and {} more", named.join(", "), count - MAX_CANDIDATES)
        }
        _ => format!("choose from {}", named.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exit::ErrorReport;
    use crate::output::Format;
    use crate::snapshot::list;
    use e2d_backup::store::MemoryStore;

    /// S22: both output formats report a truncated list.
    #[test]
    fn truncated_list_reports_the_skipped_snapshots() {
        let contents = Contents { left_out: 7, ..Contents::default() };
        let catalog = Catalog {
            store: Arc::new(MemoryStore::new()),
            keys: Keys::default(),
            contents,
            scope: None,
            histories: Histories::default(),
            why_empty: None,
            lineage: Ok(None),
        };
        let list = |format| list::list(&catalog, format).ok().unwrap();
        assert!(list(Format::Table).contains("skipped: 7 older snapshots"));
        let rows: serde_json::Value = serde_json::from_str(&list(Format::Json)).unwrap();
        assert_eq!(rows[0]["state"], "not looked at");
    }

    /// An ambiguous prefix lists the full ID of every match.
    #[test]
    fn ambiguous_prefix_lists_every_match() {
        let manifest = include_str!("../../../backup/tests/data/golden/manifest-v1.json");
        let decode = |text: &str| e2d_backup::snapshot::Manifest::decode(text.as_bytes()).unwrap();
        let all = [decode(manifest), decode(&format!("{manifest} ")), decode(&format!("{manifest}  "))];
        let listed = |snapshot: &StoredSnapshot| ListedSnapshot {
            archive: snapshot.clone(),
            verified: None,
            drill: None,
            unread: None,
        };
        let contents = Contents { archives: all.iter().map(listed).collect(), ..Contents::default() };
        let catalog = Catalog {
            store: Arc::new(MemoryStore::new()),
            keys: Keys::default(),
            contents,
            scope: None,
            histories: Histories::default(),
            why_empty: None,
            lineage: Ok(None),
        };
        let Err(Failure::Other { complaints, .. }) = catalog.find(&SnapshotRef::Prefix(String::new()), Trust::Verified)
        else {
            panic!("one was taken")
        };
        let [ErrorReport { error, hint }] = &complaints[..] else { panic!("{complaints:?}") };
        assert!(error.to_string().starts_with("SnapshotAmbiguous: 3 snapshot IDs in "), "{error}");
        assert!(all.iter().all(|snapshot| hint.as_ref().unwrap().contains(&snapshot.id.to_string())), "{hint:?}");
        let one = SnapshotRef::Prefix(all[1].id.to_string());
        assert_eq!(catalog.find(&one, Trust::Verified).ok().map(|item| item.snapshot().id), Some(all[1].id));
    }
}
