//! Converts the observations into the values of the page template. Does no I/O.

use super::backups::{self, Backups, Figure};
use super::observe::Observed;
use crate::journal::Entry;
use crate::proto::{Database, Health, Member, StatusReply};
use crate::status::members::State;
use crate::status::{health, render};
use crate::timeline::{Event, Gap, Node};
use e2d_core::base::id::Digest;
use e2d_core::base::quorum;
use indicatif::BinaryBytes;
use serde::Serialize;

#[derive(Debug, Serialize)]
pub(super) struct View<'a> {
    at: String,
    name: &'a str,
    status: &'a StatusReply,
    health: Health,
    /// The problems other than `health`.
    problems: Vec<Health>,
    /// The waits that are not shown as problems.
    waits: Vec<String>,
    advice: Vec<String>,
    voters: Figure,
    database: Figure,
    members: Vec<MemberRow<'a>>,
    backups: Backups<'a>,
    /// Newest first.
    actions: Vec<String>,
    decisions: Vec<DecisionRow<'a>>,
    gaps: &'a [Gap],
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
    /// The action, with snapshot IDs abbreviated.
    act: String,
    /// How many consecutive times the node logged this entry.
    count: usize,
    /// The time of the first of those repeats.
    since: String,
}

pub(super) fn of(observed: &Observed) -> View<'_> {
    let Observed { at, status, nodes, timeline, .. } = observed;
    let mut problems = problems(observed);
    let mut waits = render::waits(status);
    waits.retain(|wait| !problems.iter().any(|problem| wait.ends_with(&problem.message)));
    let health = if problems.is_empty() { health::assess(status, *at) } else { problems.remove(0) };
    View {
        at: at.strftime("%F %T UTC").to_string(),
        name: nodes.first().map_or("", |local| &local.name),
        status,
        advice: render::advice(status, &[]),
        health,
        problems,
        waits,
        voters: voters(status),
        database: database(status.database),
        members: members(status, nodes),
        backups: backups::summarize(observed),
        actions: status.acts.iter().map(|line| crate::status::label::line(line)).collect(),
        decisions: decisions(&timeline.events),
        gaps: &timeline.gaps,
    }
}

/// Lists this node's problems, then those that only the leader sees, such as failing backups.
fn problems(observed: &Observed) -> Vec<Health> {
    let mut problems = health::problems(&observed.status, observed.at);
    for problem in observed.leader.iter().flat_map(|leader| health::problems(leader, observed.at)) {
        if problems.iter().all(|known| known.reason != problem.reason) {
            let message = format!("on the leader: {}", problem.message);
            problems.push(Health { state: health::DEGRADED.into(), message, ..problem });
        }
    }
    problems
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

fn database(database: Option<Database>) -> Figure {
    let label = "Database";
    let Some(Database { bytes, quota_bytes, .. }) = database else {
        return Figure { label, value: "Unknown".into(), detail: "not reported by etcd".into(), warns: false };
    };
    let percent = bytes.saturating_mul(100).checked_div(quota_bytes);
    let detail = percent.map_or("no quota".into(), |used| format!("{used}% of the {} quota", BinaryBytes(quota_bytes)));
    Figure { label, value: BinaryBytes(bytes).to_string(), detail, warns: percent >= Some(90) }
}

/// Lists the members by name, then the reachable nodes that are not members.
fn members<'a>(status: &'a StatusReply, nodes: &'a [Node]) -> Vec<MemberRow<'a>> {
    let runs = |node: &Node, member: &Member| {
        node.member.as_ref() == Some(&member.id) || !node.id.is_empty() && member.name.ends_with(&node.id)
    };
    let row = |member: &'a Member| member_row(member, nodes.iter().find(|node| runs(node, member)), status);
    let mut rows: Vec<MemberRow<'a>> = status.members.iter().map(row).collect();
    rows.sort_by_key(|row| row.name);
    for node in nodes.iter().filter(|node| !status.members.iter().any(|member| runs(node, member))) {
        if let Some(peer) = node.peer.as_ref().filter(|peer| peer.alive) {
            let (name, address) = (&node.name, &peer.address);
            rows.push(MemberRow { name, is_local: false, state: "reachable", role: "peer", id: "", address });
        }
    }
    rows
}

fn member_row<'a>(member: &'a Member, node: Option<&'a Node>, status: &StatusReply) -> MemberRow<'a> {
    let state = match (State::of(member, status), node) {
        // Without etcd's member list, gossip still knows which nodes are reachable.
        (State::Unknown, Some(node)) if !status.down && !node.id.is_empty() => {
            let is_reachable = node.is_local || node.peer.as_ref().is_some_and(|peer| peer.alive);
            if is_reachable { "reachable" } else { State::Unreachable.label() }
        }
        (state, _) => state.label(),
    };
    MemberRow {
        name: node.map_or(&member.name, |node| &node.name),
        is_local: node.is_some_and(|node| node.is_local),
        state,
        role: crate::status::members::role(member, status),
        id: &member.id,
        address: &member.peer_url,
    }
}

/// Folds each node's repeated entries, so that a retry loop does not bury the rest.
fn decisions(events: &[Event]) -> Vec<DecisionRow<'_>> {
    let mut rows: Vec<DecisionRow<'_>> = Vec::new();
    for Event { entry, name, .. } in events.iter().rev() {
        let time = entry.at.strftime("%F %T").to_string();
        match rows.iter_mut().rfind(|row| row.name == name) {
            Some(row) if row.entry.act == entry.act && row.entry.outcome == entry.outcome => {
                row.count += 1;
                row.since = time;
            }
            _ => {
                rows.push(DecisionRow {
                    name,
                    since: time.clone(),
                    time,
                    entry,
                    act: abbreviate(&entry.act),
                    count: 1,
                });
            }
        }
    }
    rows
}

/// Shortens snapshot IDs to the 12 digits of `e2d snapshot list`.
fn abbreviate(text: &str) -> String {
    let words = text.split(' ').map(|word| if word.parse::<Digest>().is_ok() { &word[..12] } else { word });
    words.collect::<Vec<_>>().join(" ")
}
