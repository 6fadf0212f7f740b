//! Iterates over a bucket in key order.

use super::page::{Kind, Leaf, Page};
use super::{Bolt, BoltError, Bucket, MAX_DEPTH, ReachedPages, Root};
use std::io::{Read, Seek};

/// A position in a bucket. It does not borrow the file, which is passed to each call.
///
/// Iteration validates the key order. A leaf key must be greater than the previous key, and not less than its branch's
/// separator. A separator must be greater than every earlier key.
#[derive(Debug)]
pub struct Cursor {
    root: Option<Bucket>,
    stack: Vec<Frame>,
    key: Vec<u8>,
    leaf: Option<Leaf>,
    bound: Bound,
}

#[derive(Debug)]
struct Frame {
    page: Page,
    next: usize,
}

#[derive(Debug)]
enum Bound {
    None,
    Above(Vec<u8>),
    From(Vec<u8>),
}

impl Cursor {
    /// Creates a cursor positioned before a bucket's first key.
    #[must_use]
    pub fn new(bucket: Bucket) -> Self {
        Self { root: Some(bucket), stack: Vec::new(), key: Vec::new(), leaf: None, bound: Bound::None }
    }

    /// Returns a bucket's last key without scanning the bucket, or `None` if it is empty.
    pub fn last<R: Read + Seek>(
        bolt: &mut Bolt<R>,
        bucket: Bucket,
        reached: &mut ReachedPages,
    ) -> Result<Option<Vec<u8>>, BoltError> {
        let mut cursor = Self::new(bucket);
        cursor.start(bolt, reached)?;
        while let Some(Frame { page, .. }) = cursor.stack.last()
            && let Some(index) = page.count.checked_sub(1)
        {
            match page.kind {
                Kind::Branch => {
                    let child = page.branch(index)?.child;
                    cursor.enter(bolt, reached, child)?;
                }
                Kind::Leaf => {
                    page.copy(&mut bolt.file, page.leaf(index)?.key, &mut cursor.key)?;
                    return Ok(Some(cursor.key));
                }
            }
        }
        Ok(None)
    }

    /// Creates a cursor positioned before the first key at or after `from`, by binary search.
    pub fn seek<R: Read + Seek>(
        bolt: &mut Bolt<R>,
        bucket: Bucket,
        reached: &mut ReachedPages,
        from: &[u8],
    ) -> Result<Self, BoltError> {
        let mut cursor = Self::new(bucket);
        cursor.start(bolt, reached)?;
        while let Some(Frame { page, next }) = cursor.stack.last_mut() {
            if page.kind == Kind::Leaf {
                *next = page.partition_point(&mut bolt.file, |key| key < from)?;
                break;
            }
            let index = page.partition_point(&mut bolt.file, |key| key <= from)?.saturating_sub(1);
            *next = index + 1;
            let child = page.branch(index)?.child;
            cursor.enter(bolt, reached, child)?;
        }
        Ok(cursor)
    }

    fn start<R: Read + Seek>(&mut self, bolt: &mut Bolt<R>, reached: &mut ReachedPages) -> Result<(), BoltError> {
        match self.root.take() {
            Some(Bucket(Root::Page(id))) => self.enter(bolt, reached, id)?,
            Some(Bucket(Root::Inline(bytes))) => self.stack.push(Frame { page: Page::inline(&bytes)?, next: 0 }),
            None => {}
        }
        Ok(())
    }

    /// Moves to the next key. Returns `false` at the end of the bucket.
    ///
    /// Marks each page that it reads in `reached`. That guarantees termination and, if all buckets use the same bitmap,
    /// that no page belongs to two of them.
    pub fn advance<R: Read + Seek>(
        &mut self,
        bolt: &mut Bolt<R>,
        reached: &mut ReachedPages,
    ) -> Result<bool, BoltError> {
        self.leaf = None;
        self.start(bolt, reached)?;

        // Walk the B+tree depth first. The stack holds the pages from the root down, each with its next element.
        while let Some(frame) = self.stack.last_mut() {
            if frame.next == frame.page.count {
                self.stack.pop();
                continue;
            }

            let index = frame.next;
            frame.next += 1;

            match frame.page.kind {
                Kind::Leaf => {
                    let leaf = frame.page.leaf(index)?;
                    frame.page.copy(&mut bolt.file, leaf.key.clone(), &mut self.key)?;
                    let id = frame.page.id;
                    self.leaf = Some(leaf);
                    // Keys that are out of order mean that the file is corrupt.
                    self.bound.check_leaf_key(id, &self.key)?;
                    return Ok(true);
                }
                Kind::Branch => {
                    let branch = frame.page.branch(index)?;
                    frame.page.copy(&mut bolt.file, branch.key, &mut self.key)?;
                    self.bound.check_separator(frame.page.id, &self.key)?;
                    self.enter(bolt, reached, branch.child)?;
                }
            }
        }

        Ok(false)
    }

    fn enter<R: Read + Seek>(
        &mut self,
        bolt: &mut Bolt<R>,
        reached: &mut ReachedPages,
        id: u64,
    ) -> Result<(), BoltError> {
        if self.stack.len() == MAX_DEPTH {
            return Err(BoltError::Page { page: id, what: "the tree is too deep" });
        }
        let page = bolt.page(id)?;
        reached.mark(id, page.length)?;
        self.stack.push(Frame { page, next: 0 });
        Ok(())
    }

    /// Returns the current key, which is empty before the first advance.
    #[must_use]
    pub fn key(&self) -> &[u8] {
        &self.key
    }

    /// Returns whether the current value is a nested bucket.
    #[must_use]
    pub fn is_bucket(&self) -> bool {
        self.leaf.as_ref().is_some_and(|leaf| leaf.is_bucket)
    }

    /// Returns whether the current value is the replacement in an abridged copy.
    pub(crate) fn is_abridged(&self) -> bool {
        self.stack.last().is_some_and(|frame| frame.page.is_abridged)
    }

    /// Reads the current value into `out`, or fails if it exceeds `limit_bytes`. Leaves `out` empty if the cursor is
    /// before the first key or after the last.
    pub fn value<R: Read + Seek>(
        &self,
        bolt: &mut Bolt<R>,
        limit_bytes: u64,
        out: &mut Vec<u8>,
    ) -> Result<(), BoltError> {
        out.clear();
        let (Some(leaf), Some(frame)) = (&self.leaf, self.stack.last()) else { return Ok(()) };
        let size_bytes = leaf.value.end - leaf.value.start;
        if size_bytes > limit_bytes {
            return Err(BoltError::TooLarge { page: frame.page.id, size_bytes, limit_bytes });
        }
        frame.page.copy(&mut bolt.file, leaf.value.clone(), out)
    }
}

impl Bound {
    fn allows(&self, key: &[u8]) -> bool {
        match self {
            Self::None => true,
            Self::Above(bound) => key > bound.as_slice(),
            Self::From(bound) => key >= bound.as_slice(),
        }
    }

    /// Checks a leaf key, and requires later keys to be greater.
    fn check_leaf_key(&mut self, page: u64, key: &[u8]) -> Result<(), BoltError> {
        self.check(page, key)?;
        *self = Self::Above(self.reuse_buffer(key));
        Ok(())
    }

    /// Checks a branch separator, and requires later keys to be equal or greater.
    fn check_separator(&mut self, page: u64, key: &[u8]) -> Result<(), BoltError> {
        self.check(page, key)?;
        *self = Self::From(self.reuse_buffer(key));
        Ok(())
    }

    fn check(&self, page: u64, key: &[u8]) -> Result<(), BoltError> {
        if self.allows(key) { Ok(()) } else { Err(BoltError::Page { page, what: "keys out of order" }) }
    }

    /// Copies `key` into the bound's existing buffer, so that a whole scan needs only one allocation.
    fn reuse_buffer(&mut self, key: &[u8]) -> Vec<u8> {
        let mut bytes = match std::mem::replace(self, Self::None) {
            Self::None => Vec::new(),
            Self::Above(bytes) | Self::From(bytes) => bytes,
        };
        bytes.clear();
        bytes.extend_from_slice(key);
        bytes
    }
}
