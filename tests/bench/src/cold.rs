//! T6: time to restore a cluster from the backup store after losing all disks.

use crate::data::{self, Data};
use crate::member;
use crate::patience::settle;
use crate::plain::Plain;
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, seconds};
use crate::supervised::{Store, Supervised};
use crate::timeline;
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use std::process::Command;
use std::time::Instant;

/// The sizes of the database in MB, and how many runs, if nobody says.
const SIZES: [(u64, usize); 2] = [(256, 10), (1000, 5)];
/// How many changes are recorded behind the smaller archive.
const CHANGES: u64 = 1_000_000;
/// How many runs with them, if nobody says.
const RUNS_WITH_CHANGES: usize = 5;
/// In seconds per GB.
const GOAL_WRITE: f64 = 15.0;
/// In seconds per GB.
const GOAL_VOTERS: f64 = 25.0;
/// Where the changes are.
const CHANGED: &str = "bench/changes/";

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = "Restore: time from starting e2d on three empty machines to the first acknowledged write, retried \
        continuously on all three, and to three voters. The baseline runs zstd -d, etcdutl snapshot \
        restore with the same flags, and etcd, on three machines in parallel. Runs alternate and restore \
        the same snapshot from a directory. One e2d case also replays a million changes from deltas."
        .into();
    record.goal = "≤ 15 s / ≤ 25 s per GB, and at 256 MB no slower than by hand".into();
    record.data_set = format!(
        "{} MB and {} MB of {}; {CHANGES} changes in transactions of 100, with values of 100 bytes",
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
            let times = if is_ours { &mut own } else { &mut by_hand };
            let (first, all, told) =
                if is_ours { back(run, &before, 0).await? } else { back_by_hand(run, &before).await? };
            times.add(first, all);
            if is_ours && megabytes == SIZES[1].0 && own.voters.newest_is_largest() {
                record.timeline = told;
            }
            run.say(&format!(
                "{turn}/{runs}: {}, {megabytes} MB: {first:.2} s, {all:.2} s",
                if is_ours { "e2d" } else { "by hand" }
            ));
        }
    }
    if megabytes == SIZES[0].0 {
        for (what, own, by_hand) in
            [("first write", &own.write, &by_hand.write), ("three voters", &own.voters, &by_hand.voters)]
        {
            let times = own.median().zip(by_hand.median()).map(|(own, by_hand)| own / by_hand);
            let goal = format!("{megabytes} MB, {what}: no slower than by hand");
            record.verdicts.push(Verdict::at_most(&goal, times, 1.0, "×"));
        }
    } else {
        let per_gb = |series: &Series| series.median().map(|median| median * 1000.0 / megabytes as f64);
        for (goal, series, bound) in [
            ("first write ≤ 15 s per GB", &own.write, GOAL_WRITE),
            ("three voters ≤ 25 s per GB", &own.voters, GOAL_VOTERS),
        ] {
            record.verdicts.push(Verdict::at_most(&format!("{megabytes} MB: {goal}"), per_gb(series), bound, "s"));
        }
    }
    record.series.extend([by_hand.write, own.write, by_hand.voters, own.voters]);
    if megabytes == SIZES[0].0 {
        before.change().await?;
        let mut changed = Times::new(&format!("e2d, {megabytes} MB and a million changes"));
        let runs = run.runs.unwrap_or(RUNS_WITH_CHANGES);
        for turn in 1..=runs {
            let (first, all, _) = back(run, &before, CHANGES).await?;
            changed.add(first, all);
            run.say(&format!("{turn}/{runs}: with a million changes: {first:.2} s, {all:.2} s"));
        }
        record.series.extend([changed.write, changed.voters]);
    }
    before.cluster.well()
}

struct Times {
    write: Series,
    voters: Series,
}

impl Times {
    fn new(name: &str) -> Self {
        let series = |what: &str| Series::new(&format!("{name}: {what}"), "s");
        Self { write: series("first write"), voters: series("three voters") }
    }

    fn add(&mut self, write: f64, voters: f64) {
        self.write.add(write, "");
        self.voters.add(voters, "");
    }
}

/// What was there before: one node, which is gone, and its store.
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

    /// Goes on where it ended, with many small changes.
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

/// The newest archive's data.
fn newest(store: &Utf8Path) -> Result<Utf8PathBuf> {
    let mut found = Vec::new();
    for epoch in store.join("archives").read_dir_utf8()? {
        found.extend(epoch?.path().read_dir_utf8()?.flatten().map(camino::Utf8DirEntry::into_path));
    }
    // Names are in the order of revisions.
    found.into_iter().filter(|path| path.extension() == Some("zst")).max().context("no archive")
}

/// Three empty machines, and a copy of the store.
async fn back(run: &Run, before: &Before<'_>, changes: u64) -> Result<(f64, f64, Vec<String>)> {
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
    before.data.check(&addresses[0]).await?;
    let there = data::count(&member::client(&addresses[0]).await?, CHANGED).await?;
    ensure!(there == changes, "{there} of {changes} changes are there");
    cluster.well()?;
    Ok((seconds(begun, first), seconds(begun, all), told))
}

async fn back_by_hand(run: &Run, before: &Before<'_>) -> Result<(f64, f64, Vec<String>)> {
    let mut cluster = Plain::new(&run.network, &run.programs)?;
    settle().await?;
    let addresses: Vec<String> = crate::machines::MEMBERS.into_iter().map(|n| cluster.machines.address(n)).collect();
    let begun = Instant::now();
    cluster.restore_all(&before.archive).await?;
    let first = member::first_write(&addresses).await?;
    cluster.whole().await?;
    let all = Instant::now();
    before.data.check(&addresses[0]).await?;
    cluster.machines.well();
    Ok((seconds(begun, first), seconds(begun, all), Vec::new()))
}
