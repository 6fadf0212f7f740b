//! Merges the decision logs of all nodes, and names the nodes whose log is missing.
//!
//! The local daemon relays the requests over gossip, so no quorum is needed. Entries are ordered by each node's own
//! clock. [`collect`] returns them as logged, for JSON output. [`summarize`] prepares them for people: `rows` gives
//! each wait its duration, `routine` selects what to fold away, and `names` replaces IDs.

mod names;
pub mod nodes;
mod routine;
mod rows;
mod summary;

pub(crate) use names::DisplayNames;
pub use nodes::Node;
pub use nodes::nodes;
pub use rows::Row;
pub(crate) use rows::State;
pub use summary::Summary;
pub use summary::summarize;
pub use summary::with_context;

use crate::admin::{self, Target};
use crate::node::journal::Entry;
use crate::proto::admin_client::AdminClient;
use crate::proto::conventions::DecisionsQuery;
use crate::proto::{DecisionsReply, DecisionsRequest};
use crate::status::code::Code;
use serde::Serialize;
use std::time::Duration;
use tokio::task::JoinSet;
use tonic::transport::Channel;

/// The timeout for fetching one node's log. It is longer than the relay's own timeout, whose error is more specific.
const TIMEOUT: Duration = Duration::from_secs(8);

/// A decision and the node that logged it.
#[derive(Debug, Serialize)]
pub struct Event {
    #[serde(flatten)]
    pub(crate) entry: Entry,
    pub(crate) node: String,
    pub(crate) name: String,
}

/// A node whose log is missing or incomplete.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Gap {
    pub name: String,
    pub cause: String,
}

/// The most recent decisions of each node, oldest first.
#[derive(Debug, Default)]
pub struct Timeline {
    pub events: Vec<Event>,
    pub gaps: Vec<Gap>,
}

/// A node's log, or why it is missing.
type Log = Result<DecisionsReply, String>;

/// Requests all logs in parallel. `on_disk` is the local log, which is used if the daemon cannot provide it.
pub async fn collect(
    daemon: Option<AdminClient<Channel>>,
    nodes: &[Node],
    query: &DecisionsQuery,
    on_disk: Result<Vec<Entry>, String>,
) -> Timeline {
    let mut calls = JoinSet::new();
    for node in nodes {
        let daemon = daemon.clone();
        let node = node.clone();
        let query = query.clone();
        calls.spawn(async move { (fetch(daemon, &node, query).await, node) });
    }
    let mut logs = calls.join_all().await;

    let is_complete = |log: &Log| log.as_ref().is_ok_and(|log| !log.truncated);
    if let Some((log, _)) = logs.iter_mut().find(|(log, node)| node.is_local && !is_complete(log)) {
        let decisions = on_disk.map(|entries| entries.into_iter().map(Into::into).collect());
        *log = decisions.map(|decisions| DecisionsReply { decisions, truncated: false });
    }
    merge(logs)
}

async fn fetch(daemon: Option<AdminClient<Channel>>, node: &Node, query: DecisionsQuery) -> Log {
    let reply = call(daemon.clone(), node, query.encode()).await?;

    // A daemon that predates notes finds nothing when it is asked for them.
    if query.with_notes && reply.decisions.is_empty() {
        return call(daemon, node, DecisionsQuery { with_notes: false, ..query }.encode()).await;
    }
    Ok(reply)
}

async fn call(daemon: Option<AdminClient<Channel>>, node: &Node, request: DecisionsRequest) -> Log {
    let mut daemon =
        daemon.ok_or_else(|| format!("{}: the local daemon is not available to relay requests", Code::DaemonDown))?;
    let request = match &node.peer {
        _ if node.is_local => tonic::Request::new(request),
        Some(_) => Target::Node(node.id.clone()).request(request),
        None if node.id.is_empty() => return Err(format!("{}: e2d does not manage it", Code::MemberUnsupervised)),
        None => return Err(format!("{}: not seen in gossip", e2d_core::base::code::Code::MemberUnreachable)),
    };
    match tokio::time::timeout(TIMEOUT, daemon.decisions(request)).await {
        Ok(Ok(reply)) => Ok(reply.into_inner()),
        Ok(Err(status)) => Err(describe(&status)),
        Err(_) => Err(format!("{}: no reply within {} s", Code::RequestFailed, TIMEOUT.as_secs())),
    }
}

fn describe(status: &tonic::Status) -> String {
    match admin::reason(status) {
        Some(reason) => format!("{reason}: {}", status.message()),
        None if status.code() == tonic::Code::Unimplemented => {
            format!("{}: the local daemon is too old to relay requests; upgrade it", Code::RequestFailed)
        }
        None => format!("{}: {}", Code::RequestFailed, status.message()),
    }
}

fn merge(logs: Vec<(Log, Node)>) -> Timeline {
    let mut events = Vec::new();
    let mut gaps = Vec::new();
    for (log, Node { id, name, .. }) in logs {
        match log {
            Err(cause) => gaps.push(Gap { name, cause }),
            Ok(DecisionsReply { decisions, truncated }) => {
                if truncated {
                    let cause = format!("only its last {} entries fit in one reply", decisions.len());
                    gaps.push(Gap { name: name.clone(), cause });
                }
                let entries = decisions.into_iter().map(Entry::from);
                events.extend(entries.map(|entry| Event { entry, node: id.clone(), name: name.clone() }));
            }
        }
    }

    events.sort_by(|a, b| (a.entry.at, &a.node).cmp(&(b.entry.at, &b.node)));
    gaps.sort();
    Timeline { events, gaps }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proto::Decision;

    #[test]
    fn logs_are_interleaved_and_gaps_are_named() {
        let node = |name: &str| Node { name: name.into(), ..Node::default() };
        let decision = |second| Decision { at: format!("2025-01-01T00:00:0{second}Z"), ..Decision::default() };
        let log = |seconds: [u8; 2], truncated| DecisionsReply { decisions: seconds.map(decision).into(), truncated };
        let logs = vec![
            (Err("down".into()), node("c")),
            (Ok(log([1, 3], false)), node("a")),
            (Ok(log([2, 4], true)), node("b")),
        ];
        let Timeline { events, gaps } = merge(logs);
        assert_eq!(events.iter().map(|event| &event.name).collect::<Vec<_>>(), ["a", "b", "a", "b"]);
        assert_eq!(gaps.iter().map(|gap| &gap.name).collect::<Vec<_>>(), ["b", "c"]);
    }
}
