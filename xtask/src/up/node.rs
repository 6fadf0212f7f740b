//! Supervises one demo node and polls its status.
//!
//! Each e2d has its own process group, so Ctrl-C reaches only xtask, which stops the nodes one at a time. The etcd
//! process is tracked to show its PID, and to stop it if it outlives a killed e2d.

use super::{Config, table};
use crate::out;
use anyhow::{Context, Result, bail};
use camino::{Utf8Path, Utf8PathBuf};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::net::Ipv4Addr;
use std::process::{ExitStatus, Stdio};
use std::time::{Duration, Instant};
use tokio::process::{Child, Command};

/// How long to wait before restarting a node that has exited.
const RESTART_DELAY: Duration = Duration::from_secs(3);
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);
/// Allows for a graceful stop: the leadership transfer, the final delta and etcd's own shutdown.
const STOP_TIMEOUT: Duration = Duration::from_mins(1);
/// How often to check whether an orphaned process has exited. It is not a child of xtask, so `wait` does not work.
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Exit codes that a restart cannot fix: 2 for a usage error, and 78 for invalid configuration or another cluster's
/// data.
const FATAL_EXIT_CODES: [i32; 2] = [2, 78];
const LAST_LINES: usize = 5;

pub(super) struct Node {
    name: String,
    address: Ipv4Addr,
    data_dir: Utf8PathBuf,
    log: Utf8PathBuf,
    e2d: Utf8PathBuf,
    arguments: Vec<String>,
    child: Option<Child>,
    /// When e2d exited, and with which status.
    last_exit: Option<(Instant, ExitStatus)>,
    status: Option<Value>,
}

impl Node {
    pub(super) fn new(config: &Config, number: u8) -> Self {
        let name = format!("n{number}");
        let data_dir = config.dir.join(&name);
        let mut node = Self {
            address: address(number),
            log: config.dir.join(format!("{name}.log")),
            e2d: config.e2d.clone(),
            arguments: vec!["run".into(), format!("--data-dir={data_dir}"), format!("--etcd-bin-dir={}", config.etcd)],
            name,
            data_dir,
            child: None,
            last_exit: None,
            status: None,
        };
        if config.nodes > 1 {
            node.arguments.extend(cluster_flags(&node.name, number, config));
        }
        node
    }

    /// Starts e2d if it is not running and the restart delay has passed. If it exited with a fatal code, fails with its
    /// last log lines.
    pub(super) fn ensure_running(&mut self) -> Result<()> {
        if let Some(child) = &mut self.child {
            let Some(status) = child.try_wait()? else { return Ok(()) };
            self.child = None;
            self.status = None;
            self.last_exit = Some((Instant::now(), status));
            if status.code().is_some_and(|code| FATAL_EXIT_CODES.contains(&code)) {
                bail!("{} failed permanently: {status}; last log lines:\n{}", self.name, self.last_lines(LAST_LINES));
            }
        }
        if self.last_exit.as_ref().is_none_or(|(when, _)| when.elapsed() >= RESTART_DELAY) {
            self.start()?;
        }
        Ok(())
    }

    fn start(&mut self) -> Result<()> {
        let log = fs_err::OpenOptions::new().create(true).append(true).open(&self.log)?.into_parts().0;
        let child = Command::new(&self.e2d)
            .args(&self.arguments)
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .process_group(0)
            .spawn()
            .with_context(|| format!("cannot start {}", self.e2d))?;
        self.child = Some(child);
        self.last_exit = None;
        Ok(())
    }

    /// Runs `e2d status`. A timeout or invalid JSON clears the stored status.
    pub(super) async fn poll_status(&mut self) {
        if self.child.is_none() {
            return;
        }
        let mut command = Command::new(&self.e2d);
        command.args(["status", "--output", "json", "--data-dir", self.data_dir.as_str()]);
        command.stdin(Stdio::null()).stderr(Stdio::null()).kill_on_drop(true);
        let result = tokio::time::timeout(STATUS_TIMEOUT, command.output()).await;
        self.status = result.ok().and_then(Result::ok).and_then(|output| serde_json::from_slice(&output.stdout).ok());
    }

    /// Gracefully stops e2d, and any etcd that a killed e2d left behind. Kills them if they do not exit in time.
    pub(super) async fn stop(&mut self) {
        if let Some(child) = &mut self.child {
            if let Some(pid) = child.id() {
                signal(pid, Signal::TERM);
            }
            match tokio::time::timeout(STOP_TIMEOUT, child.wait()).await {
                Ok(Ok(status)) => out::note(&format!("{}: {status}", self.name)),
                Ok(Err(error)) => out::note(&format!("{}: {error}", self.name)),
                Err(_) => out::note(&format!("{} did not stop within {STOP_TIMEOUT:?}", self.name)),
            }
        }
        for pid in processes_of(&self.data_dir) {
            out::note(&format!("{}: stopping orphaned process {pid}", self.name));
            signal(pid, Signal::TERM);
        }
        let deadline = Instant::now() + STOP_TIMEOUT;
        while Instant::now() < deadline && !processes_of(&self.data_dir).is_empty() {
            tokio::time::sleep(EXIT_POLL_INTERVAL).await;
        }
        self.kill();
    }

    /// Sends SIGKILL to the node's e2d and etcd.
    pub(super) fn kill(&mut self) {
        if let Some(child) = &mut self.child {
            // It may have exited already.
            let _ = child.start_kill();
        }
        for pid in processes_of(&self.data_dir) {
            signal(pid, Signal::KILL);
        }
    }

    pub(super) fn row(&self) -> table::Row<'_> {
        let state = match (&self.child, &self.last_exit) {
            (Some(_), _) => "up".to_owned(),
            (None, Some((_, status))) => status.to_string(),
            (None, None) => "new".to_owned(),
        };
        table::Row {
            name: &self.name,
            endpoint: self.endpoint(),
            pid: self.pid(),
            etcd_pid: self.etcd_pid(),
            state,
            status: self.status.as_ref(),
            last_line: if self.status.is_none() { self.last_lines(1) } else { String::new() },
        }
    }

    pub(super) fn pid(&self) -> Option<u32> {
        self.child.as_ref().and_then(Child::id)
    }

    pub(super) fn etcd_pid(&self) -> Option<u32> {
        processes_of(&self.data_dir)
            .into_iter()
            .find(|pid| fs_err::read_to_string(format!("/proc/{pid}/comm")).is_ok_and(|name| name.trim() == "etcd"))
    }

    pub(super) fn endpoint(&self) -> String {
        format!("{}:2379", self.address)
    }

    pub(super) fn data_dir(&self) -> &Utf8Path {
        &self.data_dir
    }

    pub(super) fn log(&self) -> &Utf8Path {
        &self.log
    }

    fn last_lines(&self, count: usize) -> String {
        let text = fs_err::read(&self.log).unwrap_or_default();
        let text = String::from_utf8_lossy(&text).into_owned();
        let lines: Vec<&str> = text.lines().collect();
        lines[lines.len().saturating_sub(count)..].join("\n")
    }
}

/// Returns the address of node `number`. All of 127.0.0.0/8 is loopback.
fn address(number: u8) -> Ipv4Addr {
    Ipv4Addr::new(127, 0, 0, number)
}

/// Returns the extra flags for a node of a multi-node cluster: its addresses, the bootstrap addresses and the shared
/// store.
fn cluster_flags(name: &str, number: u8, config: &Config) -> Vec<String> {
    let host = address(number);
    let others: Vec<String> = (1..=config.nodes).map(|other| format!("{}:7980", address(other))).collect();
    vec![
        format!("--name={name}"),
        format!("--host={host}"),
        format!("--client-addr={host}:2379"),
        format!("--peer-addr={host}:2380"),
        format!("--gossip-addr={host}:7980"),
        format!("--admin-addr={host}:7981"),
        format!("--metrics-addr={host}:7982"),
        format!("--bootstrap-addrs={}", others.join(",")),
        format!("--required-cluster-size={}", config.nodes),
        format!("--snapshot-url=file://{}/store/", config.dir),
    ]
}

/// Returns the PIDs of the e2d and etcd processes that have `dir`, or a path below it, as an argument.
pub(super) fn processes_of(dir: &Utf8Path) -> Vec<u32> {
    let Ok(entries) = fs_err::read_dir("/proc") else { return Vec::new() };
    let pids = entries.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
    pids.filter(|pid| *pid != std::process::id())
        .filter(|pid| {
            let line = fs_err::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
            is_server_in(&String::from_utf8_lossy(&line), dir)
        })
        .collect()
}

/// Whether a NUL-separated command line from `/proc` runs `e2d run` or etcd on `dir`.
fn is_server_in(line: &str, dir: &Utf8Path) -> bool {
    let mut words = line.split('\0');
    let program = words.next().map(|word| word.rsplit('/').next().unwrap_or(word));
    let runs = matches!(program, Some("etcd")) || (program == Some("e2d") && words.clone().next() == Some("run"));
    let mut values = words.map(|word| word.split_once('=').map_or(word, |(_, value)| value));
    runs && values.any(|value| Utf8Path::new(value).starts_with(dir))
}

fn signal(pid: u32, signal: Signal) {
    if let Some(pid) = i32::try_from(pid).ok().and_then(Pid::from_raw) {
        // The process may have exited already.
        let _ = kill_process(pid, signal);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_servers_that_use_the_directory_match() {
        let dir = Utf8Path::new("/t/up/n1");
        for line in [
            "/p/etcd\0--data-dir=/t/up/n1\0--name=x\0",
            "/p/etcd\0--data-dir\0/t/up/n1\0",
            "/t/debug/e2d\0run\0--data-dir=/t/up/n1\0",
            "/p/etcd\0--config-file=/t/up/n1/e2d/etcd.yaml\0",
        ] {
            assert!(is_server_in(line, dir), "{line}");
        }
        for line in [
            "/p/etcd\0--data-dir=/t/up/n10\0",
            "/p/etcd\0--data-dir=/var/lib/etcd\0",
            "tail\0-f\0/t/up/n1/log\0",
            "/t/debug/e2d\0status\0--data-dir\0/t/up/n1\0",
            "",
        ] {
            assert!(!is_server_in(line, dir), "{line}");
        }
    }

    #[test]
    fn three_nodes_share_a_store_and_nothing_else() {
        let config = Config { e2d: "e2d".into(), etcd: "/p".into(), dir: "/t/up".into(), nodes: 3 };
        let second = Node::new(&config, 2).arguments;
        let has = |argument: &str| second.iter().any(|known| known == argument);
        assert!(has("--data-dir=/t/up/n2") && has("--snapshot-url=file:///t/up/store/"), "{second:?}");
        assert!(has("--bootstrap-addrs=127.0.0.1:7980,127.0.0.2:7980,127.0.0.3:7980"), "{second:?}");
        let own = second.iter().filter(|argument| argument.contains("=127.0.0.2:")).count();
        assert_eq!(own, 5, "{second:?}");
        let single = Config { nodes: 1, ..config };
        assert_eq!(Node::new(&single, 1).arguments, ["run", "--data-dir=/t/up/n1", "--etcd-bin-dir=/p"]);
    }
}
