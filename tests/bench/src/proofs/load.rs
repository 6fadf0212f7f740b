//! Throughput, lost writes and memory.

use super::{Builds, GOAL, series_pair, turns, wait_green};
use crate::agent::load::saturate;
use crate::record::{Record, Verdict};
use crate::rpo::{Shutdown, run_cycles};
use crate::run::{Run, SETTLE_TIME};
use crate::supervised::{Store, Supervised};
use crate::wait::{sleep, until};
use crate::{data, member, usage};
use anyhow::{Context, Result};
use std::time::Duration;

const RUNS: usize = 5;
const LOAD_WINDOW: Duration = Duration::from_secs(10);
const CRASHES_PER_RUN: usize = 4;
const KEY_COUNTS: [u32; 2] = [100_000, 1_000_000];
/// etcd's limit of operations in a transaction is 128.
const BATCH_KEYS: u32 = 125;
const GOAL_BYTES_PER_KEY: f64 = 32.0;

pub(super) async fn throughput(run: &Run, builds: Builds<'_>, record: &mut Record) -> Result<()> {
    let mut series = series_pair("throughput", "puts/s");
    for build in turns(run.runs.unwrap_or(RUNS)) {
        let mut cluster = Supervised::new(&run.network, builds[build], Store::Directory, &[])?;
        cluster.start_all()?;
        wait_green(&cluster, 1).await?;

        series[build].add(saturate(&cluster, LOAD_WINDOW).await?, "");
        cluster.wait_backed_up(super::write(&cluster).await?).await?;
        cluster.mark_passed()?;
        run.log(&format!("{}: {:.0}", series[build].name, series[build].latest()));
    }

    let goal = format!("time per put: ≤ {GOAL} × the previous release");
    record.verdicts.push(Verdict::at_most(&goal, series[0].ratio_to(&series[1]), GOAL, "×"));
    record.series.extend(series);
    Ok(())
}

/// Both builds crash at the same moments.
pub(super) async fn writes_lost(run: &Run, builds: Builds<'_>, record: &mut Record) -> Result<()> {
    let mut series = series_pair("writes lost", "s");
    let crashes = run.runs.unwrap_or(RUNS) * CRASHES_PER_RUN;
    for (binaries, lost) in builds.into_iter().zip(&mut series) {
        run_cycles(run, binaries, Store::Directory, crashes, Shutdown::Crash, lost).await?;
    }

    let goal = format!("most writes lost: ≤ {GOAL} × the previous release");
    let ratio = series[1].worst().zip(series[0].worst()).map(|(current, previous)| current / previous);
    record.verdicts.push(Verdict::at_most(&goal, ratio, GOAL, "×"));
    record.series.extend(series);
    Ok(())
}

pub(super) async fn memory(run: &Run, builds: Builds<'_>, record: &mut Record) -> Result<()> {
    let mut cluster = Supervised::with_size(1, &run.network, builds[0], Store::Directory, &[])?;
    cluster.start_all()?;

    let mut written = 0;
    for keys in KEY_COUNTS {
        wait_green(&cluster, 1).await?;
        let batch = |first: u32| (first..first + BATCH_KEYS).map(|n| (data::key(n.into()), "v".to_owned())).collect();
        let batches = (written..keys).step_by(BATCH_KEYS as usize).map(batch);
        data::put_all(&member::client(&cluster.machines.address(1)).await?, batches).await?;
        written = keys;

        let mut resident = series_pair(&format!("memory at {keys} keys"), "MB");
        let mut peak = series_pair(&format!("peak memory at {keys} keys"), "MB");
        for build in turns(1) {
            cluster.stop_all()?;
            cluster.binaries = builds[build];
            cluster.start_all()?;
            wait_green(&cluster, 1).await?;
            until("a snapshot", async || cluster.run_e2d(1, &["snapshot", "save"]).await).await?;
            sleep(SETTLE_TIME).await?;

            let pid = cluster.machines.process(1).context("no process")?.pid();
            resident[build].add(usage::resident_mb(pid)?, "");
            peak[build].add(usage::peak_mb(pid)?, "");
        }

        for (what, [previous, current]) in [("further memory", resident), ("further peak memory", peak)] {
            let bytes_per_key = (current.latest() - previous.latest()) * 1e6 / f64::from(keys);
            let goal = format!("{what} at {keys} keys: ≤ {GOAL_BYTES_PER_KEY} bytes a key");
            run.log(&format!("{goal}: {bytes_per_key:.1}"));
            record.verdicts.push(Verdict::at_most(&goal, Some(bytes_per_key), GOAL_BYTES_PER_KEY, "bytes"));
            record.series.extend([previous, current]);
        }
    }
    cluster.mark_passed()
}
