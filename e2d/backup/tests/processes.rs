//! Tests a directory store across processes: write races and killed writers.
//!
//! The child processes are this test binary: the first test acts as a writer when its environment names a directory.

#![expect(clippy::unwrap_used, clippy::panic, reason = "a panic is how a test fails")]

use e2d_backup::store::{Condition, DirectoryStore, Key, Prefix, RootPolicy, Store, StoreError};
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::process::{Child, Command, Stdio};
use std::task::{Context, Poll};
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, ReadBuf};

const DIR_VARIABLE: &str = "E2D_TEST_RACE_FOLDER";
const ROLE_VARIABLE: &str = "E2D_TEST_RACE_ROLE";
const RACERS: usize = 4;
const ROUNDS: usize = 40;

fn key(text: &str) -> Key {
    Key::new(text).unwrap()
}

/// A child process that writes to the store. It is killed on drop.
struct Racer(Child);

impl Racer {
    fn start(dir: &Path, role: &str) -> Self {
        let child = Command::new(std::env::current_exe().unwrap())
            .args(["--exact", "racing_processes_have_one_winner"])
            .envs([(DIR_VARIABLE, dir.as_os_str()), (ROLE_VARIABLE, role.as_ref())])
            .stdout(Stdio::null())
            .spawn();
        Self(child.unwrap())
    }
}

impl Drop for Racer {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn wait_until(what: &str, mut holds: impl FnMut() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(30);
    while !holds() {
        assert!(Instant::now() < deadline, "timed out waiting for {what}");
        std::thread::sleep(Duration::from_millis(1));
    }
}

fn store(dir: &Path) -> DirectoryStore {
    DirectoryStore::new(dir.to_str().unwrap(), RootPolicy::MustExist)
}

/// Races to create each round's object, and then increments the counter by compare-and-swap.
async fn race(dir: &Path, store: &DirectoryStore) {
    let me = std::process::id().to_string();
    std::fs::write(dir.join(format!(".ready-{me}")), "").unwrap();
    wait_until("the start signal", || dir.join(".go").exists());
    for round in 0..ROUNDS {
        match store.put(&key(&format!("rounds/{round}")), me.as_bytes(), Condition::Absent).await {
            Ok(_) => {
                std::fs::write(dir.join(format!(".won-{round}-{me}")), "").unwrap();
            }
            Err(StoreError::Conflict { .. }) => {}
            Err(error) => panic!("{error:?}"),
        }
    }
    let mut left = ROUNDS;
    while left > 0 {
        let found = store.get(&key("counter"), 99).await.unwrap().unwrap();
        let next = std::str::from_utf8(&found.bytes).unwrap().parse::<usize>().unwrap() + 1;
        match store.put(&key("counter"), next.to_string().as_bytes(), Condition::Matches(found.version)).await {
            Ok(_) => left -= 1,
            Err(StoreError::Conflict { .. }) => {}
            Err(error) => panic!("{error:?}"),
        }
    }
}

/// A source that never ends.
struct Endless;

impl AsyncRead for Endless {
    fn poll_read(self: Pin<&mut Self>, _: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<std::io::Result<()>> {
        buf.put_slice(&[7; 4096][..buf.remaining().min(4096)]);
        Poll::Ready(Ok(()))
    }
}

/// Runs in a child process, and writes to the store as `ROLE_VARIABLE` directs.
async fn racer(dir: &Path) {
    let store = store(dir);
    match std::env::var(ROLE_VARIABLE).unwrap().as_str() {
        "race" => race(dir, &store).await,
        _ => drop(store.put_stream(&key("archives/1/endless"), &mut Endless).await),
    }
}

/// S1: only one process can claim a new epoch.
#[tokio::test]
async fn racing_processes_have_one_winner() {
    if let Some(dir) = std::env::var_os(DIR_VARIABLE).map(PathBuf::from) {
        return racer(&dir).await;
    }
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path();
    store(dir).put(&key("counter"), b"0", Condition::Absent).await.unwrap();
    let mut racers: Vec<Racer> = (0..RACERS).map(|_| Racer::start(dir, "race")).collect();
    let ready = || std::fs::read_dir(dir).unwrap().filter(|e| name(e).starts_with(".ready-")).count();
    wait_until("all writer processes to be ready", || ready() == RACERS);
    std::fs::write(dir.join(".go"), "").unwrap();
    for racer in &mut racers {
        assert!(racer.0.wait().unwrap().success());
    }
    for round in 0..ROUNDS {
        let won: Vec<String> = std::fs::read_dir(dir)
            .unwrap()
            .filter_map(|entry| name(&entry).strip_prefix(&format!(".won-{round}-")).map(str::to_owned))
            .collect();
        let found = store(dir).get(&key(&format!("rounds/{round}")), 99).await.unwrap().unwrap();
        assert_eq!(won, [String::from_utf8(found.bytes).unwrap()], "round {round}");
    }
    let count = store(dir).get(&key("counter"), 99).await.unwrap().unwrap();
    assert_eq!(String::from_utf8(count.bytes).unwrap(), (RACERS * ROUNDS).to_string());
}

fn name(entry: &std::io::Result<std::fs::DirEntry>) -> String {
    entry.as_ref().unwrap().file_name().into_string().unwrap()
}

/// After a real SIGKILL, the object never appears, and the next writer succeeds and removes the staged file.
#[tokio::test]
async fn killed_writer_leaves_no_partial_object() {
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path();
    let state = dir.join(".e2d-store");
    let parts = || -> Vec<u64> {
        let entries = std::fs::read_dir(&state).into_iter().flatten();
        let parts = entries.filter(|entry| name(entry).contains(".part"));
        parts.map(|entry| entry.unwrap().metadata().unwrap().len()).collect()
    };
    let writer = Racer::start(dir, "stream");
    wait_until("the staged file to exceed 1 MiB", || parts().iter().any(|size| *size > 1 << 20));
    drop(writer);

    assert_eq!(parts().len(), 1);
    let store = store(dir);
    assert_eq!(store.get(&key("archives/1/endless"), 9).await.unwrap(), None);
    assert!(store.list(&Prefix::default(), None, 9).await.unwrap().entries.is_empty());
    store.put_stream(&key("archives/1/endless"), &mut b"whole".as_slice()).await.unwrap();
    assert_eq!(store.get(&key("archives/1/endless"), 9).await.unwrap().unwrap().bytes, b"whole");
    assert!(parts().is_empty(), "{:?}", parts());
}
