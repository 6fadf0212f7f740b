//! Copies a streamed bbolt file without its large values, so that its trees can be walked from a small file.
//!
//! A stream does not show which pages are in use. So everything that looks like a branch or a leaf is kept, including
//! free pages and chance matches in overflow pages, and the walk reads those that it reaches. A page that cannot be
//! parsed is left out, and the walk then fails on it.

use super::page::{ELEMENT_BYTES, HEADER_BYTES, Kind, Page};
use super::{Bolt, BoltError, Meta, meta};
use std::io::{self, Read, Seek, SeekFrom, Write};

/// Enough of a file for both meta pages, whatever its page size.
const META_PAGES_BYTES: usize = 128 << 10;
/// A page is buffered with its overflow pages. A leaf has up to four of etcd's largest values, 1.5 MiB by default.
const MAX_SPAN_BYTES: usize = 16 << 20;
/// Limits the table of locations to 64 MiB.
const MAX_PAGES: u64 = 1 << 24;
/// Free pages can overlap, but in a file that etcd wrote they do not cover it this many times.
const MAX_OVERLAP: u64 = 4;
/// Pages are aligned in the copy, so that a location fits in 32 bits.
const ALIGNMENT: usize = 8;

/// What becomes of a page, or of one value in a leaf.
pub(crate) enum Fate {
    /// The whole page is copied as it is.
    Keep,
    /// The whole page is left out.
    Omit,
    Replace(Vec<u8>),
}

/// Where each page is in the copy, in units of [`ALIGNMENT`]. 0 means that it was left out.
#[derive(Debug, Default)]
pub(super) struct Locations(Vec<u32>);

/// Takes a bbolt file, and writes the copy. Fails if the file does not suit that: see [`Self::has_given_up`].
pub(crate) struct Abridger<W, F> {
    copy: W,
    copied_bytes: u64,
    /// Takes a leaf's key and value.
    abridge: F,
    meta: Option<Meta>,
    /// The input from page `next_id` on.
    window: Vec<u8>,
    next_id: u64,
    parsed_bytes: u64,
    locations: Locations,
    has_given_up: bool,
}

/// What is needed to read a copy.
pub(crate) struct Abridged {
    meta: Meta,
    locations: Locations,
}

impl<W: Write, F: Fn(&[u8], &[u8]) -> Fate> Abridger<W, F> {
    pub(crate) fn new(copy: W, abridge: F) -> Self {
        Self {
            copy,
            copied_bytes: 0,
            abridge,
            meta: None,
            window: Vec::new(),
            next_id: 0,
            parsed_bytes: 0,
            locations: Locations::default(),
            has_given_up: false,
        }
    }

    /// Returns whether the last error was about the input, which only a whole copy can then judge.
    pub(crate) fn has_given_up(&self) -> bool {
        self.has_given_up
    }

    /// Ends the input.
    pub(crate) fn finish(&mut self) -> io::Result<Abridged> {
        let meta = self.meta()?;
        self.copy_pages(&meta)?;
        self.copy.flush()?;

        if self.next_id < meta.pages {
            return Err(self.give_up());
        }
        Ok(Abridged { meta, locations: std::mem::take(&mut self.locations) })
    }

    fn give_up(&mut self) -> io::Error {
        self.has_given_up = true;
        io::Error::other("the database cannot be abridged")
    }

    fn meta(&mut self) -> io::Result<Meta> {
        if self.meta.is_none() {
            let newest = meta::newest(&mut io::Cursor::new(&self.window));
            self.meta = newest.ok().filter(|meta| meta.pages <= MAX_PAGES);
        }
        self.meta.clone().ok_or_else(|| self.give_up())
    }

    /// Copies the pages that the window has in full.
    fn copy_pages(&mut self, meta: &Meta) -> io::Result<()> {
        let page_bytes = meta.page_size_bytes as usize;
        let mut window = std::mem::take(&mut self.window);
        let mut start = 0;

        while self.next_id < meta.pages && window.len() - start >= page_bytes {
            if let Some(span_bytes) = Page::span_bytes(&window[start..], meta, self.next_id) {
                if span_bytes > MAX_SPAN_BYTES as u64 {
                    return Err(self.give_up());
                }
                let Some(span) = window[start..].get(..span_bytes as usize) else { break };
                self.copy_page(meta, span)?;
            }

            // The next page may be in use although this one seems to overflow into it, if this one is free.
            start += page_bytes;
            self.next_id += 1;
        }

        let is_complete = self.next_id == meta.pages;
        window.drain(..if is_complete { window.len() } else { start });
        self.window = window;
        Ok(())
    }

    fn copy_page(&mut self, meta: &Meta, span: &[u8]) -> io::Result<()> {
        self.parsed_bytes += span.len() as u64;
        if self.parsed_bytes > MAX_OVERLAP * meta.pages * u64::from(meta.page_size_bytes) {
            return Err(self.give_up());
        }

        match self.abridge_page(span) {
            Some(Fate::Keep) => self.append(span, false),
            Some(Fate::Replace(leaf)) => self.append(&leaf, true),
            Some(Fate::Omit) | None => Ok(()),
        }
    }

    /// Returns what becomes of a whole page, or `None` if it cannot be parsed.
    fn abridge_page(&self, span: &[u8]) -> Option<Fate> {
        let page = Page::of_span(span).ok()?;
        if page.kind == Kind::Branch {
            return Some(Fate::Keep);
        }

        let mut abridged = span[..HEADER_BYTES as usize].to_vec();
        abridged.resize((HEADER_BYTES + ELEMENT_BYTES * page.count as u64) as usize, 0);
        let mut unclaimed_bytes = span.len() as u64;

        for index in 0..page.count {
            let leaf = page.leaf(index).ok()?;
            if leaf.is_bucket {
                return Some(Fate::Keep);
            }

            // Entries that overlap could multiply the work.
            unclaimed_bytes = unclaimed_bytes.checked_sub(leaf.value.end - leaf.key.start)?;
            let [key, value] = [leaf.key, leaf.value].map(|range| &span[range.start as usize..range.end as usize]);
            let replacement = match (self.abridge)(key, value) {
                Fate::Replace(replacement) => replacement,
                other => return Some(other),
            };

            let element_at = (HEADER_BYTES + ELEMENT_BYTES * index as u64) as usize;
            let element = [0, abridged.len() - element_at, key.len(), replacement.len()];
            let element = element.map(|field| (field as u32).to_le_bytes());
            abridged[element_at..][..ELEMENT_BYTES as usize].copy_from_slice(element.as_flattened());
            abridged.extend_from_slice(key);
            abridged.extend_from_slice(&replacement);
        }
        Some(Fate::Replace(abridged))
    }

    /// Appends page `next_id` after its size and whether its values were replaced.
    fn append(&mut self, page: &[u8], is_abridged: bool) -> io::Result<()> {
        let location = u32::try_from(self.copied_bytes / ALIGNMENT as u64 + 1).map_err(|_| self.give_up())?;
        self.locations.0.resize(self.next_id as usize, 0);
        self.locations.0.push(location);

        let prefix = [page.len() as u32, u32::from(is_abridged)].map(u32::to_le_bytes);
        let padding = &[0; ALIGNMENT][..page.len().next_multiple_of(ALIGNMENT) - page.len()];
        for part in [prefix.as_flattened(), page, padding] {
            self.copy.write_all(part)?;
            self.copied_bytes += part.len() as u64;
        }
        Ok(())
    }
}

impl<W: Write, F: Fn(&[u8], &[u8]) -> Fate> Write for Abridger<W, F> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.window.extend_from_slice(bytes);

        if self.meta.is_some() || self.window.len() >= META_PAGES_BYTES {
            let meta = self.meta()?;
            self.copy_pages(&meta)?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.copy.flush()
    }
}

impl Abridged {
    /// Opens the copy for reading.
    pub(crate) fn open<R>(self, file: R) -> Bolt<R> {
        Bolt { file, meta: self.meta, abridged: Some(self.locations) }
    }
}

impl Locations {
    pub(super) fn read_page<R: Read + Seek>(&self, copy: &mut R, id: u64) -> Result<Page, BoltError> {
        let location = usize::try_from(id).ok().and_then(|id| self.0.get(id)?.checked_sub(1));
        let location = location.ok_or(BoltError::Page { page: id, what: "invalid page" })?;

        let mut prefix = [[0; 4]; 2];
        copy.seek(SeekFrom::Start(u64::from(location) * ALIGNMENT as u64))?;
        copy.read_exact(prefix.as_flattened_mut())?;
        let [size_bytes, is_abridged] = prefix.map(u32::from_le_bytes);

        let mut bytes = vec![0; size_bytes as usize];
        copy.read_exact(&mut bytes)?;
        Page::of_copy(bytes, is_abridged == 1)
    }
}
