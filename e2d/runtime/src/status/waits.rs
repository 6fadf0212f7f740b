//! Gives a wait its reason code and message, also where the core's released `Reason` is too coarse. Pure.

use super::code::Code as StatusCode;
use super::convert::condition;
use crate::code::Code;
use crate::proto::Condition;
use e2d_core::base::id::NodeId;
use e2d_core::decision::reason::Reason;
use e2d_core::decision::step::Wait;
use e2d_core::observe::World;
use e2d_core::plan::import;
use e2d_core::protocol::{branches, copies, names, peer_port};
use e2d_core::state::node_details::BootstrapVeto;

pub const MISSING_BRANCH_RECORD: &str =
    "the backup store has had two histories, and the `branches` object that says which one is live is lost or outdated";

/// A node's objection to an empty cluster (S2).
pub(crate) struct Blocked {
    /// `None` for the local node.
    peer: Option<NodeId>,
    veto: BootstrapVeto,
}

impl Blocked {
    /// Returns the objection behind a wait, if there is one.
    pub(crate) fn behind(world: &World, reason: &Reason) -> Option<Self> {
        if *reason != Reason::OldBackups {
            return None;
        }
        let (node, veto) = import::bootstrap_veto(world)?;
        Some(Self { peer: (Some(node) != world.node()).then_some(node), veto })
    }

    fn message(&self) -> String {
        let node = self.peer.map_or("this node".to_owned(), |node| format!("node {node}"));
        let cause = match self.veto {
            BootstrapVeto::RestoreFrom => format!("{node} has --restore-from"),
            BootstrapVeto::ReplicaInUse => format!("the replica of {node} has a cluster's backups"),
            _ => format!("{node} has not been able to read its replica"),
        };
        format!("the backup store is empty, but {cause}; refusing to bootstrap an empty cluster")
    }

    /// Returns the way forward. `replica` is the URL of the local node's replica.
    pub(super) fn advice(&self, replica: &str) -> String {
        match (self.veto, self.peer) {
            (BootstrapVeto::RestoreFrom, _) => "start every node with the same --restore-from".to_owned(),
            (_, Some(node)) => format!("run `e2d status` on node {node}"),
            (BootstrapVeto::ReplicaInUse, None) => {
                format!("to restore the replica, start every node with {}", replica_restore_flags(replica))
            }
            (_, None) => {
                format!("create {replica} or give e2d access to it; the bootstrap then continues if it is empty")
            }
        }
    }
}

/// Describes the flags with which empty nodes restore their own replica.
pub(super) fn replica_restore_flags(url: &str) -> String {
    format!(
        "`--restore-from {url} --snapshot-replica-url none`; if it is encrypted, add its key as \
         --restore-from-kms-key, --restore-from-key-file or --restore-from-passphrase-file"
    )
}

/// Returns the reason code and the message of a wait.
pub(crate) fn explain(world: &World, reason: &Reason) -> (String, String) {
    if let Some(message) = name_behind(world, reason) {
        return (StatusCode::NameUnconfirmed.to_string(), message);
    }

    if let Some((code, message)) = copy_behind(world, reason) {
        return (code.to_string(), message);
    }

    if matches!(reason, Reason::CatchingUp { .. } | Reason::ProgressUnknown(_) | Reason::LearnerNotStarted { .. })
        && let Some((learner, error)) = peer_port::blocked_learner(world)
    {
        let message =
            format!("{reason}, and this node cannot connect to its peer port at {}: {error}", learner.peer_url);
        return (StatusCode::PeerPortBlocked.to_string(), message);
    }

    if *reason == Reason::NoArchive && branches::is_record_missing(world) {
        return (StatusCode::BranchRecordMissing.to_string(), MISSING_BRANCH_RECORD.to_owned());
    }

    if matches!(reason, Reason::ArchiveIsAhead { .. }) && branches::is_record_missing(world) {
        let message = format!("{reason}; that snapshot may be a discarded one, because {MISSING_BRANCH_RECORD}");
        return (StatusCode::BranchRecordMissing.to_string(), message);
    }

    if *reason == Reason::LineageVanished
        && let Some(newer) = world.newer_epoch_in_backups()
    {
        let message =
            format!("the lineage object is missing, and the backups of epoch {newer} are newer than this disk");
        return (reason.code().to_string(), message);
    }

    match Blocked::behind(world, reason) {
        Some(blocked) => (Code::BootstrapBlocked.to_string(), blocked.message()),
        None => (reason.code().to_string(), reason.to_string()),
    }
}

/// Describes the problem with a name that keeps the local etcd from starting.
fn name_behind(world: &World, reason: &Reason) -> Option<String> {
    match reason {
        Reason::AnswersMissing { away, .. } if !away.is_empty() && world.local_details().advertises_name => {
            let nodes: Vec<String> = away.iter().map(|node| format!("node {node}")).collect();
            Some(format!(
                "etcd starts once its peers confirm that {} leads to this node alone; not confirmed by {}",
                world.me.peer_url,
                nodes.join(", ")
            ))
        }
        Reason::Settling => {
            Some(format!("etcd joins once each member's name has its own address: {}", names::join_obstacle(world)?))
        }
        _ => None,
    }
}

/// Describes a wait for another process that the backup store lists as this member.
fn copy_behind(world: &World, reason: &Reason) -> Option<(StatusCode, String)> {
    match reason {
        Reason::Cloned(_) => {
            let message = format!(
                "etcd stays stopped, because the process at {} has served as this member with the same backup store; \
                 one of the two disks is a copy",
                copies::fenced_by(world)?
            );
            Some((StatusCode::CopyFenced, message))
        }
        _ => None,
    }
}

pub(crate) fn code_of(wait: &Wait) -> String {
    match wait {
        Wait::CopyCheck | Wait::MayBeCopy => StatusCode::CopyCheckPending.to_string(),
        Wait::OtherHistoryLive { .. } => StatusCode::OtherHistoryLive.to_string(),
        _ => e2d_agent::Code::BackupPending.to_string(),
    }
}

/// Lists what keeps the backups from being written or proved, each as a line of text and as a condition.
pub(super) fn backup_waits(world: &World, scheduled: &[Wait]) -> Vec<(String, Condition)> {
    let describe = |wait: &Wait| match (wait, copies::check_error(world)) {
        (Wait::CopyCheck, Some(error)) => {
            format!("backups wait until this member can register in the backup store: {error}")
        }
        (Wait::MayBeCopy, Some(error)) => format!("this member cannot register in the backup store: {error}"),
        _ => wait.to_string(),
    };
    let mut waits: Vec<(String, String)> = scheduled.iter().map(|wait| (code_of(wait), describe(wait))).collect();

    if waits.is_empty() && branches::is_unproved(world) {
        let message = "the backups are not proved to have etcd's data yet".to_owned();
        waits.push((e2d_agent::Code::BackupPending.to_string(), message));
    }
    waits.into_iter().map(|(code, message)| (format!("backups: {message}"), condition(code, message))).collect()
}

/// Lists the peers that cannot start, join or replace a member, with the reason code of each.
pub(super) fn ignored_peers(world: &World) -> Vec<(StatusCode, String)> {
    let named = names::peer_obstacles(world).map(|obstacle| (StatusCode::NameUnconfirmed, obstacle.to_string()));

    let strangers = names::strangers(world).map(|address| {
        let message = format!("ignoring the node at {address}: its backup store and seeds are not this cluster's");
        (StatusCode::NodeOfOtherCluster, message)
    });
    named.chain(strangers).collect()
}
