//! Prepares the decision logs for `e2d why` and the status page.

use super::names::is_separator;
use super::rows::{self, Row, State};
use super::{DisplayNames, Gap, Node, Timeline, collect, routine};
use crate::admin::Target;
use crate::node::journal::Entry;
use crate::proto::admin_client::AdminClient;
use crate::proto::conventions::DecisionsQuery;
use crate::proto::{StatusReply, StatusRequest};
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::task::JoinSet;
use tonic::transport::Channel;

/// The minimum number of entries to read from each node. Most of them fold away.
const MIN_ENTRIES: u32 = 500;
const STATUS_TIMEOUT: Duration = Duration::from_secs(3);

/// The reason codes of the current waits, by node ID. A node that did not reply is absent.
type CurrentWaits = BTreeMap<String, Vec<String>>;

#[derive(Debug, Default)]
pub struct Summary {
    /// Oldest first.
    pub rows: Vec<Row>,
    pub gaps: Vec<Gap>,
    /// The names of the unreachable nodes that are not members. Their logs are missing too, but need no action.
    pub departed: Vec<String>,
    pub(crate) names: DisplayNames,
}

/// Widens a query to the notes and older entries that [`summarize`] needs.
pub fn with_context(query: DecisionsQuery) -> DecisionsQuery {
    DecisionsQuery { last: query.last.max(MIN_ENTRIES), with_notes: true, ..query }
}

/// Fetches and summarizes the logs of `nodes`. The arguments are those of [`collect`], and the local status.
pub async fn summarize(
    daemon: Option<AdminClient<Channel>>,
    status: &StatusReply,
    nodes: &[Node],
    query: &DecisionsQuery,
    on_disk: Result<Vec<Entry>, String>,
) -> Summary {
    let (departed, nodes): (Vec<Node>, Vec<Node>) = nodes.iter().cloned().partition(|node| node.has_departed(status));
    let (timeline, waits) =
        tokio::join!(collect(daemon.clone(), &nodes, query, on_disk), current_waits(daemon, &nodes));

    let mut summary = Summary::of(timeline, status, waits, query.last as usize, Timestamp::now());
    summary.departed = departed.iter().map(|node| summary.names.apply(&node.name)).collect();
    summary
}

async fn current_waits(daemon: Option<AdminClient<Channel>>, nodes: &[Node]) -> CurrentWaits {
    let Some(daemon) = daemon else { return CurrentWaits::new() };

    let mut calls = JoinSet::new();
    for node in nodes.iter().filter(|node| node.is_local || node.peer.is_some()) {
        let mut daemon = daemon.clone();
        let id = node.id.clone();
        let request = if node.is_local {
            tonic::Request::new(StatusRequest {})
        } else {
            Target::Node(id.clone()).request(StatusRequest {})
        };
        calls.spawn(async move {
            let status = tokio::time::timeout(STATUS_TIMEOUT, daemon.status(request)).await.ok()?.ok()?.into_inner();
            let codes: Vec<String> = status.waiting.into_iter().map(|wait| wait.reason).collect();
            Some((id, codes))
        });
    }
    calls.join_all().await.into_iter().flatten().collect()
}

impl Summary {
    /// Condenses the decision logs of all nodes into one list of rows in time order, with names in place of IDs.
    ///
    /// `waits` has what each node is waiting for now, which decides whether a wait without a logged end is ongoing.
    /// `limit` is the number of entries that each node was asked for; a log of that length may be truncated.
    pub(crate) fn of(
        timeline: Timeline,
        status: &StatusReply,
        mut waits: CurrentWaits,
        limit: usize,
        now: Timestamp,
    ) -> Self {
        let Timeline { events, mut gaps } = timeline;
        let names = DisplayNames::of(status, &events);

        let mut logs: BTreeMap<(String, String), Vec<Entry>> = BTreeMap::new();
        for event in events {
            logs.entry((event.node, event.name)).or_default().push(event.entry);
        }

        let mut all = Vec::new();
        for ((node, name), log) in logs {
            let is_partial = log.iter().filter(|entry| !entry.is_note()).count() >= limit;
            let mut rows = rows::build(names.get(&node).unwrap_or(&name), log, is_partial);
            if let Some(current) = waits.remove(&node) {
                rows::resolve_open_waits(&mut rows, current, now);
            }
            routine::mark(&mut rows);
            all.extend(rows);
        }
        all.sort_by_key(Row::time);

        for Row { entry, .. } in &mut all {
            entry.act = names.apply(&entry.act);
            entry.outcome = names.apply(&entry.outcome);
        }
        for gap in &mut gaps {
            gap.name = names.apply(&gap.name);
            gap.cause = names.apply(&gap.cause);
        }
        Self { rows: all, gaps, departed: Vec::new(), names }
    }

    /// Keeps the rows that mention a member with this name, also one that has been replaced. Returns `false` if no
    /// member has had the name.
    pub fn keep_mentions(&mut self, name: &str) -> bool {
        let names = self.names.matching(name);
        let mentions = |text: &str| text.split(is_separator).any(|word| names.contains(&word));

        self.rows.retain(|row| mentions(&row.entry.act) || mentions(&row.entry.outcome));
        !names.is_empty()
    }

    /// Selects `last` rows, oldest first: the ongoing waits however old they are, and then the newest of the rest.
    pub fn select(&self, last: usize, is_wanted: impl Fn(&Row) -> bool) -> Vec<&Row> {
        let mut rows: Vec<&Row> = self.rows.iter().filter(|row| is_wanted(row)).collect();
        rows.sort_by_key(|row| row.state == State::Ongoing);
        rows.drain(..rows.len().saturating_sub(last));
        rows.sort_by_key(|row| row.time());
        rows
    }
}

#[cfg(test)]
mod tests;
