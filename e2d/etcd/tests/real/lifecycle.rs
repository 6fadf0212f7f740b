//! Tests the etcd process lifecycle, including adoption by a restarted e2d.

use crate::fixtures::{Binaries, Node, get, put, until};
use e2d_core::base::time::Moment;
use e2d_etcd::child::{self, Cause, Found, SpawnError, User};
use e2d_etcd::client::{Consistency, Effect, Kind};
use e2d_etcd::datadir::{Contents, quarantine};
use e2d_etcd::launch::{Gate, Start};
use e2d_etcd::observe::{Observer, PollOptions, Process};
use e2d_etcd::version::Minor;
use e2d_etcd::{restore, scrape};
use std::os::unix::fs::PermissionsExt;
use std::time::Duration;
use tokio::net::TcpStream;

on_each_version!(
    a_member_starts_serves_and_stops,
    client_port_opens_after_an_ungated_restart,
    restarted_e2d_adopts_a_running_etcd,
    restarted_e2d_reports_an_unmonitored_exit,
    second_etcd_on_a_data_directory_is_refused,
    missing_quorum_is_observable,
);

async fn a_member_starts_serves_and_stops(binaries: Binaries) {
    let mut node = Node::new(&binaries, "n0");
    let expected = restore::expected_ids(&node.launch).unwrap();
    assert_eq!(node.inspect(), Contents::Absent);
    let client = node.serve().await;
    put(&client, 20).await;
    let status = client.status().await.unwrap();
    assert_eq!((status.cluster, status.member), (expected.cluster, expected.member), "the predicted IDs match etcd's");
    assert_eq!(status.leader, Some(expected.member));
    assert_eq!(status.version, node.program.version.to_string());
    assert_eq!((status.revision.0, status.learner), (21, false));
    let members = client.members(Consistency::Linearizable).await.unwrap();
    assert_eq!((members.len(), members[0].id, members[0].name.as_str()), (1, expected.member, "n0"));

    let timeout = Duration::from_secs(5);
    assert_eq!(scrape::health(&node.launch.data_dir, timeout).await.unwrap(), Ok(()));
    let metrics = scrape::metrics(&node.launch.data_dir, timeout).await.unwrap();
    assert_eq!((metrics.has_leader, metrics.is_leader, metrics.is_learner), (Some(true), Some(true), Some(false)));
    assert_eq!(metrics.quota_bytes, 0, "a gated etcd has no quota");
    assert!(metrics.database_bytes > 0 && metrics.leader_changes > 0 && metrics.log_sync.count > 0);

    let mut observer = Observer::new(client.clone(), node.launch.data_dir.clone());
    let options = PollOptions { members: true, metrics: true };
    let seen = observer.poll(Some(node.child()), Moment(1), options).await;
    assert_eq!(seen.process, Process::Running { pid: node.child().pid(), gate: Gate::Gated });
    assert_eq!(seen.members.unwrap().unwrap(), members);
    assert_eq!(seen.status.unwrap().unwrap().member, expected.member);
    assert_eq!(seen.listening_since, Some(Moment(1)), "the only member is the leader");

    let mode = |name: &str| std::fs::metadata(node.state_dir().join(name)).unwrap().permissions().mode() & 0o777;
    assert_eq!((mode("."), mode("etcd.log"), mode("child")), (0o700, 0o600, 0o600));

    let exit = node.stop().await;
    assert_eq!((exit.cause, exit.signal), (Cause::Stopped, Some(15)), "{exit:?}");
    let data = node.data();
    assert_eq!((data.cluster, data.member), (expected.cluster, expected.member));
    assert!(data.last.index >= status.committed && data.hard_state.commit >= status.committed, "{data:?}");
    assert_eq!((data.last.term, data.hard_state.term), (status.term, status.term));
    assert_eq!(data.torn, None);
    let cluster_version = match binaries.minor {
        Minor::V3_4 => (3, 4),
        Minor::V3_5 => (3, 5),
        Minor::V3_6 => (3, 6),
        Minor::V3_7 => (3, 7),
    };
    assert_eq!(data.cluster_version, Some(cluster_version));
    assert!(matches!(child::find(&node.launch.data_dir).unwrap(), Found::Nothing), "the exit was already reported");

    // `Start::Resume` restarts on existing data, and fails instead of bootstrapping when there is none.
    node.launch.start = Start::Resume;
    let client = node.serve().await;
    assert_eq!(get(&client, "k19").await.as_deref(), Some("v19"));
    node.stop().await;
    quarantine::quarantine_data(&node.launch.data_dir, None, "test").unwrap().unwrap();
    assert_eq!(node.inspect(), Contents::Empty);
    let exit = node.run_until_exit().await;
    assert_eq!((exit.cause, exit.code), (Cause::Other, Some(1)), "{exit:?}");
    assert!(exit.lines.iter().any(|line| line.contains("cannot fetch cluster info")), "{exit:?}");
}

async fn client_port_opens_after_an_ungated_restart(binaries: Binaries) {
    let mut node = Node::new(&binaries, "n0");
    let port = node.launch.client.listen[0].authority().to_owned();
    let client = node.serve().await;
    put(&client, 1).await;
    assert!(TcpStream::connect(&port).await.is_err(), "the client port is closed");
    let advertised = client.members(Consistency::Local).await.unwrap()[0].client_urls.clone();
    assert_eq!(advertised, [node.launch.client.advertise[0].as_str()], "a gated etcd advertises its real client URL");
    let closed = node.launch.args(node.program.version).unwrap();
    assert!(node.child().was_started_with(&node.program, &closed));
    node.stop().await;

    node.launch.gate = Gate::Open;
    let opened = node.launch.args(node.program.version).unwrap();
    let client = node.serve().await;
    assert!(
        node.child().was_started_with(&node.program, &opened) && !node.child().was_started_with(&node.program, &closed)
    );
    assert_eq!(node.child().gate(), Gate::Open);
    TcpStream::connect(&port).await.unwrap();
    assert_eq!(get(&client, "k0").await.as_deref(), Some("v0"), "the Unix socket still works");
}

const DATA_DIR: &str = "E2D_TEST_SPAWN_ON";

/// Runs in a subprocess: starts etcd and aborts, like a crashing e2d.
fn start_etcd_and_crash(binaries: &Binaries, launch: &str) -> ! {
    let mut node = Node::new(binaries, "n0");
    let (data_dir, peer, client) = {
        let mut fields = launch.split(' ');
        (fields.next().unwrap(), fields.next().unwrap(), fields.next().unwrap())
    };
    node.use_data_dir(data_dir);
    node.launch.peer.listen = vec![peer.parse().unwrap()];
    node.launch.peer.advertise = vec![peer.parse().unwrap()];
    node.launch.client.listen = vec![client.parse().unwrap()];
    node.launch.client.advertise = vec![client.parse().unwrap()];
    let founders = vec![("n0".to_owned(), vec![peer.parse().unwrap()])];
    node.launch.start = Start::Found { founders, token: "e2d-test".to_owned() };
    node.start();
    std::process::abort();
}

/// Runs [`start_etcd_and_crash`] on the node's data directory, which leaves an orphaned etcd running.
async fn spawn_orphaned_etcd(binaries: &Binaries, node: &Node) {
    let args =
        [node.launch.data_dir.as_str(), node.launch.peer.listen[0].as_str(), node.launch.client.listen[0].as_str()];
    let run = tokio::process::Command::new(std::env::current_exe().unwrap())
        .args([
            "--exact",
            &format!("lifecycle::{:?}::restarted_e2d_adopts_a_running_etcd", binaries.minor).to_lowercase(),
        ])
        .env(DATA_DIR, args.join(" "))
        // If etcd inherited these variables, it would exit or notify systemd.
        .envs([("ETCD_NAME", "other"), ("ETCD_FORCE_NEW_CLUSTER", "true"), ("NOTIFY_SOCKET", "/dev/null")])
        .output()
        .await
        .unwrap();
    assert_eq!(std::os::unix::process::ExitStatusExt::signal(&run.status), Some(6), "{run:?}");
}

async fn restarted_e2d_adopts_a_running_etcd(binaries: Binaries) {
    // This test is also the entry point of the subprocess.
    if let Ok(launch) = std::env::var(DATA_DIR) {
        start_etcd_and_crash(&binaries, &launch);
    }
    let mut node = Node::new(&binaries, "n0");
    spawn_orphaned_etcd(&binaries, &node).await;
    let Found::Running(child) = child::find(&node.launch.data_dir).unwrap() else { panic!("not found") };
    let pid = child.pid();
    node.adopt(*child);
    let client = node.wait_until_serving().await;
    put(&client, 1).await;
    let args = node.launch.args(node.program.version).unwrap();
    assert!(node.child().was_started_with(&node.program, &args), "the adopted etcd has the expected arguments");

    // Simulate a crash between spawning etcd and saving its PID in the state file.
    let record = node.state_dir().join("child");
    let text = std::fs::read_to_string(&record).unwrap();
    let mut json: serde_json::Value = serde_json::from_str(&text).unwrap();
    json["process"] = serde_json::Value::Null;
    std::fs::write(&record, json.to_string()).unwrap();
    drop(node.take_child());
    let Found::Running(child) = child::find(&node.launch.data_dir).unwrap() else { panic!("not found") };
    assert_eq!(child.pid(), pid);
    assert_eq!(std::fs::read_to_string(&record).unwrap(), text, "the PID is written back to the state file");
    node.adopt(*child);

    let exit = node.stop().await;
    assert_eq!(exit.cause, Cause::Stopped, "{exit:?}");
    assert_eq!((exit.code, exit.signal), (None, None), "an adopted etcd has no exit status");
}

async fn restarted_e2d_reports_an_unmonitored_exit(binaries: Binaries) {
    let node = Node::new(&binaries, "n0");
    spawn_orphaned_etcd(&binaries, &node).await;
    let Found::Running(child) = child::find(&node.launch.data_dir).unwrap() else { panic!("not found") };
    let pid = rustix::process::Pid::from_raw(child.pid()).unwrap();
    drop(child);
    rustix::process::kill_process(pid, rustix::process::Signal::KILL).unwrap();
    let mut found = Found::Nothing;
    until("etcd to exit", async || {
        found = child::find(&node.launch.data_dir).unwrap();
        if matches!(found, Found::Running(_)) { Err("still running".to_owned()) } else { Ok(()) }
    })
    .await;
    let Found::Ended(exit) = found else { panic!("the exit was not reported") };
    assert_eq!(exit.cause, Cause::Killed, "{exit:?}");
    assert!(matches!(child::find(&node.launch.data_dir).unwrap(), Found::Nothing), "an exit is reported only once");
}

async fn second_etcd_on_a_data_directory_is_refused(binaries: Binaries) {
    let mut node = Node::new(&binaries, "n0");
    node.start();
    let pid = node.child().pid();
    let second = |node: &Node| child::spawn(&node.program, &node.launch).unwrap_err();
    let error = second(&node);
    assert!(matches!(error, SpawnError::InUse { user: User::Process(by), .. } if by == pid), "{error}");
    let client = node.wait_until_serving().await;
    assert!(matches!(second(&node), SpawnError::InUse { .. }));
    assert!(quarantine::quarantine_data(&node.launch.data_dir, None, "x").is_err());
    assert!(client.revision(Consistency::Linearizable).await.is_ok(), "the first etcd still serves");

    // A frozen etcd has not exited. A killed one leaves no socket, lock or state file that blocks the next start.
    node.freeze().await;
    assert!(!node.child().has_exited());
    let error =
        client.with_timeout(Duration::from_millis(100)).promote(e2d_core::base::id::MemberId(1)).await.unwrap_err();
    assert_eq!((error.kind, error.effect), (Kind::Timeout, Effect::Unknown), "{error}");
    let exit = node.take_child().stop(Duration::from_millis(100)).await.clone();
    assert_eq!((exit.cause, exit.signal), (Cause::Killed, Some(9)));
    until("the old connection to close", async || {
        let error = client.promote(e2d_core::base::id::MemberId(1)).await.unwrap_err();
        if (error.kind, error.effect) == (Kind::NotConnected, Effect::None) { Ok(()) } else { Err(error.to_string()) }
    })
    .await;
    node.launch.start = Start::Resume;
    node.serve().await;
    assert!(client.status().await.is_ok(), "the client reconnects automatically");
}

async fn missing_quorum_is_observable(binaries: Binaries) {
    let mut cluster = crate::fixtures::Cluster::new(&binaries, 3);
    let node = &mut cluster[0];
    node.start();
    let data_dir = node.launch.data_dir.clone();
    let timeout = Duration::from_secs(10);
    let health = async || match scrape::health(&data_dir, timeout).await {
        Ok(Err(_)) => Ok(()),
        other => Err(format!("{other:?}")),
    };
    until("/health to report a failure", health).await;
    let metrics = scrape::metrics(&data_dir, timeout).await.unwrap();
    assert_eq!(metrics.has_leader, Some(false));
    let client = node.client().await;
    let mut observer = Observer::new(client, data_dir);
    let seen = observer.poll(Some(node.child()), Moment(1), PollOptions { members: true, metrics: true }).await;
    // etcd accepts connections but does not respond until it has joined a quorum.
    assert!(seen.status.is_none() && seen.members.is_none() && seen.metrics.unwrap().is_ok());
    assert_eq!(seen.listening_since, None, "a member without quorum is not the leader");
    // Before it has joined a quorum, etcd skips the graceful shutdown, which is harmless.
    assert_eq!(node.stop().await.cause, Cause::Stopped);
}
