//! Parses a B+tree page and its elements.

use super::{BoltError, Meta};
use std::io::{Read, Seek, SeekFrom};
use std::ops::Range;

pub(super) const HEADER_BYTES: u64 = 16;
pub(super) const ELEMENT_BYTES: u64 = 16;
/// Maximum bytes of a page kept in memory: the header plus the largest possible element array. Values beyond that are
/// read on demand.
const HEAD_BYTES: u64 = HEADER_BYTES + ELEMENT_BYTES * u16::MAX as u64;
/// The longest key that bbolt writes, in bytes.
const MAX_KEY_BYTES: u64 = 32768;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Branch,
    Leaf,
}

/// A B+tree page. At least its header and element array are in memory.
#[derive(Debug)]
pub(super) struct Page {
    pub(super) id: u64,
    pub(super) kind: Kind,
    pub(super) count: usize,
    /// The number of file pages that this page occupies, including overflow pages. 0 for an inline page.
    pub(super) length: u64,
    /// Whether its values were replaced in an abridged copy.
    pub(super) is_abridged: bool,
    start: u64,
    size_bytes: u64,
    head: Vec<u8>,
}

/// A leaf element. Ranges are relative to the start of the page.
#[derive(Debug)]
pub(super) struct Leaf {
    pub(super) is_bucket: bool,
    pub(super) key: Range<u64>,
    pub(super) value: Range<u64>,
}

pub(super) struct Branch {
    pub(super) key: Range<u64>,
    pub(super) child: u64,
}

impl Page {
    /// Reads the branch or leaf page `id` of a bbolt file, and fails if its header is inconsistent with the file.
    ///
    /// A page with large records continues in overflow pages. To bound memory, only their start is loaded into `head`.
    pub(super) fn read<R: Read + Seek>(file: &mut R, meta: &Meta, id: u64) -> Result<Self, BoltError> {
        let corrupt = |what| BoltError::Page { page: id, what };
        let is_meta_page = id < 2;
        if is_meta_page || id >= meta.pages {
            return Err(corrupt("page is out of bounds"));
        }

        let page_bytes = u64::from(meta.page_size_bytes);
        let start = id * page_bytes;
        let mut head = vec![0; page_bytes as usize];
        file.seek(SeekFrom::Start(start))?;
        file.read_exact(&mut head)?;

        let (id_in_header, kind, count, overflow) = header(&head).ok_or_else(|| corrupt("invalid page type"))?;
        if id_in_header != id {
            return Err(corrupt("page ID mismatch"));
        }
        let length = overflow + 1;
        if id + length > meta.pages {
            return Err(corrupt("overflow pages extend past the end of the file"));
        }

        let size_bytes = length * page_bytes;
        if overflow > 0 {
            let head_bytes = size_bytes.min(HEAD_BYTES.max(page_bytes));
            head.resize(head_bytes as usize, 0);
            file.read_exact(&mut head[page_bytes as usize..])?;
        }

        Self { id, kind, count, length, is_abridged: false, start, size_bytes, head }.checked()
    }

    pub(super) fn inline(bytes: &[u8]) -> Result<Self, BoltError> {
        let (_, kind, count, _) = header(bytes).ok_or(BoltError::Page { page: 0, what: "invalid page type" })?;
        let (size_bytes, head) = (bytes.len() as u64, bytes.to_vec());
        Self { id: 0, kind, count, length: 0, is_abridged: false, start: 0, size_bytes, head }.checked()
    }

    /// Returns the size of the page that `bytes` start with, if [`Self::read`] would accept its header as that of `id`.
    pub(super) fn span_bytes(bytes: &[u8], meta: &Meta, id: u64) -> Option<u64> {
        let (id_in_header, _, _, overflow) = header(bytes)?;
        let is_valid = id >= 2 && id_in_header == id && id + overflow < meta.pages;
        is_valid.then(|| (overflow + 1) * u64::from(meta.page_size_bytes))
    }

    /// Parses the elements of a page that is in memory with its overflow pages. Its keys and values stay in `span`.
    pub(super) fn of_span(span: &[u8]) -> Result<Self, BoltError> {
        let count = header(span).map_or(0, |(_, _, count, _)| count as u64);
        let head = &span[..span.len().min((HEADER_BYTES + ELEMENT_BYTES * count) as usize)];
        Ok(Self { size_bytes: span.len() as u64, ..Self::of_copy(head.to_vec(), false)? })
    }

    /// Parses a page of an abridged copy, which has the original's header.
    pub(super) fn of_copy(head: Vec<u8>, is_abridged: bool) -> Result<Self, BoltError> {
        let (id, kind, count, overflow) =
            header(&head).ok_or(BoltError::Page { page: 0, what: "invalid page type" })?;
        let size_bytes = head.len() as u64;
        Self { id, kind, count, length: overflow + 1, is_abridged, start: 0, size_bytes, head }.checked()
    }

    fn checked(self) -> Result<Self, BoltError> {
        if self.elements_end() > self.head.len() as u64 {
            return Err(self.corrupt("element count exceeds the page size"));
        }
        if self.kind == Kind::Branch && self.count == 0 {
            return Err(self.corrupt("branch page has no children"));
        }
        Ok(self)
    }

    fn corrupt(&self, what: &'static str) -> BoltError {
        BoltError::Page { page: self.id, what }
    }

    fn elements_end(&self) -> u64 {
        HEADER_BYTES + ELEMENT_BYTES * self.count as u64
    }

    fn element(&self, index: usize) -> Result<(u64, &[u8; ELEMENT_BYTES as usize]), BoltError> {
        let at = HEADER_BYTES + ELEMENT_BYTES * index as u64;
        let bytes = self.head.get(at as usize..).and_then(<[u8]>::first_chunk);
        bytes.map(|bytes| (at, bytes)).ok_or_else(|| self.corrupt("element index is out of bounds"))
    }

    fn key(&self, start: u64, size_bytes: u64) -> Result<Range<u64>, BoltError> {
        let end = start + size_bytes;
        if size_bytes == 0 || size_bytes > MAX_KEY_BYTES || start < self.elements_end() || end > self.size_bytes {
            return Err(self.corrupt("key is out of bounds"));
        }
        Ok(start..end)
    }

    pub(super) fn leaf(&self, index: usize) -> Result<Leaf, BoltError> {
        let (at, element) = self.element(index)?;
        let [flags, position, key_size, value_size] = u32s(element).map(u64::from);
        let key = self.key(at + position, key_size)?;
        let value = key.end..key.end + value_size;
        if value.end > self.size_bytes || flags > 1 {
            return Err(self.corrupt("value is out of bounds"));
        }
        Ok(Leaf { is_bucket: flags == 1, key, value })
    }

    pub(super) fn branch(&self, index: usize) -> Result<Branch, BoltError> {
        let (at, element) = self.element(index)?;
        let [position, key_size, low, high] = u32s(element).map(u64::from);
        Ok(Branch { key: self.key(at + position, key_size)?, child: high << 32 | low })
    }

    /// Returns the index of the first element whose key does not satisfy `before`, by binary search.
    pub(super) fn partition_point<R: Read + Seek>(
        &self,
        file: &mut R,
        before: impl Fn(&[u8]) -> bool,
    ) -> Result<usize, BoltError> {
        let (mut low, mut high, mut key) = (0, self.count, Vec::new());
        while low < high {
            let middle = low.midpoint(high);
            let range = if self.kind == Kind::Leaf { self.leaf(middle)?.key } else { self.branch(middle)?.key };
            self.copy(file, range, &mut key)?;
            if before(&key) { low = middle + 1 } else { high = middle }
        }
        Ok(low)
    }

    /// Copies an element's key or value range into `out`.
    pub(super) fn copy<R: Read + Seek>(
        &self,
        file: &mut R,
        range: Range<u64>,
        out: &mut Vec<u8>,
    ) -> Result<(), BoltError> {
        out.clear();
        if let Some(bytes) = self.head.get(range.start as usize..range.end as usize) {
            out.extend_from_slice(bytes);
            return Ok(());
        }
        let size_bytes = range.end - range.start;
        file.seek(SeekFrom::Start(self.start + range.start))?;
        let read = file.by_ref().take(size_bytes).read_to_end(out)?;
        if read as u64 == size_bytes { Ok(()) } else { Err(self.corrupt("page is truncated")) }
    }
}

/// Parses a page header into its ID, kind, element count and number of overflow pages.
fn header(bytes: &[u8]) -> Option<(u64, Kind, usize, u64)> {
    let (id, rest) = bytes.split_first_chunk::<8>()?;
    let (flags, rest) = rest.split_first_chunk::<2>()?;
    let (count, rest) = rest.split_first_chunk::<2>()?;
    let overflow = rest.first_chunk::<4>()?;
    let kind = match u16::from_le_bytes(*flags) {
        1 => Kind::Branch,
        2 => Kind::Leaf,
        _ => return None,
    };
    let count = usize::from(u16::from_le_bytes(*count));
    Some((u64::from_le_bytes(*id), kind, count, u64::from(u32::from_le_bytes(*overflow))))
}

fn u32s(element: &[u8; 16]) -> [u32; 4] {
    let mut words = [0; 4];
    for (word, bytes) in words.iter_mut().zip(element.as_chunks::<4>().0) {
        *word = u32::from_le_bytes(*bytes);
    }
    words
}
