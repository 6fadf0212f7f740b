//! Crashes at every step of backup, pruning, restore and pause (S3, S15, S19).
//!
//! A node is killed before a request reaches the store, before its response arrives, or while a tool runs. Each test
//! lists its crash points in order. It fails if one is never reached, or if a kind of write has no crash point.
//!
//! Limitation: these tests use one node. The same crashes in a three-node cluster are only simulated.

use crate::orders::calm;
use crate::rig::{Cluster, PATIENCE, is_waiting};
use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_backup::archive::{self, Outcome};
use e2d_backup::catalogue::{self, Contents};
use e2d_backup::keys::{FileKey, Keys};
use e2d_backup::segment;
use e2d_backup::store::{Base, FolderStore, Store};
use e2d_core::id::{Digest, Revision};
use e2d_testkit::{EtcdVersion, Fate, Hold, LogGate, Process, Proxy, wait_for, wait_for_async};
use serde_json::Value;
use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt as _;
use std::sync::{Arc, Mutex, PoisonError};

/// The point at which a node is killed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Moment {
    /// Before a request of this kind reaches the store.
    Before(&'static str),
    /// After the store has applied a request of this kind, but before the response arrives.
    After(&'static str),
    /// Before the named binary starts with this argument.
    Begins(&'static str, &'static str),
    /// After the named binary has finished, but before e2d sees it exit.
    Ends(&'static str, &'static str),
}
use Moment::{After, Before, Begins, Ends};

/// The crash points of uploading and verifying a snapshot, and of uploading deltas.
const BACKUP: [Moment; 16] = [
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
const RETENTION: [Moment; 12] = [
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

/// The crash points of a restore onto an empty disk.
const RESTORE: [Moment; 11] = [
    Before("PUT lineage"),
    After("PUT lineage"),
    Before("GET archive.enc"),
    After("GET archive.enc"),
    Before("GET segment"),
    After("GET segment"),
    Begins("etcdutl", "snapshot"),
    Ends("etcdutl", "snapshot"),
    Begins("etcd", "--data-dir"),
    Before("PUT lineage"),
    After("PUT lineage"),
];

/// The crash points of a pause.
const PAUSE: [Moment; 10] = [
    Before("PUT lineage"),
    After("PUT lineage"),
    Begins("etcd", "--force-new-cluster"),
    Before("PUT archive.enc"),
    After("PUT archive.enc"),
    After("PUT archive.manifest"),
    Before("PUT archive.check"),
    After("PUT archive.check"),
    Before("PUT lineage"),
    After("PUT lineage"),
];

/// The crash points of a resume.
const RESUMPTION: [Moment; 4] =
    [Before("PUT lineage"), After("PUT lineage"), Before("PUT lineage"), After("PUT lineage")];

/// The prefix of every value that the tests write. Outside etcd's own data, it must never appear in plaintext.
const MARK: &str = "written-by-a-client";

/// Classifies an S3 request by its method and object type, for example `PUT archive.manifest`.
fn kind(method: &str, path: &str) -> String {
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
struct Stage {
    cluster: Cluster,
    line: Proxy,
    flags: Vec<String>,
    keys: Keys,
    /// Blocks requests after a start, until the test chooses how the proxy treats them.
    gate: Arc<Hold>,
    /// The kinds of write requests that the proxy has seen.
    writes: Arc<Mutex<BTreeSet<String>>>,
    /// The sequence number of the last acknowledged write.
    acknowledged: u32,
}

impl Stage {
    fn new(test: &str, flags: &[&str]) -> Result<Self> {
        let mut cluster = Cluster::new(test, EtcdVersion::V3_6, 1)?;
        let line = cluster.keep_backups_in_a_bucket()?;
        let programs = cluster.own_programs()?;
        for name in ["etcd", "etcdctl", "etcdutl"] {
            cluster.replace(name, EtcdVersion::V3_6)?;
        }
        for name in ["etcd", "etcdutl"] {
            stoppable(&programs, name)?;
        }
        let (secret, file) = (std::array::from_fn(|n| n as u8), cluster.data_dir(0).with_file_name("backup.key"));
        fs_err::write(&file, Digest(secret).to_string())?;
        fs_err::set_permissions(&file, std::fs::Permissions::from_mode(0o600))?;
        let flags = [&["--snapshot-key-file", file.as_str()], flags].concat();
        let flags = flags.into_iter().map(str::to_owned).collect();
        let keys = Keys::new(vec![Arc::new(FileKey::new(&secret))]);
        Ok(Self { cluster, line, flags, keys, gate: Arc::default(), writes: Arc::default(), acknowledged: 0 })
    }

    fn programs(&self) -> Utf8PathBuf {
        self.cluster.data_dir(0).with_file_name("bin")
    }

    /// Sets how the proxy treats each kind of request from now on, and releases the requests blocked since the start.
    fn judge(&self, fate: impl Fn(&str) -> Fate + Send + Sync + 'static) {
        let writes = self.writes.clone();
        self.line.judge(move |request| {
            let kind = kind(request.method().as_str(), request.uri().path());
            let fate = fate(&kind);
            if !kind.starts_with("GET") && !kind.starts_with("HEAD") {
                writes.lock().unwrap_or_else(PoisonError::into_inner).insert(kind);
            }
            fate
        });
        self.gate.let_go();
    }

    /// Starts the node with all store requests blocked. Checks that, once the daemon responds, no plaintext from the
    /// previous run is left (S19).
    fn start(&mut self) -> Result<()> {
        let gate = Arc::new(Hold::default());
        self.gate = gate.clone();
        self.line.judge(move |_| Fate::Held(gate.clone()));
        self.cluster.start_with(0, &self.flags.iter().map(String::as_str).collect::<Vec<_>>())?;
        self.cluster.until(0, "it to answer", |_| true)?;
        let left = in_clear(&self.cluster.data_dir(0).join("e2d"))?;
        ensure!(left.is_empty(), "S19: {left:?}");
        Ok(())
    }

    /// Lets all requests through to the store.
    fn open(&self) {
        self.judge(|_| Fate::Pass);
    }

    /// Writes the next value if etcd is serving, and checks that the previous acknowledged write survived.
    fn write(&mut self) -> Result<()> {
        let value = format!("{MARK} {}", self.acknowledged + 1);
        let Ok(said) = self.cluster.etcdctl(0, &["put", "number", &value, "--prev-kv"]) else { return Ok(()) };
        self.finds(said.lines().nth(2).unwrap_or_default())?;
        self.acknowledged += 1;
        Ok(())
    }

    /// Checks that `value` is the last acknowledged write, or a later one that was never acknowledged.
    fn finds(&self, value: &str) -> Result<()> {
        let number = value.trim().strip_prefix(MARK).map_or(Ok(0), |number| number.trim().parse::<u32>())?;
        ensure!(number >= self.acknowledged, "{number} is there, and {} was acknowledged", self.acknowledged);
        Ok(())
    }

    /// Calls `meanwhile` repeatedly until the node is blocked at the crash point. The caller then kills the blocked
    /// process.
    fn until(&mut self, moment: Moment, mut meanwhile: impl FnMut(&mut Self) -> Result<()>) -> Result<()> {
        let hold = Arc::new(Hold::default());
        let (stop, programs) = (hold.clone(), self.programs());
        match moment {
            Before(what) => self.judge(move |kind| if kind == what { Fate::Held(stop.clone()) } else { Fate::Pass }),
            After(what) => self.judge(move |kind| if kind == what { Fate::HeldBack(stop.clone()) } else { Fate::Pass }),
            Begins(name, with) | Ends(name, with) => {
                let when = if let Begins(..) = moment { "begins" } else { "ends" };
                fs_err::write(programs.join(format!("{name}.{when}")), with)?;
                self.open();
            }
        }
        let stopped = programs.join("stopped");
        wait_for(PATIENCE, &format!("{moment:?}"), || {
            let went_on = meanwhile(self);
            let log = self.cluster.log(0)?;
            ensure!(
                went_on.is_err() || hold.is_reached() || stopped.exists(),
                "{}",
                log.lines().last().unwrap_or_default()
            );
            Ok(went_on)
        })?
    }

    /// Kills e2d and etcd, and any wrapper script that is blocked at a crash point.
    fn die(&mut self) -> Result<()> {
        self.cluster.kill(0)?;
        let stopped = self.programs().join("stopped");
        if let Ok(pid) = fs_err::read_to_string(&stopped) {
            let pid = rustix::process::Pid::from_raw(pid.trim().parse()?).context("no process")?;
            // The wrapper usually exits with e2d, so it may be gone already.
            let _ = rustix::process::kill_process(pid, rustix::process::Signal::KILL);
            fs_err::remove_file(stopped)?;
        }
        Ok(())
    }

    fn store(&self) -> Arc<dyn Store> {
        Arc::new(FolderStore::new(self.cluster.data_dir(0).with_file_name("store"), Base::MustExist))
    }

    /// Lists the store, and checks that every listed snapshot passes verification.
    async fn contents(&self) -> Result<Contents> {
        let store = self.store();
        let contents = catalogue::read(&store, &self.keys).await?;
        let folder = self.cluster.data_dir(0).with_file_name("read-back");
        fs_err::create_dir_all(&folder)?;
        for listed in &contents.archives {
            let found = archive::read_back(&*store, &self.keys, &listed.archive, &folder).await?;
            ensure!(matches!(found, Outcome::Sound(_)), "{}: {found:?}", listed.archive.name());
        }
        Ok(contents)
    }

    /// Waits until the node serves, and checks that no acknowledged write was lost.
    fn has_all(&self) -> Result<()> {
        self.cluster.serves(0)?;
        self.finds(&self.cluster.etcdctl(0, &["get", "number", "--print-value-only"])?)
    }

    /// Writes a value, and waits until the backups reach its revision.
    fn stored(&mut self) -> Result<()> {
        self.write()?;
        // Read the revision from etcd, because the one in `e2d status` may be stale.
        let answer: Value = serde_json::from_str(&self.cluster.etcdctl(0, &["get", "number", "-w", "json"])?)?;
        let revision = answer["header"]["revision"].as_i64();
        ensure!(revision.is_some(), "{answer}");
        self.cluster.until(0, "all to be stored", |status| status["store"]["reaches_revision"].as_i64() >= revision)?;
        Ok(())
    }

    /// Checks that every kind of write request that occurred has a crash point, then stops the node and checks its log.
    fn passed(self, gate: &LogGate) -> Result<()> {
        let walks = [&BACKUP[..], &RETENTION, &RESTORE, &PAUSE, &RESUMPTION].concat();
        for kind in &*self.writes.lock().unwrap_or_else(PoisonError::into_inner) {
            let is_named = |moment: &Moment| matches!(moment, Before(what) | After(what) if what == kind);
            ensure!(walks.iter().any(is_named), "no walk dies at {kind}");
        }
        self.cluster.passed(gate)
    }
}

/// Replaces a binary with a wrapper script that blocks, on request, before or after running it.
fn stoppable(programs: &Utf8Path, name: &str) -> Result<()> {
    let (place, real) = (programs.join(name), programs.join(format!("{name}-real")));
    fs_err::rename(&place, &real)?;
    let script = format!(
        "#!/bin/sh\n\
         stop() {{ rm {place}.$1; echo $$ > {programs}/stopping; mv {programs}/stopping {programs}/stopped; exec sleep 600; }}\n\
         told() {{ [ -e {place}.$1 ] && case \" $2 \" in *\" $(cat {place}.$1)\"*) ;; *) false ;; esac; }}\n\
         told begins \"$*\" && stop begins\n\
         told ends \"$*\" || exec {real} \"$@\"\n\
         {real} \"$@\" && stop ends\n"
    );
    fs_err::write(&place, script)?;
    Ok(fs_err::set_permissions(place, std::fs::Permissions::from_mode(0o755))?)
}

/// Returns the files in a directory tree that contain a client's value in plaintext. Quarantined data is kept on
/// purpose, so it is skipped.
fn in_clear(folder: &Utf8Path) -> Result<Vec<Utf8PathBuf>> {
    let mut found = Vec::new();
    for entry in folder.read_dir_utf8()? {
        let path = entry?.into_path();
        if path.is_dir() && path.file_name() != Some("quarantine") {
            found.extend(in_clear(&path)?);
        } else if path.is_file() && fs_err::read(&path)?.windows(MARK.len()).any(|words| words == MARK.as_bytes()) {
            found.push(path);
        }
    }
    Ok(found)
}

/// S3 S15 S19: kills the node at each step of a snapshot, its verification and a delta upload, and kills
/// `e2d snapshot prune` at each step of pruning.
///
/// An incomplete snapshot is never listed, the backed-up revision never decreases, and every acknowledged write
/// survives: first with the disk, and finally without it.
#[tokio::test(flavor = "multi_thread")]
async fn crash_at_any_backup_step_loses_nothing() -> Result<()> {
    let flags = ["--snapshot-interval", "1s", "--delta-interval", "100ms"];
    let mut stage = Stage::new("backup_deaths", &flags)?;
    stage.start()?;
    stage.open();
    stage.cluster.serves(0)?;
    stage.die()?;
    let mut before = 0;
    for moment in BACKUP {
        stage.start()?;
        stage.until(moment, Stage::write)?;
        stage.die()?;
        let contents = stage.contents().await?;
        ensure!(contents.damaged.is_empty(), "{moment:?}: {:?}", contents.damaged);
        let reaches = contents.archives.iter().map(|listed| contents.reaches(listed).0).max().unwrap_or_default();
        ensure!(reaches >= before, "{moment:?}: the store led to {before}, and now to {reaches}");
        before = reaches;
    }
    stage.start()?;
    stage.open();
    stage.has_all()?;
    // Take more than three snapshots, because pruning always keeps the newest three.
    for _ in 0..4 {
        stage.write()?;
        stage.cluster.say(0, &["snapshot", "save"])?;
    }
    stage.stored()?;
    stage.die()?;

    let newest = |contents: &Contents| {
        let verified = contents.archives.iter().filter(|listed| listed.verified.is_some());
        verified.map(|listed| listed.archive.id).rev().take(3).collect::<Vec<_>>()
    };
    let kept = newest(&stage.contents().await?);
    for moment in RETENTION {
        let words = ["snapshot", "prune", "--yes", "--snapshot-retention-time", "1s", "--snapshot-url", "s3://store/"];
        let words = [&words[..], &["--snapshot-key-file", &stage.flags[1]]].concat();
        let mut verb = stage.cluster.begin(0, &words)?;
        stage.until(moment, |_| Ok(()))?;
        verb.kill()?;
        ensure!(newest(&stage.contents().await?) == kept, "{moment:?}: the newest three are others");
    }

    fs_err::remove_dir_all(stage.cluster.data_dir(0))?;
    stage.start()?;
    stage.open();
    stage.has_all()?;
    stage.passed(&calm().allow("SnapshotUnreadable", "one that is half deleted has lost its key"))
}

/// S3 S9 S15 S19: a replacement node is killed at each step of its restore, and still ends up with every write.
#[test]
fn crash_at_any_restore_step_loses_nothing() -> Result<()> {
    let mut stage = Stage::new("restore_deaths", &["--delta-interval", "100ms"])?;
    stage.start()?;
    stage.open();
    stage.cluster.serves(0)?;
    stage.cluster.until(0, "a verified archive", |status| status["store"]["verified"] == 1)?;
    for _ in 0..3 {
        stage.stored()?;
    }
    stage.die()?;
    fs_err::remove_dir_all(stage.cluster.data_dir(0))?;

    for moment in RESTORE {
        stage.start()?;
        stage.until(moment, |_| Ok(()))?;
        stage.die()?;
    }
    stage.start()?;
    stage.open();
    stage.has_all()?;
    // The first write may land in the new epoch's first snapshot. The second is in a delta, which the next restore needs.
    stage.stored()?;
    stage.stored()?;
    stage.die()?;
    fs_err::remove_dir_all(stage.cluster.data_dir(0))?;

    // A restore that fails halfway leaves no plaintext either.
    stage.start()?;
    stage.judge(|kind| if kind == "GET segment" { Fate::Refused(500) } else { Fate::Pass });
    stage.cluster.until(0, "it to fail", |status| {
        let failures = status["failures"].to_string();
        failures.contains("RestoreFailed") && failures.contains("cannot download delta")
    })?;
    ensure!(stage.cluster.stop(0)?.success());
    let left = in_clear(&stage.cluster.data_dir(0))?;
    ensure!(left.is_empty(), "S19: {left:?}");

    stage.start()?;
    stage.open();
    stage.has_all()?;
    stage.passed(&calm().allow("action failed", "the changes are refused once"))
}

/// S16: a snapshot and a delta that a node sent before it was killed reach the store after a new epoch is live. Both
/// are newer than the revision that the new epoch was restored from. They must never be restored, even if the disk is
/// lost again before the new epoch has a snapshot of its own.
#[tokio::test(flavor = "multi_thread")]
async fn late_uploads_from_an_old_epoch_are_never_restored() -> Result<()> {
    let mut stage = Stage::new("late_writes", &["--delta-interval", "100ms"])?;
    stage.start()?;
    stage.open();
    stage.cluster.serves(0)?;
    stage.cluster.until(0, "a verified archive", |status| status["store"]["verified"] == 1)?;
    stage.stored()?;
    let stored = stage.acknowledged;
    let [archive, segment] = [(); 2].map(|()| Arc::new(Hold::default()));
    let held = [archive.clone(), segment.clone()];
    stage.judge(move |kind| match kind {
        "PUT archive.manifest" => Fate::Held(held[0].clone()),
        "PUT segment" => Fate::Held(held[1].clone()),
        _ => Fate::Pass,
    });
    stage.write()?;
    let save = stage.cluster.begin(0, &["snapshot", "save"])?;
    wait_for(PATIENCE, "both to be on their way", || -> Result<()> {
        stage.write()?;
        ensure!(archive.is_reached() && segment.is_reached(), "{archive:?}, {segment:?}");
        Ok(())
    })?;
    stage.die()?;
    drop(save);
    fs_err::remove_dir_all(stage.cluster.data_dir(0))?;

    // The writes that were not backed up were lost with the only disk.
    stage.acknowledged = stored;
    stage.start()?;
    stage.judge(|kind| if kind == "PUT archive.key" { Fate::Refused(503) } else { Fate::Pass });
    stage.has_all()?;
    let before = stage.contents().await?.archives.len();
    archive.let_go();
    segment.let_go();
    let arrived = async || -> Result<()> {
        let contents = stage.contents().await?;
        let first = contents.archives.first().context("no archive")?;
        ensure!(contents.archives.len() > before, "{before} archives");
        let segments = segment::list(&*stage.store(), first.stream(), Revision(i64::from(stored) + 1)).await?;
        ensure!(!segments.is_empty(), "no segment beyond {stored}");
        Ok(())
    };
    wait_for_async(PATIENCE, "both to arrive", arrived).await?;
    stage.die()?;
    fs_err::remove_dir_all(stage.cluster.data_dir(0))?;
    stage.start()?;
    stage.open();
    stage.cluster.serves(0)?;
    let value = stage.cluster.etcdctl(0, &["get", "number", "--print-value-only"])?;
    ensure!(value.trim() == format!("{MARK} {stored}"), "{value} instead of {stored}");
    stage.passed(&calm())
}

/// T7 S3 S15 S19: the node is killed at each step of a pause and of the following resume.
#[test]
fn crash_at_any_pause_or_resume_step_loses_nothing() -> Result<()> {
    let mut stage = Stage::new("pause_deaths", &[])?;
    stage.start()?;
    stage.open();
    stage.cluster.serves(0)?;
    stage.cluster.until(0, "a verified archive", |status| status["store"]["verified"] == 1)?;
    for (words, moments) in [(&["pause", "--yes"][..], &PAUSE[..]), (&["resume"], &RESUMPTION)] {
        for moment in moments {
            let mut verb: Option<Process> = None;
            stage.until(*moment, |stage| {
                let status = stage.cluster.status(0)?;
                let revision = |of: &Value, name: &str| of[name].as_i64().unwrap_or_default();
                let is_archived = revision(&status["store"], "newest_revision") >= revision(&status, "revision");
                let runs = status["serves"] == true && is_archived;
                // Repeat the command after each crash, until the request has been stored.
                if verb.is_none() && (runs || is_waiting(&status, "Paused")) {
                    // If etcd is serving, this gives the disk a write that no snapshot has.
                    stage.write()?;
                    verb = Some(stage.cluster.begin(0, words)?);
                }
                Ok(())
            })?;
            stage.die()?;
            stage.start()?;
        }
    }
    stage.open();
    stage.has_all()?;
    stage.passed(&calm())
}

/// S3: during a pause, the disk may be lost before its final snapshot is stored. The pending delta is therefore
/// uploaded first.
#[test]
fn disk_loss_before_the_final_snapshot_loses_nothing() -> Result<()> {
    let mut stage = Stage::new("sealed_loss", &["--delta-interval", "1h"])?;
    stage.start()?;
    stage.open();
    stage.cluster.serves(0)?;
    stage.cluster.until(0, "a verified archive", |status| status["store"]["verified"] == 1)?;
    stage.write()?;
    // The last delta is still in flight when the delta writer is stopped.
    let (change, archive) = (Arc::new(Hold::default()), Arc::new(Hold::default()));
    let held = [change.clone(), archive.clone()];
    stage.judge(move |kind| match kind {
        "PUT segment" if !held[0].is_reached() => Fate::Held(held[0].clone()),
        "PUT archive.enc" => Fate::Held(held[1].clone()),
        _ => Fate::Pass,
    });
    let verb = stage.cluster.begin(0, &["pause", "--yes"])?;
    wait_for(PATIENCE, "the disk to be sent", || -> Result<()> {
        ensure!(change.is_reached() && archive.is_reached(), "{change:?}, {archive:?}");
        Ok(())
    })?;
    stage.die()?;
    drop(verb);
    fs_err::remove_dir_all(stage.cluster.data_dir(0))?;

    stage.start()?;
    stage.open();
    let is_paused = |status: &Value| is_waiting(status, "Paused");
    stage.cluster.until(0, "what is left to be kept", is_paused)?;
    ensure!(stage.cluster.health(0, "unavailable: Paused")?.ends_with("Next: e2d resume\n"));
    let (result, progress) = stage.cluster.outputs(0, &["resume"])?;
    ensure!(progress.contains("submitting the resume request") && progress.contains("note: epoch "), "{progress}");
    ensure!(result.lines().count() == 1 && result.contains("is live and serving"), "{result}");
    stage.has_all()?;
    stage.passed(&calm())
}
