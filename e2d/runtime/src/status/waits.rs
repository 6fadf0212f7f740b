//! Lists the waits about backups and peers. Pure.

use super::code::Code as StatusCode;
use super::convert::condition;
use crate::proto::Condition;
use e2d_core::decision::wait::Wait;
use e2d_core::observe::World;
use e2d_core::protocol::{branches, copies, names};

/// Lists what keeps the backups from being written or proved, each as a line of text and as a condition.
pub(super) fn backup_waits(world: &World, scheduled: &[Wait]) -> Vec<(String, Condition)> {
    let describe = |wait: &Wait| match (wait, copies::check_error(world)) {
        (Wait::CopyCheck, Some(error)) => {
            format!("backups wait until this member can register in the backup store: {error}")
        }
        (Wait::MayBeCopy, Some(error)) => format!("this member cannot register in the backup store: {error}"),
        _ => wait.to_string(),
    };
    let mut waits: Vec<(String, String)> = scheduled.iter().map(|wait| (wait.code(), describe(wait))).collect();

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
