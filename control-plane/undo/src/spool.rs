//! Keeps stored values in a temporary file that has no name. Encrypted values stay encrypted.

use anyhow::{Context as _, Result};
use std::fs::File;
use std::os::unix::fs::FileExt as _;

const BUFFER_BYTES: usize = 256 << 10;

pub(crate) struct Spool {
    file: File,
    file_bytes: usize,
    /// The values that follow those in the file.
    buffer: Vec<u8>,
}

/// The position of a value.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Span {
    offset: usize,
    pub(crate) length: usize,
}

impl Spool {
    pub(crate) fn new() -> Result<Self> {
        let file = tempfile::tempfile().context("cannot create a temporary file; check TMPDIR")?;
        Ok(Self { file, file_bytes: 0, buffer: Vec::new() })
    }

    pub(crate) fn push(&mut self, value: &[u8]) -> Result<Span> {
        let span = Span { offset: self.file_bytes + self.buffer.len(), length: value.len() };
        self.buffer.extend(value);

        if self.buffer.len() >= BUFFER_BYTES {
            let written = self.file.write_all_at(&self.buffer, self.file_bytes as u64);
            written.context("cannot write a temporary file; check TMPDIR")?;
            self.file_bytes += self.buffer.len();
            self.buffer.clear();
        }
        Ok(span)
    }

    pub(crate) fn get(&self, span: Span) -> Result<Vec<u8>> {
        if let Some(start) = span.offset.checked_sub(self.file_bytes) {
            return Ok(self.buffer[start..start + span.length].to_vec());
        }

        let mut value = vec![0; span.length];
        self.file.read_exact_at(&mut value, span.offset as u64)?;
        Ok(value)
    }
}
