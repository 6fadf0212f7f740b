//! Checks that metric definitions, samples and docs agree, and that unknown values are omitted.

use super::*;
use crate::proto::{Certificate, Database, Drill, Hold, Lineage, Member, Peer, Store};
use crate::status::space::{FileSystem, Work};
use std::collections::BTreeSet;

/// Returns a published state in which every metric has a value.
fn full_state() -> PublishedState {
    let member = |present| Member { started: true, present: Some(present), ..Member::default() };
    let status = StatusReply {
        version: "0.1.0".into(),
        etcd: "open".into(),
        role: "leader".into(),
        phase: "member".into(),
        serves: true,
        revision: 120,
        lineage: Some(Lineage { epoch: 2, ..Lineage::default() }),
        members: vec![member(true), member(false)],
        peers: vec![Peer::default()],
        database: Some(Database { bytes: 900, full_in_seconds: Some(86_400), ..Database::default() }),
        hold: Some(Hold { reason: "maintenance".into(), seconds: 60 }),
        store: Some(Store {
            replica: Some(crate::proto::Replica { lag_seconds: Some(12.0), revision: 90, ..Default::default() }),
            verified: 2,
            archives: 3,
            newest_epoch: 2,
            newest_revision: 100,
            drill: Some(Drill {
                age_seconds: 3_600,
                fetch_seconds: Some(2.5),
                restore_seconds: Some(1.0),
                start_seconds: Some(0.25),
                ..Drill::default()
            }),
            ..Store::default()
        }),
        certificates: vec![Certificate { kind: "server".into(), not_after_seconds: 2_000, ..Certificate::default() }],
        ..StatusReply::default()
    };
    let numbers = Stats {
        acts: [((action::Kind::Start, true), 1), ((action::Kind::Archive, false), 2)].into(),
        verdicts: [(("evict", "waits"), 3)].into(),
        detection: Some(Duration::from_millis(1_500)),
        replacement: Some(Duration::from_secs(4)),
        defragmentation: Some(Duration::from_millis(2_500)),
        verified_at: Some(Timestamp::from_second(1_000).unwrap()),
        gossip: Some(Counters::default()),
        ..Stats::default()
    };
    PublishedState {
        status,
        numbers: Arc::new(numbers),
        verdicts: vec![("evict", "waits")],
        ..PublishedState::default()
    }
}

fn scraped(published: &PublishedState) -> String {
    text(published, Timestamp::from_second(1_090).unwrap())
}

/// Every sample has a definition with the same labels, and every definition has a sample.
#[test]
fn samples_match_the_metric_definitions() {
    let now = Timestamp::from_second(1_090).unwrap();
    let mut agent = full_state();
    agent.status.phase = "agent".into();

    let file_system = FileSystem { device: 1, size_bytes: 9, free_bytes: 5 };
    let need = Need { work: Work::Drill, dir: "scratch".into(), needed_bytes: 3, file_system };

    let samples =
        [samples::collect(&full_state(), now), samples::collect(&agent, now), samples::disks(&[need])].concat();
    for sample in &samples {
        let metric = ALL.iter().find(|metric| metric.name == sample.metric);
        let metric = metric.unwrap_or_else(|| panic!("{} is not in the table", sample.metric));
        let labels: Vec<&str> = sample.labels.iter().map(|(name, _)| *name).collect();
        assert_eq!(labels, metric.labels, "{}", metric.name);
        assert_eq!(metric.kind == Kind::Counter, metric.name.ends_with("_total"), "{}", metric.name);
    }
    let measured: BTreeSet<&str> = samples.iter().map(|sample| sample.metric).collect();
    let listed: BTreeSet<&str> = ALL.iter().map(|metric| metric.name).collect();
    assert_eq!((measured, ALL.len()), (listed.clone(), listed.len()));
}

#[test]
fn committed_metrics_page_is_up_to_date() {
    let committed = include_str!("../../../../../docs/reference/metrics.md");
    assert_eq!(committed, page(), "write it: cargo xtask fix");
}

#[test]
fn scrape_reports_the_published_values() {
    let text = scraped(&full_state());
    for line in [
        "e2d_ready 1.0",
        "e2d_paused 0.0",
        "e2d_role{role=\"leader\"} 1.0",
        "e2d_role{role=\"follower\"} 0.0",
        "e2d_members_present 1.0",
        "e2d_backup_lag_revisions 20.0",
        "e2d_backup_lag_seconds 90.0",
        "e2d_drill_passed 1.0",
        "e2d_drill_age_seconds 3600.0",
        "e2d_drill_seconds{step=\"fetch\"} 2.5",
        "e2d_acts_total{act=\"archive\",outcome=\"failed\"} 2.0",
        "e2d_hold_seconds 60.0",
        "e2d_detection_seconds 1.5",
        "e2d_database_full_seconds 86400.0",
        "e2d_defragmentation_seconds 2.5",
        "e2d_certificate_expiry_timestamp_seconds{certificate=\"server\"} 2000.0",
        "e2d_gossip_rejected_total{reason=\"forged\"} 0.0",
        "# TYPE e2d_acts counter",
        "# EOF",
    ] {
        assert!(text.lines().any(|found| found == line), "{line} is not in\n{text}");
    }
}

/// An unknown value is omitted, because a zero would look like a measurement.
#[test]
fn unknown_values_are_omitted() {
    let status = StatusReply { role: "none".into(), ..StatusReply::default() };
    let text = scraped(&PublishedState { status, ..PublishedState::default() });
    for absent in [
        "e2d_backup_lag",
        "e2d_revision",
        "e2d_members_present",
        "e2d_detection",
        "e2d_store_usable",
        "e2d_epoch",
        "e2d_paused",
        "e2d_database",
    ] {
        assert!(!text.contains(absent), "{absent} in\n{text}");
    }
    // Members that are known only from disk, not listed by etcd, are not counted.
    let mut remembered = full_state();
    remembered.status.members.iter_mut().for_each(|member| member.remembered = true);
    let text = scraped(&remembered);
    assert!(!text.contains("e2d_members{") && !text.contains("e2d_members_present"), "{text}");
    // A snapshot of another epoch does not determine the current epoch's lag.
    let mut other = full_state();
    other.status.lineage = Some(Lineage { epoch: 3, ..Lineage::default() });
    assert!(!scraped(&other).contains("e2d_backup_lag"));
    // Without writes since the snapshot, the lag is zero however old the snapshot is.
    let mut quiet = full_state();
    quiet.status.revision = 100;
    assert!(scraped(&quiet).contains("e2d_backup_lag_seconds 0.0"));
}
