//! The lineage object: the record in the backup store that decides which epoch is current.
//!
//! It changes only by compare-and-swap. Each write has a new nonce and the next `seq`, so no two writes are equal.
//! Nodes also gossip copies, and the higher `seq` wins. This module defines the format; [`crate::plan`] decides when to
//! write.

pub use crate::state::source::Source;

use crate::base::code::Code;
use crate::base::id::{ClusterId, Epoch, LineageId, MemberId, NodeId, Nonce, Revision, SnapshotId};
use crate::base::raft_id;
use crate::state::epoch_end::EpochEndRequest;
use crate::state::layout::Layout;
use crate::state::rollout::Target;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The format version of the lineage object of `e2d run`.
pub const FORMAT: u32 = 1;
/// Replaces [`FORMAT`] once the store has two histories of one epoch. Releases that would mix them reject it.
pub const FORKED_FORMAT: u32 = 2;
/// The format version of the lineage object of `e2d agent`. Releases without the agent reject it.
pub const AGENT_FORMAT: u32 = 100;
/// The size limit for reading the object. With five members and a full history, it is about 4 kB.
pub const MAX_SIZE_BYTES: usize = 256 * 1024;
/// How many past epochs the object lists.
const MAX_HISTORY: usize = 32;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LineageState {
    /// The epoch is claimed, but its cluster is not open to clients yet.
    Forming,
    /// The cluster serves clients, or has served them and has not been paused since.
    Live,
    /// The members are stopping etcd and sealing their disks.
    Pausing,
    /// No member is running, and the pinned snapshot holds all data.
    Paused,
}

impl LineageState {
    /// Returns the reason code for a wait or refusal caused by this state.
    #[must_use]
    pub fn code(self) -> Code {
        match self {
            Self::Forming => Code::EpochForming,
            Self::Live => Code::EpochLive,
            Self::Pausing => Code::Pausing,
            Self::Paused => Code::Paused,
        }
    }
}

impl fmt::Display for LineageState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Forming => "forming",
            Self::Live => "live",
            Self::Pausing => "pausing",
            Self::Paused => "paused",
        })
    }
}

/// Where a claimed epoch gets its initial data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ClaimKind {
    /// A bootstrap of a new, empty cluster.
    Birth,
    /// A restore from a snapshot, after the previous epoch has ended.
    Restore,
    /// A restore from an imported backup of Go e2d or another tool.
    Import,
    /// An adoption of a running cluster that had no lineage object.
    Adopt,
}

impl fmt::Display for ClaimKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Birth => "birth",
            Self::Restore => "restore",
            Self::Import => "import",
            Self::Adopt => "adopt",
        })
    }
}

/// An initial member of an epoch's etcd cluster.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct InitialMember {
    pub node: NodeId,
    /// The etcd member name: a label followed by the node ID.
    pub name: String,
    pub peer_url: String,
}

/// The exclusive right to start an epoch, with everything that its initial members need to do so.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    /// Identifies this claim, and is part of etcd's cluster token.
    pub nonce: Nonce,
    /// The node that wrote the claim.
    pub by: NodeId,
    pub kind: ClaimKind,
    /// All initial members of the new cluster, in a fixed order.
    pub founders: Vec<InitialMember>,
    /// The restore point; `None` for a bootstrap.
    pub source: Option<Source>,
    /// The human-readable justification for the claim, with one line for each stored member that it replaces.
    pub evidence: Vec<String>,
    /// The ID of an adopted cluster, which cannot be computed from the claim.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub adopted: Option<ClusterId>,
}

/// Where and when an instance was launched, as EC2 reported it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LaunchInfo {
    pub account: String,
    pub region: String,
    /// The launch time by EC2's clock, in Unix seconds.
    pub time: i64,
}

impl LaunchInfo {
    /// Returns whether both instances are in the same region of the same account.
    pub(crate) fn shares_region(&self, other: &Self) -> bool {
        (&self.account, &self.region) == (&other.account, &other.region)
    }
}

/// An entry in the lineage object's member list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredMember {
    /// `None` for a member that e2d does not manage yet.
    pub node: Option<NodeId>,
    pub member: MemberId,
    pub peer_url: String,
    /// The cloud instance ID, if the member runs in a cloud.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instance: Option<String>,
    /// Where and when that instance was launched. Without it, absence from EC2 proves nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub launch: Option<LaunchInfo>,
    /// The host's `/etc/machine-id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub machine: Option<String>,
    /// Whether the member's data directory is a separate mount.
    #[serde(default)]
    pub mounted: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub learner: bool,
    /// Whether the member's etcd has run. If so, an empty disk means that the member has lost its raft log and votes.
    #[serde(default)]
    pub started: bool,
}

/// The snapshot that holds a paused epoch's data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pinned {
    pub archive: SnapshotId,
    /// The epoch that the snapshot was taken in.
    pub epoch: Epoch,
    pub revision: Revision,
}

/// An earlier epoch of the lineage.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PastEpoch {
    pub epoch: Epoch,
    /// How the epoch began.
    pub kind: ClaimKind,
    pub cluster_id: ClusterId,
    /// The restore point that the epoch began from.
    #[serde(default)]
    pub source: Option<Source>,
}

/// Returns whether a snapshot of an earlier epoch holds writes that are not in the current epoch's history, as given by
/// `bounds`. A node that did not know that its epoch had ended may have kept writing backups (S16).
#[must_use]
pub fn is_fenced(bounds: &[(Epoch, Revision)], epoch: Epoch, revision: Revision) -> bool {
    let bound = bounds.iter().find(|(of, _)| *of <= epoch);
    bound.is_some_and(|(of, last)| *of < epoch || revision > *last)
}

/// The lineage object: a cluster's current epoch and members, as recorded in the backup store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lineage {
    /// [`FORMAT`], [`FORKED_FORMAT`] or [`AGENT_FORMAT`].
    pub format: u32,
    pub lineage: LineageId,
    /// Incremented by each write of this object.
    pub seq: u64,
    /// Makes each write unique.
    pub nonce: Nonce,
    pub epoch: Epoch,
    pub state: LineageState,
    /// The current epoch's initial members and restore point.
    pub claim: Claim,
    /// The stored member list. These members must be lost or sealed before another epoch may begin. While the epoch is
    /// `forming`, it is still the previous epoch's list.
    pub members: Vec<StoredMember>,
    /// The pause, resume, recovery or restore request in progress. It stays until an epoch is live again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ending: Option<EpochEndRequest>,
    /// The snapshot of all data that the disks held when the epoch was paused.
    pub pinned: Option<Pinned>,
    /// Up to 32 earlier epochs, oldest first.
    pub history: Vec<PastEpoch>,
    /// The size and the drained nodes that operators have requested.
    #[serde(default, skip_serializing_if = "Layout::is_unset")]
    pub layout: Layout,
    /// The etcd version, once `e2d upgrade` has set one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub etcd: Option<Box<Target>>,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    #[error("the lineage object is too large: {0} bytes (limit {MAX_SIZE_BYTES})")]
    TooLarge(usize),
    #[error("cannot parse the lineage object: {0}")]
    Malformed(String),
    #[error("the lineage object has format {0}, but this version supports formats up to {FORKED_FORMAT}; upgrade e2d")]
    UnknownFormat(u32),
    #[error("the lineage object is inconsistent: {0}")]
    Inconsistent(&'static str),
}

impl Lineage {
    /// Returns whether `e2d agent` writes this lineage. Its epochs are separate histories, whose revisions may overlap.
    #[must_use]
    pub fn is_agent(&self) -> bool {
        self.format == AGENT_FORMAT
    }

    /// Returns the epoch's `--initial-cluster-token`.
    #[must_use]
    pub fn token(&self) -> String {
        raft_id::token(self.lineage, self.epoch, self.claim.nonce)
    }

    /// Returns an initial member's etcd member ID, which derives from its peer URL.
    #[must_use]
    pub fn initial_member_id(&self, initial_member: &InitialMember) -> MemberId {
        raft_id::initial_member_id(&[&initial_member.peer_url], &self.token())
    }

    /// Returns the ID of the epoch's etcd cluster.
    #[must_use]
    pub fn cluster_id(&self) -> ClusterId {
        if let Some(adopted) = self.claim.adopted {
            return adopted;
        }
        let members: Vec<MemberId> = self.claim.founders.iter().map(|f| self.initial_member_id(f)).collect();
        raft_id::cluster_id(&members)
    }

    /// Returns the claim's entry for `node`, if it is an initial member.
    #[must_use]
    pub fn initial_member(&self, node: NodeId) -> Option<&InitialMember> {
        self.claim.founders.iter().find(|initial_member| initial_member.node == node)
    }

    /// Returns the entry for `node` in the stored member list.
    #[must_use]
    pub fn stored_member(&self, node: NodeId) -> Option<&StoredMember> {
        self.members.iter().find(|member| member.node == Some(node))
    }

    /// Returns the epoch's `--initial-cluster`, as names and peer URLs.
    #[must_use]
    pub fn initial_cluster(&self) -> Vec<(String, String)> {
        self.claim.founders.iter().map(|f| (f.name.clone(), f.peer_url.clone())).collect()
    }

    /// Returns the next version of this object, which differs only in `seq` and `nonce`.
    #[must_use]
    pub fn next(&self, nonce: Nonce) -> Self {
        Self { seq: self.seq.saturating_add(1), nonce, ..self.clone() }
    }

    /// Ends the current epoch and begins the next one with `claim`.
    #[must_use]
    pub fn next_epoch(&self, nonce: Nonce, claim: Claim) -> Self {
        let (kind, source) = (self.claim.kind, self.claim.source);
        let past = PastEpoch { epoch: self.epoch, kind, cluster_id: self.cluster_id(), source };
        let mut history = self.history.clone();
        history.push(past);
        history.drain(..history.len().saturating_sub(MAX_HISTORY));
        let etcd = self.etcd.as_ref().map(|target| Box::new(target.for_restore()));
        Self { epoch: self.epoch.next(), state: LineageState::Forming, claim, history, etcd, ..self.next(nonce) }
    }

    /// Returns the restore point of this epoch, then that of the epoch it was restored from, and so on, as far back as
    /// `history` goes.
    pub fn sources(&self) -> impl Iterator<Item = Source> {
        let of_past = |epoch| self.history.iter().rev().find(|past| past.epoch == epoch).and_then(|past| past.source);
        std::iter::successors(self.claim.source, move |source| of_past(source.epoch))
    }

    /// Returns the last revision of each earlier epoch that is part of this epoch's history. `found` returns the
    /// revision that verification found in a snapshot, which may be higher than the claimed one.
    #[must_use]
    pub fn bounds(&self, found: impl Fn(SnapshotId) -> Option<Revision>) -> Vec<(Epoch, Revision)> {
        let bound = |source: Source| source.revision.max(found(source.archive).unwrap_or_default());
        self.sources().map(|source| (source.epoch, bound(source))).collect()
    }

    /// Returns the snapshots that this and earlier epochs were restored from, and the pinned snapshot.
    pub fn referenced_snapshots(&self) -> impl Iterator<Item = SnapshotId> {
        let past = self.history.iter().filter_map(|past| past.source);
        let sources = self.claim.source.into_iter().chain(past).map(|source| source.archive);
        sources.chain(self.pinned.map(|pinned| pinned.archive))
    }

    /// Returns the key that orders copies of one lineage. `seq` alone would normally do, because the epoch never
    /// decreases. The epoch comes first so that a later epoch still wins if the object is damaged, or the store is
    /// rolled back.
    #[must_use]
    pub fn version(&self) -> (Epoch, u64) {
        (self.epoch, self.seq)
    }

    /// Returns whether this copy is a later version of the same lineage than `other`. Equal versions occur only when no
    /// store ordered the writes; the nonce then breaks the tie identically on every node.
    #[must_use]
    pub fn is_newer_than(&self, other: &Self) -> bool {
        self.lineage == other.lineage && (self.version(), self.nonce) > (other.version(), other.nonce)
    }

    /// Encodes the object as JSON with its owner mark, which derives from the gossip key. The cluster token and ID are
    /// added for human readers.
    #[must_use]
    pub fn encode(&self, owner: &str) -> Vec<u8> {
        self.encode_with(owner, &())
    }

    /// Like [`Self::encode`], with the fields of `more`.
    pub(super) fn encode_with(&self, owner: &str, more: &impl Serialize) -> Vec<u8> {
        #[derive(Serialize)]
        struct Object<'a, T> {
            #[serde(flatten)]
            lineage: &'a Lineage,
            owner: &'a str,
            token: String,
            cluster_id: ClusterId,
            #[serde(flatten)]
            more: &'a T,
        }
        let object = Object { lineage: self, owner, token: self.token(), cluster_id: self.cluster_id(), more };
        serde_json::to_vec_pretty(&object).unwrap_or_default()
    }

    /// Decodes the object and its owner mark. The caller must check the mark before trusting the object.
    pub fn decode(bytes: &[u8]) -> Result<(Self, String), DecodeError> {
        #[derive(Deserialize)]
        struct Format {
            format: u32,
        }
        #[derive(Deserialize)]
        struct Object {
            #[serde(flatten)]
            lineage: Lineage,
            owner: String,
            cluster_id: ClusterId,
        }
        if bytes.len() > MAX_SIZE_BYTES {
            return Err(DecodeError::TooLarge(bytes.len()));
        }
        let malformed = |error: serde_json::Error| DecodeError::Malformed(error.to_string());
        let Format { format } = serde_json::from_slice(bytes).map_err(malformed)?;
        if ![FORMAT, FORKED_FORMAT, AGENT_FORMAT].contains(&format) {
            return Err(DecodeError::UnknownFormat(format));
        }
        let object: Object = serde_json::from_slice(bytes).map_err(malformed)?;
        object.lineage.validate(object.cluster_id)?;
        Ok((object.lineage, object.owner))
    }

    fn validate(&self, cluster_id: ClusterId) -> Result<(), DecodeError> {
        let wrong = |what| Err(DecodeError::Inconsistent(what));
        if self.epoch == Epoch(0) || self.seq == 0 {
            return wrong("`epoch` and `seq` must be at least 1");
        }
        if self.claim.founders.is_empty() && self.claim.adopted.is_none() {
            return wrong("`claim.founders` is empty");
        }
        if self.cluster_id() != cluster_id {
            return wrong("`cluster_id` does not match `claim.founders`");
        }
        if self.state == LineageState::Paused && self.pinned.is_none() {
            return wrong("the state is paused, but `pinned` is not set");
        }
        if !self.layout.is_valid() {
            return wrong("`layout.size` must be 1, 3 or 5, and `layout.pending.voters` at least 1");
        }
        let has_data = !matches!(self.claim.kind, ClaimKind::Birth | ClaimKind::Adopt);
        if has_data && self.claim.source.is_none() {
            return wrong("`claim.source` is required for a restore or import");
        }
        Ok(())
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::base::id::Digest;

    pub(crate) fn example() -> Lineage {
        let initial_member = |n: u64| InitialMember {
            node: NodeId(n),
            name: format!("host{n}-{}", NodeId(n)),
            peer_url: format!("https://10.0.0.{n}:2380"),
        };
        let claim = Claim {
            nonce: Nonce(0x11),
            by: NodeId(1),
            kind: ClaimKind::Birth,
            founders: vec![initial_member(1), initial_member(2), initial_member(3)],
            source: None,
            evidence: vec![],
            adopted: None,
        };
        Lineage {
            format: FORMAT,
            lineage: LineageId(0xabc),
            seq: 1,
            nonce: Nonce(0x22),
            epoch: Epoch(1),
            state: LineageState::Forming,
            claim,
            members: vec![],
            ending: None,
            pinned: None,
            history: vec![],
            layout: Layout::default(),
            etcd: None,
        }
    }

    #[test]
    fn lineage_round_trips_through_json() {
        let lineage = example();
        let (read, owner) = Lineage::decode(&lineage.encode("mark")).unwrap();
        assert_eq!((read, owner.as_str()), (lineage, "mark"));
    }

    /// S22: an object written by a newer e2d is rejected rather than partly interpreted.
    #[test]
    fn unknown_format_is_rejected_before_other_fields_are_parsed() {
        let error = Lineage::decode(br#"{"format":3,"epoch":"seven"}"#).unwrap_err();
        assert_eq!(error, DecodeError::UnknownFormat(3));
        assert!(matches!(Lineage::decode(b"not json"), Err(DecodeError::Malformed(_))));
        assert!(matches!(Lineage::decode(&vec![b' '; MAX_SIZE_BYTES + 1]), Err(DecodeError::TooLarge(_))));
    }

    #[test]
    fn wrong_cluster_id_or_missing_source_is_inconsistent() {
        let text = String::from_utf8(example().encode("")).unwrap();
        let id = example().cluster_id().to_string();
        let forged = text.replace(&id, "00000000000000aa");
        assert!(matches!(Lineage::decode(forged.as_bytes()), Err(DecodeError::Inconsistent(_))));
        let claim = Claim { kind: ClaimKind::Restore, ..example().claim };
        let restore = Lineage { claim, ..example() };
        assert!(matches!(Lineage::decode(&restore.encode("")), Err(DecodeError::Inconsistent(_))));
    }

    /// S16: members at the same address in two epochs never share an ID.
    #[test]
    fn new_epoch_changes_all_member_and_cluster_ids() {
        let first = example();
        let claim = Claim {
            nonce: Nonce(0x33),
            kind: ClaimKind::Restore,
            source: Some(Source {
                archive: SnapshotId(Digest::of(b"x")),
                epoch: Epoch(1),
                revision: Revision(7),
                bump: 1_000_000_000,
            }),
            ..first.claim.clone()
        };
        let second = first.next_epoch(Nonce(5), claim);
        assert_ne!(first.cluster_id(), second.cluster_id());
        for (a, b) in first.claim.founders.iter().zip(&second.claim.founders) {
            assert_eq!(a.peer_url, b.peer_url);
            assert_ne!(first.initial_member_id(a), second.initial_member_id(b));
        }
        assert_eq!((second.seq, second.epoch, second.history.len()), (2, Epoch(2), 1));
        assert!(second.is_newer_than(&first) && !first.is_newer_than(&second));
        let damaged = Lineage { seq: u64::MAX, ..first.clone() };
        let later = Lineage { epoch: first.epoch.next(), ..second.clone() };
        assert!(later.is_newer_than(&damaged), "a later epoch must win over any seq");
    }

    #[test]
    fn history_is_bounded() {
        let mut lineage = example();
        for n in 0..100 {
            lineage = lineage.next_epoch(Nonce(n), lineage.claim.clone());
        }
        assert_eq!(lineage.history.len(), MAX_HISTORY);
        assert_eq!(lineage.history.last().map(|past| past.epoch), Some(Epoch(100)));
    }

    /// S1: a rolled-back store can produce two copies with the same version. Every node must order them the same way.
    #[test]
    fn copies_with_equal_versions_are_ordered_by_nonce() {
        let (copy, other) = (example(), Lineage { nonce: Nonce(0x23), ..example() });
        assert!(other.is_newer_than(&copy) && !copy.is_newer_than(&other) && !copy.is_newer_than(&example()));
        let later = Lineage { seq: 2, nonce: Nonce(0), ..example() };
        assert!(later.is_newer_than(&other) && !other.is_newer_than(&later));
        assert!(
            !Lineage { lineage: LineageId(1), seq: 9, ..example() }.is_newer_than(&copy),
            "a copy of another lineage is never newer"
        );
    }
}
