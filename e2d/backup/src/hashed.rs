//! Counts and hashes the bytes of a stream.

use crate::snapshot::Extent;
use aws_lc_rs::digest::{Context, SHA256};
use e2d_core::base::id::Digest;
use std::io::{self, Read, Write};

/// A reader or writer that computes the size and SHA-256 of the data passing through it.
pub(crate) struct Hashed<T> {
    inner: T,
    context: Context,
    size_bytes: u64,
}

impl<T> Hashed<T> {
    pub(crate) fn new(inner: T) -> Self {
        Self { inner, context: Context::new(&SHA256), size_bytes: 0 }
    }

    pub(crate) fn size_bytes(&self) -> u64 {
        self.size_bytes
    }

    /// Returns the inner stream, to bypass counting and hashing.
    pub(crate) fn inner_mut(&mut self) -> &mut T {
        &mut self.inner
    }

    /// Returns the size and SHA-256 of the data so far.
    pub(crate) fn extent(&self) -> Extent {
        let mut sha256 = [0; 32];
        sha256.copy_from_slice(self.context.clone().finish().as_ref());
        Extent { size_bytes: self.size_bytes, sha256: Digest(sha256) }
    }

    pub(crate) fn finish(self) -> (Extent, T) {
        (self.extent(), self.inner)
    }

    fn update(&mut self, bytes: &[u8]) {
        self.context.update(bytes);
        self.size_bytes += bytes.len() as u64;
    }
}

impl<W: Write> Write for Hashed<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.inner.write(bytes)?;
        self.update(&bytes[..written]);
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}

impl<R: Read> Read for Hashed<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.inner.read(buffer)?;
        self.update(&buffer[..read]);
        Ok(read)
    }
}
