//! Test fixture: a directory backup store with snapshots.

use camino::{Utf8Path, Utf8PathBuf};
use e2d_backup::keys::Keys;
use e2d_backup::snapshot::{
    self, Compression, Outcome, Part, SnapshotForm, SnapshotMetadata, SnapshotName, StoredSnapshot,
};
use e2d_backup::store::{DirectoryStore, RootPolicy};
use e2d_core::base::id::{ClusterId, Epoch, LineageId, MemberId, NodeId, Nonce, Revision};
use e2d_testkit::repository_path;

/// The default lineage of the test snapshots.
pub(crate) const LINEAGE: LineageId = LineageId(0xabc);

/// A real snapshot of etcd 3.6, at revision 14.
pub(crate) fn etcd_snapshot() -> Vec<u8> {
    let path = repository_path("e2d/backup/tests/data/etcd-3.6/snap.db");
    std::fs::read(path).unwrap()
}

/// A backup store in the `store` subdirectory of a temporary directory.
pub(crate) struct StoreFixture {
    pub(crate) dir: Utf8PathBuf,
    store: DirectoryStore,
    keys: Keys,
    runtime: tokio::runtime::Runtime,
    base: tempfile::TempDir,
}

impl StoreFixture {
    pub(crate) fn new() -> Self {
        let base = crate::scratch();
        let dir = Utf8Path::from_path(base.path()).unwrap().join("store");
        std::fs::create_dir(&dir).unwrap();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let store = DirectoryStore::new(dir.clone(), RootPolicy::MustExist);
        Self { dir, store, keys: Keys::default(), runtime, base }
    }

    /// Returns the temporary directory, in which commands run.
    pub(crate) fn base(&self) -> &std::path::Path {
        self.base.path()
    }

    /// Encrypts the snapshots written from now on with these keys.
    pub(crate) fn with_keys(self, keys: Keys) -> Self {
        Self { keys, ..self }
    }

    pub(crate) fn url(&self) -> String {
        format!("file://{}/", self.dir)
    }

    /// Writes an unverified snapshot. Different nonces give different snapshot IDs.
    pub(crate) fn write(&self, lineage: LineageId, epoch: u64, nonce: u128) -> StoredSnapshot {
        let is_import = epoch == 0;
        let statement = SnapshotMetadata {
            lineage,
            epoch: Epoch(epoch),
            nonce: Nonce(nonce),
            cluster_id: ClusterId(if is_import { 0 } else { 0xc }),
            member_id: MemberId(0xd),
            node_id: NodeId(0xe),
            etcd_version: "3.6.16".to_owned(),
            revision: Revision(14),
            raft_term: 2,
            raft_index: 22,
            sealed: false,
            created_at: "2026-11-22T09:28:37Z".parse().unwrap(),
        };
        let bytes = etcd_snapshot();
        let (mut source, form) = (bytes.as_slice(), SnapshotForm::WithDigest);
        let written = snapshot::write(&self.store, &self.keys, &statement, form, Compression::default(), &mut source);
        self.runtime.block_on(written).unwrap()
    }

    /// Verifies a snapshot as a node does, and records the result in the store.
    pub(crate) fn verify(&self, snapshot: &StoredSnapshot) -> Outcome {
        let scratch = self.dir.parent().unwrap();
        let now = "2026-11-22T09:30:00Z".parse().unwrap();
        let check = snapshot::check(&self.store, &self.keys, snapshot, scratch, NodeId(0xe), Nonce(9), now);
        self.runtime.block_on(check).unwrap().outcome
    }

    /// Writes a snapshot and verifies it.
    pub(crate) fn write_verified(&self, epoch: u64, nonce: u128) -> StoredSnapshot {
        let snapshot = self.write(LINEAGE, epoch, nonce);
        assert!(matches!(self.verify(&snapshot), Outcome::Sound(_)));
        snapshot
    }

    /// Returns the path of one part of a snapshot.
    pub(crate) fn file(&self, name: SnapshotName, part: Part) -> Utf8PathBuf {
        self.dir.join(name.key(part).as_str())
    }

    /// Flips a bit in the middle of a snapshot's data.
    pub(crate) fn corrupt(&self, snapshot: &StoredSnapshot) {
        let file = self.file(snapshot.name(), Part::Data);
        let mut bytes = std::fs::read(&file).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
        std::fs::write(file, bytes).unwrap();
    }
}

/// Returns the first 12 digits of a snapshot's ID.
pub(crate) fn short_id(snapshot: &StoredSnapshot) -> String {
    snapshot.id.to_string()[..12].to_owned()
}
