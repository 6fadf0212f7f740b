//! Extends a stopped cluster's backups with generated deltas, because a real day of writes would take a day.

use anyhow::{Context, Result};
use camino::Utf8Path;
use e2d_backup::database::{Database, KeyValue, Position, Record};
use e2d_backup::delta::{self, CheckedDelta, Delta, Packs, RevisionDigest, Writer};
use e2d_backup::keys::Keys;
use e2d_backup::store::Store;
use e2d_backup::{catalogue, checksum::KeyIndex, snapshot};
use e2d_core::base::id::{Digest, Revision};
use futures_util::future::try_join_all;
use prost::Message as _;
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

const CONCURRENCY: usize = 32;

pub(crate) struct Generator {
    writer: Writer,
    pub(crate) revision: Revision,
    digest: Digest,
    /// The keys at `revision`, from which each delta's checksums follow.
    index: KeyIndex,
    /// The creation revision and the version of each generated key.
    versions: HashMap<String, (i64, i64)>,
}

impl Generator {
    /// Continues the last delta of an unencrypted store, as the same writer, so that the deltas are on its branch.
    /// They are written to `target`.
    pub(crate) async fn open(store: Arc<dyn Store>, target: Arc<dyn Store>, scratch: &Utf8Path) -> Result<Self> {
        let keys = Keys::new(Vec::new());
        let last = delta::all_deltas(&*store).await?.pop().context("the store has no delta")?;
        let end = delta::find_chain_end(&*store, &keys, last.stream, last.last).await?;

        let newest = catalogue::read_snapshots(&store, &keys).await?.archives.pop().context("no snapshot")?;
        let file = Box::pin(snapshot::fetch_unnamed(&*store, &keys, &newest.archive, scratch)).await?;
        let (database, progress) = ((file.try_clone()?, scratch), AtomicU64::new(0));
        Box::pin(delta::replay_into(&store, &keys, last.stream, database, end.revision, Packs::Use, &progress)).await?;

        Ok(Self {
            writer: Writer::new(target, &keys, last.stream, last.writer).await?,
            revision: end.revision,
            digest: end.joint.context("no digest")?,
            index: Database::open(file)?.index_at(end.revision)?,
            versions: HashMap::new(),
        })
    }

    /// Writes one delta for each list of puts, and the packs that the daemon would write.
    pub(crate) async fn append(&mut self, deltas: impl Iterator<Item = Vec<(String, String)>>) -> Result<()> {
        let mut deltas = deltas.peekable();
        while deltas.peek().is_some() {
            crate::interrupt::check()?;
            let batch = deltas.by_ref().take(CONCURRENCY).map(|puts| self.delta(puts)).collect::<Result<Vec<_>>>()?;

            let now = jiff::Timestamp::now();
            let encoded = try_join_all(batch.into_iter().map(|delta| self.writer.pack_checked(delta, now))).await?;
            try_join_all(encoded.iter().map(|delta| self.writer.put(delta))).await?;

            for pack in encoded.into_iter().filter_map(|delta| self.writer.add_to_pack(delta)) {
                pack.upload().await?;
            }
        }
        Ok(())
    }

    fn delta(&mut self, puts: Vec<(String, String)>) -> Result<CheckedDelta> {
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
        Ok(CheckedDelta::applied_to(&mut self.index, delta)?)
    }
}
