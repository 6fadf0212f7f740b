//! Why a decision waits (S21). Each reason has a stable code and a message with its values.

mod classify;
mod message;

use crate::base::id::{ClusterId, Epoch, LineageId, MemberId, NodeId, Revision, SnapshotId};
use crate::observe::UnreadableSnapshot;
use crate::state::auth::AuthVeto;
use crate::state::lineage::LineageState;
use crate::state::node_state::DatabaseSize;
use crate::state::rollout::Condition;
use std::time::Duration;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reason {
    /// The local keyspace hash matches no majority of the voters.
    MembersDiffer,
    /// etcd raised the CORRUPT alarm, and the hashes have not all matched since.
    AlarmRaised,
    /// The data directory has not been inspected yet.
    DataNotSeen,
    /// The data directory cannot be inspected.
    DataUnseen(String),
    /// The local data is unreadable, and there is no quorum to resync from.
    DataUnreadable(String),
    /// The adopted data belongs to another cluster than the lineage.
    OtherClusterKnown {
        disk: ClusterId,
        known: ClusterId,
    },
    /// An empty node's data directory holds etcd data.
    UnexpectedData,
    /// The backup store has not been read yet.
    StoreNotSeen,
    /// The backup store cannot be used. The message is created with `Reason::from(&Trouble)`.
    StoreTrouble(String),
    /// The store has backups but no lineage object, so their cluster may still be running.
    BackupsWithoutLineage,
    /// The store has backups from Go e2d or another tool, and no import was requested.
    OldBackups,
    /// Too few nodes are available.
    NodesMissing {
        /// The number of available nodes, including this one.
        present: usize,
        needed: usize,
    },
    /// Reachable nodes that have not published their state.
    WordsMissing(Vec<NodeId>),
    /// A reachable node has data or knows a lineage, which blocks a bootstrap.
    SomebodyHasData(NodeId),
    /// A lineage is known, but its object is missing from the store.
    LineageVanished,
    /// Several nodes could take the next step, and this one goes first.
    AnothersTurn(NodeId),
    /// Initial members that have not confirmed the bootstrap.
    FoundersMissing(Vec<NodeId>),
    /// The etcd leader is running, but its e2d is down.
    LeaderUnattended {
        leader: MemberId,
        node: NodeId,
    },
    /// The store belongs to another lineage.
    OtherLineageStored {
        /// This cluster's lineage.
        ours: LineageId,
        /// The store's lineage.
        theirs: LineageId,
    },
    /// A successful bootstrap lists this node as an initial member, but this node has since voted for a different
    /// bootstrap.
    VowedToOthers,
    /// No set of available nodes is compatible with their bootstrap votes.
    VowsConflict,
    /// This node's read of the store does not show the claim yet.
    ClaimNotInStore,
    /// A peer sees a lineage in its store that this node does not.
    StoreNotShared {
        node: NodeId,
        /// The lineage in the peer's backup store.
        theirs: LineageId,
    },
    /// This node sees a lineage in its store that a peer does not.
    StoreNotSharedBy {
        node: NodeId,
        /// The lineage in this node's backup store.
        ours: LineageId,
    },
    /// Other nodes are bootstrapping or restoring this epoch.
    ClaimUnderWay {
        epoch: Epoch,
        /// Time until a stalled claim is replaced.
        patience: Duration,
    },
    /// Stored members that are not confirmed lost.
    NotProvedGone(Vec<String>),
    /// A node still has data of the epoch that would end.
    EpochHasData(NodeId),
    /// There is no snapshot to restore.
    NoArchive,
    /// A majority is confirmed lost, and automatic recovery is scheduled.
    MajorityLost {
        /// Time until recovery starts.
        remaining: Duration,
    },
    /// The epoch is pausing, and the local leader waits for this follower to stop etcd first.
    StopsFirst(NodeId),
    /// A snapshot that an operator request needs is no longer in the store.
    ArchiveMissing(SnapshotId),
    /// Another node takes the epoch's final snapshot.
    Keeps(NodeId),
    Paused {
        epoch: Epoch,
        /// The operator who requested the pause.
        by: String,
    },
    /// A member that was declared lost may keep running until it reads from the backup store that its epoch has ended.
    LostMayLive {
        remaining: Duration,
    },
    /// A running cluster may still rewrite the missing lineage object.
    MayBeRewritten {
        remaining: Duration,
    },
    /// The store has no backups of the lineage given by `--lineage`.
    NothingToFollow(LineageId),
    /// This node cannot open the latest snapshot.
    ArchiveClosed(UnreadableSnapshot),
    /// The epoch's state does not allow the next step.
    LineageStands {
        epoch: Epoch,
        state: LineageState,
    },
    /// A newer epoch is not live yet, so the local data is kept.
    NewerEpochForms(Epoch),
    /// A peer knows a newer epoch.
    NewerEpochKnown {
        witness: NodeId,
        epoch: Epoch,
        /// The epoch's state according to the peer.
        state: LineageState,
    },
    /// The last read of the store returned an outdated lineage object.
    StoreLags {
        /// The `seq` of the lineage object that was read.
        stored: u64,
        /// The highest `seq` known to this node.
        known: u64,
    },
    /// Two different claims exist for one epoch.
    ClaimsConflict(Epoch),
    /// Too few members have answered the startup check.
    AnswersMissing {
        /// Nodes that have not answered.
        silent: Vec<NodeId>,
        /// Nodes that answered from an unexpected address.
        away: Vec<NodeId>,
        /// The number of answers required, including this node's.
        needed: usize,
    },
    /// The disk was rolled back, and there is no quorum to resync from.
    DiskWentBack {
        /// The node that saw newer data.
        witness: NodeId,
    },
    /// The machine at this address runs a copy of this node's disk.
    Cloned(String),
    /// This disk's member belongs at this peer URL on another machine, so the disk may be a copy.
    Elsewhere(String),
    /// A snapshot is newer than the disk, and there is no quorum to resync from.
    ArchiveIsAhead {
        archive: SnapshotId,
        /// The snapshot's raft index.
        further: u64,
        /// The disk's raft index.
        index: u64,
    },
    /// This member was removed, and no other member is serving.
    RemovedAndAlone(MemberId),
    /// The leader has not added this node as a learner.
    NoInvitation,
    /// All member slots are taken.
    NoSeat {
        members: usize,
    },
    /// etcd has no quorum or does not respond.
    NoQuorum,
    /// etcd authentication is enabled, and e2d cannot log in.
    EtcdLocked,
    /// A snapshot cannot be restored because of its authentication state.
    SnapshotAuth(SnapshotId, AuthVeto),
    /// The local member is a learner.
    StillLearner,
    /// etcd is starting or stopping.
    Settling,
    /// e2d is shutting down, and etcd has stopped.
    Stopping,
    /// Restored members have different keyspace hashes.
    HashesDiffer,
    /// Too few restored members are running.
    GatedMissing {
        /// The number of restored members that are running.
        present: usize,
        needed: usize,
    },
    /// After a restore, another initial member restarts first to open its client port.
    OthersReopen,
    /// A member is unreachable but not confirmed dead.
    DeathNotProved {
        member: MemberId,
        /// The missing evidence.
        missing: String,
    },
    /// The member that an operator wants removed is running.
    Alive(MemberId),
    /// A change would leave too few healthy voters.
    QuorumAtRisk {
        /// The member to remove, promote or defragment.
        member: MemberId,
        /// The number of healthy voters after the change.
        present: usize,
        /// The number of voters after the change.
        voters: usize,
    },
    /// After a change, a majority could form outside the stored member list.
    RecordLags {
        /// The member to remove or promote.
        member: MemberId,
    },
    /// This unhealthy member blocks other membership changes.
    AnotherUnhealthy(MemberId),
    /// A learner has not caught up.
    CatchingUp {
        member: MemberId,
        /// The learner's lag behind the leader, in raft entries.
        behind: u64,
    },
    /// A learner was added but has not started.
    LearnerNotStarted {
        member: MemberId,
        /// The learner's node, if this leader knows it.
        node: Option<NodeId>,
    },
    /// A learner has not reported its progress.
    ProgressUnknown(MemberId),
    /// One member's state blocks defragmentation.
    NotDefragmented {
        member: MemberId,
        /// Describes the member's state.
        because: String,
    },
    /// The last defragmentation was slow, so the next one is postponed until writes stop.
    DefragWasSlow {
        member: MemberId,
        /// How long the defragmentation blocked the member.
        took: Duration,
    },
    /// Members are freeing space after a compaction.
    SpaceIsFreed,
    /// Live data fills a member's quota.
    QuotaUsedUp {
        member: MemberId,
        /// The member's database size and quota.
        space: DatabaseSize,
    },
    /// The restore drill waits for this member to serve.
    NoDrillWithout(MemberId),
    /// There is too little disk space for a restore drill.
    NoRoomToRestore {
        needed_bytes: u64,
        free_bytes: u64,
    },
    /// etcd's member list was read before the stored member list that it would replace, so it may be outdated.
    ListTooOld,
    /// An action failed and will be retried.
    Backoff {
        message: String,
        remaining: Duration,
    },
    /// An operator hold, with this reason, blocks automatic actions.
    Held(String),
    /// Running instances in other availability zones have not joined gossip yet.
    ZonesPending {
        /// The number of zones that the initial members would cover now.
        covered: usize,
        /// The number of zones that the initial members could cover.
        wanted: usize,
        /// Time until the cluster starts anyway.
        remaining: Duration,
    },
    /// The snapshot to restore is damaged, and the others would lose data.
    SnapshotDamaged {
        snapshot: SnapshotId,
        /// The epoch and revision that should be restored.
        wanted: (Epoch, Revision),
        /// The epoch and revision that the undamaged backups reach.
        left: Option<(Epoch, Revision)>,
    },
    /// A change of the etcd version is running, blocked or refused.
    Upgrade(Condition),
    Drained,
    /// The next step of a resize or drain has to wait.
    Resizing(String),
    /// New machines have the members' addresses. The original members get time to prove, through the backup store, that
    /// they are still running.
    ChallengePending {
        epoch: Epoch,
        remaining: Duration,
    },
    /// New machines have the members' addresses, but the original members are running in a network that this node
    /// cannot reach.
    ClusterAlive {
        epoch: Epoch,
        /// How the cluster showed that it is running.
        evidence: String,
    },
    /// This member was fenced, and has writes that the newer epoch lacks.
    FencedWithWrites {
        /// The epoch of the local data.
        ours: Epoch,
        newer: Epoch,
        /// The revision of the local data, if it is readable.
        revision: Option<Revision>,
        /// The revision of the local epoch that the newer one was restored from, if any.
        restored: Option<Revision>,
    },
    /// A survivor's final snapshot contradicts a delta, and the backups cannot be restored up to their last delta.
    BackupsConflict {
        snapshot: SnapshotId,
        /// The first revision that differs.
        revision: Revision,
        /// The highest revision in any delta.
        last_delta: Revision,
        /// The revision that the backups can be restored to.
        left: Option<Revision>,
    },
}
