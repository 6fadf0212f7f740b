//! Streams a snapshot from a member.
//!
//! The stream is the database as of its start, followed by a 32-byte SHA-256. The checksum covers the transfer, not
//! the server's disk. etcd holds a read transaction until the stream ends, which can grow its database, so keep
//! reading or drop the stream.

use super::CallError;
use super::error::Call;
use etcd_client::{SnapshotResponse, SnapshotStreaming};
use std::time::Duration;

pub struct Snapshot {
    /// Already taken from the stream, and not returned yet.
    pub(super) first: Option<SnapshotResponse>,
    pub(super) stream: SnapshotStreaming,
    pub(super) address: String,
    pub(super) chunk_timeout: Duration,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chunk {
    pub bytes: Vec<u8>,
    /// The number of bytes still to come, excluding the checksum.
    pub remaining: u64,
}

impl Snapshot {
    /// Returns the next chunk, or `None` at the end. The stream is unusable after an error.
    ///
    /// Fails if no chunk arrives within the client's timeout.
    pub async fn next(&mut self) -> Result<Option<Chunk>, CallError> {
        let to_chunk =
            |part: SnapshotResponse| Chunk { bytes: part.blob().to_vec(), remaining: part.remaining_bytes() };
        if let Some(first) = self.first.take() {
            return Ok(Some(to_chunk(first)));
        }

        let call = Call { name: "snapshot", address: &self.address, is_write: false };
        let response = tokio::time::timeout(self.chunk_timeout, self.stream.message()).await;
        let part = response.map_err(|_| call.timed_out())?.map_err(|error| call.failed(&error))?;
        Ok(part.map(to_chunk))
    }
}

impl std::fmt::Debug for Snapshot {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Snapshot").field("place", &self.address).finish_non_exhaustive()
    }
}
