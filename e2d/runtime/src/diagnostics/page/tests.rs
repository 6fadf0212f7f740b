//! Checks the rendered page and the server's request guards.

use super::observe::Observed;
use super::{Mode, render, serve};
use crate::diagnostics::timeline::{self, Event, Gap, Summary, Timeline};
use crate::node::journal::{Entry, Note};
use crate::proto::{Condition, Decision, Member, Pause, Peer, Replica, Restorable, StatusReply, Store};
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

fn html(observed: &Observed) -> String {
    render(observed, Mode::Report).unwrap().html
}

fn serving(store: Store) -> StatusReply {
    StatusReply { serves: true, etcd: "open".into(), store: Some(store), ..StatusReply::default() }
}

/// Puts `text` into the names and messages of every section.
fn filled_with(text: &str) -> Observed {
    let text = || text.to_owned();
    let status = StatusReply {
        name: text(),
        members: vec![Member { name: text(), peer_url: text(), ..Member::default() }],
        peers: vec![Peer { name: text(), alive: true, ..Peer::default() }],
        degraded: vec![Condition { reason: text(), message: text() }],
        advice: vec![format!("run ` {} `", text())],
        acts: vec![text()],
        ..serving(Store {
            url: text(),
            trouble: text(),
            replica: Some(Replica { url: text(), ..Replica::default() }),
            ..Store::default()
        })
    };
    let decision = Decision { act: text(), outcome: text(), reasons: vec![text()], ..Decision::default() };
    let event = || Event { entry: decision.clone().into(), node: text(), name: text() };
    let timeline = Timeline { events: vec![event(), event()], gaps: vec![Gap { name: text(), cause: text() }] };
    let timeline = Summary::of(timeline, &status, BTreeMap::new(), 50, Timestamp::UNIX_EPOCH);
    Observed { nodes: timeline::nodes(&status, &[]), status, timeline, last: 50, ..Observed::default() }
}

#[test]
fn markup_is_escaped_and_secrets_are_masked_in_every_section() {
    let page = html(&filled_with("<img> password=planted"));
    assert!(!page.contains("<img") && !page.contains("planted"), "{page}");
    for section in page.split("<section") {
        assert!(section.contains("&lt;img&gt; password=[redacted]"), "{section}");
    }
}

#[test]
fn repeated_decisions_are_folded() {
    assert!(html(&filled_with("retry")).contains("2 times since 1970-01-01 00:00:00"));
}

#[test]
fn a_follower_shows_the_leaders_lag_and_problems() {
    let restorable = Some(Restorable { earliest_seconds: 60, earliest_revision: 1, latest_seconds: 120 });
    let store = Store { restorable, ..Store::default() };
    let at = "1970-01-01T00:10:00Z".parse().unwrap();
    let mut observed = Observed { at, status: serving(store.clone()), ..Observed::default() };
    let page = html(&observed);
    assert!(page.contains("T00:01:00Z") && page.contains("T00:02:00Z") && page.contains("Healthy"), "{page}");

    let behind = Store { lag_revisions: Some(7), lag_seconds: Some(180.0), not_recorded: "denied".into(), ..store };
    observed.leader = Some(serving(behind));
    let page = html(&observed);
    for expected in ["T00:07:00Z", "warn\">3 min", "Degraded <small>DeltasStalled"] {
        assert!(page.contains(expected), "{expected} is not in {page}");
    }
}

#[test]
fn only_ongoing_waits_are_bold_and_routine_steps_are_folded() {
    let at = |second| Timestamp::from_second(second).unwrap();
    let wait = |second, code: &str| Entry {
        at: at(second),
        decision: "evict".into(),
        act: "member aaaaaaaaaaaaaaaa".into(),
        outcome: "waits".into(),
        reasons: vec![code.into()],
    };
    let cleared = |second| Note::WaitsEnded { cleared: true }.to_entry(at(second));
    let name = Note::Member { id: "a".repeat(16), name: "<i>".into() }.to_entry(at(0));
    let log =
        [name, wait(0, "StorePending"), cleared(1), wait(10, "MemberUnreachable"), cleared(22), wait(30, "QuorumLost")];
    let events = log.map(|entry| Event { entry, node: "1".into(), name: "db".into() }).into();
    let current = BTreeMap::from([("1".to_owned(), vec!["QuorumLost".to_owned()])]);
    let timeline = Summary::of(Timeline { events, gaps: vec![] }, &StatusReply::default(), current, 50, at(60));

    let page = html(&Observed { timeline, last: 50, ..Observed::default() });
    let (shown, folded) = page.split_once("<details>").unwrap();
    for expected in
        ["cleared after 12 s", "\">MemberUnreachable: member &lt;i&gt;", "ongoing for 30 s", "<b>QuorumLost"]
    {
        assert!(shown.contains(expected), "{expected} is not in {shown}");
    }
    assert!(!shown.contains("StorePending") && folded.contains("StorePending"), "{page}");
}

#[test]
fn commands_have_the_time_before_the_peak_of_deletes_or_the_latest_time() {
    let restorable = Some(Restorable { earliest_seconds: 60, earliest_revision: 1, latest_seconds: 7260 });
    let at = "1970-01-01T03:00:00Z".parse().unwrap();
    let mut observed =
        Observed { at, status: serving(Store { restorable, ..Store::default() }), ..Observed::default() };
    assert!(html(&observed).contains("--at 1970-01-01T02:01:00Z"));

    observed.changes = Some(Ok((Arc::new(BTreeMap::from([(7200, [1, 1]), (7231, [0, 9])])), at)));
    let page = html(&observed);
    for expected in ["--at 1970-01-01T02:00:30Z", "--since 1970-01-01T02:00:30Z", "plot broken"] {
        assert!(page.contains(expected), "{expected} is not in {page}");
    }
}

#[test]
fn a_replica_is_shown_with_the_leaders_lag() {
    let mut observed = Observed { status: serving(Store::default()), ..Observed::default() };
    assert!(!html(&observed).contains("Replica lag"));

    let replica = Some(Replica { url: "far-away".into(), lag_seconds: Some(600.0), revision: 7, ..Replica::default() });
    let degraded = vec![Condition { reason: "ReplicaLagging".into(), message: String::new() }];
    observed.leader = Some(StatusReply { degraded, ..serving(Store { replica, ..Store::default() }) });
    let page = html(&observed);
    for expected in ["Replica lag", "warn\">10 min", "up to revision 7", "far-away"] {
        assert!(page.contains(expected), "{expected} is not in {page}");
    }
}

#[test]
fn a_pause_is_not_shown_as_an_outage() {
    let waiting = vec![Condition { reason: "Paused".into(), message: "paused".into() }];
    let status = StatusReply { pause: Some(Pause::default()), waiting, ..StatusReply::default() };
    let page = html(&Observed { status, ..Observed::default() });
    assert!(page.contains("Paused</h1>") && page.contains("<code>e2d resume"), "{page}");
}

#[tokio::test]
async fn the_server_only_answers_reads_for_a_loopback_host() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(serve(listener, || async { Ok(Observed::default()) }));
    let send = async |request: &str, header: &str| {
        let (mut stream, mut response) = (TcpStream::connect(address).await.unwrap(), String::new());
        stream.write_all(format!("{request} HTTP/1.0\r\n{header}\r\n\r\n").as_bytes()).await.unwrap();
        stream.read_to_string(&mut response).await.unwrap();
        response
    };
    for (request, header, code) in [
        ("GET /", "Host: 127.0.0.1:9000", "200"),
        ("HEAD /", "Host: [::1]:7987", "200"),
        ("GET /", "Host: localhost.example.test", "403"),
        ("GET /", "Host: 127.0.0.1.example.test:7987", "403"),
        ("GET /", "Accept: */*", "403"),
        ("POST /", "Host: localhost", "405"),
        ("GET /other", "Host: localhost", "404"),
    ] {
        assert_eq!(send(request, header).await.split(' ').nth(1), Some(code), "{request} {header}");
    }
    let (live, refresh) = (send("GET /", "Host: localhost").await, "http-equiv=\"refresh\"");
    assert!(live.contains("content-security-policy: default-src 'none';") && live.contains(refresh), "{live}");
    assert!(!send("GET /?refresh=off", "Host: localhost").await.contains(refresh));
    assert!(!html(&Observed::default()).contains(refresh));
}
