//! Extends a stopped cluster's backups with generated deltas, because a real day of writes would take a day.

use anyhow::{Context, Result};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_backup::database::{KeyValue, Position, Record};
use e2d_backup::delta::{self, Delta, RevisionDigest, Writer};
use e2d_backup::keys::Keys;
use e2d_backup::store::{DirectoryStore, RootPolicy};
use e2d_core::base::id::{Digest, Nonce, Revision};
use futures_util::future::try_join_all;
use prost::Message as _;
use rustix::fs::{XattrFlags, setxattr};
use std::collections::HashMap;
use std::sync::Arc;

const CONCURRENCY: usize = 32;

pub(super) struct Generator {
    directory: Utf8PathBuf,
    writer: Writer,
    pub(super) revision: Revision,
    digest: Digest,
    /// The creation revision and the version of each generated key.
    versions: HashMap<String, (i64, i64)>,
}

impl Generator {
    /// Continues the last delta in the directory of an S3 server's bucket.
    pub(super) async fn open(directory: Utf8PathBuf) -> Result<Self> {
        let (store, keys) = (Arc::new(DirectoryStore::new(&directory, RootPolicy::MustExist)), Keys::new(Vec::new()));
        let last = delta::all_deltas(&*store).await?.pop().context("the store has no delta")?;
        let end = delta::find_chain_end(&*store, &keys, last.stream, last.last).await?;
        let (writer, digest) =
            (Writer::new(store, &keys, last.stream, Nonce(1)).await?, end.joint.context("no digest")?);
        Ok(Self { directory, writer, revision: end.revision, digest, versions: HashMap::new() })
    }

    /// Writes one delta for each list of puts, and the packs that the daemon would write.
    pub(super) async fn append(&mut self, deltas: impl Iterator<Item = Vec<(String, String)>>) -> Result<()> {
        let mut deltas = deltas.peekable();
        while deltas.peek().is_some() {
            crate::interrupt::check()?;
            let batch: Vec<Delta> = deltas.by_ref().take(CONCURRENCY).map(|puts| self.delta(puts)).collect();
            let now = jiff::Timestamp::now();
            let encoded = try_join_all(batch.into_iter().map(|delta| self.writer.pack(delta, now))).await?;
            try_join_all(encoded.iter().map(|delta| self.writer.put(delta))).await?;
            for pack in encoded.into_iter().filter_map(|delta| self.writer.add_to_pack(delta)) {
                pack.upload().await?;
            }
        }
        add_etags(&self.directory.join(delta::PREFIX))
    }

    fn delta(&mut self, puts: Vec<(String, String)>) -> Delta {
        let mut delta = Delta { follows: self.revision, joint: self.digest, leases: Vec::new(), records: Vec::new() };
        let mut digest = RevisionDigest::at(self.revision);
        for (key, value) in puts {
            self.revision.0 += 1;
            let mod_revision = self.revision.0;
            let entry = self.versions.entry(key.clone()).and_modify(|(_, version)| *version += 1);
            let (create_revision, version) = *entry.or_insert((mod_revision, 1));
            let put =
                KeyValue { key: key.into(), create_revision, mod_revision, version, value: value.into(), lease: 0 };
            let position = Position { revision: self.revision, change: 0 };
            let record = Record { position, deletion: false, value: put.encode_to_vec() };
            digest.add(&record);
            delta.records.push(record);
        }
        self.digest = digest.digest();
        delta
    }
}

/// versitygw serves an object's `ETag` from an extended attribute.
fn add_etags(path: &Utf8Path) -> Result<()> {
    if path.is_dir() {
        return path.read_dir_utf8()?.try_for_each(|entry| add_etags(entry?.path()));
    }
    Ok(setxattr(path.as_std_path(), "user.etag", b"\"generated\"", XattrFlags::empty())?)
}
