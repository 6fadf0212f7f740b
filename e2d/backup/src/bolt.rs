//! Reads and appends to bbolt files, the format of etcd databases and snapshots.
//!
//! The reader takes any seekable input and treats it as untrusted. It checks each page's bounds, ID, elements and key
//! order, and that the page is referenced only once. A malicious file produces an error: it cannot cause a loop, deep
//! recursion, or allocation beyond [`MAX_DEPTH`] pages of 1 MiB plus one bit per page.
//!
//! Writes are limited to [`Extension`]. The freelist is ignored because etcd does not store one. etcd's schema is in
//! [`crate::database`]. Sources: bbolt `internal/common/{meta,page,bucket,inode}.go` for the format and `tx_check.go`
//! for the consistency rules.

mod abridged;
mod cursor;
mod extend;
mod meta;
mod page;

pub(crate) use abridged::{Abridged, Abridger, Fate};
pub use cursor::Cursor;
pub use extend::{Extension, Tail};
pub(crate) use meta::MAGIC;
pub use meta::Meta;

use page::Page;
use std::collections::BTreeMap;
use std::io::{self, Read, Seek, SeekFrom};

#[doc(hidden)]
pub use crate::compat::bolt::*;

/// Maximum number of pages on the path from a bucket's root to a leaf, inclusive. An 8 GiB tree has 5.
pub const MAX_DEPTH: usize = 16;
/// Maximum number of top-level buckets. etcd has 10.
const MAX_BUCKETS: usize = 64;
/// Maximum size of a bucket stored inline in its parent's page. bbolt itself inlines up to a quarter of a page.
const MAX_INLINE_BYTES: u64 = 64 * 1024;

#[derive(Debug, thiserror::Error)]
pub enum BoltError {
    #[error("cannot read the bbolt file")]
    Io(#[from] io::Error),
    #[error("not a bbolt file: {0}")]
    NotBolt(&'static str),
    #[error("file is truncated: found {actual_bytes} bytes, expected {needed_bytes}")]
    Truncated {
        actual_bytes: u64,
        /// The size according to the meta page.
        needed_bytes: u64,
    },
    #[error("page {page}: {what}")]
    Page {
        /// The page ID, or 0 for an inline page.
        page: u64,
        /// The bbolt invariant that the page violates.
        what: &'static str,
    },
    #[error("page {page}: value of {size_bytes} bytes exceeds the limit of {limit_bytes}")]
    TooLarge { page: u64, size_bytes: u64, limit_bytes: u64 },
}

#[derive(Debug)]
pub struct Bolt<R> {
    file: R,
    meta: Meta,
    /// Set if `file` is an abridged copy, which is only read.
    abridged: Option<abridged::Locations>,
}

/// The root of a bucket's B+tree.
#[derive(Clone, Debug)]
pub struct Bucket(Root);

#[derive(Clone, Debug)]
enum Root {
    Page(u64),
    Inline(Vec<u8>),
}

impl<R: Read + Seek> Bolt<R> {
    /// Opens a file at its newest valid meta page. Data after the last page, such as the SHA-256 trailer of an etcd
    /// snapshot, is ignored.
    pub fn open(mut file: R) -> Result<Self, BoltError> {
        let actual_bytes = file.seek(SeekFrom::End(0))?;
        let meta = meta::newest(&mut file)?;
        let needed_bytes = meta.pages.saturating_mul(u64::from(meta.page_size_bytes));
        if actual_bytes < needed_bytes {
            return Err(BoltError::Truncated { actual_bytes, needed_bytes });
        }
        Ok(Self { file, meta, abridged: None })
    }

    #[must_use]
    pub fn meta(&self) -> &Meta {
        &self.meta
    }

    /// Returns the top-level buckets by name.
    ///
    /// Marks each page that it reads in `reached`, and fails if one was already marked.
    pub fn buckets(&mut self, reached: &mut ReachedPages) -> Result<BTreeMap<Vec<u8>, Bucket>, BoltError> {
        let values = self.bucket_values(reached)?;
        values.into_iter().map(|(name, value)| Ok((name, Bucket::parse(&value)?))).collect()
    }

    fn bucket_values(&mut self, reached: &mut ReachedPages) -> Result<BTreeMap<Vec<u8>, Vec<u8>>, BoltError> {
        let mut buckets = BTreeMap::new();
        let mut cursor = Cursor::new(Bucket(Root::Page(self.meta.root)));
        let mut value = Vec::new();
        while cursor.advance(self, reached)? {
            if !cursor.is_bucket() || buckets.len() == MAX_BUCKETS {
                return Err(BoltError::Page { page: self.meta.root, what: "invalid bucket list" });
            }
            cursor.value(self, MAX_INLINE_BYTES, &mut value)?;
            buckets.insert(cursor.key().to_vec(), value.clone());
        }
        Ok(buckets)
    }

    fn page(&mut self, id: u64) -> Result<Page, BoltError> {
        match &self.abridged {
            Some(locations) => locations.read_page(&mut self.file, id),
            None => Page::read(&mut self.file, &self.meta, id),
        }
    }
}

impl Bucket {
    /// Parses a bucket's value in its parent: the root page ID and a sequence number, followed by an inline page if the
    /// ID is 0.
    fn parse(value: &[u8]) -> Result<Self, BoltError> {
        let invalid = BoltError::Page { page: 0, what: "bucket has no root page" };
        let Some((root, rest)) = value.split_first_chunk::<8>() else { return Err(invalid) };
        match (u64::from_le_bytes(*root), rest.get(8..)) {
            (0, Some(page)) if !page.is_empty() => Ok(Self(Root::Inline(page.to_vec()))),
            (0, _) | (_, None) => Err(invalid),
            (root, Some(_)) => Ok(Self(Root::Page(root))),
        }
    }
}

/// A bitmap of the pages visited so far, to detect cycles and shared pages.
#[derive(Clone, Debug)]
pub struct ReachedPages {
    bits: Vec<u64>,
    pages: u64,
}

impl ReachedPages {
    #[must_use]
    pub fn new(meta: &Meta) -> Self {
        // `Bolt::open` has checked the page count against the file size, which bounds this allocation.
        Self { bits: vec![0; (meta.pages / 64 + 1) as usize], pages: meta.pages }
    }

    /// Returns the number of visited pages, excluding the two meta pages.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.bits.iter().map(|word| u64::from(word.count_ones())).sum()
    }

    fn mark(&mut self, page: u64, length: u64) -> Result<(), BoltError> {
        let end = page.saturating_add(length);
        if page < 2 || end > self.pages {
            return Err(BoltError::Page { page, what: "page is out of bounds" });
        }
        for id in page..end {
            let (word, bit) = ((id / 64) as usize, 1 << (id % 64));
            if self.bits[word] & bit != 0 {
                return Err(BoltError::Page { page, what: "page is referenced twice" });
            }
            self.bits[word] |= bit;
        }
        Ok(())
    }
}
