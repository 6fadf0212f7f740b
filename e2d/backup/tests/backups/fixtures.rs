//! Test data that several test binaries share.

use e2d_backup::snapshot::SnapshotMetadata;
use e2d_core::base::id::{ClusterId, Epoch, LineageId, MemberId, NodeId, Nonce, Revision};
use jiff::Timestamp;

pub(crate) const LINEAGE: LineageId = LineageId(0xabc);

pub(crate) fn metadata(epoch: u64, revision: i64, nonce: u128) -> SnapshotMetadata {
    SnapshotMetadata {
        lineage: LINEAGE,
        epoch: Epoch(epoch),
        nonce: Nonce(nonce),
        cluster_id: ClusterId(0xc),
        member_id: MemberId(0xd),
        node_id: NodeId(0xe),
        etcd_version: "3.6.16".to_owned(),
        revision: Revision(revision),
        raft_term: 2,
        raft_index: 22,
        sealed: false,
        created_at: Timestamp::UNIX_EPOCH,
    }
}
