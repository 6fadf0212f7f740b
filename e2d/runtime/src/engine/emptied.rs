//! Checks a bucket's old versions before a node starts from it: it may have been emptied (S2), or have lost its last
//! deltas (S3).

use super::Engine;
use crate::store::incidents::{Past, Verdict};
use crate::store::versions;
use e2d_backup::delta::{self, DeltaName, Stream};
use e2d_backup::keys::Keys;
use e2d_backup::store::{Disposition, Key, Prefix, Store, StoreError};
use e2d_core::base::id::Revision;
use e2d_core::state::branches::{self, Branches};
use e2d_support::error::chain;
use e2d_versions::{Emptied, End, History, Scan, Survey, Versions};
use std::sync::Arc;
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

pub(super) struct EmptiedCheck {
    /// `None` for a directory.
    versions: Option<Arc<dyn Versions>>,
    store: Arc<dyn Store>,
    keys: Keys,
    has_replica: bool,
    search: Option<Search>,
}

/// Looks for the last time at which the store was whole. That lists every version, so no poll waits for it.
struct Search {
    of: Emptied,
    found: watch::Receiver<Option<Verdict>>,
    _task: AbortOnDropHandle<()>,
}

impl EmptiedCheck {
    pub(super) fn new(engine: &Engine) -> Self {
        Self {
            versions: versions::of_site(&engine.site).ok(),
            store: engine.store.clone(),
            keys: engine.keys.clone(),
            has_replica: engine.replica.is_some(),
            search: None,
        }
    }

    /// Returns `None` if the store is new, if an operator has accepted its loss, or if it does not show its old versions.
    pub(super) async fn run(&self, store: &dyn Store) -> Result<Option<Emptied>, StoreError> {
        let Some(versions) = &self.versions else { return Ok(None) };

        let emptied = match Emptied::find(&**versions).await {
            Ok(Some(emptied)) => emptied,
            Ok(None) => return Ok(None),
            Err(error) if error.disposition() == Disposition::Retry => return Err(error),
            // The IAM policies of older releases do not allow the request, and some servers do not know it.
            Err(error) => {
                tracing::debug!(error = chain(&error), "cannot check whether the backup store was emptied");
                return Ok(None);
            }
        };
        Ok((!emptied.is_accepted(store).await?).then_some(emptied))
    }

    /// Says when the store was emptied, how to recover, and how to start afresh.
    pub(super) fn advice(&mut self, emptied: Emptied, url: &str) -> Vec<String> {
        let quoted = shlex::try_quote(url).unwrap_or_default();
        let when = emptied.at.map_or_default(|time| format!(" at {time:.0}"));

        let recovery = match self.recovery(emptied) {
            Some(Verdict { time, revision: Some(revision), problem: None, .. }) => {
                format!("to recover revision {revision}, start every node with `--restore-as-of {time}`")
            }
            _ => format!("to recover, run `e2d snapshot versions --snapshot-url {quoted}`, which prints the flag"),
        };
        // The recovered cluster has a new lineage, which the old cluster's replica refuses.
        let replica = if self.has_replica { ", and set --snapshot-replica-url to an empty store" } else { "" };

        vec![
            format!("{url} was emptied{when}, and the bucket still has its objects as old versions"),
            recovery + replica,
            format!("to start an empty cluster instead, run `e2d snapshot start-afresh --snapshot-url {quoted}`"),
        ]
    }

    fn recovery(&mut self, emptied: Emptied) -> Option<Verdict> {
        if let Some(search) = self.search.as_ref().filter(|search| search.of == emptied) {
            return search.found.borrow().clone();
        }

        let search = search(self.versions.clone()?, self.store.clone(), self.keys.clone());
        let (sender, found) = watch::channel(None);
        let task = tokio::spawn(async move {
            sender.send_replace(Box::pin(search).await);
        });

        self.search = Some(Search { of: emptied, found, _task: AbortOnDropHandle::new(task) });
        None
    }

    /// Returns the last revision of the live history's deleted deltas, if that is beyond `known`. After a crash, nothing
    /// else shows that they existed. A store that does not list its versions shows none.
    pub(super) async fn deleted_beyond(&self, stream: Stream, record: &Branches, known: Revision) -> Option<Revision> {
        let directory = format!("{}{:020}/{}/", delta::PREFIX, stream.epoch.0, stream.cluster);
        let after = Key::new(format!("{directory}{:020}~", known.0)).ok()?;
        let mut scan = Scan::new(self.versions.as_deref()?, Prefix::new(directory).ok()?, Some(after));

        let live = record.history(stream.epoch, stream.cluster, None);
        let mut last = None;
        while !scan.has_ended() {
            last = last.max(last_deleted_revision(&scan.next_page().await.ok()?, &live));
        }
        last
    }
}

fn last_deleted_revision(objects: &[History], live: &branches::History) -> Option<Revision> {
    let is_deleted = |object: &&History| object.versions.last().is_none_or(|version| version.end != End::Current);

    let deltas = objects.iter().filter(is_deleted).filter_map(|object| DeltaName::parse(&object.key));
    deltas.filter(|name| live.contains(name.writer, name.last)).map(|name| name.last).max()
}

/// Returns `None` after any failure, which `e2d snapshot versions` then explains.
async fn search(versions: Arc<dyn Versions>, store: Arc<dyn Store>, keys: Keys) -> Option<Verdict> {
    let survey = Survey::of(&*versions).await.ok()?;
    Past { versions, survey, keys }.review(store).await.ok()?.recovery
}
