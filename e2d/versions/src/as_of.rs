//! A read-only view of a versioned store as it was at one time.

use super::history::invalid_key;
use super::known::Known;
use super::{Content, End, History, Scan, Versions};
use e2d_backup::delta::DeltaName;
use e2d_backup::lineage;
use e2d_backup::snapshot::{Part, SnapshotName};
use e2d_backup::store::{
    BoxFuture, Condition, Download, Key, LIST_LIMIT, Object, Page, Prefix, Span, Store, StoreError, Version,
};
use jiff::{SignedDuration, Timestamp};
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, Once, PoisonError};
use tokio::io::{AsyncRead, AsyncReadExt as _};

const DAY: SignedDuration = SignedDuration::from_hours(24);

/// Receives what a reader should know about the view, such as that versions have expired.
type Warn = fn(&str);

/// Why a store cannot be read as of a time.
#[derive(Debug, thiserror::Error)]
pub enum AsOfError {
    #[error("{0} is in the future")]
    Future(Timestamp),
    #[error(
        "{store} has no version of its lineage object from {time}; the oldest is from {oldest}, so either the store was \
         created later, or the earlier versions have expired or were never kept"
    )]
    TooEarly { store: String, time: Timestamp, oldest: Timestamp },
    #[error("the lineage object of {store} had already been deleted at {time}")]
    TooLate { store: String, time: Timestamp },
    #[error(
        "{0} has no version of a lineage object; they have expired, versioning was off, or it is not a backup store"
    )]
    NoVersions(String),
    #[error("cannot list the old versions")]
    Store(#[from] StoreError),
}

/// Shows each object in the version that was current at a time, and refuses every write.
pub struct AsOf {
    versions: Arc<dyn Versions>,
    time: Timestamp,
    known: Mutex<Known>,
    warn: Warn,
    expired_warning: Once,
    undated_warning: Once,
}

impl fmt::Debug for AsOf {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "AsOf({}, {})", self.describe(), self.time)
    }
}

impl AsOf {
    /// Sends no request.
    #[must_use]
    pub fn new(versions: Arc<dyn Versions>, time: Timestamp, warn: Warn) -> Self {
        Self {
            versions,
            time,
            known: Mutex::default(),
            warn,
            expired_warning: Once::new(),
            undated_warning: Once::new(),
        }
    }

    /// Fails unless the store was a backup store at that time, so that a wrong time does not pass for an empty store.
    /// Warns if a lifecycle rule may have deleted versions from that time.
    pub async fn check(&self, now: Timestamp) -> Result<(), AsOfError> {
        let (store, time) = (self.describe(), self.time);
        if time > now {
            return Err(AsOfError::Future(time));
        }

        let (original, copy, expiry_days) =
            tokio::join!(self.history(lineage::KEY), self.history(lineage::REPLICA_KEY), self.versions.expiry_days());
        let histories: Vec<History> = original?.into_iter().chain(copy?).collect();

        if !histories.iter().any(|history| history.at(time).is_some()) {
            let oldest = histories.iter().filter_map(|history| Some(history.versions.first()?.created_at)).min();
            return Err(match oldest {
                None => AsOfError::NoVersions(store),
                Some(oldest) if time < oldest => AsOfError::TooEarly { store, time, oldest },
                Some(_) => AsOfError::TooLate { store, time },
            });
        }

        if let Some(days) = expiry_days.filter(|days| now.duration_since(time) > DAY.saturating_mul(signed(*days))) {
            (self.warn)(&format!(
                "{store} keeps old versions for {days} days, so some from {time} may have expired; check the time of \
                 the backups that remain"
            ));
        }
        Ok(())
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn history(&self, key: &str) -> Result<Option<History>, StoreError> {
        let history = Scan::one(&*self.versions, key).await?;

        let content = history.as_ref().and_then(|history| self.select(history));
        self.known().add_object(Key::new(key).map_err(invalid_key)?, content);
        Ok(history)
    }

    async fn look_up(&self, key: &Key) -> Result<Option<Content>, StoreError> {
        let is_known = self.known().object(key).is_some();
        if !is_known {
            self.history(key.as_str()).await?;
        }
        Ok(self.known().object(key).cloned().flatten())
    }

    /// Returns the object's content at the view's time, and warns if that is in doubt.
    fn select(&self, history: &History) -> Option<Content> {
        let (store, time, key) = (self.describe(), self.time, &history.key);
        let version = history.at(time);

        // Pruning also deletes the parts that a snapshot does not have, which leaves a marker without a version.
        let always_exists =
            DeltaName::parse(key).is_some() || matches!(SnapshotName::parse(key), Some((_, Part::Manifest)));
        if always_exists && history.orphaned_deletion.is_some_and(|deleted_at| deleted_at >= time) {
            self.expired_warning.call_once(|| {
                (self.warn)(&format!(
                    "some backups that were deleted after {time} are permanently lost, because their versions have \
                     expired or were deleted too; the first is {store}{key}"
                ));
            });
        }

        if version.is_some_and(|version| version.end == End::Deleted(None)) {
            self.undated_warning.call_once(|| {
                (self.warn)(&format!(
                    "{store} does not record when an object was deleted, so backups that were deleted before {time} \
                     are shown too"
                ));
            });
        }
        version.map(|version| version.content.clone())
    }

    async fn open(&self, key: &Key, content: &Content, span: Span) -> Result<Download, StoreError> {
        let size_bytes = content.size_bytes;
        if span.start_bytes >= size_bytes || span.length_bytes == Some(0) {
            return Ok(Download { size_bytes, body: Box::new(tokio::io::empty()) });
        }

        let download = self.versions.get_version(key, &content.id, span).await?;
        download.ok_or_else(|| StoreError::Malformed {
            object: self.url(key),
            source: format!("its version from {} has expired or was deleted", self.time).into(),
        })
    }

    fn url(&self, key: &Key) -> String {
        format!("{}{key}", self.describe())
    }

    fn refuse<'a, T: Send + 'a>(&self, key: &Key) -> BoxFuture<'a, Result<T, StoreError>> {
        let source = format!("the store is read as of {}, and cannot be changed", self.time).into();
        Box::pin(std::future::ready(Err(StoreError::Denied { object: self.url(key), source })))
    }
}

fn signed(days: u32) -> i32 {
    i32::try_from(days).unwrap_or(i32::MAX)
}

impl Store for AsOf {
    fn describe(&self) -> String {
        self.versions.store_url()
    }

    fn get<'a>(&'a self, key: &'a Key, limit_bytes: usize) -> BoxFuture<'a, Result<Option<Object>, StoreError>> {
        Box::pin(async move {
            let Some(content) = self.look_up(key).await? else { return Ok(None) };
            let (size_bytes, limit_bytes) = (content.size_bytes, limit_bytes as u64);
            if size_bytes > limit_bytes {
                return Err(StoreError::TooLarge { object: self.url(key), size_bytes, limit_bytes });
            }

            let mut bytes = Vec::new();
            let mut body = self.open(key, &content, Span::ALL).await?.body.take(size_bytes);
            let read = body.read_to_end(&mut bytes).await;
            read.map_err(|error| StoreError::Unreachable { object: self.url(key), source: error.into() })?;
            Ok(Some(Object { bytes, version: Version(content.id) }))
        })
    }

    fn get_stream<'a>(&'a self, key: &'a Key, span: Span) -> BoxFuture<'a, Result<Option<Download>, StoreError>> {
        Box::pin(async move {
            let Some(content) = self.look_up(key).await? else { return Ok(None) };
            self.open(key, &content, span).await.map(Some)
        })
    }

    fn list<'a>(
        &'a self,
        prefix: &'a Prefix,
        after: Option<&'a Key>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Page, StoreError>> {
        Box::pin(async move {
            let limit = limit.min(LIST_LIMIT);
            if let Some(page) = self.known().page(prefix, after, limit) {
                return Ok(page);
            }

            // A page of versions seldom fills a page of objects, and the caller asks for the rest.
            let mut scan = Scan::new(&*self.versions, prefix.clone(), after.cloned());
            let mut found = Vec::new();
            while found.is_empty() && !scan.has_ended() {
                let histories = scan.next_page().await?.into_iter();
                found.extend(
                    histories.filter_map(|history| self.select(&history).map(|content| (history.key, content))),
                );
            }

            let mut known = self.known();
            known.add_listing(prefix, after, found, !scan.has_ended());
            Ok(known.page(prefix, after, limit).unwrap_or_default())
        })
    }

    fn put<'a>(&'a self, key: &'a Key, _: &'a [u8], _: Condition) -> BoxFuture<'a, Result<Version, StoreError>> {
        self.refuse(key)
    }

    fn put_stream<'a>(
        &'a self,
        key: &'a Key,
        _: &'a mut (dyn AsyncRead + Send + Unpin),
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        self.refuse(key)
    }

    fn delete<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<(), StoreError>> {
        self.refuse(key)
    }
}
