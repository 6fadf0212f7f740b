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
const TICK: Duration = Duration::from_secs(1);

/// Settings that all nodes of this run share.
pub(super) struct Setting {
    e2d: Utf8PathBuf,
    etcd: Utf8PathBuf,
    folder: Utf8PathBuf,
    nodes: u8,
}

pub(crate) fn run(workspace: &Workspace, nodes: u8, etcd: Option<EtcdVersion>, keep: bool) -> Result<ExitCode> {
    let version = etcd.unwrap_or(if parts::has_go() { EtcdVersion::DEFAULT } else { EtcdVersion::V3_4 });
    let installed = parts::ensure(workspace, &[Part::Protoc, version.part()])?;
    let etcd = installed.last().context("no etcd is installed")?;
    compile(&["--package", "e2d", "--no-default-features"])?;
    let setting = Setting {
        e2d: workspace.target.join("debug/e2d"),
        etcd: etcd.path.clone().into(),
        folder: workspace.target.join("up"),
        nodes,
    };
    out::note(&format!("etcd {} from {}", etcd.version, etcd.path));
    prepare(&setting.folder, keep)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(supervise(&setting))
}

/// Creates the state directory and the shared backup store in it. Deletes the previous run's state unless `keep` is
/// set.
fn prepare(folder: &Utf8Path, keep: bool) -> Result<()> {
    let left = node::processes_of(folder);
    if !left.is_empty() {
        let pids: Vec<String> = left.iter().map(ToString::to_string).collect();
        bail!("another run's processes still use {folder}; stop them first: kill {}", pids.join(" "));
    }
    if !keep && folder.exists() {
        fs_err::remove_dir_all(folder)?;
    }
    // The store's directory must exist: e2d does not treat a missing store as an empty one.
    fs_err::create_dir_all(folder.join("store"))?;
    Ok(())
}

/// Starts the nodes, supervises them until SIGINT or SIGTERM, and then stops them.
async fn supervise(setting: &Setting) -> Result<ExitCode> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut nodes: Vec<Node> = (1..=setting.nodes).map(|number| Node::new(setting, number)).collect();
    let mut screen = Screen::new();
    let mut ticks = tokio::time::interval(TICK);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut outcome = Ok(());
    let tend = async {
        loop {
            ticks.tick().await;
            for node in &mut nodes {
                node.tend()?;
            }
            for node in &mut nodes {
                node.look().await;
            }
            screen.draw(setting, &nodes);
        }
    };
    tokio::select! {
        failed = tend => outcome = failed,
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
    }
    out::note("\nstopping all nodes, the last one first; Ctrl-C again kills them");
    let in_order = async {
        for node in nodes.iter_mut().rev() {
            node.stop().await;
        }
    };
    let again = tokio::select! {
        () = in_order => false,
        _ = interrupt.recv() => true,
    };
    if again {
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

    fn draw(&mut self, setting: &Setting, nodes: &[Node]) {
        let rows: Vec<table::Row<'_>> = nodes.iter().map(Node::row).collect();
        let text = format!("{}\n{}", table::render(&rows), hints(setting, nodes));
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
fn hints(setting: &Setting, nodes: &[Node]) -> String {
    let endpoints: Vec<String> = nodes.iter().map(Node::endpoint).collect();
    let mut hints = vec![
        "In another terminal:".to_owned(),
        format!("  write a key         {}/etcdctl --endpoints={} put k v", setting.etcd, endpoints.join(",")),
    ];
    if let Some(node) = nodes.last() {
        let folder = node.data_dir();
        hints.push(format!("  show status         {} status --data-dir {folder}", setting.e2d));
        if let (Some(e2d), Some(etcd)) = (node.pid(), node.etcd_pid()) {
            hints.push(format!("  kill an etcd        kill -9 {etcd}"));
            hints.push(format!("  kill an e2d         kill -9 {e2d}"));
            if setting.nodes > 1 {
                hints.push(format!("  lose a whole disk   kill -9 {e2d} {etcd}; rm -r {folder}"));
            }
        }
        hints.push(format!("  read its log        tail -f {}", node.log()));
    }
    hints.push("Here: Ctrl-C stops all nodes.\n".to_owned());
    hints.join("\n")
}
