//! Gives a wait its reason code and message, also where the core's released `Reason` is too coarse. Pure.

use super::code::Code as StatusCode;
use crate::code::Code;
use e2d_core::base::id::NodeId;
use e2d_core::decision::reason::Reason;
use e2d_core::observe::World;
use e2d_core::plan::import;
use e2d_core::protocol::{copies, liveness, names};
use e2d_core::state::node_details::BootstrapVeto;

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
        Reason::Settling if world.serves() && copies::is_check_pending(world) => {
            let message = match copies::check_error(world) {
                Some(error) => format!("backups wait until this member can register in the backup store: {error}"),
                None => format!(
                    "backups wait for about {} s, in case the members' previous processes still run elsewhere",
                    liveness::TIMEOUT.as_secs()
                ),
            };
            Some((StatusCode::CopyCheckPending, message))
        }
        _ => None,
    }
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
