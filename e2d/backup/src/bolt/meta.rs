//! Parses the two meta pages and selects the newest valid one.

use super::BoltError;
use super::page::HEADER_BYTES;
use std::io::{self, Read, Seek, SeekFrom};

pub(crate) const MAGIC: u32 = 0xED0C_DAED;
const VERSION: u32 = 2;
const META_BYTES: usize = 64;
/// The number of bytes that the meta checksum covers.
const CHECKSUMMED_BYTES: usize = 56;
const META_FLAG: u16 = 4;
/// The freelist page ID of a file that stores no freelist.
const NO_FREELIST: u64 = u64::MAX;
/// The page sizes of the systems that etcd runs on, from 1 KiB to 64 KiB.
const PAGE_SIZE_BITS: std::ops::RangeInclusive<u32> = 10..=16;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Meta {
    /// 1 KiB to 64 KiB, a power of two.
    pub page_size_bytes: u32,
    /// The page count, including the two meta pages.
    pub pages: u64,
    /// The ID of the last committed transaction.
    pub transaction: u64,
    /// The root page of the top-level bucket list.
    pub root: u64,
    /// The freelist page, if any. etcd does not store one.
    pub freelist: Option<u64>,
}

impl Meta {
    fn parse(bytes: &[u8; META_BYTES]) -> Option<Self> {
        let u32_at = |at: usize| bytes[at..].first_chunk().map(|bytes| u32::from_le_bytes(*bytes));
        let u64_at = |at: usize| bytes[at..].first_chunk().map(|bytes| u64::from_le_bytes(*bytes));
        let page_size_bytes = u32_at(8)?;
        let sane = page_size_bytes.is_power_of_two() && PAGE_SIZE_BITS.contains(&page_size_bytes.trailing_zeros());
        let valid = u32_at(0)? == MAGIC
            && u32_at(4)? == VERSION
            && sane
            && u64_at(CHECKSUMMED_BYTES)? == fnv1a(&bytes[..CHECKSUMMED_BYTES]);
        let meta = Self {
            page_size_bytes,
            pages: u64_at(40)?,
            transaction: u64_at(48)?,
            root: u64_at(16)?,
            freelist: u64_at(32).filter(|page| *page != NO_FREELIST),
        };
        (valid && meta.root < meta.pages).then_some(meta)
    }

    /// Returns the file offset of this meta page. Transactions alternate between the two.
    pub(super) fn offset(&self) -> u64 {
        self.transaction % 2 * u64::from(self.page_size_bytes)
    }

    /// Serializes the page header and the meta structure. The root bucket's sequence number is unused and written as 0.
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut meta = [MAGIC, VERSION, self.page_size_bytes, 0].map(u32::to_le_bytes).concat();
        let freelist = self.freelist.unwrap_or(NO_FREELIST);
        meta.extend([self.root, 0, freelist, self.pages, self.transaction].map(u64::to_le_bytes).concat());
        let sum = fnv1a(&meta);
        let header = [&(self.transaction % 2).to_le_bytes()[..], &META_FLAG.to_le_bytes(), &[0; 6]].concat();
        [header, meta, sum.to_le_bytes().to_vec()].concat()
    }
}

fn read_at<R: Read + Seek>(file: &mut R, page_start: u64) -> Result<Option<Meta>, BoltError> {
    let mut bytes = [0; META_BYTES];
    file.seek(SeekFrom::Start(page_start + HEADER_BYTES))?;
    match file.read_exact(&mut bytes) {
        Ok(()) => Ok(Meta::parse(&bytes)),
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(None),
        Err(error) => Err(error.into()),
    }
}

pub(super) fn newest<R: Read + Seek>(file: &mut R) -> Result<Meta, BoltError> {
    let first = read_at(file, 0)?;
    // The first meta page gives the offset of the second. If it is corrupt, try every page size.
    let sizes: Vec<u32> = match &first {
        Some(meta) => vec![meta.page_size_bytes],
        None => PAGE_SIZE_BITS.map(|bits| 1 << bits).collect(),
    };
    let mut newest = first;
    for size in sizes {
        let second = read_at(file, u64::from(size))?.filter(|meta| meta.page_size_bytes == size);
        newest = [newest, second].into_iter().flatten().max_by_key(|meta| meta.transaction);
    }
    newest.ok_or(BoltError::NotBolt("no valid meta page"))
}

/// FNV-1a with 64 bits, as Go's `hash/fnv`.
fn fnv1a(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3))
}

#[cfg(test)]
mod tests {
    use super::*;

    pub(super) fn meta(page_size: u32, transaction: u64) -> [u8; META_BYTES] {
        let mut bytes = [0; META_BYTES];
        bytes[0..4].copy_from_slice(&MAGIC.to_le_bytes());
        bytes[4..8].copy_from_slice(&VERSION.to_le_bytes());
        bytes[8..12].copy_from_slice(&page_size.to_le_bytes());
        bytes[16..24].copy_from_slice(&3_u64.to_le_bytes());
        bytes[32..40].copy_from_slice(&u64::MAX.to_le_bytes());
        bytes[40..48].copy_from_slice(&9_u64.to_le_bytes());
        bytes[48..56].copy_from_slice(&transaction.to_le_bytes());
        let sum = fnv1a(&bytes[..CHECKSUMMED_BYTES]);
        bytes[CHECKSUMMED_BYTES..].copy_from_slice(&sum.to_le_bytes());
        bytes
    }

    fn file(page_size: u32, first: &[u8], second: &[u8]) -> io::Cursor<Vec<u8>> {
        let mut bytes = vec![0; 2 * page_size as usize];
        bytes[16..80].copy_from_slice(first);
        bytes[page_size as usize + 16..page_size as usize + 80].copy_from_slice(second);
        io::Cursor::new(bytes)
    }

    #[test]
    fn newest_valid_meta_page_is_selected() {
        for size in [1024, 4096, 65536] {
            for (first, second, newest) in [(5, 6, 6), (8, 7, 8)] {
                let mut both = file(size, &meta(size, first), &meta(size, second));
                assert_eq!(super::newest(&mut both).unwrap().transaction, newest);
                let mut one = file(size, &[0; 64], &meta(size, second));
                assert_eq!(super::newest(&mut one).unwrap().transaction, second);
                let mut one = file(size, &meta(size, first), &[0; 64]);
                assert_eq!(super::newest(&mut one).unwrap().transaction, first);
            }
        }
    }

    #[test]
    fn meta_page_with_a_flipped_bit_is_rejected() {
        for bit in 0..META_BYTES * 8 {
            let mut bytes = meta(4096, 7);
            bytes[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(Meta::parse(&bytes), None, "bit {bit}");
        }
        assert!(matches!(newest(&mut file(4096, &[0; 64], &[0; 64])), Err(BoltError::NotBolt(_))));
        assert!(matches!(newest(&mut io::Cursor::new(b"short")), Err(BoltError::NotBolt(_))));
    }
}
