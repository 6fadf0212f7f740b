//! Checks how logs become rows. Messages come from the planner's types, so that a rewording is noticed.

use super::*;
use crate::diagnostics::timeline::Event;
use crate::node::journal::{Note, Topic};
use e2d_core::base::id::{LineageId, MemberId, NodeId};
use e2d_core::decision::action::Action;
use e2d_core::decision::reason::Reason;

fn at(second: i64) -> Timestamp {
    Timestamp::from_second(second).unwrap()
}

fn done(second: i64, action: &impl ToString) -> Entry {
    Entry { at: at(second), decision: "evict".into(), act: action.to_string(), outcome: "done".into(), reasons: vec![] }
}

fn wait(second: i64, reason: &Reason) -> Entry {
    Entry { outcome: "waits".into(), reasons: vec![reason.code().to_string()], ..done(second, reason) }
}

fn failed(second: i64, code: &str) -> Entry {
    Entry { outcome: "error".into(), reasons: vec![code.into()], ..done(second, &Action::Archive) }
}

fn member_down(second: i64, member: u64) -> Entry {
    wait(second, &Reason::DeathNotProved { member: MemberId(member), missing: format!("silent for {second} s") })
}

fn end(second: i64, cleared: bool) -> Entry {
    Note::WaitsEnded { cleared }.to_entry(at(second))
}

/// Summarizes the log of node `db-1` at second 100. `current` is its current wait, if it replied.
fn summary(log: &[Entry], current: Option<&str>) -> Summary {
    let node = NodeId(1).to_string();
    let status = StatusReply { node: node.clone(), name: format!("db-1-{node}"), ..StatusReply::default() };
    let events = log.iter().map(|entry| Event { entry: entry.clone(), node: node.clone(), name: String::new() });
    let waits = current.map(|code| (node.clone(), vec![code.to_owned()])).into_iter().collect();
    Summary::of(Timeline { events: events.collect(), gaps: vec![] }, &status, waits, 10, at(100))
}

fn shown(log: &[Entry], current: Option<&str>) -> Vec<String> {
    summary(log, current).select(99, |row| !row.is_routine).into_iter().map(Row::result).collect()
}

#[test]
fn an_interrupted_wait_is_one_row_unless_its_member_differs_or_time_passed() {
    let resumed_by = |entry| shown(&[member_down(0, 7), end(10, false), entry, end(30, true)], None);
    assert_eq!(resumed_by(member_down(11, 7)), ["cleared after 30 s"]);
    assert_eq!(resumed_by(member_down(11, 8)), ["ended after 10 s", "cleared after 19 s"]);
    assert_eq!(resumed_by(member_down(20, 7)), ["ended after 10 s", "cleared after 10 s"]);
}

#[test]
fn a_wait_is_ongoing_only_if_its_node_confirms_it() {
    let log = [member_down(0, 7), Note::Started.to_entry(at(59)), member_down(60, 7)];
    assert_eq!(shown(&log, Some("MemberUnreachable")), ["ended", "ongoing for 40 s"]);
    assert_eq!(shown(&log, Some("QuorumLost")), ["ended", "ended"]);
    assert_eq!(shown(&log, None), ["ended", "waited"]);
}

#[test]
fn a_wait_older_than_the_entries_read_has_a_lower_bound() {
    let log: Vec<Entry> = (0..10).flat_map(|second| [member_down(second, 7), end(second + 1, true)]).collect();
    assert_eq!(shown(&log, None), ["cleared after at least 10 s"]);
}

#[test]
fn newer_rows_do_not_displace_an_ongoing_wait() {
    let summary = summary(&[member_down(0, 7), done(1, &"a"), done(2, &"b")], Some("MemberUnreachable"));
    assert_eq!(summary.select(2, |_| true).into_iter().map(Row::time).collect::<Vec<_>>(), [at(0), at(2)]);
}

#[test]
fn bookkeeping_and_brief_waits_are_routine_but_failures_and_requests_are_not() {
    let log = [
        done(0, &Action::Interview { start: 1 }),
        done(1, &Action::Archive),
        done(2, &Action::Prune),
        member_down(3, 7),
        end(4, true),
        failed(5, "SnapshotFailed"),
        Entry { decision: "operator".into(), ..done(6, &Action::Archive) },
        wait(7, &Reason::NoQuorum),
        end(10, true),
    ];
    assert_eq!(shown(&log, None), ["failed", "done", "cleared after 3 s"]);
}

#[test]
fn a_topic_makes_an_action_routine_whatever_its_message() {
    let topic = Note::Topic(Topic::of_action(&Action::Prune).unwrap());
    let log = [done(0, &"a reworded message"), topic.to_entry(at(0)), done(1, &"another action")];

    let routine: Vec<bool> = summary(&log, None).rows.iter().map(|row| row.is_routine).collect();

    assert_eq!(routine, [true, false]);
}

#[test]
fn store_not_shared_is_shown_only_if_it_lasts_or_the_node_refuses_to_run() {
    let suspicion = wait(0, &Reason::StoreNotShared { node: NodeId(2), theirs: LineageId(9) });
    let code = |log: &[Entry]| summary(log, None).rows[0].entry.reasons.concat();
    assert_eq!(code(&[suspicion.clone(), end(1, false)]), "StoreStale");
    assert_eq!(code(&[suspicion.clone(), end(18, false)]), "StoreNotShared");
    assert_eq!(code(&[suspicion, end(1, false), failed(1, "StoreNotShared")]), "StoreNotShared");
}

#[test]
fn removed_members_keep_their_names_and_commands_keep_their_ids() {
    let member = |digit: &str, name: &str| Note::Member { id: digit.repeat(16), name: name.into() }.to_entry(at(0));
    let names = summary(&[member("a", "db-2-2222222222222222"), member("b", "db-1-3333333333333333")], None).names;
    for (text, expected) in [
        ("remove member aaaaaaaaaaaaaaaa: gone", "remove member db-2: gone"),
        ("node 0000000000000001 replaced node 3333333333333333", "node db-1 replaced node db-1-3333"),
        ("start etcd as db-2-2222222222222222, member aaaaaaaaaaaaaaaa", "start etcd as member db-2"),
        ("aaaaaaaaaaaaaaaa needs --lost", "db-2 (aaaaaaaaaaaaaaaa) needs --lost"),
    ] {
        assert_eq!(names.apply(text), expected);
    }
    for text in ["create node ID 0000000000000001", "`e2d drain aaaaaaaaaaaaaaaa --yes`", "cccccccccccccccc ä"] {
        assert_eq!(names.apply(text), text);
    }
}

#[test]
fn a_name_selects_the_member_that_was_replaced_too() {
    let named = |id, name: &str| Note::Member { id: MemberId(id).to_string(), name: name.into() }.to_entry(at(1));
    let log = [
        named(7, "db-1-ef64000000000000"),
        named(8, "db-10-abcd000000000000"),
        done(2, &format!("remove member {}: it is gone", MemberId(7))),
        done(3, &format!("add node {} as a learner", NodeId(1))),
        done(4, &format!("defragment member {}", MemberId(8))),
    ];

    for (name, count) in [("db-1", 2), ("db-1-ef64", 1), ("db-10", 1), ("db", 0)] {
        let mut summary = summary(&log, None);
        assert_eq!(summary.keep_mentions(name), count > 0, "{name}");
        assert_eq!(summary.rows.len(), count, "{name}");
    }
}
