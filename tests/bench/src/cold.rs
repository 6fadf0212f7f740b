//! T6: time to restore a cluster from the backup store after losing all disks.

use crate::data::{self, Data};
use crate::member;
use crate::patience::{settle, until};
use crate::plain::Plain;
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, seconds};
use crate::supervised::{Store, Supervised};
use crate::timeline;
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use std::process::Command;
use std::time::Instant;

/// Each database size in MB, with its default number of runs.
const SIZES: [(u64, usize); 2] = [(256, 10), (1000, 5)];
/// Number of changes written to deltas after the smaller snapshot.
const CHANGES: u64 = 1_000_000;
/// Default number of runs that include those changes.
const RUNS_WITH_CHANGES: usize = 5;
/// The goal, relative to the baseline.
const GOAL: f64 = 0.8;
/// The goal with a million changes, relative to e2d without them.
const GOAL_WITH_CHANGES: f64 = 2.0;
/// Key prefix of the changes.
const CHANGED: &str = "bench/changes/";

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = "Restore: time from starting e2d on three empty machines to the first acknowledged write, retried \
        continuously on all three, and to three voters. The baseline runs zstd -d, etcdutl snapshot \
        restore with the same flags, and etcd, on three machines in parallel. Runs alternate and restore \
        the same snapshot from a directory. Two more cases add a million changes to the smaller database: \
        in deltas, and in a later snapshot, which is also restored by hand. All times count from the start."
        .into();
    record.goal = format!("≤ {GOAL} × by hand; with a million changes, ≤ {GOAL_WITH_CHANGES} × without them");
    record.data_set = format!(
        "{} MB and {} MB of {}; {CHANGES} changes in transactions of 100, each a new key with a value of 100 bytes",
        SIZES[0].0,
        SIZES[1].0,
        data::ABOUT
    );
    record.checked = "one cluster with three voters and one leader; all objects and changes are present".into();
    for (megabytes, runs) in SIZES {
        Box::pin(size(run, record, megabytes, run.runs.unwrap_or(runs))).await?;
    }
    Ok(())
}

async fn size(run: &Run, record: &mut Record, megabytes: u64, runs: usize) -> Result<()> {
    let mut before = Before::new(run, megabytes).await?;
    let mut by_hand = Times::new(&format!("by hand, {megabytes} MB (baseline)"));
    let mut own = Times::new(&format!("e2d, {megabytes} MB"));
    for turn in 1..=runs {
        for is_ours in [turn % 2 == 0, turn % 2 != 0] {
            if is_ours {
                let timeline = back(run, &before, 0, &mut own).await?;
                if own.voters.newest_is_largest() {
                    record.timeline = timeline;
                }
            } else {
                back_by_hand(run, &before, &mut by_hand).await?;
            }
        }
    }
    let ratio = |one: &Series, other: &Series| Some(one.median()? / other.median()?);
    for (what, own, by_hand) in
        [("first write", &own.write, &by_hand.write), ("three voters", &own.voters, &by_hand.voters)]
    {
        let goal = format!("{megabytes} MB, {what}: ≤ {GOAL} × by hand");
        record.verdicts.push(Verdict::at_most(&goal, ratio(own, by_hand), GOAL, "×"));
    }
    let plain = own.write.clone();
    record.series.extend(by_hand.into_series().chain(own.into_series()));
    if megabytes == SIZES[0].0 {
        let [replayed, saved, by_hand] = Box::pin(with_changes(run, &mut before)).await?;
        let goal = format!("a million changes in deltas: ≤ {GOAL_WITH_CHANGES} × without them");
        record.verdicts.push(Verdict::at_most(&goal, ratio(&replayed.write, &plain), GOAL_WITH_CHANGES, "×"));
        record.series.extend([replayed, saved, by_hand].into_iter().flat_map(Times::into_series));
    }
    before.cluster.well()
}

/// Restores a million more keys from deltas, and then from a snapshot. The difference is the cost of the replay.
async fn with_changes(run: &Run, before: &mut Before<'_>) -> Result<[Times; 3]> {
    let mut replayed = Times::new("e2d, a million changes in deltas");
    let mut saved = Times::new("e2d, the same data in a snapshot");
    let mut by_hand = Times::new("by hand, that snapshot (baseline)");
    let runs = run.runs.unwrap_or(RUNS_WITH_CHANGES);
    before.change().await?;
    for _ in 0..runs {
        back(run, before, CHANGES, &mut replayed).await?;
    }
    before.cluster.start_all()?;
    before.cluster.whole(&[1]).await?;
    until("a snapshot", async || before.cluster.verb(1, &["snapshot", "save"]).await).await?;
    before.cluster.machines.power_off(1)?;
    before.archive = newest(&before.store)?;
    for _ in 0..runs {
        back(run, before, CHANGES, &mut saved).await?;
        back_by_hand(run, before, &mut by_hand).await?;
    }
    Ok([replayed, saved, by_hand])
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
        run.say(&format!("{}: {write:.2} s; data on disk: {restored:.2} s", self.write.name));
        self.restored.add(restored, "");
        self.write.add(write, "");
        self.voters.add(voters, "");
    }

    fn into_series(self) -> impl Iterator<Item = Series> {
        [self.restored, self.live, self.write, self.voters].into_iter().filter(|series| !series.samples.is_empty())
    }
}

/// The stopped single-node cluster whose backup store each run restores from.
struct Before<'a> {
    cluster: Supervised<'a>,
    data: Data,
    store: Utf8PathBuf,
    archive: Utf8PathBuf,
}

impl<'a> Before<'a> {
    async fn new(run: &'a Run, megabytes: u64) -> Result<Self> {
        let mut cluster = Supervised::of(1, &run.network, &run.programs, Store::Folder, &[])?;
        cluster.start_all()?;
        cluster.whole(&[1]).await?;
        let data = Data::write(&cluster.machines.address(1), megabytes).await?;
        cluster.verb(1, &["snapshot", "save"]).await?;
        let archive = newest(&cluster.stored())?;
        cluster.machines.power_off(1)?;
        run.say(&format!("{megabytes} MB are in an archive of {} MB", fs_err::metadata(&archive)?.len() / 1_000_000));
        let store = cluster.stored();
        Ok(Self { cluster, data, store, archive })
    }

    /// Restarts the node, writes many small changes, waits until deltas hold them, and stops the node again.
    async fn change(&mut self) -> Result<()> {
        self.cluster.start_all()?;
        self.cluster.whole(&[1]).await?;
        let client = member::client(&self.cluster.machines.address(1)).await?;
        let puts = (0..CHANGES)
            .step_by(100)
            .map(|first| (first..first + 100).map(|n| (format!("{CHANGED}{n:07}"), format!("{n:0100}"))).collect());
        data::put_all(&client, puts).await?;
        self.cluster.recorded(client.status().await?.revision.0).await?;
        self.cluster.machines.power_off(1).map(drop)
    }
}

/// Returns the data file of the latest snapshot.
fn newest(store: &Utf8Path) -> Result<Utf8PathBuf> {
    let mut found = Vec::new();
    for epoch in store.join("archives").read_dir_utf8()? {
        found.extend(epoch?.path().read_dir_utf8()?.flatten().map(camino::Utf8DirEntry::into_path));
    }
    // Snapshot names sort by revision.
    found.into_iter().filter(|path| path.extension() == Some("zst")).max().context("no archive")
}

/// Times an e2d restore onto three empty machines from a copy of the store. Returns the log timeline.
async fn back(run: &Run, before: &Before<'_>, changes: u64, times: &mut Times) -> Result<Vec<String>> {
    let mut cluster = Supervised::new(&run.network, &run.programs, Store::Folder, &[])?;
    let copied = Command::new("cp").args(["-r", &format!("{}/.", before.store), cluster.stored().as_str()]).status()?;
    ensure!(copied.success(), "cp: {copied}");
    settle().await?;
    let addresses: Vec<String> = cluster.seats().into_iter().map(|n| cluster.machines.address(n)).collect();
    let (begun, clock) = (Instant::now(), jiff::Timestamp::now());
    cluster.start_all()?;
    let first = member::first_write(&addresses).await?;
    cluster.whole(&cluster.seats()).await?;
    let all = Instant::now();
    let told = timeline::since(&cluster.machines, clock);
    let logged = |text| timeline::times(&cluster.machines, clock, text);
    let restored = logged("database restored").pop().context("no restore was logged")?;
    times.live.add(*logged("epoch 2 is live").first().context("no live epoch was logged")?, "");
    times.add(run, restored, seconds(begun, first), seconds(begun, all));
    before.data.check(&addresses[0]).await?;
    let there = data::count(&member::client(&addresses[0]).await?, CHANGED).await?;
    ensure!(there == changes, "{there} of {changes} changes are there");
    cluster.well()?;
    Ok(told)
}

async fn back_by_hand(run: &Run, before: &Before<'_>, times: &mut Times) -> Result<()> {
    let mut cluster = Plain::new(&run.network, &run.programs)?;
    settle().await?;
    let addresses: Vec<String> = crate::machines::MEMBERS.into_iter().map(|n| cluster.machines.address(n)).collect();
    let begun = Instant::now();
    cluster.restore_all(&before.archive).await?;
    let restored = begun.elapsed().as_secs_f64();
    let first = member::first_write(&addresses).await?;
    cluster.whole().await?;
    let all = Instant::now();
    before.data.check(&addresses[0]).await?;
    cluster.machines.well();
    times.add(run, restored, seconds(begun, first), seconds(begun, all));
    Ok(())
}
