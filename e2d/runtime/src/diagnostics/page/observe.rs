//! Completes the local status with what only other nodes know: their decisions and the backup lag.

use super::activity::Changes;
use crate::admin::{self, Target};
use crate::code::Code;
use crate::diagnostics::timeline::{self, Node, Summary};
use crate::node::journal::Journal;
use crate::proto::admin_client::AdminClient;
use crate::proto::conventions::DaemonStatus as _;
use crate::proto::conventions::DecisionsQuery;
use crate::proto::{StatusReply, StatusRequest};
use crate::status::disk;
use camino::Utf8Path;
use jiff::Timestamp;
use std::time::Duration;
use tonic::transport::Channel;

const LEADER_TIMEOUT: Duration = Duration::from_secs(3);

/// Everything that the page shows.
#[derive(Debug, Default)]
pub struct Observed {
    pub at: Timestamp,
    pub(super) status: StatusReply,
    /// The leader's status, if that is another node and it replied.
    pub(super) leader: Option<StatusReply>,
    pub(super) nodes: Vec<Node>,
    pub(super) timeline: Summary,
    /// The number of decisions to show per node.
    pub(super) last: usize,
    pub(super) changes: Option<Changes>,
    /// The flags that make a suggested command select this node, each after a space.
    pub(super) flags: String,
}

/// Collects the `last` decisions and the leader's status. The page reports whatever is unavailable.
pub async fn observe(
    status: StatusReply,
    changes: Option<Changes>,
    data_dir: &Utf8Path,
    socket: &Utf8Path,
    last: u32,
    flags: String,
) -> Observed {
    let at = Timestamp::now();
    let daemon = if status.down { None } else { admin::connect(socket).await.ok() };
    let nodes = timeline::nodes(&status, disk::recall(data_dir).unwrap_or_default().last_members());

    let query = timeline::with_context(DecisionsQuery::new(None, last));
    let journal = Journal::new(&e2d_etcd::datadir::state_dir(data_dir));
    let on_disk = journal.read(&query);
    let on_disk = on_disk.map_err(|error| format!("{}: {error}", Code::StateFileUnreadable));

    let timeline = Box::pin(timeline::summarize(daemon.clone(), &status, &nodes, &query, on_disk));
    let (leader, timeline) = tokio::join!(leader(daemon, &status), timeline);
    Observed { at, status, leader, nodes, timeline, last: last as usize, changes, flags }
}

async fn leader(daemon: Option<AdminClient<Channel>>, status: &StatusReply) -> Option<StatusReply> {
    if status.role == "leader" || status.leader.is_empty() || status.daemon().is_agent() {
        return None;
    }

    let mut daemon = daemon?;
    let call = daemon.status(Target::Leader.request(StatusRequest {}));
    Some(tokio::time::timeout(LEADER_TIMEOUT, call).await.ok()?.ok()?.into_inner())
}

#[cfg(test)]
impl Observed {
    pub(crate) fn of_status(status: StatusReply, at: Timestamp) -> Self {
        Self { at, status, ..Self::default() }
    }
}
