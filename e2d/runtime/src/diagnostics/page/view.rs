//! Converts the observations into the values of the page template. Does no I/O.

use super::backups::{self, Backups, Figure};
use super::observe::Observed;
use crate::diagnostics::timeline::{DisplayNames, Gap, Node, Row};
use crate::node::journal::Entry;
use crate::proto::conventions::DaemonStatus as _;
use crate::proto::{Database, Health, Member, StatusReply};
use crate::status::members::State;
use crate::status::{findings, health, render};
use e2d_core::base::quorum;
use indicatif::BinaryBytes;
use serde::Serialize;
use std::collections::BTreeSet;

#[derive(Debug, Serialize)]
pub(super) struct View<'a> {
    at: String,
    name: &'a str,
    status: &'a StatusReply,
    health: Health,
    /// The findings other than `health`.
    problems: Vec<Health>,
    /// The waits that are not shown as problems.
    waits: Vec<String>,
    advice: Vec<String>,
    voters: Figure,
    database: Figure,
    members: Vec<MemberRow<'a>>,
    backups: Backups<'a>,
    actions: Vec<String>,
    decisions: Vec<DecisionRow<'a>>,
    /// The decisions including routine steps; empty if there are no such steps.
    steps: Vec<DecisionRow<'a>>,
    gaps: &'a [Gap],
    departed: &'a [String],
}

#[derive(Debug, Serialize)]
struct MemberRow<'a> {
    name: &'a str,
    is_local: bool,
    state: &'static str,
    role: &'static str,
    id: &'a str,
    address: &'a str,
}

#[derive(Debug, Serialize)]
struct DecisionRow<'a> {
    name: &'a str,
    time: String,
    entry: &'a Entry,
    state: crate::diagnostics::timeline::State,
    result: String,
    repeats: Option<String>,
}

/// Builds the data that the status page's template displays.
pub(super) fn of(observed: &Observed) -> View<'_> {
    let Observed { at, status, nodes, timeline, .. } = observed;

    // Show each message once: drop the waits that repeat a problem, and move the first problem to the headline.
    let mut problems = problems(observed);
    let mut waits = render::waits(status);
    waits.retain(|wait| !problems.iter().any(|problem| wait.ends_with(&problem.message)));
    let first_problem = problems.iter().position(|finding| finding.state != findings::WARNING);
    let health = first_problem.map_or_else(|| health::assess(status, *at), |first| problems.remove(first));

    let names = &timeline.names;
    let has_routine_steps = timeline.rows.iter().any(|row| row.is_routine);
    View {
        at: at.strftime("%F %T UTC").to_string(),
        name: nodes.first().map_or("", |local| display_name(local, names)),
        status,
        advice: render::advice(status, &[]),
        health,
        problems,
        waits,
        voters: if status.daemon().is_agent() { agent(status) } else { voters(status) },
        database: database(status),
        members: members(status, nodes, names),
        backups: backups::summarize(observed),
        actions: status.acts.iter().map(|line| names.apply(&crate::status::label::line(line))).collect(),
        decisions: decisions(observed, |row| !row.is_routine),
        // The unfiltered timeline, unless it would equal `decisions`.
        steps: if has_routine_steps { decisions(observed, |_| true) } else { Vec::new() },
        gaps: &timeline.gaps,
        departed: &timeline.departed,
    }
}

/// Lists this node's findings, then the problems that only the leader sees, such as failing backups.
fn problems(observed: &Observed) -> Vec<Health> {
    let mut problems = findings::list(&observed.status, observed.at);
    for problem in observed.leader.iter().flat_map(|leader| health::problems(leader, observed.at)) {
        if problems.iter().all(|known| known.reason != problem.reason) {
            let message = format!("on the leader: {}", problem.message);
            problems.push(Health { state: health::DEGRADED.into(), message, ..problem });
        }
    }

    for problem in &mut problems {
        problem.next = health::select_node(&problem.next, &observed.flags);
    }
    problems
}

/// Replaces the count of voters, which an agent does not watch.
fn agent(status: &StatusReply) -> Figure {
    let writer = if status.daemon().is_writer() { &status.name } else { &status.leader };
    let value = if writer.is_empty() { "Unknown".into() } else { writer.clone() };
    Figure { label: "Backup writer", value, detail: format!("this agent: {}", status.role), warns: false }
}

fn voters(status: &StatusReply) -> Figure {
    let label = "Voters serving";
    let voters: Vec<State> =
        status.members.iter().filter(|member| !member.learner).map(|member| State::of(member, status)).collect();
    if voters.is_empty() || voters.contains(&State::Unknown) {
        return Figure { label, value: "Unknown".into(), detail: "not visible from this node".into(), warns: false };
    }
    let up = voters.iter().filter(|state| matches!(state, State::Up | State::Unsupervised)).count();
    let detail = format!("quorum needs {}", quorum::majority(voters.len()));
    Figure {
        label,
        value: format!("{up} of {}", voters.len()),
        detail,
        warns: up < voters.len() && status.pause.is_none(),
    }
}

fn database(status: &StatusReply) -> Figure {
    let label = "Database";
    let Some(Database { bytes, quota_bytes, .. }) = status.database else {
        return Figure { label, value: "Unknown".into(), detail: "not reported by etcd".into(), warns: false };
    };
    let percent = bytes.saturating_mul(100).checked_div(quota_bytes);
    let without_quota = if status.daemon().is_agent() { "on the connected member" } else { "no quota" };
    let detail =
        percent.map_or(without_quota.into(), |used| format!("{used}% of the {} quota", BinaryBytes(quota_bytes)));
    Figure { label, value: BinaryBytes(bytes).to_string(), detail, warns: percent >= Some(90) }
}

/// Lists the members by name, then the reachable nodes that are not members.
fn members<'a>(status: &'a StatusReply, nodes: &'a [Node], names: &'a DisplayNames) -> Vec<MemberRow<'a>> {
    let runs = |node: &Node, member: &Member| {
        node.member.as_ref() == Some(&member.id) || !node.id.is_empty() && member.name.ends_with(&node.id)
    };
    let row = |member: &'a Member| member_row(member, nodes.iter().find(|node| runs(node, member)), status, names);
    let mut rows: Vec<MemberRow<'a>> = status.members.iter().map(row).collect();
    rows.sort_by_key(|row| row.name);

    for node in nodes.iter().filter(|node| !status.members.iter().any(|member| runs(node, member))) {
        if let Some(peer) = node.peer.as_ref().filter(|peer| peer.alive) {
            let name = display_name(node, names);
            let address = &peer.address;
            rows.push(MemberRow { name, is_local: false, state: "reachable", role: "peer", id: "", address });
        }
    }
    rows
}

fn member_row<'a>(
    member: &'a Member,
    node: Option<&'a Node>,
    status: &StatusReply,
    names: &'a DisplayNames,
) -> MemberRow<'a> {
    let state = match (State::of(member, status), node) {
        (State::Unknown, _) if status.daemon().is_agent() => "not monitored",
        // Without etcd's member list, gossip still knows which nodes are reachable.
        (State::Unknown, Some(node)) if !status.down && !node.id.is_empty() => {
            let is_reachable = node.is_local || node.peer.as_ref().is_some_and(|peer| peer.alive);
            if is_reachable { "reachable" } else { State::Unreachable.label() }
        }
        (state, _) => state.label(),
    };
    MemberRow {
        name: node.map_or(&member.name, |node| display_name(node, names)),
        is_local: node.is_some_and(|node| node.is_local),
        state,
        role: crate::status::members::role(member, status),
        id: &member.id,
        address: &member.peer_url,
    }
}

fn display_name<'a>(node: &'a Node, names: &'a DisplayNames) -> &'a str {
    names.get(&node.id).unwrap_or(&node.name)
}

/// Lists the most recent wanted rows of each node, newest first.
fn decisions(observed: &Observed, is_wanted: fn(&Row) -> bool) -> Vec<DecisionRow<'_>> {
    let Observed { timeline, last, .. } = observed;
    let nodes: BTreeSet<&str> = timeline.rows.iter().map(|row| row.name.as_str()).collect();
    let mut rows = Vec::new();
    for node in nodes {
        rows.extend(timeline.select(*last, |row| row.name == node && is_wanted(row)));
    }
    rows.sort_by_key(|row| row.time());

    let rows = rows.into_iter().rev().map(|row| DecisionRow {
        name: &row.name,
        time: row.time().strftime("%F %T").to_string(),
        entry: &row.entry,
        state: row.state,
        result: row.result(),
        repeats: row.repeats(),
    });
    rows.collect()
}
