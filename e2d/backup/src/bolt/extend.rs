//! Appends records to a bbolt file.
//!
//! Writes are copy-on-write: new pages and their parent branches go at the end of the file, and a new meta page
//! commits them. An interrupted write leaves the previous state. bbolt reclaims unreachable pages when it opens a
//! file without a freelist, as etcd's are (bbolt `db.go`, `freepages`).
//!
//! Two bbolt invariants that readers do not check are preserved: all leaves of a bucket have the same depth, and a
//! branch has at least two children (bbolt `node.go`, `rebalance`).

mod import;

use super::page::{Kind, Page};
use super::{Bolt, BoltError, Bucket, Cursor, MAX_DEPTH, ReachedPages, Root};
use std::collections::BTreeMap;
use std::io::{Read, Seek, SeekFrom, Write};
use std::ops::Range;

const HEADER_BYTES: usize = 16;
const ELEMENT_BYTES: usize = 16;
/// Buffered pages are flushed when they reach this size.
const CHUNK_BYTES: usize = 1024 * 1024;
/// Branch pages are written once this many leaves have none, which bounds the memory of a long append.
const MAX_LOOSE_LEAVES: usize = if cfg!(test) { 40 } else { 1024 };
/// At most this fraction of a full leaf is unused.
const MAX_UNUSED_DIVISOR: usize = 32;
/// The flag that marks a leaf element as a bucket.
const IS_BUCKET: u32 = 1;

/// A page's first key and its ID.
type Child = (Vec<u8>, u64);

/// A write transaction that appends to a bbolt file. Nothing is visible until [`Self::finish`].
#[derive(Debug)]
pub struct Extension<F> {
    bolt: Bolt<F>,
    /// The values of the top-level buckets.
    buckets: BTreeMap<Vec<u8>, Vec<u8>>,
    /// Encoded pages that are not yet written to the file. The first has the page ID `first_pending`.
    pending: Vec<u8>,
    first_pending: u64,
}

/// Records that are being appended to a bucket.
#[derive(Debug, Default)]
pub struct Tail {
    /// The children of each branch on the path from the root to the bucket's last leaf.
    spine: Vec<Vec<Child>>,
    /// New branches directly above leaves. They replace the lowest branch of the spine.
    branches: Vec<Child>,
    /// The leaves that are in no branch yet.
    leaves: Vec<Child>,
    draft: PageBuilder,
    last: Vec<u8>,
}

impl<F: Read + Write + Seek> Extension<F> {
    pub fn new(mut bolt: Bolt<F>) -> Result<Self, BoltError> {
        let mut reached = ReachedPages::new(bolt.meta());
        let buckets = bolt.bucket_values(&mut reached)?;
        let first_pending = bolt.meta().pages;
        Ok(Self { bolt, buckets, pending: Vec::new(), first_pending })
    }

    /// Prepares to append records after the last one of a bbolt bucket, which need not exist yet.
    ///
    /// The returned [`Tail`] describes the right edge of the bucket's B+tree, where new leaves will be attached: the
    /// branch pages on the way to the last leaf (`spine`), and the last key.
    pub fn begin_append(&mut self, bucket: &[u8]) -> Result<Tail, BoltError> {
        let mut tail = Tail::default();
        let mut page_id = match self.root(bucket)? {
            Some(Bucket(Root::Page(root))) => root,
            // A small bucket is stored inline and has no pages to extend, so its records are written again.
            inline_or_missing => {
                self.copy(&mut tail, inline_or_missing, &BTreeMap::new())?;
                return Ok(tail);
            }
        };

        // Descend to the rightmost leaf, and record the branches on the way.
        let mut reached = ReachedPages::new(self.bolt.meta());
        loop {
            let page = self.bolt.page(page_id)?;
            // This fails on a page that was already visited, so a cycle in a corrupt file ends the loop.
            reached.mark(page_id, page.length)?;
            if tail.spine.len() == MAX_DEPTH {
                return Err(BoltError::Page { page: page_id, what: "the tree is too deep" });
            }

            match page.kind {
                Kind::Branch => {
                    let children = self.children(&page)?;
                    // Never empty: reading a branch page without children fails.
                    page_id = children.last().map_or(0, |(_, child)| *child);
                    tail.spine.push(children);
                }
                Kind::Leaf => {
                    if let Some(last) = page.count.checked_sub(1) {
                        page.copy(&mut self.bolt.file, page.leaf(last)?.key, &mut tail.last)?;
                        // The root is the bucket's only leaf, so it becomes the first child of the new root.
                        if tail.spine.is_empty() {
                            let mut first_key = Vec::new();
                            page.copy(&mut self.bolt.file, page.leaf(0)?.key, &mut first_key)?;
                            tail.leaves.push((first_key, page_id));
                        }
                    }
                    return Ok(tail);
                }
            }
        }
    }

    /// Appends a record. Its key must be greater than all existing keys.
    pub fn push(&mut self, tail: &mut Tail, key: &[u8], value: &[u8]) -> Result<(), BoltError> {
        self.push_with_flags(tail, 0, key, value)
    }

    /// Links the appended records into the bucket.
    pub fn attach(&mut self, bucket: &[u8], mut tail: Tail) -> Result<(), BoltError> {
        if tail.draft.is_empty() && tail.leaves.len() < 2 {
            return Ok(());
        }
        let root = self.close(&mut tail)?;
        let sequence = self.buckets.get(bucket).and_then(|value| value.get(8..16)).unwrap_or(&[0; 8]);
        let value = [&root.to_le_bytes()[..], sequence].concat();
        self.buckets.insert(bucket.to_vec(), value);
        Ok(())
    }

    /// Inserts or replaces records at any position, by rewriting the whole bucket.
    pub fn merge(&mut self, bucket: &[u8], records: &BTreeMap<Vec<u8>, Vec<u8>>) -> Result<(), BoltError> {
        if records.is_empty() {
            return Ok(());
        }
        let (mut tail, before) = (Tail::default(), self.root(bucket)?);
        self.copy(&mut tail, before, records)?;
        self.attach(bucket, tail)
    }

    /// Removes all records of a bucket.
    pub(crate) fn clear(&mut self, bucket: &[u8]) -> Result<(), BoltError> {
        let root = self.close(&mut Tail::default())?;
        self.buckets.insert(bucket.to_vec(), [root.to_le_bytes(), [0; 8]].concat());
        Ok(())
    }

    /// Commits the changes by writing a new meta page, and returns the file. Does not fsync it.
    pub fn finish(mut self) -> Result<F, BoltError> {
        let mut tail = Tail::default();
        for (name, value) in std::mem::take(&mut self.buckets) {
            self.push_with_flags(&mut tail, IS_BUCKET, &name, &value)?;
        }
        let root = self.close(&mut tail)?;
        self.flush()?;
        let Bolt { mut file, mut meta, .. } = self.bolt;
        (meta.root, meta.pages, meta.freelist) = (root, self.first_pending, None);
        meta.transaction += 1;
        file.seek(SeekFrom::Start(meta.offset()))?;
        file.write_all(&meta.encode())?;
        file.flush()?;
        Ok(file)
    }

    fn root(&self, bucket: &[u8]) -> Result<Option<Bucket>, BoltError> {
        self.buckets.get(bucket).map(|value| Bucket::parse(value)).transpose()
    }

    fn children(&mut self, page: &Page) -> Result<Vec<Child>, BoltError> {
        let child = |index| {
            let branch = page.branch(index)?;
            let mut key = Vec::new();
            page.copy(&mut self.bolt.file, branch.key, &mut key)?;
            Ok((key, branch.child))
        };
        (0..page.count).map(child).collect()
    }

    /// Copies a whole bucket into `tail`, merging in the records of `more`.
    fn copy(
        &mut self,
        tail: &mut Tail,
        bucket: Option<Bucket>,
        more: &BTreeMap<Vec<u8>, Vec<u8>>,
    ) -> Result<(), BoltError> {
        let mut more = more.iter().peekable();
        if let Some(bucket) = bucket {
            let (mut cursor, mut reached) = (Cursor::new(bucket), ReachedPages::new(self.bolt.meta()));
            let mut value = Vec::new();
            while cursor.advance(&mut self.bolt, &mut reached)? {
                while let Some((key, value)) = more.next_if(|(key, _)| key.as_slice() < cursor.key()) {
                    self.push(tail, key, value)?;
                }
                if more.peek().is_none_or(|(key, _)| key.as_slice() != cursor.key()) {
                    cursor.value(&mut self.bolt, u64::MAX, &mut value)?;
                    self.push(tail, cursor.key(), &value)?;
                }
            }
        }
        more.try_for_each(|(key, value)| self.push(tail, key, value))
    }

    fn push_with_flags(&mut self, tail: &mut Tail, flags: u32, key: &[u8], value: &[u8]) -> Result<(), BoltError> {
        if key <= tail.last.as_slice() {
            return Err(BoltError::Page { page: self.bolt.meta.pages, what: "keys out of order" });
        }
        if !tail.draft.fits(key.len() + value.len(), self.bolt.meta.page_size_bytes) {
            let full = std::mem::take(&mut tail.draft);
            tail.leaves.push(self.append_page(Kind::Leaf, full)?);
        }

        if tail.leaves.len() >= MAX_LOOSE_LEAVES {
            // The last branch needs two children.
            let kept = tail.leaves.split_off(tail.leaves.len() - 2);
            self.write_lowest_branches(tail)?;
            tail.leaves = kept;
        }

        tail.draft.add(key, [flags, 0, 0, value.len() as u32], value);
        tail.last.clear();
        tail.last.extend_from_slice(key);
        Ok(())
    }

    /// Writes the last leaf and the branches above it, and returns the new root's page ID.
    fn close(&mut self, tail: &mut Tail) -> Result<u64, BoltError> {
        if !tail.draft.is_empty() || tail.leaves.is_empty() {
            let last = std::mem::take(&mut tail.draft);
            tail.leaves.push(self.append_page(Kind::Leaf, last)?);
        }

        let has_branches = !tail.spine.is_empty() || !tail.branches.is_empty();
        if !has_branches && let [(_, only_leaf)] = tail.leaves[..] {
            return Ok(only_leaf);
        }

        self.write_lowest_branches(tail)?;
        let mut children = std::mem::take(&mut tail.branches);
        while let Some(mut branch) = tail.spine.pop() {
            // Its last child has been replaced.
            branch.pop();
            branch.append(&mut children);
            children = self.write_branch_level(&branch)?;
        }
        while children.len() > 1 {
            children = self.write_branch_level(&children)?;
        }
        Ok(children.first().map_or(0, |(_, root)| *root))
    }

    /// Moves the new leaves into branches. The first call includes the old leaves of the spine's lowest branch.
    fn write_lowest_branches(&mut self, tail: &mut Tail) -> Result<(), BoltError> {
        let mut leaves = if tail.branches.is_empty() { tail.spine.pop().unwrap_or_default() } else { Vec::new() };
        leaves.append(&mut tail.leaves);

        tail.branches.extend(self.write_branch_level(&leaves)?);
        Ok(())
    }

    fn write_branch_level(&mut self, children: &[Child]) -> Result<Vec<Child>, BoltError> {
        let parts = split(children, self.bolt.meta.page_size_bytes as usize);
        let mut written = Vec::with_capacity(parts.len());
        for part in parts {
            let mut draft = PageBuilder::default();
            for (key, child) in &children[part] {
                draft.add(key, [0, 0, *child as u32, (*child >> 32) as u32], &[]);
            }
            written.push(self.append_page(Kind::Branch, draft)?);
        }
        Ok(written)
    }

    fn append_page(&mut self, kind: Kind, draft: PageBuilder) -> Result<Child, BoltError> {
        let size = self.bolt.meta.page_size_bytes as usize;
        let id = self.first_pending + (self.pending.len() / size) as u64;
        draft.encode(kind, id, size, &mut self.pending);
        if self.pending.len() >= CHUNK_BYTES {
            self.flush()?;
        }
        Ok((draft.first, id))
    }

    fn flush(&mut self) -> Result<(), BoltError> {
        let size = u64::from(self.bolt.meta.page_size_bytes);
        self.bolt.file.seek(SeekFrom::Start(self.first_pending * size))?;
        self.bolt.file.write_all(&self.pending)?;
        self.first_pending += self.pending.len() as u64 / size;
        self.pending.clear();
        Ok(())
    }
}

/// Distributes the children of one B+tree level over branch pages, and returns each page's range of indexes into
/// `children`. A page gets at least two children even if they exceed `page_bytes`, unless there is only one in total.
fn split(children: &[Child], page_bytes: usize) -> Vec<Range<usize>> {
    let mut pages = Vec::new();
    let mut start = 0;
    let mut used_bytes = HEADER_BYTES;
    for (index, (key, _)) in children.iter().enumerate() {
        let size = ELEMENT_BYTES + key.len();
        let has_two_children = index >= start + 2;
        if has_two_children && used_bytes + size > page_bytes {
            pages.push(start..index);
            start = index;
            used_bytes = HEADER_BYTES;
        }
        used_bytes += size;
    }

    let has_one_child_left = children.len() == start + 1;
    if has_one_child_left && let Some(previous) = pages.last_mut() {
        // Avoid a single child: take one from the previous branch, or join that branch, which may use overflow pages.
        if previous.len() > 2 {
            previous.end -= 1;
            start -= 1;
        } else {
            previous.end = children.len();
            return pages;
        }
    }

    pages.push(start..children.len());
    pages
}

#[derive(Debug, Default)]
struct PageBuilder {
    first: Vec<u8>,
    /// For each element: its four header words (without the key's position and size), and the key's offset and length
    /// in `bytes`.
    elements: Vec<([u32; 4], usize, usize)>,
    bytes: Vec<u8>,
}

impl PageBuilder {
    fn is_empty(&self) -> bool {
        self.elements.is_empty()
    }

    fn size_bytes(&self) -> usize {
        HEADER_BYTES + ELEMENT_BYTES * self.elements.len() + self.bytes.len()
    }

    /// Returns whether another element belongs in this leaf. A leaf grows into overflow pages rather than leave much of
    /// its last page unused, so that the records take no more space than they did in etcd.
    fn fits(&self, element_bytes: usize, page_bytes: u32) -> bool {
        let capacity_bytes = self.size_bytes().next_multiple_of(page_bytes as usize);
        let unused_bytes = capacity_bytes - self.size_bytes();
        ELEMENT_BYTES + element_bytes <= unused_bytes || unused_bytes > capacity_bytes / MAX_UNUSED_DIVISOR
    }

    fn add(&mut self, key: &[u8], words: [u32; 4], value: &[u8]) {
        if self.is_empty() {
            self.first = key.to_vec();
        }
        self.elements.push((words, self.bytes.len(), key.len()));
        self.bytes.extend_from_slice(key);
        self.bytes.extend_from_slice(value);
    }

    fn encode(&self, kind: Kind, id: u64, page_bytes: usize, out: &mut Vec<u8>) {
        let start = out.len();
        let pages = self.size_bytes().div_ceil(page_bytes);
        let flags: u16 = if kind == Kind::Branch { 1 } else { 2 };
        out.extend_from_slice(&id.to_le_bytes());
        out.extend_from_slice(&flags.to_le_bytes());
        out.extend_from_slice(&(self.elements.len() as u16).to_le_bytes());
        out.extend_from_slice(&(pages as u32 - 1).to_le_bytes());
        for (index, (words, at, key_bytes)) in self.elements.iter().enumerate() {
            // bbolt stores the offset relative to the element's own header.
            let position = (ELEMENT_BYTES * (self.elements.len() - index) + at) as u32;
            let key_bytes = *key_bytes as u32;
            let words = match kind {
                Kind::Leaf => [words[0], position, key_bytes, words[3]],
                Kind::Branch => [position, key_bytes, words[2], words[3]],
            };
            out.extend_from_slice(&words.map(u32::to_le_bytes).concat());
        }
        out.extend_from_slice(&self.bytes);
        out.resize(start + pages * page_bytes, 0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Cursor as Memory;

    type Records = BTreeMap<Vec<u8>, Vec<u8>>;

    /// Builds a minimal file that has only an empty bucket list.
    fn file() -> Memory<Vec<u8>> {
        let meta = super::super::Meta { page_size_bytes: 1024, pages: 3, transaction: 6, root: 2, freelist: None };
        let mut bytes = vec![0; 2 * 1024];
        bytes[..80].copy_from_slice(&meta.encode());
        PageBuilder::default().encode(Kind::Leaf, 2, 1024, &mut bytes);
        Memory::new(bytes)
    }

    fn read(file: &mut Memory<Vec<u8>>, bucket: &[u8]) -> (Records, Vec<usize>) {
        let mut bolt = Bolt::open(file).unwrap();
        let mut reached = ReachedPages::new(bolt.meta());
        let buckets = bolt.buckets(&mut reached).unwrap();
        let (mut cursor, mut value, mut records) = (Cursor::new(buckets[bucket].clone()), vec![], Records::new());
        while cursor.advance(&mut bolt, &mut reached).unwrap() {
            cursor.value(&mut bolt, u64::MAX, &mut value).unwrap();
            records.insert(cursor.key().to_vec(), value.clone());
        }
        let Bucket(Root::Page(root)) = buckets[bucket] else {
            panic!("the bucket is inline, but should have a root page")
        };
        let mut depths = vec![];
        walk(&mut bolt, root, 0, &mut depths);
        (records, depths)
    }

    fn walk<R: Read + Seek>(bolt: &mut Bolt<R>, id: u64, depth: usize, depths: &mut Vec<usize>) {
        let page = bolt.page(id).unwrap();
        match page.kind {
            Kind::Leaf => depths.push(depth),
            Kind::Branch => {
                assert!(page.count >= 2, "a branch page has fewer than two children");
                (0..page.count).for_each(|index| walk(bolt, page.branch(index).unwrap().child, depth + 1, depths));
            }
        }
    }

    fn record(n: u32) -> (Vec<u8>, Vec<u8>) {
        // Some records are larger than a page.
        (n.to_be_bytes().to_vec(), vec![n as u8; if n % 97 == 5 { 3000 } else { n as usize % 120 }])
    }

    /// After each batch, all records are present and ordered, and the tree satisfies bbolt's balance invariants.
    #[test]
    fn appending_batches_of_any_size_keeps_the_tree_balanced() {
        let mut file = file();
        let (mut all, mut next) = (Records::new(), 0);
        for batch in [1, 1, 2, 30, 0, 1, 500, 7, 20_000, 1, 60, 3_000] {
            let mut extension = Extension::new(Bolt::open(file).unwrap()).unwrap();
            let mut tail = extension.begin_append(b"key").unwrap();
            for (key, value) in (next..next + batch).map(record) {
                extension.push(&mut tail, &key, &value).unwrap();
                all.insert(key, value);
                assert!(tail.leaves.len() < MAX_LOOSE_LEAVES);
            }
            extension.attach(b"key", tail).unwrap();
            file = extension.finish().unwrap();
            next += batch;
            let (records, depths) = read(&mut file, b"key");
            assert!(records == all, "{next}");
            assert!(depths.windows(2).all(|pair| pair[0] == pair[1]), "leaves are not equally deep");
        }
        let mut extension = Extension::new(Bolt::open(file).unwrap()).unwrap();
        let mut tail = extension.begin_append(b"key").unwrap();
        assert!(
            extension.push(&mut tail, &record(next - 1).0, b"").is_err(),
            "a key that does not sort after the last one was accepted"
        );
    }

    #[test]
    fn records_of_any_size_waste_little_space() {
        for value_bytes in [100, 520, 1030, 2100, 70_000] {
            let mut extension = Extension::new(Bolt::open(file()).unwrap()).unwrap();
            let mut tail = extension.begin_append(b"key").unwrap();
            let count = (4 << 20) / value_bytes;
            for number in 0..count as u32 {
                extension.push(&mut tail, &number.to_be_bytes(), &vec![0; value_bytes]).unwrap();
            }
            extension.attach(b"key", tail).unwrap();

            let file_bytes = extension.finish().unwrap().into_inner().len();
            let record_bytes = count * (ELEMENT_BYTES + 4 + value_bytes);
            assert!(file_bytes < record_bytes * 107 / 100, "{file_bytes} bytes for values of {value_bytes}");
        }
    }

    #[test]
    fn no_branch_has_a_single_child() {
        for count in 2..400_usize {
            for key_bytes in [8, 17, 600] {
                let children: Vec<Child> = (0..count).map(|n| (vec![0; key_bytes], n as u64)).collect();
                let parts = split(&children, 1024);
                assert!(parts.iter().all(|part| part.len() >= 2), "{count} children: {parts:?}");
                assert!(parts.iter().flat_map(Clone::clone).eq(0..count), "{count} children: {parts:?}");
            }
        }
    }

    #[test]
    fn merge_inserts_and_replaces_records() {
        let mut file = file();
        let all: Records = (0..2000).map(record).collect();
        for part in [0, 1, 0] {
            let mut extension = Extension::new(Bolt::open(file).unwrap()).unwrap();
            let some = all.iter().enumerate().filter(|(at, _)| at % 2 == part);
            extension.merge(b"lease", &some.map(|(_, (key, value))| (key.clone(), value.clone())).collect()).unwrap();
            file = extension.finish().unwrap();
        }
        assert_eq!(read(&mut file, b"lease").0, all);
    }
}
