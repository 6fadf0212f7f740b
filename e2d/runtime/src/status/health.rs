//! Derives healthy, degraded or unavailable from a status reply. Pure.
//!
//! *Unavailable* means that clients cannot read and write through this node, or that its daemon cannot confirm it.
//! *Degraded* means that they can, but redundancy, backups or automatic repair are impaired. A wait degrades a serving
//! node only if its row in `codes.toml` sets `degrades`, so routine waits do not make a health check flap.

use super::code::Code;
use super::members::{State, is_serving};
use super::names::Names;
use super::text::duration;
use super::{certificates, full_disk};
use crate::code::Code as Run;
use crate::code::remedy;
use crate::proto::conventions::DaemonStatus as _;
use crate::proto::{Condition, Health, Member, StatusReply, Store};
use e2d_agent::Code as Agent;
use e2d_core::base::code::Code as Core;
use e2d_core::base::quorum;
use jiff::Timestamp;
use std::fmt::Display;

pub(crate) use crate::status::metrics::MAX_AGE;

pub const HEALTHY: &str = "healthy";
pub const DEGRADED: &str = "degraded";
pub(crate) const UNAVAILABLE: &str = "unavailable";

/// Age at which a status is reported as stale. The reconciler publishes one at least every second.
pub(super) const STALE_SECONDS: u64 = 5;
/// Consecutive failures after which a retried action degrades the node.
const PERSISTENT_FAILURES: u32 = 3;

/// The next command for a code whose row names none.
const WHY: &str = "e2d why";

/// Returns the most severe problem, or a summary if there is none.
pub fn assess(reply: &StatusReply, now: Timestamp) -> Health {
    let healthy = || Health { state: HEALTHY.to_owned(), message: summary(reply), ..Health::default() };
    problems(reply, now).into_iter().next().unwrap_or_else(healthy)
}

/// Lists all problems in a node's status; none if it is healthy.
///
/// Those that make the node unavailable come first. The sort is stable, so they otherwise rank in the order in which
/// they are added here.
pub(crate) fn problems(reply: &StatusReply, now: Timestamp) -> Vec<Health> {
    let mut problems: Vec<Health> = daemon(reply).into_iter().chain(alarms(reply)).chain(outage(reply)).collect();
    let degrading_waits = reply.waiting.iter().filter(|wait| remedy::of(&wait.reason).is_some_and(|row| row.degrades));
    problems.extend(degrading_waits.map(|wait| from_condition(DEGRADED, wait, reply)));

    // A rejected certificate comes before the unhealthy member that it explains.
    let (rejected, degraded): (Vec<_>, Vec<_>) =
        reply.degraded.iter().partition(|condition| has_code(condition, &[Run::PeerCertificateRejected]));
    problems.extend(rejected.into_iter().map(|condition| from_condition(DEGRADED, condition, reply)));
    problems.extend(membership(reply));
    problems.extend(reply.store.iter().flat_map(backups));
    problems.extend(degraded.into_iter().map(|condition| from_condition(DEGRADED, condition, reply)));

    let persistent = reply.failures.iter().filter(|failure| failure.retrying && failure.count >= PERSISTENT_FAILURES);
    for failure in persistent {
        let message = format!("{} consecutive failures; last error: {}", failure.count, failure.message);
        problems.push(health(DEGRADED, &failure.reason, message));
    }

    for problem in certificates::problems(&reply.certificates, now) {
        // e2d did not issue an agent's certificates, so it knows no command that renews them.
        problems.push(if reply.daemon().is_agent() { with_next(problem, "") } else { problem });
    }
    problems.extend(reply.hold.iter().map(|hold| {
        let message = format!("automatic actions are suspended for {}: {}", duration(hold.seconds), hold.reason);
        health(DEGRADED, Core::HoldActive, message)
    }));

    // The replica is a copy of the primary store, so it also fails if the agent cannot access that.
    let has_lease_failed = reply.degraded.iter().any(|condition| has_code(condition, &[Agent::WriterLeaseFailed]));
    let is_consequence = |problem: &Health| has_lease_failed && problem.reason == Run::ReplicaFailed.to_string();

    // Settings differ during any rolling change, and a larger disk takes one. Callers may tolerate those problems, so
    // they must not hide another.
    let tolerable = [Run::BackupSettingsDiffer.to_string(), Core::InsufficientDiskSpace.to_string()];

    // A node's backups wait for many causes, which say more than the wait does.
    let waits = [Agent::BackupPending.to_string(), Code::CopyCheckPending.to_string()];
    let is_backup_wait = |problem: &Health| !reply.daemon().is_agent() && waits.contains(&problem.reason);

    problems.sort_by_key(|problem| {
        let is_symptom = is_consequence(problem) || is_backup_wait(problem);
        (problem.state != UNAVAILABLE, tolerable.contains(&problem.reason), is_symptom)
    });
    problems
}

/// Returns a problem with the next command of its code.
fn health(state: &str, reason: impl Display, message: impl Into<String>) -> Health {
    let reason = format!("{reason}");
    let next = listed_next(&reason).unwrap_or(WHY).to_owned();
    Health { state: state.to_owned(), reason, message: message.into(), next }
}

/// Adds `flags`, which select the local node and each start with a space, to a suggested command. Leaves the commands
/// that are meant for another node, or that do not take these flags.
pub fn select_node(next: &str, flags: &str) -> String {
    let (command, comment) = next.split_at(next.find("  # ").unwrap_or(next.len()));
    let subcommand = command.trim_start_matches("sudo ").strip_prefix("e2d ").and_then(|rest| rest.split(' ').next());

    let takes_flags = !matches!(subcommand, None | Some("doctor" | "pki" | "run"));
    let is_for_another_node = comment.starts_with("  # on ");
    if takes_flags && !is_for_another_node { format!("{command}{flags}{comment}") } else { next.to_owned() }
}

fn with_next(problem: Health, next: &str) -> Health {
    Health { next: next.to_owned(), ..problem }
}

fn listed_next(reason: &str) -> Option<&'static str> {
    remedy::of(reason)?.next.as_deref()
}

fn from_condition(state: &str, condition: &Condition, reply: &StatusReply) -> Health {
    with_next(health(state, &condition.reason, &condition.message), next_command(condition, reply))
}

fn has_code(condition: &Condition, codes: &[impl Display]) -> bool {
    codes.iter().any(|code| code.to_string() == condition.reason)
}

/// Returns whether this node is a spare: the cluster has all its members, or the node was drained.
fn is_spare(reply: &StatusReply) -> bool {
    reply.waiting.iter().any(|wait| has_code(wait, &[Core::ClusterFull, Core::NodeDrained]))
}

fn serving_peers(reply: &StatusReply) -> usize {
    reply.peers.iter().filter(|peer| is_serving(peer)).count()
}

fn summary(reply: &StatusReply) -> String {
    if reply.daemon().is_agent() {
        let writer = if reply.daemon().is_writer() { "this agent" } else { &reply.leader };
        return format!("the backups are current; {writer} writes them");
    }

    let node = if is_spare(reply) {
        format!("this node is a spare; {} members are up", serving_peers(reply))
    } else {
        let up = reply.members.iter().filter(|member| State::of(member, reply) == State::Up).count();
        format!("etcd is serving; {up} of {} members are up", reply.members.len())
    };
    let backups = match &reply.store {
        None => "; no backup store is configured",
        Some(store) if store.verified == 0 => "; no verified snapshot seen yet",
        Some(_) => "",
    };
    let unchecked = if reply.members_wanted == 0 { " (older daemon: alarms not checked)" } else { "" };
    format!("{node}{backups}{unchecked}")
}

fn daemon(reply: &StatusReply) -> Option<Health> {
    let age = reply.age_seconds;
    let state = if age >= MAX_AGE.as_secs() { UNAVAILABLE } else { DEGRADED };
    (age >= STALE_SECONDS).then(|| health(state, Code::DaemonStalled, stalled(age)))
}

pub(super) fn stalled(age: u64) -> String {
    format!("this status is {age} s old: the daemon is blocked, possibly by a slow disk")
}

fn alarms(reply: &StatusReply) -> impl Iterator<Item = Health> {
    reply.alarms.iter().map(|alarm| {
        // An agent repairs nothing, and its backups continue.
        if reply.daemon().is_agent() && alarm == "NOSPACE" {
            return health(DEGRADED, Run::SourceFull, "etcd raised the NOSPACE alarm and rejects writes");
        }

        let (code, cause) = match alarm.as_str() {
            "NOSPACE" if reply.waiting.iter().any(|wait| has_code(wait, &[Core::QuotaExceeded])) => {
                (Core::QuotaExceeded.to_string(), "delete keys or raise the quota")
            }
            "NOSPACE" => (Run::NoSpaceAlarm.to_string(), "a database reached its quota"),
            _ => (Core::CorruptAlarm.to_string(), "the members' data differs"),
        };
        let next = if reply.role == "leader" { WHY } else { "e2d status  # on the leader" };
        with_next(health(UNAVAILABLE, code, format!("etcd raised the {alarm} alarm and rejects writes: {cause}")), next)
    })
}

/// Explains why this node does not serve clients, with the most specific cause that is known.
///
/// Returns `None` if it does serve, or if it is a spare (a standby node without etcd) and some member serves.
pub(super) fn outage(reply: &StatusReply) -> Option<Health> {
    if reply.stopping {
        return Some(with_next(health(UNAVAILABLE, Core::ShuttingDown, "e2d is shutting down"), ""));
    }
    if reply.serves && reply.etcd == "open" {
        return None;
    }

    if is_spare(reply) {
        if serving_peers(reply) > 0 {
            return None;
        }
        let message = "this node is a spare, and no reachable member is serving";
        return Some(with_next(health(UNAVAILABLE, Core::QuorumLost, message), "e2d status  # on a member"));
    }

    let degraded = |code: Run| reply.degraded.iter().find(|condition| has_code(condition, &[code]));
    // A joining member that its peers reject crash-loops, so the rejection is the root cause, unless the disk is full.
    let rejected = if full_disk::is_cause(reply) { None } else { degraded(Run::PeerCertificateRejected) };
    let local_cause = degraded(Run::AddressLost).or(rejected).or(degraded(Run::EtcdCrashLoop));
    if let Some(cause) = local_cause.or(reply.waiting.first()) {
        return Some(from_condition(UNAVAILABLE, cause, reply));
    }

    // There is no wait with a reason code: an action is in progress, or the daemon predates reason codes.
    let is_paused = reply.lineage.as_ref().is_some_and(|lineage| lineage.state == "paused");
    if is_paused && reply.acts.is_empty() {
        return Some(health(UNAVAILABLE, Core::Paused, "the cluster is paused"));
    }

    let state = match reply.etcd.as_str() {
        "open" => "etcd fails linearizable reads",
        "gated" => "etcd is closed to clients",
        _ => "etcd is not running",
    };
    let detail = match reply.waits.first().or(reply.acts.first()) {
        Some(line) => format!("; {}", super::label::line(line)),
        None => String::new(),
    };
    Some(health(UNAVAILABLE, Code::EtcdNotServing, format!("{state}{detail}")))
}

/// Lists a problem for each unhealthy voter, and one if the cluster has fewer voters than configured.
///
/// A spare (a standby node without etcd) can only count the peers that serve. A member that is not serving reports
/// nothing here, because its outage is reported separately.
fn membership(reply: &StatusReply) -> Vec<Health> {
    let voters = || reply.members.iter().filter(|member| member.started && !member.learner);
    let problem = |member: &Member| {
        let (code, what) = match State::of(member, reply) {
            State::Diverged => (Core::DataDiverged.to_string(), "has diverged from the majority"),
            State::Unreachable => (Core::MemberUnreachable.to_string(), "is unreachable"),
            State::NotServing => (Core::MemberUnhealthy.to_string(), "is not serving"),
            State::Unsupervised => (Code::MemberUnsupervised.to_string(), "is up, but its e2d is unreachable"),
            State::Up | State::NotStarted | State::Unknown => return None,
        };
        let message = format!("member {} ({}) {what}", member.id, member.peer_url);
        Some(health(DEGRADED, code, Names::of(reply).apply(&message)))
    };

    let (mut problems, count) = if is_spare(reply) {
        (Vec::new(), serving_peers(reply))
    } else if reply.serves && reply.etcd == "open" {
        (voters().filter_map(problem).collect(), voters().count())
    } else {
        return Vec::new();
    };

    let wanted = reply.members_wanted as usize;
    // A count of zero is an outage, not a degraded cluster.
    let lacks_voters = (1..wanted).contains(&count);
    if lacks_voters {
        let is_drained = reply.waiting.iter().any(|wait| has_code(wait, &[Core::NodeDrained]));
        // The replacement is this spare, unless it was drained, or a member that is a learner or has not started.
        let is_joining = !is_drained && (is_spare(reply) || reply.members.len() > count);
        let step = if is_joining { "a replacement is pending" } else { "start a replacement node" };
        let message = format!("the cluster has {count} of {wanted} voting members; {step}");
        problems.push(health(DEGRADED, Code::MembersMissing, message));
    }
    problems
}

fn backups(store: &Store) -> Vec<Health> {
    let mut found = Vec::new();
    if !store.trouble.is_empty() {
        let reason = if store.reason.is_empty() { Core::StoreUnreachable.to_string() } else { store.reason.clone() };
        found.push(health(DEGRADED, reason, &store.trouble));
    }
    if !store.not_recorded.is_empty() {
        let message = format!("deltas are not being written: {}", store.not_recorded);
        found.push(health(DEGRADED, Code::DeltasStalled, message));
    }
    if let Some(drill) = store.drill.as_ref().filter(|drill| !drill.fault.is_empty()) {
        let message = format!("the restore drill of revision {} failed: {}", drill.revision, drill.fault);
        found.push(health(DEGRADED, Run::BackupUnrestorable, message));
    }
    found
}

/// Chooses the command to run for a wait or a degraded condition. None of them discards data.
fn next_command(condition: &Condition, reply: &StatusReply) -> &'static str {
    let core = |codes: &[Core]| has_code(condition, codes);
    let is_failing = has_code(condition, &[Run::EtcdCrashLoop]) || core(&[Core::RetryBackoff]);
    if is_failing && full_disk::is_cause(reply) {
        full_disk::NEXT
    } else if core(&[Core::QuorumLost, Core::QuorumPending, Core::MemberLossUnconfirmed]) && can_recover(reply) {
        "e2d recover  # dry run; first try to restart the unreachable nodes"
    } else if core(&[Core::DataCorrupt, Core::DiskMoved, Core::DiskRolledBack]) && reply.recovery.is_some() {
        "e2d recover  # dry run"
    } else if reply.down && reply.daemon().is_agent() {
        "systemctl status e2d-agent  # or check its Pod"
    } else {
        listed_next(&condition.reason).unwrap_or(if reply.down { "systemctl status e2d" } else { WHY })
    }
}

/// Whether recovery is an option: there is a backup store, and too few members are reachable for a quorum.
fn can_recover(reply: &StatusReply) -> bool {
    let others = reply.peers.iter().filter(|peer| peer.alive && peer.phase != "empty").count();
    let voters = reply.members.iter().filter(|member| !member.learner).count();
    reply.store.is_some() && !quorum::reached(others + usize::from(reply.phase != "empty"), voters)
}

#[cfg(test)]
pub(crate) mod tests;
