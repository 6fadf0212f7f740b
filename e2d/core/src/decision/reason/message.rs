//! The operator-facing message of each wait.

use super::Reason;
use crate::base::id::NodeId;
use crate::observe::UnreadableSnapshot;
use std::fmt;

impl fmt::Display for Reason {
    #[expect(clippy::too_many_lines, reason = "one arm per reason")]
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::MembersDiffer => {
                f.write_str("keyspace hashes differ and this member's matches no majority; backups are suspended")
            }
            Self::AlarmRaised => {
                f.write_str("etcd raised the CORRUPT alarm and rejects writes; comparing keyspace hashes")
            }
            Self::Upgrade(condition) => f.write_str(&condition.message),
            Self::Drained => f.write_str("this node is drained; `e2d drain --undo --yes` lets it join again"),
            Self::Resizing(why) => write!(f, "the resize or drain is waiting: {why}"),
            Self::ChallengePending { epoch, remaining } => write!(
                f,
                "new machines have the addresses of members of epoch {epoch}; waiting {} s for those members to \
                 answer through the backup store, in case they are running in another network",
                remaining.as_secs()
            ),
            Self::ClusterAlive { epoch, evidence } => write!(
                f,
                "refusing to replace epoch {epoch}, because the cluster is running in another network that uses \
                 the same addresses: {evidence}"
            ),
            Self::FencedWithWrites { ours, newer, revision, restored } => {
                write!(f, "etcd is stopped because epoch {newer} has replaced epoch {ours}; keeping the local data")?;
                if let Some(revision) = revision {
                    write!(f, " at revision {revision}")?;
                }
                match restored {
                    Some(restored) => write!(f, ", because the newer epoch lacks the writes after revision {restored}"),
                    None => f.write_str(", because the newer epoch was restored from an earlier one"),
                }
            }
            Self::BackupsConflict { snapshot, revision, last_delta, left } => {
                write!(
                    f,
                    "the surviving disk, saved as snapshot {snapshot}, lacks acknowledged writes from revision \
                     {revision} on; deltas hold them up to revision {last_delta}, but "
                )?;
                match left {
                    Some(left) => write!(f, "their chain is broken after revision {left}"),
                    None => f.write_str("there is no snapshot to apply them to"),
                }
            }
            Self::DataNotSeen => f.write_str("the data directory has not been inspected yet"),
            Self::DataUnseen(error) => write!(f, "cannot inspect the data directory: {error}"),
            Self::DataUnreadable(error) => write!(
                f,
                "local etcd data is unreadable; keeping it because there is no quorum to resync from: {error}"
            ),
            Self::OtherClusterKnown { disk, known } => write!(
                f,
                "local data belongs to etcd cluster {disk}, but the lineage is for cluster {known}; move the data \
                 away to join that cluster, or configure a different backup store and peers"
            ),
            Self::UnexpectedData => f.write_str(
                "the data directory holds etcd data that this node has no record of; move `member` out of the \
                 data directory, or move `e2d` out to adopt the data",
            ),
            Self::StoreNotSeen => f.write_str("the backup store has not been read yet"),
            Self::StoreTrouble(message) => f.write_str(message),
            Self::BackupsWithoutLineage => {
                f.write_str("the backup store has backups but no lineage object; a new cluster needs an empty store")
            }
            Self::OldBackups => f.write_str(
                "the backup store has backups from Go e2d or another tool that have not been imported; refusing to \
                 bootstrap, because their cluster may still be running",
            ),
            Self::NodesMissing { present, needed } => write!(f, "{present} of {needed} required nodes are available"),
            Self::WordsMissing(nodes) => write!(f, "no node state received yet from {}", list(nodes)),
            Self::SomebodyHasData(node) => {
                write!(f, "node {node} has data or knows an existing lineage; refusing to start a second cluster")
            }
            Self::LineageVanished => f.write_str(
                "the lineage object is missing from the backup store; refusing to bootstrap an empty cluster",
            ),
            Self::AnothersTurn(node) => write!(f, "node {node} takes the next step"),
            Self::FoundersMissing(nodes) => {
                write!(f, "initial members have not confirmed the bootstrap yet: {}", list(nodes))
            }
            Self::LeaderUnattended { leader, node } => write!(
                f,
                "e2d on node {node} is unreachable, but its member {leader} is the leader; no member is replaced \
                 until that e2d is back or another node takes over"
            ),
            Self::OtherLineageStored { ours, theirs } => write!(
                f,
                "the backup store belongs to lineage {theirs}, but this cluster is lineage {ours}; backups are \
                 suspended"
            ),
            Self::VowedToOthers => f.write_str(
                "this node voted for a different bootstrap than the one that succeeded; it joins as a learner once \
                 the cluster has removed its initial member",
            ),
            Self::VowsConflict => f.write_str(
                "the available nodes have conflicting bootstrap votes; start another empty node, or give one of \
                 them a new data directory",
            ),
            Self::ClaimNotInStore => {
                f.write_str("peers report a new epoch that this node does not see in the backup store yet")
            }
            Self::StoreNotShared { node, theirs } => {
                write!(f, "lineage {theirs} is in the backup store of node {node}, but not in this node's")
            }
            Self::StoreNotSharedBy { node, ours } => {
                write!(f, "lineage {ours} is in this node's backup store, but not in that of node {node}")
            }
            Self::ClaimUnderWay { epoch, patience } => write!(
                f,
                "other nodes are forming epoch {epoch}; retrying in {} s if they make no progress",
                patience.as_secs()
            ),
            Self::NotProvedGone(members) => write!(
                f,
                "not confirmed lost: {}; start them, or if they are permanently lost, run `e2d recover` with \
                 --lost MEMBER for each",
                members.join(", ")
            ),
            Self::EpochHasData(node) => {
                write!(f, "node {node} still has data of this epoch, which may be newer than the backups")
            }
            Self::NoArchive => f.write_str(
                "all members are lost and the backup store has no snapshot to restore; operator action required",
            ),
            Self::MajorityLost { remaining } => write!(
                f,
                "a majority of members is permanently lost; recovering from the latest surviving data in {} s",
                remaining.as_secs()
            ),
            Self::StopsFirst(node) => write!(f, "node {node} stops etcd first, because the leader stops last"),
            Self::ArchiveMissing(snapshot) => {
                write!(f, "snapshot {snapshot} is needed for the requested operation, but is not in the backup store")
            }
            Self::Keeps(node) => write!(f, "node {node} has the latest data and is taking the final snapshot"),
            Self::Paused { epoch, by } => write!(f, "epoch {epoch} was paused by {by}"),
            Self::LostMayLive { remaining } => write!(
                f,
                "members declared lost may still be running; allowing {} s more for fencing",
                remaining.as_secs()
            ),
            Self::MayBeRewritten { remaining } => write!(
                f,
                "the old cluster may still be running; allowing {} s more for it to rewrite the lineage object",
                remaining.as_secs()
            ),
            Self::NothingToFollow(lineage) => {
                write!(f, "the backup store has no backups of lineage {lineage}, which --lineage requests")
            }
            Self::ArchiveClosed(UnreadableSnapshot { epoch, revision, why, .. }) => write!(
                f,
                "cannot open the latest snapshot (epoch {epoch}, revision {revision}), and an older one would lose \
                 data: {why}"
            ),
            Self::LineageStands { epoch, state } => write!(f, "epoch {epoch} is {state}"),
            Self::NewerEpochForms(epoch) => {
                write!(f, "epoch {epoch} is forming; keeping the older local data until it is live")
            }
            Self::NewerEpochKnown { witness, epoch, state } => write!(
                f,
                "node {witness} reports that epoch {epoch} is {state}; its lineage object has not arrived yet"
            ),
            Self::StoreLags { stored, known } => write!(
                f,
                "the lineage object last read from the backup store is stale (seq {stored}, expected {known})"
            ),
            Self::ClaimsConflict(epoch) => write!(
                f,
                "two different clusters were started for epoch {epoch}; operator action required to choose one"
            ),
            Self::AnswersMissing { silent, away, needed } => describe_missing_answers(f, silent, away, *needed),
            Self::DiskWentBack { witness } => write!(
                f,
                "local data is older than node {witness} last saw, and there is no quorum to resync from; operator \
                 action required"
            ),
            Self::Cloned(addr) => write!(f, "this machine and the one at {addr} have copies of the same disk"),
            Self::Elsewhere(home) => write!(
                f,
                "this disk belongs to the member at {home} and may be a copy, and there is no quorum to resync \
                 from; move it back to that address, or keep it until the other members are serving"
            ),
            Self::ArchiveIsAhead { archive, further, index } => write!(
                f,
                "local data (raft index {index}) is older than snapshot {archive} (raft index {further}), and there \
                 is no quorum to resync from; to restore from backups, move the data directory away on every node, \
                 after moving any backup store out of it"
            ),
            Self::RemovedAndAlone(member) => write!(
                f,
                "member {member} was removed from the cluster; keeping its data because no other member is serving"
            ),
            Self::NoInvitation => f.write_str("the leader has not added this node as a learner yet"),
            Self::NoSeat { members } => write!(f, "all {members} member slots are taken; this node is a spare"),
            Self::NoQuorum => f.write_str("linearizable reads fail: etcd has no quorum or is not responding"),
            Self::SnapshotAuth(snapshot, veto) => write!(f, "snapshot {snapshot} {veto}"),
            Self::EtcdLocked => f.write_str(
                "etcd authentication is enabled, and e2d cannot log in; backups and member replacement are \
                 suspended, and this node is not ready",
            ),
            Self::StillLearner => f.write_str("this member is a learner and cannot serve reads until it is promoted"),
            Self::Settling => f.write_str("etcd is starting or stopping"),
            Self::Stopping => f.write_str("e2d is shutting down; etcd has stopped"),
            Self::HashesDiffer => f.write_str(
                "members that restored the same snapshot have different keyspace hashes; not opening to clients",
            ),
            Self::GatedMissing { present, needed } => {
                write!(f, "{present} of {needed} required members are running on the restored data")
            }
            Self::OthersReopen => {
                f.write_str("another member restarts first to open to clients, so that quorum is kept")
            }
            Self::DeathNotProved { member, missing } => {
                write!(f, "member {member} is unreachable but not confirmed dead: {missing}")
            }
            Self::Alive(member) => {
                write!(f, "member {member} is alive and would rejoin automatically; stop e2d on its node first")
            }
            Self::QuorumAtRisk { member, present, voters } => {
                write!(f, "changing member {member} would break quorum: {present} of {voters} voters would be healthy")
            }
            Self::RecordLags { member } => write!(
                f,
                "cannot change member {member} until the backup store is writable: too many voters would be missing \
                 from the stored member list"
            ),
            Self::AnotherUnhealthy(member) => {
                write!(f, "member {member} is unhealthy, which blocks other membership changes")
            }
            Self::CatchingUp { member, behind } => write!(f, "learner {member} is {behind} raft entries behind"),
            Self::LearnerNotStarted { member, node: Some(node) } => {
                write!(f, "learner {member} on node {node} has not started yet")
            }
            Self::LearnerNotStarted { member, node: None } => {
                write!(f, "learner {member} on an unknown node has not started yet")
            }
            Self::ProgressUnknown(member) => write!(f, "learner {member} has not reported its progress"),
            Self::NotDefragmented { member, because } => write!(f, "cannot defragment now: member {member} {because}"),
            Self::DefragWasSlow { member, took } => write!(
                f,
                "defragmentation blocked member {member} for {} s; the others follow after a minute without writes, \
                 or on `e2d defrag`",
                took.as_secs()
            ),
            Self::SpaceIsFreed => f.write_str("history was compacted; members are freeing the space"),
            Self::QuotaUsedUp { member, space } => write!(
                f,
                "etcd rejects writes (NOSPACE): member {member} uses {} MB of its {} MB quota",
                space.file_bytes / 1_000_000,
                space.quota_bytes / 1_000_000
            ),
            Self::NoDrillWithout(member) => write!(f, "restore drill postponed: member {member} is not serving"),
            Self::NoRoomToRestore { needed_bytes, free_bytes } => write!(
                f,
                "the restore drill needs {} MiB of disk space, but only {} MiB are free",
                needed_bytes >> 20,
                free_bytes >> 20
            ),
            Self::ListTooOld => f.write_str("refreshing etcd's member list before updating the backup store"),
            Self::Backoff { message, remaining } => {
                write!(f, "retrying in {:.1} s after error: {message}", remaining.as_secs_f32())
            }
            Self::Held(why) => write!(f, "automatic actions are on hold: {why}"),
            Self::ZonesPending { covered, wanted, remaining } => write!(
                f,
                "the nodes cover {covered} of {wanted} availability zones; waiting up to {} s for the others",
                remaining.as_secs()
            ),
            Self::SnapshotDamaged { snapshot, wanted: (epoch, revision), left } => {
                write!(
                    f,
                    "snapshot {snapshot} is damaged or a later backup is missing, so revision {revision} of epoch \
                     {epoch} cannot be restored; "
                )?;
                match left {
                    Some((from, reached)) if from == epoch => {
                        let lost = revision.0.saturating_sub(reached.0);
                        let unit = if lost == 1 { "revision" } else { "revisions" };
                        write!(f, "the other backups reach revision {reached}, which loses at least {lost} {unit}")
                    }
                    Some((from, reached)) => write!(
                        f,
                        "the other backups reach revision {reached} of epoch {from}, which loses all later writes"
                    ),
                    None => f.write_str("there is no other snapshot"),
                }
            }
        }
    }
}

fn describe_missing_answers(
    f: &mut fmt::Formatter<'_>,
    unanswered: &[NodeId],
    moved: &[NodeId],
    needed: usize,
) -> fmt::Result {
    write!(f, "etcd starts once {needed} members, including this one, have answered the startup check")?;
    if unanswered.is_empty() && moved.is_empty() {
        f.write_str("; the member list is unknown")?;
    }
    if !unanswered.is_empty() {
        write!(f, "; no answer from: {}", list(unanswered))?;
    }
    if !moved.is_empty() {
        write!(f, "; ignored as possible disk copies at an unexpected address: {}", list(moved))?;
    }
    Ok(())
}

fn list(nodes: &[NodeId]) -> String {
    let texts: Vec<String> = nodes.iter().map(ToString::to_string).collect();
    texts.join(", ")
}
