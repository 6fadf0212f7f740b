//! The node state that each node publishes through gossip.
//!
//! It is versioned by the node's own counter, so a delayed update never overrides a newer one. The fields `phase`,
//! `place`, `seal` and `former` are persisted before they are published; the others are hints. A node is trusted only
//! about itself.

use crate::base::id::{ClusterId, Epoch, LineageId, MemberId, NodeId, Nonce, Revision};
use crate::base::version::Versions;
use crate::state::bootstrap_vote::BootstrapVote;
use crate::state::lineage::{LaunchInfo, LineageState};
use crate::state::local_state::{Membership, Phase};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The first byte of an encoded node state. New fields go into `NodeDetails`, which follows it and needs no new version.
const VERSION: u8 = 1;
/// Zero bytes appended before decoding. Must exceed the encoded size of the defaults of all fields that were ever
/// appended.
const PADDING_BYTES: usize = 64;

/// Result of this node's last poll of the backup store.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum StoreState {
    #[default]
    None,
    /// The store has not been polled yet, or the poll failed.
    Unknown,
    /// The store has no lineage object and no backups.
    Absent,
    /// The store has the object of this lineage.
    Lineage(LineageId),
    /// The store has backups, but no lineage object.
    ArchivesOnly,
    /// Repeated polls did not find this lineage, although another node sees it in its store.
    Differs(LineageId),
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum EtcdState {
    #[default]
    Stopped,
    /// Running, but closed to all clients except e2d.
    Gated,
    /// Running and open to clients.
    Open,
}

/// The end of a disk's raft log, which decides whether it could win an election.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogTail {
    /// The term of the last entry.
    pub term: u64,
    /// The index of the last entry.
    pub index: u64,
    /// The voters as of the last entry.
    pub voters: Vec<MemberId>,
    /// The voters as of the last entry known to be committed. These can elect the member.
    pub electors: Vec<MemberId>,
}

/// How far etcd may have run on this disk as a member of its current cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum RunHistory {
    /// etcd was never started.
    #[default]
    NeverRan,
    /// etcd may have exchanged raft messages with other members.
    Ran,
    /// etcd may have served clients.
    Opened,
}

/// The hash of a member's whole keyspace at a revision (etcd's `HashKV`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KvHash {
    pub revision: Revision,
    /// The compaction revision. Hashes are comparable only if it is equal.
    pub compacted: Revision,
    pub hash: u32,
}

/// The size and quota of a member's database.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatabaseSize {
    /// The size of the database file.
    pub file_bytes: u64,
    /// The part of the file that is in use. After a compaction, etcd 3.4 updates this only at the next write.
    pub used_bytes: u64,
    /// The size at which etcd rejects writes; 0 means no quota.
    pub quota_bytes: u64,
}

impl DatabaseSize {
    /// Returns the space that a defragmentation would free.
    #[must_use]
    pub fn reclaimable_bytes(self) -> u64 {
        self.file_bytes.saturating_sub(self.used_bytes)
    }

    /// Returns whether the file exceeds 80% of its quota.
    #[must_use]
    pub fn is_near_quota(self) -> bool {
        self.quota_bytes > 0 && self.file_bytes > self.quota_bytes / 5 * 4
    }
}

/// The raft position and health of a node's etcd.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    pub term: u64,
    /// The applied raft index.
    pub index: u64,
    pub revision: Revision,
    pub leads: bool,
    /// Whether a linearizable read through this member recently succeeded.
    pub serves: bool,
}

/// The leader's offer of a member slot to one node, which then joins as a learner.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invitation {
    pub node: NodeId,
    pub epoch: Epoch,
    /// The nonce of the claim that started the epoch.
    pub claim: Nonce,
    pub cluster: ClusterId,
    /// The learner's member ID.
    pub member: MemberId,
    /// The name and peer URL of every member, including the joining one, for `--initial-cluster`.
    pub members: Vec<(String, String)>,
}

/// Identifies the newest copy of the lineage object that a node has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LineageSummary {
    pub lineage: LineageId,
    pub epoch: Epoch,
    /// The number of times that the object has been written.
    pub seq: u64,
    pub state: LineageState,
}

/// Whether a node's instance is being terminated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Departure {
    /// The instance has no termination notice.
    #[default]
    Staying,
    /// The instance has a termination notice, and its etcd serves until it is this node's turn to stop.
    Queued,
    /// The instance has a termination notice, and e2d is stopping etcd.
    Stopping,
}

/// Whether a member's data keeps its etcd from starting.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum DataFault {
    #[default]
    None,
    /// etcd is crash-looping, which a bad flag or binary could also explain.
    Suspected,
    /// The data is unreadable, or etcd reported corruption.
    Corrupt,
}

/// The state that a node gossips about itself.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent fields of a wire format")]
pub struct NodeState {
    /// The etcd member name that the node uses or would use: a label followed by the node ID.
    pub name: String,
    pub peer_url: String,
    pub client_url: String,
    /// The machine ID, from `/etc/machine-id`.
    pub machine: String,
    /// Whether the data directory is currently on its own mount.
    pub mounted: bool,
    /// The cloud instance ID.
    pub instance: Option<String>,
    pub zone: Option<String>,
    /// The node IDs that this disk has retired.
    pub former: Vec<NodeId>,
    pub phase: Phase,
    /// The lineage, epoch, cluster and member that the node's data belongs to.
    pub place: Option<Membership>,
    /// The number of times that etcd has been started on this disk.
    pub start: u64,
    /// The `seq` of the lineage object under which this disk was sealed.
    pub seal: Option<u64>,
    /// Whether the data directory may hold etcd data. False only if it is known to be empty.
    pub has_data: bool,
    /// The node's last bootstrap vote.
    pub vow: Option<BootstrapVote>,
    /// The node sets of all bootstrap votes that this node has cast. A later vote must include a majority of each.
    pub bound: Vec<BTreeSet<NodeId>>,
    /// The newest copy of the lineage object that the node has.
    pub known: Option<LineageSummary>,
    /// The result of the node's last poll of the backup store.
    pub store: StoreState,
    pub etcd: EtcdState,
    /// `None` while etcd does not answer.
    pub progress: Option<Progress>,
    /// The keyspace hash after a restore.
    pub hash: Option<KvHash>,
    /// The bytes restored so far, while a restore is in progress.
    pub restored_bytes: Option<u64>,
    /// The nonce of the claim for which the node's restore or final snapshot has repeatedly failed.
    pub failed: Option<Nonce>,
    /// The member slot that this node, as the leader, offers to a joining node.
    pub invitation: Option<Invitation>,
    /// How far etcd may have run as the member in `place`.
    pub past: RunHistory,
    /// The end of the raft log, while the disk is sealed. `None` until the log has been inspected. An unreadable log is
    /// reported with no voters.
    pub log: Option<LogTail>,
    /// The size of the etcd database; `None` while etcd does not answer.
    pub space: Option<DatabaseSize>,
    /// Whether a snapshot of this node's etcd is being taken.
    pub archives: bool,
    /// Where and when the node's EC2 instance was launched.
    pub launch: Option<LaunchInfo>,
    /// Whether the node's instance is being terminated.
    pub departure: Departure,
    /// Whether the node's etcd has crashed or hung since it last ran stably.
    pub crashing: bool,
    /// Whether the node's data keeps etcd from starting.
    pub data_fault: DataFault,
    /// The node's installed and running etcd versions; `None` from an e2d that predates `e2d upgrade`.
    pub versions: Option<Versions>,
}

/// A gossiped node state that cannot be decoded. It is dropped, and the node's previous state stays in effect.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    #[error("unsupported node state version {0} (this e2d supports version {VERSION})")]
    UnknownVersion(u8),
    /// The data is corrupt, or in a newer format than its version byte claims.
    #[error("malformed node state: {0}")]
    Malformed(String),
}

impl NodeState {
    /// Encodes the state for gossip.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        postcard::to_vec(&(VERSION, self)).unwrap_or_default()
    }

    /// Decodes a gossiped state. Fields appended by a newer e2d are ignored here, and gossip relays them unchanged.
    /// Fields that an older e2d lacks get their defaults, which encode as zeros.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        match bytes.split_first() {
            Some((&VERSION, body)) => postcard::from_bytes(&[body, &[0; PADDING_BYTES]].concat())
                .map_err(|error| DecodeError::Malformed(error.to_string())),
            Some((&version, _)) => Err(DecodeError::UnknownVersion(version)),
            None => Err(DecodeError::Malformed("empty".to_owned())),
        }
    }

    /// Returns whether the node can still become an initial or joining member of any cluster. It must be empty, with no
    /// data of unknown origin, or an initial member that has never served clients.
    #[must_use]
    pub fn is_available(&self) -> bool {
        match self.phase {
            Phase::Empty => !self.has_data,
            Phase::Founding => self.past < RunHistory::Opened,
            Phase::Joining | Phase::Member | Phase::Sealed | Phase::Abandoned => false,
        }
    }

    /// Returns whether the node reports that it belongs to no cluster and has no data.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.phase == Phase::Empty && !self.has_data
    }

    /// Returns whether the node has, or may have, data of this epoch that it has not retired.
    #[must_use]
    pub fn has_epoch_data(&self, lineage: LineageId, epoch: Epoch) -> bool {
        let here = self.place.is_some_and(|membership| membership.lineage == lineage && membership.epoch == epoch);
        here && matches!(self.phase, Phase::Member | Phase::Joining | Phase::Sealed)
    }

    /// Returns whether the node's etcd has quorum: it recently answered a linearizable read, whether open or closed to
    /// clients.
    #[must_use]
    pub fn serves(&self) -> bool {
        self.progress.is_some_and(|progress| progress.serves)
    }

    /// Returns whether clients can use the node's etcd. An etcd that has just opened its client port may still be
    /// loading, and a gated one must restart to open it.
    #[must_use]
    pub fn serves_clients(&self) -> bool {
        self.etcd == EtcdState::Open && self.serves()
    }

    /// Returns whether the node has committed to the epoch of exactly this claim, as an initial or running member.
    #[must_use]
    pub fn is_committed_to(&self, claim: Nonce) -> bool {
        matches!(self.phase, Phase::Founding | Phase::Member)
            && self.place.is_some_and(|membership| membership.claim == claim)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn decoding_tolerates_extra_and_missing_trailing_fields() {
        let state = NodeState { name: "a-01".into(), start: 7, former: vec![NodeId(9)], ..NodeState::default() };
        let mut bytes = state.encode();
        bytes.extend(b"fields of a later version");
        assert_eq!(NodeState::decode(&bytes), Ok(state.clone()));
        let mut bytes = state.encode();
        assert_eq!(bytes.pop(), Some(0), "the last field's default encodes as zero");
        assert_eq!(bytes.pop(), Some(0), "the second to last field's default encodes as zero");
        assert_eq!(NodeState::decode(&bytes), Ok(state));
        assert_eq!(NodeState::decode(&[9, 1, 2]), Err(DecodeError::UnknownVersion(9)));
    }

    proptest! {
        /// S22: no input makes the decoder panic, or allocate memory based on a length prefix alone.
        #[test]
        fn decoder_survives_arbitrary_bytes(bytes in proptest::collection::vec(any::<u8>(), 0..400)) {
            let _ = NodeState::decode(&bytes);
            let _ = NodeState::decode(&[&[VERSION], bytes.as_slice()].concat());
        }
    }
}
