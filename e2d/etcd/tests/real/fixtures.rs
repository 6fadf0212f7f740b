//! Test fixtures: binaries, addresses, data directories and etcd processes that exit with their test.

use camino::{Utf8Path, Utf8PathBuf};
use e2d_etcd::child::{self, Child, Exit, SpawnError};
use e2d_etcd::client::{Client, Consistency, MemberAddress};
use e2d_etcd::datadir::{self, Contents, MemberData};
use e2d_etcd::launch::{Extra, Gate, Launch, Start, Tuning, Url, Urls};
use e2d_etcd::programs::{self, Programs};
use e2d_etcd::socket;
use e2d_etcd::version::Minor;
use rustix::process::{Pid, Signal, kill_process};
use std::net::Ipv4Addr;
use std::ops::{Deref, DerefMut};
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::{Duration, Instant};

const WAIT_TIMEOUT: Duration = Duration::from_secs(30);

/// The binaries of one etcd version.
pub(crate) struct Binaries {
    pub(crate) minor: Minor,
    pub(crate) programs: Programs,
}

impl Binaries {
    /// Locates the binaries. etcd 3.4 has no `etcdutl`, so it uses the one from 3.5.
    pub(crate) async fn of(minor: Minor) -> Self {
        let root = match std::env::var("E2D_TEST_PARTS") {
            Ok(root) => Utf8PathBuf::from(root),
            Err(_) => Utf8PathBuf::from(std::env::var("HOME").unwrap()).join(".cache/e2d/parts"),
        };
        let dir = root.join(format!("etcd-{minor}"));
        let programs = programs::find(Some(&dir), root.join("etcd-3.5").as_os_str()).await;
        let programs = programs.unwrap_or_else(|e| panic!("these tests need etcd {minor} in {dir}: {e}"));
        assert_eq!(programs.etcd.version.minor, minor, "{dir} holds another version");
        Self { minor, programs }
    }
}

/// Returns a loopback address unique to this process, and a port that has not been handed out before.
///
/// No probing is needed: all of 127.0.0.0/8 is local, and a PID has at most 22 bits.
pub(crate) fn address() -> (Ipv4Addr, u16) {
    static NEXT: AtomicU16 = AtomicU16::new(20_000);
    let [_, a, b, c] = std::process::id().to_be_bytes();
    (Ipv4Addr::new(127, a + 64, b, c), NEXT.fetch_add(1, Ordering::Relaxed))
}

pub(crate) fn url(scheme: &str) -> Url {
    let (ip, port) = address();
    format!("{scheme}://{ip}:{port}").parse().unwrap()
}

/// One etcd process with its configuration and data directory.
pub(crate) struct Node {
    pub(crate) launch: Launch,
    pub(crate) program: programs::Program,
    child: Option<Child>,
    dir: Option<tempfile::TempDir>,
}

/// The parent of each data directory. Its name is longer than a Unix socket path may be.
const LONG_DIR_NAME: &str =
    "a-folder-whose-name-is-so-long-that-no-unix-socket-below-it-could-be-bound-or-reached-by-its-path-of-108-bytes";

impl Node {
    /// Creates a node that bootstraps a single-member cluster.
    pub(crate) fn new(binaries: &Binaries, name: &str) -> Self {
        let peer = url("http");
        let start =
            Start::Found { founders: vec![(name.to_owned(), vec![peer.clone()])], token: "e2d-test".to_owned() };
        Self::with(binaries, name, peer, start)
    }

    pub(crate) fn with(binaries: &Binaries, name: &str, peer: Url, start: Start) -> Self {
        let dir = match std::fs::metadata("/dev/shm") {
            Ok(_) => tempfile::tempdir_in("/dev/shm").unwrap(),
            Err(_) => tempfile::tempdir().unwrap(),
        };
        let data_dir = Utf8Path::from_path(dir.path()).unwrap().join(LONG_DIR_NAME).join(name);
        let client = url("http");
        let launch = Launch {
            name: name.to_owned(),
            data_dir,
            wal_dir: None,
            peer: Urls { listen: vec![peer.clone()], advertise: vec![peer] },
            client: Urls { listen: vec![client.clone()], advertise: vec![client] },
            gate: Gate::Gated,
            compares: false,
            start,
            client_tls: None,
            tls_socket: false,
            peer_tls: None,
            metrics: Vec::new(),
            tuning: Tuning { skip_fsync: true, ..Tuning::default() },
            extra: Extra::default(),
        };
        Self { launch, program: binaries.programs.etcd.clone(), child: None, dir: Some(dir) }
    }

    /// Switches to a data directory that the caller created and will remove.
    pub(crate) fn use_data_dir(&mut self, data_dir: &str) {
        self.launch.data_dir = data_dir.into();
        self.dir = None;
    }

    pub(crate) fn try_start(&mut self) -> Result<(), SpawnError> {
        self.child = Some(child::spawn(&self.program, &self.launch)?);
        Ok(())
    }

    pub(crate) fn start(&mut self) {
        self.try_start().unwrap();
    }

    /// Starts etcd and waits until it serves linearizable reads.
    pub(crate) async fn serve(&mut self) -> Client {
        self.start();
        self.wait_until_serving().await
    }

    /// Waits until etcd serves linearizable reads.
    pub(crate) async fn wait_until_serving(&self) -> Client {
        let client = self.client().await;
        until("a linearizable read", async || {
            assert!(!self.child().has_exited(), "etcd exited: {:?}", self.child().wait_for_exit().await);
            client.revision(Consistency::Linearizable).await.map(drop).map_err(|e| e.to_string())
        })
        .await;
        client
    }

    /// Returns a client on etcd's Unix socket.
    pub(crate) async fn client(&self) -> Client {
        Client::new(MemberAddress::Unix(self.state_dir().join(socket::CLIENT)), None, None).await.unwrap()
    }

    pub(crate) fn child(&self) -> &Child {
        self.child.as_ref().unwrap()
    }

    /// Takes ownership of an etcd that another process started.
    pub(crate) fn adopt(&mut self, child: Child) {
        self.child = Some(child);
    }

    /// Gives up ownership of the process without stopping it.
    pub(crate) fn take_child(&mut self) -> Child {
        self.child.take().unwrap()
    }

    /// Stops etcd gracefully.
    pub(crate) async fn stop(&mut self) -> Exit {
        self.child.take().unwrap().stop(WAIT_TIMEOUT).await.clone()
    }

    /// Waits for etcd to exit without signaling it.
    pub(crate) async fn wait_for_exit(&mut self) -> Exit {
        let child = self.child.take().unwrap();
        let exit = tokio::time::timeout(WAIT_TIMEOUT, child.wait_for_exit()).await;
        exit.unwrap_or_else(|_| panic!("etcd did not exit: {}", self.log())).clone()
    }

    /// Starts an etcd that is expected to fail, and waits for its exit.
    pub(crate) async fn run_until_exit(&mut self) -> Exit {
        self.start();
        self.wait_for_exit().await
    }

    /// Sends SIGSTOP and waits until every thread has stopped.
    pub(crate) async fn freeze(&self) {
        let pid = self.child().pid();
        kill_process(Pid::from_raw(pid).unwrap(), Signal::STOP).unwrap();
        until("all etcd threads to stop", async || {
            let threads = std::fs::read_dir(format!("/proc/{pid}/task")).unwrap();
            let state = |entry: std::fs::DirEntry| {
                let stat = std::fs::read_to_string(entry.path().join("stat")).unwrap();
                stat.rsplit_once(") ").unwrap().1.chars().next().unwrap()
            };
            let states: String = threads.map(|entry| state(entry.unwrap())).collect();
            if states.bytes().all(|state| state == b'T') { Ok(()) } else { Err(states) }
        })
        .await;
    }

    /// Resumes a frozen etcd with SIGCONT.
    pub(crate) fn thaw(&self) {
        kill_process(Pid::from_raw(self.child().pid()).unwrap(), Signal::CONT).unwrap();
    }

    pub(crate) fn state_dir(&self) -> Utf8PathBuf {
        datadir::state_dir(&self.launch.data_dir)
    }

    pub(crate) fn inspect(&self) -> Contents {
        datadir::inspect(&self.launch.data_dir, self.launch.wal_dir.as_deref()).unwrap()
    }

    /// Inspects the data directory, and panics unless it holds a member's data.
    pub(crate) fn data(&self) -> MemberData {
        match self.inspect() {
            Contents::Member(data) => data,
            other => panic!("{other:?}"),
        }
    }

    /// Returns the path of the newest WAL segment.
    pub(crate) fn newest_segment(&self) -> Utf8PathBuf {
        let wal = self.launch.wal_dir.clone().unwrap_or_else(|| self.launch.data_dir.join("member/wal"));
        let names = wal.read_dir_utf8().unwrap().map(|entry| entry.unwrap().path().to_owned());
        names.filter(|path| path.extension() == Some("wal")).max().unwrap()
    }

    fn log(&self) -> String {
        let log = std::fs::read_to_string(self.state_dir().join("etcd.log")).unwrap_or_default();
        let lines: Vec<&str> = log.lines().collect();
        lines[lines.len().saturating_sub(30)..].join("\n")
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("--- last lines of etcd {} of {} ---\n{}", self.program.version, self.launch.name, self.log());
        }
        if let Some(child) = self.child.as_ref().filter(|child| !child.has_exited()) {
            // The PID cannot have been reused, because the process has not been reaped.
            let _ = kill_process(Pid::from_raw(child.pid()).unwrap(), Signal::KILL);
        }
    }
}

/// Nodes that bootstrap one cluster together.
pub(crate) struct Cluster(pub(crate) Vec<Node>);

impl Cluster {
    /// Configures nodes `n0`, `n1`, … as initial members, without starting them.
    pub(crate) fn new(binaries: &Binaries, size: usize) -> Self {
        let members: Vec<(String, Vec<Url>)> = (0..size).map(|n| (format!("n{n}"), vec![url("http")])).collect();
        let node = |(name, urls): &(String, Vec<Url>)| {
            let start = Start::Found { founders: members.clone(), token: "e2d-test-cluster".to_owned() };
            Node::with(binaries, name, urls[0].clone(), start)
        };
        Self(members.iter().map(node).collect())
    }

    /// Starts all nodes and waits until each serves linearizable reads.
    pub(crate) async fn serve(&mut self) -> Vec<Client> {
        self.iter_mut().for_each(Node::start);
        let mut clients = Vec::new();
        for node in self.iter() {
            clients.push(node.wait_until_serving().await);
        }
        clients
    }

    /// Waits until all members agree on a leader, and returns its index.
    pub(crate) async fn leader(&self, clients: &[Client]) -> usize {
        let mut leader = None;
        until("all members to agree on a leader", async || {
            let mut seen = Vec::new();
            for client in clients {
                seen.push(client.status().await.map_err(|e| e.to_string())?);
            }
            let known = seen[0].leader.ok_or("no leader")?;
            leader = seen.iter().position(|status| status.member == known);
            if seen.iter().all(|status| status.leader == Some(known)) { Ok(()) } else { Err("no agreement".to_owned()) }
        })
        .await;
        leader.expect("the leader is one of the cluster's nodes")
    }
}

impl Deref for Cluster {
    type Target = Vec<Node>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl DerefMut for Cluster {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

/// Polls until the condition returns `Ok`, and returns its value. On timeout, panics with `what` and the last error.
pub(crate) async fn until<T>(what: &str, mut condition: impl AsyncFnMut() -> Result<T, String>) -> T {
    let begun = Instant::now();
    loop {
        match condition().await {
            Ok(value) => return value,
            Err(state) if begun.elapsed() > WAIT_TIMEOUT => panic!("timed out waiting for {what}: {state}"),
            Err(_) => tokio::time::sleep(Duration::from_millis(20)).await,
        }
    }
}

/// Puts keys `k0`, `k1`, … through a client.
pub(crate) async fn put(client: &Client, count: usize) {
    for n in 0..count {
        client.raw().kv_client().put(format!("k{n}"), format!("v{n}"), None).await.unwrap();
    }
}

/// Reads a key linearizably.
pub(crate) async fn get(client: &Client, key: &str) -> Option<String> {
    let response = client.raw().kv_client().get(key, None).await.unwrap();
    response.kvs().first().map(|found| found.value_str().unwrap().to_owned())
}
