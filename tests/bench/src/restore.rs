//! T6: time to restore a cluster from the backup store after losing all disks.

use crate::data::{self, Data};
use crate::machines::{Cpu, MEMBERS};
use crate::member;
use crate::plain::Plain;
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, seconds_between};
use crate::supervised::{Store, Supervised};
use crate::timeline;
use crate::wait::{settle, until};
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use std::time::Instant;

/// Each database size in MB, with its default number of runs and its goal relative to the baseline.
const SIZES: [(u64, usize, f64); 2] = [(256, 10, 1.0), (1000, 5, 0.75)];
/// Number of changes written to deltas after the smaller snapshot.
const CHANGES: u64 = 1_000_000;
/// Default number of runs that include those changes.
const RUNS_WITH_CHANGES: usize = 5;
/// The goal with a million more keys in the snapshot, relative to the baseline.
const GOAL_MANY_KEYS: f64 = 1.0;
/// The goal with a million changes, relative to e2d without them.
const GOAL_WITH_CHANGES: f64 = 2.0;
/// Key prefix of the changes.
const CHANGES_PREFIX: &str = "bench/changes/";

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = "Restore: time from starting e2d on three empty machines to the first acknowledged write, retried \
        continuously on all three, and to three voters. The baseline runs zstd -d, etcdutl snapshot \
        restore with the same flags, and etcd, on three machines in parallel. Runs alternate and restore \
        the same snapshot from a directory. Two more cases add a million changes to the smaller database: \
        in deltas, and in a later snapshot, which is also restored by hand. All times count from the start. \
        `OPENSSL_ia32cap` and `GODEBUG` mask the SHA extensions."
        .into();
    record.goal = format!(
        "≤ 1 × by hand at 256 MB and with a million keys, ≤ 0.75 × at 1 GB; \
        with a million changes in deltas, ≤ {GOAL_WITH_CHANGES} × without them"
    );
    record.data_set = format!(
        "{} MB and {} MB of {}; {CHANGES} changes in transactions of 100, each a new key with a value of 100 bytes",
        SIZES[0].0,
        SIZES[1].0,
        data::DESCRIPTION
    );
    record.checked = "one cluster with three voters and one leader; all objects and changes are present".into();
    for (megabytes, runs, goal) in SIZES {
        Box::pin(measure_size(run, record, megabytes, run.runs.unwrap_or(runs), goal)).await?;
    }
    Ok(())
}

async fn measure_size(run: &Run, record: &mut Record, megabytes: u64, runs: usize, goal: f64) -> Result<()> {
    let mut source = SourceCluster::new(run, megabytes).await?;
    let mut without_changes = None;
    for cpu in [Cpu::WithoutSha, Cpu::Native] {
        source.cpu = cpu;
        let case = format!("{megabytes} MB{}", cpu.label());
        let mut baseline = Times::new(&format!("by hand, {case} (baseline)"));
        let mut own = Times::new(&format!("e2d, {case}"));
        for is_ours in (1..=runs).flat_map(|turn| [turn % 2 == 0, turn % 2 != 0]) {
            if is_ours {
                let timeline = restore_with_e2d(run, &source, 0, &mut own).await?;
                if own.voters.newest_is_largest() {
                    record.timeline = timeline;
                }
            } else {
                restore_baseline(run, &source, &mut baseline).await?;
            }
        }
        record.verdicts.extend(own.compare(&baseline, &case, goal));
        without_changes = Some(own.write.clone());
        record.series.extend(baseline.into_series().chain(own.into_series()));
    }
    if let Some(plain) = without_changes.filter(|_| megabytes == SIZES[0].0) {
        let [replayed, saved, baseline] = Box::pin(with_changes(run, &mut source)).await?;
        record.verdicts.extend(saved.compare(&baseline, "a million keys", GOAL_MANY_KEYS));
        let goal = format!("a million changes in deltas: ≤ {GOAL_WITH_CHANGES} × without them");
        record.verdicts.push(Verdict::at_most(&goal, replayed.write.ratio_to(&plain), GOAL_WITH_CHANGES, "×"));
        record.series.extend([replayed, saved, baseline].into_iter().flat_map(Times::into_series));
    }
    source.cluster.mark_passed()
}

/// Restores a million more keys from deltas, and then from a snapshot. The difference is the cost of the replay.
async fn with_changes(run: &Run, source: &mut SourceCluster<'_>) -> Result<[Times; 3]> {
    let mut replayed = Times::new("e2d, a million changes in deltas");
    let mut saved = Times::new("e2d, the same data in a snapshot");
    let mut baseline = Times::new("by hand, that snapshot (baseline)");
    let runs = run.runs.unwrap_or(RUNS_WITH_CHANGES);
    source.write_changes().await?;
    for _ in 0..runs {
        restore_with_e2d(run, source, CHANGES, &mut replayed).await?;
    }
    source.cluster.start_all()?;
    source.cluster.wait_healthy(&[1]).await?;
    until("a snapshot", async || source.cluster.run_e2d(1, &["snapshot", "save"]).await).await?;
    source.cluster.stop_all()?;
    source.snapshot = latest_snapshot(&source.cluster.store_dir())?;
    for _ in 0..runs {
        restore_with_e2d(run, source, CHANGES, &mut saved).await?;
        restore_baseline(run, source, &mut baseline).await?;
    }
    Ok([replayed, saved, baseline])
}

/// Seconds from the start to each milestone.
struct Times {
    restored: Series,
    live: Series,
    write: Series,
    voters: Series,
}

impl Times {
    fn new(name: &str) -> Self {
        let [restored, live, write, voters] = ["data on disk", "epoch live", "first write", "three voters"]
            .map(|milestone| Series::new(&format!("{name}: {milestone}"), "s"));
        Self { restored, live, write, voters }
    }

    fn add(&mut self, run: &Run, restored: f64, write: f64, voters: f64) {
        run.log(&format!("{}: {write:.2} s; data on disk: {restored:.2} s", self.write.name));
        self.restored.add(restored, "");
        self.write.add(write, "");
        self.voters.add(voters, "");
    }

    fn compare(&self, baseline: &Self, case: &str, goal: f64) -> [Verdict; 2] {
        [
            ("first write", self.write.ratio_to(&baseline.write)),
            ("three voters", self.voters.ratio_to(&baseline.voters)),
        ]
        .map(|(what, ratio)| Verdict::at_most(&format!("{case}, {what}: ≤ {goal} × by hand"), ratio, goal, "×"))
    }

    fn into_series(self) -> impl Iterator<Item = Series> {
        [self.restored, self.live, self.write, self.voters].into_iter().filter(|series| !series.samples.is_empty())
    }
}

/// The stopped single-node cluster whose backup store each run restores from.
struct SourceCluster<'a> {
    cluster: Supervised<'a>,
    data: Data,
    /// The CPU of the machines that restore it.
    cpu: Cpu,
    snapshot: Utf8PathBuf,
}

impl<'a> SourceCluster<'a> {
    async fn new(run: &'a Run, megabytes: u64) -> Result<Self> {
        let mut cluster = Supervised::with_size(1, &run.network, &run.binaries, Store::Directory, &[])?;
        cluster.start_all()?;
        cluster.wait_healthy(&[1]).await?;
        let data = Data::write(&cluster.machines.address(1), megabytes).await?;
        cluster.run_e2d(1, &["snapshot", "save"]).await?;
        let snapshot = latest_snapshot(&cluster.store_dir())?;
        cluster.stop_all()?;
        run.log(&format!("{megabytes} MB written; snapshot: {} MB", fs_err::metadata(&snapshot)?.len() / 1_000_000));
        Ok(Self { cluster, data, cpu: Cpu::Native, snapshot })
    }

    /// Restarts the node, writes many small changes, waits until deltas hold them, and stops the node again.
    async fn write_changes(&mut self) -> Result<()> {
        self.cluster.start_all()?;
        self.cluster.wait_healthy(&[1]).await?;
        let client = member::client(&self.cluster.machines.address(1)).await?;
        let puts = (0..CHANGES).step_by(100).map(|first| {
            (first..first + 100).map(|n| (format!("{CHANGES_PREFIX}{n:07}"), format!("{n:0100}"))).collect()
        });
        data::put_all(&client, puts).await?;
        self.cluster.wait_backed_up(client.status().await?.revision.0).await?;
        self.cluster.stop_all()
    }
}

/// Returns the data file of the latest snapshot.
fn latest_snapshot(store: &Utf8Path) -> Result<Utf8PathBuf> {
    let mut found = Vec::new();
    for epoch in store.join("archives").read_dir_utf8()? {
        found.extend(epoch?.path().read_dir_utf8()?.flatten().map(camino::Utf8DirEntry::into_path));
    }
    // Snapshot names sort by revision.
    found.into_iter().filter(|path| path.extension() == Some("zst")).max().context("no snapshot")
}

/// Times an e2d restore onto three empty machines from a copy of the store. Returns the log timeline.
async fn restore_with_e2d(
    run: &Run,
    source: &SourceCluster<'_>,
    changes: u64,
    times: &mut Times,
) -> Result<Vec<String>> {
    let mut cluster = Supervised::new(&run.network, &run.binaries, Store::Directory, &[])?;
    cluster.machines.set_cpu(source.cpu);
    cluster.copy_store(&source.cluster).await?;
    settle().await?;
    let addresses = cluster.machines.addresses(&MEMBERS);
    let (start, clock) = (Instant::now(), jiff::Timestamp::now());
    cluster.start_all()?;
    let first = member::first_write(&addresses).await?;
    cluster.wait_healthy(&cluster.members()).await?;
    let all = Instant::now();
    let log_lines = timeline::since(&cluster.machines, clock);
    let logged = |text| timeline::times(&cluster.machines, clock, text);
    let restored = logged("database restored").pop().context("no restore was logged")?;
    times.live.add(*logged("epoch 2 is live").first().context("no live epoch was logged")?, "");
    times.add(run, restored, seconds_between(start, first), seconds_between(start, all));
    source.data.check(&addresses[0]).await?;
    let present = data::count(&member::client(&addresses[0]).await?, CHANGES_PREFIX).await?;
    ensure!(present == changes, "{present} of {changes} changes are present");
    cluster.mark_passed()?;
    Ok(log_lines)
}

async fn restore_baseline(run: &Run, source: &SourceCluster<'_>, times: &mut Times) -> Result<()> {
    let mut cluster = Plain::new(&run.network, &run.binaries)?;
    cluster.machines.set_cpu(source.cpu);
    settle().await?;
    let addresses = cluster.machines.addresses(&MEMBERS);
    let start = Instant::now();
    cluster.restore_all(&source.snapshot).await?;
    let restored = start.elapsed().as_secs_f64();
    let first = member::first_write(&addresses).await?;
    cluster.wait_healthy().await?;
    let all = Instant::now();
    source.data.check(&addresses[0]).await?;
    cluster.machines.mark_passed();
    times.add(run, restored, seconds_between(start, first), seconds_between(start, all));
    Ok(())
}
