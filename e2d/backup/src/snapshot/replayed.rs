//! Builds a plain etcd snapshot from a stored snapshot and its deltas.

use super::temp_file::{Durability, TempFile};
use super::{FetchError, StoredSnapshot, fetch_to_temp};
use crate::database::{Database, DatabaseError};
use crate::delta::{self, Packs, ReplayError, Stream};
use crate::keys::Keys;
use crate::pipe::CHUNK_BYTES;
use crate::store::Store;
use aws_lc_rs::digest::{Context, Digest, SHA256};
use camino::Utf8Path;
use e2d_core::base::id::Revision;
use std::fs::File;
use std::io::{self, Read as _, Seek as _, Write as _};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

/// A snapshot and its deltas could not be combined. No file is left behind.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ReplayedError {
    #[error(transparent)]
    Fetch(#[from] FetchError),
    #[error(transparent)]
    Replay(#[from] ReplayError),
    #[error("the database failed verification after its deltas were applied")]
    Database(#[from] DatabaseError),
    #[error("the database is at revision {found}, not {wanted}")]
    Revision { found: Revision, wanted: Revision },
    #[error("cannot write the database")]
    File(#[from] io::Error),
}

/// A verified database with deltas applied, in a temporary file that is deleted on drop.
#[derive(Debug)]
pub struct Replayed(TempFile);

impl Replayed {
    /// Downloads a snapshot into `dir`, and applies its deltas up to revision `wanted`.
    pub async fn fetch(
        store: &Arc<dyn Store>,
        keys: &Keys,
        snapshot: &StoredSnapshot,
        wanted: Revision,
        dir: &Utf8Path,
    ) -> Result<Self, ReplayedError> {
        let read_bytes = AtomicU64::new(0);
        let mut replayed = fetch_to_temp(&**store, keys, snapshot, dir, &read_bytes, Self).await?;

        let stream = Stream { epoch: snapshot.manifest.epoch, cluster: snapshot.manifest.cluster_id };
        let file = replayed.rewound()?;
        delta::replay_into(store, keys, stream, (file, dir), wanted, Packs::Use, &read_bytes).await?;

        let file = replayed.rewound()?;
        let verification = tokio::task::spawn_blocking(move || Database::open(file)?.facts());
        let facts = verification.await.map_err(io::Error::from)??;
        if facts.revision != wanted {
            return Err(ReplayedError::Revision { found: facts.revision, wanted });
        }

        Ok(replayed)
    }

    /// Appends the SHA-256 trailer that `etcdutl` checks, and gives the file a name in the directory of the download.
    /// The name must be unused.
    pub async fn publish(mut self, name: &str) -> Result<(), ReplayedError> {
        let file = self.rewound()?;
        let hashing = tokio::task::spawn_blocking(move || sha256(file));
        let digest = hashing.await.map_err(io::Error::from)??;

        let name = name.to_owned();
        let publishing = tokio::task::spawn_blocking(move || {
            self.0.file().seek(io::SeekFrom::End(0))?;
            self.0.file().write_all(digest.as_ref())?;
            self.0.publish(&name, Durability::Synced)
        });
        Ok(publishing.await.map_err(io::Error::from)??)
    }

    /// Returns a handle at the start of the database. All handles share one position.
    pub(crate) fn rewound(&mut self) -> io::Result<File> {
        self.0.file().rewind()?;
        self.0.file().try_clone()
    }
}

fn sha256(mut file: File) -> io::Result<Digest> {
    let mut context = Context::new(&SHA256);
    let mut buffer = vec![0; CHUNK_BYTES];
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(context.finish()),
            count => context.update(&buffer[..count]),
        }
    }
}
