//! Snapshot verification when the data disk is full.

use crate::machine::{Ended, Machine, PATIENCE, gate, mounted};
use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{EtcdVersion, Process, wait_for};
use serde_json::Value;
use std::io::Write as _;

/// A node whose state directory (`<data-dir>/e2d`) is a small tmpfs in its own mount namespace. Its backup store is on
/// another file system.
struct Narrow {
    machine: Machine,
    node: Process,
    url: String,
}

impl Narrow {
    fn start(story: &str) -> Result<Self> {
        let machine = Machine::new(story, EtcdVersion::DEFAULT)?;
        let (backups, home) = (machine.folder().join("store"), machine.data.join("e2d"));
        fs_err::create_dir(&backups)?;
        fs_err::create_dir_all(&home)?;
        let url = format!("file://{backups}/");
        let setup = format!("mount -t tmpfs -o size=8m tmpfs {home}");
        let run = ["run", "--etcd-bin-dir", machine.etcd.as_str(), "--log-format", "json", "--snapshot-url", &url];
        let arguments = [&run[..], &["--data-dir", machine.data.as_str()]].concat();
        let node = machine.scratch.spawn("narrow", &mut mounted(&machine, &setup, &arguments)?)?;
        Ok(Self { machine, node, url })
    }

    fn list(&self) -> Result<Vec<Value>> {
        let listed = self.machine.json(&["snapshot", "list", "--snapshot-url", &self.url])?;
        Ok(listed.as_array().context("no list")?.clone())
    }

    /// Returns the state of each snapshot, newest first.
    fn states(&self) -> Result<Vec<String>> {
        let state = |row: &Value| row["state"].as_str().unwrap_or_default().to_owned();
        Ok(self.list()?.iter().map(state).collect())
    }

    /// Runs `e2d snapshot save` in the node's mount namespace, where its state directory is visible.
    fn save(&self) -> Result<Ended> {
        let pid = self.node.pid().to_string();
        let mut command = self.machine.command("nsenter");
        command.args(["--target", &pid, "--mount", e2d_testkit::Parts::e2d()?.as_str(), "snapshot", "save"]);
        Ok(command.args(["--output", "json", "--data-dir", self.machine.data.as_str()]).output()?.into())
    }

    fn saved(&self) -> Result<Value> {
        let saved = self.save()?;
        ensure!(saved.code == Some(0), "{saved:#?}");
        Ok(serde_json::from_str(&saved.stdout)?)
    }

    /// Returns a path to the state directory as the node sees it.
    fn home(&self) -> Utf8PathBuf {
        let root = Utf8PathBuf::from(format!("/proc/{}/root", self.node.pid()));
        root.join(self.machine.data.join("e2d").as_str().trim_start_matches('/'))
    }
}

/// Fills a file system until 512 KiB are free, and returns the path of the ballast file.
fn fill(folder: &Utf8Path) -> Result<Utf8PathBuf> {
    let path = folder.join("ballast");
    let mut ballast = fs_err::File::create(&path)?;
    let chunk = vec![1; 1 << 16];
    while ballast.write_all(&chunk).is_ok() {}
    let taken = ballast.metadata()?.len();
    ballast.set_len(taken.saturating_sub(1 << 19))?;
    Ok(path)
}

/// S15 S21: while e2d lacks the disk space to verify a snapshot, it uploads no further ones, and its error names the
/// directory and the space needed. Once there is space, it verifies the pending snapshot first.
#[test]
fn unverified_snapshot_is_verified_before_another_is_taken() -> Result<()> {
    let narrow = Narrow::start("scratch")?;
    wait_for(PATIENCE, "the first archive", || -> Result<()> {
        let states = narrow.states()?;
        ensure!(states == ["verified"], "{states:?}");
        Ok(())
    })?;
    let ballast = fill(&narrow.home())?;
    narrow.machine.etcdctl(&[], "put a b")?;
    for _ in 0..3 {
        let refused = narrow.save()?;
        let place = format!("{}/e2d: need ", narrow.machine.data);
        ensure!(refused.code == Some(1) && refused.stderr.contains(&place), "{refused:#?}");
        ensure!(refused.stderr.contains("was uploaded but not verified"), "{refused:#?}");
        // Keep changing the data, so that a new snapshot would differ.
        narrow.machine.etcdctl(&[], "put a c")?;
        let states = narrow.states()?;
        ensure!(states == ["not verified", "verified"], "{states:?}");
    }
    fs_err::remove_file(ballast)?;
    // The pending snapshot is outdated by now, so e2d verifies it and then takes a new one.
    let saved = narrow.saved()?;
    ensure!(narrow.states()? == ["verified", "verified", "verified"], "{:?}", narrow.list()?);

    // Simulate a leader that died before verifying its snapshot, with no writes since.
    let newest = narrow.list()?[0].clone();
    ensure!(newest["id"] == saved["id"], "{newest:#} {saved:#}");
    let name = newest["name"].as_str().context("no name")?;
    fs_err::remove_file(narrow.machine.folder().join("store").join(format!("{name}.check")))?;
    let again = narrow.saved()?;
    ensure!(again == saved, "{again:#} {saved:#}");
    ensure!(narrow.states()? == ["verified", "verified", "verified"], "{:?}", narrow.list()?);
    Machine::stop(narrow.node)?;
    narrow.machine.passed(&gate().allow("action failed", "there is no room for a read-back"))
}
