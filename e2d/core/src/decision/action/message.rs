//! The operator-facing description of each action, as logged and shown by `e2d plan` and `e2d why`.

use super::{Action, Refusal, StopReason};
use crate::base::id::Epoch;
use crate::state::lineage::{ClaimKind, Lineage, LineageState};
use crate::state::local_state::{Membership, Phase, State};
use std::fmt;

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Identify(identity) => write!(f, "create node ID {}", identity.node),
            Self::Remember(state) => describe_state(f, state),
            Self::Recall(recall) => match &recall.lineage {
                Some(lineage) => {
                    let Lineage { epoch, state, seq, .. } = lineage;
                    write!(f, "save cluster state: epoch {epoch} is {state} (seq {seq})")
                }
                None => f.write_str("save cluster state"),
            },
            Self::Interview { start } => write!(f, "run the startup check with the other members (start {start})"),
            Self::WriteLineage { lineage, .. } => describe_lineage_write(f, lineage),
            Self::Restore { source, launch } => write!(
                f,
                "restore snapshot {} (revision {}, bumped by {}) for epoch {}",
                source.archive, source.revision, source.bump, launch.place.epoch
            ),
            Self::Start(launch) => {
                let Membership { member, epoch, .. } = launch.place;
                write!(f, "start etcd as {}, member {member}", launch.name)?;
                // Epoch 0: a cluster that has no lineage yet.
                if epoch > Epoch(0) {
                    write!(f, " of epoch {epoch}")?;
                }
                write!(f, ", {}", launch.gate)
            }
            Self::OpenGate => f.write_str("open etcd to clients: the restore is complete"),
            Self::Stop { why } => write!(f, "stop etcd: {why}"),
            Self::Quarantine(evidence) => write!(f, "quarantine local data: {evidence}"),
            Self::MarkRestored { archive } => {
                write!(f, "write the restore marker for snapshot {archive} and delete the volatile keys")
            }
            Self::AddLearner { node, peer_url } => write!(f, "add node {node} at {peer_url} as a learner"),
            Self::Promote { member } => write!(f, "promote learner {member} to voter"),
            Self::Remove(evidence) => write!(f, "remove member {}: {evidence}", evidence.subject().member),
            Self::Upgrade(step) => write!(f, "{step}"),
            Self::TransferLeadership { to } => write!(f, "transfer leadership to member {to}"),
            Self::Disarm => f.write_str("disarm the CORRUPT alarm: all keyspace hashes match"),
            Self::Import => f.write_str("import and verify the backup to bootstrap from"),
            Self::Compact { to } => {
                write!(f, "compact history to revision {to} to recover from NOSPACE")
            }
            Self::Defragment { member, url, heir } => {
                write!(f, "defragment member {member} at {url}")?;
                heir.map_or(Ok(()), |heir| write!(f, ", after transferring leadership to {heir}"))
            }
            Self::LiftAlarm { members } => {
                write!(f, "disarm the NOSPACE alarm of members that are well below their quota: {}", list(members))
            }
            Self::Archive => f.write_str("take and verify a snapshot"),
            Self::Conserve => f.write_str("take and verify a final snapshot of this stopped member"),
            Self::ReadBack { archive } => {
                write!(f, "verify snapshot {archive}, which is newer than all verified snapshots")
            }
            Self::CompareDeltas { snapshot, after, .. } => {
                write!(f, "compare final snapshot {snapshot} with the deltas after revision {after}")
            }
            Self::Prune => f.write_str("prune expired backups"),
            Self::Drill { archive } => {
                write!(f, "run a restore drill with snapshot {archive} and its deltas")
            }
            Self::Refuse { why } => write!(f, "refuse to run: {why}"),
        }
    }
}

/// Describes the action that saves `state` to the local disk. Retiring the node ID, voting and committing to an epoch
/// have their own messages. Any other write shows the node's role, with its epoch and start counter if it has them.
fn describe_state(f: &mut fmt::Formatter<'_>, state: &State) -> fmt::Result {
    let role = match (state.phase, state.vows.last()) {
        (Phase::Abandoned, _) => {
            let because = state.because.as_deref().unwrap_or("no reason recorded");
            return write!(f, "retire this node ID: {because}");
        }
        (Phase::Empty, Some(vote)) => {
            return write!(f, "vote to bootstrap with nodes {}, round {}", list(&vote.founders), vote.round);
        }
        (Phase::Empty, None) => "empty",
        // An initial member saves its state to commit to the epoch, and again before it starts etcd.
        (Phase::Founding, _) if !state.ran && state.start == 0 => {
            let epoch = state.place.map_or(Epoch(0), |membership| membership.epoch);
            return write!(f, "commit to being an initial member of epoch {epoch}");
        }
        (Phase::Founding, _) if state.ran => "starting as initial member",
        (Phase::Founding, _) => "initial member",
        (Phase::Joining, _) => "joining member",
        (Phase::Member, _) => "member",
        (Phase::Sealed, _) => "paused member",
    };

    write!(f, "save node state: {role}")?;

    // Epoch 0 is the placeholder of an adopted cluster that has no lineage object yet.
    if let Some(membership) = state.place.filter(|membership| membership.epoch != Epoch(0)) {
        write!(f, " of epoch {}", membership.epoch)?;
    }
    if state.start > 0 { write!(f, ", start {}", state.start) } else { Ok(()) }
}

/// Describes the action that writes `lineage` to the backup store. It shows the first of these that the object has: the
/// claim of a new epoch; a pause, restore or recovery request; an etcd upgrade; or the members and any resize.
fn describe_lineage_write(f: &mut fmt::Formatter<'_>, lineage: &Lineage) -> fmt::Result {
    let Lineage { epoch, state, seq, claim, members, .. } = lineage;

    if *state == LineageState::Forming {
        let operation = match claim.kind {
            ClaimKind::Birth => "bootstrap",
            ClaimKind::Restore => "restore",
            ClaimKind::Import => "import",
            ClaimKind::Adopt => "adoption",
        };
        let initial_members = list(claim.founders.iter().map(|initial_member| initial_member.node));
        return write!(
            f,
            "begin {operation} of epoch {epoch} on nodes {initial_members} (seq {seq}): {}",
            claim.evidence.join("; ")
        );
    }

    if let Some(request) = &lineage.ending {
        return write!(f, "update the lineage object: epoch {epoch} is {state} (seq {seq}); {request}");
    }
    if let Some(target) = lineage.etcd.as_ref().filter(|target| target.rollout.is_some()) {
        return write!(f, "update the lineage object: epoch {epoch} is {state} (seq {seq}); {target}");
    }

    write!(
        f,
        "update the lineage object: epoch {epoch} is {state} (seq {seq}) with members {}",
        list(members.iter().map(|member| member.member))
    )?;
    match (&lineage.layout.pending, lineage.layout.size) {
        (Some(pending), _) => write!(f, "; {pending}"),
        (None, Some(size)) => write!(f, "; size {size}, drained nodes: {}", list(&lineage.layout.drained)),
        (None, None) => Ok(()),
    }
}

/// Joins items with commas; an empty list is "none".
fn list<T: fmt::Display>(items: impl IntoIterator<Item = T>) -> String {
    let texts: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    if texts.is_empty() { "none".to_owned() } else { texts.join(", ") }
}

impl fmt::Display for StopReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Fenced { ours, known } if ours == known => write!(f, "fenced by another cluster in epoch {known}"),
            Self::Fenced { ours, known } => write!(f, "epoch {ours} is fenced by epoch {known}"),
            Self::Abandoned => f.write_str("this node ID was retired"),
            Self::Reopen => f.write_str("the restore is complete; restarting to open to clients"),
            Self::Shutdown => f.write_str("e2d is shutting down"),
            Self::Differs => f.write_str("this leader's keyspace hash differs from the majority's"),
            Self::Upgrade(release) => write!(f, "restarting on etcd {release}"),
            Self::Republish => {
                f.write_str("the learner missed its publish acknowledgement; a restart is quicker than etcd's retry")
            }
            Self::Hung => f.write_str("etcd is hung, and all other voters are healthy"),
            Self::Sealing(epoch) => write!(f, "epoch {epoch} is pausing"),
            Self::Cloned(addr) => write!(f, "the machine at {addr} is running a copy of this disk"),
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OtherLineage { disk, store } => {
                write!(
                    f,
                    "the data directory belongs to lineage {disk}, but the backup store to lineage {store}; nothing was \
                 changed"
                )
            }
            Self::NewerData(what) => write!(f, "the data was written by a newer etcd: {what}; install that version"),
            Self::ForeignOwner(what) => write!(f, "the data directory belongs to another user: {what}"),
            Self::ForeignStore(what) => write!(f, "the backup store belongs to another cluster: {what}"),
            Self::StoreNotShared(what) => write!(f, "the nodes do not share one backup store: {what}"),
            Self::DataMismatch(what) => {
                write!(f, "the data directory holds another member's data: {what}; nothing was changed")
            }
        }
    }
}
