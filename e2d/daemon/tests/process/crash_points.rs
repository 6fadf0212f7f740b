//! Crashes at every step of backup, pruning, restore and pause (S3, S15, S19).
//!
//! A node is killed before a request reaches the store, before its response arrives, or while a tool runs. Each test
//! lists its crash points in order. It fails if one is never reached, or if a kind of write has no crash point.
//!
//! Limitation: these tests use one node. The same crashes in a three-node cluster are only simulated.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_aws::{AwsOptions, Bucket, S3Store};
use e2d_backup::catalogue::{self, Contents};
use e2d_backup::delta;
use e2d_backup::keys::{FileKey, Keys};
use e2d_backup::snapshot::{self, Compression, Outcome, SnapshotForm, SnapshotMetadata};
use e2d_backup::store::{DirectoryStore, RootPolicy, Store};
use e2d_core::base::id::{Digest, Revision};
use e2d_testkit::{
    EtcdVersion, LogGate, Process, Proxy, ProxyAction, ProxyBarrier, S3Server, Signal, is_waiting, send_signal,
    wait_for, wait_for_async, write_private,
};
use serde_json::Value;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CrashPoint {
    /// Before a request of this kind reaches the store.
    Before(&'static str),
    /// After the store has applied a request of this kind, but before the response arrives.
    After(&'static str),
    /// Before the named binary starts with this argument.
    BeforeRun(&'static str, &'static str),
    /// After the named binary has finished, but before e2d sees it exit.
    AfterRun(&'static str, &'static str),
}
use CrashPoint::{After, AfterRun, Before, BeforeRun};

/// The crash points of uploading and verifying a snapshot, and of uploading deltas.
const BACKUP: [CrashPoint; 16] = [
    Before("PUT probe"),
    After("DELETE probe"),
    Before("PUT archive.key"),
    After("PUT archive.key"),
    Before("PUT archive.enc"),
    After("PUT archive.enc"),
    Before("PUT archive.manifest"),
    After("PUT archive.manifest"),
    Before("GET archive.enc"),
    After("GET archive.enc"),
    Before("PUT archive.check"),
    After("PUT archive.check"),
    Before("PUT segment.key"),
    After("PUT segment.key"),
    Before("PUT segment"),
    After("PUT segment"),
];

/// The crash points of pruning.
const RETENTION: [CrashPoint; 12] = [
    Before("DELETE archive.check"),
    After("DELETE archive.check"),
    Before("DELETE archive.zst"),
    After("DELETE archive.zst"),
    Before("DELETE archive.enc"),
    After("DELETE archive.enc"),
    Before("DELETE archive.key"),
    After("DELETE archive.key"),
    Before("DELETE archive.manifest"),
    After("DELETE archive.manifest"),
    Before("DELETE segment"),
    After("DELETE segment"),
];

/// The crash points of recording a member's kernel boot ID, which a later restore reads.
const LIVENESS: [CrashPoint; 2] = [Before("PUT liveness"), After("PUT liveness")];

/// The crash points of beginning a branch, which each start does.
const BRANCH: [CrashPoint; 2] = [Before("PUT branches"), After("PUT branches")];

/// The crash points of a restore onto an empty disk.
const RESTORE: [CrashPoint; 11] = [
    Before("PUT lineage"),
    After("PUT lineage"),
    Before("GET archive.enc"),
    After("GET archive.enc"),
    Before("GET segment"),
    After("GET segment"),
    BeforeRun("etcdutl", "snapshot"),
    AfterRun("etcdutl", "snapshot"),
    BeforeRun("etcd", "--data-dir"),
    Before("PUT lineage"),
    After("PUT lineage"),
];

/// The crash points of a pause.
const PAUSE: [CrashPoint; 10] = [
    Before("PUT lineage"),
    After("PUT lineage"),
    BeforeRun("etcd", "--force-new-cluster"),
    Before("PUT archive.enc"),
    After("PUT archive.enc"),
    After("PUT archive.manifest"),
    Before("PUT archive.check"),
    After("PUT archive.check"),
    Before("PUT lineage"),
    After("PUT lineage"),
];

/// The crash points of a resume.
const RESUME: [CrashPoint; 4] =
    [Before("PUT lineage"), After("PUT lineage"), Before("PUT lineage"), After("PUT lineage")];

/// The prefix of every value that the tests write. Outside etcd's own data, it must never appear in plaintext.
const VALUE_PREFIX: &str = "written-by-a-client";

/// Classifies an S3 request by its method and object type, for example `PUT archive.manifest`.
fn request_kind(method: &str, path: &str) -> String {
    if method == "POST" && path.trim_end_matches('/') == "/store" {
        return "DELETE segment".to_owned();
    }
    let object = match path.trim_start_matches("/store/").split('/').next().unwrap_or_default() {
        "archives" => format!("archive.{}", path.rsplit('.').next().unwrap_or_default()),
        "segments" => "segment".to_owned(),
        "keys" => "segment.key".to_owned(),
        name if name.starts_with(".probe") => "probe".to_owned(),
        name => name.to_owned(),
    };
    format!("{method} {object}")
}

/// A single node, its S3 bucket, and a fault-injecting proxy between them.
struct Harness {
    cluster: Cluster,
    proxy: Proxy,
    flags: Vec<String>,
    keys: Keys,
    /// Blocks requests after a start, until the test chooses how the proxy treats them.
    startup_hold: Arc<ProxyBarrier>,
    /// The kinds of write requests that the proxy has seen.
    writes: Arc<Mutex<BTreeSet<String>>>,
    /// The sequence number of the last acknowledged write.
    acknowledged: u32,
}

impl Harness {
    fn new(test: &str, flags: &[&str]) -> Result<Self> {
        let mut cluster = Cluster::new(test, EtcdVersion::V3_6, 1)?;
        let proxy = cluster.use_s3_store()?;
        cluster.link_binaries(EtcdVersion::V3_6)?;
        for name in ["etcd", "etcdutl"] {
            install_blocking_wrapper(&cluster, name)?;
        }
        let (secret, file) = (std::array::from_fn(|n| n as u8), cluster.path("backup.key"));
        write_private(&file, Digest(secret).to_string())?;
        let flags = [&["--snapshot-key-file", file.as_str()], flags].concat();
        let flags = flags.into_iter().map(str::to_owned).collect();
        let keys = Keys::new(vec![Arc::new(FileKey::new(&secret))]);
        Ok(Self { cluster, proxy, flags, keys, startup_hold: Arc::default(), writes: Arc::default(), acknowledged: 0 })
    }

    /// Sets how the proxy treats each kind of request from now on, and releases the requests blocked since the node
    /// started.
    fn set_faults(&self, action_for: impl Fn(&str) -> ProxyAction + Send + Sync + 'static) {
        let writes = self.writes.clone();
        self.proxy.set_handler(move |request| {
            let kind = request_kind(request.method().as_str(), request.uri().path());
            let action_for = action_for(&kind);
            if !kind.starts_with("GET") && !kind.starts_with("HEAD") {
                writes.lock().unwrap_or_else(PoisonError::into_inner).insert(kind);
            }
            action_for
        });
        self.startup_hold.release();
    }

    /// Starts the node with all store requests blocked. Checks that, once the daemon responds, no plaintext from the
    /// previous run is left (S19).
    fn start(&mut self) -> Result<()> {
        let barrier = Arc::new(ProxyBarrier::default());
        self.startup_hold = barrier.clone();
        self.proxy.set_handler(move |_| ProxyAction::BlockRequest(barrier.clone()));
        self.cluster.start_with(0, &self.flags.iter().map(String::as_str).collect::<Vec<_>>())?;
        self.cluster.wait_status(0, "the daemon to respond", |_| true)?;
        let left = plaintext_files(&self.cluster.data_dir(0).join("e2d"))?;
        ensure!(left.is_empty(), "plaintext was left on disk (S19): {left:?}");
        Ok(())
    }

    /// Starts the node, and then lets all requests through.
    fn start_unblocked(&mut self) -> Result<()> {
        self.start()?;
        self.unblock_store();
        Ok(())
    }

    /// Lets all requests through to the store.
    fn unblock_store(&self) {
        self.set_faults(|_| ProxyAction::Pass);
    }

    /// Writes the next value if etcd is serving, and checks that the previous acknowledged write survived.
    fn write(&mut self) -> Result<()> {
        let value = format!("{VALUE_PREFIX} {}", self.acknowledged + 1);
        let Ok(output) = self.cluster.etcdctl(0, &["put", "number", &value, "--prev-kv"]) else { return Ok(()) };
        self.check_value(output.lines().nth(2).unwrap_or_default())?;
        self.acknowledged += 1;
        Ok(())
    }

    /// Checks that `value` is the last acknowledged write, or a later one that was never acknowledged.
    fn check_value(&self, value: &str) -> Result<()> {
        let number = value.trim().strip_prefix(VALUE_PREFIX).map_or(Ok(0), |number| number.trim().parse::<u32>())?;
        ensure!(
            number >= self.acknowledged,
            "etcd has write {number}, but write {} was acknowledged",
            self.acknowledged
        );
        Ok(())
    }

    /// Calls `meanwhile` repeatedly until the node is blocked at the crash point. The caller then kills the blocked
    /// process.
    fn run_until(&mut self, point: CrashPoint, mut meanwhile: impl FnMut(&mut Self) -> Result<()>) -> Result<()> {
        let barrier = Arc::new(ProxyBarrier::default());
        let (handler_barrier, bin_dir) = (barrier.clone(), self.cluster.bin_dir().to_owned());
        match point {
            Before(what) => self.set_faults(move |kind| {
                if kind == what { ProxyAction::BlockRequest(handler_barrier.clone()) } else { ProxyAction::Pass }
            }),
            After(what) => self.set_faults(move |kind| {
                if kind == what { ProxyAction::BlockResponse(handler_barrier.clone()) } else { ProxyAction::Pass }
            }),
            BeforeRun(name, argument) | AfterRun(name, argument) => {
                let when = if let BeforeRun(..) = point { "before" } else { "after" };
                fs_err::write(bin_dir.join(format!("{name}.{when}")), argument)?;
                self.unblock_store();
            }
        }
        let stopped = bin_dir.join("stopped");
        wait_for(WAIT_TIMEOUT, &format!("{point:?}"), || {
            let result = meanwhile(self);
            let log = self.cluster.log(0)?;
            ensure!(
                result.is_err() || barrier.is_reached() || stopped.exists(),
                "{}",
                log.lines().last().unwrap_or_default()
            );
            Ok(result)
        })?
    }

    /// Kills e2d and etcd, and any wrapper script that is blocked at a crash point.
    fn crash(&mut self) -> Result<()> {
        self.cluster.kill(0)?;
        let stopped = self.cluster.bin_dir().join("stopped");
        if let Ok(pid) = fs_err::read_to_string(&stopped) {
            // The wrapper usually exits with e2d, so it may be gone already.
            let _ = send_signal(pid.trim().parse()?, Signal::KILL);
            fs_err::remove_file(stopped)?;
        }
        Ok(())
    }

    fn store(&self) -> Arc<dyn Store> {
        Arc::new(DirectoryStore::new(self.cluster.path("store"), RootPolicy::MustExist))
    }

    /// Returns the store for writing. The S3 server has no `ETag` for a file that was put into its directory.
    fn bucket(&self) -> Result<S3Store> {
        let key = Some((S3Server::KEY.to_owned(), S3Server::SECRET.into()));
        let options = AwsOptions { endpoint: Some(self.proxy.endpoint()), key, session: None };
        Ok(S3Store::new(Bucket::new(S3Server::BUCKET)?, options))
    }

    /// Lists the store, and checks that every listed snapshot passes verification.
    async fn contents(&self) -> Result<Contents> {
        let store = self.store();
        let contents = catalogue::read(&store, &self.keys).await?;
        let dir = self.cluster.path("read-back");
        fs_err::create_dir_all(&dir)?;
        for listed in &contents.archives {
            let found = snapshot::read_back(&*store, &self.keys, &listed.archive, &dir).await?;
            ensure!(matches!(found, Outcome::Sound(_)), "{}: {found:?}", listed.archive.name());
        }
        Ok(contents)
    }

    /// Waits until the node serves, and checks that no acknowledged write was lost.
    fn assert_no_loss(&self) -> Result<()> {
        self.cluster.wait_serving(0)?;
        self.check_value(&self.cluster.etcdctl(0, &["get", "number", "--print-value-only"])?)
    }

    /// Writes a value, and waits until the backups reach its revision.
    fn write_and_back_up(&mut self) -> Result<()> {
        self.write()?;
        // Read the revision from etcd, because the one in `e2d status` may be stale.
        let response: Value = serde_json::from_str(&self.cluster.etcdctl(0, &["get", "number", "-w", "json"])?)?;
        let revision = response["header"]["revision"].as_i64();
        ensure!(revision.is_some(), "{response}");
        self.cluster.wait_status(0, "the backups to have every write", |status| {
            status["store"]["reaches_revision"].as_i64() >= revision
        })?;
        Ok(())
    }

    /// Checks that every kind of write request that occurred has a crash point, then stops the node and checks its log.
    fn finish(self, gate: &LogGate) -> Result<()> {
        let points = [&BACKUP[..], &RETENTION, &LIVENESS, &BRANCH, &RESTORE, &PAUSE, &RESUME].concat();
        for kind in &*self.writes.lock().unwrap_or_else(PoisonError::into_inner) {
            let is_named = |point: &CrashPoint| matches!(point, Before(what) | After(what) if what == kind);
            ensure!(points.iter().any(is_named), "no crash point covers {kind}");
        }
        self.cluster.finish(gate)
    }
}

/// Replaces a binary with a wrapper script that blocks, on request, before or after running it.
fn install_blocking_wrapper(cluster: &Cluster, name: &str) -> Result<()> {
    let (bin_dir, wrapper) = (cluster.bin_dir(), cluster.bin_dir().join(name));
    let script = format!(
        "stop() {{ rm {wrapper}.$1; echo $$ > {bin_dir}/stopping; mv {bin_dir}/stopping {bin_dir}/stopped; exec sleep 600; }}\n\
         requested() {{ [ -e {wrapper}.$1 ] && case \" $2 \" in *\" $(cat {wrapper}.$1)\"*) ;; *) false ;; esac; }}\n\
         requested before \"$*\" && stop before\n\
         requested after \"$*\" || exec $real \"$@\"\n\
         $real \"$@\" && stop after"
    );
    cluster.wrap_binary(name, &script).map(drop)
}

/// Returns the files in a directory tree that contain a client's value in plaintext. Quarantined data is kept on
/// purpose, so it is skipped.
fn plaintext_files(dir: &Utf8Path) -> Result<Vec<Utf8PathBuf>> {
    let mut found = Vec::new();
    for entry in dir.read_dir_utf8()? {
        let path = entry?.into_path();
        if path.is_dir() && path.file_name() != Some("quarantine") {
            found.extend(plaintext_files(&path)?);
        } else if path.is_file()
            && fs_err::read(&path)?.windows(VALUE_PREFIX.len()).any(|window| window == VALUE_PREFIX.as_bytes())
        {
            found.push(path);
        }
    }
    Ok(found)
}

/// S16: a snapshot and a delta that a node sent before it was killed reach the store after a new epoch is live. Both
/// are newer than the revision that the new epoch was restored from. They must never be restored, even if the disk is
/// lost again before the new epoch has a snapshot of its own.
#[tokio::test(flavor = "multi_thread")]
async fn late_uploads_from_an_old_epoch_are_never_restored() -> Result<()> {
    let mut harness = Harness::new("late_writes", &["--delta-interval", "100ms"])?;
    harness.start_unblocked()?;
    harness.cluster.wait_serving(0)?;
    harness.cluster.wait_first_snapshot(0)?;
    harness.write_and_back_up()?;
    let stored = harness.acknowledged;
    let [snapshot, delta] = [(); 2].map(|()| Arc::new(ProxyBarrier::default()));
    let held = [snapshot.clone(), delta.clone()];
    harness.set_faults(move |kind| match kind {
        "PUT archive.manifest" => ProxyAction::BlockRequest(held[0].clone()),
        "PUT segment" => ProxyAction::BlockRequest(held[1].clone()),
        _ => ProxyAction::Pass,
    });
    harness.write()?;
    let save = harness.cluster.spawn(0, &["snapshot", "save"])?;
    wait_for(WAIT_TIMEOUT, "the snapshot and delta uploads to reach the proxy", || -> Result<()> {
        harness.write()?;
        ensure!(snapshot.is_reached() && delta.is_reached(), "{snapshot:?}, {delta:?}");
        Ok(())
    })?;
    harness.crash()?;
    drop(save);
    fs_err::remove_dir_all(harness.cluster.data_dir(0))?;

    // The writes that were not backed up were lost with the only disk.
    harness.acknowledged = stored;
    harness.start()?;
    harness.set_faults(|kind| if kind == "PUT archive.key" { ProxyAction::Reject(503) } else { ProxyAction::Pass });
    harness.assert_no_loss()?;
    let before = harness.contents().await?.archives.len();
    snapshot.release();
    delta.release();
    let arrived = async || -> Result<()> {
        let contents = harness.contents().await?;
        let first = contents.archives.first().context("no snapshot")?;
        ensure!(contents.archives.len() > before, "still {before} snapshots");
        let deltas = delta::list(&*harness.store(), first.stream(), Revision(i64::from(stored) + 1)).await?;
        ensure!(!deltas.is_empty(), "no delta after write {stored}");
        Ok(())
    };
    wait_for_async(WAIT_TIMEOUT, "the late snapshot and delta to reach the store", arrived).await?;
    harness.crash()?;
    fs_err::remove_dir_all(harness.cluster.data_dir(0))?;
    harness.start_unblocked()?;
    harness.cluster.wait_serving(0)?;
    let value = harness.cluster.etcdctl(0, &["get", "number", "--print-value-only"])?;
    ensure!(value.trim() == format!("{VALUE_PREFIX} {stored}"), "{value} instead of {stored}");
    harness.finish(&base_log_gate())
}

/// S3: during a pause, the disk may be lost before its final snapshot is stored. The pending delta is therefore
/// uploaded first.
#[test]
fn disk_loss_before_the_final_snapshot_loses_nothing() -> Result<()> {
    let mut harness = Harness::new("sealed_loss", &["--delta-interval", "1h"])?;
    harness.start_unblocked()?;
    harness.cluster.wait_serving(0)?;
    harness.cluster.wait_first_snapshot(0)?;
    harness.write()?;
    // The last delta is still in flight when the delta writer is stopped.
    let (delta, snapshot) = (Arc::new(ProxyBarrier::default()), Arc::new(ProxyBarrier::default()));
    let held = [delta.clone(), snapshot.clone()];
    harness.set_faults(move |kind| match kind {
        "PUT segment" if !held[0].is_reached() => ProxyAction::BlockRequest(held[0].clone()),
        "PUT archive.enc" => ProxyAction::BlockRequest(held[1].clone()),
        _ => ProxyAction::Pass,
    });
    let pause = harness.cluster.spawn(0, &["pause", "--yes"])?;
    wait_for(WAIT_TIMEOUT, "the last delta and the final snapshot to reach the proxy", || -> Result<()> {
        ensure!(delta.is_reached() && snapshot.is_reached(), "{delta:?}, {snapshot:?}");
        Ok(())
    })?;
    harness.crash()?;
    drop(pause);
    fs_err::remove_dir_all(harness.cluster.data_dir(0))?;

    harness.start_unblocked()?;
    let is_paused = |status: &Value| is_waiting(status, "Paused");
    harness.cluster.wait_status(0, "the node to report the pause", is_paused)?;
    let next = format!("Next: e2d resume --data-dir={}\n", harness.cluster.data_dir(0));
    ensure!(harness.cluster.wait_health(0, "unavailable: Paused")?.ends_with(&next));
    let (result, progress) = harness.cluster.outputs(0, &["resume"])?;
    ensure!(progress.contains("submitting the resume request") && progress.contains("note: epoch "), "{progress}");
    ensure!(result.lines().count() == 1 && result.contains("is live and serving"), "{result}");
    harness.assert_no_loss()?;
    harness.finish(&base_log_gate())
}

/// etcd can accept writes between the status that names a snapshot and the start of its stream.
#[tokio::test(flavor = "multi_thread")]
async fn an_unverified_snapshot_with_later_writes_than_its_name_stays_in_the_history() -> Result<()> {
    let mut harness = Harness::new("later_writes", &[])?;
    harness.start()?;
    harness.run_until(After("PUT archive.manifest"), |_| Ok(()))?;
    harness.write()?;
    let later_file = harness.cluster.path("later.db");
    harness.cluster.etcdctl(0, &["snapshot", "save", later_file.as_str()])?;
    harness.crash()?;

    let first = harness.contents().await?.archives.pop().context("no snapshot")?.archive.manifest;
    fs_err::remove_dir_all(harness.cluster.path("store/archives"))?;
    let metadata = SnapshotMetadata {
        lineage: first.lineage,
        epoch: first.epoch,
        nonce: first.nonce,
        cluster_id: first.cluster_id,
        member_id: first.member_id,
        node_id: first.node_id,
        etcd_version: first.etcd_version,
        revision: first.revision,
        raft_term: first.raft_term,
        raft_index: first.raft_index,
        sealed: false,
        created_at: first.created_at,
    };
    harness.unblock_store();
    let (store, mut later) = (harness.bucket()?, tokio::fs::File::open(later_file).await?);
    let (form, compression) = (SnapshotForm::WithDigest, Compression::default());
    let written = snapshot::write(&store, &harness.keys, &metadata, form, compression, &mut later).await?;

    harness.start_unblocked()?;
    harness.cluster.wait_first_snapshot(0)?;

    let contents = harness.contents().await?;
    let listed = contents.find(written.id).context("the snapshot has left the live history")?;
    ensure!(listed.revision() > first.revision, "the snapshot has no later write, or is not verified");
    harness.finish(&base_log_gate())
}

mod slow {
    use super::*;

    /// S3 S15 S19: kills the node at each step of a snapshot, its verification and a delta upload, and kills
    /// `e2d snapshot prune` at each step of pruning.
    ///
    /// An incomplete snapshot is never listed, the backed-up revision never decreases, and every acknowledged write
    /// survives: first with the disk, and finally without it.
    #[tokio::test(flavor = "multi_thread")]
    async fn crash_at_any_backup_step_loses_nothing() -> Result<()> {
        let flags = ["--snapshot-interval", "1s", "--delta-interval", "100ms"];
        let mut harness = Harness::new("backup_crashes", &flags)?;
        harness.start_unblocked()?;
        harness.cluster.wait_serving(0)?;
        harness.crash()?;
        let mut before = 0;
        for point in BACKUP {
            harness.start()?;
            harness.run_until(point, Harness::write)?;
            harness.crash()?;
            let contents = harness.contents().await?;
            ensure!(contents.damaged.is_empty(), "{point:?}: {:?}", contents.damaged);
            let reachable =
                contents.archives.iter().map(|listed| contents.reachable_revision(listed).0).max().unwrap_or_default();
            ensure!(reachable >= before, "{point:?}: the restorable revision fell from {before} to {reachable}");
            before = reachable;
        }
        harness.start_unblocked()?;
        harness.assert_no_loss()?;
        // Take more than three snapshots, because pruning always keeps the newest three.
        for _ in 0..4 {
            harness.write()?;
            harness.cluster.run_ok(0, &["snapshot", "save"])?;
        }
        harness.write_and_back_up()?;
        harness.crash()?;

        let newest = |contents: &Contents| {
            let verified = contents.archives.iter().filter(|listed| listed.verified.is_some());
            verified.map(|listed| listed.archive.id).rev().take(3).collect::<Vec<_>>()
        };
        let kept = newest(&harness.contents().await?);
        for point in RETENTION {
            let args =
                ["snapshot", "prune", "--yes", "--snapshot-retention-time", "1s", "--snapshot-url", "s3://store/"];
            let args = [&args[..], &["--snapshot-key-file", &harness.flags[1]]].concat();
            let mut prune = harness.cluster.spawn(0, &args)?;
            harness.run_until(point, |_| Ok(()))?;
            prune.kill()?;
            ensure!(newest(&harness.contents().await?) == kept, "{point:?}: the newest three snapshots changed");
        }

        fs_err::remove_dir_all(harness.cluster.data_dir(0))?;
        harness.start_unblocked()?;
        harness.assert_no_loss()?;
        harness.finish(&base_log_gate().allow("SnapshotUnreadable", "a partly pruned snapshot has lost its key"))
    }

    /// S3 S9 S15 S19: a replacement node is killed at each step of its restore, and still ends up with every write.
    #[test]
    fn crash_at_any_restore_step_loses_nothing() -> Result<()> {
        let mut harness = Harness::new("restore_crashes", &["--delta-interval", "100ms"])?;
        harness.start_unblocked()?;
        harness.cluster.wait_serving(0)?;
        harness.cluster.wait_first_snapshot(0)?;
        for _ in 0..3 {
            harness.write_and_back_up()?;
        }
        harness.crash()?;

        // Without its record, the member writes its boot ID again.
        fs_err::remove_dir_all(harness.cluster.path("store/liveness"))?;
        for point in [LIVENESS, BRANCH].concat() {
            harness.start()?;
            harness.run_until(point, |_| Ok(()))?;
            harness.crash()?;
        }
        fs_err::remove_dir_all(harness.cluster.data_dir(0))?;

        for point in RESTORE {
            harness.start()?;
            harness.run_until(point, |_| Ok(()))?;
            harness.crash()?;
        }
        harness.start_unblocked()?;
        harness.assert_no_loss()?;
        // The first write may land in the new epoch's first snapshot. The second is in a delta, which the next restore needs.
        harness.write_and_back_up()?;
        harness.write_and_back_up()?;
        harness.crash()?;
        fs_err::remove_dir_all(harness.cluster.data_dir(0))?;

        // A restore that fails halfway leaves no plaintext either.
        harness.start()?;
        harness.set_faults(|kind| if kind == "GET segment" { ProxyAction::Reject(500) } else { ProxyAction::Pass });
        harness.cluster.wait_status(0, "the restore to fail", |status| {
            let failures = status["failures"].to_string();
            failures.contains("RestoreFailed") && failures.contains("cannot download delta")
        })?;
        ensure!(harness.cluster.stop(0)?.success());
        let left = plaintext_files(&harness.cluster.data_dir(0))?;
        ensure!(left.is_empty(), "plaintext was left on disk (S19): {left:?}");

        harness.start_unblocked()?;
        harness.assert_no_loss()?;
        harness.finish(&base_log_gate().allow("action failed", "the delta download is rejected once"))
    }

    /// T7 S3 S15 S19: the node is killed at each step of a pause and of the following resume.
    #[test]
    fn crash_at_any_pause_or_resume_step_loses_nothing() -> Result<()> {
        let mut harness = Harness::new("pause_crashes", &[])?;
        harness.start_unblocked()?;
        harness.cluster.wait_serving(0)?;
        harness.cluster.wait_first_snapshot(0)?;
        for (args, points) in [(&["pause", "--yes"][..], &PAUSE[..]), (&["resume"], &RESUME)] {
            for point in points {
                let mut command: Option<Process> = None;
                harness.run_until(*point, |harness| {
                    let status = harness.cluster.status(0)?;
                    let revision = |of: &Value, name: &str| of[name].as_i64().unwrap_or_default();
                    let is_in_snapshot = revision(&status["store"], "newest_revision") >= revision(&status, "revision");
                    let is_serving = status["serves"] == true && is_in_snapshot;
                    // Repeat the command after each crash, until the request has been stored.
                    if command.is_none() && (is_serving || is_waiting(&status, "Paused")) {
                        // If etcd is serving, this gives the disk a write that no snapshot has.
                        harness.write()?;
                        command = Some(harness.cluster.spawn(0, args)?);
                    }
                    Ok(())
                })?;
                harness.crash()?;
                harness.start()?;
            }
        }
        harness.unblock_store();
        harness.assert_no_loss()?;
        harness.finish(&base_log_gate())
    }
}
