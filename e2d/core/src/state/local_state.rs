//! A node's persistent state: three JSON files in `<data-dir>/e2d/`, on etcd's file system.
//!
//! | file | contents | persisted before |
//! |---|---|---|
//! | `identity` | the node ID | anything is published |
//! | `state` | the node's role in its lineage | the action that it records |
//! | `seen` | the latest lineage object and the peers' progress | acting on it or answering with it |
//!
//! Identity belongs to the disk, not to a name or address: a new disk gets a new [`NodeId`] and a new raft identity
//! (S11). [`encode`] and [`decode`] define the versioned format; the daemon does the IO.

use crate::base::id::{BootId, ClusterId, Epoch, LineageId, MemberId, NodeId, Nonce, SnapshotId};
use crate::base::version::Release;
use crate::state::bootstrap_vote::BootstrapVote;
use crate::state::lineage::{Lineage, StoredMember};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The only format version of the three files that this release reads and writes.
pub const FORMAT: u32 = 1;
/// The size limit for reading one of these files.
pub const MAX_SIZE_BYTES: usize = 1024 * 1024;
/// How many retired node IDs a disk keeps and gossips.
pub const MAX_FORMER_IDS: usize = 16;

/// The contents of the `identity` file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// Generated randomly when the data directory is first used.
    pub node: NodeId,
    /// The host's `/etc/machine-id` when the node ID was created. It serves as evidence only, and does not identify the
    /// node.
    pub machine: String,
    /// Whether the data directory was a separate mount at that time.
    pub mounted: bool,
    /// The node IDs that this disk has retired, oldest first, up to [`MAX_FORMER_IDS`]. They do not expire.
    #[serde(default)]
    pub former: Vec<NodeId>,
}

/// The stage of a node's cluster membership, from an empty disk to a retired ID.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Phase {
    /// The node has no data and has not committed to any epoch.
    #[default]
    Empty,
    /// The node has committed to being an initial member of the claimed epoch, and is not yet a regular member.
    Founding,
    /// The node has accepted an invitation as a learner, and its etcd has not responded yet.
    Joining,
    /// etcd has run, or may have run, as a member.
    Member,
    /// The node has committed not to start etcd in this epoch until it reads a newer, live lineage object.
    Sealed,
    /// The node has retired its ID, and its data is about to be quarantined.
    Abandoned,
}

/// The contents of the `state` file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct State {
    pub phase: Phase,
    /// The epoch, cluster and member that this disk belongs to; `None` while it is empty.
    pub place: Option<Membership>,
    /// The start counter, which is incremented before each start of etcd on this disk.
    pub start: u64,
    /// Whether etcd may have run as this member. If so, missing data was lost, rather than not written yet.
    #[serde(default)]
    pub ran: bool,
    /// Whether clients may have been served in this epoch.
    pub opened: bool,
    /// The `seq` of the lineage object at which the disk was sealed.
    pub seal: Option<u64>,
    /// The bootstrap votes cast in a cluster without a backup store, oldest first.
    #[serde(default)]
    pub vows: Vec<BootstrapVote>,
    /// This disk's peer URL when its etcd last responded. A different URL reveals a copied or moved disk. etcd's member
    /// list cannot replace it, because that list may use another name for the same host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub home: Option<String>,
    /// With [`Phase::Abandoned`], why the node ID was retired, including the observed values. The quarantine later
    /// cites it as evidence. With [`Phase::Member`], it records that the member was fenced while it had quorum, so that
    /// only an operator may discard its data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub because: Option<String>,
}

/// The etcd cluster and member that a disk's data belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Membership {
    pub lineage: LineageId,
    pub epoch: Epoch,
    /// The nonce of the claim that started the epoch.
    pub claim: Nonce,
    pub cluster: ClusterId,
    pub member: MemberId,
    /// The snapshot that this member restored, if any.
    pub archive: Option<SnapshotId>,
}

/// The furthest position that a peer has reported about itself. It is used to detect a rollback of the peer's disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct PeerPosition {
    /// The highest start counter.
    pub start: u64,
    /// The process that reported `start`, so that a repeated report is not mistaken for a second copy of the disk.
    pub boot: Option<BootId>,
    /// The highest raft term.
    pub term: u64,
    /// The highest raft index.
    pub index: u64,
}

/// The contents of the `seen` file: the cluster as this node last knew it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedClusterState {
    /// The newest copy of the lineage object, from the backup store or from gossip.
    pub lineage: Option<Lineage>,
    /// The members that the local etcd last listed, or else the initial members.
    #[serde(default)]
    pub members: Vec<StoredMember>,
    /// The epoch and `seq` of the lineage object when `members` was saved. The member list in a later lineage object
    /// takes precedence.
    #[serde(default)]
    pub listed: (Epoch, u64),
    /// The last known gossip address of each node.
    #[serde(default)]
    pub addresses: BTreeMap<NodeId, String>,
    /// The furthest position that each node has reported.
    #[serde(default)]
    pub heard: BTreeMap<NodeId, PeerPosition>,
    /// The node ID that was retired to resync a crash-looping etcd. Cleared once etcd serves again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resync: Option<NodeId>,
    /// The etcd release that last ran stably on this disk.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub etcd: Option<Release>,
}

impl SavedClusterState {
    /// Returns the last known members: etcd's list if one was saved, else the lineage object's.
    #[must_use]
    pub fn last_members(&self) -> &[StoredMember] {
        let recorded = || self.lineage.as_ref().map_or_default(|lineage| lineage.members.as_slice());
        if self.members.is_empty() { recorded() } else { &self.members }
    }

    /// Merges a position that `node` reports about itself, keeping the maximum of each value.
    ///
    /// The boot ID changes only with the start counter, because it identifies the process that first reported that
    /// counter.
    pub fn record_position(&mut self, node: NodeId, now: PeerPosition) {
        let known = self.heard.entry(node).or_default();
        if now.start > known.start {
            (known.start, known.boot) = (now.start, now.boot);
        }
        (known.term, known.index) = (known.term.max(now.term), known.index.max(now.index));
    }
}

/// One of e2d's state files cannot be decoded. The file is left unchanged.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    #[error("too large: {0} bytes (limit {MAX_SIZE_BYTES})")]
    TooLarge(usize),
    #[error("damaged: {0}")]
    Malformed(String),
    #[error("unsupported format {0} (this version supports format {FORMAT}); upgrade e2d")]
    UnknownFormat(u32),
}

#[derive(Serialize, Deserialize)]
struct File<T> {
    format: u32,
    #[serde(flatten)]
    content: T,
}

/// Encodes one of the three files as JSON, with its format version.
#[must_use]
pub fn encode<T: Serialize>(content: &T) -> Vec<u8> {
    let mut bytes = serde_json::to_vec_pretty(&File { format: FORMAT, content }).unwrap_or_default();
    bytes.push(b'\n');
    bytes
}

/// Decodes one of the three files, after checking its size and format version.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, DecodeError> {
    #[derive(Deserialize)]
    struct Format {
        format: u32,
    }
    if bytes.len() > MAX_SIZE_BYTES {
        return Err(DecodeError::TooLarge(bytes.len()));
    }
    let malformed = |error: serde_json::Error| DecodeError::Malformed(error.to_string());
    let Format { format } = serde_json::from_slice(bytes).map_err(malformed)?;
    if format != FORMAT {
        return Err(DecodeError::UnknownFormat(format));
    }
    serde_json::from_slice::<File<T>>(bytes).map(|file| file.content).map_err(malformed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn state_files_round_trip() {
        let identity =
            Identity { node: NodeId(7), machine: "m1".into(), mounted: true, former: vec![NodeId(1), NodeId(2)] };
        assert_eq!(decode::<Identity>(&encode(&identity)).unwrap(), identity);
        let membership = Membership {
            lineage: LineageId(1),
            epoch: Epoch(2),
            claim: Nonce(3),
            cluster: ClusterId(4),
            member: MemberId(5),
            archive: None,
        };
        let state = State { phase: Phase::Member, place: Some(membership), start: 9, ..State::default() };
        assert_eq!(decode::<State>(&encode(&state)).unwrap(), state);
        let mut saved = SavedClusterState::default();
        saved.record_position(NodeId(3), PeerPosition { start: 2, boot: Some(BootId(1)), term: 4, index: 100 });
        assert_eq!(decode::<SavedClusterState>(&encode(&saved)).unwrap(), saved);
    }

    #[test]
    fn newer_format_is_rejected() {
        assert_eq!(decode::<State>(br#"{"format":9}"#), Err(DecodeError::UnknownFormat(9)));
        assert!(matches!(decode::<State>(b""), Err(DecodeError::Malformed(_))));
    }

    /// S11: a peer's recorded position only increases, and the boot ID stays with the start counter that it reported.
    #[test]
    fn recorded_peer_position_never_decreases() {
        let mut saved = SavedClusterState::default();
        saved.record_position(NodeId(1), PeerPosition { start: 5, boot: Some(BootId(50)), term: 3, index: 70 });
        saved.record_position(NodeId(1), PeerPosition { start: 5, boot: Some(BootId(51)), term: 2, index: 90 });
        saved.record_position(NodeId(1), PeerPosition { start: 4, boot: Some(BootId(40)), term: 1, index: 10 });
        let expected = PeerPosition { start: 5, boot: Some(BootId(50)), term: 3, index: 90 };
        assert_eq!(saved.heard[&NodeId(1)], expected);
    }
}
