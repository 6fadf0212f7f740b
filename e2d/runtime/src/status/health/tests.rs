//! Health of each kind of node, as a table of changes to a healthy leader's status.

use super::*;
use crate::proto::{Certificate, Drill, Failure, Hold, Lineage, Peer};
use crate::status::convert::condition;

const WATCH: &str = "e2d status --watch";
const LOG: &str = "journalctl -u e2d";

/// The leader of a healthy three-node cluster.
pub(crate) fn leader() -> StatusReply {
    let member = |n: u8| Member {
        id: format!("{n:016x}"),
        name: format!("etcd-{n:016x}"),
        peer_url: format!("https://10.0.0.{n}:2380"),
        started: true,
        present: Some(true),
        ..Member::default()
    };
    StatusReply {
        name: member(1).name,
        phase: "member".into(),
        etcd: "open".into(),
        role: "leader".into(),
        serves: true,
        members: [1, 2, 3].map(member).into(),
        members_wanted: 3,
        peers: [2, 3].map(peer).into(),
        store: Some(Store { verified: 1, ..Store::default() }),
        ..StatusReply::default()
    }
}

fn peer(n: u8) -> Peer {
    let (node, phase, etcd) = (format!("{n:016x}"), "member".into(), "open".into());
    Peer { node, phase, etcd, alive: true, serves: Some(true), ..Peer::default() }
}

/// Applies one change to `reply`, given as `name` or `name=value`.
fn apply(reply: &mut StatusReply, change: &str) {
    let store = reply.store.as_mut().unwrap();
    let certificate = |days: i64| Certificate { not_after_seconds: days * 86_400, ..Certificate::default() };
    let failure = |count, retrying| Failure { reason: "SnapshotFailed".into(), count, retrying, ..Failure::default() };
    match change.split_once('=').unwrap_or((change, "")) {
        ("wait", code) => reply.waiting.push(condition(code, "detail")),
        ("condition", code) => reply.degraded.push(condition(code, "detail")),
        ("alarm", alarm) => reply.alarms.push(alarm.into()),
        ("age", seconds) => reply.age_seconds = seconds.parse().unwrap(),
        ("cert-days", days) => reply.certificates.push(certificate(days.parse().unwrap())),
        ("cert-early", _) => reply.certificates.push(Certificate { not_before_seconds: 1, ..certificate(365) }),
        ("retrying", count) => reply.failures.push(failure(count.parse().unwrap(), true)),
        ("failed-earlier", _) => reply.failures.push(failure(9, false)),
        ("store-error", code) => (store.trouble, store.reason) = ("detail".into(), code.into()),
        ("no-deltas", _) => store.not_recorded = "detail".into(),
        ("drill", fault) => store.drill = Some(Drill { fault: fault.into(), ..Drill::default() }),
        ("no-store", _) => reply.store = None,
        ("held", _) => reply.hold = Some(Hold::default()),
        ("no-reads", _) => reply.serves = false,
        ("gated", _) => reply.etcd = "gated".into(),
        ("stopping", _) => reply.stopping = true,
        ("down", _) => (reply.down, reply.serves) = (true, false),
        ("paused", _) => reply.lineage = Some(Lineage { state: "paused".into(), ..Lineage::default() }),
        ("no-raft-contact", _) => reply.members[2].present = Some(false),
        ("diverged", _) => reply.members[2].in_doubt = true,
        ("peer-learner", _) => reply.members[2].learner = true,
        ("peer-without-e2d", _) => reply.members[2].name = "legacy-3".into(),
        ("peer-removed", _) => reply.members.truncate(2),
        ("peer-dead", _) => reply.peers[1].alive = false,
        ("peer-no-reads", _) => reply.peers[1].serves = Some(false),
        ("alone", _) => reply.peers.clear(),
        ("follower", _) => {
            reply.role = "follower".into();
            reply.members.iter_mut().for_each(|member| member.present = None);
        }
        ("spare", _) => {
            (reply.serves, reply.peers) = (false, [1, 2, 3].map(peer).into());
            reply.waiting.push(condition(Core::ClusterFull, "detail"));
        }
        ("older-daemon", _) => {
            reply.members_wanted = 0;
            reply.peers.iter_mut().for_each(|peer| peer.serves = None);
        }
        _ => panic!("unknown change {change}"),
    }
}

fn assess_after(changes: &str) -> Health {
    let mut reply = leader();
    changes.split_whitespace().for_each(|change| apply(&mut reply, change));
    assess(&reply, Timestamp::UNIX_EPOCH)
}

fn check(state: &str, table: &[(&str, &str, &str)]) {
    for &(changes, reason, next) in table {
        let found = assess_after(changes);
        let command = found.next.split("  #").next().unwrap();
        assert_eq!((found.state.as_str(), found.reason.as_str(), command), (state, reason, next), "{changes}");
        assert!(!found.message.is_empty(), "{changes}");
    }
}

#[test]
fn routine_states_are_healthy() {
    let table = [
        "",
        "follower",
        "spare",
        "no-store",
        "older-daemon",
        "older-daemon follower",
        "age=4 cert-days=8 drill=",
        "wait=StoreStale wait=MemberListStale wait=DrillPostponed wait=DefragBlocked wait=DefragSlow",
        "retrying=2 wait=RetryBackoff",
        "failed-earlier",
        // A leader that was just elected.
        "no-raft-contact",
        "peer-without-e2d",
        "peer-without-e2d follower",
    ];
    check(HEALTHY, &table.map(|changes| (changes, "", "")));
    assert_eq!(assess_after("follower").message, "etcd is serving; 3 of 3 members are up");
    assert!(assess_after("no-store").message.ends_with("no backup store is configured"));
    assert!(assess_after("older-daemon").message.contains("alarms not checked"));
}

#[test]
fn impaired_redundancy_backups_or_repair_are_degraded() {
    let table = [
        ("peer-dead no-raft-contact", "MemberUnreachable", "e2d status"),
        ("peer-dead follower", "MemberUnreachable", "e2d status"),
        ("peer-dead follower older-daemon", "MemberUnreachable", "e2d status"),
        ("peer-dead follower held store-error", "MemberUnreachable", "e2d status"),
        ("peer-without-e2d no-raft-contact", "MemberUnreachable", "e2d status"),
        ("peer-dead", "MemberUnsupervised", "e2d status"),
        ("peer-dead follower wait=LeaderUnsupervised", "LeaderUnsupervised", "systemctl status e2d"),
        ("peer-no-reads follower", "MemberUnhealthy", "e2d status"),
        ("no-raft-contact older-daemon", "MemberUnhealthy", "e2d status"),
        ("peer-removed", "MembersMissing", WATCH),
        ("peer-learner peer-no-reads", "MembersMissing", WATCH),
        ("spare peer-dead", "MembersMissing", WATCH),
        ("diverged", "DataDiverged", WHY),
        ("store-error=StoreAccessDenied no-deltas", "StoreAccessDenied", "e2d doctor"),
        ("store-error older-daemon", "StoreUnreachable", "e2d doctor"),
        ("wait=LineageMismatch", "LineageMismatch", WHY),
        ("no-deltas", "DeltasStalled", "e2d snapshot save"),
        ("drill=mismatch", "BackupUnrestorable", "e2d snapshot verify --drill"),
        ("retrying=3", "SnapshotFailed", WHY),
        ("condition=DiscoveryFailed", "DiscoveryFailed", "e2d doctor"),
        ("peer-no-reads follower condition=PeerCertificateRejected", "PeerCertificateRejected", "e2d doctor"),
        ("cert-days=6", "CertificateExpiring", "e2d pki renew"),
        ("cert-days=-1", "CertificateExpired", "e2d pki renew"),
        ("cert-early", "CertificateNotYetValid", "e2d pki renew"),
        ("held", "HoldActive", "e2d release"),
        ("age=5", "DaemonStalled", LOG),
    ];
    check(DEGRADED, &table);
    assert!(assess_after("spare peer-dead").message.ends_with("a replacement is pending"));
    let mut drained = leader();
    for change in ["spare", "peer-dead", "wait=NodeDrained"] {
        apply(&mut drained, change);
    }
    let found = problems(&drained, Timestamp::UNIX_EPOCH);
    assert_eq!(found[0].reason, "NodeDrained");
    assert!(found[1].message.ends_with("start a replacement node"), "{found:?}");
}

#[test]
fn node_that_cannot_serve_clients_is_unavailable() {
    let table = [
        ("no-reads wait=QuorumLost alone", "QuorumLost", "e2d recover"),
        ("no-reads wait=QuorumLost alone no-store", "QuorumLost", "e2d status"),
        ("no-reads wait=QuorumLost peer-dead age=5", "QuorumLost", "e2d status"),
        ("spare alone", "QuorumLost", "e2d status"),
        ("no-reads wait=LearnerCatchingUp", "LearnerCatchingUp", WATCH),
        ("no-reads paused wait=Paused", "Paused", "e2d resume"),
        ("no-reads paused older-daemon", "Paused", "e2d resume"),
        ("no-reads older-daemon", "EtcdNotServing", WATCH),
        ("no-reads wait=RetryBackoff condition=EtcdCrashLoop", "EtcdCrashLoop", LOG),
        ("no-reads wait=StoreUnreachable store-error", "StoreUnreachable", "e2d doctor"),
        ("no-reads wait=EtcdStarting condition=PeerCertificateRejected", "PeerCertificateRejected", "e2d doctor"),
        ("gated", "EtcdNotServing", WATCH),
        ("gated wait=RestorePending", "RestorePending", WATCH),
        ("alarm=NOSPACE wait=QuotaExceeded", "QuotaExceeded", WHY),
        ("alarm=NOSPACE follower", "NoSpaceAlarm", "e2d status"),
        ("alarm=CORRUPT no-reads", "CorruptAlarm", WHY),
        ("stopping", "ShuttingDown", ""),
        ("down wait=DaemonDown", "DaemonDown", "systemctl status e2d"),
        ("age=15", "DaemonStalled", LOG),
    ];
    check(UNAVAILABLE, &table);
}

#[test]
fn differing_backup_settings_hide_no_other_problem() {
    let mut reply = leader();
    apply(&mut reply, "condition=BackupSettingsDiffer");
    apply(&mut reply, "condition=ReplicaFailed");

    let reasons: Vec<_> = problems(&reply, Timestamp::UNIX_EPOCH).into_iter().map(|problem| problem.reason).collect();

    assert_eq!(reasons, ["ReplicaFailed", "BackupSettingsDiffer"]);
}

#[test]
fn the_replica_is_not_blamed_for_a_failure_of_the_primary_store() {
    let found = assess_after("condition=ReplicaFailed condition=WriterLeaseFailed");

    assert_eq!(found.reason, "WriterLeaseFailed");
}

#[test]
fn only_commands_for_this_node_get_its_flags() {
    assert_eq!(select_node("e2d resume", " --data-dir=d"), "e2d resume --data-dir=d");
    assert_eq!(select_node("e2d recover  # dry run", " --data-dir=d"), "e2d recover --data-dir=d  # dry run");

    for other in ["", "journalctl -u e2d", "e2d pki renew", "e2d status  # on the leader"] {
        assert_eq!(select_node(other, " --data-dir=d"), other);
    }
}
