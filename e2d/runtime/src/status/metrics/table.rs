//! Metric definitions, and the reference page generated from them.

use std::fmt::Write as _;

/// The Prometheus metric type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Gauge,
    /// Resets to zero whenever the process starts.
    Counter,
}

/// The definition of a metric.
#[derive(Clone, Copy, Debug)]
pub struct Metric {
    pub name: &'static str,
    pub kind: Kind,
    /// The label names, in order.
    pub labels: &'static [&'static str],
    /// What the metric measures, and when it is absent.
    pub help: &'static str,
}

const fn gauge(name: &'static str, labels: &'static [&'static str], help: &'static str) -> Metric {
    Metric { name, kind: Kind::Gauge, labels, help }
}

const fn counter(name: &'static str, labels: &'static [&'static str], help: &'static str) -> Metric {
    Metric { name, kind: Kind::Counter, labels, help }
}

/// All metrics, in the order in which they are printed.
pub const ALL: &[Metric] = &[
    gauge("e2d_build_info", &["version", "etcd_version"], "Versions of e2d and etcd; always 1"),
    gauge("process_start_time_seconds", &[], "Start time of the daemon, as Unix time"),
    gauge("e2d_ready", &[], "1 if the local etcd is open to clients and a recent linearizable read succeeded"),
    gauge(
        "e2d_degraded",
        &["reason"],
        "1 while the condition with this reason code is active, else 0; covers only some of the causes that `e2d status` reports",
    ),
    gauge(
        "e2d_finding",
        &["reason", "state"],
        "1 for each finding that `e2d status` reports, with its state: unavailable, degraded or warning; absent otherwise",
    ),
    gauge("e2d_agent_writer", &[], "1 if this agent holds the writer's lease, 0 on a standby; only `e2d agent` has it"),
    gauge(
        "e2d_agent_healthy",
        &[],
        "1 if `e2d status` is healthy, so that the backups are restorable and current; only `e2d agent` has it",
    ),
    gauge("e2d_etcd_state", &["state"], "1 for the current etcd state: stopped, gated (closed to clients) or open"),
    gauge("e2d_role", &["role"], "1 for this node's role: none, learner, follower or leader"),
    gauge(
        "e2d_phase",
        &["phase"],
        "1 for the current node phase: empty, founding, joining, member, sealed or abandoned",
    ),
    counter("e2d_etcd_exits_total", &[], "Number of etcd process exits, for any reason"),
    gauge("e2d_lineage_info", &["lineage"], "ID of the lineage; always 1, or absent if unknown"),
    gauge("e2d_epoch", &[], "Current epoch of the lineage; absent if unknown"),
    gauge(
        "e2d_paused",
        &[],
        "1 from a pause request until the resume, else 0, also during a restore or recovery; absent if the lineage is unknown",
    ),
    gauge("e2d_raft_term", &[], "Raft term; absent if etcd does not respond"),
    gauge("e2d_raft_index", &[], "Applied Raft index; absent if etcd does not respond"),
    gauge("e2d_revision", &[], "Current etcd revision; absent if etcd does not respond"),
    gauge(
        "e2d_database_bytes",
        &[],
        "Size of the etcd database file; all database metrics are absent if etcd does not respond",
    ),
    gauge("e2d_database_used_bytes", &[], "Database bytes in use; defragmentation reclaims the rest"),
    gauge(
        "e2d_database_quota_bytes",
        &[],
        "Database size at which etcd raises NOSPACE and rejects writes; 0 for no quota",
    ),
    gauge(
        "e2d_database_full_seconds",
        &[],
        "Estimated time until the quota is reached, from up to a week of growth; absent unless within a year",
    ),
    gauge(
        "e2d_defragmentation_seconds",
        &[],
        "Time that a member was unavailable in the last defragmentation run by this node; absent before the first",
    ),
    gauge(
        "e2d_disk_free_bytes",
        &["work"],
        "Free space on the disk of each kind of work that this node does: snapshot, drill or defragmentation; absent if etcd does not respond",
    ),
    gauge(
        "e2d_disk_needed_bytes",
        &["work"],
        "Free space that this work needs with the current database, including a reserve for etcd",
    ),
    gauge("e2d_members_wanted", &[], "Cluster size, as configured or set by e2d resize"),
    gauge("e2d_members", &["kind"], "Number of etcd members by kind: voter, learner or new (added but not started)"),
    gauge("e2d_members_present", &[], "Number of members in contact with the leader, including itself; leader only"),
    gauge(
        "e2d_members_in_doubt",
        &[],
        "Number of members whose keyspace differed from the majority in three hash comparisons; leader only",
    ),
    counter(
        "e2d_sums_total",
        &["result"],
        "Keyspace hash comparisons of a member with the majority, by result: equal or different",
    ),
    gauge("e2d_peers", &["state"], "Number of other nodes by gossip state: alive or dead"),
    gauge(
        "e2d_detection_seconds",
        &[],
        "Time from the last packet of the most recently failed peer until it was declared dead; absent before the first failure",
    ),
    gauge(
        "e2d_replacement_seconds",
        &[],
        "Time from last contact with a failed member until its replacement became a voter, for the last replacement by this node; absent before the first",
    ),
    gauge("e2d_hold_seconds", &[], "Remaining time of the hold; 0 if there is none"),
    gauge("e2d_plan", &["decision", "verdict"], "1 for each active decision, by verdict: acts or waits"),
    counter(
        "e2d_plan_verdicts_total",
        &["decision", "verdict"],
        "Number of times that a decision started acting or waiting",
    ),
    counter("e2d_acts_total", &["act", "outcome"], "Completed actions by kind and outcome: done or failed"),
    gauge("e2d_store_usable", &[], "1 if the last poll of the backup store succeeded; absent without a store"),
    counter("e2d_store_errors_total", &[], "Failed polls of the backup store"),
    gauge(
        "e2d_backup_archives",
        &["verified"],
        "Number of snapshots in the backup store, by whether they are verified: yes or no; absent without a store",
    ),
    gauge("e2d_backup_verified_epoch", &[], "Epoch of the latest verified snapshot; absent if there is none"),
    gauge("e2d_backup_verified_revision", &[], "Revision of the latest verified snapshot; absent if there is none"),
    gauge(
        "e2d_backup_verified_age_seconds",
        &[],
        "Age of the latest verified snapshot, subject to clock skew; absent if there is none",
    ),
    gauge(
        "e2d_backup_reaches_revision",
        &[],
        "Latest revision restorable from a verified snapshot and its deltas, as last seen by this node; absent without a verified snapshot",
    ),
    gauge(
        "e2d_backup_lag_seconds",
        &[],
        "Current RPO: time since the backup store last had every write, or 0 if it is up to date. Reported by the node that writes deltas; with deltas disabled (`delta-interval`), by every node, from the age of the latest verified snapshot",
    ),
    gauge(
        "e2d_backup_lag_revisions",
        &[],
        "Number of revisions not yet backed up; reported by the same nodes as `e2d_backup_lag_seconds`",
    ),
    gauge(
        "e2d_replica_lag_seconds",
        &[],
        "Time since the replica last had all of etcd's writes, or since this node began to copy; reported by the node that copies",
    ),
    gauge("e2d_replica_revision", &[], "Latest revision restorable from the replica; reported by the node that copies"),
    gauge("e2d_drill_age_seconds", &[], "Time since the last restore drill on any node; absent before the first"),
    gauge(
        "e2d_drill_passed",
        &[],
        "1 if the data restored by the last drill matched the cluster, else 0; absent before the first",
    ),
    gauge(
        "e2d_drill_seconds",
        &["step"],
        "Duration of the last restore drill by step (fetch, restore, start), an estimate of restore time; absent if it failed",
    ),
    gauge(
        "e2d_certificate_expiry_timestamp_seconds",
        &["certificate"],
        "Expiry as Unix time, by certificate: authority (the CA), server or peer; absent without TLS",
    ),
    counter(
        "e2d_gossip_packets_total",
        &["direction"],
        "Gossip datagrams and frames, including rejected ones, by direction: in or out",
    ),
    counter("e2d_gossip_bytes_total", &["direction"], "Gossip bytes by direction: in or out"),
    counter("e2d_gossip_rejected_total", &["reason"], "Gossip packets dropped in whole or in part, by reason"),
    counter("e2d_gossip_suspicions_total", &[], "Number of times that a peer was suspected of having failed"),
    counter("e2d_gossip_false_suspicions_total", &[], "Suspicions that the peer refuted"),
    counter(
        "e2d_gossip_false_deaths_total",
        &[],
        "Peers that were declared dead and returned without having restarted",
    ),
    counter("e2d_gossip_renewals_total", &[], "Number of times that this node rejoined after being declared dead"),
    counter(
        "e2d_gossip_freezes_total",
        &[],
        "Number of times that the daemon detected that it had been suspended or starved of CPU",
    ),
];

/// Generates `docs/reference/metrics.md`.
#[must_use]
pub fn page() -> String {
    let mut page = String::from(
        "# Metrics\n\n\
         e2d serves these endpoints at `http://127.0.0.1:7982` (`--metrics-addr`). On a non-loopback address with TLS \
         configured, they require mutual TLS and accept any certificate from the etcd CA.\n\n\
         | path | response |\n|---|---|\n\
         | `/metrics` | The metrics below, in OpenMetrics format |\n\
         | `/metrics/etcd` | etcd's own metrics, unmodified |\n\
         | `/healthz` | 200 while the daemon's reconcile loop is running |\n\
         | `/readyz` | 200 while the local etcd is open to clients and a recent linearizable read succeeded |\n\n\
         Unknown values are omitted, never reported as 0. This page is generated by `e2d generate metrics`.\n\n\
         | metric | type | labels | description |\n|---|---|---|---|\n",
    );
    for Metric { name, kind, labels, help } in ALL {
        let kind = if *kind == Kind::Gauge { "gauge" } else { "counter" };
        let labels: Vec<String> = labels.iter().map(|label| format!("`{label}`")).collect();
        let _ = writeln!(page, "| `{name}` | {kind} | {} | {help} |", labels.join(", "));
    }
    page
}
