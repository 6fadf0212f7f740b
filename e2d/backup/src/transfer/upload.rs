//! Splits a stream into parts, and uploads them concurrently.

use super::concurrency::Concurrency;
use crate::store::StoreError;
use bytes::{Bytes, BytesMut};
use std::io;
use std::pin::pin;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::task::{JoinError, JoinSet};

/// S3's minimum, for every part but the last.
const MIN_PART_BYTES: usize = 5 << 20;
/// S3 allows 10,000. The rest is for an object that is larger than expected.
const PLANNED_PARTS: u64 = 8_000;

/// A stream that is read in parts of equal size, as some servers require.
pub struct Parts<'a> {
    source: &'a mut (dyn AsyncRead + Send + Unpin),
    part_bytes: usize,
    /// The URL of the object, for errors.
    object: String,
}

impl<'a> Parts<'a> {
    /// `expected_bytes` is about the most that the source can yield, or 0 if that is unknown.
    pub fn new(source: &'a mut (dyn AsyncRead + Send + Unpin), expected_bytes: u64, object: String) -> Self {
        let part_bytes = usize::try_from(expected_bytes.div_ceil(PLANNED_PARTS)).unwrap_or(usize::MAX);
        Self { source, part_bytes: part_bytes.max(MIN_PART_BYTES), object }
    }

    /// Sets the size for a store that does not limit the number of parts.
    #[must_use]
    pub fn with_part_bytes(self, part_bytes: usize) -> Self {
        Self { part_bytes, ..self }
    }

    #[must_use]
    pub fn part_bytes(&self) -> usize {
        self.part_bytes
    }

    /// Reads a part. Only the last one is shorter than [`Self::part_bytes`], and it may be empty.
    pub async fn read(&mut self) -> Result<Bytes, StoreError> {
        self.fill().await.map_err(|source| StoreError::Source { object: self.object.clone(), source })
    }

    async fn fill(&mut self) -> io::Result<Bytes> {
        let mut part = BytesMut::with_capacity(self.part_bytes);
        let mut source = (&mut self.source).take(self.part_bytes as u64);

        // Reading into a full buffer would double its capacity.
        while part.len() < self.part_bytes && source.read_buf(&mut part).await? > 0 {}
        Ok(part.freeze())
    }
}

/// Uploads `first` and the remaining parts with `send_part`, which gets the number of each, from 1. It must retry.
/// Returns the results in order, and the total size.
///
/// `min_connections` parts are buffered on any link, and more on a fast one.
pub async fn upload<T: Send + 'static, F: Future<Output = Result<T, StoreError>> + Send + 'static>(
    first: Bytes,
    mut parts: Parts<'_>,
    min_connections: usize,
    send_part: impl Fn(i32, Bytes) -> F,
) -> Result<(Vec<T>, u64), StoreError> {
    let (part_bytes, object) = (parts.part_bytes, parts.object.clone());
    let join_failed = |error: JoinError| StoreError::Unreachable { object: object.clone(), source: error.into() };

    let concurrency = Arc::new(Concurrency::new(min_connections));
    let mut in_flight = JoinSet::new();
    let mut completed = Vec::new();
    let mut number = 0;
    let mut size_bytes = 0;

    let mut part = first;
    let mut memory = concurrency.reserve(0, part_bytes);
    while !part.is_empty() {
        number += 1;
        size_bytes += part.len() as u64;

        let (pace, length, held) = (concurrency.clone(), part.len(), memory.take());
        let request = send_part(number, part);
        in_flight.spawn(async move {
            let _held = held;
            pace.measure(length, request).await.map(|sent| (number, sent))
        });

        let mut reading = pin!(parts.read());
        part = loop {
            memory = memory.or_else(|| concurrency.reserve(in_flight.len(), part_bytes));
            tokio::select! {
                biased;
                // Report a failed part immediately, even if the source has stalled.
                Some(sent) = in_flight.join_next() => completed.push(sent.map_err(join_failed)??),
                next = &mut reading, if memory.is_some() => break next?,
            }
        };
    }

    while let Some(sent) = in_flight.join_next().await {
        completed.push(sent.map_err(join_failed)??);
    }

    completed.sort_by_key(|(number, _)| *number);
    Ok((completed.into_iter().map(|(_, sent)| sent).collect(), size_bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn full_part_has_no_spare_capacity() {
        let part = Parts::new(&mut tokio::io::repeat(1), 0, String::new()).read().await.unwrap();

        assert_eq!(part.len(), MIN_PART_BYTES);
        assert_eq!(part.try_into_mut().unwrap().capacity(), MIN_PART_BYTES);
    }

    #[test]
    fn parts_grow_only_when_their_number_requires_it() {
        let part_bytes = |expected| Parts::new(&mut tokio::io::empty(), expected, String::new()).part_bytes();

        assert_eq!(part_bytes(8 << 30), MIN_PART_BYTES);
        assert!(part_bytes(1 << 40) as u64 * 10_000 > 1 << 40, "etcd's largest quota does not fit");
    }
}
