//! Layout and content of the status text.

use super::*;
use crate::proto::Recovery;
use crate::status::convert::condition;
use crate::status::fix;
use crate::status::health::tests::leader;
use crate::status::metrics::PublishedState;
use std::time::Duration;

fn rendered(reply: &StatusReply) -> String {
    status(reply, None, "", Timestamp::UNIX_EPOCH)
}

fn with_store(store: Store) -> String {
    rendered(&StatusReply { store: Some(store), ..leader() })
}

#[test]
fn health_comes_first_and_the_next_command_last() {
    let healthy = rendered(&leader());
    assert!(healthy.starts_with("healthy: etcd is serving; 3 of 3 members are up\n\n"), "{healthy}");
    assert!(!healthy.contains("Next:"), "{healthy}");
    let paused = rendered(&StatusReply { serves: false, waiting: vec![condition("Paused", "by root")], ..leader() });
    assert!(paused.starts_with("unavailable: Paused: by root\n\n"), "{paused}");
    assert!(paused.ends_with("\n\nNext: e2d resume\n"), "{paused}");
}

#[test]
fn each_command_and_step_is_printed_once() {
    let outage = |code: &str, advice: &[&str]| {
        let reply = StatusReply {
            serves: false,
            peers: Vec::new(),
            waiting: vec![condition(code, "detail")],
            advice: advice.iter().map(|line| (*line).to_owned()).collect(),
            recovery: Some(Recovery { lost: vec!["a1".into()], revision: None }),
            ..leader()
        };
        rendered(&StatusReply { fixes: fix::list(&reply, Timestamp::UNIX_EPOCH), ..reply })
    };
    let advice = ["restart a node", "restart a node", "`e2d recover` rebuilds it; the backups reach revision 7"];
    let lost = outage("QuorumLost", &advice);
    assert!(lost.contains("detail\nadvice    restart a node\nadvice    the backups reach revision 7\n"), "{lost}");
    // The dry run, and the command that discards data.
    let commands: Vec<&str> = lost.lines().filter(|line| line.contains("e2d recover")).collect();
    let dry_run = "Next: e2d recover  # dry run; first try to restart the unreachable nodes";
    assert_eq!(commands, ["  e2d recover --lost a1 --yes", dry_run]);

    let paused = outage("Paused", &["run `e2d resume`"]);
    assert_eq!(paused.matches("e2d resume").count(), 1, "{paused}");
    let discovery = outage("DiscoveryFailed", &[]);
    assert_eq!(discovery.matches("e2d doctor").count(), 1, "{discovery}");
    assert!(discovery.contains("\nFix: check `--peer-discovery`"), "{discovery}");
}

#[test]
fn waits_of_an_older_daemon_are_shown_without_codes() {
    let reply = StatusReply { waits: vec!["evict: no code".into()], ..leader() };
    assert_eq!(plan(&reply), "waiting   evict: no code\n");
}

#[test]
fn long_ec2_names_and_ipv6_fit_120_columns() {
    const HOST: &str = "[2600:1f18:aaaa:bbbb:cccc:dddd:eeee:ffff]";
    let mut reply = leader();
    for member in &mut reply.members {
        member.name = format!("ip-172-131-255-254.ap-southeast-2.compute.internal-{}", member.id);
        member.peer_url = format!("https://{HOST}:23800");
    }
    reply.name = reply.members[0].name.clone();
    reply.members[1].learner = true;
    (reply.peers[0].address, reply.peers[0].etcd) = (format!("{HOST}:17980"), "gated".into());
    reply.peers[1].alive = false;
    reply.lineage = Some(Lineage { archive: "a".repeat(64), revision: i64::MAX, ..Lineage::default() });
    let long = format!("cannot reach {HOST}; ").repeat(6) + "end";
    reply.waiting = vec![condition("RetryBackoff", &long)];
    let output = rendered(&reply);
    for line in [&output, &members(&reply, ""), &plan(&reply)].iter().flat_map(|text| text.lines()) {
        assert!(line.len() <= 120, "{line}");
    }
    let headline = output.lines().next().unwrap();
    assert!(headline.starts_with("degraded: MemberUnsupervised: ") && headline.ends_with("..."), "{output}");
    // Only the middle of a long name is dropped; messages and URLs stay complete.
    let unwrapped = output.replace("\n            ", " ");
    let cause = health::assess(&reply, Timestamp::UNIX_EPOCH).message;
    assert!(unwrapped.contains(&long) && unwrapped.contains(&cause), "{output}");
    assert!(output.contains(&format!("0000000000000003  ip-172-131-255-...0003  https://{HOST}:23800")), "{output}");
}

#[tokio::test(start_paused = true)]
async fn stale_status_reports_its_age() {
    let picture = PublishedState { status: leader(), ..PublishedState::default() };
    assert!(rendered(&picture.to_reply()).starts_with("healthy: "));
    tokio::time::advance(Duration::from_secs(42)).await;
    assert!(rendered(&picture.to_reply()).starts_with("unavailable: DaemonStalled: this status is 42 s old"));
    assert!(plan(&picture.to_reply()).contains("DaemonStalled: this status is 42 s old"));
}

#[test]
fn latest_snapshot_is_shown_with_its_age() {
    let shown = |newest_age_seconds| {
        with_store(Store { newest_epoch: 2, newest_revision: 14, newest_age_seconds, ..Store::default() })
    };
    assert!(shown(Some(7260)).contains("latest snapshot: revision 14 of epoch 2, taken 2 h 1 min ago\n"));
    assert!(shown(None).contains("latest snapshot: revision 14 of epoch 2\n"));
}

/// S21: the status shows the current RPO, and the result and duration of the last restore drill.
#[test]
fn backup_lag_and_drill_result_are_shown() {
    let lag = |lag_revisions, lag_seconds| with_store(Store { lag_revisions, lag_seconds, ..Store::default() });
    assert!(lag(Some(3), Some(1.25)).contains("lag: 3 revisions, 1.2 s\n"));
    assert!(lag(Some(0), Some(0.0)).contains("lacks nothing\n"));
    assert!(!lag(None, None).contains("lag:"), "unknown on this node");
    let drill = Drill { revision: 812, age_seconds: 7260, fault: "hash mismatch".to_owned(), ..Drill::default() };
    let of = |drill: &Drill| with_store(Store { drill: Some(drill.clone()), ..Store::default() });
    assert!(of(&drill).contains("drill     failed 2 h 1 min ago at revision 812: hash mismatch\n"));
    let [fetch_seconds, restore_seconds, start_seconds] = [Some(2.5), Some(1.0), Some(0.5)];
    let passed = Drill { fetch_seconds, restore_seconds, start_seconds, fault: String::new(), ..drill };
    assert!(of(&passed).contains("restored revision 812 in 4.0 s (fetch 2.5 s, restore 1.0 s, start 0.5 s)\n"));
}

#[test]
fn snapshots_beyond_the_listing_limit_are_counted() {
    let shown = |left_out| with_store(Store { archives: 5000, left_out, ..Store::default() });
    assert!(shown(7).contains("7 older snapshots") && !shown(0).contains("older snapshots"));
}
