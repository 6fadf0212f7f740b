//! Configuration keys for the supervised etcd process.

use super::table;
use crate::config::bytes;
use crate::config::error::ValueError;
use crate::config::etcd_arg;
use crate::config::key::{Decl, Key, Section, Shape};
use crate::config::{duration, value};
use camino::Utf8PathBuf;
use e2d_etcd::launch::Compaction;
use std::time::Duration;

fn quota(text: &str) -> Result<u64, ValueError> {
    bytes::within((16 << 20)..=(1 << 40), text)
}

fn heartbeat(text: &str) -> Result<Duration, ValueError> {
    value::integer(1..=10_000, text).map(Duration::from_millis)
}

/// Parses the election timeout. etcd rejects more than 50,000 ms.
fn election(text: &str) -> Result<Duration, ValueError> {
    value::integer(5..=50_000, text).map(Duration::from_millis)
}

fn compaction(text: &str) -> Result<Compaction, ValueError> {
    match text {
        "off" => Ok(Compaction::Off),
        _ if text.bytes().all(|byte| byte.is_ascii_digit()) => {
            value::integer(1..=1_000_000_000_000, text).map(Compaction::Revisions)
        }
        _ => duration::at_least(Duration::from_mins(1), text).map(Compaction::Periodic),
    }
}

fn defrag(text: &str) -> Result<u64, ValueError> {
    if text == "off" { Ok(0) } else { bytes::within((1 << 20)..=(1 << 40), text) }
}

table! {
    ETCD_BIN_DIR: Utf8PathBuf = Decl::new(Section::Etcd, "etcd-bin-dir", "DIR", "Directory of the etcd and etcdutl binaries")
        .derived_default("a bundle's own etcd, otherwise `PATH`, e2d's directory, then `/usr/lib/e2d/etcd`")
        .allowed("a directory", "/opt/etcd/bin")
        .parse_with(value::path);

    ETCD_VERSIONS_DIR: Utf8PathBuf = Decl::new(Section::Etcd, "etcd-versions-dir", "DIR", "Directory with one subdirectory per etcd release, for `e2d upgrade`")
        .default("/opt/e2d/etcd")
        .allowed("a directory", "/opt/e2d/etcd")
        .parse_with(value::path);

    ETCD_QUOTA_BYTES: u64 = Decl::new(Section::Etcd, "etcd-quota-bytes", "SIZE", "Database size at which etcd raises NOSPACE and rejects writes")
        .default("8GiB")
        .old_default("2 GiB, not configurable")
        .allowed("bytes, or a number with KiB, MiB, GiB, kB, MB or GB; from 16MiB to 1TiB", "8GiB")
        .parse_with(quota);

    ETCD_HEARTBEAT_MS: Duration = Decl::new(Section::Etcd, "etcd-heartbeat-ms", "MS", "Raft heartbeat interval")
        .derived_default("100, as in etcd")
        .detail("Use the same value on every node, no lower than the round-trip time between nodes.")
        .allowed("milliseconds from 1 to 10000", "100")
        .parse_with(heartbeat);

    ETCD_ELECTION_MS: Duration = Decl::new(Section::Etcd, "etcd-election-ms", "MS", "Raft election timeout")
        .derived_default("1000, as in etcd")
        .detail("Use the same value on every node, at least five times the heartbeat interval.")
        .allowed("milliseconds from 5 to 50000", "1000")
        .parse_with(election);

    ETCD_COMPACTION: Compaction = Decl::new(Section::Etcd, "etcd-compaction", "RETENTION", "Key history to retain during auto-compaction")
        .default("1h")
        .old_default("never")
        .detail(
            "A duration selects periodic compaction; a number keeps that many revisions. Use `off` if kube-apiserver \
             compacts etcd, as it does by default. During a NOSPACE alarm, e2d compacts regardless of this setting.",
        )
        .allowed("a duration from 1m to 365d, a number of revisions, or off", "1h")
        .parse_with(compaction);

    /// Zero means `off`.
    ETCD_DEFRAG: u64 = Decl::new(Section::Etcd, "etcd-defrag", "SIZE", "Minimum reclaimable space for automatic defragmentation")
        .default("100MiB")
        .old_default("never")
        .detail(
            "A member is defragmented when more than half of its database is free and at least this much can be \
             reclaimed (ten times as much in a single-node cluster). Defragmentation blocks the member, so members \
             are processed one at a time. With `off`, only `e2d defrag` or a NOSPACE alarm triggers it.",
        )
        .allowed("bytes, or a number with KiB, MiB, GiB, kB, MB or GB; from 1MiB to 1TiB; or off", "100MiB")
        .parse_with(defrag);

    ETCD_ARG: String = Decl::new(Section::Etcd, "etcd-arg", "FLAG=VALUE", "Extra flag to pass to etcd; repeatable")
        .shape(Shape::Words)
        .detail(
            "Flags that e2d manages are rejected: membership, addresses, TLS, the data directory, logging, \
             compaction, elections and corruption checks. In the environment variable, separate flags with spaces.",
        )
        .allowed("FLAG=VALUE, for an etcd flag that e2d does not manage", "max-request-bytes=2097152")
        .parse_with(etcd_arg::parse);
}
