//! Counts and hashes the bytes of a stream.
//!
//! On a CPU without SHA extensions, SHA-256 is slower than zstd. A long stream is therefore hashed on its own thread,
//! which inherits the caller's priority.

use crate::snapshot::Extent;
use aws_lc_rs::digest::{Context, SHA256};
use e2d_core::base::id::Digest;
use std::io::{self, Read, Write};
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::JoinHandle;

/// The hash moves to a thread after this many bytes.
const INLINE_BYTES: u64 = 1 << 20;
const BUFFER_BYTES: usize = 128 << 10;
/// The number of buffers that can wait for the thread.
const SPARE_BUFFERS: usize = 3;

/// A reader or writer that computes the size and SHA-256 of the data passing through it.
pub(crate) struct Hashed<T> {
    inner: T,
    /// The state of the hash until the worker takes over.
    context: Context,
    worker: Option<Worker>,
    size_bytes: u64,
}

impl<T> Hashed<T> {
    pub(crate) fn new(inner: T) -> Self {
        Self { inner, context: Context::new(&SHA256), worker: None, size_bytes: 0 }
    }

    pub(crate) fn size_bytes(&self) -> u64 {
        self.size_bytes
    }

    /// Returns the inner stream, to bypass counting and hashing.
    pub(crate) fn inner_mut(&mut self) -> &mut T {
        &mut self.inner
    }

    pub(crate) fn finish(self) -> (Extent, T) {
        let sha256 = digest(self.worker.map_or(self.context, Worker::finish));
        (Extent { size_bytes: self.size_bytes, sha256 }, self.inner)
    }

    fn update(&mut self, bytes: &[u8]) {
        if self.worker.is_none() && self.size_bytes >= INLINE_BYTES {
            self.worker = Worker::start(self.context.clone()).ok();
        }
        match &mut self.worker {
            Some(worker) => worker.update(bytes),
            None => self.context.update(bytes),
        }
        self.size_bytes += bytes.len() as u64;
    }
}

pub(crate) fn digest(context: Context) -> Digest {
    let mut sha256 = [0; 32];
    sha256.copy_from_slice(context.finish().as_ref());
    Digest(sha256)
}

/// A thread that hashes full buffers and returns them empty. It exits when this handle is dropped.
struct Worker {
    buffer: Vec<u8>,
    full: Sender<Vec<u8>>,
    empty: Receiver<Vec<u8>>,
    thread: JoinHandle<Context>,
}

impl Worker {
    fn start(mut context: Context) -> io::Result<Self> {
        let ((full, queue), (recycle, empty)) = (mpsc::channel::<Vec<u8>>(), mpsc::channel());
        let spares = std::iter::repeat_with(|| Vec::with_capacity(BUFFER_BYTES)).take(SPARE_BUFFERS);
        let thread = std::thread::Builder::new().name("sha256".into()).spawn(move || {
            for mut buffer in spares.chain(queue) {
                context.update(&buffer);
                buffer.clear();
                let _ = recycle.send(buffer);
            }
            context
        })?;
        Ok(Self { buffer: Vec::with_capacity(BUFFER_BYTES), full, empty, thread })
    }

    fn update(&mut self, mut bytes: &[u8]) {
        while let Some((head, rest)) = bytes.split_at_checked(BUFFER_BYTES - self.buffer.len()) {
            self.buffer.extend_from_slice(head);
            // The channels fail only if the thread has panicked, which `finish` propagates.
            let _ = self.full.send(std::mem::take(&mut self.buffer));
            (self.buffer, bytes) = (self.empty.recv().unwrap_or_default(), rest);
        }
        self.buffer.extend_from_slice(bytes);
    }

    fn finish(self) -> Context {
        drop(self.full);
        let mut context = self.thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        context.update(&self.buffer);
        context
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hash_does_not_depend_on_how_the_stream_is_split() {
        let data: Vec<u8> = (0..1_u32 << 20).flat_map(u32::to_le_bytes).collect();
        for length in [0, 1 << 20, (1 << 20) + 1, 3 << 20, data.len() - 1] {
            for step in [4093, BUFFER_BYTES, 3 * BUFFER_BYTES + 1] {
                let mut hashed = Hashed::new(io::sink());
                data[..length].chunks(step).for_each(|chunk| hashed.write_all(chunk).unwrap());
                assert_eq!(
                    hashed.finish().0,
                    Extent { size_bytes: length as u64, sha256: Digest::of(&data[..length]) }
                );
            }
        }
    }
}
