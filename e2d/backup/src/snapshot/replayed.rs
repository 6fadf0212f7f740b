//! Builds a plain etcd snapshot from a stored snapshot and its deltas.

use super::decode::Checksums;
use super::plain::{self, Compaction, Repairs};
use super::read::fetch_to_temp_with;
use super::temp_file::{Durability, TempFile};
use super::{FetchError, StoredSnapshot};
use crate::bolt::BoltError;
use crate::database::{Database, DatabaseError};
use crate::delta::{self, Packs, ReplayError, Stream};
use crate::keys::Keys;
use crate::pipe::CHUNK_BYTES;
use crate::store::Store;
use aws_lc_rs::digest::{Context, SHA256};
use camino::Utf8Path;
use e2d_core::base::id::{Digest, Revision};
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

/// What to make of a snapshot.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Export {
    /// The revision to reach with deltas; `None` for the snapshot's own.
    pub revision: Option<Revision>,
    pub compaction: Compaction,
    /// How much to raise the revision by. Unless this is 0, all history is then marked as compacted.
    pub bump: u64,
}

impl Default for Export {
    fn default() -> Self {
        Self { revision: None, compaction: Compaction::Full, bump: 0 }
    }
}

/// A verified database with deltas applied, in a temporary file that is deleted on drop.
#[derive(Debug)]
pub struct Replayed {
    file: TempFile,
    /// The snapshot's checksum, until the database is changed.
    sha256: Option<Digest>,
}

impl Replayed {
    /// Downloads a snapshot into `dir`, and applies its deltas up to revision `wanted`.
    pub async fn fetch(
        store: &Arc<dyn Store>,
        keys: &Keys,
        snapshot: &StoredSnapshot,
        wanted: Revision,
        dir: &Utf8Path,
    ) -> Result<Self, ReplayedError> {
        let mut replayed = Self::download(store, keys, snapshot, Some(wanted), dir).await?;
        in_thread(move || replayed.verify(Some(wanted)).map(|()| replayed)).await
    }

    /// Like [`Self::fetch`], but also [repairs](super::repair) the database, so that plain etcd accepts writes on it.
    pub async fn export(
        store: &Arc<dyn Store>,
        keys: &Keys,
        snapshot: &StoredSnapshot,
        export: Export,
        dir: &Utf8Path,
    ) -> Result<(Self, Repairs), ReplayedError> {
        let mut replayed = Self::download(store, keys, snapshot, export.revision, dir).await?;

        let dir = dir.to_owned();
        let snapshot_bytes = snapshot.manifest.plain.size_bytes;
        in_thread(move || {
            let (copy, repairs) = plain::repair_or_copy(replayed.rewound()?, &dir, snapshot_bytes, export.compaction)?;
            if let Some(copy) = copy {
                replayed.file = copy;
            }
            if repairs != Repairs::default() {
                replayed.sha256 = None;
            }

            if replayed.sha256.is_none() {
                replayed.verify(export.revision)?;
            }
            if export.bump > 0 {
                replayed.bump(export.bump)?;
            }
            Ok((replayed, repairs))
        })
        .await
    }

    async fn download(
        store: &Arc<dyn Store>,
        keys: &Keys,
        snapshot: &StoredSnapshot,
        wanted: Option<Revision>,
        dir: &Utf8Path,
    ) -> Result<Self, ReplayedError> {
        let read_bytes = AtomicU64::new(0);
        let keeps_reserve = wanted.is_some();
        let options = (Checksums::Both, keeps_reserve);
        let file = fetch_to_temp_with(&**store, keys, snapshot, dir, options, &read_bytes, |file| file).await?;
        let Some(wanted) = wanted else { return Ok(Self { file, sha256: Some(snapshot.manifest.plain.sha256) }) };

        let mut replayed = Self { file, sha256: None };
        let stream = Stream { epoch: snapshot.manifest.epoch, cluster: snapshot.manifest.cluster_id };
        delta::replay_into(store, keys, stream, (replayed.rewound()?, dir), wanted, Packs::Use, &read_bytes).await?;
        Ok(replayed)
    }

    fn verify(&mut self, wanted: Option<Revision>) -> Result<(), ReplayedError> {
        let found = Database::open(self.rewound()?)?.facts()?.revision;
        match wanted {
            Some(wanted) if wanted != found => Err(ReplayedError::Revision { found, wanted }),
            _ => Ok(()),
        }
    }

    fn bump(&mut self, by: u64) -> Result<(), ReplayedError> {
        self.sha256 = None;
        let bumped = Database::open(self.rewound()?)?.bump_revision(by)?;
        Database::open(bumped)?.mark_compacted()?;
        Ok(())
    }

    /// Appends the SHA-256 trailer that `etcdutl` checks, and gives the file a name in the directory of the download.
    /// The name must be unused.
    pub async fn publish(mut self, name: &str) -> Result<(), ReplayedError> {
        let name = name.to_owned();
        in_thread(move || {
            let digest = match self.sha256 {
                Some(known) => known.0.to_vec(),
                None => sha256(self.rewound()?)?.as_ref().to_vec(),
            };

            self.file.file().seek(io::SeekFrom::End(0))?;
            self.file.file().write_all(&digest)?;
            Ok(self.file.publish(&name, Durability::Synced)?)
        })
        .await
    }

    /// Returns a handle at the start of the database. All handles share one position.
    pub(crate) fn rewound(&mut self) -> io::Result<File> {
        self.file.file().rewind()?;
        self.file.file().try_clone()
    }
}

async fn in_thread<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, ReplayedError> + Send + 'static,
) -> Result<T, ReplayedError> {
    match tokio::task::spawn_blocking(work).await.map_err(io::Error::from)? {
        // A full disk says nothing about the backup.
        Err(ReplayedError::Database(DatabaseError::Bolt(BoltError::Io(error)))) => Err(error.into()),
        result => result,
    }
}

fn sha256(mut file: File) -> io::Result<aws_lc_rs::digest::Digest> {
    let mut context = Context::new(&SHA256);
    let mut buffer = vec![0; CHUNK_BYTES];
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(context.finish()),
            count => context.update(&buffer[..count]),
        }
    }
}
