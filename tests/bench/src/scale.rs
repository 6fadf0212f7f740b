//! T12: how snapshot and restore scale up to the default quota.

use crate::data::{self, Data};
use crate::member;
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, seconds_between};
use crate::snapshot;
use crate::supervised::{Store, Supervised};
use crate::usage;
use crate::wait::settle;
use anyhow::{Context, Result};
use std::time::Instant;

/// The database sizes in MB. The first is the baseline.
const SIZES: [u64; 2] = [2000, 8000];
const DEFAULT_RUNS: usize = 3;
/// The highest ratio of the times per GB that counts as linear.
const GOAL_RATIO: f64 = 1.25;
const GOAL_MEMORY_MB: f64 = 64.0;

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what =
        "Scale: one node with a directory store. A snapshot is timed until it is verified, and a restore from \
        the start of e2d on an empty disk to the first acknowledged write. Memory is e2d's peak RSS, without etcd. \
        This benchmark needs 16 GB of memory and 30 GB of disk space."
            .into();
    record.goal = format!("time linear in size, within {GOAL_RATIO} ×; memory ≤ {GOAL_MEMORY_MB} MB");
    record.data_set = format!("{} MB (baseline) and {} MB of {}", SIZES[0], SIZES[1], data::DESCRIPTION);
    record.checked = "every object is restored byte for byte".into();
    let small = Box::pin(measure_size(run, SIZES[0])).await?;
    let large = Box::pin(measure_size(run, SIZES[1])).await?;
    for ((name, small), large) in ["snapshot", "restore"].into_iter().zip(small).zip(large) {
        let growth = SIZES[1] as f64 / SIZES[0] as f64;
        let ratio = large.time.ratio_to(&small.time).map(|ratio| ratio / growth);
        record.verdicts.extend([
            Verdict::at_most(&format!("{name}: time per GB at 8 GB ≤ {GOAL_RATIO} × at 2 GB"), ratio, GOAL_RATIO, "×"),
            Verdict::at_most(&format!("{name} of 8 GB: memory ≤ 64 MB"), large.memory.worst(), GOAL_MEMORY_MB, "MB"),
        ]);
        record.series.extend([small.time, large.time, small.memory, large.memory]);
    }
    Ok(())
}

struct Samples {
    time: Series,
    memory: Series,
}

impl Samples {
    fn new(name: &str) -> Self {
        Self { time: Series::new(name, "s"), memory: Series::new(&format!("{name}: memory"), "MB") }
    }

    fn add(&mut self, run: &Run, seconds: f64, megabytes: f64) {
        run.log(&format!("{}: {seconds:.1} s, {megabytes:.1} MB", self.time.name));
        self.time.add(seconds, "");
        self.memory.add(megabytes, "");
    }
}

async fn measure_size(run: &Run, megabytes: u64) -> Result<[Samples; 2]> {
    let options = ["--drill-interval", "0", "--snapshot-interval", "365d", "--delta-interval", "0"];
    let mut cluster = Supervised::with_size(1, &run.network, &run.binaries, Store::Directory, &options)?;
    let [mut snapshots, mut restores] =
        ["snapshot", "restore"].map(|name| Samples::new(&format!("{name}, {megabytes} MB")));
    cluster.start_all()?;
    cluster.wait_healthy(&[1]).await?;
    let address = cluster.machines.address(1);
    let data = Data::write(&address, megabytes).await?;
    let runs = run.runs.unwrap_or(DEFAULT_RUNS);
    for turn in 1..=runs {
        settle().await?;
        let taken = Box::pin(snapshot::take_snapshot(&mut cluster, 1, data)).await?;
        snapshots.add(run, taken.verified.wall, taken.peak_mb);
        cluster.machines.power_off(1)?;
        cluster.machines.wipe(1)?;
        settle().await?;
        let start = Instant::now();
        cluster.start_all()?;
        let written = member::first_write(std::slice::from_ref(&address)).await?;
        let pid = cluster.machines.process(1).context("e2d is not running")?.pid();
        restores.add(run, seconds_between(start, written), usage::peak_mb(pid)?);
        data.check(&address).await?;
        if turn < runs {
            // Wait for the new epoch's first snapshot.
            cluster.wait_backed_up(1).await?;
        }
    }
    cluster.mark_passed()?;
    Ok([snapshots, restores])
}
