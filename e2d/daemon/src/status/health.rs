//! Derives healthy, degraded or unavailable from a status reply. Pure.
//!
//! *Unavailable* means that clients cannot read and write through this node, or that its daemon cannot confirm it.
//! *Degraded* means that they can, but redundancy, backups or automatic repair are impaired. A wait degrades a serving
//! node only if it is in [`HARMFUL_WAITS`], so routine waits do not make a health check flap.

use super::code::Code;
use super::members::{State, is_serving};
use super::names::Names;
use super::text::duration;
use super::{certificates, full_disk};
use crate::code::Code as Run;
use crate::proto::{Condition, Health, Member, StatusReply, Store};
use e2d_core::base::code::Code as Core;
use e2d_core::base::quorum;
use jiff::Timestamp;
use std::fmt::Display;
use std::time::Duration;

pub(crate) const HEALTHY: &str = "healthy";
pub(crate) const DEGRADED: &str = "degraded";
pub(crate) const UNAVAILABLE: &str = "unavailable";

/// Age at which a status is reported as stale. The reconciler publishes one at least every second.
pub(super) const STALE_SECONDS: u64 = 5;
/// Age beyond which a status is not trusted, here and by `/healthz` and `/readyz`.
pub(crate) const MAX_AGE: Duration = Duration::from_secs(15);
/// Consecutive failures after which a retried action degrades the node.
const PERSISTENT_FAILURES: u32 = 3;

const WATCH: &str = "e2d status --watch";
const WHY: &str = "e2d why";
const DOCTOR: &str = "e2d doctor  # with the daemon's --config or flags";
const LOG: &str = "journalctl -u e2d";

/// Waits that block backups, drills or member replacement while etcd serves.
const HARMFUL_WAITS: &[Core] = &[
    Core::ClusterIdMismatch,
    Core::DataDirInaccessible,
    Core::DataDiverged,
    Core::DiskCloned,
    Core::EpochConflict,
    Core::InsufficientDiskSpace,
    Core::UpgradeHalted,
    Core::LeaderUnsupervised,
    Core::LineageMismatch,
    Core::LineageMissing,
    Core::NodeDrained,
    Core::OrphanedBackups,
    Core::StoreNotShared,
];

/// Waits that normally end without an operator.
const TRANSIENT_WAITS: &[Core] = &[
    Core::BootstrapPending,
    Core::ChallengePending,
    Core::DataDirPending,
    Core::EpochForming,
    Core::EpochSuperseded,
    Core::EtcdStarting,
    Core::FencingDelay,
    Core::JoinPending,
    Core::LearnerCatchingUp,
    Core::Pausing,
    Core::PeerStatePending,
    Core::RecoveryScheduled,
    Core::RestorePending,
    Core::StorePending,
    Core::StoreStale,
    Core::WaitingForPeer,
    Core::ZonesPending,
];

/// Returns the most severe problem, or a summary if there is none.
pub(crate) fn assess(reply: &StatusReply, now: Timestamp) -> Health {
    problems(reply, now).into_iter().next().unwrap_or_else(|| health(HEALTHY, "", summary(reply), ""))
}

/// Lists all problems, the most severe first.
pub(crate) fn problems(reply: &StatusReply, now: Timestamp) -> Vec<Health> {
    let mut found: Vec<Health> = daemon(reply).into_iter().chain(alarms(reply)).chain(outage(reply)).collect();
    found.extend(
        reply
            .waiting
            .iter()
            .filter(|wait| has_code(wait, HARMFUL_WAITS))
            .map(|wait| from_condition(DEGRADED, wait, reply)),
    );
    // A rejected certificate comes before the unhealthy member that it explains.
    let (rejected, degraded): (Vec<_>, Vec<_>) =
        reply.degraded.iter().partition(|condition| has_code(condition, &[Run::PeerCertificateRejected]));
    found.extend(rejected.into_iter().map(|condition| from_condition(DEGRADED, condition, reply)));
    found.extend(membership(reply));
    found.extend(reply.store.iter().flat_map(backups));
    found.extend(degraded.into_iter().map(|condition| from_condition(DEGRADED, condition, reply)));
    for failure in reply.failures.iter().filter(|failure| failure.retrying && failure.count >= PERSISTENT_FAILURES) {
        let message = format!("{} consecutive failures; last error: {}", failure.count, failure.message);
        found.push(health(DEGRADED, &failure.reason, message, WHY));
    }
    found.extend(certificates::problems(&reply.certificates, now));
    found.extend(reply.hold.iter().map(|hold| {
        let message = format!("automatic actions are suspended for {}: {}", duration(hold.seconds), hold.reason);
        health(DEGRADED, Core::HoldActive, message, "e2d release")
    }));
    found.sort_by_key(|problem| problem.state != UNAVAILABLE);
    found
}

fn health(state: &str, reason: impl Display, message: impl Into<String>, next: &str) -> Health {
    Health { state: state.to_owned(), reason: format!("{reason}"), message: message.into(), next: next.to_owned() }
}

fn from_condition(state: &str, condition: &Condition, reply: &StatusReply) -> Health {
    health(state, &condition.reason, &condition.message, next_command(condition, reply))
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
    (age >= STALE_SECONDS).then(|| health(state, Code::DaemonStalled, stalled(age), LOG))
}

pub(super) fn stalled(age: u64) -> String {
    format!("this status is {age} s old: the daemon is blocked, possibly by a slow disk")
}

fn alarms(reply: &StatusReply) -> impl Iterator<Item = Health> {
    reply.alarms.iter().map(|alarm| {
        let (code, cause) = match alarm.as_str() {
            "NOSPACE" if reply.waiting.iter().any(|wait| has_code(wait, &[Core::QuotaExceeded])) => {
                (Core::QuotaExceeded.to_string(), "delete keys or raise the quota")
            }
            "NOSPACE" => (Run::NoSpaceAlarm.to_string(), "a database reached its quota"),
            _ => (Core::CorruptAlarm.to_string(), "the members' data differs"),
        };
        let next = if reply.role == "leader" { WHY } else { "e2d status  # on the leader" };
        health(UNAVAILABLE, code, format!("etcd raised the {alarm} alarm and rejects writes: {cause}"), next)
    })
}

/// Explains why this node does not serve clients.
fn outage(reply: &StatusReply) -> Option<Health> {
    if reply.stopping {
        return Some(health(UNAVAILABLE, Core::ShuttingDown, "e2d is shutting down", ""));
    }
    if reply.serves && reply.etcd == "open" {
        return None;
    }
    if is_spare(reply) {
        let message = "this node is a spare, and no reachable member is serving";
        let lost = || health(UNAVAILABLE, Core::QuorumLost, message, "e2d status  # on a member");
        return (serving_peers(reply) == 0).then(lost);
    }
    let degraded = |code: Run| reply.degraded.iter().find(|condition| has_code(condition, &[code]));
    // A joining member that its peers reject crash-loops.
    let rejected = degraded(Run::PeerCertificateRejected).filter(|_| !full_disk::is_cause(reply));
    if let Some(cause) = rejected.or(degraded(Run::EtcdCrashLoop)).or(reply.waiting.first()) {
        return Some(from_condition(UNAVAILABLE, cause, reply));
    }
    // There is no wait with a reason code: an action is in progress, or the daemon predates reason codes.
    if reply.acts.is_empty() && reply.lineage.as_ref().is_some_and(|lineage| lineage.state == "paused") {
        return Some(health(UNAVAILABLE, Core::Paused, "the cluster is paused", "e2d resume"));
    }
    let state = match reply.etcd.as_str() {
        "open" => "etcd fails linearizable reads",
        "gated" => "etcd is closed to clients",
        _ => "etcd is not running",
    };
    let detail = reply
        .waits
        .first()
        .or(reply.acts.first())
        .map(|line| format!("; {}", super::label::line(line)))
        .unwrap_or_default();
    Some(health(UNAVAILABLE, Code::EtcdNotServing, format!("{state}{detail}"), WATCH))
}

fn membership(reply: &StatusReply) -> Vec<Health> {
    let voters = || reply.members.iter().filter(|member| member.started && !member.learner);
    let problem = |member: &Member| {
        let remote = "e2d status  # on that member's node";
        let (code, what, next) = match State::of(member, reply) {
            State::Diverged => (Core::DataDiverged.to_string(), "has diverged from the majority", WHY),
            State::Unreachable => (Core::MemberUnreachable.to_string(), "is unreachable", remote),
            State::NotServing => (Core::MemberUnhealthy.to_string(), "is not serving", remote),
            State::Unsupervised => (Code::MemberUnsupervised.to_string(), "is up, but its e2d is unreachable", remote),
            State::Up | State::NotStarted | State::Unknown => return None,
        };
        let message = format!("member {} ({}) {what}", member.id, member.peer_url);
        Some(health(DEGRADED, code, Names::of(reply).apply(&message), next))
    };
    let (mut found, count) = if is_spare(reply) {
        (Vec::new(), serving_peers(reply))
    } else if reply.serves && reply.etcd == "open" {
        (voters().filter_map(problem).collect(), voters().count())
    } else {
        return Vec::new();
    };
    let wanted = reply.members_wanted as usize;
    if (1..wanted).contains(&count) {
        let is_drained = reply.waiting.iter().any(|wait| has_code(wait, &[Core::NodeDrained]));
        let is_joining = !is_drained && (is_spare(reply) || reply.members.len() > count);
        let remedy = if is_joining { "a replacement is pending" } else { "start a replacement node" };
        let message = format!("the cluster has {count} of {wanted} voting members; {remedy}");
        found.push(health(DEGRADED, Code::MembersMissing, message, WATCH));
    }
    found
}

fn backups(store: &Store) -> Vec<Health> {
    let mut found = Vec::new();
    if !store.trouble.is_empty() {
        let reason = if store.reason.is_empty() { Core::StoreUnreachable.to_string() } else { store.reason.clone() };
        found.push(health(DEGRADED, reason, &store.trouble, DOCTOR));
    }
    if !store.not_recorded.is_empty() {
        let message = format!("deltas are not being written: {}", store.not_recorded);
        found.push(health(DEGRADED, Code::DeltasStalled, message, "e2d snapshot save"));
    }
    if let Some(drill) = store.drill.as_ref().filter(|drill| !drill.fault.is_empty()) {
        let message = format!("the restore drill of revision {} failed: {}", drill.revision, drill.fault);
        found.push(health(DEGRADED, Run::BackupUnrestorable, message, "e2d snapshot verify --drill"));
    }
    found
}

/// Chooses the command to run for a wait or a degraded condition. None of them discards data.
fn next_command(condition: &Condition, reply: &StatusReply) -> &'static str {
    let core = |codes: &[Core]| has_code(condition, codes);
    let run = |codes: &[Run]| has_code(condition, codes);
    let no_quorum = core(&[Core::QuorumLost, Core::QuorumPending, Core::MemberLossUnconfirmed]);
    let rules = [
        ((run(&[Run::EtcdCrashLoop]) || core(&[Core::RetryBackoff])) && full_disk::is_cause(reply), full_disk::NEXT),
        (no_quorum && can_recover(reply), "e2d recover  # dry run; first try to restart the unreachable nodes"),
        (
            reply.recovery.is_some() && core(&[Core::DataCorrupt, Core::DiskMoved, Core::DiskRolledBack]),
            "e2d recover  # dry run",
        ),
        (no_quorum || core(&[Core::NotEnoughNodes, Core::PeerHasData]), "e2d status  # on the other nodes"),
        (
            has_code(condition, &[Code::RestoreAbandoned]) || core(&[Core::FencedWithWrites]),
            "e2d recover --quarantine  # dry run",
        ),
        (core(TRANSIENT_WAITS), WATCH),
        (core(&[Core::NodeDrained]), "e2d drain --undo --yes"),
        (core(&[Core::Paused]), "e2d resume"),
        (core(&[Core::HoldActive]), "e2d release"),
        (core(&[Core::LeaderUnsupervised]), "systemctl status e2d  # on the leader"),
        (core(&[Core::ImportRequired]), "e2d snapshot import --help"),
        (core(&[Core::EtcdAuthEnabled, Core::AuthCredentialsMissing]), "e2d run --help  # see --etcd-password-file"),
        (core(&[Core::AuthRollback]), "e2d restore --cluster --allow-auth-rollback  # dry run"),
        (core(&[Core::NoSnapshot, Core::OrphanedBackups, Core::LineageNotFound]), "e2d snapshot list"),
        (core(&[Core::SnapshotDamaged, Core::SnapshotUnreadable, Core::SnapshotNotFound]), "e2d snapshot list"),
        (core(&[Core::StoreUnreachable, Core::StoreAccessDenied, Core::StoreInvalid, Core::StoreNotShared]), DOCTOR),
        (run(&[Run::LifecycleRuleDangerous, Run::LifecycleRulesUnreadable]), DOCTOR),
        (run(&[Run::DiscoveryFailed, Run::LifecycleHookFailed]), DOCTOR),
        (run(&[Run::PeerCertificateRejected]), "e2d doctor  # on each node, with the daemon's --config or flags"),
        (run(&[Run::DataDiskMissing]), "lsblk"),
        (run(&[Run::EtcdCrashLoop]) || has_code(condition, &[Code::DaemonStalled]), LOG),
        (has_code(condition, &[Code::SocketAccessDenied]), "sudo e2d status"),
        (reply.down, "systemctl status e2d"),
    ];
    rules.into_iter().find_map(|(applies, command)| applies.then_some(command)).unwrap_or(WHY)
}

/// Whether recovery is an option: there is a backup store, and too few members are reachable for a quorum.
fn can_recover(reply: &StatusReply) -> bool {
    let others = reply.peers.iter().filter(|peer| peer.alive && peer.phase != "empty").count();
    let voters = reply.members.iter().filter(|member| !member.learner).count();
    reply.store.is_some() && !quorum::reached(others + usize::from(reply.phase != "empty"), voters)
}

#[cfg(test)]
pub(super) mod tests;
