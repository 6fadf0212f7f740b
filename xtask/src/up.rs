//! `cargo xtask up`: builds e2d and runs a demo cluster on loopback.
//!
//! Three nodes use 127.0.0.1 to 127.0.0.3 and share a backup directory. Like systemd, this command restarts a node that
//! exits. State is in `target/up`, which the next run deletes unless `--keep` is given.

pub(crate) mod aws;
mod node;
mod table;

use crate::build::compile;
use crate::out;
use crate::parts::{self, EtcdVersion, Part};
use crate::workspace::Workspace;
use anyhow::{Context, Result, bail};
use camino::{Utf8Path, Utf8PathBuf};
use node::Node;
use std::io::{IsTerminal, Write};
use std::process::ExitCode;
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};

/// How often the nodes are polled and the table is redrawn.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Settings that all nodes of this run share.
pub(super) struct Config {
    e2d: Utf8PathBuf,
    etcd: Utf8PathBuf,
    dir: Utf8PathBuf,
    nodes: u8,
}

pub(crate) fn run(workspace: &Workspace, nodes: u8, etcd: Option<EtcdVersion>, keep: bool) -> Result<ExitCode> {
    let version = etcd.unwrap_or(if parts::has_go() { EtcdVersion::DEFAULT } else { EtcdVersion::V3_4 });
    let installed = parts::ensure(workspace, &[Part::Protoc, version.part()])?;
    let etcd = installed.last().context("no etcd is installed")?;
    compile(&["--package", "e2d", "--no-default-features"])?;
    let config = Config {
        e2d: workspace.target.join("debug/e2d"),
        etcd: etcd.path.clone().into(),
        dir: workspace.target.join("up"),
        nodes,
    };
    out::note(&format!("etcd {} from {}", etcd.version, etcd.path));
    prepare(&config.dir, keep)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(supervise(&config))
}

/// Creates the state directory and the shared backup store in it. Deletes the previous run's state unless `keep` is
/// set.
fn prepare(dir: &Utf8Path, keep: bool) -> Result<()> {
    let leftover = node::processes_of(dir);
    if !leftover.is_empty() {
        let pids: Vec<String> = leftover.iter().map(ToString::to_string).collect();
        bail!("another run's processes still use {dir}; stop them first: kill {}", pids.join(" "));
    }
    if !keep && dir.exists() {
        fs_err::remove_dir_all(dir)?;
    }
    // The store's directory must exist: e2d does not treat a missing store as an empty one.
    fs_err::create_dir_all(dir.join("store"))?;
    Ok(())
}

/// Starts the nodes, supervises them until SIGINT or SIGTERM, and then stops them.
async fn supervise(config: &Config) -> Result<ExitCode> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut nodes: Vec<Node> = (1..=config.nodes).map(|number| Node::new(config, number)).collect();
    let mut screen = Screen::new();
    let mut ticks = tokio::time::interval(POLL_INTERVAL);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut outcome = Ok(());
    let poll_loop = async {
        loop {
            ticks.tick().await;
            for node in &mut nodes {
                node.ensure_running()?;
            }
            for node in &mut nodes {
                node.poll_status().await;
            }
            screen.draw(config, &nodes);
        }
    };
    tokio::select! {
        failed = poll_loop => outcome = failed,
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
    }
    out::note("\nstopping all nodes, in reverse order; Ctrl-C again kills them");
    let graceful_stop = async {
        for node in nodes.iter_mut().rev() {
            node.stop().await;
        }
    };
    let interrupted_again = tokio::select! {
        () = graceful_stop => false,
        _ = interrupt.recv() => true,
    };
    if interrupted_again {
        nodes.iter_mut().for_each(Node::kill);
    }
    outcome.map(|()| ExitCode::SUCCESS)
}

/// The status display. On a terminal it is redrawn in place; otherwise it is printed again whenever it changes.
struct Screen {
    in_place: bool,
    last: String,
}

impl Screen {
    fn new() -> Self {
        Self { in_place: std::io::stdout().is_terminal(), last: String::new() }
    }

    fn draw(&mut self, config: &Config, nodes: &[Node]) {
        let rows: Vec<table::Row<'_>> = nodes.iter().map(Node::row).collect();
        let text = format!("{}\n{}", table::render(&rows), hints(config, nodes));
        if self.in_place {
            // Move the cursor home, overwrite each line, and clear the rest of the screen.
            let lines = text.replace('\n', "\u{1b}[K\n");
            let _ = write!(std::io::stdout(), "\u{1b}[H{lines}\u{1b}[J").and_then(|()| std::io::stdout().flush());
        } else if text != self.last {
            out::data(&text);
        }
        self.last = text;
    }
}

/// Returns example commands to run in another terminal.
fn hints(config: &Config, nodes: &[Node]) -> String {
    let endpoints: Vec<String> = nodes.iter().map(Node::endpoint).collect();
    let mut hints = vec![
        "In another terminal:".to_owned(),
        format!("  write a key         {}/etcdctl --endpoints={} put k v", config.etcd, endpoints.join(",")),
    ];
    if let Some(node) = nodes.last() {
        let data_dir = node.data_dir();
        hints.push(format!("  show status         {} status --data-dir {data_dir}", config.e2d));
        if let (Some(e2d), Some(etcd)) = (node.pid(), node.etcd_pid()) {
            hints.push(format!("  kill an etcd        kill -9 {etcd}"));
            hints.push(format!("  kill an e2d         kill -9 {e2d}"));
            if config.nodes > 1 {
                hints.push(format!("  lose a whole disk   kill -9 {e2d} {etcd}; rm -r {data_dir}"));
            }
        }
        hints.push(format!("  read its log        tail -f {}", node.log()));
    }
    hints.push("Here: Ctrl-C stops all nodes.\n".to_owned());
    hints.join("\n")
}
