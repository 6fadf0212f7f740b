//! Snapshots, drills and defragmentation when their disk is too small.

use crate::machine::{Machine, WAIT_TIMEOUT, log_gate};
use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{EtcdVersion, Process, wait_for, wait_for_text};
use e2d_tests_cli::CommandOutput;
use serde_json::Value;
use std::io::Write as _;
use std::time::{Duration, Instant};

/// A verified snapshot, in the JSON of `e2d snapshot list`.
const VERIFIED: &str = r#""state": "verified""#;

/// A node whose state directory (`<data-dir>/e2d`) is a small tmpfs in its own mount namespace. Its backup store is on
/// another file system.
struct SmallDiskNode {
    machine: Machine,
    node: Process,
    url: String,
}

impl SmallDiskNode {
    fn start(scenario: &str) -> Result<Self> {
        let machine = Machine::new(scenario, EtcdVersion::DEFAULT)?;
        let ((_, url), state_dir) = (machine.create_store("store")?, machine.data.join("e2d"));
        fs_err::create_dir_all(&state_dir)?;
        let setup = format!("mount -t tmpfs -o size=8m tmpfs {state_dir}");
        let node = machine.run_with_mounts("narrow", &setup, &["--snapshot-url", &url])?;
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
    fn save(&self) -> Result<CommandOutput> {
        let pid = self.node.pid().to_string();
        let mut command = self.machine.command("nsenter");
        command.args(["--target", &pid, "--mount", e2d_testkit::Parts::e2d()?.as_str(), "snapshot", "save"]);
        Ok(command.args(["--output", "json", "--data-dir", self.machine.data.as_str()]).output()?.into())
    }

    fn save_ok(&self) -> Result<Value> {
        let saved = self.save()?;
        ensure!(saved.code == 0, "{saved:#?}");
        Ok(serde_json::from_str(&saved.stdout)?)
    }

    /// Returns a path to the state directory as the node sees it.
    fn state_dir(&self) -> Utf8PathBuf {
        let root = Utf8PathBuf::from(format!("/proc/{}/root", self.node.pid()));
        root.join(self.machine.data.join("e2d").as_str().trim_start_matches('/'))
    }
}

/// Fills a file system until 512 KiB are free, and returns the path of the ballast file.
fn fill(dir: &Utf8Path) -> Result<Utf8PathBuf> {
    let path = dir.join("ballast");
    let mut ballast = fs_err::File::create(&path)?;
    let chunk = vec![1; 1 << 16];
    while ballast.write_all(&chunk).is_ok() {}
    let size = ballast.metadata()?.len();
    ballast.set_len(size.saturating_sub(1 << 19))?;
    Ok(path)
}

/// S15 S21: while e2d lacks the disk space to verify a snapshot, it uploads no further ones, and its error names the
/// directory and the space needed. Once there is space, it verifies the pending snapshot first.
#[test]
fn unverified_snapshot_is_verified_before_another_is_taken() -> Result<()> {
    let fixture = SmallDiskNode::start("scratch")?;
    wait_for(WAIT_TIMEOUT, "the first snapshot", || -> Result<()> {
        let states = fixture.states()?;
        ensure!(states == ["verified"], "{states:?}");
        Ok(())
    })?;
    let ballast = fill(&fixture.state_dir())?;
    fixture.machine.etcdctl(&[], "put a b")?;
    for _ in 0..3 {
        let refused = fixture.save()?;
        let expected = format!("{}/e2d: need ", fixture.machine.data);
        ensure!(refused.code == 1 && refused.stderr.contains(&expected), "{refused:#?}");
        ensure!(refused.stderr.contains("was uploaded but not verified"), "{refused:#?}");
        // Keep changing the data, so that a new snapshot would differ.
        fixture.machine.etcdctl(&[], "put a c")?;
        let states = fixture.states()?;
        ensure!(states == ["not verified", "verified"], "{states:?}");
    }
    fs_err::remove_file(ballast)?;
    // The pending snapshot is outdated by now, so e2d verifies it and then takes a new one.
    let saved = fixture.save_ok()?;
    ensure!(fixture.states()? == ["verified", "verified", "verified"], "{:?}", fixture.list()?);

    // Simulate a leader that died before verifying its snapshot, with no writes since.
    let newest = fixture.list()?[0].clone();
    ensure!(newest["id"] == saved["id"], "{newest:#} {saved:#}");
    let name = newest["name"].as_str().context("no name")?;
    fs_err::remove_file(fixture.machine.dir().join("store").join(format!("{name}.check")))?;
    let again = fixture.save_ok()?;
    ensure!(again == saved, "{again:#} {saved:#}");
    ensure!(fixture.states()? == ["verified", "verified", "verified"], "{:?}", fixture.list()?);
    Machine::stop(fixture.node)?;

    let because = "the disk is too full to verify a snapshot";
    fixture.machine.passed(&log_gate().allow("action failed", because).allow("InsufficientDiskSpace", because))
}

/// S19 S21: the status, the metrics and `doctor` agree that a drill would not fit, and it runs there once it does.
#[test]
fn scratch_disk_that_is_too_small_for_a_drill_is_reported_until_it_grows() -> Result<()> {
    let machine = Machine::new("scratch-dir", EtcdVersion::DEFAULT)?;
    let scratch = machine.dir().join("scratch");
    fs_err::create_dir(&scratch)?;
    let setup = format!("mount -t tmpfs -o size=100m tmpfs {scratch}");
    let node = machine.run_with_mounts("small", &setup, &["--scratch-dir", scratch.as_str(), "--drill-interval=1s"])?;
    let on_node = |command: &[&str]| -> Result<CommandOutput> {
        let mut nsenter = machine.command("nsenter");
        Ok(nsenter.args(["--target", &node.pid().to_string(), "--mount"]).args(command).output()?.into())
    };

    let shortage = format!("of free space in {scratch}/e2d, which has");
    machine.wait_status("the shortage", |status| {
        status["health"]["reason"] == "InsufficientDiskSpace" && status["degraded"].to_string().contains(&shortage)
    })?;

    let metrics = machine.scrape("/metrics")?;
    ensure!(metrics.contains("e2d_disk_needed_bytes{work=\"drill\"} 268"), "{metrics}");
    ensure!(metrics.contains("e2d_disk_free_bytes{work=\"drill\"} 10"), "{metrics}");

    let e2d = e2d_testkit::Parts::e2d()?;
    let doctor = on_node(&[e2d.as_str(), "doctor", "--output=json", "--data-dir", machine.data.as_str()])?;
    ensure!(doctor.stdout.contains("free space, enlarge the volume, or set --scratch-dir"), "{doctor:#?}");

    let grown = on_node(&["mount", "-o", "remount,size=500m", scratch.as_str()])?;
    ensure!(grown.code == 0, "{grown:#?}");
    machine.wait_status("a drill to pass", |status| {
        status["health"]["state"] == "healthy" && status["store"]["drill"]["fault"] == ""
    })?;

    let private_dir = format!("/proc/{}/root{scratch}/e2d", node.pid());
    wait_for(WAIT_TIMEOUT, "a drill on the scratch disk", || fs_err::metadata(format!("{private_dir}/drill")))?;
    ensure!(!machine.data.join("e2d/drill").exists(), "a drill used the data directory");

    Machine::stop(node)?;
    machine.passed(&log_gate().allow("InsufficientDiskSpace", "the scratch disk is too small at first"))
}

/// S19 S21
#[test]
fn deleted_scratch_directory_is_reported_and_created_again() -> Result<()> {
    let machine = Machine::new("scratch-deleted", EtcdVersion::DEFAULT)?;
    let scratch = machine.dir().join("scratch");
    fs_err::create_dir(&scratch)?;
    let node = machine.run(&["--scratch-dir", scratch.as_str()])?;
    wait_for_text(WAIT_TIMEOUT, VERIFIED, || machine.cli_ok(&["snapshot", "list", "--output=json"]))?;

    fs_err::remove_dir_all(&scratch)?;
    machine.wait_status("the loss", |status| status["health"]["reason"] == "ScratchDirUnusable")?;

    fs_err::create_dir(&scratch)?;
    machine.wait_status("the repair", |status| status["health"]["state"] == "healthy")?;
    machine.etcdctl(&[], "put a b")?;
    machine.json(&["snapshot", "save"])?;

    let abandoned = scratch.join("e2d/drill");
    fs_err::create_dir(&abandoned)?;
    wait_until_deleted(&abandoned)?;

    Machine::stop(node)?;
    machine.passed(&log_gate().allow("ScratchDirUnusable", "the test deletes the directory"))
}

/// S21: e2d starts no work that would fill etcd's disk, and cleans up after a defragmentation that has.
#[test]
fn defragmentation_and_pause_that_do_not_fit_are_refused() -> Result<()> {
    let machine = Machine::new("full-defrag", EtcdVersion::DEFAULT)?;
    let (_, url) = machine.create_store("store")?;
    fs_err::create_dir_all(&machine.data)?;
    let setup = format!("mount -t tmpfs -o size=300m,mode=700 tmpfs {}", machine.data);
    let node = machine.run_with_mounts("tight", &setup, &["--snapshot-url", &url, "--drill-interval=0"])?;
    let data_dir = Utf8PathBuf::from(format!("/proc/{}/root{}", node.pid(), machine.data));
    let e2d = |arguments: &[&str]| -> Result<CommandOutput> {
        let mut nsenter = machine.command("nsenter");
        nsenter.args(["--target", &node.pid().to_string(), "--mount", e2d_testkit::Parts::e2d()?.as_str()]);
        Ok(nsenter.args(arguments).args(["--data-dir", machine.data.as_str()]).output()?.into())
    };
    let etcdctl = |arguments: &[&str]| -> Result<CommandOutput> {
        Ok(machine.command(machine.etcd.join("etcdctl").as_str()).args(arguments).output()?.into())
    };
    let wait_for_status = |text: &str| wait_for_text(WAIT_TIMEOUT, text, || Ok(e2d(&["status"])?.stdout));
    wait_for_text(WAIT_TIMEOUT, VERIFIED, || Ok(e2d(&["snapshot", "list", "--output=json"])?.stdout))?;

    let value = "v".repeat(100_000);
    for key in 0..20 {
        let put = etcdctl(&["put", &key.to_string(), &value])?;
        ensure!(put.code == 0, "{put:#?}");
    }
    fill(&data_dir.join("e2d"))?;
    wait_for_status("the next snapshot needs")?;
    wait_for_status("the next defragmentation needs")?;

    let started = Instant::now();
    let defrag = e2d(&["defrag"])?;
    ensure!(started.elapsed() < Duration::from_secs(20), "the refusal waited for the disk to clear by itself");
    ensure!(defrag.code != 0, "{defrag:#?}");
    ensure!(defrag.stderr.contains("too little free disk space"), "{defrag:#?}");

    let pause = e2d(&["pause", "--yes"])?;
    ensure!(pause.code != 0, "{pause:#?}");
    ensure!(pause.stderr.contains("InsufficientDiskSpace"), "{pause:#?}");

    let unguarded = etcdctl(&["defrag"])?;
    ensure!(unguarded.stderr.contains("no space left"), "{unguarded:#?}");
    let is_copy = |entry: &camino::Utf8DirEntry| entry.file_name().starts_with("db.tmp");
    let copy = data_dir.join("member/snap").read_dir_utf8()?.flatten().find(is_copy).context("etcd left no copy")?;
    wait_until_deleted(copy.path())?;

    fs_err::remove_file(data_dir.join("e2d/ballast"))?;
    let defrag = e2d(&["defrag"])?;
    ensure!(defrag.code == 0, "{defrag:#?}");

    Machine::stop(node)?;
    machine.passed(&log_gate().allow("InsufficientDiskSpace", "the test fills the disk"))
}

fn wait_until_deleted(path: &Utf8Path) -> Result<()> {
    wait_for(WAIT_TIMEOUT, &format!("the deletion of {path}"), || -> Result<()> {
        ensure!(!path.exists(), "it exists");
        Ok(())
    })
}

#[test]
fn missing_scratch_directory_is_refused() -> Result<()> {
    let machine = Machine::new("no-scratch-dir", EtcdVersion::DEFAULT)?;
    let missing = machine.dir().join("unmounted");

    let refused = machine.run_until_exit(&["--scratch-dir", missing.as_str()])?;

    ensure!(refused.code == 78, "{refused:#?}");
    ensure!(refused.stderr.contains("ScratchDirUnusable"), "{refused:#?}");
    ensure!(!missing.exists(), "the directory was created");
    machine.passed(&log_gate().allow("ScratchDirUnusable", "the directory does not exist"))
}
