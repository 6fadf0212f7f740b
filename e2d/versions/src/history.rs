//! Derives when each version of an object was current, from any cloud's listing.

use super::{Content, ListedVersion, Start, Versions};
use e2d_backup::store::{InvalidKeyError, Key, Prefix, StoreError};
use jiff::{SignedDuration, Timestamp};

/// GCS may record the end of a generation slightly before the creation of the one that replaces it.
const REPLACEMENT_SKEW: SignedDuration = SignedDuration::from_millis(10);

/// The versions that a store still has of one key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct History {
    pub key: Key,
    /// Oldest first.
    pub versions: Vec<Lifetime>,
    /// The time of a deletion that no remaining version precedes. If the object existed then, its version has expired.
    pub orphaned_deletion: Option<Timestamp>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lifetime {
    pub content: Content,
    pub created_at: Timestamp,
    pub end: End,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    Current,
    Replaced(Timestamp),
    /// Azure does not record the time.
    Deleted(Option<Timestamp>),
}

impl End {
    #[must_use]
    pub fn time(self) -> Option<Timestamp> {
        match self {
            Self::Current => None,
            Self::Replaced(time) => Some(time),
            Self::Deleted(time) => time,
        }
    }
}

impl History {
    /// `listed` is in the server's order, oldest first.
    fn new(key: Key, mut listed: Vec<ListedVersion>) -> Self {
        // S3's SDK separates the markers from the versions. Within one second, a version is taken to follow a marker,
        // so that a doubt never hides an object.
        listed.sort_by_key(|version| (version.is_current, version.created_at, version.content.is_some()));

        let mut versions = Vec::new();
        for (index, version) in listed.iter().enumerate() {
            if let Some(content) = version.content.clone() {
                let end = end_of(version, listed.get(index + 1));
                versions.push(Lifetime { content, created_at: version.created_at, end });
            }
        }

        let first_marker = listed.first().filter(|first| first.content.is_none()).map(|marker| marker.created_at);
        let precedes_all = |time: &Timestamp| versions.first().is_none_or(|first| *time < first.created_at);
        let orphaned_deletion = first_marker.filter(precedes_all);
        Self { key, versions, orphaned_deletion }
    }

    /// Returns the version that was current at a time. At the very time of a change, that is the version before it, or
    /// the new object if there was none. A deletion at an unknown time has not happened yet.
    #[must_use]
    pub fn at(&self, time: Timestamp) -> Option<&Lifetime> {
        let has_not_ended = |version: &&Lifetime| version.end.time().is_none_or(|end| time <= end);
        self.versions.iter().find(has_not_ended).filter(|version| version.created_at <= time)
    }
}

fn end_of(version: &ListedVersion, next: Option<&ListedVersion>) -> End {
    let Some(next) = next else {
        return if version.is_current { End::Current } else { End::Deleted(version.ended_at) };
    };
    if next.content.is_none() {
        return End::Deleted(Some(next.created_at));
    }

    match version.ended_at {
        Some(ended_at) if next.created_at.duration_since(ended_at) > REPLACEMENT_SKEW => End::Deleted(Some(ended_at)),
        _ => End::Replaced(next.created_at),
    }
}

/// Lists the histories under a prefix, in the order of their keys.
pub struct Scan<'a> {
    versions: &'a dyn Versions,
    prefix: Prefix,
    after: Option<Key>,
    /// `None` once the listing has ended.
    start: Option<Start>,
    /// The versions of the last key that was listed, which may continue on the next page.
    pending: Vec<ListedVersion>,
}

impl<'a> Scan<'a> {
    #[must_use]
    pub fn new(versions: &'a dyn Versions, prefix: Prefix, after: Option<Key>) -> Self {
        let start = Some(after.clone().map_or(Start::First, Start::After));
        Self { versions, prefix, after, start, pending: Vec::new() }
    }

    /// Returns the history of one key, which is `None` if the store has no trace of it.
    pub async fn one(versions: &'a dyn Versions, key: &str) -> Result<Option<History>, StoreError> {
        let mut scan = Self::new(versions, Prefix::new(key).map_err(invalid_key)?, None);

        // A key sorts before all longer ones that start with it.
        while !scan.has_ended() {
            if let Some(first) = scan.next_page().await?.into_iter().next() {
                return Ok(Some(first).filter(|history| history.key.as_str() == key));
            }
        }
        Ok(None)
    }

    #[must_use]
    pub fn has_ended(&self) -> bool {
        self.start.is_none()
    }

    /// Makes one request, and returns the histories that it completes.
    pub async fn next_page(&mut self) -> Result<Vec<History>, StoreError> {
        let Some(start) = self.start.take() else { return Ok(Vec::new()) };
        let page = self.versions.list_versions(&self.prefix, &start).await?;

        self.start = page.next.map(Start::Token);
        if self.start.as_ref() == Some(&start) {
            return Err(self.malformed("the listing of versions does not advance"));
        }

        let mut histories = Vec::new();
        for version in page.versions {
            if Some(&version.key) <= self.after.as_ref() {
                continue;
            }
            match self.pending.last().map(|previous| previous.key.cmp(&version.key)) {
                Some(std::cmp::Ordering::Less) => histories.extend(self.finish_key()),
                Some(std::cmp::Ordering::Greater) => {
                    return Err(self.malformed("the server does not list versions in the order of their keys"));
                }
                _ => {}
            }
            self.pending.push(version);
        }

        if self.has_ended() {
            histories.extend(self.finish_key());
        }
        Ok(histories)
    }

    fn finish_key(&mut self) -> Option<History> {
        let mut listed = std::mem::take(&mut self.pending);
        if self.versions.lists_newest_first() {
            listed.reverse();
        }
        Some(History::new(listed.first()?.key.clone(), listed))
    }

    fn malformed(&self, why: &str) -> StoreError {
        StoreError::Malformed {
            object: format!("{}{}", self.versions.store_url(), self.prefix.as_str()),
            source: why.into(),
        }
    }
}

pub(super) fn invalid_key(error: InvalidKeyError) -> StoreError {
    StoreError::Malformed { object: error.text.clone(), source: error.into() }
}
